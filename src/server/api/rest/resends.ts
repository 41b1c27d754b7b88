import { OperatingFailure } from "../../../lib/errors.js";
import { SINGLE_USE_ID } from "../../../lib/single-use-id.js";

/** A browser resends at once, so few other writes of a console come in between. */
const IDS_MAX = 1000;

/**
 * If a connection closes without a response, a browser may send the request again without telling the page. This stops
 * such a resend, if it reaches the same process. Writes that could repeat a number have a replicated key instead.
 */
export class Resends {
  readonly #seen = new Set<string>();

  /** @throws OperatingFailure OUTCOME_UNKNOWN for the second request with a single-use id */
  check(requestId: string): void {
    if (!requestId.startsWith(SINGLE_USE_ID)) return;
    if (this.#seen.has(requestId)) {
      throw new OperatingFailure("OUTCOME_UNKNOWN", "the response was lost, and the request wasn't run a second time");
    }
    const [oldest = ""] = this.#seen.add(requestId);
    if (this.#seen.size > IDS_MAX) this.#seen.delete(oldest);
  }
}
