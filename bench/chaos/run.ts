import { once } from "node:events";
import { loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { errorText } from "../../src/lib/thrown.js";
import { initialMemberIds } from "../../src/tools/cli/launcher/control.js";
import { LaunchError } from "../../src/tools/cli/launcher/errors.js";
import { Callers, type CallRate, PATIENCE_MS } from "./callers.js";
import { type Rule, type Unchecked, unchecked } from "./checks.js";
import { EventReader, type NumberEvent } from "./events.js";
import { type Call, isChange, type Violation } from "./history.js";
import { type Leadership, LeaderWatch } from "./leaders.js";
import type { MissingCall } from "./lives.js";
import { type Interval, watchOwnStalls } from "./pauses.js";
import type { Progress } from "./progress.js";
import { estimateMs, type FaultKind, hitsAllNodes, type PlannedFault, SHORT_LOG_BYTES, TAIL_MS } from "./schedule.js";
import type { NodeStates } from "./states.js";
import { forAll, type Injector, type Logged, NotInjected, type System } from "./system.js";

/** A fault as it happened. Times are milliseconds on the run's clock. */
export interface InjectedFault {
  /** Its position in the schedule. */
  readonly index: number;
  readonly kind: FaultKind;
  readonly nodes: readonly number[];
  readonly hitsLeader: boolean;
  readonly fromMs: number;
  /** When the fault was in full effect; absent if the run ended before that. */
  readonly injectedMs?: number;
  /** When the fault ended and its nodes served again. */
  readonly toMs: number;
}

/** A fault that was asked for, but didn't happen. */
interface FaultNotRun {
  readonly kind: FaultKind;
  readonly reason: string;
  /** When it was tried; absent if it wasn't. The attempt can disturb callers, for example by restarting a node. */
  readonly triedAtMs?: number;
}

/** What happened to one system. */
export interface Run {
  readonly system: string;
  readonly description: string;
  /** When the run's clock was at 0, in milliseconds since 1970. */
  readonly startedAt: number;
  readonly durationMs: number;
  readonly isInterrupted: boolean;
  readonly pauseMaxMs: number;
  readonly callRate?: CallRate;
  /** When the benchmark's own process didn't run. */
  readonly stalls: readonly Interval[];
  /** The machine's load average over the run's last minute. */
  readonly load: number;
  readonly calls: readonly Call[];
  readonly faults: readonly InjectedFault[];
  readonly notRun: readonly FaultNotRun[];
  /** The kinds of call that the callers didn't make. */
  readonly missingCalls: readonly MissingCall[];
  readonly events: readonly NumberEvent[];
  readonly states: readonly NodeStates[];
  /** The snapshots that nodes installed; absent if that isn't known. */
  readonly snapshots?: readonly { readonly node: number; readonly atMs: number }[];
  /** The members of a running cluster whose addresses weren't given. */
  readonly unasked: readonly number[];
  readonly unchecked: Unchecked;
  readonly leaders: readonly Leadership[];
  /** Failures that the history doesn't show, such as a node that crashed or never came back. */
  readonly violations: readonly Violation[];
}

export interface RunOptions {
  readonly nodes: number;
  readonly clients: number;
  readonly rate: number;
  /** The number of draws in a burst. */
  readonly burst: number;
  /** The kinds of fault that were asked for. */
  readonly faults: readonly FaultKind[];
  /** If it is empty, the callers run for `seconds` while the user injects faults. */
  readonly schedule: readonly PlannedFault[];
  readonly seconds: number;
  /** Absent for PAUSE_MAX_MS. */
  readonly pauseMaxMs: number | undefined;
  /** Ends the run at once. A fault may then still be in effect. */
  readonly interruption: AbortSignal;
  /**
   * An earlier run. This run starts each fault no sooner than that one did, so that both fit on the same time axis.
   */
  readonly pace: Run | undefined;
  /** The calls that any of the compared systems lacks. All of them do without these, so that they get the same load. */
  readonly missingCalls: readonly MissingCall[];
  readonly progress: Progress;
}

const WARM_UP_MS = 2000;
/** Many election timeouts, so that a busy machine doesn't fail a run. */
export const PAUSE_MAX_MS = 30_000;
const POLL_MS = 20;
const ALARM_POLL_MS = 5000;
/** Nodes compare their states within a second of each entry. */
const COMPARISON_MS = 1000;

export function describeFault({ kind, nodes, hitsLeader }: Omit<InjectedFault, "index" | "fromMs" | "toMs">): string {
  if (hitsAllNodes(kind)) return kind;
  const role = hitsLeader ? "leader" : "follower";
  if (kind === "overlap")
    return `overlap of a partition of node ${nodes[0]} (${role}) and a restart of node ${nodes[1]}`;
  return `${kind} of node ${nodes.join(" and ")} (${role})`;
}

/** Turns a fault's roles into nodes. */
export function aim({ kind, roles }: PlannedFault, nodes: readonly number[], leader: number) {
  const byRole = [leader, ...nodes.filter((node) => node !== leader)];
  return { kind, nodes: roles.map((role) => byRole[role] as number), hitsLeader: roles.includes(0) };
}

function burstOf(callers: Callers, size: number): Injector {
  return async () => {
    await callers.burst(size);
    return async () => {};
  };
}

/** @param cutOff the system's own part of the fault */
function lagOf(cutOff: Injector, callers: Callers, all: readonly number[]): Injector {
  return async (nodes, fault) => {
    const reconnect = await cutOff(nodes, fault);
    await callers.fillLog(
      SHORT_LOG_BYTES,
      all.filter((node) => !nodes.includes(node)),
    );
    return async () => {
      await reconnect();
      await forAll(nodes, (node) => callers.catchUp(node));
    };
  };
}

/** One system's run, from the first call to the final checks. */
class Runner {
  readonly #system: System;
  readonly #options: RunOptions;
  readonly #nodes: readonly number[];
  readonly #origin = performance.now() + WARM_UP_MS;
  readonly #now = () => performance.now() - this.#origin;
  readonly #leaders: LeaderWatch;
  readonly #callers: Callers;
  readonly #injectors: System["injectors"];
  readonly #reader = new EventReader();
  readonly #stalls = watchOwnStalls(this.#now);
  readonly #faults: { -readonly [Field in keyof InjectedFault]: InjectedFault[Field] }[] = [];
  /** The faults that were tried in vain, by their position in the schedule. */
  readonly #notInjected = new Map<number, FaultNotRun>();
  readonly #violations: Violation[] = [];
  /** The checks that the run has yet to complete. */
  readonly #open = new Set<Rule>([
    "majority serves",
    "recovery",
    "power cut",
    "old documents",
    "changes hold",
    "events",
  ]);
  readonly #states: NodeStates[] = [];
  #durationMs: number | undefined;
  #isOver = false;

  constructor(system: System, options: RunOptions) {
    const nodes = initialMemberIds(options.nodes);
    this.#system = system;
    this.#options = options;
    this.#nodes = nodes;
    this.#leaders = new LeaderWatch(system, nodes, this.#now);
    const missing = options.missingCalls.map(({ call }) => call);
    const callers = new Callers(system, {
      ...options,
      nodes,
      missing,
      now: this.#now,
      leader: () => this.#leaders.latest,
    });
    const { lag } = system.injectors;
    this.#callers = callers;
    this.#injectors = {
      ...system.injectors,
      burst: burstOf(callers, options.burst),
      ...(lag && { lag: lagOf(lag, callers, nodes) }),
    };
  }

  async run(): Promise<void> {
    const { schedule, seconds, pace, progress } = this.#options;
    await this.#warmUp();
    if (schedule.length === 0) {
      progress.note(`the callers run for ${seconds} s: inject your faults now, and end them before then`);
      progress.expectEnd(this.#now() + seconds * 1000);
      await sleep(seconds * 1000);
    }
    await this.#injectAll();
    await this.#sleepUntil(Math.max(this.#now() + TAIL_MS, pace?.durationMs ?? 0));
    this.#durationMs = Math.round(this.#now());
    await this.#callers.stop();
    if (!this.#violations.some(({ rule }) => rule === "recovery")) await this.#untilAlarm(this.#checkAfterFaults());
  }

  stop(): void {
    this.#isOver = true;
    this.#durationMs ??= Math.max(0, Math.round(this.#now()));
    this.#options.progress.stop();
    this.#callers.close();
    this.#reader.stop();
    this.#stalls.stop();
    void this.#leaders.stop();
  }

  async result(): Promise<Run> {
    const system = this.#system;
    const durationMs = this.#durationMs ?? 0;
    const startedAt = Math.round(performance.timeOrigin + this.#origin);
    const run = {
      system: system.name,
      description: system.description,
      startedAt,
      durationMs,
      isInterrupted: this.#options.interruption.aborted,
      load: loadavg()[0] ?? 0,
      pauseMaxMs: this.#options.pauseMaxMs ?? PAUSE_MAX_MS,
      callRate: this.#callers.rate,
      stalls: this.#stalls.stalls.filter(({ fromMs, toMs }) => toMs > 0 && fromMs < durationMs),
      calls: this.#callers.calls,
      missingCalls: this.#options.missingCalls,
      events: this.#reader.events,
      states: [...this.#states],
      unasked: system.members?.unasked() ?? [],
      faults: this.#faults.map((fault) => ({ ...fault, toMs: Math.min(fault.toMs, durationMs) })),
      notRun: this.#notRun(),
      leaders: this.#leaders.terms.map((term) => ({ ...term, node: this.#idOf(term.node) })),
      unchecked: this.#unchecked(),
    };
    // Copied before any wait, because the steps that `stop` abandoned are about to fail.
    const own = [...this.#violations, ...this.#reader.failures];
    const crashes = (await system.crashes()).map((message) => ({ rule: "no exit", message, calls: [] }));
    const timeOf = ({ loggedAt = startedAt }: Logged) => loggedAt - startedAt;
    const alarms = (await system.alarms()).map(({ loggedAt, ...alarm }) =>
      loggedAt === undefined ? alarm : { ...alarm, atMs: timeOf({ loggedAt }) },
    );
    const snapshots = (await system.snapshots?.())?.map((logged) => ({ node: logged.node, atMs: timeOf(logged) }));
    return { ...run, ...(snapshots && { snapshots }), violations: [...alarms, ...own, ...crashes] };
  }

  #idOf(node: number): number {
    return this.#system.members?.idOf(node) ?? node;
  }

  async #warmUp(): Promise<void> {
    const { name, followEvents } = this.#system;
    const [refused] = await this.#callers.probe();
    if (refused !== undefined) throw new LaunchError(`${name} fails before any fault: ${JSON.stringify(refused)}`);
    if (followEvents !== undefined) this.#reader.start(followEvents, Object.values(this.#callers.sequences));
    await this.#callers.sendLists();
    this.#callers.start();
    this.#options.progress.follow(name, this.#callers.calls, this.#now);
    await this.#sleepUntil(0);
  }

  /** Stops at the first failure. Each further fault could take minutes, and would bury the evidence. */
  async #injectAll(): Promise<void> {
    const { schedule, pace, progress } = this.#options;
    for (const [index, planned] of schedule.entries()) {
      const inject = this.#injectors[planned.kind];
      if (inject === undefined) continue;
      progress.expectEnd(Math.max(this.#now() + estimateMs(schedule.slice(index)), pace?.durationMs ?? 0));
      const pacedMs = pace?.faults.find((one) => one.index === index)?.fromMs ?? 0;
      await this.#sleepUntil(Math.max(this.#now() + planned.afterMs, pacedMs));
      if ((await this.#system.alarms()).length > 0 || this.#isOver) return;
      try {
        await this.#inject(index, planned, inject);
      } catch (error) {
        this.#fail("recovery", `the run ended early, at ${planned.kind}: ${errorText(error)}`);
      }
      if (this.#violations.length > 0) return;
    }
    this.#open.delete("majority serves");
  }

  async #inject(index: number, planned: PlannedFault, inject: Injector): Promise<void> {
    const { progress, pauseMaxMs = 0 } = this.#options;
    const aimed = aim(planned, this.#nodes, await this.#leaders.current());
    const fault = { index, ...aimed, fromMs: Math.round(this.#now()), toMs: Number.POSITIVE_INFINITY };
    this.#faults.push(fault);
    progress.beginFault(describeFault(fault));
    const heal = await inject(fault.nodes, planned).catch((error: unknown) => this.#withdraw(fault, error));
    if (heal === undefined) return;
    Object.assign(fault, { injectedMs: Math.round(this.#now()) });
    if (planned.kind !== "burst") await sleep(planned.durationMs);
    // Only a call that starts now proves anything. An earlier one may have been committed before the fault took effect.
    const sinceMs = this.#now();
    const limitMs = Math.max(PAUSE_MAX_MS, pauseMaxMs);
    if (!hitsAllNodes(fault.kind) && !(await this.#waitFor(() => this.#callers.wasServedSince(sinceMs), limitMs)))
      this.#fail("majority serves", `no number was issued for ${limitMs / 1000} s during ${describeFault(fault)}`);
    if (!(await this.#untilAlarm(heal()))) throw new Error("a node reported that its data may be wrong");
    fault.toMs = Math.round(this.#now());
    progress.endFault();
  }

  /** Takes back a fault that didn't happen, and waits until all nodes serve. Rethrows an error without an excuse. */
  async #withdraw({ index, kind, fromMs }: InjectedFault, error: unknown): Promise<undefined> {
    if (!(error instanceof NotInjected) || this.#isOver) throw error;
    const { progress } = this.#options;
    const reason = error.excuse ?? "it couldn't be injected";
    this.#faults.pop();
    this.#notInjected.set(index, { kind, reason, triedAtMs: fromMs });
    progress.endFault();
    progress.note(`${kind} didn't run: ${reason}`);
    if (error.excuse === undefined) throw error;
    await forAll(this.#nodes, (node) => this.#callers.catchUp(node));
    return undefined;
  }

  async #checkAfterFaults(): Promise<void> {
    const callers = this.#callers;
    const unserved = await callers.probe();
    if (unserved.length > 0) return this.#fail("recovery", "the cluster doesn't serve after the last fault", unserved);
    this.#open.delete("recovery");
    if (this.#faults.some(({ kind }) => kind === "power-cut")) this.#open.delete("power cut");
    if (!(await this.#readStates())) return;
    const unanswered = await callers.resendOld();
    if (unanswered.length > 0) return this.#fail("recovery", "a node doesn't serve old documents", unanswered);
    this.#open.delete("old documents");
    await sleep(COMPARISON_MS);
    if (this.#system.followEvents === undefined || this.#reader.failures.length > 0) return;
    if (await this.#waitFor(() => this.#reader.hasReached(callers.calls), PATIENCE_MS)) this.#open.delete("events");
    else this.#fail("recovery", `the reader of events didn't get the last draws within ${PATIENCE_MS / 1000} s`);
  }

  /** @returns whether every node served them */
  async #readStates(): Promise<boolean> {
    const { readStates } = this.#system;
    const sequence = this.#callers.sequences.reserve;
    if (readStates === undefined || !this.#callers.calls.some(isChange)) return true;
    const start_us = Math.floor(this.#now() * 1000);
    const read = async (node: number) => {
      try {
        return [{ node: this.#idOf(node), sequence, start_us, ranges: await readStates(node, sequence) }];
      } catch (error) {
        this.#fail("recovery", `node ${this.#idOf(node)} doesn't list the states of its numbers: ${errorText(error)}`);
        return [];
      }
    };
    this.#states.push(...(await Promise.all(this.#nodes.map(read))).flat());
    return this.#states.length === this.#nodes.length && this.#open.delete("changes hold");
  }

  /** A node with wrong data never serves again, so waiting for it is pointless. @returns whether the work finished */
  async #untilAlarm(work: Promise<unknown>): Promise<boolean> {
    const finished = work.then(() => true);
    while (!(await Promise.race([finished, sleep(ALARM_POLL_MS, false, { ref: false })]))) {
      if ((await this.#system.alarms()).length > 0) return false;
    }
    return true;
  }

  /** Counts polls instead of reading the clock, so that a stall of this process doesn't use up the limit. */
  async #waitFor(holds: () => boolean, limitMs: number): Promise<boolean> {
    for (let polls = 0; polls * POLL_MS < limitMs && !holds() && !this.#isOver; polls++) await sleep(POLL_MS);
    return holds();
  }

  #sleepUntil(timeMs: number): Promise<void> {
    return sleep(Math.max(0, timeMs - this.#now()));
  }

  #fail(rule: Rule, message: string, calls: readonly Call[] = []): void {
    this.#violations.push({ rule, message, calls });
  }

  #notRun(): Run["notRun"] {
    const { faults, schedule, seconds } = this.#options;
    const unplanned = faults.filter((kind) => !schedule.some((planned) => planned.kind === kind));
    const whySkipped = (kind: FaultKind) =>
      kind in this.#injectors ? "the run ended early" : `not possible with ${this.#system.name}`;
    return [
      ...unplanned.map((kind) => ({ kind, reason: `--seconds ${seconds} is too short` })),
      ...schedule.flatMap(({ kind }, index) => {
        if (this.#faults.some((fault) => fault.index === index)) return [];
        return this.#notInjected.get(index) ?? { kind, reason: whySkipped(kind) };
      }),
    ];
  }

  #unchecked(): Unchecked {
    const hasPowerCut = this.#options.schedule.some(({ kind }) => kind === "power-cut");
    const leftOut = {
      ...(!hasPowerCut && { "power cut": "the schedule has none" }),
      ...(!this.#callers.calls.some(isChange) && { "changes hold": "the callers changed no number" }),
      ...this.#system.leftOut,
    };
    return {
      ...unchecked([...this.#open], "undecided", "the run ended early"),
      ...Object.fromEntries(Object.entries(leftOut).map(([rule, reason]) => [rule, { result: "left out", reason }])),
    };
  }
}

/** Runs the schedule against a started system while callers use it. */
export async function runSchedule(system: System, options: RunOptions): Promise<Run> {
  const runner = new Runner(system, options);
  try {
    await Promise.race([runner.run(), once(options.interruption, "abort")]);
  } finally {
    runner.stop();
  }
  return runner.result();
}
