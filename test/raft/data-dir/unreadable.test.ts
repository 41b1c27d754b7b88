import { rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { localFolders } from "../../../src/raft/data-dir/local-folders.js";
import { closeStores, openStores } from "../../../src/raft/data-dir/open-stores.js";
import { temporaryFolder } from "../../support/temporary-folder.js";

const skip = process.platform === "win32" && "links need administrator rights";

/** Replaces a path in a node's folder with a link, and opens the folder for a recovery. */
async function openWithLink(t: Test, path: string, target: string): Promise<void> {
  const location = { dataDir: temporaryFolder(t), nodeId: 1, notice: () => undefined };
  await closeStores(await openStores(location));
  await rm(join(location.dataDir, path), { recursive: true });
  await symlink(target, join(location.dataDir, path));
  await localFolders(location.notice).openToRecover(location, async () => undefined);
}

t.test("a log on a disk that isn't mounted doesn't count as damaged", { skip }, async (t) => {
  await t.rejects(openWithLink(t, "log", "unmounted/log"), { code: "ENOENT" });
});

t.test("a lock that can't be opened is reported with its store and the system's error", { skip }, async (t) => {
  // A link to itself can't be opened even by root, who ignores permissions.
  const failure = { code: "OPEN_FAILED", message: /log cannot be opened: .*LOCK: .*symbolic link/i };
  await t.rejects(openWithLink(t, "log/LOCK", "LOCK"), failure);
});
