import { PREFIXES_COMPARED_MAX, type PrefixInUse, type Typo, typosAmong } from "../../sequence/prefix-typos.js";
import { allSequences, type Reader } from "../audit-reader.js";

/** @param planned a prefix to check as if a draw had just created it */
export async function readTypos(reader: Reader, planned?: string): Promise<readonly Typo[]> {
  const inUse: PrefixInUse[] = [];
  for await (const { prefix, explicit, created_at: createdAt } of allSequences(reader)) {
    if (inUse.push({ prefix, explicit, createdAt: Date.parse(createdAt) }) >= PREFIXES_COMPARED_MAX) break;
  }
  if (planned === undefined) return typosAmong(inUse, inUse);
  return typosAmong([{ prefix: planned, explicit: false, createdAt: Number.POSITIVE_INFINITY }], inUse);
}
