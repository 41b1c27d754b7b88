import { NEWEST_LEVEL } from "../../../raft/state-machine/feature-levels.js";
import { journalKey, linksOfBlock } from "../../../raft/state-machine/journal.js";
import { eachRow, scanRows } from "../../../raft/state-machine/row-scan.js";
import type { StateRow, StateStore } from "../../../raft/storage/state-store.js";
import { skipBeforeDraw } from "../../commands/restore.js";
import { type CivilDate, daysFromCivil } from "../../definition/civil-date.js";
import { isHardClosed } from "../../definition/closed-periods.js";
import { periodOf } from "../../definition/period.js";
import type { ScopeValues } from "../../definition/template/template.js";
import { localDate } from "../../definition/time-zone.js";
import { tenantCopy, unusedCopy } from "../../definition-checks/validate.js";
import { dateProblem, scopeProblem, seriesFloor, validityProblem } from "../../draws/select-series.js";
import type { NumberRenderers } from "../../format/render.js";
import type { Rules } from "../../levels.js";
import { rulesAt } from "../../levels.js";
import type {
  AuditQuery,
  ChainHead,
  CheckpointsAnswer,
  CheckpointsQuery,
  CorrectionQuery,
  CounterQuery,
  CounterSearchQuery,
  DefinitionsQuery,
  DryRunQuery,
  EventsQuery,
  ExportQuery,
  FoundNumber,
  ImportDryRunQuery,
  NumberAnswer,
  NumberQuery,
  Query,
  QueryAnswer,
} from "../../query.js";
import { numbersOfDocument } from "../../retries/retry.js";
import type { GapsAnswer, GapsQuery } from "../../slot-query.js";
import { lowestFree, NO_REUSE, poolCounts, type ReuseLimits, reuseLimits } from "../../slots/pool.js";
import type { Sequence } from "../../state/ledger.js";
import { normalForms, normalizedScope } from "../../state/normalize.js";
import { currentCounter, nextCounter, roomFrom, type Series } from "../../state/series.js";
import { scopeKeyOf } from "../../state/series-identity.js";
import { DEFAULT_SETTINGS } from "../../state/settings.js";
import { isOneSequence, isPattern, localName, selects, tenantOf } from "../../tenants.js";
import { chainHead } from "../audit/chain.js";
import { EventCursors } from "../audit/event-cursors.js";
import { EventNumbers } from "../audit/event-numbers.js";
import { AuditExport } from "../audit/export.js";
import { AuditReader, type Pause, type ReadingNode } from "../audit/reader.js";
import { definitionRange, prefixOfKey } from "../codec/row-keys.js";
import { decodeDefinition } from "../codec/rows.js";
import type { Moment } from "../dry-run.js";
import { dryRun, dryRunCorrection, dryRunImport } from "../dry-run.js";
import type { SequenceMachine } from "../sequence-machine.js";
import type { SequenceTables } from "../tables/tables.js";
import { GapPage } from "./gap-page.js";
import { GapScan } from "./gap-scan.js";
import { NumberSearch } from "./number-search.js";
import { OverlapSearch } from "./overlaps.js";
import { PeriodQueries } from "./period-report.js";
import { SlotHistory } from "./slot-history.js";
import { listTenants } from "./tenant-list.js";
import { TextChecks } from "./text-checks.js";
import { UnconfirmedScan } from "./unconfirmed-scan.js";

/** The current state of a series, for a status or a preview. */
interface SeriesStatus {
  readonly sequence: Sequence;
  readonly date: CivilDate;
  readonly period: string;
  readonly scope: ScopeValues;
  readonly series: Series | undefined;
  readonly floor: number;
  readonly limits: ReuseLimits;
  /** undefined: the maximum is reached. */
  readonly next: number | undefined;
}

/** The queries that need an existing sequence. */
type SequenceQuery = Exclude<
  Query,
  | { readonly kind: "definitions" | "dryRun" | "sharedNumbers" | "keyHolders" | "number" | "events" }
  | { readonly kind: "audit" | "export" | "checkpoints" | "counterSearch" | "overlaps" | "tenants" }
>;

/** A placeholder scope, for showing what numbers would look like. */
const SOME_SCOPE: ScopeValues = { site: "SITE", partition: "PARTITION", documentType: "TYPE" };
const PREVIEWED_NUMBERS = 3;

/** Answers queries from one node's applied state. A query without pages sees the state at the moment of the call. */
export class SequenceQueries {
  readonly #state: StateStore;
  readonly #tables: SequenceTables;
  readonly #renderers: NumberRenderers;
  readonly #audit: AuditReader;
  readonly #export: AuditExport;
  readonly #numbers: NumberSearch;
  /** A separate reader, so that a long audit search doesn't delay the event feed. */
  readonly #events: AuditReader;
  readonly #eventNumbers: EventNumbers;
  readonly #cursors: EventCursors;
  readonly #periods: PeriodQueries;
  readonly #node: ReadingNode;
  readonly #machine: SequenceMachine;

  constructor(state: StateStore, machine: SequenceMachine, node: ReadingNode) {
    this.#state = state;
    this.#node = node;
    this.#tables = machine.tables;
    this.#renderers = machine.history.renderers;
    this.#audit = new AuditReader(state, machine, node);
    this.#export = new AuditExport(state, machine, node);
    this.#events = new AuditReader(state, machine, node);
    this.#eventNumbers = new EventNumbers(state, machine);
    this.#periods = new PeriodQueries(state, machine, node);
    this.#cursors = new EventCursors(state);
    this.#numbers = new NumberSearch(state, machine, node.pause);
    this.#machine = machine;
  }

  get pause(): Pause {
    return this.#node.pause;
  }

  /**
   * @param now ms since the epoch; decides the date of a status or preview
   * @param level the cluster's level (src/raft/state-machine/feature-levels.ts)
   * @param pause yields to the node's other work, and throws once the caller has disconnected
   * @throws StorageFailure when the state cannot be read
   */
  async run(
    query: Query,
    now: number,
    level: number = NEWEST_LEVEL,
    pause: Pause = this.#node.pause,
  ): Promise<QueryAnswer> {
    const rules = rulesAt(level);
    if (query.kind === "definitions") return this.#definitions(query, pause);
    if (query.kind === "tenants") {
      this.#tables.flush();
      return listTenants(this.#state, query, pause);
    }
    if (query.kind === "dryRun") return this.#dryRun(query, now);
    if (query.kind === "sharedNumbers") return new OverlapSearch(this.#machine, this.#node.pause).check(query);
    if (query.kind === "overlaps") {
      // Until an allowance can be recorded, every intended overlap would be listed.
      if (!rules.overlapRecords) return { kind: "overlaps", overlaps: [], isComplete: true };
      return new OverlapSearch(this.#machine, this.#node.pause).unallowed(query);
    }
    if (query.kind === "keyHolders") return { kind: "keyHolders", holders: this.#tables.keyRing().holders };
    if (query.kind === "number" || query.kind === "counterSearch")
      return this.#search(query, this.#steadyTime(now), pause);
    if (query.kind === "events") return this.#newEvents(query, rules, pause);
    if (query.kind === "audit") return this.#auditTrail(query, now, pause);
    if (query.kind === "export") return this.#exported(query, now, pause);
    if (query.kind === "checkpoints") return this.#checkpoints(query, now, rules);
    return this.#ofSequence(query, now, rules, pause);
  }

  async #ofSequence(query: SequenceQuery, now: number, rules: Rules, pause: Pause): Promise<QueryAnswer> {
    if (query.kind === "gaps" && isPattern(query.prefix)) return this.#gaps(query, now, pause);
    const { prefix } = query;
    const sequence =
      prefix === undefined ? undefined : (this.#tables.sequence(prefix) ?? this.#copy(query, prefix, now, rules));
    if (query.kind === "validation" && (!isOneSequence(prefix) || sequence !== undefined)) {
      return this.#survey(pause).validate(query, this.#steadyTime(now));
    }
    if (sequence === undefined || query.kind === "validation") {
      return this.#absent(prefix ?? "", now);
    }
    switch (query.kind) {
      case "status":
        return this.#status(this.#standing(sequence, query.scope, now, rules), this.#steadyTime(now));
      case "preview":
        return this.#preview(this.#standing(sequence, query.scope, now, rules), query.count, this.#steadyTime(now));
      case "importDryRun":
        return this.#importDryRun(query, now);
      case "otherText":
        return { kind: "otherText", found: await this.#texts(pause).otherText(sequence, query, now) };
      case "correction":
        return this.#correction(sequence, query, { time: now, steadyTime: this.#steadyTime(now), rules }, pause);
      case "document":
        return { kind: "document", drawn: numbersOfDocument(this.#tables, query, rules) };
      case "definition":
        return this.#definition(sequence, query.version);
      case "closings":
        return { kind: "closings", closings: sequence.closings };
      case "period":
        return this.#periods.period(sequence, query.period, pause);
      case "periodReport":
        return this.#periods.report(sequence, query, pause);
      case "gaps":
        return this.#gaps(query, now, pause);
      case "counter":
        return this.#numberAt(sequence, query, { now, rules, pause });
    }
  }

  #gaps(query: GapsQuery, now: number, pause: Pause): Promise<GapsAnswer> {
    const survey = this.#survey(pause);
    const scan =
      query.unconfirmed === undefined ? survey : new UnconfirmedScan(survey, this.#renderers, this.#node.setBackMs());
    this.#tables.flush();
    return new GapPage(query, this.#steadyTime(now)).read(this.#state, scan, pause);
  }

  async #search(query: NumberQuery | CounterSearchQuery, steadyTime: number, pause: Pause): Promise<NumberAnswer> {
    const survey = this.#survey(pause);
    const numbers = await (query.kind === "number"
      ? this.#numbers.find(query, steadyTime, pause)
      : survey.withCounter(query, steadyTime));
    if (query.withReasons !== true) return { kind: "number", numbers };
    if (numbers.length === 0) return { kind: "number", numbers, skipped: await survey.skippedWith(query, steadyTime) };
    const history = new SlotHistory(this.#state, this.#machine, pause);
    const explained: FoundNumber[] = [];
    for (const found of numbers) explained.push({ ...found, explanations: await history.explanations(found) });
    return { kind: "number", numbers: explained };
  }

  /** An unsaved copy of the shared definition, for previews and dry runs before a tenant has the sequence. */
  #copy(query: Query, prefix: string, time: number, rules: Rules): Sequence | undefined {
    const { kind } = query;
    const isDryRun = kind === "preview" || kind === "importDryRun" || kind === "otherText";
    if (!isDryRun && !("orShared" in query && query.orShared === true)) return undefined;
    // A close doesn't bring back a deleted sequence.
    if ((kind === "period" || kind === "periodReport") && this.#wasUsed(prefix)) return undefined;
    const copy = unusedCopy(this.#tables, prefix, { index: 0, time, rules });
    return copy && { ...copy, definition: { ...copy.definition, version: 0 } };
  }

  #definition({ definition }: Sequence, version = definition.version): QueryAnswer {
    if (version > definition.version) return { kind: "absent" };
    const wasDeleted = version === 0 && this.#wasUsed(definition.prefix);
    if (version === definition.version) return { kind: "definition", definition, ...(wasDeleted && { wasDeleted }) };
    return { kind: "definition", definition: this.#tables.definitionVersion(definition.prefix, version) };
  }

  #absent(prefix: string, now: number): QueryAnswer {
    const copy = tenantCopy(this.#tables, prefix, now);
    const former = this.#tables.formerSequence(prefix);
    const sharedVersion = this.#tables.sequence(localName(prefix))?.definition.version ?? 0;
    const { autoCreate } = this.#tables.settings() ?? DEFAULT_SETTINGS;
    return {
      kind: "absent",
      ...(former && { wasDeleted: true }),
      ...(autoCreate || copy !== undefined ? {} : { needsDefinition: true }),
      ...(copy && { copy: { ...copy, version: (former?.version ?? 0) + 1 }, sharedVersion }),
    };
  }

  /** The time by which reservations expire. */
  #steadyTime(now: number): number {
    return now + this.#node.setBackMs();
  }

  async #correction(
    sequence: Sequence,
    { command }: CorrectionQuery,
    moment: Required<Moment>,
    pause: Pause,
  ): Promise<QueryAnswer> {
    this.#tables.flush();
    const result = dryRunCorrection(this.#state, command, moment);
    return {
      kind: "correction",
      result,
      ...(await this.#texts(pause).correction(sequence, command, moment.steadyTime)),
    };
  }

  #texts(pause: Pause): TextChecks {
    return new TextChecks(this.#state, this.#machine, this.#numbers, pause);
  }

  #survey(pause: Pause): GapScan {
    return new GapScan(this.#state, this.#machine, this.#numbers, {
      lives: new SlotHistory(this.#state, this.#machine, pause),
      pause,
    });
  }

  async #numberAt(
    { definition }: Sequence,
    query: CounterQuery,
    { now, rules, pause }: { readonly now: number; readonly rules: Rules; readonly pause: Pause },
  ): Promise<QueryAnswer> {
    const { counter, scope } = query;
    const isCurrent = query.period === "" && query.scopeKey === undefined;
    const period = isCurrent ? periodOf(localDate(now, definition.zoneTransitions), definition) : query.period;
    const scopeKey =
      query.scopeKey ?? scopeKeyOf(definition.scope, normalizedScope({ scope, ...normalForms(scope, "") }, rules));
    const slot = { period, scopeKey, counter };
    return { kind: "number", numbers: await this.#numbers.findSlot(query, slot, this.#steadyTime(now), pause) };
  }

  /** Reads a page of the audit trail, even for a deleted sequence. */
  async #auditTrail(query: AuditQuery, now: number, pause: Pause): Promise<QueryAnswer> {
    const { prefix } = query;
    if (prefix !== undefined && !isPattern(prefix) && !this.#wasUsed(prefix)) return this.#absent(prefix, now);
    const { records, next } = await this.#audit.page(query, pause);
    return { kind: "audit", records, next };
  }

  #wasUsed(prefix: string): boolean {
    return this.#tables.sequence(prefix) !== undefined || this.#tables.formerSequence(prefix) !== undefined;
  }

  async #exported(query: ExportQuery, now: number, pause: Pause): Promise<QueryAnswer> {
    return this.#wasUsed(query.prefix) ? this.#export.page(query, pause) : this.#absent(query.prefix, now);
  }

  async #checkpoints(query: CheckpointsQuery, now: number, rules: Rules): Promise<QueryAnswer> {
    const { prefix, after, limit } = query;
    if (prefix !== undefined) {
      const exists = this.#wasUsed(prefix) || this.#copy(query, prefix, now, rules) !== undefined;
      if (!exists) return this.#absent(prefix, now);
      const head = this.#machine.chain.head(prefix);
      return this.#withEarlier(head === undefined ? [] : [chainHead(prefix, head)], { next: undefined });
    }
    const heads = await this.#machine.chain.heads(after, limit + 1);
    const page = heads.slice(0, limit);
    const next = heads.length > limit ? page.at(-1)?.prefix : undefined;
    return this.#withEarlier(page, { next, journal: after === "" ? await this.#journalHead() : undefined });
  }

  async #withEarlier(
    heads: readonly ChainHead[],
    more: Pick<CheckpointsAnswer, "next" | "journal">,
  ): Promise<CheckpointsAnswer> {
    const earlier: ChainHead[] = [];
    for (const { prefix } of heads) earlier.push(await this.#export.earlier(prefix));
    return { kind: "checkpoints", heads, earlier, ...more };
  }

  async #journalHead(): Promise<ChainHead | undefined> {
    const range = { gte: journalKey(0), lt: journalKey(Number.MAX_SAFE_INTEGER), limit: 1, reverse: true };
    const [row] = await scanRows(this.#state, range);
    if (row === undefined) return undefined;
    const { index, link } = linksOfBlock(row.value);
    return { prefix: "", record: index, link };
  }

  async #newEvents(asked: EventsQuery, rules: Rules, pause: Pause): Promise<QueryAnswer> {
    const after = this.#cursors.messageIdOf(asked.after, this.#node.appliedIndex());
    if (after === undefined) return { kind: "foreignCursor" };
    const query = { ...asked, after };
    const read = (part: EventsQuery) => this.#events.page(part, pause);
    const page = query.expand === true ? this.#eventNumbers.page(query, read) : read(query);
    const { records, next, reached, appliedIndex } = await page;
    // Older members only accept plain message ids.
    const cursorOf = (messageId: string) => (rules.markedCursors ? this.#cursors.write(messageId) : messageId);
    return {
      kind: "events",
      records: records.map((record) => ({ ...record, cursor: cursorOf(record.messageId) })),
      next: cursorOf(reached),
      isMore: next !== undefined,
      appliedIndex,
    };
  }

  #dryRun({ commands, level }: DryRunQuery, time: number): QueryAnswer {
    const rules = rulesAt(level);
    // Frequently changed state only becomes rows when it is flushed.
    this.#tables.flush();
    const steadyTime = this.#steadyTime(time);
    const outcomes = dryRun(this.#state, commands, { time, steadyTime, rules }, (tables, sequence) =>
      this.#write(this.#standing(sequence, SOME_SCOPE, time, rules, tables), PREVIEWED_NUMBERS, steadyTime, tables),
    );
    return { kind: "dryRun", outcomes };
  }

  #importDryRun({ commands, level }: ImportDryRunQuery, time: number): QueryAnswer {
    this.#tables.flush();
    return {
      kind: "importDryRun",
      results: dryRunImport(this.#state, commands, { time, steadyTime: this.#steadyTime(time), rules: rulesAt(level) }),
    };
  }

  #standing(sequence: Sequence, asked: ScopeValues, now: number, rules: Rules, tables = this.#tables): SeriesStatus {
    const { definition } = sequence;
    const date = localDate(now, definition.zoneTransitions);
    const period = periodOf(date, definition);
    const given = { scope: asked, ...normalForms(asked, "") };
    const scope = normalizedScope(given, rules);
    const scopeKey = scopeKeyOf(definition.scope, scope);
    const series = tables.series(definition.prefix, period, scopeKey);
    const floor = seriesFloor(tables, sequence, { place: { date, period }, scope, found: series }, given, rules);
    const pending = skipBeforeDraw(tables, definition, { period, scopeKey }, series, floor);
    const next = nextCounter(definition, pending?.range?.last ?? series?.current, floor);
    const limits = pending === undefined ? reuseLimits(sequence, date, rules) : NO_REUSE;
    return { sequence, date, period, scope, series, floor, next, limits };
  }

  #status(standing: SeriesStatus, steadyTime: number): QueryAnswer {
    const { sequence, period, series, floor, next } = standing;
    const { definition, ledger } = sequence;
    return {
      kind: "status",
      definition,
      period,
      epoch: series?.epoch ?? 0,
      currentCounter: currentCounter(definition, series, floor),
      nextCounter: releasedNumbers(this.#tables, standing, 1, steadyTime)[0] ?? next,
      nextFullNumber: definition.tenantRequired ? undefined : this.#write(standing, 1, steadyTime)[0],
      totalGenerated: ledger.issued,
      lastGenerated: ledger.lastGenerated,
      ...(series === undefined ? { released: 0, reserved: 0 } : poolCounts(this.#tables, series, steadyTime)),
    };
  }

  #preview(standing: SeriesStatus, count: number, steadyTime: number): QueryAnswer {
    return { kind: "preview", fullNumbers: this.#write(standing, count, steadyTime), period: standing.period };
  }

  /** Formats up to `count` next numbers, in the order of single draws; none if a draw would be rejected. */
  #write(standing: SeriesStatus, count: number, steadyTime: number, tables = this.#tables): string[] {
    const { sequence, date, scope, next } = standing;
    const { definition, template } = sequence;
    const rejection = dateProblem(definition, template, date) ?? scopeProblem(template, scope);
    if (rejection !== undefined || rejectsDraws(sequence, date)) return [];
    if (tables.isSuspended(tenantOf(definition.prefix))) return [];
    const { step } = definition;
    const released = releasedNumbers(tables, standing, count, steadyTime);
    const left = count - released.length;
    const length = next === undefined ? 0 : Math.min(left, roomFrom(definition, next));
    const fresh = Array.from({ length }, (_, index) => (next ?? 0) + index * step);
    return [...released, ...fresh].map(this.#renderers.renderer(definition, date, scope));
  }

  async #definitions({ after, limit, start, pattern }: DefinitionsQuery, pause: Pause): Promise<QueryAnswer> {
    const rows: StateRow[] = [];
    const range = { ...definitionRange(after, start, pattern), limit: limit + 1 };
    for await (const row of eachRow(this.#state, range, pause)) {
      if ((pattern === undefined || selects(pattern, prefixOfKey(row.key))) && rows.push(row) > limit) break;
    }
    const definitions = rows.slice(0, limit).map(({ value }) => decodeDefinition(value));
    const next = rows.length > limit ? definitions.at(-1)?.prefix : undefined;
    return { kind: "definitions", definitions, next };
  }
}

/** Whether no number can be drawn for this date, whatever the format. */
function rejectsDraws({ definition, closings }: Sequence, date: CivilDate): boolean {
  const day = daysFromCivil(date);
  const isClosed = isHardClosed(closings, { first: day, last: day });
  return !definition.isActive || isClosed || validityProblem(definition, date) !== undefined;
}

/** Released numbers, which are drawn before new ones. */
function releasedNumbers(
  tables: SequenceTables,
  { sequence: { definition }, series, limits }: SeriesStatus,
  count: number,
  steadyTime: number,
): readonly number[] {
  if (series === undefined || definition.gapPolicy !== "reuse") return [];
  const { step } = definition;
  const { ranges = [] } = lowestFree(tables, series, { count, step, steadyTime, limits }) ?? {};
  return ranges.flatMap(({ first, last }) =>
    Array.from({ length: (last - first) / step + 1 }, (_, index) => first + index * step),
  );
}
