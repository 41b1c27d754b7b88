import { join } from "node:path";
import t from "tap";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { folio } from "../harness/command-line.js";
import { backUp, createDataDir } from "../harness/single-node.js";

t.test("restore and recover print the cluster's new date, and how to correct it if the clock was ahead", async (t) => {
  const folder = temporaryFolder(t);
  const [old, backup] = [join(folder, "old"), join(folder, "folio.backup")];
  await createDataDir(old, { INV: 1 });
  await backUp(old, backup);
  const { now } = Date;
  t.teardown(() => {
    Date.now = now;
  });
  const fast = now() + 40 * 86_400_000;
  Date.now = () => fast;
  const note = `The cluster's day is now ${new Date(fast).toISOString().slice(0, "2026-12-18".length)} (UTC)`;
  for (const command of [
    ["restore", backup, "--data-dir", join(folder, "new"), "--address", "127.0.0.1:7070"],
    ["recover", "--new-cluster", "--yes", "--data-dir", old],
  ]) {
    const { stdout, stderr } = await folio([...command, "--node-id", "1", "--safety-distance", "5", "-o", "table"]);
    t.match(stdout, note, stderr);
    t.match(stdout, "folio clock set-back");
  }
});
