import { type Static, Type } from "typebox";

export const timelineSchema = Type.Object(
  {
    interval_ms: Type.Integer({ description: "The length of each interval in `drawn`" }),
    drawn: Type.Array(Type.Integer(), { description: "How many numbers the callers received in each interval" }),
    killed_ms: Type.Integer({ description: "When the leader was killed, counted from the first draw" }),
    elected_ms: Type.Integer({ description: "When the new leader was known, counted from the first draw" }),
    old_leader_id: Type.Integer(),
    new_leader_id: Type.Integer(),
    handed_over_by: Type.Optional(
      Type.Integer({
        description: "The node that ran the demo, if it was the leader and first handed over to `old_leader_id`",
      }),
    ),
  },
  { description: "The course of a failover. Only present if a leader was killed and another took over" },
);

/** The outcome of a demonstration, in plain words. */
export interface DemoReport {
  readonly name: string;
  readonly steps: readonly string[];
  readonly sequences: readonly number[];
  readonly success: boolean;
  readonly summary: string;
  readonly timeline?: Static<typeof timelineSchema>;
}

export const DEMO_NAMES = {
  basic: "Basic Sequence Generation Demo",
  concurrent: "Concurrent Access Demo",
  gaps: "Gap Management Demo",
  load: "Load Test Demo",
  failover: "Failover Demo",
} as const;

/** Pluralizes: 1 number, 2 numbers. */
export function pluralize(count: number, one: string): string {
  return `${count} ${one}${count === 1 ? "" : "s"}`;
}
