import type { LogIndex, NodeId } from "../../core/types.js";
import type { PeerStatus, StateDigest } from "../../transport/transport.js";
import { LIMITS } from "../options.js";
import type { ReplicaObserver, StateDivergence } from "../ports.js";

type Kind = StateDivergence["what"];

/** Digests of one kind, the newest of each index: this node's own, and what peers reported for indices it has not reached. */
class Ledger {
  readonly #kept: number;
  readonly #own = new Map<LogIndex, Uint8Array>();
  readonly #reported = new Map<NodeId, Map<LogIndex, Uint8Array>>();
  /** Whether the newest comparison with a peer found the same. */
  readonly verdicts = new Map<NodeId, boolean>();
  newest: StateDigest | undefined;

  constructor(kept: number) {
    this.#kept = kept;
  }

  /** Returns the peers that already reported a digest for this index, and whether theirs matches. */
  taken(digest: StateDigest): { readonly peer: NodeId; readonly isSame: boolean }[] {
    this.newest = digest;
    keep(this.#own, digest, this.#kept);
    const compared: { readonly peer: NodeId; readonly isSame: boolean }[] = [];
    for (const [peer, reported] of this.#reported) {
      const hash = reported.get(digest.index);
      if (hash !== undefined) compared.push({ peer, isSame: isEqual(hash, digest.hash) });
      for (const index of reported.keys()) if (index <= digest.index) reported.delete(index);
    }
    return compared;
  }

  /** Returns whether the peer's digest matches; undefined if this node has none for that index. */
  heard(peer: NodeId, digest: StateDigest): boolean | undefined {
    const own = this.#own.get(digest.index);
    if (own !== undefined) return isEqual(own, digest.hash);
    if (this.newest === undefined || digest.index > this.newest.index) {
      let reported = this.#reported.get(peer);
      if (reported === undefined) {
        reported = new Map();
        this.#reported.set(peer, reported);
      }
      keep(reported, digest, this.#kept);
    }
    return undefined;
  }

  retain(members: ReadonlySet<NodeId>): void {
    for (const peers of [this.#reported, this.verdicts]) {
      for (const peer of peers.keys()) if (!members.has(peer)) peers.delete(peer);
    }
  }
}

function keep(digests: Map<LogIndex, Uint8Array>, { index, hash }: StateDigest, most: number): void {
  digests.delete(index);
  digests.set(index, hash);
  for (const oldest of digests.keys()) {
    if (digests.size <= most) return;
    digests.delete(oldest);
  }
}

function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.compare(one, other) === 0;
}

/**
 * Compares this node's digests with its peers' at the same entries, and raises an alarm if they differ. Two nodes can't
 * tell which is wrong, but a node that disagrees with the majority reports itself as not ready.
 */
export class StateDigests {
  readonly #observer: ReplicaObserver;
  readonly #ledgers: Readonly<Record<Kind, Ledger>> = {
    entries: new Ledger(LIMITS.digestsKept),
    rows: new Ledger(LIMITS.rowsDigestsKept),
  };

  constructor(observer: ReplicaObserver) {
    this.#observer = observer;
  }

  /** The digests to send in a status message. */
  get reported(): { readonly stateDigest?: StateDigest; readonly rowsDigest?: StateDigest } {
    const { newest: stateDigest } = this.#ledgers.entries;
    const { newest: rowsDigest } = this.#ledgers.rows;
    return {
      ...(stateDigest === undefined ? {} : { stateDigest }),
      ...(rowsDigest === undefined ? {} : { rowsDigest }),
    };
  }

  taken(what: Kind, digest: StateDigest): void {
    for (const { peer, isSame } of this.#ledgers[what].taken(digest)) {
      this.#compared(what, { peer, index: digest.index, isSame });
    }
  }

  heard(peer: NodeId, { stateDigest, rowsDigest }: PeerStatus): void {
    if (stateDigest !== undefined) this.#heard("entries", peer, stateDigest);
    if (rowsDigest !== undefined) this.#heard("rows", peer, rowsDigest);
  }

  #heard(what: Kind, peer: NodeId, digest: StateDigest): void {
    const isSame = this.#ledgers[what].heard(peer, digest);
    if (isSame !== undefined) this.#compared(what, { peer, index: digest.index, isSame });
  }

  #compared(
    what: Kind,
    { peer, index, isSame }: { readonly peer: NodeId; readonly index: LogIndex; readonly isSame: boolean },
  ): void {
    const { verdicts } = this.#ledgers[what];
    const before = verdicts.get(peer);
    verdicts.set(peer, isSame);
    if (!isSame && before !== false) this.#observer.stateDiverged({ peer, index, what });
  }

  /** Forgets the digests of former members. */
  retain(members: readonly NodeId[]): void {
    const kept = new Set(members);
    for (const ledger of Object.values(this.#ledgers)) ledger.retain(kept);
  }

  /** Why this node's state can't be trusted; "" while it agrees with the majority of the peers it was compared with. */
  get doubt(): string {
    for (const [what, { verdicts }] of Object.entries(this.#ledgers)) {
      const differing = [...verdicts].filter(([, isSame]) => !isSame).map(([peer]) => peer);
      const agreeing = verdicts.size - differing.length + 1;
      if (differing.length > 0 && differing.length >= agreeing) {
        const peers = differing.map((peer) => `node ${peer}`).join(" and ");
        return `This node's state (${what}) differs from that of ${peers}: one of them is wrong.`;
      }
    }
    return "";
  }
}
