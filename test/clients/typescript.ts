import type { Test } from "tap";
import { FolioError } from "../../src/client/error.js";
import { FolioClient as FetchClient } from "../../src/client/fetch.js";
import { FolioClient } from "../../src/client/folio-client.js";
import type { FolioClientOptions } from "../../src/client/grpc/transport.js";
import type { AuditOptions, CheckpointOptions, EventsOptions, ExportOptions } from "../../src/client/index.js";
import type { FetchInit } from "../../src/client/rest/core.js";
import { trustedFetch } from "../../src/client/rest/fetch.js";
import type { Driver, Fields } from "./language.js";
import { TransactionCalls } from "./typescript-transactions.js";

function renamed(value: unknown, rename: (name: string) => string): unknown {
  if (Array.isArray(value)) return value.map((item) => renamed(item, rename));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [rename(name), renamed(inner, rename)]));
}

const camelCase = (name: string): string => name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
const snakeCase = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

function overGrpc(options: Fields): FolioClient {
  return new FolioClient(options as unknown as FolioClientOptions);
}

/** Stands in for a program's own fetch, which gets its headers as `Headers`. */
function fetchThatTrusts(ca: string | undefined): typeof globalThis.fetch {
  const fetch = trustedFetch(ca);
  return (url, init) =>
    fetch(String(url), { ...(init as FetchInit), headers: Object.fromEntries(new Headers(init?.headers)) });
}

/** Creates a fetch client. The cast is safe, because the behaviours that run over REST only use calls that it has. */
export function overRest({ tls, addresses, ...options }: Fields): FolioClient {
  const scheme = tls === undefined ? "" : "https://";
  const urls = (addresses as string[]).map((address) => scheme + address);
  const secure = tls === undefined ? {} : { fetch: fetchThatTrusts(Object(tls).ca) };
  return new FetchClient({ addresses: urls, ...secure, ...options }) as unknown as FolioClient;
}

async function taken<Item>(
  events: AsyncIterable<Item> | undefined,
  count = Number.POSITIVE_INFINITY,
): Promise<readonly Item[]> {
  const first: Item[] = [];
  for await (const event of events ?? []) if (first.push(event) === count) break;
  return first;
}

/** Sets variables on top of the original environment. An empty value removes one. */
function setEnvironment(original: NodeJS.ProcessEnv, variables: Fields): void {
  for (const name of Object.keys(process.env)) delete process.env[name];
  for (const [name, value] of Object.entries({ ...original, ...variables }))
    if (value) process.env[name] = String(value);
}

/** Returns each token in turn. null stands for a failure. */
function tokenFunction(tokens: readonly (string | null)[]): () => Promise<string> {
  let calls = 0;
  return async () => tokens[calls++ % tokens.length] ?? Promise.reject(new Error("a secret"));
}

const SETTLING = ["confirm", "release", "void"];

/**
 * Confirms, releases or voids. The TypeScript client takes the target as one argument: a reservation id, or an object
 * that identifies a single number.
 */
async function settle(client: FolioClient | undefined, call: string, fields: Fields): Promise<unknown> {
  const { reservationId, prefix, reason, documentRef, counter, fullNumber, ...name } = fields;
  const number = { counter, fullNumber };
  const options = { reason, documentRef, ...(reservationId === undefined ? {} : number) };
  const named = reservationId ?? { prefix, ...number, ...name };
  return renamed(await Reflect.apply(Reflect.get(client ?? {}, call), client, [named, options]), snakeCase);
}

export function typescriptDriver(t: Test, open = overGrpc): Driver {
  let client: FolioClient | undefined;
  t.teardown(() => client?.close());
  const environment = { ...process.env };
  let transactions: TransactionCalls | undefined;
  const inTransactions = async (call: string, fields: Fields): Promise<unknown> => {
    if (call !== "open") return renamed(await transactions?.call(call, fields), snakeCase);
    transactions = new TransactionCalls(client as FolioClient, fields);
    return null;
  };
  const run = async (call: string, fields: Fields): Promise<unknown> => {
    if (call === "environment") return setEnvironment(environment, fields);
    const [group, name = ""] = call.split(".");
    if (group === "transactions") return inTransactions(name, renamed(fields, camelCase) as Fields);
    if (SETTLING.includes(call)) return settle(client, call, renamed(fields, camelCase) as Fields);
    const { prefix, change, new_value, ...rest } = fields;
    const { count, ...others } = call === "reserve" ? { ...rest, count: undefined } : rest;
    if (call === "reserve" && rest["count"] !== undefined) Object.assign(others, { count: rest["count"] });
    // Only closePeriod takes the period as an argument. Other calls take it as an option.
    const period = call === "close_period" ? others["period"] : undefined;
    const options = renamed(period === undefined ? others : { ...others, period: undefined }, camelCase) as Fields;
    if (call === "client") {
      const { attemptsMax, tokens, ...settings } = options as Record<string, unknown>;
      if (Array.isArray(tokens)) settings["token"] = tokenFunction(tokens);
      client = open(attemptsMax === undefined ? settings : { ...settings, retry: { attemptsMax } });
      return null;
    }
    if (call === "events") {
      const events = client?.events(renamed({ ...fields, take: undefined }, camelCase) as EventsOptions);
      return renamed(await taken(events, Number(fields["take"])), snakeCase);
    }
    // Like `events`, `audit` and `checkpoints` take the prefix as an option instead of an argument.
    if (call === "audit") return renamed(await client?.audit(renamed(fields, camelCase) as AuditOptions), snakeCase);
    if (call === "checkpoints") {
      return renamed(await client?.checkpoints(renamed(fields, camelCase) as CheckpointOptions), snakeCase);
    }
    if (call === "find") return renamed(await client?.find(String(prefix), String(fields["document_ref"])), snakeCase);
    if (call === "export_records") return taken(client?.exportRecords(String(prefix), options as ExportOptions));
    const { numbers, documents, tenant, lastFullNumber, ...named } = options;
    const asked = [
      prefix,
      tenant,
      numbers,
      documents,
      lastFullNumber,
      period,
      count,
      renamed(change, camelCase),
      new_value,
    ].filter((value) => value !== undefined);
    const method: unknown = Reflect.get(client ?? {}, camelCase(call));
    if (typeof method !== "function") throw new Error(`there is no call ${call}`);
    return renamed(await Reflect.apply(method, client, [...asked, named]), snakeCase);
  };
  return {
    run: (call, fields) =>
      run(call, fields).then(
        (answer) => ({ answer: answer ?? null }),
        (error: unknown) => {
          if (!(error instanceof FolioError)) throw error;
          return { error: { ...(renamed({ ...error }, snakeCase) as Fields), message: error.message } };
        },
      ),
  };
}
