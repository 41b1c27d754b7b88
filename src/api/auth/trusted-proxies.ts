import { BlockList, isIP, isIPv4 } from "node:net";

const FAMILY = { 4: "ipv4", 6: "ipv6" } as const;

/** Stands for connections over a Unix socket, which have no address: the node's own front processes. */
export const BY_FILE = "unix:";

/** Proxies whose word counts for who is calling. Both edges of a node ask one of these. */
export class TrustedProxies {
  readonly #addresses = new BlockList();
  readonly #trustsFiles: boolean;

  /** @param networks valid addresses (10.0.0.1) and networks (10.0.0.0/8), and BY_FILE */
  constructor(networks: readonly string[]) {
    this.#trustsFiles = networks.includes(BY_FILE);
    for (const network of networks) {
      if (network === BY_FILE) continue;
      const [address = "", bits] = network.split("/");
      const family = isIPv4(address) ? FAMILY[4] : FAMILY[6];
      if (bits === undefined) this.#addresses.addAddress(address, family);
      else this.#addresses.addSubnet(address, Number(bits), family);
    }
  }

  /** @param address an IPv4 one may be written as IPv6, as sockets that serve both give it */
  has(address: string): boolean {
    // grpc-js calls an empty address unknown.
    if (address === "" || address === "unknown") return this.#trustsFiles;
    const bare = withoutPort(address);
    const family = isIP(bare);
    return (family === 4 || family === 6) && this.#addresses.check(bare, FAMILY[family]);
  }

  /**
   * The address that the call came from: of the peer, or what the last trusted proxy on the way says of its own.
   * @param forwardedFor X-Forwarded-For, in which every proxy appends its peer: what stands left of the first address that is
   *   not trusted may have been made up
   */
  callerOf(peer: string, forwardedFor: string | undefined): string {
    const way = forwardedFor === undefined ? [] : forwardedFor.split(",").map((address) => address.trim());
    let caller = peer;
    while (this.has(caller)) {
      const before = way.pop();
      // "unknown" and the like are not addresses.
      if (before === undefined || isIP(withoutPort(before)) === 0) break;
      caller = before;
    }
    return withoutPort(caller);
  }
}

/** Some proxies write the port, too, which differs from connection to connection. */
function withoutPort(address: string): string {
  const found = /^\[(?<ipv6>.+)\](:\d+)?$|^(?<ipv4>[\d.]+):\d+$/.exec(address)?.groups;
  return found?.["ipv6"] ?? found?.["ipv4"] ?? address;
}
