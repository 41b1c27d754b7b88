import { Batch, Group } from "../../src/generated/folio/log/v1/log.js";
import { isLiveLevel, NEWEST_LEVEL } from "../../src/raft/state-machine/feature-levels.js";
import { Journal } from "../../src/raft/state-machine/journal.js";
import type { Machine } from "../../src/raft/state-machine/state-machine.js";
import { MemoryDisk } from "../../src/raft/storage/memory/disk.js";
import { openMemoryStateStore } from "../../src/raft/storage/memory/state-store.js";
import { rowValue } from "../../src/raft/storage/row-checksum.js";
import type { StateRow, StateStore } from "../../src/raft/storage/state-store.js";
import type {
  ClosePeriod,
  Command,
  Configure,
  Confirm,
  Draw,
  Import,
  Provenance,
  Release,
  Reserve,
  Reset,
  ScopeValues,
  Void,
} from "../../src/sequence/command.js";
import type { ChangeSettings } from "../../src/sequence/commands/change-settings.js";
import type { DefinitionChange } from "../../src/sequence/definition/definition.js";
import { numberRenderer } from "../../src/sequence/format/render.js";
import { encodeCommand } from "../../src/sequence/machine/codec/commands.js";
import { SequenceQueries } from "../../src/sequence/machine/queries/queries.js";
import { SEQUENCE_MACHINE_ID, SequenceMachine } from "../../src/sequence/machine/sequence-machine.js";
import type { Query } from "../../src/sequence/public/queries.js";
import type { CommandResult, Configured, Drawn, Refused, ResetDone } from "../../src/sequence/result.js";
import { withOldLevels } from "../support/old-levels.js";
import { type Found, isFound } from "./questions.js";

export const NOBODY: Provenance = {
  principal: "anonymous",
  clientId: "",
  generatedBy: "",
  correlationId: "",
  requestId: "",
};
export const NOWHERE: ScopeValues = { site: "", partition: "", documentType: "" };
export const DAY_MS = 86_400_000;
/** 2026-11-20T08:00:00Z */
export const NOVEMBER = Date.UTC(2026, 10, 20, 8);

export function draw(prefix: string, more: Partial<Omit<Draw, "kind" | "prefix">> = {}): Draw {
  return {
    kind: "draw",
    provenance: NOBODY,
    prefix,
    count: 1,
    batch: false,
    contiguous: false,
    scope: NOWHERE,
    documentDate: "",
    documentRef: "",
    idempotencyKey: "",
    ...more,
  };
}

export function batch(prefix: string, count: number, more: Partial<Omit<Draw, "kind" | "prefix">> = {}): Draw {
  return draw(prefix, { count, batch: true, contiguous: true, ...more });
}

export function reset(prefix: string, newValue: number, more: Partial<Omit<Reset, "kind" | "prefix">> = {}): Reset {
  return {
    kind: "reset",
    provenance: NOBODY,
    prefix,
    newValue,
    reason: "because",
    force: false,
    scope: NOWHERE,
    period: "",
    ...more,
  };
}

export function reserve(
  prefix: string,
  limitMs: number,
  more: Partial<Omit<Reserve, "kind" | "prefix" | "limitMs">> = {},
): Reserve {
  return {
    kind: "reserve",
    provenance: NOBODY,
    prefix,
    limitMs,
    count: 1,
    late: false,
    scope: NOWHERE,
    documentDate: "",
    ...more,
  };
}

const NO_NUMBER = { prefix: "", period: "", scopeKey: "", fullNumber: "", messageId: "" };

/**
 * Confirms a reservation (or one `counter` of it), or without `reservation`, the number with this prefix and counter.
 */
export function confirm(more: Partial<Omit<Confirm, "kind">>): Confirm {
  return { kind: "confirm", provenance: NOBODY, ...NO_NUMBER, reservation: "", documentRef: "", ...more };
}

export function release(more: Partial<Omit<Release, "kind">>): Release {
  return { kind: "release", provenance: NOBODY, ...NO_NUMBER, reservation: "", reason: "not needed", ...more };
}

export function voided(prefix: string, counter: number, more: Partial<Omit<Void, "kind">> = {}): Void {
  return { kind: "void", provenance: NOBODY, ...NO_NUMBER, prefix, counter, reason: "spoilt", ...more };
}

export function configure(
  prefix: string,
  change: DefinitionChange,
  more: Partial<Omit<Configure, "kind" | "prefix" | "change">> = {},
): Configure {
  return { kind: "configure", provenance: NOBODY, prefix, change, ifAbsent: false, ...more };
}

export function closePeriod(
  prefix: string,
  period: string,
  mode: string,
  more: Partial<Pick<ClosePeriod, "provenance" | "reason">> = {},
): ClosePeriod {
  return { kind: "closePeriod", provenance: NOBODY, prefix, period, mode, reason: "audited", ...more };
}

/** An import command. By default, it imports one number without a document, and expects definition version 1. */
export function importing(prefix: string, first: number, more: Partial<Omit<Import, "kind" | "prefix">> = {}): Import {
  return {
    kind: "takeOver",
    provenance: NOBODY,
    prefix,
    first,
    count: 1,
    scope: NOWHERE,
    documentDate: "",
    isDateAssumed: false,
    documentRef: "",
    reason: "from the old system",
    expectedVersion: 1,
    ...more,
  };
}

export function seed(more: { autoCreate?: boolean; retentionMs?: number; keysMax?: number } = {}): Command {
  return {
    kind: "seedSettings",
    provenance: NOBODY,
    autoCreate: more.autoCreate ?? true,
    idempotencyRetentionMs: more.retentionMs ?? DAY_MS,
    idempotencyKeysMax: more.keysMax ?? 1000,
  };
}

/** Every full number of a draw. */
export function fullNumbers(drawn: Drawn): string[] {
  const render = numberRenderer(drawn.definition, drawn.date, drawn.scope);
  return counters(drawn).map(render);
}

export function counters(drawn: Drawn): number[] {
  const { step } = drawn.definition;
  return drawn.ranges.flatMap(({ first, last }) =>
    Array.from({ length: (last - first) / step + 1 }, (_, index) => first + index * step),
  );
}

/**
 * The sequence state machine of a single node, with an in-memory store and a journal, but without Raft. Tests apply
 * commands to it directly, as the replica would, and control its time and level.
 */
export class NumberingWorld {
  readonly #disk = new MemoryDisk();
  #state: StateStore;
  #machine: SequenceMachine;
  /** `#machine` as a node mounts it, with the frozen rules for old levels. */
  #mounted: Machine;
  #journal: Journal;
  index = 0;
  /** Today is 20 November 2026, unless a test changes the time. */
  time = NOVEMBER;
  /** How far the cluster's time is ahead of the leader's clock, as after a clock that ran fast was corrected. */
  aheadMs = 0;
  #setBackMs = 0;
  /** The feature level at which the next entries are applied. */
  level = NEWEST_LEVEL;

  constructor() {
    this.#state = this.#open();
    this.#machine = new SequenceMachine(this.#state);
    this.#mounted = withOldLevels(this.#state, this.#machine);
    this.#journal = new Journal(this.#state, new Uint8Array(0));
  }

  get machine(): SequenceMachine {
    return this.#machine;
  }

  get state(): StateStore {
    return this.#state;
  }

  get steadyTime(): number {
    return this.time + this.#setBackMs;
  }

  /** Applies one log entry with these commands, and appends it to the journal. */
  entry(commands: readonly Command[]): { results: CommandResult[]; records: Uint8Array[] } {
    this.index++;
    const { index, time, level } = this;
    // Unlike a cluster, a test can go back to an old level.
    if (!isLiveLevel(level)) this.#machine.writeBack();
    const payloads = commands.map((command) => encodeCommand(command));
    const clock = { time, steadyTime: time + this.#setBackMs, stamp: time - this.aheadMs };
    const results: CommandResult[] = [];
    const records: Uint8Array[] = [];
    for (const [ordinal, payload] of payloads.entries()) {
      const applied = this.#mounted.apply(payload, { index, ordinal, ...clock, level });
      results.push(applied.result as CommandResult);
      records.push(applied.record);
      if (applied.nextTime !== undefined) this.#setBack(applied.nextTime);
    }
    this.#mounted.endEntry?.();
    const tagged = payloads.map((payload, request) => ({ request, machine: SEQUENCE_MACHINE_ID, payload }));
    const group = Group.encode({ session: 1, lowWater: 0, commands: tagged }).finish();
    const payload = Batch.encode({ time, groups: [group] }).finish();
    this.#journal.append({ index, time, payload, results: records });
    return { results, records };
  }

  #setBack(time: number): void {
    this.#setBackMs += this.time - time;
    this.time = time;
    this.aheadMs = 0;
  }

  apply(command: Command): CommandResult {
    const [result] = this.entry([command]).results;
    if (result === undefined) throw new Error("the command has no result");
    return result;
  }

  drawn(command: Draw): Drawn {
    const result = this.apply(command);
    if (result.kind !== "drawn") throw new Error(`not drawn: ${JSON.stringify(result)}`);
    return result;
  }

  /** Draws a number, and returns its full text. */
  number(prefix: string, more: Partial<Omit<Draw, "kind" | "prefix">> = {}): string {
    return fullNumbers(this.drawn(draw(prefix, more))).join();
  }

  configured(prefix: string, change: DefinitionChange): Configured {
    const result = this.apply(configure(prefix, change));
    if (result.kind !== "configured") throw new Error(`not configured: ${JSON.stringify(result)}`);
    return result;
  }

  reset(prefix: string, newValue: number, more: Partial<Omit<Reset, "kind" | "prefix">> = {}): ResetDone {
    const result = this.apply(reset(prefix, newValue, more));
    if (result.kind !== "reset") throw new Error(`not reset: ${JSON.stringify(result)}`);
    return result;
  }

  refused(command: Command): Refused {
    const result = this.apply(command);
    if (result.kind !== "refused") throw new Error(`not refused: ${JSON.stringify(result)}`);
    return result;
  }

  query<Fields, Answer>(query: Query<Fields, Answer>, fields: NoInfer<Fields>): Promise<Awaited<Answer>> {
    return this.queries(() => Promise.resolve()).run(query, fields, this.time, this.level);
  }

  async found<Fields, Answer>(query: Query<Fields, Answer>, fields: NoInfer<Fields>): Promise<Found<Answer>> {
    const answer = await this.query(query, fields);
    if (!isFound<Answer>(answer)) throw new Error(`not found: ${JSON.stringify(answer)}`);
    return answer;
  }

  /** Creates a query runner that calls `pause` whenever a query yields. Reuse it to test queries that share a cache. */
  queries(pause: () => Promise<void>): SequenceQueries {
    return new SequenceQueries(this.#state, this.#machine, {
      pause,
      appliedIndex: () => this.index,
      setBackMs: () => this.#setBackMs,
    });
  }

  /** Simulates installing a snapshot of `other`: its rows replace all of this state's rows. */
  async install(other: NumberingWorld): Promise<void> {
    await other.flush();
    // Flush first, so that rows that are only in memory get deleted too.
    await this.flush();
    const every = { gte: '"', lt: "\x7f" };
    // Write through the store instead of the disk, because its key filter must learn of every row.
    for (const [key] of this.#disk.rows(every)) this.#state.delete(key);
    for (const [key, row] of other.#disk.rows(every)) this.#state.put(key, rowValue(row));
    await new Promise((resolve) => this.#state.flush(resolve));
    this.#mounted.reload();
    this.#journal = new Journal(this.#state, other.#journal.headHash);
    this.index = other.index;
    this.time = other.time;
  }

  /** Flushes the state and opens it again, as after a restart. */
  async restart(): Promise<void> {
    await this.flush();
    const { headHash } = this.#journal;
    await this.#state.close();
    this.#state = this.#open();
    this.#machine = new SequenceMachine(this.#state);
    this.#mounted = withOldLevels(this.#state, this.#machine);
    this.#journal = new Journal(this.#state, headHash);
  }

  flush(): Promise<void> {
    this.#machine.writeBack();
    return new Promise((resolve, reject) => {
      this.#state.flush((failure) => (failure === undefined ? resolve() : reject(failure)));
    });
  }

  /** All of the sequence machine's rows, including cached changes, with their values in hex. Excludes the journal. */
  async rows(): Promise<{ key: string; value: string }[]> {
    this.#machine.writeBack();
    const rows = await this.scan("m1/", "m10");
    return rows.map(({ key, value }) => ({ key, value: Buffer.from(value).toString("hex") }));
  }

  scan(gte: string, lt: string): Promise<StateRow[]> {
    return new Promise((resolve, reject) => {
      this.#state.scan({ gte, lt, limit: 100_000 }, (failure, rows) =>
        failure === undefined ? resolve(rows) : reject(failure),
      );
    });
  }

  #open(): StateStore {
    return openMemoryStateStore({ disk: this.#disk, nodeId: 1, storeId: "0".repeat(32) });
  }
}

export function changeSettings(
  settings: Pick<ChangeSettings, "autoCreate" | "idempotencyKeysMax" | "zone">,
): ChangeSettings {
  return { kind: "changeSettings", provenance: NOBODY, ...settings, reason: "growth" };
}
