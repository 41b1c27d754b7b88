import { Type } from "typebox";
import { instantText } from "../../../lib/time.js";
import type { ClockSetBack } from "../../../sequence/public/requests.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { reasonField } from "../schema/fields.js";
import { authorProperties } from "../schema/requests.js";
import { instant } from "../schema/responses.js";

export const SET_CLOCK_BACK = defineEndpoint({
  name: "setClockBack",
  route: "POST /cluster/clock",
  access: "administrator",
  tag: "administration",
  summary: "Set the cluster's clock back to the current time, after the clocks of all nodes ran fast",
  request: { reason: reasonField, ...authorProperties },
  response: Type.Object({ message: Type.String(), previous_time: instant, time: instant }),
  example: {
    request: { reason: "all clocks were a year ahead" },
    response: {
      message: "the cluster's clock was set back from 2027-11-20T08:00:00.000Z to 2026-11-20T08:01:30.000Z",
      previous_time: "2027-11-20T08:00:00.000Z",
      time: "2026-11-20T08:01:30.000Z",
    },
  },
  handler: async ({ reason }, { propose }) => {
    const done = await propose({ kind: "setClockBack", reason }, "clockSetBack");
    return { message: describeChange(done), previous_time: instantText(done.from), time: instantText(done.to) };
  },
});

function describeChange({ from, to }: ClockSetBack): string {
  if (from === to) return `the cluster's clock is not ahead of the leader's: it stays at ${instantText(to)}`;
  return `the cluster's clock was set back from ${instantText(from)} to ${instantText(to)}`;
}
