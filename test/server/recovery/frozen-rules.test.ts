import { createRequire } from "node:module";
import t, { type Test } from "tap";
import { NEWEST_LEVEL, OLDEST_LIVE_LEVEL, readLastFailure } from "../../../src/raft/machine.js";
import { Replay } from "../../../src/raft/offline/replay.js";
import { ledgerKey } from "../../../src/sequence/machine/codec/row-keys.js";
import type { RecoveryPorts } from "../../../src/server/recovery/ports.js";
import type { RestorePoint } from "../../../src/server/recovery/rebuild/issued.js";
import { readReplaced } from "../../../src/server/recovery/replaced-data.js";
import { allMachines } from "../../../src/server/recovery/state-machines.js";
import { LogWriter } from "../../raft/state-machine/sequence-node.js";
import { levelRaise } from "../../raft/state-machine/tally-node.js";
import { draw } from "../../sequence/world.js";
import { close, Directory, leave, replicatedOf } from "./directory.js";

const OLD_LEVEL = OLDEST_LIVE_LEVEL - 1;
const SESSION = 1;
const MISSING = { message: /rules for older log entries could not be loaded: reinstall Folio/ };

/** Makes the file unusable until the test ends, as in an incomplete installation. */
function breakFrozenRules(t: Test): void {
  const require = createRequire(import.meta.url);
  const path = require.resolve("#frozen-rules");
  const loaded = require.cache[path];
  require.cache[path] = { exports: {}, loaded: true } as NodeJS.Module;
  t.teardown(() => {
    if (loaded === undefined) delete require.cache[path];
    else require.cache[path] = loaded;
  });
}

/** A node with one session, at this level. */
function nodeAt(t: Test, level: number) {
  const stores = new Directory().open();
  t.teardown(() => close(stores));
  const node = replicatedOf(stores);
  const log = new LogWriter();
  node.apply(log.register(1));
  node.apply(log.raise(levelRaise(level)));
  let request = 0;
  /** Applies one entry with a draw from each prefix. */
  const drawFrom = (...prefixes: string[]) =>
    node.apply(log.run(prefixes.map((prefix) => ({ session: SESSION, request: ++request, command: draw(prefix) }))));
  const issued = (prefix: string) => node.machine.tables.sequence(prefix)?.ledger.issued;
  return { ...node, state: stores.state, log, drawFrom, issued };
}

t.test("a new cluster doesn't need the frozen rules", async (t) => {
  breakFrozenRules(t);
  const { drawFrom, issued } = nodeAt(t, NEWEST_LEVEL);
  drawFrom("INV");
  t.equal(issued("INV"), 1);
});

t.test("today's machine sees each old entry at once, and continues after the upgrade", async (t) => {
  const { drawFrom, issued, apply, log } = nodeAt(t, 1);
  drawFrom("INV");
  t.equal(issued("INV"), 1);
  drawFrom("INV", "inv");
  t.same([issued("INV"), issued("inv")], [2, 1], "level 1 accepts a prefix in another letter case");
  apply(log.raise(levelRaise(NEWEST_LEVEL)));
  drawFrom("INV", "Inv");
  t.same([issued("INV"), issued("Inv")], [3, undefined], "today's rules don't");
});

t.test("a restore's replay writes old entries back together, and stores the same rows", async (t) => {
  const node = nodeAt(t, OLD_LEVEL);
  for (let entry = 0; entry < 3; entry++) node.drawFrom("INV");
  const stores = new Directory().open();
  t.teardown(() => close(stores));
  const replay = new Replay(stores.state, allMachines);
  await replay.apply(node.log.entries);
  t.equal(stores.state.get(ledgerKey("INV")), undefined, "encoding a row for every entry would be slow");
  await replay.flush();
  t.same(stores.state.get(ledgerKey("INV")), node.state.get(ledgerKey("INV")) ?? "missing");
});

t.test("a wrapped machine keeps its list of rows that may differ between nodes", async (t) => {
  const { machine, replicated } = nodeAt(t, NEWEST_LEVEL);
  t.ok(machine.localRanges.length > 0);
  t.same(replicated.machine(machine.id).localRanges, machine.localRanges);
});

t.test(
  "a command that throws in the frozen rules is skipped and reported, and the rest of its log entry is applied",
  async (t) => {
    const { drawFrom, issued, machine, replicated, state } = nodeAt(t, OLD_LEVEL);
    const reported: string[] = [];
    machine.onFailure = ({ description }, error) => reported.push(`${description}: ${error.message}`);
    drawFrom("INV", "BROKEN");
    replicated.writeBack();
    state.delete(ledgerKey("BROKEN"));
    replicated.reload();
    drawFrom("INV", "BROKEN", "INV");
    t.equal(issued("INV"), 3);
    drawFrom("BROKEN");
    drawFrom("INV");
    t.equal(issued("INV"), 4);
    t.match(reported, [/^draw BROKEN: a definition and its ledger/, /^draw BROKEN: /]);
    t.match(readLastFailure(state), { index: 5, ordinal: 0 });
  },
);

t.test("if the frozen rules are missing, the replay stops instead of skipping an old command", async (t) => {
  breakFrozenRules(t);
  const { drawFrom, replicated, state } = nodeAt(t, OLD_LEVEL);
  t.throws(() => drawFrom("INV"), MISSING);
  t.same([replicated.applied.index, readLastFailure(state)], [2, undefined]);
});

t.test("if the frozen rules are missing, a restore fails instead of reporting the old data as damaged", async (t) => {
  const directory = new Directory();
  const { storeId } = directory;
  const members = [{ id: 1, kind: "voter", storeId, address: "node-1:7070" }] as const;
  const log = new LogWriter();
  const entries = [
    log.registerStore(1, storeId, "nonce"),
    log.raise(levelRaise(OLD_LEVEL)),
    log.one(SESSION, 1, draw("INV")),
  ];
  await leave(directory, { founding: { clusterId: "c0ffee", members }, entries, applied: 2 });
  const stores = directory.open();
  t.teardown(() => close(stores));
  const folders: Partial<RecoveryPorts["folders"]> = {
    inspect: (_folder, read) => read(stores, 1),
    replacedDataIn: () => undefined,
  };
  const ports = { folders, notice: () => undefined } as unknown as RecoveryPorts;
  breakFrozenRules(t);
  await t.rejects(readReplaced(ports, { folders: ["data"], filling: undefined }, {} as RestorePoint), MISSING);
});
