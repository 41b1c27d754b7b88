import type { UnfinishedImport } from "../bounds/bounds.js";
import type { CivilDate } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import type { ScopeValues } from "../definition/template/template.js";
import type { Limit, Stop } from "../draws/stops.js";
import type { Absent, Kind, OrShared } from "../query-kind.js";
import type { Refused } from "../refusal.js";
import type { KeyHolder } from "../state/api-keys.js";
import type { SeriesRef } from "../state/series.js";

/** The current state of sequences, tenants and keys. */
export interface SequenceQueries {
  /** A series' counter and next number, and its sequence's totals. */
  status: Kind<
    OrShared & {
      prefix: string;
      scope: ScopeValues;
      /** Also lists the sequence's unfinished imports, with this `seriesMax`. */
      importSeriesMax?: number;
    },
    {
      unfinishedImports?: readonly UnfinishedImport[];
      definition: Definition;
      period: string;
      epoch: number;
      /** The last number drawn (or set by a reset); start - step before the first. */
      currentCounter: number;
      /** undefined when the maximum is reached. */
      nextCounter: number | undefined;
      /** undefined if a draw for today would be refused. */
      nextFullNumber: string | undefined;
      refusal: NextRefusal | undefined;
      /** How many numbers single draws can still get; undefined if there is no limit. */
      remaining: number | undefined;
      /** Numbers drawn from all series of the sequence. */
      totalGenerated: number;
      /** ms; undefined before the first draw. */
      lastGenerated: number | undefined;
      released: number;
      reserved: number;
    },
    Absent
  >;

  /** The next `count` numbers as they would be drawn now, for `date` or today. */
  preview: Kind<
    { prefix: string; scope: ScopeValues; count: number; date?: CivilDate | undefined },
    { fullNumbers: readonly string[]; period: string; refusal: NextRefusal | undefined },
    Absent
  >;

  /**
   * The sequences that will soon run out of numbers or expire, as of the last complete scan. Each call advances the
   * next scan.
   */
  upcomingLimits: Kind<
    unknown,
    {
      /** The time at which these results were current, ms since the epoch; undefined if no scan has finished. */
      time: number | undefined;
      /** The limits that are near or reached, most urgent first. */
      near: readonly Stop[];
      /** false: there may be more. */
      isComplete: boolean;
      /**
       * For metrics: the nearest limit of each kind per sequence name, over all tenants and counters. Only the most
       * urgent names.
       */
      nearestByName: readonly Limit[];
      /** The next scan needs more calls. */
      isScanning: boolean;
    }
  >;

  /** The definition in force, or an earlier version. */
  definition: Kind<
    OrShared & { prefix: string; version?: number | undefined },
    {
      definition: Definition;
      /** The definition is an unused copy, and the tenant's earlier sequence was deleted. */
      wasDeleted?: true;
    },
    Absent
  >;

  /** A page of definitions by prefix, ascending; those of tenants come last. */
  definitions: Kind<
    {
      /** Start after this prefix; "" starts at the first. */
      after: string;
      limit: number;
      /** Only prefixes that start with this text. */
      start?: string;
      /** Only the sequences that this selects (tenants.ts). */
      pattern?: string | undefined;
    },
    {
      definitions: readonly Definition[];
      /** Pass as `after` for the following page; undefined at the end. */
      next: string | undefined;
    }
  >;

  /** A page of the tenants that have sequences or are suspended, in the order of their sequences. */
  tenants: Kind<
    {
      /** Start after this tenant; "" starts at the first. */
      after: string;
      limit: number;
      /** Only ids that contain this text, in any letter case. */
      search: string;
      /** Only what one of these prefixes or patterns selects. */
      patterns: readonly string[];
    },
    {
      tenants: { readonly tenant: string; readonly suspended: boolean; readonly sequences: number }[];
      /** Pass as `after` for the following page; undefined at the end. A page can be short or empty before the end. */
      next: string | undefined;
    }
  >;

  /** Whether a series exists, in any period. */
  hasCounter: Kind<
    {
      /** A prefix or a pattern. */
      prefix: string;
      /** Only series with this scope key. */
      scopeKey?: string;
    },
    { hasCounter: boolean }
  >;

  /** The scope keys of a sequence's series that equal one of `like` in any letter case, each once. */
  scopeSpellings: Kind<{ prefix: string; like: readonly string[] }, { scopeKeys: readonly string[]; rowsRead: number }>;

  /** The imports that haven't reached the end of their list, by sequence and series. */
  unfinishedImports: Kind<
    {
      /** A prefix or a pattern; undefined: all sequences. */
      prefix: string | undefined;
      /** Only imports whose missing numbers may belong to this period. */
      period?: string | undefined;
      /** Only the import that ends at this number. */
      fullNumber?: string | undefined;
      /** How many series to search for imports from old versions, which aren't in the index of unfinished imports. */
      seriesMax: number;
    },
    { imports: readonly UnfinishedImport[]; isMore: boolean }
  >;

  /** The counters that have neither skipped a restore's safety distance nor had an import since that restore. */
  pendingSkips: Kind<unknown, { isSkipping: boolean; counters: readonly SeriesRef[]; isMore: boolean }>;

  /** The callers that have API keys stored in the cluster. */
  keyHolders: Kind<unknown, { holders: readonly KeyHolder[] }>;

  /** The pairs of sequences that could produce the same number, except those whose overlap a caller has accepted. */
  overlaps: Kind<
    {
      limit: number;
      /** Only pairs with a sequence that this selects. */
      pattern?: string | undefined;
    },
    {
      overlaps: readonly Overlap[];
      /** false: there may be more. */
      isComplete: boolean;
    }
  >;
}

/** The refusal that a draw for today would get from any caller. */
export type NextRefusal = Pick<Refused, "code" | "detail">;

export interface Overlap {
  readonly prefixes: readonly [string, string];
  /** A text that both could produce. */
  readonly fullNumber: string;
}
