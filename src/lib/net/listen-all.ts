import { lookup } from "node:dns/promises";

/** The addresses that a host name stands for. */
export type Lookup = (host: string) => Promise<readonly string[]>;

const systemLookup: Lookup = async (host) => (await lookup(host, { all: true })).map(({ address }) => address);

export interface Bindings {
  readonly host: string;
  /** 0: a free one, the same at all addresses. */
  readonly port: number;
  /** undefined: as the system does it. */
  readonly lookup: Lookup | undefined;
  /** Listens at one address. @returns the port @throws the system's own error */
  readonly bind: (address: string, port: number) => Promise<number>;
}

/**
 * Listens at every address of a host name that this machine can listen at. A name may stand for addresses that it does not
 * have (localhost for ::1 where there is no IPv6), or that need more than themselves (a link-local one its link): those are
 * left out. An address at which another process has the port is an error: clients using it would reach that process.
 *
 * @returns the port
 * @throws the system's own error, the first one where no address is left
 */
export async function bindEverywhere(bindings: Bindings): Promise<number> {
  const { host, port, bind } = bindings;
  const found = await (bindings.lookup ?? systemLookup)(host);
  // A hosts file with two lines for a name gives its address twice.
  const addresses = new Set(found);
  const failures: unknown[] = [];
  let bound = port;
  for (const address of addresses) {
    try {
      bound = await bind(address, bound);
    } catch (error) {
      if (port !== 0 && isTaken(error)) throw error;
      failures.push(error);
    }
  }
  if (failures.length === addresses.size) throw failures[0];
  return bound;
}

function isTaken(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "EADDRINUSE";
}
