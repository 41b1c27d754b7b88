import { Batch } from "../../../../src/generated/folio/log/v1/log.js";
import { DAY_MS, HOUR_MS } from "../../../../src/lib/time.js";
import { majority } from "../../../../src/raft/core/quorum.js";
import type { RaftCore } from "../../../../src/raft/core/raft.js";
import { Random } from "../../../simulation/engine/random.js";
import { type Answer, VirtualCluster, type VirtualNode } from "./virtual-cluster.js";

// Random histories of a cluster in which one voter's clock is wrong. Every timestamp is checked when the leader proposes
// its entry, whether or not it commits, and draws must resume after every step.

const YEAR_MS = 365 * DAY_MS;
const STEPS = 12;
/** How long a suspended machine and its clock stand still. The log stands still too, so it can't expose that clock. */
const SUSPENDED_MS = 70_000;
const OFFSETS_MS = [HOUR_MS, -HOUR_MS, YEAR_MS, -YEAR_MS, -SUSPENDED_MS];
/** How early a correct timestamp may be, because a peer's clock arrives with a delay. */
const DELAY_MAX_MS = 1000;
/** Two nodes know each other's clocks once both have run undisturbed for this long. */
const ACQUAINTED_MS = 1500;
/** Enough for several elections and failed handovers, and for a node that only campaigns as a last resort. */
const RESUME_MS = 20_000;

export interface ClockHistory {
  readonly seed: number;
  readonly voters: number;
  readonly offsetMs: number;
  /** Whether a voter with a correct clock doesn't campaign. */
  readonly hasAbstainer: boolean;
}

export interface ClockOutcome {
  /** The first violation, with the steps before it. */
  readonly failure: string | undefined;
  /** The entries that the voter with the wrong clock stamped, and those that were dated early as documented. */
  readonly stampedByWrong: number;
  readonly datedEarly: number;
}

/** Every combination of size, clock error and abstention, each with its own seed from `firstSeed` on. */
export function clockHistories(firstSeed: number): readonly ClockHistory[] {
  return [2, 3, 5]
    .flatMap((voters) => OFFSETS_MS.map((offsetMs) => ({ voters, offsetMs })))
    .flatMap((shape) => [false, true].map((hasAbstainer) => ({ ...shape, hasAbstainer })))
    .map((shape, place) => ({ ...shape, seed: firstSeed + place }));
}

export function playClockHistory(history: ClockHistory): Promise<ClockOutcome> {
  return new ClockRun(history).play();
}

class ClockRun {
  readonly #history: ClockHistory;
  readonly #cluster: VirtualCluster;
  readonly #random: Random;
  readonly #wrong: VirtualNode;
  readonly #abstainer: VirtualNode | undefined;
  readonly #steps: string[] = [];
  readonly #watched = new WeakSet<RaftCore>();
  /** Since when each node has run undisturbed. */
  readonly #steadySince = new Map<VirtualNode, number>();
  /** The nodes that saw a majority agree with their clocks, and have neither restarted nor skipped time since. */
  readonly #confirmed = new Set<VirtualNode>();
  /** The time that all clocks have skipped while the log was idle. */
  #skippedMs = 0;
  #errorMs = 0;
  /** Until then, the samples of a peer's clock may be as old as a pause or a skip. */
  #staleUntil = 0;
  #failure: string | undefined;
  #stampedByWrong = 0;
  #datedEarly = 0;

  constructor(history: ClockHistory) {
    const { seed, voters, hasAbstainer } = history;
    this.#history = history;
    this.#cluster = new VirtualCluster(voters, seed);
    this.#random = new Random(seed, "clock");
    const { nodes } = this.#cluster;
    this.#wrong = this.#random.pick(nodes);
    this.#abstainer = hasAbstainer ? this.#random.pick(nodes.filter((node) => node !== this.#wrong)) : undefined;
  }

  async play(): Promise<ClockOutcome> {
    await this.#begin();
    const frequent = [this.#kill, this.#handOver];
    const steps = [...frequent, ...frequent, this.#restart, this.#restartAll, this.#pause, this.#idle, this.#setClock];
    if (this.#history.offsetMs === -SUSPENDED_MS) steps.push(this.#suspendFollower, this.#suspendFollower);
    for (let step = 0; step < STEPS && this.#failure === undefined; step++) {
      await this.#random.pick(steps).call(this);
      this.#drawsResume();
      if (this.#random.chance(0.5)) this.#pass(3000);
    }
    return { failure: this.#failure, stampedByWrong: this.#stampedByWrong, datedEarly: this.#datedEarly };
  }

  async #begin(): Promise<void> {
    const cluster = this.#cluster;
    // Slow disks and links keep a node a candidate for long enough that its periodic checks run meanwhile.
    cluster.setLatency(this.#random.pick([0.2, 5, 20]));
    for (const node of cluster.nodes) node.syncMs = this.#random.pick([0.5, 10, 30]);
    if (this.#random.chance(0.7)) this.#setClock();
    if (cluster.nodes.length === 2) this.#muteAbstainer();
    for (const node of cluster.nodes) await this.#start(node);
    this.#drawsResume();
    if (cluster.nodes.length > 2) this.#outvoteAbstainer();
    if (this.#errorMs === 0) this.#setClock();
  }

  /** Two voters can't outvote a wrong state, so this one's campaigns are dropped instead. */
  #muteAbstainer(): void {
    const id = this.#abstainer?.id;
    this.#cluster.network.filter = (from, to, messages) =>
      messages.filter(({ type }) => !(from === id && type === "voteRequest") && !(to === id && type === "timeoutNow"));
  }

  /** Gives the node a wrong state, so that it only leads as a last resort. */
  #outvoteAbstainer(): void {
    const { machine, replica } = this.#abstainer ?? {};
    if (machine === undefined) return;
    machine.miscounts = true;
    const isOut = () => replica?.view().reason.includes("differs from the majority's") === true;
    if (!this.#drawUntil(isOut, RESUME_MS)) this.#fail("the node with the wrong state wasn't outvoted");
    machine.miscounts = false;
    this.#pass(2000);
  }

  get #running(): readonly VirtualNode[] {
    return this.#cluster.nodes.filter(({ replica }) => replica !== undefined);
  }

  get #leader(): VirtualNode | undefined {
    return this.#running.find(({ replica }) => replica?.isLeader);
  }

  async #start(node: VirtualNode): Promise<void> {
    this.#steadySince.set(node, this.#cluster.time.nowMs);
    this.#confirmed.delete(node);
    await node.start();
  }

  /** Starts random nodes until a majority runs. */
  async #startMajority(): Promise<void> {
    const { nodes } = this.#cluster;
    while (2 * this.#running.length <= nodes.length) {
      const node = this.#random.pick(nodes.filter(({ replica }) => replica === undefined));
      this.#steps.push(`start ${node.id}`);
      await this.#start(node);
    }
  }

  async #kill(): Promise<void> {
    const node = (this.#random.chance(0.6) ? this.#leader : undefined) ?? this.#random.pick(this.#running);
    this.#steps.push(`kill ${node.id}`);
    await node.crash("durable");
    this.#drawUntil(() => false, this.#random.pick([0, 200, 1000]));
    await this.#startMajority();
  }

  /** Starts the nodes that are down, or else restarts the leader. */
  async #restart(): Promise<void> {
    if (this.#running.length === this.#cluster.nodes.length) await this.#leader?.crash("durable");
    for (const node of this.#cluster.nodes.filter(({ replica }) => replica === undefined)) {
      this.#steps.push(`restart ${node.id}`);
      await this.#start(node);
    }
  }

  async #restartAll(): Promise<void> {
    this.#steps.push("kill all");
    for (const node of this.#running) await node.crash("durable");
    await this.#startMajority();
  }

  #handOver(): void {
    const target = this.#random.chance(0.25)
      ? undefined
      : this.#random.pick([this.#wrong, this.#random.pick(this.#running)]);
    this.#steps.push(`hand over to ${target?.id ?? "any"}`);
    this.#leader?.replica?.transferLeadership(target?.id);
    this.#drawUntil(() => false, 300);
  }

  /** Stalls the leader for longer than it keeps samples of the other clocks. */
  #pause(): void {
    const node = this.#leader;
    if (node === undefined) return;
    this.#steps.push(`pause ${node.id}`);
    node.propose("waits for the pause to end");
    node.time.pause();
    this.#pass(4000);
    this.#staleUntil = this.#cluster.time.nowMs + ACQUAINTED_MS;
    this.#steadySince.set(node, this.#cluster.time.nowMs);
    node.time.resume();
  }

  /** While all clocks agree and the majority needs it, a follower's machine is suspended. Its clock wakes up slow. */
  async #suspendFollower(): Promise<void> {
    const follower = this.#wrong;
    this.#steps.push(`suspend ${follower.id}`);
    this.#errorMs = 0;
    this.#showTime();
    if (follower.replica === undefined) await this.#start(follower);
    this.#pass(3000);
    if (this.#leader === follower) follower.replica?.transferLeadership();
    this.#pass(3000);
    const others = this.#running.filter((node) => node !== follower);
    for (const node of others) this.#confirmed.add(node);
    const spare = this.#running.length - majority(this.#cluster.nodes.length);
    for (const node of others.filter((other) => other !== this.#leader).slice(0, spare)) await node.crash("durable");
    follower.time.pause();
    this.#pass(SUSPENDED_MS);
    this.#errorMs = -SUSPENDED_MS;
    this.#showTime();
    this.#steadySince.set(follower, this.#cluster.time.nowMs);
    follower.time.resume();
    this.#drawUntil(() => false, 5000);
  }

  /** No draws for so long that even the slow clock passes the log. All clocks skip that time. */
  #idle(): void {
    this.#steps.push("idle");
    this.#pass(500);
    this.#confirmed.clear();
    this.#skippedMs += 2 * Math.abs(this.#history.offsetMs);
    this.#staleUntil = this.#cluster.time.nowMs + ACQUAINTED_MS;
    this.#showTime();
    this.#pass(3000);
  }

  /** Makes the clock wrong, or sometimes corrects it. */
  #setClock(): void {
    this.#errorMs = this.#errorMs !== 0 && this.#random.chance(0.5) ? 0 : this.#history.offsetMs;
    this.#steps.push(`clock ${this.#wrong.id} is off by ${this.#errorMs / 1000} s`);
    this.#showTime();
  }

  #showTime(): void {
    for (const node of this.#cluster.nodes) {
      node.time.wallOffsetMs = this.#skippedMs + (node === this.#wrong ? this.#errorMs : 0);
    }
  }

  #drawsResume(): void {
    const hasSucceeded = (answers: readonly Answer[]) => answers.some(({ result }) => result !== undefined);
    if (!this.#drawUntil(hasSucceeded, RESUME_MS)) this.#fail(`no draw succeeded:\n${this.#cluster.describe()}`);
  }

  /** Draws at every running node every 50 ms. Returns whether the condition came to hold within the limit. */
  #drawUntil(holds: (answers: readonly Answer[]) => boolean, limitMs: number): boolean {
    const answers: Answer[] = [];
    for (let passed = 0; passed < limitMs; passed += 50) {
      answers.push(...this.#running.map((node) => node.propose("draw")));
      this.#pass(50);
      if (holds(answers)) return true;
    }
    return false;
  }

  #pass(ms: number): void {
    const { time, nodes } = this.#cluster;
    const endMs = time.nowMs + ms;
    while (time.nextAtMs <= endMs) {
      for (const node of nodes) this.#watchProposals(node);
      time.step();
    }
    time.advanceTo(endMs);
  }

  #watchProposals(node: VirtualNode): void {
    const core = node.replica?.core;
    if (core === undefined || this.#watched.has(core)) return;
    this.#watched.add(core);
    const propose = core.propose.bind(core);
    core.propose = (payloads, ...rest) => {
      for (const payload of payloads) this.#checkStamp(node, Batch.decode(payload).time);
      return propose(payloads, ...rest);
    };
  }

  #checkStamp(leader: VirtualNode, stamp: number): void {
    const { nowMs } = this.#cluster.time;
    const aheadMs = stamp - (leader.time.wall() - leader.time.wallOffsetMs + this.#skippedMs);
    if (leader === this.#wrong && this.#errorMs !== 0) this.#stampedByWrong++;
    // The simulated clocks round down to whole milliseconds.
    if (aheadMs > 1) this.#fail(`node ${leader.id} stamped ${aheadMs} ms in the future`);
    if (aheadMs >= -DELAY_MAX_MS || nowMs < this.#staleUntil) return;
    const isSteady = (node: VirtualNode) => nowMs - (this.#steadySince.get(node) ?? nowMs) >= ACQUAINTED_MS;
    const clocks = isSteady(leader) ? this.#running.filter(isSteady).length : 1;
    if (this.#confirmed.has(leader)) this.#fail(`node ${leader.id} stamped ${-aheadMs} ms before its unmoved clock`);
    else if (clocks < 3 && this.#history.offsetMs < 0) this.#datedEarly++;
    else this.#fail(`node ${leader.id} stamped ${-aheadMs} ms in the past, with ${clocks} clocks in reach`);
  }

  #fail(violation: string): void {
    this.#failure ??= `${JSON.stringify(this.#history)}: ${this.#steps.join(", ")}: ${violation}`;
  }
}
