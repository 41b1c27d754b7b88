import { NO_REASON } from "../../causes.js";
import { isVoter, majority, voterIds } from "../../core/quorum.js";
import type { Configuration, NodeId } from "../../core/types.js";
import type { PeerMessage, PeerStatus } from "../../transport/transport.js";
import type { ReplicaContext } from "../lifecycle.js";
import { isMemberStore } from "../membership/identities.js";
import type { Membership } from "../membership/membership.js";
import { LIMITS } from "../options.js";
import type { LostMajority } from "../ports.js";

/**
 * A voter that another node heard within this time doesn't count as lost. Restarted nodes may not find each other until
 * their DNS caches expire, usually after 30 s.
 */
const HEARD_ELSEWHERE_MS = 45_000;

type LogEnd = Pick<PeerStatus, "lastIndex" | "lastTerm"> & Partial<Pick<PeerStatus, "ready">>;

/**
 * Notices that too few voters are left, and asks the host what the operator should do. A voter and a node that has lost
 * its data count the same voters, so they give the same advice. Nothing here affects consensus.
 */
export class MajorityWatch {
  /** NO_REASON unless the majority has been missing for a while. */
  advice = NO_REASON;
  readonly #context: ReplicaContext;
  readonly #membership: Membership;
  /** The last log entries that peers reported while this node wasn't a member, and so had no Raft core. */
  readonly #heardAsOutsider = new Map<NodeId, LogEnd>();
  /** In monotonic ms. */
  #missingSince: number | undefined;

  constructor(context: ReplicaContext, membership: Membership) {
    this.#context = context;
    this.#membership = membership;
  }

  /**
   * Called for messages that don't reach the Raft core. A node that isn't a member keeps the peers' statuses from them.
   */
  heardAsOutsider(from: NodeId, message: PeerMessage): void {
    if (message.type === "status" && this.#membership.core === undefined) this.#heardAsOutsider.set(from, message);
  }

  /** Called periodically, even while this node isn't a member and so has no Raft core. */
  watch(now: number): void {
    const { observer, lostMajorityAdvice } = this.#context.ports;
    if (lostMajorityAdvice === undefined) return;
    const lost = this.#lostMajority();
    this.#missingSince = lost && (this.#missingSince ?? now);
    const isDue = lost !== undefined && now - (this.#missingSince ?? now) >= LIMITS.lostMajorityMs;
    const before = this.advice.text;
    this.advice = isDue ? lostMajorityAdvice(lost) : NO_REASON;
    const { text } = this.advice;
    // Don't log the advice again if only its numbers changed. They do during a partition, as the other side adds to the
    // archive.
    const isNew = text.replace(/\d/g, "") !== before.replace(/\d/g, "");
    if (isNew && text !== "") observer.notice("warn", text);
  }

  #lostMajority(): LostMajority | undefined {
    // Voters that only need an upgrade have their data, and may still be issuing numbers without this node.
    if (this.#membership.outdatedPeers.length > 0) return undefined;
    return this.#membership.core === undefined ? this.#seenAsOutsider() : this.#seenAsVoter();
  }

  #seenAsVoter(): LostMajority | undefined {
    const { core, peers, reason } = this.#membership;
    if (core === undefined || core.hasQuorum || !isVoter(core.configuration, core.id)) return undefined;
    // A node that was removed, or has met another cluster, has its own advice.
    if (reason.text !== "" || this.#membership.peersWithoutThisStore.length > 0) return undefined;
    const ownEnd = { lastIndex: core.lastIndex, lastTerm: core.state.log.lastTerm };
    // `counts` is false for a peer that is disconnected, or runs on another store than the member's.
    return this.#count(core.configuration, (id) => {
      return id === core.id ? ownEnd : this.#membership.counts(id) ? peers.statusOf(id) : undefined;
    });
  }

  /** Counts the voters from an empty node. It has no configuration, so it uses those in its peers' hellos. */
  #seenAsOutsider(): LostMajority | undefined {
    const membership = this.#membership;
    if (membership.hello().configuration !== undefined) return undefined;
    const hellos = membership.peers.connectedPeers.flatMap((peer) => membership.helloOf(peer) ?? []);
    // Peers may report different configurations, and an outdated one may list voters that were replaced. So the
    // majority only counts as lost if it is missing in all of them.
    const views = hellos.flatMap(({ configuration }) => configuration ?? []);
    const counted = views.map((configuration) =>
      this.#count(configuration, (id) => {
        const isMember = hellos.some((hello) => hello.nodeId === id && isMemberStore(configuration, hello));
        return isMember ? this.#heardAsOutsider.get(id) : undefined;
      }),
    );
    return counted.includes(undefined) ? undefined : counted[0];
  }

  /**
   * Counts the voters that still have their data. Returns the details if they are no majority, and otherwise undefined.
   * @param logOf undefined for a voter that is unreachable or has lost its data
   */
  #count(configuration: Configuration, logOf: (voter: NodeId) => LogEnd | undefined): LostMajority | undefined {
    const { clusterId } = configuration;
    const voters = voterIds(configuration).toSorted((a, b) => a - b);
    // A ready voter has a leader, so the majority exists even if this node can't reach it.
    if (voters.some((id) => logOf(id)?.ready === true)) return undefined;
    const present = voters.flatMap((id) => {
      const log = logOf(id);
      return log === undefined ? [] : [{ id, lastIndex: log.lastIndex, lastTerm: log.lastTerm }];
    });
    const [newest] = present.toSorted((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex);
    const missing = voters.filter((id) => logOf(id) === undefined);
    // Missing voters that another node still hears are running with their data. Only this node's link to them is broken.
    const running = missing.filter(
      (id) =>
        id !== this.#context.options.nodeId && this.#membership.peers.links.wasHeardElsewhere(id, HEARD_ELSEWHERE_MS),
    );
    if (clusterId === "" || newest === undefined || present.length + running.length >= majority(voters.length))
      return undefined;
    const emptied = missing.filter((id) => this.#runsEmpty(id, configuration));
    return {
      clusterId,
      missing: missing.filter((id) => !emptied.includes(id)),
      emptied,
      canReturn: voters.length - emptied.length >= majority(voters.length),
      survivor: newest.id,
      lastIndex: newest.lastIndex,
    };
  }

  /** Whether the voter is running, but on a new and empty store. */
  #runsEmpty(voter: NodeId, configuration: Configuration): boolean {
    const hello = voter === this.#context.options.nodeId ? this.#membership.hello() : this.#membership.helloOf(voter);
    return hello !== undefined && hello.configuration === undefined && !isMemberStore(configuration, hello);
  }
}
