import { setTimeout as pause } from "node:timers/promises";
import { FolioError } from "../../../src/client/error.js";
import { FolioClient } from "../../../src/client/folio-client.js";
import { type Attempt, THINK_MS } from "./load.js";
import { within } from "./wait.js";

/** A load of well-behaved clients: each knows all addresses, and fails over. */
export interface ClientLoad {
  readonly attempts: readonly Attempt[];
  readonly drawn: number;
  /** The duration of the slowest successful draw, ms. */
  readonly longestMs: number;
  /** Adds clients that start at this address (host:port). */
  join(address: string, others: readonly string[]): void;
  /** Stops once the calls in flight have finished. */
  stop(): Promise<void>;
}

/** @param addresses the nodes' gRPC addresses; each gets its own clients */
export function startClientLoad(prefix: string, addresses: readonly string[], callersPerNode = 2): ClientLoad {
  const attempts: Attempt[] = [];
  const running: Promise<void>[] = [];
  const clients: FolioClient[] = [];
  let drawn = 0;
  let longestMs = 0;
  let isStopped = false;

  const run = async (client: FolioClient, node: number): Promise<void> => {
    while (!isStopped) {
      const invokedAt = performance.now();
      const { counter, outcome } = await draw(client, prefix);
      const returnedAt = performance.now();
      attempts.push({ node, invokedAt, returnedAt, counter, outcome });
      if (counter !== undefined) {
        drawn++;
        longestMs = Math.max(longestMs, returnedAt - invokedAt);
      }
      await pause(THINK_MS);
    }
  };
  const join = (address: string, others: readonly string[]) => {
    const node = clients.length + 1;
    const client = new FolioClient({ addresses: [address, ...others.filter((other) => other !== address)] });
    clients.push(client);
    for (let place = 0; place < callersPerNode; place++) running.push(run(client, node));
  };
  for (const address of addresses) join(address, addresses);
  return {
    attempts,
    join,
    get drawn() {
      return drawn;
    },
    get longestMs() {
      return longestMs;
    },
    stop: async () => {
      isStopped = true;
      await within("the clients' last draws", Promise.all(running));
      for (const client of clients) client.close();
    },
  };
}

async function draw(client: FolioClient, prefix: string): Promise<Pick<Attempt, "counter" | "outcome">> {
  try {
    const { counter } = await client.next(prefix);
    return { counter, outcome: 200 };
  } catch (error) {
    if (!(error instanceof FolioError)) throw error;
    return { counter: undefined, outcome: error.code === "NOT_EXECUTED" ? 503 : error.code };
  }
}
