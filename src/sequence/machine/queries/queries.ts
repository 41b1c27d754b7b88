import {
  eachRow,
  journalLink,
  lastJournalEntry,
  NEWEST_LEVEL,
  type StateRow,
  type StateStore,
} from "../../../raft/machine.js";
import type { CommandContext } from "../../apply-context.js";
import type { Configure } from "../../command.js";
import { periodOf } from "../../definition/period.js";
import type { ScopeValues } from "../../definition/template/template.js";
import { localDate } from "../../definition/time-zone.js";
import { tenantCopy, unusedCopy } from "../../definition-checks/validate.js";
import { type Prospect, standingOf, upcomingNumbers } from "../../draws/next-draw.js";
import { SOME_SCOPE } from "../../format/typos.js";
import { type Rules, rulesAt } from "../../levels.js";
import type { ChainHead } from "../../queries/audit.js";
import type { FoundNumber } from "../../queries/numbers.js";
import type { Found, Query, QueryAnswer, QueryKind } from "../../query.js";
import type { Absent } from "../../query-kind.js";
import { numbersOfDocument } from "../../retries/retry.js";
import { poolCounts } from "../../slots/pool.js";
import type { Sequence } from "../../state/ledger.js";
import { normalForms, normalizedScope } from "../../state/normalize.js";
import { scopeKeyOf } from "../../state/series-identity.js";
import { DEFAULT_SETTINGS } from "../../state/settings.js";
import { isPattern, localName, selects } from "../../tenants.js";
import { chainHead } from "../audit/chain.js";
import { AuditExport } from "../audit/export.js";
import { MonthIndex } from "../audit/month-index.js";
import { AuditReader, type Pause, type ReadingNode } from "../audit/reader.js";
import { definitionRange, prefixOfKey } from "../codec/row-keys.js";
import { decodeDefinition } from "../codec/rows.js";
import { dryRun, dryRunCorrection, dryRunImport } from "../dry-run.js";
import type { SequenceMachine } from "../sequence-machine.js";
import type { SequenceTables } from "../tables/tables.js";
import { findDocumentState } from "./document-state.js";
import { EventPages } from "./events.js";
import { findFutureDate } from "./future-date.js";
import { GapPage } from "./gap-page.js";
import { GapScan } from "./gap-scan.js";
import { scopesToWatch, watchNextNumbers } from "./moved-numbers.js";
import { NumberSearch } from "./number-search.js";
import { findOtherDate } from "./other-date.js";
import { OverlapSearch } from "./overlaps.js";
import { listPendingSkips } from "./pending-skips.js";
import { PeriodEntries } from "./period-entries.js";
import { PeriodQueries } from "./period-report.js";
import { PortalCheck } from "./portal-check.js";
import { readResetCounters } from "./reset-counters.js";
import { SlotHistory } from "./slot-history.js";
import { StopScan } from "./stop-scan.js";
import { listTenants } from "./tenant-list.js";
import { TextChecks } from "./text-checks.js";
import { UnconfirmedScan } from "./unconfirmed-scan.js";
import { listUnfinishedImports } from "./unfinished-imports.js";

/** The context of a query: its time, the level's rules, and how it yields. */
interface Reading {
  readonly now: number;
  readonly rules: Rules;
  readonly pause: Pause;
}

type Handler<Kind extends QueryKind> = (
  query: Query<Kind>,
  reading: Reading,
) => QueryAnswer<Kind> | Promise<QueryAnswer<Kind>>;

const PREVIEWED_NUMBERS = 3;

/**
 * Answers queries from one node's applied state. A query that isn't paginated sees the state at the moment of the call.
 */
export class SequenceQueries {
  readonly #state: StateStore;
  readonly #tables: SequenceTables;
  readonly #audit: AuditReader;
  readonly #export: AuditExport;
  readonly #numbers: NumberSearch;
  readonly #events: EventPages;
  readonly #periods: PeriodQueries;
  readonly #periodEntries: PeriodEntries;
  readonly #stops: StopScan;
  readonly #node: ReadingNode;
  readonly #machine: SequenceMachine;

  constructor(state: StateStore, machine: SequenceMachine, node: ReadingNode) {
    this.#state = state;
    this.#node = node;
    this.#tables = machine.tables;
    const months = new MonthIndex(state, machine, node);
    this.#audit = new AuditReader(state, machine, node, months);
    this.#export = new AuditExport(state, machine, node);
    this.#events = new EventPages(state, machine, node, this.#audit);
    this.#periods = new PeriodQueries(state, machine, months);
    this.#periodEntries = new PeriodEntries(state, machine, node, months);
    this.#stops = new StopScan(state, machine, node.pause);
    this.#numbers = new NumberSearch(state, machine, node);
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
  async run<Kind extends QueryKind>(
    query: Query<Kind>,
    now: number,
    level: number = NEWEST_LEVEL,
    pause: Pause = this.#node.pause,
  ): Promise<QueryAnswer<Kind>> {
    const kind: Kind = query.kind;
    return this.#handlers[kind](query, { now, rules: rulesAt(level), pause });
  }

  readonly #handlers: { readonly [Kind in QueryKind]: Handler<Kind> } = {
    status: this.#ofSequence(async (sequence, { prefix, scope, importSeriesMax: seriesMax }, reading) => {
      const status = this.#status({ sequence, scope }, reading);
      if (seriesMax === undefined) return status;
      const query = { kind: "unfinishedImports", prefix, seriesMax } as const;
      const { imports } = await listUnfinishedImports(this.#state, this.#tables, query, reading.pause);
      return { ...status, unfinishedImports: imports };
    }),
    preview: this.#ofSequence((sequence, { kind, scope, count, date }, reading) => {
      const upcoming = upcomingNumbers(this.#tables, { sequence, scope, date }, { count }, this.#entry(reading));
      const period = periodOf(date ?? localDate(reading.now, sequence.definition.zoneTransitions), sequence.definition);
      return { kind, ...upcoming, period };
    }),
    upcomingLimits: (_query, reading) => this.#stops.read(this.#entry(reading)),
    definition: this.#ofSequence((sequence, { version }) => this.#definition(sequence, version)),
    definitions: (query, { pause }) => this.#definitions(query, pause),
    tenants: (query, { pause }) => {
      this.#tables.writeBack();
      return listTenants(this.#state, query, pause);
    },
    unfinishedImports: (query, { pause }) => listUnfinishedImports(this.#state, this.#tables, query, pause),
    pendingSkips: (_query, reading) => listPendingSkips(this.#state, this.#tables, reading),
    keyHolders: ({ kind }) => ({ kind, holders: this.#tables.keyRing().holders }),
    document: this.#ofSequence(async (_, query, { rules, pause }) => {
      const drawn = numbersOfDocument(this.#tables, query, rules);
      const use = query.withState && drawn && (await findDocumentState(this.#tables, drawn, pause));
      return { kind: "document", drawn, ...(use && { use }) };
    }),
    otherDate: (query, { pause }) => findOtherDate(this.#tables, query, pause),
    futureDate: this.#ofSequence(({ definition }, query, reading) =>
      findFutureDate(this.#tables, definition, query, {
        ...reading,
        steadyTime: this.#steadyTime(reading.now),
        numbersAt: (slot) =>
          this.#numbers.findSlot(
            { prefix: query.prefix, maxDraws: 1 },
            slot,
            this.#steadyTime(reading.now),
            reading.pause,
          ),
      }),
    ),
    number: async (query, reading) => ({ kind: "number", ...(await this.#search(query, reading)) }),
    counterSearch: async (query, reading) => ({ kind: "counterSearch", ...(await this.#search(query, reading)) }),
    counter: this.#ofSequence((sequence, query, reading) => this.#numberAt(sequence, query, reading)),
    gaps: (query, { now, pause }) =>
      isPattern(query.prefix) || this.#exists(query.prefix)
        ? this.#gaps(query, now, pause)
        : this.#absent(query.prefix, now),
    validation: (query, { now, pause }) =>
      query.prefix === undefined || isPattern(query.prefix) || this.#exists(query.prefix)
        ? this.#gapScan(pause).validate(query, this.#steadyTime(now))
        : this.#absent(query.prefix, now),
    closings: this.#ofSequence(({ closings }, { kind }) => ({ kind, closings })),
    period: this.#ofSequence((sequence, { period }, { pause }) => this.#periods.period(sequence, period, pause)),
    periodEntries: this.#ofSequence((_, query, { pause }) => this.#periodEntries.find(query, pause)),
    periodReport: this.#ofSequence((sequence, query, { pause }) => this.#periods.report(sequence, query, pause)),
    audit: (query, { now, pause }) => this.#auditTrail(query, now, pause),
    export: (query, { now, pause }) =>
      this.#wasUsed(query.prefix) ? this.#export.page(query, pause) : this.#absent(query.prefix, now),
    checkpoints: (query, { now, rules }) => this.#checkpoints(query, now, rules),
    events: (query, { rules, pause }) => this.#events.page(query, rules, pause),
    dryRun: (query, reading) => this.#dryRun(query, reading),
    importDryRun: this.#ofSequence((_, query, { now }) => this.#importDryRun(query, now)),
    otherText: this.#ofSequence(async (sequence, query, { now, pause }) => ({
      kind: "otherText",
      found: await this.#texts(pause).otherText(sequence, query, now),
    })),
    correction: this.#ofSequence((sequence, query, reading) => this.#correction(sequence, query, reading)),
    portalWarnings: async ({ kind, definitions }, { now, pause }) => ({
      kind,
      warnings: await new PortalCheck(this.#state, this.#machine, pause).check(definitions, now),
    }),
    sharedNumbers: (query) => new OverlapSearch(this.#machine, this.#node.pause).check(query),
    // At cluster levels without the rule `overlapRecords` (levels.ts), callers can't mark an overlap as intended. List
    // none, instead of reporting intended ones.
    overlaps: (query, { rules, pause }) =>
      rules.overlapRecords
        ? new OverlapSearch(this.#machine, pause).unallowed(query)
        : { kind: "overlaps", overlaps: [], isComplete: true },
  };

  /** Wraps the handler of a query that needs an existing sequence. */
  #ofSequence<Asked extends Query & { readonly prefix: string }, Answer>(
    handler: (sequence: Sequence, query: Asked, reading: Reading) => Answer,
  ): (query: Asked, reading: Reading) => Answer | Absent {
    return (query, reading) => {
      const { prefix } = query;
      const sequence = this.#tables.sequence(prefix) ?? this.#copy(query, prefix, reading.now, reading.rules);
      return sequence === undefined ? this.#absent(prefix, reading.now) : handler(sequence, query, reading);
    };
  }

  #gaps(query: Query<"gaps">, now: number, pause: Pause): Promise<Found<"gaps">> {
    const gapScan = this.#gapScan(pause);
    const scan =
      query.unconfirmed === undefined
        ? gapScan
        : new UnconfirmedScan(this.#state, this.#machine, { ...this.#node, pause }, gapScan);
    this.#tables.writeBack();
    return new GapPage(query, this.#steadyTime(now)).read(this.#state, scan, pause);
  }

  async #search(query: Query<"number" | "counterSearch">, { now, pause }: Reading) {
    const steadyTime = this.#steadyTime(now);
    const gapScan = this.#gapScan(pause);
    const numbers = await (query.kind === "number"
      ? this.#numbers.find(query, steadyTime, pause)
      : gapScan.withCounter(query, steadyTime));
    const isMissing = numbers.length === 0 && query.kind === "number";
    const wrongCheckOf = isMissing ? await this.#numbers.withOtherCheck(query, pause) : undefined;
    if (wrongCheckOf !== undefined) return { numbers, wrongCheckOf };
    if (query.withReasons !== true) return { numbers };
    if (numbers.length === 0) return { numbers, skipped: await gapScan.skippedWith(query, steadyTime) };
    const history = new SlotHistory(this.#state, this.#machine, pause);
    const explained: FoundNumber[] = [];
    for (const found of numbers) explained.push({ ...found, explanations: await history.explanations(found) });
    return { numbers: explained };
  }

  /** An unsaved copy of the shared definition, for previews and dry runs before a tenant has the sequence. */
  #copy(query: Query, prefix: string, time: number, rules: Rules): Sequence | undefined {
    const { kind } = query;
    const isDryRun = kind === "preview" || kind === "importDryRun" || kind === "otherText";
    if (!isDryRun && !("orShared" in query && query.orShared === true)) return undefined;
    // Closing a period doesn't recreate a deleted sequence, so the queries that prepare a close mustn't find one
    // either.
    if ((kind === "period" || kind === "periodReport") && this.#wasUsed(prefix)) return undefined;
    const copy = unusedCopy(this.#tables, prefix, { index: 0, time, rules });
    return copy && { ...copy, definition: { ...copy.definition, version: 0 } };
  }

  #definition({ definition }: Sequence, version = definition.version): QueryAnswer<"definition"> {
    if (version > definition.version) return { kind: "absent" };
    const wasDeleted = version === 0 && this.#wasUsed(definition.prefix);
    if (version === definition.version) return { kind: "definition", definition, ...(wasDeleted && { wasDeleted }) };
    return { kind: "definition", definition: this.#tables.definitionVersion(definition.prefix, version) };
  }

  /** The answer for a sequence that doesn't exist. It says whether one was deleted, and what a draw would create. */
  #absent(prefix: string, now: number): Absent {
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
    { command }: Query<"correction">,
    { now, rules, pause }: Reading,
  ): Promise<Found<"correction">> {
    const steadyTime = this.#steadyTime(now);
    this.#tables.writeBack();
    const result = dryRunCorrection(this.#state, command, { time: now, steadyTime, rules });
    return { kind: "correction", result, ...(await this.#texts(pause).correction(sequence, command, steadyTime)) };
  }

  #texts(pause: Pause): TextChecks {
    return new TextChecks(this.#state, this.#machine, this.#numbers, pause);
  }

  #gapScan(pause: Pause): GapScan {
    return new GapScan(this.#state, this.#machine, this.#numbers, {
      slotHistory: new SlotHistory(this.#state, this.#machine, pause),
      pause,
    });
  }

  async #numberAt(
    { definition }: Sequence,
    query: Query<"counter">,
    { now, rules, pause }: Reading,
  ): Promise<Found<"counter">> {
    const { counter, scope } = query;
    const isCurrent = query.period === "" && query.scopeKey === undefined;
    const period = isCurrent ? periodOf(localDate(now, definition.zoneTransitions), definition) : query.period;
    const scopeKey =
      query.scopeKey ?? scopeKeyOf(definition.scope, normalizedScope({ scope, ...normalForms(scope, "") }, rules));
    const slot = { period, scopeKey, counter };
    return { kind: "counter", numbers: await this.#numbers.findSlot(query, slot, this.#steadyTime(now), pause) };
  }

  async #auditTrail(query: Query<"audit">, now: number, pause: Pause): Promise<QueryAnswer<"audit">> {
    const { prefix } = query;
    if (prefix !== undefined && !isPattern(prefix) && !this.#wasUsed(prefix)) return this.#absent(prefix, now);
    const { records, next } = await this.#audit.page(query, pause);
    return { kind: "audit", records, next };
  }

  #exists(prefix: string): boolean {
    return this.#tables.sequence(prefix) !== undefined;
  }

  #wasUsed(prefix: string): boolean {
    return this.#exists(prefix) || this.#tables.formerSequence(prefix) !== undefined;
  }

  async #checkpoints(query: Query<"checkpoints">, now: number, rules: Rules): Promise<QueryAnswer<"checkpoints">> {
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

  /**
   * Adds `earlier`: for each sequence, the count and hash of the audit records that are older than its hash chain. They
   * were written by versions of Folio that had no such chains.
   */
  async #withEarlier(
    heads: readonly ChainHead[],
    more: Pick<Found<"checkpoints">, "next" | "journal">,
  ): Promise<Found<"checkpoints">> {
    const earlier: ChainHead[] = [];
    for (const { prefix } of heads) earlier.push(await this.#export.earlier(prefix));
    return { kind: "checkpoints", heads, earlier, ...more };
  }

  async #journalHead(): Promise<ChainHead | undefined> {
    const { index = 0 } = (await lastJournalEntry(this.#state)) ?? {};
    const link = journalLink(this.#state, index);
    return link === undefined ? undefined : { prefix: "", record: index, link };
  }

  async #dryRun(query: Query<"dryRun">, reading: Reading): Promise<Found<"dryRun">> {
    const [rules, time] = [rulesAt(query.level), reading.now];
    const commands: Configure[] = [];
    const watched: (readonly ScopeValues[])[] = [];
    for (const command of query.commands) {
      watched.push(await scopesToWatch(this.#state, this.#tables, command, reading));
      commands.push({
        ...command,
        resetCounters: await readResetCounters(this.#state, this.#tables, command, reading),
      });
    }
    // Frequently changed state only becomes rows when it is written back.
    this.#tables.writeBack();
    const steadyTime = this.#steadyTime(time);
    const sample = { count: PREVIEWED_NUMBERS, isSample: true };
    const entry = this.#entry({ now: time, rules });
    const outcomes = dryRun(
      this.#state,
      commands,
      { time, steadyTime, rules },
      (tables, sequence) => upcomingNumbers(tables, { sequence, scope: SOME_SCOPE }, sample, entry).fullNumbers,
      (tables, prefix, ordinal) => watchNextNumbers(tables, prefix, watched[ordinal] ?? [], entry),
    );
    return { kind: "dryRun", outcomes };
  }

  #importDryRun({ commands, level }: Query<"importDryRun">, time: number): Found<"importDryRun"> {
    this.#tables.writeBack();
    return {
      kind: "importDryRun",
      results: dryRunImport(this.#state, commands, { time, steadyTime: this.#steadyTime(time), rules: rulesAt(level) }),
    };
  }

  /** The context of a command that would be applied now. */
  #entry({ now, rules }: Pick<Reading, "now" | "rules">): CommandContext {
    return { time: now, stamp: now, steadyTime: this.#steadyTime(now), rules, index: 0, ordinal: 0 };
  }

  #status(prospect: Prospect, reading: Reading): Found<"status"> {
    const context = this.#entry(reading);
    const { definition, ledger } = prospect.sequence;
    const { series, use, period, currentCounter, nextCounter } = standingOf(this.#tables, prospect, context);
    const { fullNumbers, refusal } = upcomingNumbers(this.#tables, prospect, { count: 1 }, context);
    return {
      kind: "status",
      definition,
      period,
      epoch: series?.epoch ?? 0,
      currentCounter,
      nextCounter,
      nextFullNumber: fullNumbers[0],
      refusal,
      remaining: use?.left,
      totalGenerated: ledger.issued,
      lastGenerated: ledger.lastGenerated,
      ...(series === undefined ? { released: 0, reserved: 0 } : poolCounts(this.#tables, series, context.steadyTime)),
    };
  }

  async #definitions(
    { after, limit, start, pattern }: Query<"definitions">,
    pause: Pause,
  ): Promise<Found<"definitions">> {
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
