import { creationOf, type ExpectedIdentity, readStoreId, refuseUnclaimed } from "../store-identity.js";
import type { MemoryDisk } from "./disk.js";

/** Checks the disk's owner, or writes the identity of a new disk. @throws StorageFailure FOREIGN or DAMAGED */
export function claimMemoryDisk(disk: MemoryDisk, expected: ExpectedIdentity, freshId: () => string): string {
  const known = readStoreId(disk, expected);
  if (known !== undefined) return known;
  refuseUnclaimed(disk, disk.size === 0);
  const storeId = freshId();
  disk.apply([creationOf({ ...expected, storeId })]);
  return storeId;
}
