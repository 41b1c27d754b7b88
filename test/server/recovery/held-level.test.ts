import t from "tap";
import { survey } from "../../../src/raft/offline/survey.js";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { readHeader } from "../../../src/raft/state-machine/header.js";
import { recover } from "../../../src/server/recovery/recover.js";
import { previewRestore, restore } from "../../../src/server/recovery/restore.js";
import { allMachines } from "../../../src/server/recovery/state-machines.js";
import { FOUNDERS } from "../../raft/state-machine/sequence-node.js";
import { draw } from "../../sequence/world.js";
import { Directory, leave } from "./directory.js";
import { chunksOf, oldCluster } from "./old-cluster.js";
import { Company } from "./operators/company.js";
import { Shell } from "./operators/shell.js";

const REJECTED = {
  message: /^Nothing was changed: HOLD_LEVEL keeps the data at feature level 17,.* Unset HOLD_LEVEL.* 0\.24\.0/,
};
const REQUEST = { source: "folio.backup", dataDir: "restored", nodeId: 1, address: "here:7070", safetyDistance: 10 };
const RECOVERY = { dataDir: "survivor", nodeId: 2, safetyDistance: 10 };

/** A shell with HOLD_LEVEL, and with a backup file and a surviving node at this level. */
async function shellAt(level: number) {
  const shell = new Shell(new Company(1, 1), undefined);
  shell.holdsLevel = true;
  const survivor = new Directory(undefined, RECOVERY.nodeId);
  const members = FOUNDERS.members.map((one) =>
    one.id === survivor.nodeId ? { ...one, storeId: survivor.storeId } : one,
  );
  const configuration = { ...FOUNDERS, members };
  const old = oldCluster([draw("INV")], level, configuration);
  shell.backups.set(REQUEST.source, chunksOf(old));
  await leave(survivor, { founding: { ...configuration, clusterId: "" }, entries: old.log.entries, applied: 1 });
  shell.directories.set(RECOVERY.dataDir, survivor);
  return { shell, survivor };
}

const levelOf = ({ written }: Shell) => written && readHeader(written.state).level;

t.test("with HOLD_LEVEL, a restore of level 17 and its dry run are rejected, whatever the distance", async (t) => {
  const { shell } = await shellAt(17);
  for (const safetyDistance of [0, 10, "auto"] as const) {
    await t.rejects(previewRestore(shell, { ...REQUEST, safetyDistance }), REJECTED);
    await t.rejects(restore(shell, { ...REQUEST, safetyDistance }), REJECTED);
  }
  t.notOk(shell.directories.has(REQUEST.dataDir));
  shell.holdsLevel = false;
  await restore(shell, REQUEST);
  t.equal(levelOf(shell), NEWEST_LEVEL);
});

t.test("with HOLD_LEVEL, a recovery of level 17 is rejected before it asks or writes", async (t) => {
  const { shell, survivor } = await shellAt(17);
  const read = () => survey(survivor.copy().open(), RECOVERY.nodeId, allMachines);
  const before = read();
  await t.rejects(
    recover(shell, RECOVERY, () => Promise.reject(new Error("it asks"))),
    REJECTED,
  );
  t.same([read(), survivor.plan], [before, undefined]);
});

t.test("with HOLD_LEVEL, a restore and a recovery of level 18 pause, and keep that level", async (t) => {
  const { shell } = await shellAt(18);
  await t.resolves(previewRestore(shell, REQUEST));
  for (const run of [() => restore(shell, REQUEST), () => recover(shell, RECOVERY, async () => undefined)]) {
    t.match((await run()).cluster.reminder, /^Draws are paused/);
    t.equal(levelOf(shell), 18);
  }
});
