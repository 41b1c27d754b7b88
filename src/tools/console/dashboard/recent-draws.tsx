import { useEffect, useState } from "preact/hooks";
import { asError } from "../../../lib/thrown.js";
import type { AuditEntry } from "../../api-calls/responses.js";
import { describeNumbers } from "../api/audit-record.js";
import { CallFailure, type Connection } from "../api/connection.js";
import { Empty } from "../components/feedback.js";
import { NumberLink } from "../components/number-link.js";
import { type Column, Table } from "../components/table.js";
import { callerName, count, recentInstant } from "../format.js";
import { useShared } from "../state.js";

const SCOPES_MAX = 12;

export function Draws({ draws, isFollowing }: RecentDraws) {
  return (
    <section class="card">
      <h2>Recent draws</h2>
      {draws.length === 0 && <Empty>{isFollowing ? "No draws since this page was opened." : "…"}</Empty>}
      {draws.length > 0 && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard
        <div class="recent-draws" tabIndex={0}>
          <Table label="Recent draws" rows={draws} columns={COLUMNS} keyOf={({ message_id: id }) => id} />
        </div>
      )}
    </section>
  );
}

const COLUMNS: readonly Column<AuditEntry>[] = [
  { title: "Time", cell: (draw) => <Time {...draw} />, class: "short" },
  { title: "Number", cell: (draw) => <Numbers {...draw} /> },
  { title: "Site", cell: ({ site = "" }) => site, class: "short" },
  { title: "Caller", cell: callerName },
];

function Time({ time }: AuditEntry) {
  const { cluster } = useShared();
  return <time dateTime={time}>{recentInstant(time, cluster?.time)}</time>;
}

function Numbers(draw: AuditEntry) {
  const { prefix, reused, count: numbers = 1, first_full_number: first } = draw;
  const text = describeNumbers(draw);
  return (
    <>
      {first === text ? <NumberLink prefix={prefix} text={first} /> : text}
      {!text.startsWith(prefix) && <span class="aside">{prefix}</span>}
      {/* The table shows no releases, so a reused number would look like a duplicate. */}
      {reused !== undefined && (
        <span class="aside">{numbers === 1 ? "released earlier, now reused" : "includes reused numbers"}</span>
      )}
    </>
  );
}

export function Scopes({ scopes, isSample }: RecentDraws) {
  if (scopes.size === 0) return null;
  const busiest = [...scopes].sort(([, a], [, b]) => b - a).slice(0, SCOPES_MAX);
  const max = busiest[0]?.[1] ?? 1;
  return (
    <section class="card">
      <h2>By site and partition</h2>
      <p class="hint">
        Since this page was opened.{isSample && " There are too many draws to show them all, so this is a sample."}
      </p>
      <ul class="bars">
        {busiest.map(([scope, numbers]) => (
          <li key={scope}>
            <span>{scope}</span>
            <meter min={0} max={max} value={numbers}>
              {numbers}
            </meter>
            <span class="number">{count(numbers)}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}

/** The long poll must end before the connection's read timeout. */
const WAIT_SECONDS = 2;
const PAGE = 500;
const SHOWN_MAX = 40;
const RETRY_MS = 1000;

export interface RecentDraws {
  /** The first poll has returned a cursor, so every later draw will be seen. */
  readonly isFollowing: boolean;
  /** Newest first. */
  readonly draws: readonly AuditEntry[];
  /** How many numbers each site and partition has drawn since the page was opened. */
  readonly scopes: ReadonlyMap<string, number>;
  /** The page fell behind the draws, so `scopes` is only a sample. */
  readonly isSample: boolean;
  readonly error: Error | undefined;
}

const NOTHING: RecentDraws = { isFollowing: false, draws: [], scopes: new Map(), isSample: false, error: undefined };

/** Follows draws as they happen. The cursor is valid on every node, so none is missed when a node dies. */
export function useRecentDraws(connection: Connection, prefix: string): RecentDraws {
  const [recent, setRecent] = useState(NOTHING);
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const follow = async (): Promise<void> => {
      let after = "latest";
      let earlier: readonly AuditEntry[] | undefined;
      while (!signal.aborted) {
        try {
          const { events, next } = await eventsAfter(after, prefix, connection, signal);
          // Read after the first cursor, so that no draw falls between the two.
          earlier ??= await latestDraws(prefix, connection, signal);
          const opening = { ...NOTHING, draws: earlier };
          // After falling behind, skip to the newest events.
          const isBehind = events.length === PAGE;
          after = isBehind ? "latest" : next;
          setRecent((before) => appendDraws(before.isFollowing ? before : opening, events, isBehind));
        } catch (error) {
          if (signal.aborted) return;
          after = cursorAfterError(error, after);
          setRecent((before) => ({ ...before, error: asError(error) }));
          await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
        }
      }
    };
    setRecent(NOTHING);
    void follow();
    return () => controller.abort();
  }, [connection, prefix]);
  return recent;
}

/** Reads only one page, so it may miss draws that lie far back in the audit trail. */
async function latestDraws(prefix: string, connection: Connection, signal: AbortSignal) {
  const request = { kind: "drawn", prefix, order: "desc", limit: SHOWN_MAX, with_numbers: true } as const;
  return (await connection.call("listAllRecords", request, { signal })).records;
}

function eventsAfter(after: string, prefix: string, connection: Connection, signal: AbortSignal) {
  // The call with `latest` only fetches the cursor to start from, so it needn't wait.
  const wait = after === "latest" ? {} : { wait_seconds: WAIT_SECONDS };
  return connection.call("listEvents", { kind: "drawn", prefix, after, limit: PAGE, ...wait }, { signal });
}

/** The cursor for the next poll. If the cluster rejected ours, as it may after a restore, start at the newest event. */
function cursorAfterError(error: unknown, after: string): string {
  return error instanceof CallFailure && error.status === 400 ? "latest" : after;
}

function appendDraws(before: RecentDraws, events: readonly AuditEntry[], isBehind: boolean): RecentDraws {
  const isSample = before.isSample || isBehind;
  const following = { isFollowing: true, isSample, error: undefined };
  if (events.length === 0) return { ...before, ...following };
  const scopes = new Map(before.scopes);
  for (const event of events) {
    const scope = [event.site, event.partition].filter(Boolean).join(" / ") || "no site";
    scopes.set(scope, (scopes.get(scope) ?? 0) + (event.count ?? 1));
  }
  // The draws that the page opened with can arrive again as events.
  const older = before.draws.filter((draw) => !events.some((event) => event.message_id === draw.message_id));
  return { ...following, draws: [...events.toReversed(), ...older].slice(0, SHOWN_MAX), scopes };
}
