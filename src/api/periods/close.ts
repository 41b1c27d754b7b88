import { Type } from "typebox";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { closedPeriodField, periodModeField, prefixField, reasonField } from "../schema/fields.js";
import { authorProperties } from "../schema/requests.js";

const WHAT_IT_MEANS: Readonly<Record<string, string>> = {
  soft: "only administrators draw numbers for documents of these days",
  hard: "documents of these days take no more numbers, for good",
  open: "documents of these days take numbers again",
};

/** Closes the books of a period, or opens them again. */
export const CLOSE_PERIOD = defineEndpoint({
  name: "closePeriod",
  rpc: "closePeriod",
  route: "POST /periods/:prefix/close",
  access: "operator",
  tag: "administration",
  summary: "Close a period softly or for good, or open one that was closed softly",
  request: {
    prefix: prefixField,
    period: closedPeriodField,
    mode: periodModeField,
    reason: reasonField,
    ...authorProperties,
  },
  response: Type.Object({
    message: Type.String(),
    period: Type.String(),
    mode: Type.String(),
    first_day: Type.String(),
    last_day: Type.String(),
  }),
  example: {
    request: { period: "2026-11", mode: "soft", reason: "month-end closing" },
    response: {
      message: "2026-11-01 to 2026-11-30: only administrators draw numbers for documents of these days",
      period: "2026-11",
      mode: "soft",
      first_day: "2026-11-01",
      last_day: "2026-11-30",
    },
  },
  handler: async ({ prefix, period, mode, reason }, { propose }) => {
    const closed = await propose({ kind: "closePeriod", prefix, period, mode, reason }, "periodClosed");
    return {
      message: `${closed.firstDay} to ${closed.lastDay}: ${WHAT_IT_MEANS[closed.mode]}`,
      period: closed.period,
      mode: closed.mode,
      first_day: closed.firstDay,
      last_day: closed.lastDay,
    };
  },
});
