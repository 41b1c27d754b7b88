import { randomBytes } from "node:crypto";
import { promisify } from "node:util";
import { invariant } from "../../src/lib/assert.js";
import { DAY_MS } from "../../src/lib/time.js";
import type { EntryBody } from "../../src/raft/core/types.js";
import { localFolders } from "../../src/raft/data-dir/local-folders.js";
import { NEWEST_LEVEL, type StateStore } from "../../src/raft/machine.js";
import { LoneSession } from "../../src/raft/offline/lone-session.js";
import { FLUSH_BYTES, flush } from "../../src/raft/offline/stores.js";
import { ReplicatedState } from "../../src/raft/state-machine/replicated-state.js";
import type { Command, CommandResult } from "../../src/sequence/command.js";
import { dayText } from "../../src/sequence/definition/closed-periods.js";
import { EMPTY_SCOPE } from "../../src/sequence/definition/template/template.js";
import { numberRenderer } from "../../src/sequence/format/render.js";
import { encodeCommand, NO_PROVENANCE } from "../../src/sequence/machine/codec/commands.js";
import { SEQUENCE_MACHINE_ID } from "../../src/sequence/machine/sequence-machine.js";
import { scopeKeyOf } from "../../src/sequence/state/series-identity.js";
import { OfflineNode } from "../../src/server/recovery/rebuild/offline-node.js";
import { allMachines } from "../../src/server/recovery/state-machines.js";

/** The sequence of every book. */
export const BOOK = "BOOK";

/** The history of one sequence, in UTC. */
export interface Book {
  readonly days: number;
  /** In days since 1970-01-01. */
  readonly lastDay: number;
  readonly numbersPerDay: number;
  /** This many sites each have a counter that starts again every day. Absent: one counter that never does. */
  readonly tills?: number;
  /** Every number is confirmed, and dated on the day of its draw. */
  readonly isTidy?: boolean;
}

/** Applies a command as its own log entry, with this time. */
type Apply = (command: Command, time: number) => CommandResult;

/** A number that is in use, as the firm's own system would list it. */
export interface BookedNumber {
  readonly fullNumber: string;
  readonly documentRef: string;
  readonly date: string;
}

/** What happens to each hundred numbers. The others are simply confirmed. */
const FATES = {
  void: [7, 58],
  release: [19, 71],
  expire: [31, 83],
  unconfirmed: [43, 95],
  redate: [50],
  backdate: [3, 24, 46, 66, 88],
};
/** Far enough to move a third of the redated and back-dated numbers into the previous month. */
const DAYS_BACK = 10;
const common = { prefix: BOOK, provenance: { ...NO_PROVENANCE, principal: "billing", clientId: "billing" } };

/** Writes a book's history, and yields its numbers in use. */
export function* writeBook(book: Book, apply: Apply): Generator<BookedNumber> {
  const { days, lastDay, numbersPerDay, tills } = book;
  const accepted: Apply = (command, time) => {
    const result = apply(command, time);
    if (result.kind === "refused") throw new Error(`${command.kind} was rejected: ${JSON.stringify(result)}`);
    return result;
  };
  const start = (lastDay + 1 - days) * DAY_MS;
  const change =
    tills === undefined
      ? { template: "{PREFIX}-{SEQ:7}" }
      : ({ template: "{PREFIX}-{SITE}-{YYYY}{MM}{DD}-{SEQ:4}", resetRule: "daily", scope: "site" } as const);
  accepted({ kind: "configure", ...common, change, ifAbsent: false }, start);
  for (let index = 0; index < days * numbersPerDay; index++) {
    const booked = writeNumber(book, index, start + Math.floor((index * DAY_MS) / numbersPerDay), accepted);
    if (booked !== undefined) yield booked;
  }
}

/** @returns undefined if the number became a gap */
function writeNumber({ tills, isTidy }: Book, index: number, time: number, apply: Apply): BookedNumber | undefined {
  const has = (fate: keyof typeof FATES) => isTidy !== true && FATES[fate].includes(index % 100);
  const today = Math.floor(time / DAY_MS);
  const date = dayText(has("backdate") ? today - DAYS_BACK : today);
  const scope = { ...EMPTY_SCOPE, site: tills === undefined ? "" : `T${index % tills}` };
  const request = { ...common, count: 1, scope, documentDate: date };
  if (has("expire")) {
    apply({ kind: "reserve", ...request, limitMs: 60_000, late: false }, time);
    return undefined;
  }
  const documentRef = `order-${index}`;
  const single = { batch: false, contiguous: false, idempotencyKey: "" };
  const drawn = apply({ kind: "draw", ...request, ...single, documentRef }, time);
  if (drawn.kind !== "drawn") throw new Error(`a draw resulted in ${drawn.kind}`);
  const { definition, period, messageId, epoch } = drawn;
  const counter = drawn.ranges[0]?.first ?? 0;
  const fullNumber = numberRenderer(definition, drawn.date, scope)(counter);
  const scopeKey = scopeKeyOf(definition.scope, scope);
  const number = { ...common, period, scopeKey, epoch, counter, fullNumber, messageId, date };
  if (has("void") || has("release")) {
    const ending = { ...number, reason: "the order was cancelled" };
    apply(has("void") ? { kind: "void", ...ending } : { kind: "release", ...ending, reservation: "" }, time);
    return undefined;
  }
  if (!has("unconfirmed")) apply({ kind: "confirm", ...number, reservation: "", documentRef: "" }, time);
  // A number of a daily counter can't move to another day.
  if (!has("redate") || tills !== undefined) return { fullNumber, documentRef, date };
  const documentDate = dayText(today - DAYS_BACK);
  apply({ kind: "correctDate", ...number, documentDate, reason: "delivered earlier" }, time);
  return { fullNumber, documentRef, date: documentDate };
}

/** Creates the data folder of a single node with this book. @returns the numbers in use */
export async function buildBook(book: Book, dataDir: string, address: string): Promise<readonly BookedNumber[]> {
  const numbers: BookedNumber[] = [];
  await buildNode(dataDir, address, function* (applyEntry) {
    const apply: Apply = (command, time) => applyEntry([command], time)[0] as CommandResult;
    for (const number of writeBook(book, apply)) yield numbers.push(number);
  });
  return numbers;
}

/** Applies commands as one log entry, with this time. */
export type ApplyEntry = (commands: readonly Command[], time: number) => readonly CommandResult[];

/**
 * Creates the data folder of a single node. The entries go straight into the state, and the log starts after them, as
 * after a restore: syncing each of them to a log would take most of the time.
 * @param address host:port of the node's peer listener
 * @param write applies the history, and yields wherever the state may be flushed
 */
export function buildNode(
  dataDir: string,
  address: string,
  write: (applyEntry: ApplyEntry) => Iterable<unknown>,
): Promise<void> {
  const nodeId = 1;
  return localFolders(() => undefined).fill({ dataDir, nodeId }, async (stores) => {
    await beginGeneration(stores.state);
    const { storeId } = stores.log;
    const clusterId = randomBytes(16).toString("hex");
    const base = { clusterId, members: [{ id: nodeId, kind: "voter", storeId, address } as const] };
    const replicated = new ReplicatedState(stores.state, allMachines(stores.state));
    const session = new LoneSession("book");
    const append = (body: EntryBody) =>
      replicated.apply({ index: replicated.applied.index + 1, term: 1, body }, session);
    const save = () => {
      replicated.writeBack();
      return flush(stores.state);
    };
    append({ kind: "configuration", configuration: base });
    append(session.levelRaise(NEWEST_LEVEL, 0));
    append(session.registration({ nodeId, storeId }, 0));
    const applyEntry: ApplyEntry = (commands, time) => {
      const encoded = commands.map((command) => ({ machine: SEQUENCE_MACHINE_ID, payload: encodeCommand(command) }));
      const { body, results } = session.pack(encoded, time);
      append(body);
      return results() as readonly CommandResult[];
    };
    for (const _ of write(applyEntry)) {
      if (stores.state.overlayBytes >= FLUSH_BYTES) await save();
    }
    await save();
    const node = new OfflineNode(stores, { nodeId, nonce: clusterId, end: replicated.applied });
    await node.lead({ clusterId, address, term: 2, base });
    await node.flush();
  });
}

/** A log can only start in the middle if its state was installed, which begins a new generation. */
async function beginGeneration(state: StateStore): Promise<void> {
  const builder = await promisify(state.build.bind(state))(state.generation + 1);
  invariant(builder !== undefined, "a build that didn't fail must have a builder");
  await promisify(builder.finish.bind(builder))();
  state.adopt(builder);
}
