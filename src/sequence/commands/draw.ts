import { invariant } from "../../lib/assert.js";
import type { CommandContext, CommandPlace } from "../apply-context.js";
import { SKIP_FIELDS, skipDetails, skipOf, withSkip } from "../bounds/bounds.js";
import type { AuditDetails, CommandKind, History, Whole } from "../command-kind.js";
import { formatCivilDate, isSameDay } from "../definition/civil-date.js";
import {
  EMPTY_SCOPE,
  givenScope,
  isSameScope,
  presentScope,
  type ScopeValues,
} from "../definition/template/template.js";
import { planAllocation, takeNumbers } from "../draws/allocate.js";
import { fewLeft } from "../draws/remaining.js";
import { dateOf } from "../draws/select-series.js";
import { invalid, isRefused, type Refused } from "../refusal.js";
import { newKeyRefusal, rememberDraw, replayIfRetry, toAttempt } from "../retries/retry.js";
import type { LastChange } from "../slots/slots.js";
import { type Draw, type Drawn, drawRefusal } from "../state/draw-request.js";
import { messageIdOf } from "../state/idempotency-record.js";
import { normalForms, normalizedDocument, normalizedScope } from "../state/normalize.js";
import { recordedStep } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";

/**
 * The first failing check decides, in this order: the request itself; a retry by key; a retry by document; whether the
 * sequence exists and is active; the series; whether enough numbers are left; `documentRequired`; room for another key.
 */
function applyDraw(state: SequenceState, given: Draw, context: CommandContext): Drawn | Refused {
  const draw = normalizeDraw(given);
  const refusal = drawRefusal(draw);
  if (refusal !== undefined) return refusal;
  const attempt = toAttempt(state, draw, given, context);
  const repeated = replayIfRetry(state, attempt, context);
  if (repeated !== undefined) return repeated;
  const plan = planAllocation(state, draw, given, context);
  if (isRefused(plan)) return plan;
  if (draw.documentRef === "" && plan.sequence.definition.documentRequired) {
    return invalid("documentRef", "documentRequired", { prefix: draw.prefix });
  }
  const full = newKeyRefusal(state, attempt, context);
  if (full !== undefined) return full;
  const drawn = takeNumbers(state, plan, draw, context);
  rememberDraw(state, attempt, drawn, context);
  return drawn;
}

/** The draw with its scope and document normalized. */
function normalizeDraw(draw: Draw): Draw {
  const scope = normalizedScope(draw);
  const documentRef = normalizedDocument(draw);
  return scope === draw.scope && documentRef === draw.documentRef ? draw : { ...draw, scope, documentRef };
}

/** The audit fields that say which numbers a draw or a reservation took. */
export const ALLOCATION_FIELDS = {
  period: "text",
  epoch: "integer",
  scopeKey: "text",
  site: "text",
  partition: "text",
  documentType: "text",
  ranges: "ranges",
  reused: "ranges",
  ...SKIP_FIELDS,
  step: "integer",
} as const;

const AUDIT_FIELDS = {
  ...ALLOCATION_FIELDS,
  firstFullNumber: "text",
  lastFullNumber: "text",
  count: "integer",
  documentRef: "text",
  documentDate: "text",
  idempotencyKey: "text",
  /** Numbers that are left, once they are few. */
  remaining: "integer",
} as const;

const NOTHING_REUSED: readonly LastChange[] = [];
const NOTHING_EARLIER: readonly string[] = [];

/** Draws one number or a batch. This is the hot path, so every field is written out instead of spread. */
export const DRAW: CommandKind<Draw, Drawn, typeof AUDIT_FIELDS> = {
  result: "drawn",
  toMessage: (draw) => {
    // The texts in Unicode's NFC and NFD travel in the command, since nodes may have different Unicode tables.
    const { composed, decomposed } = normalForms(draw.scope, draw.documentRef);
    return {
      prefix: draw.prefix,
      count: draw.count,
      batch: draw.batch,
      contiguous: draw.contiguous,
      scope: presentScope(draw.scope),
      documentDate: draw.documentDate,
      documentRef: draw.documentRef,
      idempotencyKey: draw.idempotencyKey,
      earlierPrincipals: (draw.earlierPrincipals ?? NOTHING_EARLIER) as string[],
      composed,
      decomposed,
    };
  },
  fromMessage: (message, provenance) => {
    const draw: Whole<Draw> = {
      kind: "draw",
      provenance,
      prefix: message.prefix,
      count: message.count,
      batch: message.batch,
      contiguous: message.contiguous,
      scope: message.scope ?? EMPTY_SCOPE,
      documentDate: message.documentDate,
      documentRef: message.documentRef,
      idempotencyKey: message.idempotencyKey,
      ...(message.earlierPrincipals.length === 0 ? {} : { earlierPrincipals: message.earlierPrincipals }),
    };
    const { composed, decomposed } = message;
    return composed === undefined || decomposed === undefined ? draw : { ...draw, composed, decomposed };
  },
  apply: applyDraw,
  toRecord: (
    {
      period,
      epoch,
      ranges,
      definition,
      replayed,
      created,
      messageId,
      time,
      date,
      scope,
      reused = NOTHING_REUSED,
      skipped,
    },
    draw,
  ) =>
    withSkip(skipped, {
      period,
      epoch,
      // The cast is safe, because encoding doesn't modify it.
      ranges: ranges as { first: number; last: number }[],
      definitionVersion: definition.version,
      replayOf: replayed ? messageId : "",
      replayTime: replayed ? time : 0,
      created,
      scopeKey: definition.scope === "global" ? "" : scopeKeyOf(definition.scope, scope),
      date: replayed && !isSameDay(date, dateOf(definition, draw.documentDate, time)) ? formatCivilDate(date) : "",
      scope: isSameScope(scope, draw.scope) ? undefined : scope,
      reused: reused as LastChange[],
      skipped: undefined,
      skippedEnd: undefined,
    }),
  fromRecord: (record, draw, place, history) => {
    const { period, epoch, ranges, replayOf, replayTime, created, definitionVersion, scope = draw.scope } = record;
    const definition = history.definitionVersion(draw.prefix, definitionVersion);
    const replayed = replayOf !== "";
    const time = replayed ? replayTime : place.time;
    const date = dateOf(definition, record.date || draw.documentDate, time);
    invariant(date !== undefined, "a successful draw must have a date");
    const messageId = replayed ? replayOf : messageIdOf(place);
    const { prefix, count } = draw;
    const drawn: Drawn = {
      kind: "drawn",
      prefix,
      definition,
      period,
      epoch,
      date,
      scope,
      ranges,
      count,
      time,
      messageId,
      replayed,
      created,
    };
    const withReused = record.reused.length === 0 ? drawn : { ...drawn, reused: record.reused };
    const skipped = skipOf(record);
    return skipped === undefined ? withReused : { ...withReused, skipped };
  },
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: (drawn, draw, place, history) => {
      // A replay adds no record: the original draw has one.
      if (drawn.replayOf !== "") return undefined;
      const ends = fullNumbersAtEnds(drawn, draw, place, history);
      const skip = skipDetails(drawn, () => history.definitionVersion(draw.prefix, drawn.definitionVersion));
      const where = givenScope(drawn.scope ?? draw.scope);
      // Apply hashes every draw (sequence/machine/audit/chain.ts), and spreading objects would cost more than the rest
      // of it.
      return {
        period: drawn.period,
        epoch: drawn.epoch,
        scopeKey: drawn.scopeKey,
        site: where.site,
        partition: where.partition,
        documentType: where.documentType,
        ranges: drawn.ranges,
        reused: drawn.reused.length === 0 ? undefined : drawn.reused,
        skipped: skip.skipped,
        notGranted: skip.notGranted,
        expired: skip.expired,
        reason: skip.reason,
        step: ends.step,
        firstFullNumber: ends.firstFullNumber,
        lastFullNumber: ends.lastFullNumber,
        remaining: ends.remaining,
        count: draw.count,
        documentRef: draw.documentRef,
        documentDate: draw.documentDate,
        idempotencyKey: draw.idempotencyKey,
      };
    },
  },
};

/**
 * The audit fields that need the definition: the first and last full number, the step, and how many numbers are left.
 */
function fullNumbersAtEnds(
  drawn: Pick<Drawn, "ranges"> & {
    readonly definitionVersion: number;
    readonly scope?: ScopeValues | undefined;
    readonly reused: readonly unknown[];
  },
  draw: Draw,
  place: CommandPlace,
  history: History,
): Pick<AuditDetails<typeof AUDIT_FIELDS>, "firstFullNumber" | "lastFullNumber"> & {
  readonly step: number | undefined;
  readonly remaining: number | undefined;
} {
  const { definitionVersion, ranges, scope = draw.scope } = drawn;
  const definition = history.definitionVersion(draw.prefix, definitionVersion);
  const date = dateOf(definition, draw.documentDate, place.time);
  const first = ranges.at(0);
  const last = ranges.at(-1);
  invariant(date !== undefined && first !== undefined && last !== undefined, "a draw must have a date and numbers");
  const render = history.renderers.renderer(definition, date, scope);
  const remaining = drawn.reused.length === 0 ? fewLeft(definition, last.last, place.time, { date, scope }) : undefined;
  const step = recordedStep(definition);
  const firstFullNumber = render(first.first);
  const lastFullNumber = last.last === first.first ? firstFullNumber : render(last.last);
  return { step, firstFullNumber, lastFullNumber, remaining };
}
