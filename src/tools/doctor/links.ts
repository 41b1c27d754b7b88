import { isFarther, Topology } from "../../lib/topology.js";
import type { Cluster, Member } from "../api-calls/responses.js";
import { hasTlsProblem } from "./access.js";
import type { Finding } from "./finding.js";
import type { NodeReport } from "./node-report.js";

const PAIRS_SHOWN_MAX = 10;
/** A disk counts as slow from this fsync time on. Even a spinning disk is several times faster. */
const SLOW_SYNC_MS = 100;
/** This many elections within ten minutes get a note. A few are normal when machines restart. */
const FREQUENT_ELECTIONS = 5;

/** What the nodes of one cluster report about their links and disks, taken together. */
export class LinkSurvey {
  readonly topology: Topology;
  readonly voters: readonly number[];
  /** The members that responded to us, or that a voter receives messages from. */
  readonly running: readonly number[];
  readonly #cluster: Cluster;
  readonly #views: readonly Cluster[];

  /** @param cluster the view that decides who is a member */
  constructor(cluster: Cluster, reports: readonly NodeReport[]) {
    this.#cluster = cluster;
    this.#views = reports
      .flatMap((report) => report.cluster ?? [])
      .filter((view) => view.cluster_id === cluster.cluster_id && view.nodes.length > 0);
    this.voters = cluster.nodes.filter(({ kind }) => kind === "voter").map(({ id }) => id);
    this.topology = new Topology(this.voters, (node) =>
      this.#reportOf(node)?.links?.map((link) => ({ nodeId: link.id, isUp: link.up, roundTripMs: link.round_trip_ms })),
    );
    this.running = cluster.nodes
      .map(({ id }) => id)
      .filter((id) => this.#viewOf(id) !== undefined || this.topology.isHeard(id));
  }

  /**
   * Reports the pairs of running members whose link is down. Pairs of learners are ignored, because they need no link.
   */
  brokenPairs(): readonly Finding[] {
    const addressOf = (node: number) => this.#cluster.nodes.find(({ id }) => id === node)?.address;
    const pairs = this.topology.brokenPairs(this.running).filter((pair) => pair.some((id) => this.voters.includes(id)));
    return pairs.slice(0, PAIRS_SHOWN_MAX).map(([a, b]) => ({
      about: `nodes ${a} and ${b}`,
      problem: "both are running, but the link between them is down",
      remedy:
        hasTlsProblem(this.#viewOf(a), b) || hasTlsProblem(this.#viewOf(b), a)
          ? "fix the TLS problem that they report"
          : `check the firewall, routes, DNS and MTU between ${addressOf(a)} and ${addressOf(b)}, in both directions`,
    }));
  }

  /** Notes about conditions that slow draws down without being failures. */
  notes(): readonly Finding[] {
    return [...this.#slowDisks(), ...this.#frequentElections(), ...this.#farLeader()];
  }

  #slowDisks(): readonly Finding[] {
    return this.running
      .filter((id) => this.#syncMsOf(id) >= SLOW_SYNC_MS)
      .map((id) => {
        const successor = id === this.#cluster.leader_id ? this.#betterLeader() : undefined;
        return {
          about: `node ${id}`,
          problem: `its disk takes ${Math.round(this.#syncMsOf(id))} ms to sync, which slows draws down`,
          remedy: `${successor === undefined ? "" : `${moveLeader(successor)}, then `}check the disk and what else writes to it`,
        };
      });
  }

  #frequentElections(): readonly Finding[] {
    const count = Math.max(0, ...this.#views.map((view) => view.recent_elections ?? 0));
    if (count < FREQUENT_ELECTIONS) return [];
    const links = this.voters.flatMap((from) => (this.#reportOf(from)?.links ?? []).map((link) => ({ from, ...link })));
    // `streams_replaced` counts a link's reconnections. The link with the most is the likeliest cause.
    const [worst] = links
      .filter((link) => this.voters.includes(link.id) && link.streams_replaced >= FREQUENT_ELECTIONS)
      .sort((a, b) => b.streams_replaced - a.streams_replaced);
    const suspect =
      worst === undefined
        ? ""
        : `; nodes ${worst.from} and ${worst.id} have reconnected ${worst.streams_replaced} times`;
    const problem = `there were ${count} elections in the last ten minutes, and draws pause during each${suspect}`;
    return [
      {
        about: "the cluster",
        problem,
        remedy: "check the voters' links and CPU, or raise ELECTION_TIMEOUT_MS on every node",
      },
    ];
  }

  #farLeader(): readonly Finding[] {
    const [leader, successor] = [this.#cluster.leader_id, this.#betterLeader()];
    if (leader === null || successor === undefined) return [];
    const [farMs, nearMs] = [leader, successor].map((id) => this.topology.roundTripToMajority(id));
    if (farMs === undefined || nearMs === undefined || !isFarther(farMs, nearMs)) return [];
    const problem = `leads with a round trip of ${Math.round(farMs)} ms to the majority, while node ${successor} has ${Math.ceil(nearMs)} ms`;
    return [{ about: `node ${leader}`, problem, remedy: moveLeader(successor) }];
  }

  /**
   * Suggests a new leader: among the ready followers with a fast disk, the one with the shortest round trip to a
   * majority.
   */
  #betterLeader(): number | undefined {
    const distanceOf = (id: number) => this.topology.roundTripToMajority(id) ?? Number.MAX_VALUE;
    return this.voters
      .filter((id) => id !== this.#cluster.leader_id && this.topology.couldLead(id, this.running))
      .filter((id) => (this.#viewOf(id) ?? this.#reportOf(id))?.ready === true && this.#syncMsOf(id) < SLOW_SYNC_MS)
      .sort((a, b) => distanceOf(a) - distanceOf(b))[0];
  }

  #syncMsOf(node: number): number {
    return this.#reportOf(node)?.sync_ms ?? 0;
  }

  #viewOf(node: number): Cluster | undefined {
    return this.#views.find((view) => view.node_id === node);
  }

  /** A node's links and disk speed. Prefers the node's own response, which is newer than what its peers relay. */
  #reportOf(node: number): Member | undefined {
    const own = this.#viewOf(node);
    return (own === undefined ? this.#views : [own])
      .flatMap(({ nodes }) => nodes)
      .find(({ id, links }) => id === node && links !== undefined);
  }
}

function moveLeader(successor: number): string {
  return `move the leader with folio members transfer ${successor}`;
}
