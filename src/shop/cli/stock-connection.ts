import { type Command, Option } from "@commander-js/extra-typings";
import { FolioError } from "../../client/error.js";
import type { FolioRestClient, RestCall } from "../../client/rest/client.js";
import { originOf, RestError, sendJson } from "../../client/rest/core.js";
import { DEMO_KEY } from "../../server/public/basics.js";
import { CommandFailure } from "../../tools/api-calls/errors.js";
import { exitCode, exitCodeOf } from "../../tools/api-calls/exit-code.js";
import { readToday } from "../../tools/api-calls/today.js";
import {
  addKeyOption,
  addServerOptions,
  byName,
  type ConnectionOptions,
  connectRest,
  credentialHeaders,
} from "../../tools/cli/base/connection.js";
import { localZone } from "../../tools/cli/base/dates.js";
import { type OptionsOf, optionGroup } from "../../tools/cli/base/define-command.js";

const SERVER = "FOLIO_STOCK_SERVER";
const DEFAULT_SERVER = "http://127.0.0.1:8081";
const TIMEOUT_MS = 30_000;
const INVENTORY_PORT_HINT =
  "pass the inventory port with --server. Set INVENTORY_PORT to open one, for example: INVENTORY_PORT=8090 npm start";

/** Adds the connection options. Both the REST port and the inventory port serve stock. */
export const withStockServer = optionGroup((command: Command, examples: readonly string[]) =>
  addServerOptions(command, examples, SERVER),
);

/**
 * Connects to the given server, with the demo key unless a key is given. Without a server, it uses the usual defaults.
 */
export function connectToStock(options: ConnectionOptions): FolioRestClient {
  const { server = process.env["FOLIO_SERVER"] } = options;
  return connectRest(server === undefined ? options : { apiKey: DEMO_KEY, ...options, server });
}

/**
 * Returns the node's time and the cluster's time zone, to resolve days such as "yesterday". The inventory port doesn't
 * report the zone, so there it uses the response's Date header and this machine's zone.
 */
export function readStockToday(client: FolioRestClient) {
  return readToday(byName(client)).catch(async (error: unknown) => {
    if (!(error instanceof RestError)) throw error;
    const { headers } = await client.answer({ method: "GET", path: "/stock/changes", repeatability: "read" });
    process.stderr.write(`Days are in this machine's time zone, ${localZone()}. The REST port uses the cluster's.\n`);
    return { now: Date.parse(headers.get("date") ?? ""), timeZone: localZone() };
  });
}

interface ListResponse<Item> {
  readonly data: readonly Item[];
  readonly meta: { readonly total_count: number; readonly next_cursor?: string };
}

/** @throws CommandFailure if the node doesn't serve stock */
export async function callList<Item extends object>(
  client: FolioRestClient,
  call: RestCall,
): Promise<ListResponse<Item>> {
  try {
    return (await client.call(call)) as ListResponse<Item>;
  } catch (error) {
    if (!(error instanceof FolioError) || error.code !== "NOT_FOUND") throw error;
    throw new CommandFailure(
      exitCode.usage,
      `this REST port doesn't serve stock (see ORDERS_ENABLED): ${INVENTORY_PORT_HINT}`,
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

export type StockConnection = OptionsOf<typeof withInventoryPort>;

/** Adds the options that connect a command to the inventory port. */
export const withInventoryPort = optionGroup((command: Command, examples: readonly string[]) =>
  addKeyOption(command, "")
    .addOption(
      new Option(
        "--server <address>",
        `the address of a node's inventory API (INVENTORY_PORT); default: FOLIO_SERVER, or ${DEFAULT_SERVER}`,
      ).env(SERVER),
    )
    .addHelpText("after", `\nExamples:\n${examples.map((example) => `  $ ${example}`).join("\n")}`),
);

/**
 * Calls the inventory port once.
 * @param method only used with a body; otherwise the call is a GET
 * @returns the response's JSON
 * @throws CommandFailure
 */
export async function callStock<Result>(
  { server = process.env["FOLIO_SERVER"]?.split(",")[0] || DEFAULT_SERVER, ...credentials }: StockConnection,
  path: string,
  body?: object,
  method: "POST" | "PUT" = "POST",
): Promise<Result> {
  const base = originOf(server);
  const request = { method: body === undefined ? "GET" : method, body, headers: credentialHeaders(credentials) };
  try {
    return (await sendJson(base, { ...request, path: `v1/${path}`, timeoutMs: TIMEOUT_MS })).body as Result;
  } catch (error) {
    if (!(error instanceof FolioError)) throw error;
    // Only the REST port sends errors as problem documents.
    if (error instanceof RestError && error.isProblem) {
      const message = `${server} is a node's REST port, but this command needs the inventory port: ${INVENTORY_PORT_HINT}`;
      throw new CommandFailure(exitCode.usage, message);
    }
    if (error.code !== "OUTCOME_UNKNOWN") throw new CommandFailure(exitCodeOf(error.code), error.message);
    if (body === undefined) throw new CommandFailure(exitCode.notExecuted, error.message);
    throw new CommandFailure(exitCode.outcomeUnknown, `${error.message}; the change may have been made`);
  }
}
