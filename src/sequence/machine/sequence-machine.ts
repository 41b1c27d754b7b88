import { invariant } from "../../lib/assert.js";
import { WireWriter } from "../../lib/protobuf-writer.js";
import type { SenderCheck } from "../../lib/sender.js";
import type {
  Applied,
  CommandContext,
  CommandFailure,
  CommandPlace,
  Machine,
  PrepareResult,
  StateStore,
} from "../../raft/machine.js";
import { isPaused, isSkipping, totalDistance } from "../bounds/bounds.js";
import { applyCommand, type Command, type CommandResult } from "../command.js";
import type { History } from "../command-kind.js";
import { NumberRenderers } from "../format/render.js";
import { rulesAt } from "../levels.js";
import { keylessRefusal, keyRefusal } from "../state/api-keys.js";
import { keysAt } from "../state/idempotency-record.js";
import { DEFAULT_SETTINGS } from "../state/settings.js";
import type { LastBackup } from "../state/state.js";
import { CLUSTER } from "../text.js";
import { AuditChain } from "./audit/chain.js";
import { auditEntryOf } from "./audit/record.js";
import { decodeCommand, describeCommand } from "./codec/commands.js";
import { decodeResult, encodeResult, outcomeOf, recordOf, storedText } from "./codec/results.js";
import { allKeyedDraws } from "./codec/row-keys.js";
import { scratchOver } from "./dry-run.js";
import { ChangedSequences } from "./tables/changed-sequences.js";
import { FILTERED_KEYS } from "./tables/filtered-keys.js";
import { KeySweep, type Swept } from "./tables/idempotency-sweep.js";
import { KnownNumbers } from "./tables/overlap-cache.js";
import { SEQUENCES_KEPT } from "./tables/sequence-cache.js";
import { SequenceTables } from "./tables/tables.js";

export { SEQUENCES_KEPT };

/** Tags sequence commands in the log. It must never change. */
export const SEQUENCE_MACHINE_ID = 1;

/** A command's position in the log, and its entry's time. */
export type TracedPlace = Pick<CommandContext, "index" | "ordinal" | "time">;

interface AppliedCommand extends Applied {
  readonly result: CommandResult;
}

/** The state machine for sequences. codec/row-keys.ts lists its rows. */
export class SequenceMachine implements Machine {
  readonly id = SEQUENCE_MACHINE_ID;
  readonly name = "sequence";
  /** Each node deletes expired idempotency keys on its own schedule (`sweep`). */
  readonly localRanges = [allKeyedDraws];
  /** The newest applied state, for queries. */
  readonly tables: SequenceTables;
  readonly chain: AuditChain;
  readonly changed = new ChangedSequences();
  /** The formats of all sequences, for queries about overlaps. */
  readonly knownNumbers: KnownNumbers;
  /** Looks up earlier definitions while the journal is read. */
  readonly history: History;
  /** Called after each traced command is applied. No result depends on it. */
  onTraced: ((command: Command, place: TracedPlace) => void) | undefined;
  /** Called once for each command, of any machine, whose rules threw. */
  onFailure: ((failure: CommandFailure, error: Error) => void) | undefined;
  /** How often the state was replaced. A query that keeps journal entries drops them when this changes. */
  reloads = 0;
  readonly #state: StateStore;
  readonly #sweep: KeySweep;
  /** Reused for every record. */
  readonly #writer = new WireWriter();
  /** The steady time of the newest command. */
  #steadyTime = 0;

  /** @param sequencesKept how many sequences stay decoded in memory; a draw from any other reads its rows first */
  constructor(state: StateStore, sequencesKept = SEQUENCES_KEPT) {
    this.#state = state;
    state.filterKeys(FILTERED_KEYS);
    this.knownNumbers = new KnownNumbers(state);
    this.tables = new SequenceTables(state, this.knownNumbers, sequencesKept);
    this.chain = new AuditChain(state, sequencesKept);
    this.history = {
      definitionVersion: (prefix, version) => this.tables.definitionVersion(prefix, version),
      renderers: new NumberRenderers((definition) => this.tables.templateOf(definition)),
    };
    this.#sweep = new KeySweep(state);
  }

  /** Whether a SeedSettings command has been applied. */
  get isSeeded(): boolean {
    return this.tables.settings() !== undefined;
  }

  /** The default time zone of sequences; "" if none was chosen, which means UTC. */
  get timeZone(): string {
    return this.tables.settings()?.timeZone ?? "";
  }

  /** Whether a restore has paused the sequence. */
  isPaused(prefix: string): boolean {
    return isPaused(this.tables, prefix);
  }

  /** Whether any sequence may draw since the latest restore. */
  get hasResumed(): boolean {
    const restore = this.tables.restore();
    return restore !== undefined && (restore.pause?.hasResumed ?? !isSkipping(restore));
  }

  /**
   * Whether the command asks for new numbers. A confirmation only does so for a late-binding reservation that is still
   * open, since that holds no numbers until it is confirmed.
   */
  takesNumbers(command: Command): boolean {
    if (command.kind !== "confirm") return command.kind === "draw" || command.kind === "reserve";
    const reservation = command.reservation === "" ? undefined : this.tables.reservation(command.reservation);
    return reservation?.late === true && reservation.settled === undefined;
  }

  /** The last restore, until its pause has ended for all sequences. */
  get pause(): { readonly time: number; readonly distance: number } | undefined {
    const restore = this.tables.restore();
    if (restore?.pause !== undefined) return { time: restore.time, distance: restore.pause.distance };
    return isSkipping(restore) ? { time: restore.time, distance: totalDistance(restore) } : undefined;
  }

  /**
   * Whether the last restore or recovery read an archive. Such a restore records two ends for the same cluster: that of
   * the restored data, and that of the archive.
   */
  get isRestoredFromArchive(): boolean {
    const [restored, ...others] = this.tables.restore()?.ends ?? [];
    return others.some(({ clusterId }) => clusterId === restored?.clusterId);
  }

  /** The newest verified backup; undefined if none was reported. */
  get lastBackup(): LastBackup | undefined {
    return this.tables.lastBackup();
  }

  /** Counts the idempotency keys in use. @param now the wall clock, ms: keys also expire while nothing is applied */
  idempotencyKeys(now: number): { readonly count: number; readonly max: number } {
    const count = keysAt(this.tables.keyUsage(), Math.max(now, this.#steadyTime));
    return { count, max: (this.tables.settings() ?? DEFAULT_SETTINGS).idempotencyKeysMax };
  }

  apply(payload: Uint8Array, context: CommandContext): AppliedCommand {
    invariant(context.steadyTime >= this.#steadyTime, "the cluster's monotonic time must not go backwards");
    this.#steadyTime = context.steadyTime;
    const command = decodeCommand(payload);
    const decided = applyCommand(this.tables, command, withRules(context));
    if ("prefix" in command && command.prefix !== CLUSTER) this.changed.add(command.prefix);
    else this.changed.addAll();
    const journaled = recordOf(decided, command);
    // Rebuild a rejection from its journal record, so that the caller and any retry get the same wording.
    const result = decided.kind === "refused" ? outcomeOf(command, journaled, context, this.history) : decided;
    const record = encodeResult(journaled, this.#writer);
    const audited = auditEntryOf(command, journaled, context, this.history);
    // Records about the cluster are in no sequence's chain, only in the journal's.
    const linked = audited === undefined || audited.prefix === CLUSTER ? undefined : audited;
    // The document dates whose numbers the command changed. The chain indexes it under their months, for period
    // reports.
    const touchedDays = this.tables.dates.takeTouched();
    if (linked !== undefined) this.chain.add(linked, context, touchedDays);
    this.tables.endCommand(context.index, linked?.prefix);
    if (command.provenance.traceparent !== undefined) this.onTraced?.(command, context);
    return result.kind === "clockSetBack" ? { result, record, nextTime: result.to } : { result, record };
  }

  /** Checks the API key of a command for another state machine, such as stock. Only this machine stores the keys. */
  readonly senderRefusal: SenderCheck = ({ principal, keyId }, steadyTime) => {
    const ring = this.tables.keyRing();
    const about = { prefix: undefined, site: () => "" };
    const refusal = keylessRefusal(ring, principal) ?? (keyId && keyRefusal(ring, keyId, about, steadyTime));
    return refusal ? storedText(refusal) : undefined;
  };

  /** Tries the command on scratch rows, which are discarded. */
  prepare(payload: Uint8Array, context: CommandContext): PrepareResult {
    this.tables.writeBack();
    const result = applyCommand(
      new SequenceTables(scratchOver(this.#state)),
      decodeCommand(payload),
      withRules(context),
    );
    if (result.kind === "refused") return { verdict: "refuses", output: storedText(result) };
    if (result.kind !== "drawn") return { verdict: "acts", output: "" };
    const { definition, date, scope, ranges, replayed } = result;
    const first = ranges[0]?.first;
    invariant(first !== undefined, "a draw must return at least one number");
    const output = this.history.renderers.renderer(definition, date, scope)(first);
    return { verdict: replayed ? "repeats" : "acts", output };
  }

  readonly describe = describeCommand;

  /** Failures of all machines are listed in the cluster's part of the audit trail. */
  commandFailed(failure: CommandFailure, error: Error | undefined): void {
    this.tables.indexAudit(CLUSTER);
    this.tables.endCommand(failure.index, undefined);
    if (error !== undefined) this.onFailure?.(failure, error);
  }

  endEntry(): void {
    this.chain.endEntry();
  }

  get lastLinks(): string {
    return this.chain.lastLinks;
  }

  writeBack(): void {
    this.tables.writeBack();
    this.chain.writeBack();
  }

  reload(): void {
    this.reloads++;
    this.tables.reload();
    this.chain.reload();
    this.knownNumbers.reload();
    this.changed.addAll();
    this.#sweep.reload();
    this.#steadyTime = 0;
    // A command that threw may have left half a record.
    this.#writer.finish();
  }

  outcomeOf(payload: Uint8Array, record: Uint8Array, place: CommandPlace): CommandResult {
    return outcomeOf(decodeCommand(payload), decodeResult(record), place, this.history);
  }

  /** Whether enough keys may have expired for `sweep` to be worth its reads. */
  get isSweepDue(): boolean {
    return this.#sweep.isDue(this.#steadyTime, (this.tables.settings() ?? DEFAULT_SETTINGS).idempotencyRetentionMs);
  }

  /**
   * Deletes expired idempotency keys, examining at most `rowsMax` rows and resuming there next time. No result depends
   * on it, since apply ignores expired rows. Calls must not overlap, or run while the state store is closed.
   */
  sweep(rowsMax: number): Promise<Swept> {
    return this.#sweep.run(rowsMax, this.#steadyTime);
  }
}

function withRules({ index, ordinal, time, steadyTime, stamp, level }: CommandContext) {
  return { index, ordinal, time, steadyTime, stamp, rules: rulesAt(level) };
}
