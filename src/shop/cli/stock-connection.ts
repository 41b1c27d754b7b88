import type { Command } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { addServerOptions, type ConnectionOptions, connect } from "../../cli/base/connection.js";
import { FolioError } from "../../client/error.js";
import type { FolioRestClient, RestCall } from "../../client/rest/client.js";
import { INVENTORY_PORT_HINT } from "./stock-calls.js";

const SERVER = "FOLIO_STOCK_SERVER";
/** The key that the inventory port accepts while no keys are configured. */
const PRESET_KEY = "demo";

/** Adds the connection options. Both the REST port and the inventory port serve stock. */
export function withStockServer(command: Command, examples: readonly string[]): Command {
  return addServerOptions(command, examples, SERVER);
}

export function connectToStock(options: ConnectionOptions): FolioRestClient {
  const { server = process.env["FOLIO_SERVER"] } = options;
  return connect(server === undefined ? options : { apiKey: PRESET_KEY, ...options, server });
}

interface ListAnswer<Item> {
  readonly data: readonly Item[];
  readonly meta: { readonly total_count: number; readonly next_cursor?: string };
}

/** @throws CommandFailure where the node serves no stock */
export async function callList<Item extends object>(
  client: FolioRestClient,
  call: RestCall,
): Promise<ListAnswer<Item>> {
  try {
    return (await client.call(call)) as ListAnswer<Item>;
  } catch (error) {
    if (!(error instanceof FolioError) || error.code !== "NOT_FOUND") throw error;
    throw new CommandFailure(
      exitCode.usage,
      `this is a node's REST port without stock (ORDERS_ENABLED): ${INVENTORY_PORT_HINT}`,
    );
  }
}

/** Yields every item of a list once, even if the list changes meanwhile. */
export async function* eachListed<Item extends object>(client: FolioRestClient, path: string): AsyncGenerator<Item> {
  for (let cursor: string | undefined; ; ) {
    const query = { page_size: 100, cursor };
    const { data, meta } = await callList<Item>(client, { method: "GET", path, query, repeatability: "read" });
    yield* data;
    cursor = meta.next_cursor;
    if (cursor === undefined) return;
  }
}
