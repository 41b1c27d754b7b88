import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { loseEveryDisk } from "../cluster/disaster/lose-every-disk.js";
import { temporaryFolder } from "../support/temporary-folder.js";

t.test(
  "when all disks are lost, restoring from a folder archive loses at most two seconds of data and repeats no number",
  async (t) => {
    const root = temporaryFolder(t);
    const [folder, away] = [join(root, "archive"), join(root, "unmounted")];
    await mkdir(folder);
    await loseEveryDisk(t, {
      env: { BACKUP_TO: folder },
      fail: () => rename(folder, away).then(() => () => rename(away, folder)),
    });
  },
);
