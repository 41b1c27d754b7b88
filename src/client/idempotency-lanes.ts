import { FolioError, isLateTurn, withDocument, withKey } from "./error.js";
import type { DrawGuard } from "./transport.js";

/**
 * The client drops a lane that was idle for this long, because the cluster may have expired it. Measured by the wall
 * clock, which keeps running while the machine sleeps.
 */
const IDLE_MS_MAX = 3_600_000;

interface Lane {
  readonly name: string;
  /** The turn of the lane's next draw. */
  turn: number;
  answeredAt: number;
}

/** Makes a call with all its attempts. */
type Send<Request, Response> = (request: Request, deadlineMs: number) => Promise<Response>;

/**
 * Generates idempotency keys of the form `~lane~turn~nonce` (clients/README.md). A lane carries one draw at a time,
 * and its turn counts the draws. The cluster stores only each lane's newest key, instead of one key per draw.
 */
export class Lanes {
  readonly #now: () => number;
  /**
   * The random prefix of the lanes' names. Chosen at the first draw: some edge runtimes have no randomness at load
   * time.
   */
  #client: string | undefined;
  #opened = 0;
  /** A stack, so that as few lanes as possible stay in use. */
  #free: Lane[] = [];

  constructor(now: () => number = Date.now) {
    this.#now = now;
  }

  /** Sends a call. A draw gets a key if it needs one, and an unknown outcome says how to retry. */
  run<Request, Response>(
    guard: DrawGuard | undefined,
    request: Request,
    deadlineMs: number,
    send: Send<Request, Response>,
  ): Promise<Response> {
    if (guard === "lane") return this.#draw(request, deadlineMs, send);
    const answered = send(request, deadlineMs);
    if (guard === undefined) return answered;
    return answered.catch((error: unknown) => {
      throw guard === "document" ? withDocument(error) : withKey(error, guard.key);
    });
  }

  async #draw<Request, Response>(
    request: Request,
    deadlineMs: number,
    send: Send<Request, Response>,
    isRenewed = false,
  ): Promise<Response> {
    const endsAt = performance.now() + deadlineMs;
    const lane = this.#take();
    const idempotencyKey = `~${lane.name}~${lane.turn}~${randomHex(6)}`;
    try {
      const response = await send({ ...request, idempotencyKey }, deadlineMs);
      lane.turn += 1;
      lane.answeredAt = this.#now();
      this.#free.push(lane);
      return response;
    } catch (error) {
      if (!(error instanceof FolioError)) throw error;
      if (isLateTurn(error) && !isRenewed) {
        // Nothing was drawn: the lane has expired, or a clone of this process has used its turn. Retry once, with
        // lanes under a new random name.
        this.#client = undefined;
        this.#free = [];
        return this.#draw(request, Math.max(1, endsAt - performance.now()), send, true);
      }
      // If the draw may have happened, retire the lane. Its next draw would overwrite the stored key, which the
      // caller needs to recover the number.
      if (error.code !== "OUTCOME_UNKNOWN" && error.code !== "INTERNAL_ERROR") this.#free.push(lane);
      throw withKey(error, idempotencyKey);
    }
  }

  /**
   * Takes a free lane, or opens a new one. Discards lanes that were idle for too long, and those that never drew a
   * number. The cluster hasn't stored the latter yet, and rejects them while it is at its limit of stored keys. Such a
   * lane would return to the top of the stack after each rejection, so the working lanes below it would never be used.
   */
  #take(): Lane {
    const oldest = this.#now() - IDLE_MS_MAX;
    for (let lane = this.#free.pop(); lane !== undefined; lane = this.#free.pop()) {
      if (lane.answeredAt > oldest) return lane;
    }
    this.#client ??= randomHex(8);
    this.#opened += 1;
    return { name: `${this.#client}.${this.#opened}`, turn: 1, answeredAt: Number.NEGATIVE_INFINITY };
  }
}

const CALLERS_MAX = 10_000;

/**
 * Keeps separate lanes for each caller, such as a token's subject. The cluster stores lanes per caller, so it would
 * reject a lane's next turn if another caller sent it.
 */
export class LanesByCaller {
  readonly #lanes = new Map<string, Lanes>();

  of(caller: string): Lanes {
    const lanes = this.#lanes.get(caller) ?? new Lanes();
    const [oldest = ""] = this.#lanes.set(caller, lanes).keys();
    if (this.#lanes.size > CALLERS_MAX) this.#lanes.delete(oldest);
    return lanes;
  }
}

/**
 * Avoids crypto.randomUUID(), which caches entropy: two clones of a process (from a VM snapshot, say) would generate
 * the same key, and get the same number.
 */
export function randomHex(bytes: number): string {
  let hex = "";
  for (const byte of crypto.getRandomValues(new Uint8Array(bytes))) hex += byte.toString(16).padStart(2, "0");
  return hex;
}

export function randomUuid(): string {
  return randomHex(16).replace(/(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-4$3-8$4-");
}
