import { invariant } from "../../../lib/assert.js";
import type { StateStore } from "../../../raft/machine.js";
import { deferredSkipOf, distanceEnd, firstSlot, openEnd } from "../../bounds/bounds.js";
import type { Command, Provenance } from "../../command.js";
import type { PauseSequence } from "../../commands/restore.js";
import { daysOfSeries, isHardClosed } from "../../definition/closed-periods.js";
import type { Definition } from "../../definition/definition.js";
import { isSameFormat } from "../../definition/overlap-index.js";
import { reaches } from "../../draws/select-series.js";
import { rulesAt } from "../../levels.js";
import type { CommandResult } from "../../result.js";
import { normalForms, normalizedScope } from "../../state/normalize.js";
import { NO_FLOOR, type SeriesRef } from "../../state/series.js";
import { scopeKeyOf } from "../../state/series-identity.js";
import type { HistoryEnd } from "../../state/state.js";
import type { SequenceMachine } from "../sequence-machine.js";
import type { SequenceTables } from "../tables/tables.js";
import { type OwedSkip, type OwedSkips, owedUpTo, readSkipsWithoutSeries } from "./inherited-skips.js";
import { planKnownSkip, type SkippedSeries, withResult } from "./known-numbers.js";
import { type CandidateSeries, candidateSeries, definitionsOf, drawPosition, type Window } from "./known-series.js";
import { byPrefix, counterId, mergeReaches, type Reach } from "./reaches.js";

export type EncodedCommands = readonly { readonly machine: number; readonly payload: Uint8Array }[];

/** The parts of a stopped node's data that a restore reads. */
interface StoppedNode {
  readonly machine: SequenceMachine;
  /** The log's newest entry. */
  readonly end: { readonly index: number };
  /** Applies the commands and `alongside` as one entry with this timestamp, and returns the commands' results. */
  run(commands: readonly Command[], time: number, alongside?: EncodedCommands): Promise<readonly CommandResult[]>;
  flush(): Promise<void>;
}

export interface PauseOptions {
  /** The safety distance, in slots per series. */
  readonly distance: number;
  /** How far the series got in the archive or the replaced data, if that is further than in the state. */
  readonly known?: readonly Reach[];
  /** What archived clusters still had to skip. They may have done so after their archive ends, and drawn on. */
  readonly archivedSkips?: readonly OwedSkips[];
  /** What the replaced data still had to skip. Its draws are all known. */
  readonly replacedSkips?: readonly OwedSkips[];
  /** The ids of the clusters that the new one continues. */
  readonly predecessors?: readonly string[];
  readonly ends?: readonly HistoryEnd[];
  readonly provenance: Provenance;
  /** The reason for the audit trail. */
  readonly reason: string;
  readonly window: Window;
  /**
   * Other machines' commands, for the entry that records the restore. They must not come later: once that entry
   * exists, a resumed recovery no longer reads the archived histories.
   */
  readonly alongside?: EncodedCommands;
}

/** The facts that other data shows about one sequence. */
interface Evidence {
  readonly known: readonly Reach[];
  readonly archived: readonly OwedSkip[];
  readonly replaced: readonly OwedSkip[];
  /** What the restored state itself has yet to skip in series without a row. The lost data may have begun them. */
  readonly unbegun?: readonly OwedSkip[];
}

const COUNTERS_PER_ENTRY = 500;

/** Whether data at this level has the commands that `pauseSequences` needs. */
export function isRestorable(level: number): boolean {
  return rulesAt(level).pausesSequences;
}

/**
 * Pauses every sequence, and leaves the safety distance to the next draw of each series that may have been drawn from
 * since the surviving state. Only numbers that are known to have been issued are skipped at once. Then it records the
 * restore.
 * @returns the series that skipped such numbers
 */
export async function pauseSequences(
  node: StoppedNode,
  state: StateStore,
  options: PauseOptions,
): Promise<readonly SkippedSeries[]> {
  const { provenance, reason, window, predecessors = [], ends = [] } = options;
  const { tables } = node.machine;
  const since = node.end.index + 1;
  const evidence = collectEvidence(tables, options);
  const pauses = options.distance > 0 || [...evidence.values()].some((one) => needsPause(tables, one));
  const distance = pauses ? distanceAfterImports(node.machine, options) : 0;
  const report: SkippedSeries[] = [];
  const entries = new Entries(node, window.to);
  const pause = async (prefix: string, counters: PauseSequence["counters"]) => {
    // The first command is needed even without counters.
    for (let at = 0; at === 0 || at < counters.length; at += COUNTERS_PER_ENTRY) {
      const part = counters.slice(at, at + COUNTERS_PER_ENTRY);
      await entries.add({ kind: "pauseSequence", provenance, prefix, counters: part }, part.length);
    }
  };
  // Series are found by scanning rows, which needs a flush.
  await node.flush();
  for (const [prefix, unbegun] of byPrefix(pauses ? await readSkipsWithoutSeries(tables, state) : [])) {
    evidence.set(prefix, { ...(evidence.get(prefix) ?? NO_EVIDENCE), unbegun });
  }
  for await (const definition of pauses || evidence.size > 0 ? definitionsOf(state) : []) {
    const { prefix } = definition;
    const about = evidence.get(prefix) ?? NO_EVIDENCE;
    evidence.delete(prefix);
    const candidates = await candidateSeries(state, definition, window, about.known);
    const counters = pauses ? planSkips(tables, { definition, candidates }, about, options) : undefined;
    await skipKnownNumbers(entries, candidates, about.known, { ...options, report });
    if (counters !== undefined) await pause(prefix, counters);
  }
  // The restored state lacks these sequences. Their skips wait until they are created again.
  for (const [prefix, about] of evidence) await pause(prefix, planSkips(tables, undefined, about, options));
  await entries.write();
  const note = { provenance, predecessors, ends, reason, skip: { since, distance, lost: [] } };
  await node.run([{ kind: "noteRestore", ...note, ...(pauses && { pauses }) }], window.to, options.alongside);
  await node.flush();
  return report;
}

/** @param options.report gets the series that skip, once their entry is written */
async function skipKnownNumbers(
  entries: Entries,
  candidates: readonly CandidateSeries[],
  known: readonly Reach[],
  { report, ...options }: PauseOptions & { readonly report: SkippedSeries[] },
): Promise<void> {
  const reachOf = new Map(known.map((reach) => [counterId(reach), reach]));
  for (const candidate of candidates) {
    const reach = reachOf.get(counterId(candidate));
    if (reach === undefined) continue;
    const { reset, done } = planKnownSkip(entries.node.machine.tables, candidate, reach, options);
    if (reset !== undefined) await entries.add(reset, 1, (result) => done && report.push(withResult(done, result)));
    else if (done !== undefined) report.push(done);
  }
}

const NO_EVIDENCE: Evidence = { known: [], archived: [], replaced: [] };

/** By prefix. It leaves out the skips that the restored state has made, or owes too. */
function collectEvidence(tables: SequenceTables, options: PauseOptions): Map<string, Evidence> {
  const isNew = (skip: OwedSkip) =>
    skip.last >
    Math.max(owedUpTo(tables, skip), tables.series(skip.prefix, skip.period, skip.scopeKey)?.guard ?? NO_FLOOR);
  const inherited = (all: readonly OwedSkips[] = []) => byPrefix(all.flatMap(({ counters }) => counters).filter(isNew));
  const known = byPrefix(mergeReaches(options.known ?? []));
  const [archived, replaced] = [inherited(options.archivedSkips), inherited(options.replacedSkips)];
  const prefixes = new Set([...known.keys(), ...archived.keys(), ...replaced.keys()]);
  return new Map(
    Array.from(prefixes, (prefix) => [
      prefix,
      { known: known.get(prefix) ?? [], archived: archived.get(prefix) ?? [], replaced: replaced.get(prefix) ?? [] },
    ]),
  );
}

/** Whether numbers could repeat even if no others were lost, because resetting the known series doesn't cover them. */
function needsPause(tables: SequenceTables, { known, archived, replaced }: Evidence): boolean {
  const isCovered = ({ prefix, period, scopeKey, highest, issued, formats }: Reach) => {
    const definition = tables.sequence(prefix)?.definition;
    if (definition === undefined || !reaches(definition, period, scopeKey)) return false;
    const passed = Math.max(
      Math.min(issued, definition.maximum),
      tables.series(prefix, period, scopeKey)?.guard ?? NO_FLOOR,
    );
    return highest <= passed && formats.every(({ format }) => isSameFormat(definition, format));
  };
  return archived.length + replaced.length > 0 || !known.every(isCovered);
}

/**
 * The distance that follows the imports of the pause. If an earlier pause hasn't ended, the lists may also lack numbers
 * that its restore lost, so the distances add up.
 */
function distanceAfterImports({ pause }: SequenceMachine, options: PauseOptions): number {
  const largest = (all: readonly OwedSkips[] = []) => Math.max(0, ...all.map(({ pausedDistance }) => pausedDistance));
  const earlier = Math.max(pause?.distance ?? 0, largest(options.archivedSkips));
  return Math.max(options.distance + earlier, largest(options.replacedSkips));
}

/**
 * Where the safety distance ends in each series of one sequence. With counter 13 in the state, 20 in the archive and a
 * distance of 100, that is 120.
 * @param restored undefined if the restored state lacks the sequence
 */
function planSkips(
  tables: SequenceTables,
  restored: { readonly definition: Definition; readonly candidates: readonly CandidateSeries[] } | undefined,
  { known, archived, replaced, unbegun = [] }: Evidence,
  { distance, window }: PauseOptions,
): PauseSequence["counters"] {
  const counters = new Map<string, PauseSequence["counters"][number]>();
  const raise = (name: SeriesRef, last: number, issued = NO_FLOOR) => {
    const { period, scopeKey } = name;
    const before = counters.get(counterId(name)) ?? { last: NO_FLOOR, issued };
    const skip = { last: Math.max(last, before.last), issued: Math.max(issued, before.issued) };
    counters.set(counterId(name), { period, scopeKey, ...skip });
  };
  const after = (counter: number, definition = restored?.definition) =>
    definition === undefined ? counter + distance : distanceEnd(definition, counter, distance, window.to);
  for (const reach of known) raise(reach, after(reach.highest, reach.definition), reach.issued);
  const isReachable = ({ period, scopeKey }: SeriesRef) => !restored || reaches(restored.definition, period, scopeKey);
  for (const skip of [...archived, ...unbegun.filter(isReachable)]) raise(skip, after(skip.last));
  for (const skip of replaced) raise(skip, skip.last);
  if (restored === undefined) return [...counters.values()];

  const { definition, candidates } = restored;
  const { prefix, step } = definition;
  // The lost data may have changed the reset rule or scope. Its series may then have produced the same texts as any
  // series here, so all must pass them.
  const foreign = [...counters.values()].filter(({ period, scopeKey }) => !reaches(definition, period, scopeKey));
  const floor = foreign.reduce((highest, { last }) => Math.max(highest, last), NO_FLOOR);
  const highestOf = new Map(known.map((reach) => [counterId(reach), reach.highest]));
  const { closings = [] } = tables.sequence(prefix) ?? {};
  for (const candidate of candidates) {
    // No draw can reach a series of an earlier reset rule or scope, or a period that is closed for good. Nor can it
    // begin one in a shared definition that requires a tenant.
    if (!candidate.isReachable || isHardClosed(closings, daysOfSeries(definition, candidate.period))) continue;
    if (definition.tenantRequired && !candidate.isKnown) continue;
    const { scope, position } = drawPosition(tables, candidate, window.to);
    const first = firstSlot(definition, position);
    const listed = openEnd(tables, prefix, candidate, position.found);
    // Unlike the pending skip, this doesn't stop at the maximum, which the lost data may have raised.
    const deferred = deferredSkipOf(tables, candidate, position.found)?.last ?? NO_FLOOR;
    // In the lost data, the series may have skipped an earlier restore's distance or an unfinished import before it drew.
    const reached = Math.max(
      first === undefined ? Math.max(position.found?.current ?? NO_FLOOR, position.floor) : first - step,
      position.pending?.range?.last ?? Number.NEGATIVE_INFINITY,
      ...[listed, deferred, highestOf.get(counterId(candidate)) ?? NO_FLOOR].filter((counter) => counter !== NO_FLOOR),
    );
    // Old data can have a series for each spelling of a site, but draws only use the normalized one.
    const scopeKey = scopeKeyOf(definition.scope, normalizedScope({ scope, ...normalForms(scope, "") }));
    raise({ ...candidate, scopeKey }, Math.max(after(reached), floor));
  }
  return [...counters.values()];
}

/** Gathers commands into entries, since a restore may pause many thousands of small sequences. */
class Entries {
  #commands: { readonly command: Command; readonly onResult: ((result: CommandResult) => void) | undefined }[] = [];
  #counters = 0;

  constructor(
    readonly node: StoppedNode,
    readonly time: number,
  ) {}

  /** @param counters how many series the command is about */
  async add(command: Command, counters: number, onResult?: (result: CommandResult) => void): Promise<void> {
    this.#commands.push({ command, onResult });
    this.#counters += Math.max(1, counters);
    if (this.#counters >= COUNTERS_PER_ENTRY) await this.write();
  }

  async write(): Promise<void> {
    const waiting = this.#commands;
    [this.#commands, this.#counters] = [[], 0];
    if (waiting.length === 0) return;
    const results = await this.node.run(
      waiting.map(({ command }) => command),
      this.time,
    );
    for (const [index, result] of results.entries()) {
      const { command, onResult } = waiting[index] ?? {};
      invariant(command?.kind === "reset" || result.kind === "sequencePaused", "a restore must pause every sequence");
      onResult?.(result);
    }
  }
}
