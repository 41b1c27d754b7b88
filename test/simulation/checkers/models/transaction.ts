import type { Change, Outcome } from "../../../../src/generated/folio/inventory/v1/inventory.js";
import type { CommandContext } from "../../../../src/raft/state-machine/state-machine.js";
import type { StockCommand } from "../../../../src/shop/domain/inventory/command.js";
import { CHANGE_KEY_TTL_MS } from "../../../../src/shop/domain/inventory/keyed-request.js";
import type { Effect } from "../effect.js";
import type { ReportViolation } from "../violation.js";

/** Looks up the effect of a sequence command, such as the draw that precedes a stock change. */
type EffectAt = (index: number, ordinal: number) => Effect | undefined;

/** For this long, a key sent with another version is a retry (docs/reference/older-services.md). */
const ANY_VERSION_MS = 120_000;

/** The first use of an idempotency key. */
interface FirstUse {
  readonly text: string;
  readonly version: number;
  readonly time: number;
  readonly expires: number;
}

interface Place {
  readonly text: string;
  readonly index: number;
  readonly ordinal: number;
}

/**
 * Checks transactions that draw a delivery note's number and then change stock. Every node must get the same result,
 * both parts or neither must take effect, an unexpired key must execute only once, and the stock must add up.
 */
export class JointModel {
  readonly #report: ReportViolation;
  readonly #effectAt: EffectAt;
  readonly #places = new Map<string, string>();
  readonly #keys = new Map<string, FirstUse>();
  readonly #numbers = new Set<string>();
  #product: { readonly available: number; readonly version: number } | undefined;

  constructor(effectAt: EffectAt, report: ReportViolation) {
    this.#effectAt = effectAt;
    this.#report = report;
  }

  hasEffect(index: number, ordinal: number): boolean {
    return this.#places.has(`${index}-${ordinal}`);
  }

  applied(node: number, { body }: StockCommand, context: CommandContext, outcomes: readonly Outcome[]): void {
    const { index, ordinal } = context;
    const key = `${index}-${ordinal}`;
    const text = JSON.stringify(outcomes);
    const known = this.#places.get(key);
    this.#places.set(key, text);
    if (known !== undefined) {
      if (known !== text)
        this.#report("same effect everywhere", `n${node} has ${text} at ${key}, but other nodes have ${known}`);
      return;
    }
    const [outcome] = outcomes;
    if (outcome === undefined) return;
    if (body.$case === "create") this.#created(outcome, key);
    const change = body.$case === "update" ? body.value.changes[0] : undefined;
    if (body.$case !== "update" || change === undefined) return;
    const isLong = outcome.refusal === "";
    const expires = context.steadyTime + (isLong ? CHANGE_KEY_TTL_MS : body.value.keyRetentionMs);
    const earlier = this.#keys.get(change.idempotencyKey);
    if (earlier === undefined || earlier.expires <= context.steadyTime) {
      this.#keys.set(change.idempotencyKey, { text, version: change.version, time: context.steadyTime, expires });
      this.#changed(change, outcome, { text: key, index, ordinal });
      return;
    }
    if (this.#drawnAt(index, ordinal - 1) !== undefined) {
      this.#report("both or neither", `${key} draws a number, and its key ${change.idempotencyKey} was used before`);
    }
    if (!isRightRetry(earlier, { version: change.version, time: context.steadyTime, text }, outcome))
      this.#report("one key, one result", `${earlier.text} was repeated at ${key} as ${text}`);
  }

  #created({ refusal, quantity, version }: Outcome, place: string): void {
    if ((refusal === "") !== (this.#product === undefined)) this.#report("stock", `${place} creates a product twice`);
    if (refusal === "") this.#product = { available: quantity, version };
  }

  #changed({ delta, version }: Change, outcome: Outcome, place: Place): void {
    const drawn = this.#drawnAt(place.index, place.ordinal - 1);
    const acted = outcome.refusal === "";
    const before = this.#product;
    if (acted !== (drawn !== undefined)) {
      this.#report("both or neither", `${place.text}: a number ${drawn}, stock ${JSON.stringify(outcome)}`);
    }
    if (!acted || before === undefined) return;
    const available = before.available + delta;
    if (version !== before.version || outcome.version !== version + 1 || outcome.quantity !== available) {
      this.#report(
        "stock",
        `${place.text} changed ${JSON.stringify(before)} by ${delta} to ${JSON.stringify(outcome)}`,
      );
    }
    if (available < 0) this.#report("stock", `${place.text} sold more than is in stock`);
    this.#product = { available, version: version + 1 };
    const { documentNumber } = outcome;
    if (!documentNumber.endsWith(String(drawn)) || this.#numbers.has(documentNumber)) {
      this.#report("stock", `${place.text} drew ${drawn}, and its note has the number ${documentNumber}`);
    }
    this.#numbers.add(documentNumber);
  }

  #drawnAt(index: number, ordinal: number): number | undefined {
    const result = this.#effectAt(index, ordinal)?.result;
    return result?.kind === "drawn" ? result.ranges[0]?.first : undefined;
  }
}

function isRightRetry(first: FirstUse, retry: Omit<FirstUse, "expires">, { refusal }: Outcome): boolean {
  const isOtherRequest = retry.version !== first.version && retry.time - first.time >= ANY_VERSION_MS;
  return isOtherRequest ? refusal === "invalid_idempotency_key" : retry.text === first.text;
}
