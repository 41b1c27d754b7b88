import { useEffect, useState } from "preact/hooks";
import type { TrailRecord } from "../api/audit-record.js";
import { CallFailure, type Connection } from "../api/connection.js";

/** Less than the connection waits before it takes a node for dead. */
const WAIT_SECONDS = 2;
const PAGE = 500;
const SHOWN_MAX = 40;
const AGAIN_MS = 1000;

interface EventsAnswer {
  readonly events: readonly TrailRecord[];
  readonly next: string;
}

export interface RecentDraws {
  /** Every draw from now on will show up. */
  readonly isFollowing: boolean;
  /** Newest first. */
  readonly draws: readonly TrailRecord[];
  /** Numbers since the page was opened, by where they were drawn for. */
  readonly places: ReadonlyMap<string, number>;
  /** More was drawn than a page can follow: the places are a sample. */
  readonly isSample: boolean;
  readonly error: Error | undefined;
}

const NOTHING: RecentDraws = { isFollowing: false, draws: [], places: new Map(), isSample: false, error: undefined };

/** Draws as they happen. The place in the journal is the same on every node, so nothing is missed when one dies. */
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
          after = placeAfter(error, after);
          setRecent((before) => ({ ...before, error: error instanceof Error ? error : new Error(String(error)) }));
          await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
        }
      }
    };
    void follow();
    return () => controller.abort();
  }, [connection]);
  return recent;
}

function eventsAfter(after: string, connection: Connection, signal: AbortSignal): Promise<EventsAnswer> {
  // The call with `latest` only fetches the cursor to start from, so it needn't wait.
  const wait = after === "latest" ? {} : { wait_seconds: WAIT_SECONDS };
  const query = { kind: "drawn", after, limit: PAGE, ...wait };
  return connection.get<EventsAnswer>("api/v1/events", { query, signal });
}

/** A cluster that was restored since may not know the place. */
function placeAfter(error: unknown, after: string): string {
  return error instanceof CallFailure && error.status === 400 ? "latest" : after;
}

function withMore(before: RecentDraws, events: readonly TrailRecord[], isBehind: boolean): RecentDraws {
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
