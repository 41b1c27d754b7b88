import { useEffect, useState } from "preact/hooks";
import type { AuditEntry, Body } from "../../admin/responses.js";
import { CallFailure, type Connection } from "../api/connection.js";

/** The long poll must end before the connection's read timeout. */
const WAIT_SECONDS = 2;
const PAGE = 500;
const SHOWN_MAX = 40;
const RETRY_MS = 1000;

export interface RecentDraws {
  /** Every draw from now on will show up. */
  readonly isFollowing: boolean;
  /** Newest first. */
  readonly draws: readonly AuditEntry[];
  /** How many numbers each site and partition has drawn since the page was opened. */
  readonly places: ReadonlyMap<string, number>;
  /** The page fell behind the draws, so `places` is only a sample. */
  readonly isSample: boolean;
  readonly error: Error | undefined;
}

const NOTHING: RecentDraws = { isFollowing: false, draws: [], places: new Map(), isSample: false, error: undefined };

/** Follows draws as they happen. The cursor is valid on every node, so none is missed when a node dies. */
export function useRecentDraws(connection: Connection): RecentDraws {
  const [recent, setRecent] = useState(NOTHING);
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const follow = async (): Promise<void> => {
      let after = "latest";
      while (!signal.aborted) {
        try {
          const { events, next } = await eventsAfter(after, connection, signal);
          // After falling behind, skip to the newest events.
          const isBehind = events.length === PAGE;
          after = isBehind ? "latest" : next;
          setRecent((before) => withMore(before, events, isBehind));
        } catch (error) {
          if (signal.aborted) return;
          after = cursorAfterError(error, after);
          setRecent((before) => ({ ...before, error: error instanceof Error ? error : new Error(String(error)) }));
          await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
        }
      }
    };
    void follow();
    return () => controller.abort();
  }, [connection]);
  return recent;
}

function eventsAfter(after: string, connection: Connection, signal: AbortSignal): Promise<Body<"listEvents">> {
  // The call with `latest` only fetches the cursor to start from, so it needn't wait.
  const wait = after === "latest" ? {} : { wait_seconds: WAIT_SECONDS };
  const query = { kind: "drawn", after, limit: PAGE, ...wait };
  return connection.get<Body<"listEvents">>("api/v1/events", { query, signal });
}

/** A cluster that has since been restored may reject the cursor. */
function cursorAfterError(error: unknown, after: string): string {
  return error instanceof CallFailure && error.status === 400 ? "latest" : after;
}

function withMore(before: RecentDraws, events: readonly AuditEntry[], isBehind: boolean): RecentDraws {
  const isSample = before.isSample || isBehind;
  const following = { isFollowing: true, isSample, error: undefined };
  if (events.length === 0) return { ...before, ...following };
  const places = new Map(before.places);
  for (const event of events) {
    const place = [event.site, event.partition].filter(Boolean).join(" / ") || "no site";
    places.set(place, (places.get(place) ?? 0) + (event.count ?? 1));
  }
  return { ...following, draws: [...events.toReversed(), ...before.draws].slice(0, SHOWN_MAX), places };
}
