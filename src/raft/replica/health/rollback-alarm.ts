import type { RaftCore } from "../../core/raft.js";
import type { LogIndex, NodeId, Term } from "../../core/types.js";
import type { PeerStatus, WitnessReport } from "../../transport/transport.js";
import type { ReplicaContext } from "../lifecycle.js";
import type { PeerStatuses } from "../membership/peers.js";
import { LIMITS } from "../options.js";

/** By then, every reachable peer has sent a status that reflects the alarm. */
const HANDOVER_AFTER_MS = 2 * LIMITS.statusIntervalMs;

const RESTORE =
  "This node issues no numbers until it has read this cluster's history in its own archive and agrees. If every node stays " +
  "closed, the disks were rolled back, or a copy of the cluster has written to the archive. Stop any copy, stop all nodes, " +
  "and run `folio restore <archive> --replace --data-dir <data-dir> --safety-distance auto` on one of them. If you are sure " +
  "that the other was a copy, restart the nodes with a new, empty BACKUP_TO instead.";
const MOUNT =
  "This node doesn't find them at the same location, so it issues no numbers. Check that the archive is mounted, and follow " +
  "that node's advice. If you deleted those entries on purpose, stop all nodes and then start them again.";
const RESTART =
  "This node has no BACKUP_TO to check that with, so it issues no numbers. If a node with an archive is ready, restart " +
  "this node. Otherwise start the nodes that have an archive, and follow their advice.";

/** Beyond every entry: a witness that has forked may end with the cluster's own entries when others read it. */
const FORKED = Number.MAX_SAFE_INTEGER;

/** How a node's log compares with its witness: a record of the cluster's log that doesn't share the fate of its disks. */
export interface Testimony {
  /** Where the witness is. Only a restart changes it. */
  readonly name: string;
  /**
   * agrees: it holds this cluster's history, and the node has applied all of it.
   * overtaken: this node leads, yet lacks its last entry.
   */
  readonly finding: "none" | "agrees" | "overtaken";
  /** The witness's last entry; FORKED if the node has applied another one in its place. */
  readonly end: LogIndex;
  /** When the node began to read what it compared, in monotonic ms. */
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
 * A leader that lacks an entry of its witness would repeat numbers, and so would any successor. So it alarms the other
 * nodes, which stay closed until their own witness agrees. An alarm is neither stored nor relayed. See README.md.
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
  #wasOvertaken = false;
  #loggedReason = "";
  /** When this leader may next try to hand over, in monotonic ms; undefined unless it is stopped. */
  #handoverAt: number | undefined;
  #handovers = 0;

  constructor(context: ReplicaContext, peers: PeerStatuses, reportChanged: () => void) {
    this.#context = context;
    this.#peers = peers;
    this.#reportChanged = reportChanged;
  }

  /** When the newest alarm that keeps this node closed arrived, in monotonic ms. Only a later reading can clear it. */
  get heardAt(): number | undefined {
    const open = this.#open();
    return open.length === 0 ? undefined : Math.max(...open.map(([, { heardAt }]) => heardAt));
  }

  /** Asks for a new testimony whenever this node is elected, before it proposes anything. */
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

  heard(core: RaftCore, from: NodeId, { role, term, witness }: PeerStatus): void {
    if (witness === undefined) return;
    const { name, finding } = witness;
    const known = this.#alarms.get(from)?.witness;
    // A restart alone ends no alarm: the node may have lost sight of its witness.
    const isOver =
      finding === "withdrawn" || name !== known?.name || (finding === "agrees" && !seesLess(witness, known));
    if (isOver) this.#alarms.delete(from);
    // A deposed leader may see its successor's entries, but a majority knows a later term by then.
    const isAlarm = finding === "overtaken" && role === "leader" && term >= core.term;
    if (isAlarm && this.#alarms.get(from)?.term !== term) {
      this.#alarms.set(from, { term, witness, heardAt: this.#context.ports.clock.monotonic(), isCleared: false });
    }
    this.#setGate();
  }

  /** A node that has left can't withdraw its alarm, which a node without a witness depends on. */
  retain(members: readonly NodeId[]): void {
    if (this.#testimony.name !== "") return;
    for (const peer of this.#alarms.keys()) if (!members.includes(peer)) this.#alarms.delete(peer);
    this.#setGate();
  }

  /** Called periodically. A stopped leader hands over if the other voters' witnesses show that the cluster is fine. */
  watch(core: RaftCore, now: number): void {
    if (core.roleName !== "leader" || !this.#context.gate.stopsPeers) {
      this.#handoverAt = undefined;
      return;
    }
    this.#handoverAt ??= now + HANDOVER_AFTER_MS;
    if (now < this.#handoverAt) return;
    const witnessed = this.#peers.successors(core).filter((voter) => this.#peers.statusOf(voter)?.witness?.name);
    const agreeing = witnessed.filter((voter) => this.#agrees(voter));
    if (2 * agreeing.length <= witnessed.length) return;
    const successor = agreeing[this.#handovers % agreeing.length];
    if (successor === undefined || !core.transferLeadership(successor, now)) return;
    this.#handovers++;
    this.#handoverAt = now + HANDOVER_AFTER_MS;
    const text =
      "Transferring leadership because most other voters agree with their own archives. Check this node's BACKUP_TO.";
    this.#context.ports.observer.notice("warn", text, { successor });
  }

  #agrees(voter: NodeId): boolean {
    const theirs = this.#peers.statusOf(voter)?.witness;
    if (theirs?.finding !== "agrees" && theirs?.finding !== "withdrawn") return false;
    const causes = this.#open().map(([, { witness }]) => witness);
    if (this.#testimony.finding === "overtaken") causes.push(this.#testimony);
    return !causes.some((cause) => seesLess(theirs, cause));
  }

  #open(): [NodeId, Alarm][] {
    return [...this.#alarms].filter(([, { isCleared }]) => !isCleared);
  }

  #reason(leader: NodeId, { witness, heardAt }: Alarm): string {
    const own = this.#testimony;
    const isUnconvincing = own.finding === "agrees" && own.readAt >= heardAt && seesLess(own, witness);
    const advice = own.name === "" ? RESTART : isUnconvincing ? MOUNT : RESTORE;
    return `As leader, node ${leader} found entries in its archive that the cluster lacks. ${advice}`;
  }

  #setGate(): void {
    const { gate, ports } = this.#context;
    const [open] = this.#open();
    const reason = open === undefined ? "" : this.#reason(...open);
    if (reason === this.#loggedReason) return;
    this.#loggedReason = reason;
    gate.set("alarm", reason === "" ? undefined : { scope: "writes", reason, isStale: true, stopsPeers: true });
    if (reason === "") ports.observer.notice("info", "Another node's archive no longer stops this node.");
    else ports.observer.notice("error", reason);
    this.#reportChanged();
  }
}

/** A node that sees less at the same place is probably reading the folder under an unmounted share. */
function seesLess(one: Witness, other: Witness): boolean {
  return one.name === other.name && one.end < other.end;
}
