import { chmodSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import type { Test } from "tap";
import type { PostgresqlAddress } from "../../bench/systems/postgresql-server.js";
import { once } from "../cluster/harness/wait.js";
import { temporaryFolder } from "./temporary-folder.js";

const socketOf = ({ host, port }: PostgresqlAddress) => join(host, `.s.PGSQL.${port}`);

/** Stands in for a database's address that can move to another server, as in a failover. */
export class DatabaseProxy {
  readonly address: PostgresqlAddress;
  /** How many connections it has accepted. */
  accepted = 0;
  #target: PostgresqlAddress | undefined;
  readonly #pairs = new Set<readonly [client: Socket, server: Socket]>();

  private constructor(address: PostgresqlAddress, target: PostgresqlAddress) {
    this.address = address;
    this.#target = target;
  }

  static async start(t: Test, target: PostgresqlAddress): Promise<DatabaseProxy> {
    const proxy = new DatabaseProxy({ ...target, host: temporaryFolder(t) }, target);
    const server = createServer((client) => proxy.#join(client));
    // PgBouncer runs as another user.
    chmodSync(proxy.address.host, 0o755);
    await once(server.listen({ path: socketOf(proxy.address), readableAll: true, writableAll: true }), "listening");
    t.teardown(() => {
      proxy.close();
      server.close();
    });
    return proxy;
  }

  /** Breaks the open connections, and rejects new ones. */
  close(): void {
    this.#target = undefined;
    for (const socket of [...this.#pairs].flat()) socket.destroy();
  }

  /** Leaves the open connections without an answer for ever, and rejects new ones. Their server sees them end. */
  silence(): void {
    this.#target = undefined;
    for (const [client, server] of this.#pairs) {
      client.unpipe();
      server.unpipe().removeAllListeners("close").destroy();
    }
  }

  /** Accepts new connections again. */
  leadTo(target: PostgresqlAddress): void {
    this.#target = target;
  }

  #join(client: Socket): void {
    this.accepted++;
    if (this.#target === undefined) {
      client.destroy();
      return;
    }
    const pair = [client, connect(socketOf(this.#target))] as const;
    this.#pairs.add(pair);
    client.on("close", () => this.#pairs.delete(pair));
    for (const [one, other] of [pair, [pair[1], client]] as const) {
      one.on("error", () => undefined).on("close", () => other.destroy());
      one.pipe(other);
    }
  }
}
