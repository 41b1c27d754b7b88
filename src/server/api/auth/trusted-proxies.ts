import { BlockList, isIP, isIPv4 } from "node:net";

const FAMILY = { 4: "ipv4", 6: "ipv6" } as const;

/** Stands for connections over a Unix socket, which have no address. They come from the node's own workers. */
export const UNIX_SOCKET = "unix:";

// biome-ignore format: several to a line
const FORWARDING_HEADERS = [
  "forwarded", "via", "x-real-ip", "x-forwarded-host", "x-forwarded-port", "x-forwarded-prefix", "x-forwarded-proto",
];

/**
 * Whether a call has passed a proxy, trusted or not. The node's own workers don't count. A worker appends one address to
 * X-Forwarded-For, so behind workers, only a second one shows a proxy.
 * @param header returns all values of a header, joined by commas
 */
export function isForwarded(header: (name: string) => unknown, proxies: TrustedProxies | undefined): boolean {
  if (FORWARDING_HEADERS.some((name) => header(name) !== undefined)) return true;
  const hops = header("x-forwarded-for");
  return hops !== undefined && (proxies?.isBehindWorkers !== true || String(hops).includes(","));
}

/** The proxies whose X-Forwarded-For is trusted. REST and gRPC share one instance. */
export class TrustedProxies {
  readonly #addresses = new BlockList();
  /** All calls come from workers, over a Unix socket. */
  readonly isBehindWorkers: boolean;

  /** @param networks valid addresses (10.0.0.1) and networks (10.0.0.0/8), and UNIX_SOCKET */
  constructor(networks: readonly string[]) {
    this.isBehindWorkers = networks.includes(UNIX_SOCKET);
    for (const network of networks) {
      if (network === UNIX_SOCKET) continue;
      const [address = "", bits] = network.split("/");
      const family = isIPv4(address) ? FAMILY[4] : FAMILY[6];
      if (bits === undefined) this.#addresses.addAddress(address, family);
      else this.#addresses.addSubnet(address, Number(bits), family);
    }
  }

  /** @param address may be an IPv4-mapped IPv6 address, as dual-stack sockets report it */
  has(address: string): boolean {
    // A Unix socket has no address. It arrives here as "", or as "unknown" from grpc-js.
    if (address === "" || address === "unknown") return this.isBehindWorkers;
    const bare = withoutPort(address);
    const family = isIP(bare);
    return (family === 4 || family === 6) && this.#addresses.check(bare, FAMILY[family]);
  }

  /**
   * The client's address: the peer's, or the one that the outermost trusted proxy reports.
   * @param forwardedFor X-Forwarded-For, to which each proxy appends its peer. Anything left of the first untrusted
   * address may be forged.
   */
  clientAddress(peer: string, forwardedFor: string | undefined): string {
    const hops = forwardedFor === undefined ? [] : forwardedFor.split(",").map((address) => address.trim());
    let caller = peer;
    while (this.has(caller)) {
      const previous = hops.pop();
      // "unknown" and the like are not addresses.
      if (previous === undefined || isIP(withoutPort(previous)) === 0) break;
      caller = previous;
    }
    return withoutPort(caller);
  }
}

/** Strips the port that some proxies add to an address. It differs for each connection of the same client. */
function withoutPort(address: string): string {
  const found = /^\[(?<ipv6>.+)\](:\d+)?$|^(?<ipv4>[\d.]+):\d+$/.exec(address)?.groups;
  return found?.["ipv6"] ?? found?.["ipv4"] ?? address;
}
