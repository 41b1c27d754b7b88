import { explain } from "../../causes.js";
import type { RaftCore } from "../../core/raft.js";
import type { LogIndex, NodeId, Term } from "../../core/types.js";
import type { PeerStatus, WitnessReport } from "../../transport/transport.js";
import type { ReplicaContext } from "../lifecycle.js";
import type { PeerStatuses } from "../membership/peers.js";
import { LIMITS } from "../options.js";
import type { Closure } from "../requests/gate.js";

/**
 * How long an alarmed leader waits before it transfers leadership. By then, every reachable peer's status reflects the
 * alarm.
 */
const HANDOVER_AFTER_MS = 2 * LIMITS.statusIntervalMs;

/**
 * Reported as the witness's last index if it holds different entries than this node applied. Another node that reads
 * the same archive may only see entries that match. But its last index is always lower than this value, so its
 * agreement doesn't clear the alarm (`seesLess`).
 */
const FORKED = Number.MAX_SAFE_INTEGER;

/**
 * The result of comparing this node's log with its witness. A witness is a copy of the log that survives when all the
 * cluster's disks are lost or rolled back. In Folio, it is the backup archive.
 */
export interface Testimony {
  /** Where the witness is. Only a restart changes it. */
  readonly name: string;
  /**
   * agrees: the witness holds this cluster's history, and this node has applied all of it.
   * overtaken: this node is the leader, but lacks the witness's last entry.
   * none: neither is known.
   */
  readonly finding: "none" | "agrees" | "overtaken";
  /** The witness's last entry; FORKED if the node has applied another one in its place. */
  readonly end: LogIndex;
  /** When the node began to read the witness for this comparison, in monotonic ms. */
  readonly readAt: number;
}

type Witness = Pick<WitnessReport, "name" | "end">;

interface Alarm {
  readonly term: Term;
  /** The leader's witness. */
  readonly witness: Witness;
  /** In monotonic ms. */
  readonly heardAt: number;
  /** This node's own witness has agreed since. The leader keeps repeating the alarm, so it is remembered. */
  isCleared: boolean;
}

/**
 * Stops the cluster from repeating numbers after its disks were rolled back. A leader has every committed entry, so if
 * its witness has more, the whole cluster has lost entries, and electing another leader wouldn't help. The leader
 * therefore raises an alarm in its status messages. Each node that hears it rejects commands until it has read its own
 * witness again and found no mismatch. An alarm is neither stored nor relayed. See README.md.
 */
export class RollbackAlarm {
  readonly #context: ReplicaContext;
  readonly #peers: PeerStatuses;
  readonly #reportChanged: () => void;
  /** The last alarm of each peer. */
  readonly #alarms = new Map<NodeId, Alarm>();
  #testimony: Testimony = { name: "", finding: "none", end: 0, readAt: Number.NEGATIVE_INFINITY };
  #compare: () => void = () => undefined;
  #ledTerm: Term | undefined;
  /**
   * This process once found entries in its witness that its log lacked. If they agree later, it reports "withdrawn".
   */
  #wasOvertaken = false;
  #loggedReason = "";
  /**
   * When this leader may next try to transfer leadership, in monotonic ms. Only set while it rejects all commands
   * because of a witness.
   */
  #handoverAt: number | undefined;
  /** The number of leadership transfers started, so that each tries another voter. */
  #handovers = 0;

  constructor(context: ReplicaContext, peers: PeerStatuses, reportChanged: () => void) {
    this.#context = context;
    this.#peers = peers;
    this.#reportChanged = reportChanged;
  }

  /**
   * When the newest alarm that still makes this node reject commands arrived, in monotonic ms. To clear it, the node
   * must read its own witness after that time.
   */
  get heardAt(): number | undefined {
    const open = this.#open();
    return open.length === 0 ? undefined : Math.max(...open.map(([, { heardAt }]) => heardAt));
  }

  /**
   * Registers a callback that compares the log with the witness. It runs whenever this node is elected, before it
   * proposes anything.
   */
  onElected(compare: () => void): void {
    this.#compare = compare;
  }

  /** Called at the start of every turn. */
  watchRole({ roleName, term }: RaftCore): void {
    if (roleName !== "leader" || term === this.#ledTerm) return;
    this.#ledTerm = term;
    this.#compare();
  }

  /** Takes the latest comparison with this node's witness. A node without one never calls this. */
  testify({ end, ...found }: Omit<Testimony, "end"> & { readonly end: LogIndex | "forked" }): void {
    const testimony = { ...found, end: end === "forked" ? FORKED : end };
    const before = this.report.finding;
    this.#testimony = testimony;
    this.#wasOvertaken ||= testimony.finding === "overtaken";
    if (testimony.finding === "agrees") {
      for (const alarm of this.#alarms.values()) {
        alarm.isCleared ||= testimony.readAt >= alarm.heardAt && !seesLess(testimony, alarm.witness);
      }
    }
    this.#setGate();
    if (this.report.finding !== before) this.#reportChanged();
  }

  /** This node's part of a status message. */
  get report(): WitnessReport {
    const { name, end, finding } = this.#testimony;
    if (finding !== "agrees") return { name, end, finding };
    if (this.heardAt !== undefined) return { name, end, finding: "none" };
    return { name, end, finding: this.#wasOvertaken ? "withdrawn" : "agrees" };
  }

  /** Raises or ends a peer's alarm, according to its status message. */
  heard(core: RaftCore, from: NodeId, { role, term, witness }: PeerStatus): void {
    const { name, finding } = witness;
    const known = this.#alarms.get(from)?.witness;
    // The peer's alarm ends if the peer withdraws it, switches to another witness, or agrees with the same one. It isn't
    // enough that a restarted peer no longer reports it: the peer may just be unable to read its witness.
    const isOver =
      finding === "withdrawn" || name !== known?.name || (finding === "agrees" && !seesLess(witness, known));
    if (isOver) this.#alarms.delete(from);
    // Ignore alarms from earlier terms. A deposed leader may find its successor's entries in the archive, which is no
    // rollback.
    const isAlarm = finding === "overtaken" && role === "leader" && term >= core.term;
    if (isAlarm && this.#alarms.get(from)?.term !== term) {
      this.#alarms.set(from, { term, witness, heardAt: this.#context.ports.clock.monotonic(), isCleared: false });
    }
    this.#setGate();
  }

  /** Drops the alarms of former members if this node has no witness. Only the sender could end them, and it has left. */
  retain(members: readonly NodeId[]): void {
    if (this.#testimony.name !== "") return;
    for (const peer of this.#alarms.keys()) if (!members.includes(peer)) this.#alarms.delete(peer);
    this.#setGate();
  }

  /**
   * Called periodically. A leader that rejects all commands because of a witness transfers leadership if most of the
   * other voters agree with their own witnesses. The leader's archive setting is then the likely fault.
   */
  watch(core: RaftCore, now: number): void {
    const { stopsPeers, staleness } = this.#context.gate;
    // Another leader only helps if this one doubts the log. Any other cause to stop holds for every node.
    if (core.roleName !== "leader" || !stopsPeers || staleness === "") {
      this.#handoverAt = undefined;
      return;
    }
    this.#handoverAt ??= now + HANDOVER_AFTER_MS;
    if (now < this.#handoverAt) return;
    const witnessed = this.#peers.successors(core).filter((voter) => this.#peers.statusOf(voter)?.witness.name);
    const agreeing = witnessed.filter((voter) => this.#agrees(voter));
    if (2 * agreeing.length <= witnessed.length) return;
    const successor = agreeing[this.#handovers % agreeing.length];
    if (successor === undefined || !core.transferLeadership(successor, now)) return;
    this.#handovers++;
    this.#handoverAt = now + HANDOVER_AFTER_MS;
    this.#context.ports.observer.notice("warn", explain("witnessOutvoted"), { successor });
  }

  /**
   * Whether a voter reports that its log matches its witness. That doesn't count if it finds fewer entries there than a
   * node that raised an alarm found at the same location.
   */
  #agrees(voter: NodeId): boolean {
    const theirs = this.#peers.statusOf(voter)?.witness;
    if (theirs?.finding !== "agrees" && theirs?.finding !== "withdrawn") return false;
    const causes = this.#open().map(([, { witness }]) => witness);
    if (this.#testimony.finding === "overtaken") causes.push(this.#testimony);
    return !causes.some((cause) => seesLess(theirs, cause));
  }

  /** The alarms that still make this node reject commands, with their senders. */
  #open(): [NodeId, Alarm][] {
    return [...this.#alarms].filter(([, { isCleared }]) => !isCleared);
  }

  #causeOf(leader: NodeId, { witness, heardAt }: Alarm): Pick<Closure, "kind" | "reason"> {
    const local = this.#testimony;
    const isUnconvincing = local.finding === "agrees" && local.readAt >= heardAt && seesLess(local, witness);
    const kind =
      local.name === "" ? "rollbackAlarmUnchecked" : isUnconvincing ? "rollbackAlarmUnconfirmed" : "rollbackAlarm";
    return { kind, reason: explain(kind, { leader }) };
  }

  #setGate(): void {
    const { gate, ports } = this.#context;
    const [open] = this.#open();
    const cause = open && this.#causeOf(...open);
    const reason = cause?.reason ?? "";
    if (reason === this.#loggedReason) return;
    this.#loggedReason = reason;
    gate.set("alarm", cause && { scope: "writes", ...cause, isStale: true, stopsPeers: true });
    if (reason === "") ports.observer.notice("info", "Another node's archive no longer stops this node.");
    else ports.observer.notice("error", reason);
    this.#reportChanged();
  }
}

/**
 * Whether `one` finds fewer entries than `other` at the same location. If so, its network share is probably not mounted,
 * and it is reading the local folder underneath.
 */
function seesLess(one: Witness, other: Witness): boolean {
  return one.name === other.name && one.end < other.end;
}
