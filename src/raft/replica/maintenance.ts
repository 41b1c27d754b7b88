import type { RaftCore } from "../core/raft.js";
import type { Consistency } from "./consistency/rows-digest.js";
import type { ClockAhead } from "./leadership/clock-ahead.js";
import type { DiskGuard } from "./leadership/disk-guard.js";
import type { SkewGuard } from "./leadership/skew-guard.js";
import type { MemberChanges } from "./membership/member-changes.js";
import type { Membership } from "./membership/membership.js";
import type { Clock } from "./ports.js";
import type { RepeatingTimer } from "./repeating-timer.js";
import type { Proposals } from "./requests/proposals.js";
import type { Reads } from "./requests/reads.js";
import type { SnapshotFetcher } from "./snapshots/fetcher.js";
import type { SnapshotServer } from "./snapshots/server.js";
import type { DiskStall } from "./status/disk-stall.js";
import type { StatusExchange } from "./status/exchange.js";
import type { NodeStatus } from "./status/node-status.js";

/** The periodic work: deadlines, retries, clock checks and status reports. */
export class Maintenance {
  readonly #parts: MaintenanceParts;

  constructor(parts: MaintenanceParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#parts.timer.start();
  }

  run(): void {
    const { clock, membership, proposals, reads, skew, disk, statuses, nodeStatus, wake } = this.#parts;
    const { serving, fetching, changes, time, timer, stall } = this.#parts;
    const now = clock.monotonic();
    const { core } = membership;
    proposals.expire(now, { repeatUnanswered: core !== undefined && core.roleName !== "leader" });
    reads.expire(now);
    membership.expire(now);
    serving.expire(now);
    fetching.expire(now);
    stall.watch(now);
    if (core === undefined) return;
    changes.maintain(core, now);
    skew.watch(core, { now, wall: clock.wall() });
    disk.watch(core, now);
    time.watch();
    this.#parts.consistency.check.judge();
    statuses.sendAllIfDue(now, core, () => nodeStatus.selfReport());
    if (this.#isIdle(core) && !statuses.isBusy(now)) timer.idle();
    wake();
  }

  /** No call, write or snapshot is pending, so clock checks and reports can wait. */
  #isIdle(core: RaftCore): boolean {
    const { proposals, reads, fetching, membership } = this.#parts;
    if (proposals.waitingCount > 0 || reads.count > 0 || fetching.isUnderway) return false;
    const isSteady = membership.service === "open" && core.leader !== undefined;
    return isSteady && core.commitIndex === core.lastIndex && core.durableIndex === core.lastIndex;
  }

  /** Returns to the short interval, because a command or a read is waiting. */
  hasten(): void {
    this.#parts.timer.hasten();
  }
}

export interface MaintenanceParts {
  readonly membership: Membership;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly consistency: Consistency;
  readonly skew: SkewGuard;
  readonly disk: DiskGuard;
  readonly stall: DiskStall;
  readonly time: ClockAhead;
  readonly statuses: StatusExchange;
  readonly nodeStatus: NodeStatus;
  readonly serving: SnapshotServer;
  readonly fetching: SnapshotFetcher;
  readonly changes: MemberChanges;
  readonly timer: RepeatingTimer;
  readonly clock: Clock;
  readonly wake: () => void;
}
