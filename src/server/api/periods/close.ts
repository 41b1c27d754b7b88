import { Type } from "typebox";
import { dayText } from "../../../sequence/public/definitions.js";
import { listClosings } from "../../../sequence/public/queries.js";
import type { PeriodClosed } from "../../../sequence/public/requests.js";
import { resolvePeriod } from "../audit/resolve-period.js";
import type { Backend } from "../backend.js";
import { noticeOr } from "../endpoint/after-commit.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { checkNewTenant } from "../endpoint/new-tenant.js";
import { queryExisting } from "../endpoint/results.js";
import { unfinishedImportsOf } from "../import/unfinished.js";
import { closedPeriodField, periodModeField, prefixField, reasonField } from "../schema/fields.js";
import { withPurpose } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";

const EFFECTS: Readonly<Record<string, string>> = {
  soft: "only administrators can draw numbers for these dates",
  hard: "the numbers for these dates can no longer change",
  open: "numbers can be drawn for these dates again",
};

export const CLOSE_PERIOD = defineEndpoint({
  name: "closePeriod",
  rpc: "closePeriod",
  route: "POST /periods/:prefix/close",
  access: "operator",
  tag: "administration",
  summary: "Close a period, either reversibly (soft) or permanently (hard), or reopen a soft-closed period",
  description:
    "A hard close only extends to today, and soft-closes the period's later days. Numbers dated on hard-closed " +
    "days can't be released or voided, and their sequence can't be deleted.",
  request: {
    prefix: prefixField,
    period: withPurpose(closedPeriodField, "The period to close or reopen, by document date"),
    mode: withPurpose(
      periodModeField,
      "Who can draw afterwards. soft: only administrators; hard: no caller, permanently; open: all callers",
    ),
    reason: reasonField,
    ...authorProperties,
  },
  response: Type.Object({
    message: Type.String(),
    period: Type.String(),
    mode: Type.String({
      description:
        "The resulting mode, which can differ from the request: a future period is only soft-closed, and a " +
        "hard-closed one stays hard",
    }),
    first_day: Type.String(),
    last_day: Type.String(),
  }),
  example: {
    request: { period: "2026-11", mode: "soft", reason: "month-end closing" },
    response: {
      message: "2026-11-01 to 2026-11-30: only administrators can draw numbers for these dates",
      period: "2026-11",
      mode: "soft",
      first_day: "2026-11-01",
      last_day: "2026-11-30",
    },
  },
  handler: async ({ prefix, period, mode, reason }, context) => {
    const { backend, propose } = context;
    await checkNewTenant(prefix, context);
    // Only a year needs a lookup, because it may be a fiscal year, whose days depend on the sequence's settings.
    // With `orShared`, a tenant that doesn't have the sequence yet gets the days from the shared sequence.
    const { days = undefined } = /^[0-9]{4}$/.test(period)
      ? await resolvePeriod(backend, prefix, period, { orShared: true })
      : {};
    const closed = await propose({ kind: "closePeriod", prefix, period, mode, reason, days }, "periodClosed");
    // A hard close reaches only to today (`hardUntil`). The period's later days, which may be all of them, are
    // soft-closed.
    const { firstDay, lastDay, hardUntil = lastDay } = closed;
    const isInFuture = hardUntil < firstDay;
    // A soft close doesn't affect days that are permanently closed.
    const isStillHard = mode === "soft" && (await isAllHard(backend, closed));
    const effective = isStillHard ? "hard" : isInFuture ? "soft" : mode;
    const message = `${firstDay} to ${isInFuture ? lastDay : hardUntil}: ${EFFECTS[effective]}`;
    const later = `. A hard close only extends to today: the remaining days up to ${lastDay} are soft-closed and can be reopened`;
    const [end] = mode === "open" ? [] : await noticeOr([], unfinishedImportsOf(backend, prefix, period));
    const unfinished = end === undefined ? "" : `. The import of a list up to ${end.fullNumber} is unfinished`;
    return {
      message: (hardUntil < lastDay ? message + later : message) + unfinished,
      period,
      mode: effective,
      first_day: firstDay,
      last_day: lastDay,
    };
  },
});

/** Whether a close changed nothing because all its days were already closed permanently. */
async function isAllHard(backend: Backend, { prefix, firstDay, lastDay, changed }: PeriodClosed): Promise<boolean> {
  if (changed) return false;
  const closings = await queryExisting(backend, listClosings, { prefix }, "local");
  return closings.some(
    ({ mode, first, last }) => mode === "hard" && dayText(first) <= firstDay && dayText(last) >= lastDay,
  );
}
