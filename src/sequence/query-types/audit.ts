import type { AuditKind, AuditRecord } from "../audit-trail.js";
import type { Checkpoint } from "../checkpoint-text.js";
import type { Absent, Kind, OrShared } from "../query-kind.js";
import type { NumberRange } from "../state/series.js";

/** Reads of the audit trail. */
export interface AuditQueries {
  /** A page of the audit trail, even of a deleted sequence. */
  audit: Kind<
    {
      /** A prefix or pattern; absent: all sequences. */
      prefix?: string;
      /** Absent: oldest first. */
      newestFirst?: boolean;
      /** Start after this message id, in the requested order; "" starts at the beginning. */
      after: string;
      /** 1 to 1000. */
      limit: number;
      filter: AuditFilter;
    },
    { records: readonly AuditRecord[]; next: string | undefined },
    Absent
  >;

  /** A sequence's records with their chain hashes, oldest first. */
  export: Kind<
    {
      prefix: string;
      /** ms since the epoch, inclusive / exclusive. */
      from?: number;
      to?: number;
      /** The previous page's `next`; 0 for the first page. */
      after: number;
      /** The previous page's `until`; 0 means the newest entry now. */
      until: number;
      /** Only these ranges of log entries, ascending. */
      entries?: readonly NumberRange[];
    },
    {
      /** One JSON record per line. */
      lines: readonly string[];
      next: number | undefined;
      until: number;
    },
    Absent
  >;

  /** The head of each sequence's chain, ordered by prefix. */
  checkpoints: Kind<
    OrShared & {
      /** undefined: all sequences. */
      prefix: string | undefined;
      /** Start after this prefix. */
      after: string;
      limit: number;
    },
    {
      heads: readonly ChainHead[];
      /** For each head: the count and hash of the records that predate chains. */
      earlier: readonly ChainHead[];
      /**
       * The head of the whole journal, numbered by entry, with the prefix "". Only on the first page of an unfiltered
       * query.
       */
      journal?: ChainHead | undefined;
      next: string | undefined;
    },
    Absent
  >;

  /** Audit records for a client that follows the journal as it grows. The sequence doesn't have to exist yet. */
  events: Kind<
    {
      prefix?: string;
      /** A message id as in `audit`, LATEST, a response's cursor, or the id of a part of a large draw (`12-0-1000`). */
      after: string;
      limit: number;
      filter: AuditFilter;
      /** Include every issued number in its event. */
      expand?: boolean;
      /** Complete each change of a number from its draw, and let it match the filters that the draw matches. */
      withDraw?: boolean;
      /** The client is waiting for its stream to open, so the page must not take long. */
      opensStream?: boolean;
      /**
       * The node has every committed event, so a cursor beyond them is foreign. Waiting for the log to reach it would
       * silently skip the events in between.
       */
      isUpToDate?: boolean;
    },
    {
      records: readonly EventRecord[];
      /** The cursor to resume from. Everything before it has been scanned. */
      next: string;
      /** More entries are already waiting to be scanned. */
      isMore: boolean;
      /** The newest entry that the response reflects. */
      appliedIndex: number;
    },
    ForeignCursor
  >;
}

/** Conditions on audit records. An absent field matches everything. */
export interface AuditFilter {
  readonly kinds?: readonly AuditKind[];
  /** ms since the epoch, inclusive / exclusive. */
  readonly from?: number;
  readonly to?: number;
  readonly clientId?: string;
  readonly generatedBy?: string;
  readonly correlationId?: string;
  /** Ignores Unicode composition and surrounding spaces. */
  readonly documentRef?: string;
  /** Draws for this site and changes to its counters. Compared like `documentRef`. */
  readonly site?: string;
}

export type ChainHead = Pick<Checkpoint, "prefix" | "record" | "link">;

/** A value for `after` that returns only future events. */
export const LATEST = "latest";

/** The cursor is not in this cluster's journal: it comes from another cluster, or from entries that were lost. */
export interface ForeignCursor {
  readonly kind: "foreignCursor";
  /** The latest restores and recoveries, newest first. */
  readonly restorePoints: readonly RestorePoint[];
}

export interface RestorePoint {
  /** The last event that the restore kept. */
  readonly cursor: string;
  /** When the restore ran, in ms since the epoch. */
  readonly time: number;
}

export interface EventRecord extends AuditRecord {
  /** Present if requested and the event issued numbers. */
  readonly numbers?: readonly FormattedNumber[];
  /** Resumes after this event. */
  readonly cursor?: string;
}

export interface FormattedNumber {
  readonly counter: number;
  readonly fullNumber: string;
}
