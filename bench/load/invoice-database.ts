import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type PostgresqlAddress, type PostgresqlServer, startPostgresql } from "../systems/postgresql-server.js";
import type { DelayedLinks } from "./delayed-links.js";

export interface InvoiceDatabase {
  readonly address: PostgresqlAddress;
  stop(): Promise<void>;
}

const socketOf = ({ host, port }: PostgresqlAddress) => join(host, `.s.PGSQL.${port}`);

/** A new PostgreSQL that syncs each commit. With `links`, a commit also waits for a standby behind one of them. */
export async function startInvoiceDatabase(connections: number, links?: DelayedLinks): Promise<InvoiceDatabase> {
  const folder = mkdtempSync(join(tmpdir(), "folio-invoices-"));
  const servers: PostgresqlServer[] = [];
  const stop = async () => {
    for (const server of servers) await server.stop();
    rmSync(folder, { recursive: true, force: true });
  };
  const settings = { max_connections: String(connections), synchronous_standby_names: links === undefined ? "" : "*" };
  try {
    const primary = await startPostgresql(folder, settings);
    servers.push(primary);
    if (links !== undefined) {
      const delayed = { ...primary.address, port: primary.address.port + 1 };
      await links.toSocket(socketOf(delayed), socketOf(primary.address));
      mkdirSync(join(folder, "standby"));
      servers.push(await startPostgresql(join(folder, "standby"), settings, delayed));
    }
    return { address: primary.address, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
