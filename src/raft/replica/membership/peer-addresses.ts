import type { Configuration, NodeId } from "../../core/types.js";
import type { PeerAddress } from "../../transport/transport.js";

interface Place {
  /** The peer's addresses, most likely first; never empty. */
  readonly addresses: readonly string[];
  /** The index of the address being dialled. */
  tried: number;
  /** Since when that address has failed, in monotonic ms. */
  since: number;
}

/**
 * Chooses the address to dial for each peer. PEERS comes first, because this node's operator set it and it may lead
 * through a proxy. It alternates with the address in the configuration, since either can be out of date after a move.
 */
export class PeerAddresses {
  readonly #patienceMs: number;
  readonly #known: readonly PeerAddress[];
  readonly #places = new Map<NodeId, Place>();

  /** @param options.known from PEERS, or from the leader that let this node in */
  constructor(options: { readonly patienceMs: number; readonly known: readonly PeerAddress[] }) {
    this.#patienceMs = options.patienceMs;
    this.#known = options.known;
  }

  /** Adopts the members' addresses. Former members keep theirs. */
  adopt({ members }: Configuration, now: number): void {
    for (const { id, address } of members) {
      const named = this.#known.find((peer) => peer.id === id)?.address ?? address;
      const addresses = named === address ? [address] : [named, address];
      if (this.#places.get(id)?.addresses.join() !== addresses.join()) {
        this.#places.set(id, { addresses, tried: 0, since: now });
      }
    }
  }

  /** Tries another address for each peer that has been unreachable for too long. */
  rotate(now: number, isConnected: (peer: NodeId) => boolean): void {
    for (const [peer, place] of this.#places) {
      if (isConnected(peer)) place.since = now;
      else if (place.addresses.length > 1 && now - place.since >= this.#patienceMs) {
        place.tried = (place.tried + 1) % place.addresses.length;
        place.since = now;
      }
    }
  }

  /** The current addresses of these peers, where known. */
  of(peers: Iterable<NodeId>): PeerAddress[] {
    const addresses: PeerAddress[] = [];
    for (const id of peers) {
      const place = this.#places.get(id);
      const address = place?.addresses[place.tried];
      if (address !== undefined) addresses.push({ id, address });
    }
    return addresses;
  }
}
