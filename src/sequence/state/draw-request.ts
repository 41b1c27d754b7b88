import { type CivilDate, parseCivilDate } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import type { ScopeValues } from "../definition/template/template.js";
import { invalid, type Refused } from "../rejection.js";
import { isPrefix } from "../text.js";
import type { NormalForms } from "./normalize.js";
import type { Provenance } from "./provenance.js";
import type { NumberRange } from "./series.js";
import type { LastChange } from "./slot-mark.js";

export interface EarlierPrincipals {
  /** What the caller may have been called before: what it drew under the same idempotency key then is found. Given with a key only. */
  readonly earlierPrincipals?: readonly string[];
}

/** What a draw asks for, and what comes of it; what it does is in commands/draw.ts. */
export interface Draw extends NormalForms, EarlierPrincipals {
  readonly kind: "draw";
  readonly provenance: Provenance;
  readonly prefix: string;
  /** 1 to 1 000 000. */
  readonly count: number;
  /** A batch of one and a single draw are different operations for an idempotency key. */
  readonly batch: boolean;
  /** One range, past the pool. */
  readonly contiguous: boolean;
  readonly scope: ScopeValues;
  /** YYYY-MM-DD, a date that exists; empty: the entry's time decides. */
  readonly documentDate: string;
  readonly documentRef: string;
  /** Empty: none. */
  readonly idempotencyKey: string;
}

export interface Drawn {
  readonly kind: "drawn";
  readonly prefix: string;
  /** The version that renders the numbers. */
  readonly definition: Definition;
  /** "" when the sequence never resets, else 2026, 2026-11 or 2026-11-20. */
  readonly period: string;
  readonly epoch: number;
  /** What date tokens of the template show. */
  readonly date: CivilDate;
  readonly scope: ScopeValues;
  readonly ranges: readonly NumberRange[];
  readonly count: number;
  /** Entry time of the draw (of the first one, for a replay), ms. */
  readonly time: number;
  /** `<entry index>-<ordinal>` of the draw (of the first one, for a replay). */
  readonly messageId: string;
  readonly replayed: boolean;
  /** This draw created the sequence. */
  readonly created: boolean;
  /** Which of the numbers had been drawn before, and released; absent: none. */
  readonly reused?: readonly LastChange[];
}

const COUNT_MAX = 1_000_000;

/** What is wrong with a draw whatever the state is. */
export function drawProblem(draw: Pick<Draw, "count" | "documentDate">): Refused | undefined {
  if (!Number.isSafeInteger(draw.count) || draw.count < 1 || draw.count > COUNT_MAX) {
    return invalid("count", `count must be an integer from 1 to ${COUNT_MAX}`);
  }
  if (draw.documentDate !== "" && parseCivilDate(draw.documentDate) === undefined) {
    return invalid("documentDate", "the document date must be a day that exists, as YYYY-MM-DD");
  }
  return undefined;
}

export function prefixProblem(prefix: string): Refused | undefined {
  if (isPrefix(prefix)) return undefined;
  return invalid("prefix", "a prefix is 1 to 50 of A-Z a-z 0-9 . _ -, and does not start with a dot");
}
