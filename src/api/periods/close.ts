import { Type } from "typebox";
import { plainCommand } from "../endpoint/command-endpoint.js";
import { closedPeriodField, periodModeField, reasonField } from "../schema/fields.js";

const WHAT_IT_MEANS: Readonly<Record<string, string>> = {
  soft: "only administrators draw numbers for documents of these days",
  hard: "documents of these days take no more numbers, for good",
  open: "documents of these days take numbers again",
};

/** Closes the books of a period, or opens them again. */
export const CLOSE_PERIOD = plainCommand({
  rpc: "closePeriod",
  route: "POST /periods/:prefix/close",
  access: "operator",
  tag: "administration",
  summary: "Close a period softly or for good, or open one that was closed softly",
  fields: { period: closedPeriodField, mode: periodModeField, reason: reasonField },
  command: ({ period, mode, reason }, about) => ({ kind: "closePeriod", ...about, period, mode, reason }),
  result: "periodClosed",
  answer: Type.Object({
    message: Type.String(),
    period: Type.String(),
    mode: Type.String(),
    first_day: Type.String(),
    last_day: Type.String(),
  }),
  example: {
    fields: { period: "2026-11", mode: "soft", reason: "month-end closing" },
    answer: {
      message: "2026-11-01 to 2026-11-30: only administrators draw numbers for documents of these days",
      period: "2026-11",
      mode: "soft",
      first_day: "2026-11-01",
      last_day: "2026-11-30",
    },
  },
  answerOf: ({ period, mode, firstDay, lastDay }) => ({
    message: `${firstDay} to ${lastDay}: ${WHAT_IT_MEANS[mode]}`,
    period,
    mode,
    first_day: firstDay,
    last_day: lastDay,
  }),
});
