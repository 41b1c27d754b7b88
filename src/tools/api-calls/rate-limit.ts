import { propertiesOf } from "../../lib/properties.js";
import type { Api } from "./calls.js";
import { errorCode } from "./errors.js";

/** Folio's limits are per minute, so a much longer wait is a gateway's. */
const WAIT_MS_MAX = 120_000;
/** If no call succeeds after this many waits in a row, other callers are using up the limit. */
const WAITS_MAX = 5;

interface WaitOptions {
  /** The user's limit for a call, including its waits. */
  readonly deadlineMs?: number | undefined;
  /** Gets a line for the user at the start of each wait. */
  readonly onWait?: (line: string) => void;
}

/**
 * Returns a client whose calls wait for a rate limit, and then retry. A job with a call for each number would
 * otherwise fail at the same row in every run.
 */
export function waitingForRateLimit(client: Api, { deadlineMs = Infinity, onWait }: WaitOptions = {}): Api {
  // Concurrent calls share one wait.
  let pause: Promise<void> | undefined;
  let waits = 0;
  const wait = async (waitMs: number) => {
    onWait?.(`waiting ${Math.ceil(waitMs / 1000)} s for the rate limit`);
    await new Promise((resolve) => setTimeout(resolve, waitMs));
    waits += 1;
    pause = undefined;
  };
  return {
    call: async (name, request, options) => {
      const endsAt = performance.now() + deadlineMs;
      for (;;) {
        try {
          const body = await client.call(name, request, options);
          waits = 0;
          return body;
        } catch (error) {
          const waitMs = requestedWaitMs(error);
          const leftMs = Math.min(WAIT_MS_MAX, endsAt - performance.now());
          if (waitMs === undefined || waitMs > leftMs || waits >= WAITS_MAX) throw error;
          pause ??= wait(waitMs);
          await pause;
        }
      }
    },
  };
}

function requestedWaitMs(error: unknown): number | undefined {
  // The console wraps the client's error.
  const { cause, retryAfterMs = propertiesOf(cause)["retryAfterMs"] } = propertiesOf(error);
  return errorCode(error) === "RATE_LIMIT_EXCEEDED" && typeof retryAfterMs === "number" ? retryAfterMs : undefined;
}
