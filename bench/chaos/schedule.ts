import { seeded } from "../lib/random.js";

export const SLOW_LINK_MS = 40;
export const SLOW_DISK_MS = 100;
export const CLOCK_OFFSET_MS = 60_000;
/** The nodes' LOG_BYTES_MAX in a run with `lag`. It is the lowest that they accept, and outlasts the other faults. */
export const SHORT_LOG_BYTES = 1_048_576;

/** Each kind of fault, as the help and the page describe it. */
export const FAULTS = {
  kill: "SIGKILL, then a restart",
  pause: "SIGSTOP, then SIGCONT",
  term: "SIGTERM, then a restart",
  "kill-all": "SIGKILL for all nodes at once, then a restart",
  "power-cut": "like kill-all, but the nodes also lose all that they hadn't synced",
  partition: "nothing passes between a minority and the majority",
  cut: "a partition that resets connections",
  "one-way": "a minority can only send, or only receive",
  pair: "nothing passes between two nodes, but both reach the others",
  slow: `a minority's links delay data by ${SLOW_LINK_MS} ms`,
  "slow-disk": `each synced write takes ${SLOW_DISK_MS} ms longer`,
  clock: `the clock is ${CLOCK_OFFSET_MS / 1000} s ahead or behind`,
  lag: "a minority is cut off until the log is truncated, and then needs a snapshot",
  overlap: "a partition of one node, and a kill and restart of another during the election",
  member: "a member is removed, then joins again without its data",
  burst: "many more callers draw at once, and retry until each has its number",
} as const;
export type FaultKind = keyof typeof FAULTS;
export const FAULT_KINDS = Object.keys(FAULTS) as readonly FaultKind[];

export const TARGETS = ["leader", "follower", "any"] as const;
export type Target = (typeof TARGETS)[number];

/** A fault names roles instead of nodes, because a seed can't decide who wins an election. */
export interface PlannedFault {
  readonly kind: FaultKind;
  /** The quiet time between the previous fault's recovery and this fault. */
  readonly afterMs: number;
  readonly durationMs: number;
  /**
   * The affected nodes: 0 is the leader, and n the nth follower by id. Always a minority, except for `pair`,
   * `overlap` and the faults that hit all nodes.
   */
  readonly roles: readonly number[];
  /** The direction of a one-way link or of a wrong clock. */
  readonly sign: 1 | -1;
}

export interface ScheduleOptions {
  readonly seed: number;
  readonly nodes: number;
  readonly faults: readonly FaultKind[];
  readonly target: Target;
}

/** The quiet time at the end of a run, in which the last fault's pause ends. */
export const TAIL_MS = 1500;
const RESTART_ESTIMATE_MS = 1200;
const RESTARTING: readonly FaultKind[] = ["kill", "term", "kill-all", "power-cut", "member"];
/** These faults take about this long to come into full effect. */
const SETUP_ESTIMATE_MS = 2000;
const GRADUAL: readonly FaultKind[] = ["lag", "overlap"];

/** Faults that can be short, because they don't have to outlast an election timeout to have an effect. */
const BRIEF: readonly FaultKind[] = ["kill-all", "power-cut", "overlap", "member", "burst"];

export function stopsAllNodes(kind: FaultKind): boolean {
  return kind === "kill-all" || kind === "power-cut";
}

export function hitsAllNodes(kind: FaultKind): boolean {
  return stopsAllNodes(kind) || kind === "burst";
}

function planFault(kind: FaultKind, hitsLeader: boolean, nodes: number, random: () => number): PlannedFault {
  const below = (limit: number) => Math.floor(random() * limit);
  const first = hitsLeader ? 0 : 1 + below(nodes - 1);
  const isPair = kind === "pair" || kind === "overlap" || (nodes === 5 && kind !== "member" && random() < 0.5);
  const minority = isPair ? [first, (first % (nodes - 1)) + 1] : [first];
  return {
    kind,
    afterMs: 1200 + below(600),
    // Longer than the 1 to 2 s that etcd waits before an election.
    durationMs: BRIEF.includes(kind) ? 300 + below(400) : 2400 + below(800),
    roles: hitsAllNodes(kind) ? Array.from({ length: nodes }, (_, role) => role) : minority,
    sign: random() < 0.5 ? 1 : -1,
  };
}

/** An endless schedule. Each round has every kind once, in random order. */
export function* plannedFaults({ seed, nodes, faults, target }: ScheduleOptions): Generator<PlannedFault, never> {
  const random = seeded(seed);
  for (let round = 0; ; round++) {
    const deck = [...faults];
    while (deck.length > 0) {
      const kind = deck.splice(Math.floor(random() * deck.length), 1)[0] as FaultKind;
      // The first of these are the leader's, so that every seed tests a failover, an isolated leader and a restart
      // during an election.
      const prefersLeader = random() < 2 / 3 || (round === 0 && ["kill", "partition", "overlap"].includes(kind));
      yield planFault(kind, target === "any" ? prefersLeader : target === "leader", nodes, random);
    }
  }
}

/** A fault of `--schedule`. The seed decides what it leaves open. */
export interface GivenFault {
  readonly kind: FaultKind;
  readonly target: Target;
  readonly durationMs: number | undefined;
}

export function planGiven(given: readonly GivenFault[], seed: number, nodes: number): PlannedFault[] {
  const random = seeded(seed);
  return given.map(({ kind, target, durationMs }) => {
    const fault = planFault(kind, target === "any" ? random() < 2 / 3 : target === "leader", nodes, random);
    return { ...fault, durationMs: durationMs ?? fault.durationMs };
  });
}

/** How long these faults take, with their quiet times, if nodes restart at the usual speed. */
export function estimateMs(faults: readonly PlannedFault[]): number {
  return faults.reduce(
    (sum, { kind, afterMs, durationMs }) =>
      sum +
      afterMs +
      durationMs +
      (RESTARTING.includes(kind) ? RESTART_ESTIMATE_MS : 0) +
      (GRADUAL.includes(kind) ? SETUP_ESTIMATE_MS : 0),
    TAIL_MS,
  );
}

/** The faults that fit into this many seconds, and at least one. */
export function planSchedule(options: ScheduleOptions, seconds: number): PlannedFault[] {
  const planned = plannedFaults(options);
  const schedule = [planned.next().value];
  for (const fault of planned) {
    if (estimateMs([...schedule, fault]) > seconds * 1000) break;
    schedule.push(fault);
  }
  return schedule;
}
