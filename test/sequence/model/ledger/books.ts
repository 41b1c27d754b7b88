/** The ledger's data: every number is an object in a map. Only types come from src. */
import type { Command, CommandResult, Reserve } from "../../../../src/sequence/command.js";
import type { DefinitionSettings } from "../../../../src/sequence/definition/definition.js";
import { DAY_MS, dateAt, periodName } from "./calendar.js";

export type Settings = DefinitionSettings;

/** The defaults in docs/numbering.md. */
const DEFAULTS: Settings = {
  ...{ template: "", padding: 6, separator: "", start: 1, step: 1, maximum: Number.MAX_SAFE_INTEGER },
  ...{ resetRule: "never", timeZone: "UTC", fiscalYearStart: 1, fiscalYearStartDay: 1, scope: "global" },
  ...{ gapPolicy: "keep", isActive: true, anyDate: false, daysAhead: 366, daysBack: 3653, chronological: false },
  ...{ validFrom: "", validUntil: "", documentRequired: false, suppressedSeconds: 1800 },
  ...{ profile: "", seriesCode: "", description: "" },
};

/** One life of a number: from a draw or an import until it is drawn again. */
export interface Holding {
  readonly counter: number;
  readonly text: string;
  readonly series: Series;
  /** The message id of the command that issued it. */
  readonly drawId: string;
  date: string;
  state: "issued" | "reserved" | "confirmed" | "released" | "void";
  /** When a reserved number is released, in steady time. */
  readonly expiresAt: number;
  /** Once released, it is drawn again. */
  isReusable: boolean;
}

/** One epoch of a counter. */
export interface Series {
  readonly sequence: Sequence;
  readonly period: string;
  readonly scopeKey: string;
  readonly epoch: number;
  /** The newest life of each counter. */
  readonly slots: Map<number, Holding>;
  readonly imported: Set<number>;
  current: number | undefined;
  /** A reset below this needs force. */
  guard: number;
  lastDate: string;
  /** A forced reset has begun the next epoch. */
  isOver: boolean;
  /** The level at which a restore skipped a safety distance; 0 if none did. */
  restoredAt: number;
  /** It was imported into below level 7, which didn't record every hole. */
  hasOldImports: boolean;
  /** Counters below `start` that resets below level 8 passed without listing them. */
  readonly unlisted: number[];
  /** No counter below this was ever in reach, so none can be a gap. */
  lowest: number;
}

export interface Sequence {
  readonly prefix: string;
  settings: Settings;
  version: number;
  /** The current epoch of each counter, by period and scope. */
  readonly series: Map<string, Series>;
  /** Every life of every number, oldest first. */
  readonly holdings: Holding[];
  readonly closedDays: Map<string, "soft" | "hard">;
  /** The highest counter that was, or may have been, issued; -1 before the first. */
  highest: number;
  largestStep: number;
  /** Its periods or scope changed while it had numbers, so new counters may start above the old ones. */
  isRedefined: boolean;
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

export interface Ticket {
  readonly id: string;
  readonly request: Reserve;
  readonly expiresAt: number;
  holdings: readonly Holding[];
  settled?: { readonly to: string; readonly document: string; readonly holdings: readonly Holding[] };
}

export interface KeyUse {
  /** The fields that a retry must repeat. */
  readonly request: string;
  readonly expiresAt: number;
  /** Older levels and the limit of keys have other rules, so the cluster may or may not know the key. */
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
  /** The command's message id. */
  readonly id: string;
  readonly time: number;
  readonly steadyTime: number;
  readonly level: number;
}

export class Books {
  /** Includes deleted sequences, until their prefix is used again. */
  readonly sequences = new Map<string, Sequence>();
  /** By prefix and document. */
  readonly documents = new Map<string, Grant>();
  /** Every use of each key, oldest first, by caller, prefix and key. */
  readonly keys = new Map<string, KeyUse[]>();
  /** The newest key of each lane, by caller and lane. */
  readonly lanes = new Map<string, { readonly turn: number; readonly key: string; readonly use: KeyUse }>();
  readonly tickets: Ticket[] = [];
  readonly calls: Call[] = [];
  cluster = { isSeeded: false, autoCreate: true, retentionMs: DAY_MS, keysMax: 5_000_000, timeZone: "UTC" };
  keysStored = 0;
  /** The level of the first call, and of the newest. */
  firstLevel: number | undefined;
  level = 1;
  time = 0;
  steadyTime = 0;

  sequence(prefix: string): Sequence | undefined {
    const sequence = this.sequences.get(prefix);
    return sequence?.isDeleted ? undefined : sequence;
  }

  /** The sequence, or the one that a first call would create. Store that in `sequences` if the call succeeds. */
  sequenceOrNew(prefix: string): Sequence {
    return (
      this.sequence(prefix) ?? {
        ...{ prefix, settings: { ...DEFAULTS, timeZone: this.cluster.timeZone } },
        ...{ version: (this.sequences.get(prefix)?.version ?? 0) + 1, highest: -1, largestStep: 1 },
        ...{ series: new Map(), holdings: [], closedDays: new Map() },
        ...{ isRedefined: false, wasForced: false, isDeleted: false },
      }
    );
  }

  today({ settings }: Sequence): string {
    return dateAt(this.time, settings.timeZone);
  }

  stateOf({ state, expiresAt }: Holding): Holding["state"] {
    return state === "reserved" && expiresAt <= this.steadyTime ? "released" : state;
  }

  /** The grant's numbers that still belong to it. */
  held(grant: Pick<Grant, "holdings"> | undefined): readonly Holding[] {
    return (grant?.holdings ?? []).filter((holding) => {
      const { isOver, sequence } = holding.series;
      const isLatest = this.sequences.get(sequence.prefix) === sequence;
      const isCurrent = !isOver && (!sequence.isDeleted || (sequence.stillReplays === true && isLatest));
      return isCurrent && !["released", "void"].includes(this.stateOf(holding));
    });
  }

  /** The document's numbers, unless it has lost all of them. */
  document(prefix: string, documentRef: string): Grant | undefined {
    const grant = this.documents.get(`${prefix} ${documentRef.trim()}`);
    return this.held(grant).length > 0 ? grant : undefined;
  }

  giveToDocument(prefix: string, documentRef: string, grant: Grant): void {
    if (documentRef === "") return;
    insist(this.document(prefix, documentRef) === undefined, `the document ${documentRef} got a second number`);
    this.documents.set(`${prefix} ${documentRef.trim()}`, grant);
  }
}

export function findSeries(sequence: Sequence | undefined, period: string, scopeKey: string): Series | undefined {
  return sequence?.series.get(`${period}/${scopeKey}`);
}

/** Starts a counter, or its next epoch. */
export function startSeries(sequence: Sequence, period: string, scopeKey: string, epoch: number): Series {
  const previous = findSeries(sequence, period, scopeKey);
  if (previous !== undefined) previous.isOver = true;
  const series: Series = {
    ...{ sequence, period, scopeKey, epoch, slots: new Map(), imported: new Set(), current: undefined, guard: -1 },
    ...{ lastDate: previous?.lastDate ?? "", isOver: false, restoredAt: 0, hasOldImports: false, unlisted: [] },
    lowest: Number.POSITIVE_INFINITY,
  };
  sequence.series.set(`${period}/${scopeKey}`, series);
  return series;
}

/** Whether an import below level 7 may have put a number between two steps, which tore pools and confuses reports. */
export function mayBeOffStep({ largestStep, holdings }: Sequence): boolean {
  return largestStep > 1 && holdings.some((holding) => holding.series.hasOldImports);
}

/** Whether any day is closed for good: in the named period of the reset rule, or else at all. */
export function hasHardClose({ closedDays, settings }: Sequence, period?: string): boolean {
  const isIn = (date: string) => period === undefined || periodName(date, settings) === period;
  return [...closedDays].some(([date, mode]) => mode === "hard" && isIn(date));
}

/** The manual describes the levels from this one on. Below it, the ledger follows the results and only checks what every level promises. */
export const MANUAL_LEVEL = 7;

/** Folio and the ledger disagree. */
export class Discrepancy extends Error {}

/** Checks a promise of every level. */
export function insist(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Discrepancy(message);
}

/** Checks a rule of the manual. */
export function expectSame(call: Pick<Call, "level">, what: string, actual: unknown, expected: unknown): void {
  const [got, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
  insist(call.level < MANUAL_LEVEL || got === wanted, `${what}: got ${got}, expected ${wanted}`);
}

/** Reasons to refuse a call, and whether each applies. */
export type Reasons = Readonly<Record<string, boolean>>;

/**
 * Checks that the call was refused if a reason in `must` applies, and accepted unless one in `may` does. `may` is for cases
 * that the manual leaves to Folio.
 */
export function wasAccepted({ result, level }: Call, must: Reasons, may: Reasons = {}): boolean {
  const reason = Object.keys(must).find((name) => must[name]);
  if (level < MANUAL_LEVEL) return result.kind !== "refused";
  if (result.kind === "refused") {
    insist(reason !== undefined || Object.values(may).includes(true), "refused without a reason in the manual");
    return false;
  }
  insist(reason === undefined, `accepted, although ${reason}`);
  return true;
}
