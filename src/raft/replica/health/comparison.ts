import { majorityReached } from "../../core/quorum.js";
import type { LogIndex, NodeId } from "../../core/types.js";
import type { Confirmation } from "../../transport/transport.js";

/** A digest from a peer's status message, with the index up to which the peer knew that a majority shares its state. */
export interface Report extends Confirmation {
  readonly index: LogIndex;
  /** In hexadecimal. */
  readonly hash: string;
  /**
   * The last entry of the snapshot that the peer's state came from, until a majority has confirmed it; otherwise 0. Such
   * a peer only repeats its sender's digest, so it doesn't count as an independent vote.
   */
  readonly copiedIndex: LogIndex;
}

/** A peer whose digest differs from this node's. */
export interface Difference {
  readonly peer: NodeId;
  readonly index: LogIndex;
}

/** The nodes whose digests count: the voters at the newest applied entry. `self` and `copiedIndex` describe this node. */
export interface Electorate {
  readonly self: NodeId;
  readonly copiedIndex: LogIndex;
  readonly voters: readonly NodeId[];
  /** The peers that know that a majority contradicts them. */
  readonly out: ReadonlySet<NodeId>;
}

/**
 * The voters that differ from this node: `lost` if the other state is the right one, `undecided` if that isn't known
 * yet.
 */
export interface Verdict {
  readonly lost: readonly Difference[];
  readonly undecided: readonly Difference[];
}

interface PeerDigests {
  /** Reports for entries that this node hasn't reached. */
  readonly ahead: Map<LogIndex, Report>;
  /** The highest report that equals this node's digest. */
  agreed: Report | undefined;
  /**
   * The index at which the peer's digest differs, and its latest differing report, which doesn't survive a restart.
   * Cleared once the peer agrees at that index or a later one.
   */
  differs: { readonly index: LogIndex; readonly newest: Report | undefined } | undefined;
}

interface ComparisonOptions {
  /** Whether a digest covers all earlier ones, so that a difference stays. */
  readonly isCumulative: boolean;
  readonly reportsKept: number;
  /** This node's digest; undefined if it has none for that entry, or no longer. */
  readonly digestAt: (index: LogIndex) => string | undefined;
  /** Called when a peer begins to differ. */
  readonly found: (difference: Difference) => void;
}

/** What survives a restart. */
export interface SavedComparison extends Confirmation {
  readonly undecided: readonly Difference[];
}

/**
 * Compares one kind of digest (of entries or of rows) with the peers', and decides whose state is right. A digest is
 * confirmed once a majority of the voters has it, or an operator has run `folio members trust`. `ruling` numbers those
 * operator decisions, so that a later one wins. README.md in this folder has the details.
 */
export class Comparison {
  readonly #options: ComparisonOptions;
  readonly #peers = new Map<NodeId, PeerDigests>();
  /** The index of this node's newest digest. */
  #newest: LogIndex = 0;
  #confirmedIndex: LogIndex;
  #ruling: number;
  #highestRuling: number;

  constructor(options: ComparisonOptions, saved: SavedComparison) {
    this.#options = options;
    this.#confirmedIndex = saved.confirmedIndex;
    this.#ruling = saved.ruling;
    this.#highestRuling = saved.ruling;
    for (const { peer, index } of saved.undecided) this.#digestsFor(peer).differs = { index, newest: undefined };
  }

  get confirmation(): Confirmation {
    return { confirmedIndex: this.#confirmedIndex, ruling: this.#ruling };
  }

  /** This node has a new digest. Returns whether a peer's report was waiting for it. */
  taken(index: LogIndex): boolean {
    this.#newest = index;
    let wasAwaited = false;
    for (const [peer, { ahead }] of this.#peers) {
      const report = ahead.get(index);
      if (report === undefined) continue;
      ahead.delete(index);
      this.heard(peer, report);
      wasAwaited = true;
    }
    return wasAwaited;
  }

  /**
   * Compares a peer's digest with this node's at the same index, or keeps it until this node has reached that index.
   */
  heard(peer: NodeId, report: Report): void {
    const { digestAt, reportsKept, isCumulative, found } = this.#options;
    const digests = this.#digestsFor(peer);
    const { index } = report;
    this.#highestRuling = Math.max(this.#highestRuling, report.ruling);
    if (index > this.#newest) {
      setBounded(digests.ahead, index, report, reportsKept);
      return;
    }
    const ownHash = digestAt(index);
    if (ownHash === report.hash) this.#agreed(digests, report);
    else if (ownHash !== undefined) {
      const before = digests.differs;
      digests.differs = { index: isCumulative ? Math.min(index, before?.index ?? index) : index, newest: report };
      if (before === undefined) found({ peer, index });
    }
  }

  #agreed(digests: PeerDigests, report: Report): void {
    if (report.index >= (digests.agreed?.index ?? 0)) digests.agreed = report;
    // The peer's state was replaced, or the rows that differed were overwritten.
    if (digests.differs !== undefined && report.index >= digests.differs.index) digests.differs = undefined;
    // This node has the same state as the peer, so the peer's confirmation applies to it too.
    this.#confirmedIndex = Math.max(this.#confirmedIndex, Math.min(report.index, report.confirmedIndex));
    if (report.index >= report.confirmedIndex) this.#ruling = Math.max(this.#ruling, report.ruling);
  }

  #digestsFor(peer: NodeId): PeerDigests {
    const digests = this.#peers.get(peer) ?? { ahead: new Map(), agreed: undefined, differs: undefined };
    this.#peers.set(peer, digests);
    return digests;
  }

  /** Forgets former members. */
  retain(members: readonly NodeId[]): void {
    for (const peer of this.#peers.keys()) if (!members.includes(peer)) this.#peers.delete(peer);
  }

  /**
   * The highest index at which a majority has this node's digest. A voter only counts if it applied the entries from
   * `first` on itself, instead of receiving their result in a snapshot.
   */
  agreedByMajority(electorate: Electorate, first: LogIndex): LogIndex {
    const agreements = electorate.voters.map((voter) => this.#agreement(electorate, voter));
    return majorityReached(agreements.map(({ index, copiedIndex }) => (copiedIndex < first ? index : 0)));
  }

  #agreement({ self, copiedIndex }: Electorate, voter: NodeId): Pick<Report, "index" | "copiedIndex"> {
    if (voter === self) return { index: this.#newest, copiedIndex };
    return this.#peers.get(voter)?.agreed ?? { index: 0, copiedIndex: 0 };
  }

  /** Confirms what the voters agree on, and decides the differences. */
  judge(electorate: Electorate): Verdict {
    const [lost, undecided]: [Difference[], Difference[]] = [[], []];
    const voters = electorate.voters.filter((voter) => !electorate.out.has(voter));
    if (voters.length === 0) return { lost, undecided };
    const byMajority = this.agreedByMajority(electorate, this.#confirmedIndex + 1);
    // If all voters agree, even those whose state came from a snapshot count, because no voter is left to contradict
    // them.
    const byAll = Math.min(...voters.map((voter) => this.#agreement(electorate, voter).index));
    this.#confirmedIndex = Math.max(this.#confirmedIndex, byMajority, byAll);
    for (const peer of voters) {
      const { index, newest } = this.#peers.get(peer)?.differs ?? {};
      if (index === undefined) continue;
      // A confirmed state beats an unconfirmed one, whose ruling counts as -1. Two different states can only both be
      // confirmed through `folio members trust`. The higher ruling then wins, and equal ones decide nothing.
      const ownRuling = this.#confirmedIndex >= index ? this.#ruling : -1;
      const theirs = newest !== undefined && newest.confirmedIndex >= index ? newest.ruling : -1;
      if (theirs > ownRuling || (ownRuling < 0 && this.#isSharedByMajority(electorate, newest)))
        lost.push({ peer, index });
      else if (theirs === ownRuling && byMajority < index) undecided.push({ peer, index });
    }
    return { lost, undecided };
  }

  /** Whether a majority of the voters sent the digest in `report`. They may not have heard each other's yet. */
  #isSharedByMajority({ voters }: Electorate, report: Report | undefined): boolean {
    const sharing = voters.filter((voter) => {
      const other = this.#peers.get(voter)?.differs?.newest;
      return other?.copiedIndex === 0 && other.index === report?.index && other.hash === report.hash;
    });
    return 2 * sharing.length > voters.length;
  }

  /** An operator marks this node's digests as trusted. */
  trust(): void {
    this.#confirmedIndex = this.#newest;
    this.#ruling = Math.max(this.#ruling, this.#highestRuling) + 1;
  }
}

/** Sets a key, and drops the oldest beyond the limit. */
export function setBounded<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, sizeMax: number): void {
  map.set(key, value);
  for (const oldest of map.keys()) {
    if (map.size <= sizeMax) return;
    map.delete(oldest);
  }
}
