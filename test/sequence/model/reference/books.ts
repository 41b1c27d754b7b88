/**
 * The state of the reference model, which the tests compare Folio with, and its assertion helpers. `Books` records
 * every call and keeps one plain object for every issued number. The "judges" in this folder read it to check each
 * result, and then update it.
 */
import type { Command, CommandResult, Reserve, ScopeValues } from "../../../../src/sequence/command.js";
import type { NoteRestore } from "../../../../src/sequence/commands/restore.js";
import type { DefinitionSettings } from "../../../../src/sequence/definition/definition.js";
import { ALL_DAYS, DAY_MS, type Days, dateAt, includes, type PeriodRule, pad, periodName } from "./calendar.js";
import { keptSpelling, spellings } from "./documents.js";
import { localName, tenantPart } from "./formats.js";

export type Settings = DefinitionSettings;

/** The defaults in docs/reference/sequences.md. */
const DEFAULTS: Settings = {
  template: "",
  padding: 6,
  separator: "",
  start: 1,
  step: 1,
  maximum: Number.MAX_SAFE_INTEGER,
  resetRule: "never",
  timeZone: "UTC",
  fiscalYearStart: 1,
  fiscalYearStartDay: 1,
  scope: "global",
  gapPolicy: "keep",
  isActive: true,
  anyDate: false,
  daysAhead: 366,
  daysBack: 3653,
  chronological: false,
  validFrom: "",
  validUntil: "",
  documentRequired: false,
  perTenant: false,
  tenantRequired: false,
  suppressedSeconds: 1800,
  profile: "",
  seriesCode: "",
  description: "",
  ranges: [],
};

/** One use of a number: from a draw or an import until it is drawn again. */
export interface Holding {
  readonly counter: number;
  readonly text: string;
  /** Its text without the counter's leading zeros. */
  readonly bareText: string;
  readonly series: Series;
  /** The settings and scope that its text was written with. */
  readonly settings: Settings;
  readonly scope: ScopeValues;
  /** The sequence's `step` setting when this counter value was first issued. */
  readonly step: number;
  /** The command that issued it: its message id, kind and time. */
  readonly drawId: string;
  readonly issuedBy: Command["kind"];
  readonly issuedAt: number;
  date: string;
  state: "issued" | "reserved" | "confirmed" | "released" | "void";
  /** When a reserved number is released, in steady time. */
  readonly expiresAt: number;
  /** Whether a later draw may get this number after it has been released. */
  isReusable: boolean;
  /** For an expired reservation: whether its series has forgotten its date, or never will (date-order.ts). */
  expiry?: "forgotten" | "overlooked";
  /** The call that last changed its state. */
  changedBy: Call;
}

/** One epoch of a counter. */
export interface Series {
  readonly sequence: Sequence;
  readonly period: string;
  readonly scopeKey: string;
  readonly epoch: number;
  /** The newest use of each counter. */
  readonly slots: Map<number, Holding>;
  readonly imported: Set<number>;
  /** The counters that resets and imports passed over. Only complete if `hasKnownGaps`. */
  readonly skipped: Set<number>;
  /** Counter values that the series passed while they were outside all granted ranges. They aren't gaps. */
  readonly ungranted: Set<number>;
  /** Spans of skipped counter values, oldest first, each with the day under which reports list it. */
  readonly passed: { readonly first: number; readonly last: number; readonly date: string }[];
  /**
   * Whether `skipped` is exact. False once the step has changed, a number was imported between two steps of a gap, or a
   * level below 8 has moved the counter: the manual doesn't say which values count as gaps then.
   */
  hasKnownGaps: boolean;
  /** A level below 8 has moved the counter, and may have recorded its gaps wrongly. */
  hasOldGaps: boolean;
  /** The first counter that each reset below level 9 skipped. */
  readonly firstSkipped: Set<number>;
  /** A reset below level 9 moved the counter back over skipped values, and recorded no new gap. */
  hasUnlistedUndo: boolean;
  /**
   * The `gaps` query and the reports may disagree for this series, because levels below 9 didn't index every reset. Set
   * when such a reset recorded already passed values as gaps again, with another step or start, or when an import
   * followed a reset that set `hasUnlistedUndo`.
   */
  wasRelisted: boolean;
  current: number | undefined;
  /** The counter of the last draw that didn't reuse a number. Before the first draw, the highest imported counter. */
  runEnd: number | undefined;
  /** Folio has drawn a new number. */
  hasDrawn: boolean;
  /** A reset below this needs force. */
  guard: number;
  /** The last floor that went into `guard`. */
  floor: Floor | undefined;
  /** The state that all epochs of this series share. */
  readonly memory: CounterMemory;
  /** A forced reset has followed, so its numbers can't be changed, and their documents and keys draw again. */
  isForgotten: boolean;
  /**
   * A forced reset has since started a later epoch in a new format. A call that names only a counter means that one.
   */
  precedesForce: boolean;
  /** The level at which a restore skipped a safety distance; 0 if none did. */
  restoredAt: number;
  /** The log index at which the series last skipped a whole safety distance; 0 if it never did. */
  restoredIndex: number;
  /** Numbers from this counter on were drawn after the last restore, so they can't be lost draws. */
  firstAfterRestore: number;
  /** The series had an import below level 7. Those levels didn't record every hole. */
  hasOldImports: boolean;
  /** Counters that no gap lists, because of a reset at an older level. */
  readonly unlisted: number[];
  /** The lowest counter value that the series could ever have issued. Lower values can't be gaps. */
  lowest: number;
}

export interface CounterMemory {
  /** A chronological sequence doesn't draw for a day before this one, nor before any of `recentDates`. */
  lastDate: string;
  /**
   * The dates of the latest numbers, kept individually so that a correction can remove one; undefined if none are kept.
   */
  recentDates: string[] | undefined;
  /** The dates of void numbers, which block like `recentDates`. */
  voidDates: string[];
  /** For each date that is kept: a counter above which no number is dated earlier, if one is known. */
  highestBefore: Map<string, number>;
  /** The series has always been chronological, and has had neither a correction nor an import. */
  isInOrder: boolean;
  /** The version of the definition under which the series last issued a number. Only recorded from level 9 on. */
  lastVersion: number;
}

/** Counters continue above `counter`, unless their period begins after `lastDate`. */
export interface Floor {
  counter: number;
  readonly lastDate: string;
}

/** A format together with a way to divide numbers into counters (src/sequence/definition-checks/README.md). */
export interface Form {
  readonly settings: Settings;
  readonly datedYears: number;
  readonly widths: Set<number>;
  /** The definition that introduced it. */
  readonly version: number;
  /** Numbers were issued in this form below level 9, which didn't record which series issued them. */
  hasOldNumbers?: boolean;
  /** A reset has since restarted a counter in another format, so the counter may be below this form's numbers. */
  isSuperseded?: boolean;
  /** The highest counter that was, or may have been, issued in it; -1 before the first. */
  highest: number;
}

export interface ListEnd {
  counter: number;
  /** The log index at which the import began. */
  readonly since: number;
  /** The import call that announced this list end; undefined below level 12. */
  readonly notedBy: Call | undefined;
  /** Lower list ends of the same series, highest first. One returns if this import is abandoned (from level 12 on). */
  readonly replaced: readonly ListEnd[];
}

export interface Sequence {
  /** The settings of its earlier versions, whether they issued numbers or not. */
  readonly earlierSettings: Settings[];
  readonly prefix: string;
  /** The deleted sequence that had this prefix before. */
  readonly former: Sequence | undefined;
  settings: Settings;
  version: number;
  /**
   * Whether a definition was ever set, and whether one named a time zone. Doing either for the first time counts as a
   * change, even with the default values.
   */
  isDefined: boolean;
  hasChosenZone: boolean;
  /** The sequences that existed when it was last defined with allow_overlap. */
  mayOverlap: readonly Sequence[];
  /** The current epoch of each counter, by period and scope. */
  readonly series: Map<string, Series>;
  /** Where unfinished imports end, by period and scope. */
  readonly listEnds: Map<string, ListEnd>;
  /** Rows that were imported without their document id, because the document had drawn another number meanwhile. */
  readonly leftOut: Set<string>;
  /** The counters at which a change of its ranges makes it skip the safety distance again. */
  skipPoints: number[];
  /** The counters that have had an import since the last restore, by period and scope. */
  readonly importedSinceRestore: Set<string>;
  /** Every epoch of every counter, oldest first. */
  readonly epochs: Series[];
  /** Every use of every number, oldest first. */
  readonly holdings: Holding[];
  readonly closedDays: Map<string, "soft" | "hard">;
  /** Every close that changed something, oldest first. */
  readonly closes: { readonly period: string; readonly days: Days; readonly call: Call }[];
  /** Every call that changed a number or a gap, with the document date that it affected, oldest first. */
  readonly changes: { readonly date: string; readonly call: Call }[];
  /** The current form comes last. */
  forms: Form[];
  floor: Floor;
  /**
   * Yearly periods up to this year have their first month in their name, such as 2027-FY01, because the plain name
   * belongs to a fiscal year with other dates.
   */
  datedYears: number;
  /** The highest counter that was, or may have been, issued; -1 before the first. */
  highest: number;
  /** The latest day that has, or may have, a number; "" before the first. */
  lastDate: string;
  largestStep: number;
  /** The sequence has had a floor, so its series may contain jumps. */
  hadFloor: boolean;
  wasForced: boolean;
  isDeleted: boolean;
  /** It was deleted at level 7 or later, so retries get their numbers until the prefix is used again. */
  stillReplays?: boolean;
}

/** The numbers that a document or a key has, and the request that they were drawn for. */
export interface Grant {
  readonly holdings: readonly Holding[];
  /** The site, partition and type. */
  readonly scope: string;
}

/** A reservation, and how it was settled. */
export interface Ticket {
  readonly id: string;
  readonly request: Reserve;
  readonly expiresAt: number;
  holdings: readonly Holding[];
  settled?: { readonly to: string; readonly document: string; readonly holdings: readonly Holding[] };
}

/** What the cluster remembers about a call with an idempotency key. */
export interface KeyUse {
  /** The fields that a retry must repeat. */
  readonly request: string;
  readonly documentRef: string;
  readonly expiresAt: number;
  /** Older levels have other rules, so the cluster may or may not know the key. */
  readonly isUncertain: boolean;
  readonly grant?: Grant | undefined;
  readonly ticket?: Ticket;
}

/** A command, and what its caller got. */
export interface Call<Request extends Command = Command> {
  readonly command: Request;
  readonly result: CommandResult;
  /** The numbers in the result. `text` is "" if the result doesn't format them. */
  readonly numbers: readonly { readonly counter: number; readonly text: string }[];
  /** The date in the REST response of a single draw. */
  readonly dated?: string;
  /** The command's message id. */
  readonly id: string;
  readonly time: number;
  readonly steadyTime: number;
  readonly level: number;
  /** Set if the call went through the REST app, which looks up numbers by their text and checks overlaps. */
  readonly rest?: { readonly allowsOverlap: boolean };
}

export function entryIndex({ id }: Pick<Call, "id">): number {
  return Number.parseInt(id, 10);
}

export class Books {
  /** Includes deleted sequences, until their prefix is used again. */
  readonly sequences = new Map<string, Sequence>();
  /** By prefix and document. */
  readonly documents = new Map<string, Grant>();
  /** The log index at which each grant in `documents` was made. */
  readonly grantedIn = new WeakMap<Grant, number>();
  /** Each document's latest draw. Unlike `documents`, it outlasts releases, resets and deletions. */
  readonly documentDraws = new Map<string, { readonly drawId: string | undefined; readonly entry: number }>();
  readonly explanations: { readonly holding: Holding; readonly id: string }[] = [];
  /** Every use of each key, oldest first, by caller, prefix and key. */
  readonly keys = new Map<string, KeyUse[]>();
  /** The newest key of each lane, by caller and lane. */
  readonly lanes = new Map<string, { readonly turn: number; readonly key: string; readonly use: KeyUse }>();
  /** The uses that count towards the limit of keys. */
  readonly countedKeys = new Set<KeyUse>();
  /** The steady time by which all keys from before lanes have expired. */
  lanelessKeysEnd = 0;
  readonly tickets: Ticket[] = [];
  readonly calls: Call[] = [];
  /**
   * The full numbers of draws that a restore below level 18 lost, until its skipping ends. Without an archive, an item is
   * `tenant:` (if any) plus the number, because the safety distance protects all sequences. With an archive, it is the
   * prefix, a space and the number, because only that sequence is protected.
   */
  readonly lostTexts = new Set<string>();
  /** For each restore since skipping began, what the counters that it didn't advance must skip at their next draw. */
  skips: NoteRestore["skip"][] = [];
  restoreTime = 0;
  /** The suspended tenants, each with its colon. */
  readonly suspended = new Set<string>();
  /** The callers that have an API key. */
  readonly keyHolders = new Set<string>();
  cluster = { isSeeded: false, autoCreate: true, retentionMs: DAY_MS, keysMax: 5_000_000, timeZone: "" };
  /**
   * How many calls `wasAccepted` has checked, and a reason for each one where it allowed both success and rejection.
   */
  verdicts = { count: 0, open: [] as string[] };
  level = 1;
  time = 0;
  steadyTime = 0;

  sequence(prefix: string): Sequence | undefined {
    const sequence = this.sequences.get(prefix);
    return sequence?.isDeleted ? undefined : sequence;
  }

  /** The sequence, or the one that a first call would create. Store that in `sequences` if the call succeeds. */
  sequenceOrNew(prefix: string): Sequence {
    const former = this.sequences.get(prefix);
    if (former !== undefined && !former.isDeleted) return former;
    const version = (former?.version ?? 0) + 1;
    const shared = this.sharedDefinition(prefix);
    const settings = shared
      ? { ...shared.settings, perTenant: false, tenantRequired: false }
      : { ...DEFAULTS, timeZone: this.cluster.timeZone || "UTC" };
    return {
      prefix,
      former,
      settings,
      version,
      isDefined: shared !== undefined,
      hasChosenZone: shared?.hasChosenZone ?? this.cluster.timeZone !== "",
      earlierSettings: [],
      mayOverlap: [],
      series: new Map(),
      listEnds: new Map(),
      leftOut: new Set(),
      skipPoints: [],
      importedSinceRestore: new Set(),
      epochs: [],
      holdings: [],
      closedDays: new Map(),
      closes: [],
      changes: [],
      forms: [{ settings, datedYears: 0, widths: new Set([settings.padding]), version, highest: -1 }],
      floor: { counter: -1, lastDate: "" },
      datedYears: 0,
      highest: -1,
      lastDate: "",
      largestStep: settings.step,
      hadFloor: false,
      wasForced: false,
      isDeleted: false,
    };
  }

  /** The `per_tenant` sequence whose definition a tenant's sequence starts from. */
  sharedDefinition(prefix: string): Sequence | undefined {
    const namesake = tenantPart(prefix) === "" ? undefined : this.sequence(localName(prefix));
    return namesake?.settings.perTenant ? namesake : undefined;
  }

  /** Whether the sequence exists, or an import, a reset or a close would copy it. */
  existsOrIsCopied(prefix: string): boolean {
    return this.sequence(prefix) !== undefined || (this.level >= 10 && this.sharedDefinition(prefix) !== undefined);
  }

  /** The sequences that exist now, ordered by prefix. The generator's tenants are in lower case, so they come last. */
  get living(): Sequence[] {
    return [...this.sequences.keys()].sort().flatMap((prefix) => this.sequence(prefix) ?? []);
  }

  /** Every sequence that has had the prefix, oldest first. */
  history(prefix: string): Sequence[] {
    const all: Sequence[] = [];
    for (let sequence = this.sequences.get(prefix); sequence; sequence = sequence.former) all.unshift(sequence);
    return all;
  }

  /** Every number that was issued under the prefix, oldest first. */
  holdings(prefix: string): Holding[] {
    return this.history(prefix).flatMap(({ holdings }) => holdings);
  }

  today({ settings }: Sequence): string {
    return dateAt(this.time, settings.timeZone);
  }

  stateOf(holding: Holding): Holding["state"] {
    const { state, expiresAt } = holding;
    return state === "reserved" && (expiresAt <= this.steadyTime || !isNewest(holding)) ? "released" : state;
  }

  /** The grant's numbers that still belong to it. */
  held(grant: Pick<Grant, "holdings"> | undefined): readonly Holding[] {
    return (grant?.holdings ?? []).filter((holding) => {
      const { isForgotten, sequence } = holding.series;
      const isLatest = this.sequences.get(sequence.prefix) === sequence;
      const isCurrent = !isForgotten && (!sequence.isDeleted || (sequence.stillReplays === true && isLatest));
      return isCurrent && !["released", "void"].includes(this.stateOf(holding));
    });
  }

  /** The document's numbers; undefined if all of them were released, voided or invalidated by a reset or a deletion. */
  document(prefix: string, documentRef: string): Grant | undefined {
    return this.grantsOf(prefix, documentRef).find((grant) => this.held(grant).length > 0);
  }

  /** The latest numbers of each spelling of the document. */
  grantsOf(prefix: string, documentRef: string): readonly Grant[] {
    return spellings(documentRef, this.level).flatMap((id) => this.documents.get(`${prefix} ${id}`) ?? []);
  }

  /** The draw of the document's numbers, or else its latest one. */
  documentDraw(prefix: string, documentRef: string): string | undefined {
    const draws = spellings(documentRef, this.level).flatMap((id) => this.documentDraws.get(`${prefix} ${id}`) ?? []);
    const [latest] = draws.toSorted((a, b) => b.entry - a.entry);
    return this.document(prefix, documentRef)?.holdings[0]?.drawId ?? latest?.drawId;
  }

  giveToDocument(prefix: string, documentRef: string, grant: Grant): void {
    if (documentRef === "") return;
    insist(this.document(prefix, documentRef) === undefined, `the document ${documentRef} got a second number`);
    const name = `${prefix} ${keptSpelling(documentRef, this.level)}`;
    const entry = entryIndex(this.calls.at(-1) as Call);
    this.documents.set(name, grant);
    this.grantedIn.set(grant, entry);
    this.documentDraws.set(name, { drawId: grant.holdings[0]?.drawId, entry });
  }

  /**
   * Checks that the call was rejected if a reason in `must` applies, accepted unless one in `may` does, and that its code is
   * that of a reason that applies. `may` is for cases that the manual leaves to Folio.
   */
  wasAccepted({ result, level }: Pick<Call, "result" | "level">, must: Reasons, may: Reasons = {}): boolean {
    if (level < MANUAL_LEVEL) return result.kind !== "refused";
    const [certain, possible] = [applicable(must), applicable(may)];
    this.verdicts.count++;
    if (certain.length === 0) this.verdicts.open.push(...possible.slice(0, 1));
    if (result.kind !== "refused") {
      insist(certain.length === 0, `accepted, despite ${certain[0]}`);
      return true;
    }
    const reasons = [...certain, ...possible];
    insist(
      reasons.some((reason) => reason.startsWith(`${result.code}:`)),
      `refused with ${result.code}, expected ${reasons.join(" or ") || "success"}`,
    );
    return false;
  }
}

/** Maps each reason to reject a call, written as "ERROR_CODE: explanation", to whether it applies. */
export type Reasons = Readonly<Record<`${Extract<CommandResult, { kind: "refused" }>["code"]}: ${string}`, boolean>>;

function applicable(reasons: Reasons): string[] {
  return Object.entries(reasons).flatMap(([reason, applies]) => (applies ? [reason] : []));
}

/** Whether this is the latest use of its slot, meaning that the number hasn't been drawn again in this epoch. */
export function isNewest(holding: Holding): boolean {
  return holding.series.slots.get(holding.counter) === holding;
}

/** Whether the series' numbers can still be settled and corrected: no forced reset or deletion has followed. */
export function isValid({ isForgotten, sequence }: Series): boolean {
  return !isForgotten && !sequence.isDeleted;
}

/** The name of the counter's period that includes the date. */
export function periodOf(date: string, rule: PeriodRule, datedYears: number): string {
  const name = periodName(date, rule);
  if (rule.resetRule !== "yearly" || Number(name) > datedYears) return name;
  return `${name}-FY${pad(rule.fiscalYearStart, 2)}${rule.fiscalYearStartDay === 1 ? "" : pad(rule.fiscalYearStartDay, 2)}`;
}

export function findSeries(sequence: Sequence | undefined, period: string, scopeKey: string): Series | undefined {
  return sequence?.series.get(`${period}/${scopeKey}`);
}

/** Starts a counter, or its next epoch. Epochs continue those of a deleted sequence. */
export function startSeries(sequence: Sequence, { period, scopeKey }: Pick<Series, "period" | "scopeKey">): Series {
  const previous = findSeries(sequence, period, scopeKey);
  let last = previous;
  for (let { former } = sequence; former; former = former.former) last ??= findSeries(former, period, scopeKey);
  const series: Series = {
    sequence,
    period,
    scopeKey,
    epoch: (last?.epoch ?? -1) + 1,
    slots: new Map(),
    imported: new Set(),
    skipped: new Set(),
    ungranted: new Set(),
    passed: [],
    hasKnownGaps: true,
    hasOldGaps: false,
    firstSkipped: new Set(),
    hasUnlistedUndo: false,
    wasRelisted: false,
    current: undefined,
    runEnd: undefined,
    hasDrawn: false,
    guard: -1,
    floor: undefined,
    memory: previous?.memory ?? {
      lastDate: "",
      recentDates: undefined,
      voidDates: [],
      highestBefore: new Map(),
      isInOrder: true,
      lastVersion: 0,
    },
    isForgotten: false,
    precedesForce: false,
    restoredAt: 0,
    restoredIndex: 0,
    firstAfterRestore: Number.POSITIVE_INFINITY,
    hasOldImports: false,
    unlisted: [],
    lowest: Number.POSITIVE_INFINITY,
  };
  sequence.series.set(`${period}/${scopeKey}`, series);
  sequence.epochs.push(series);
  return series;
}

/** Records that counters up to this one were, or may have been, issued for days up to this one. */
export function noteReach({ sequence, memory }: Series, level: number, counter: number, date: string): void {
  const form = sequence.forms.at(-1) as Form;
  if (level >= NEW_SERIES_LEVEL) memory.lastVersion = sequence.version;
  else form.hasOldNumbers = true;
  form.highest = Math.max(form.highest, counter);
  sequence.highest = Math.max(sequence.highest, counter);
  if (date > sequence.lastDate) sequence.lastDate = date;
}

/** The day under which reports list a skipped counter value; undefined if it wasn't skipped, or only below level 7. */
export function gapDate({ passed }: Series, counter: number): string | undefined {
  return passed.findLast(({ first, last }) => first <= counter && counter <= last)?.date;
}

/**
 * Whether an import below level 7 may have put a number between two steps, such as 15 between 10 and 20. That could
 * drop released numbers from the pool and make reports miscount, so the reference can't predict either.
 */
export function mayBeOffStep({ largestStep, holdings }: Sequence): boolean {
  return largestStep > 1 && holdings.some((holding) => holding.series.hasOldImports);
}

export function hasHardClose({ closedDays }: Sequence, days = ALL_DAYS): boolean {
  return [...closedDays].some(([date, mode]) => mode === "hard" && includes(days, date));
}

/**
 * The first level that behaves as the manual says. Below it, the reference accepts whatever Folio returns, and only
 * checks the guarantees that hold at every level.
 */
export const MANUAL_LEVEL = 7;

/** From this level on, a new series can start at 1, and a mistyped date doesn't block a chronological sequence. */
export const NEW_SERIES_LEVEL = 9;

/** Thrown when Folio and the reference disagree. */
export class Discrepancy extends Error {}

/** Asserts a guarantee that holds at every level. */
export function insist(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Discrepancy(message);
}

export function same(what: string, actual: unknown, expected: unknown): void {
  const [got, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
  insist(got === wanted, `${what}: got ${got}, expected ${wanted}`);
}

/** Asserts a rule of the manual. Does nothing below `MANUAL_LEVEL`. */
export function expectSame(call: Pick<Call, "level">, what: string, actual: unknown, expected: unknown): void {
  if (call.level >= MANUAL_LEVEL) same(what, actual, expected);
}
