import { constants } from "node:buffer";
import { readFileSync } from "node:fs";
import fc from "fast-check";
import t from "tap";
import { Batch, Group, type TaggedCommand } from "../../../src/generated/folio/log/v1/log.js";
import { OperatingFailure } from "../../../src/lib/errors.js";
import type { Entry } from "../../../src/raft/core/types.js";
import { readLastFailure } from "../../../src/raft/state-machine/command-failure.js";
import { StorageFailure } from "../../../src/raft/storage/log-store.js";
import type { Command } from "../../../src/sequence/command.js";
import { decodeCommand, encodeCommand } from "../../../src/sequence/machine/codec/commands.js";
import { SequenceQueries } from "../../../src/sequence/machine/queries/queries.js";
import { SEQUENCE_MACHINE_ID } from "../../../src/sequence/machine/sequence-machine.js";
import { listRecords } from "../../../src/sequence/public/queries.js";
import { LogWriter, nodeFromSnapshot, SequenceNode } from "../../raft/state-machine/sequence-node.js";
import { SHELF_MACHINE_ID, ShelfMachine, shelfMove } from "../../raft/state-machine/shelf.js";
import { levelRaise } from "../../raft/state-machine/tally-node.js";
import { batch, draw, reserve, voided } from "../../sequence/world.js";

const SESSION = 1;

function doomed(command: Command): Command {
  return { ...command, provenance: { ...command.provenance, clientId: "doomed" } };
}

/** A node whose apply throws on commands marked by `doomed`, at the worst moment: after they have made all changes. */
function buggyNode(fault: () => unknown = () => new TypeError("a bug")): SequenceNode {
  const node = new SequenceNode(undefined, (state) => [new ShelfMachine(state)]);
  const apply = node.machine.apply.bind(node.machine);
  node.machine.apply = (payload, context) => {
    const applied = apply(payload, context);
    const error = decodeCommand(payload).provenance.clientId === "doomed" ? fault() : undefined;
    if (error !== undefined) throw error;
    return applied;
  };
  return node;
}

/** Registers session 1 and raises the feature level. Returns the writer that builds the log's further entries. */
function started(node: SequenceNode, level = 7): LogWriter {
  const log = new LogWriter();
  for (const entry of [log.register(1), log.raise(levelRaise(level))]) node.apply(entry);
  return log;
}

// Unlike most of apply's rules, the handling of a command that throws must be the same at every feature level.
for (const level of [1, 6, 7]) {
  t.test(
    `at feature level ${level}, a command that throws changes nothing, and other commands still run`,
    async (t) => {
      const node = buggyNode();
      const logged: string[] = [];
      node.machine.onFailure = ({ description }, error) => logged.push(`${description}: ${error.message}`);
      const log = started(node, level);
      node.apply(log.one(SESSION, 1, draw("A")));
      const commands = [draw("A"), doomed(draw("A", { documentRef: "x" })), draw("A", { documentRef: "x" })];
      const entry = log.run(commands.map((command, place) => ({ session: SESSION, request: 2 + place, command })));
      const results = node.apply(entry, SESSION);
      t.match(results.get(2), { ranges: [{ first: 2 }] });
      t.type(results.get(3), OperatingFailure);
      t.match(results.get(3), { code: "INTERNAL_ERROR", message: /changed nothing.* 4-1\.$/ });
      t.match(results.get(4), { ranges: [{ first: 3 }], replayed: false });

      t.equal(
        node.apply(log.one(SESSION, 3, draw("A")), SESSION).size,
        0,
        "a retry of the failed command isn't executed",
      );
      node.apply(log.one(SESSION, 5, doomed(draw("B"))));
      t.same(logged, ["draw A: a bug", "draw B: a bug"], "each failure is logged once");
      node.flush();
      const copy = nodeFromSnapshot(node);
      t.match(
        copy.replicated.recall(SESSION, 3),
        { result: { code: "INTERNAL_ERROR" } },
        "a snapshot includes the failed command's result",
      );
      t.same(readLastFailure(copy.state), { index: 6, ordinal: 0, time: log.time, description: "draw B" });
    },
  );
}

t.test("the cluster's audit trail names a failed command and who sent it", async (t) => {
  const node = buggyNode();
  const log = started(node);
  node.apply(log.one(SESSION, 1, doomed(draw("A"))));
  // Add enough entries that the query has to find the failure through the audit index.
  for (let request = 2; request < 100; request++) node.apply(log.one(SESSION, request, draw("A")));
  const reading = { pause: async () => {}, appliedIndex: () => node.replicated.applied.index, setBackMs: () => 0 };
  const query = { after: "", limit: 10, filter: { kinds: ["commandFailed"] } } as const;
  const delivering = setInterval(() => node.flush());
  t.teardown(() => clearInterval(delivering));
  t.match(await new SequenceQueries(node.state, node.machine, reading).run(listRecords, query, log.time), {
    records: [{ kind: "commandFailed", messageId: "3-0", action: "draw A", clientId: "doomed" }],
  });
});

t.test("a fault that is local to one node stops that node", async (t) => {
  let times = 0;
  const faults = {
    "damaged storage": () => new StorageFailure("DAMAGED", "damaged storage"),
    "wrapped storage": () => new Error("wrapped storage", { cause: new StorageFailure("READ_FAILED", "") }),
    "only once": () => (times++ === 0 ? new TypeError("only once") : undefined),
  };
  for (const [name, fault] of Object.entries(faults)) {
    const node = buggyNode(fault);
    const log = started(node);
    t.throws(() => node.apply(log.one(SESSION, 1, doomed(draw("A")))), new RegExp(name));
  }
  // Provoke real out-of-resource errors, because their messages and classes differ between Node versions.
  const recurse = (): number => recurse() + 1;
  const exhaustions = [
    () => new ArrayBuffer(2 ** 50),
    () => new Uint8Array(2 ** 50),
    // Skip these on Node 20, whose buffers are limited to 4 GiB: an allocation of that size may well succeed.
    ...(constants.MAX_LENGTH > 2 ** 50 ? [() => Buffer.alloc(2 ** 50), () => Buffer.allocUnsafe(2 ** 50)] : []),
    () => "x".repeat(2 ** 30),
    () => Buffer.alloc(constants.MAX_STRING_LENGTH + 1).toString("latin1"),
    () => readFileSync("/"),
    recurse,
  ];
  for (const exhaust of exhaustions) {
    const node = buggyNode(() => void exhaust());
    const log = started(node);
    t.throws(() => node.apply(log.one(SESSION, 1, doomed(draw("A")))), Error, String(exhaust));
  }
  const node = buggyNode();
  const log = started(node);
  const commands = [{ request: 1, machine: SEQUENCE_MACHINE_ID, payload: Uint8Array.of(0xfa, 0x07, 0) }];
  const unknown = log.raise(Group.encode({ session: SESSION, lowWater: 1, commands }).finish());
  t.throws(() => node.apply(unknown), /unknown command type/, "an unknown command from a later version throws");
});

t.test("a partially written row from a command that threw never leaks into another row", async (t) => {
  const node = new SequenceNode();
  const { tables } = node.machine;
  const put = tables.putDocumentDraw.bind(tables);
  tables.putDocumentDraw = (prefix, document, record) =>
    put(prefix, document, document === "bad" ? { ...record, epoch: Number.NaN } : record);
  const log = started(node);
  const results = ["one", "bad", "two", "one", "two"].map((documentRef, place) =>
    node.apply(log.one(SESSION, place + 1, draw("A", { documentRef })), SESSION).get(place + 1),
  );
  const drawn = (first: number) => ({ ranges: [{ first, last: first }] });
  t.match(results, [drawn(1), { code: "INTERNAL_ERROR" }, drawn(2), drawn(1), drawn(2)]);
});

const prefix = fc.constantFrom("A", "B");
const documentRef = fc.constantFrom("", "d1", "d2", "d3");
const command = fc.oneof(
  fc.tuple(prefix, documentRef).map(([name, ref]) => draw(name, { documentRef: ref })),
  fc.tuple(prefix, fc.nat(3)).map(([name, key]) => batch(name, 2, { idempotencyKey: `k${key}` })),
  prefix.map((name) => reserve(name, 60)),
  fc.tuple(prefix, fc.integer({ min: 1, max: 9 })).map(([name, counter]) => voided(name, counter)),
);
/** About one command in 80 throws. Some are atomic with a command for the shelf, a toy state machine for tests. */
const step = fc.record({
  command,
  isDoomed: fc.noBias(fc.nat(79)).map((lot) => lot === 0),
  hasShelfPart: fc.boolean(),
});
const entries = fc.array(
  fc.record({ steps: fc.array(step, { minLength: 1, maxLength: 60, size: "max" }), flush: fc.boolean() }),
  { minLength: 25, maxLength: 25 },
);

t.test("a failed command leaves no changes in stored rows, regardless of flush timing", async (t) => {
  let failures = 0;
  const property = fc.property(entries, (list) => {
    // `eager` flushes between entries and `lazy` only at the end. `reference` has no bug.
    const [eager, lazy, reference] = [buggyNode(), buggyNode(), buggyNode(() => undefined)];
    const [log] = [eager, lazy, reference].map((node) => started(node));
    let request = 0;
    for (const [place, { steps, flush }] of list.entries()) {
      const parts = steps.map(({ command, isDoomed, hasShelfPart }): readonly TaggedCommand[] => {
        const payload = encodeCommand(isDoomed ? doomed(command) : command);
        const numbers = { request: ++request, machine: SEQUENCE_MACHINE_ID, payload };
        const shelf = { request, machine: SHELF_MACHINE_ID, payload: shelfMove(1) };
        return hasShelfPart ? [shelf, { ...numbers, joined: true }] : [numbers];
      });
      const entryOf = (commands: TaggedCommand[]): Entry => {
        const groups = [Group.encode({ session: SESSION, lowWater: 1, commands }).finish()];
        const payload = Batch.encode({ time: log?.time ?? 0, groups }).finish();
        return { index: 3 + place, term: 1, body: { kind: "command", payload } };
      };
      const results = eager.apply(entryOf(parts.flat()), SESSION);
      lazy.apply(entryOf(parts.flat()));
      const hasFailed = ({ request }: TaggedCommand) => results.get(request) instanceof OperatingFailure;
      failures += parts.flat().filter(hasFailed).length;
      // The reference node skips the failed commands: request 0 is below the low-water mark, so it isn't executed, but
      // the other commands keep their ordinals.
      reference.apply(entryOf(parts.flat().map((part) => (hasFailed(part) ? { ...part, request: 0 } : part))));
      if (flush) eager.flush();
    }
    for (const node of [eager, lazy, reference]) node.flush();
    const rowsOf = (node: SequenceNode, pattern: RegExp) =>
      JSON.stringify(node.rows().filter(([key]) => pattern.test(key)));
    // All machines' rows except the cluster's audit index ("a//"), which lists the failures.
    const ofMachines = /^m\d\/(?!a\/\/)/;
    return rowsOf(eager, /./) === rowsOf(lazy, /./) && rowsOf(eager, ofMachines) === rowsOf(reference, ofMachines);
  });
  fc.assert(property, { numRuns: 2, seed: 7, endOnFailure: true });
  t.ok(failures > 10, `${failures} parts failed`);
});
