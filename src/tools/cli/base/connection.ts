import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Writable } from "node:stream";
import { type Command, type CommandUnknownOpts, Option } from "@commander-js/extra-typings";
import { FolioError } from "../../../client/error.js";
import { defaultRetryLimits } from "../../../client/failover.js";
import { FolioRestClient } from "../../../client/rest/client.js";
import { originOf, withReplayed } from "../../../client/rest/core.js";
import { httpFetch, trustedFetch } from "../../../client/rest/fetch.js";
import { isBlockedPort } from "../../../lib/net/blocked-ports.js";
import { errorText } from "../../../lib/thrown.js";
import { withTrustedIntermediates } from "../../../lib/tls/authorities.js";
import { plainList, plainText } from "../../../server/public/basics.js";
import { type CallOptions, callWith, downloadWith } from "../../api-calls/calls.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { CLUSTER_FOLDER, localServers } from "../launcher/control.js";
import { addOutputOption } from "../output/output.js";
import { type OptionsOf, optionGroup } from "./define-command.js";
import { milliseconds } from "./option-values.js";

/** The options of every command that talks to a node. Without a deadline, calls don't wait for a node to start. */
export type ConnectionOptions = OptionsOf<typeof addServerOptions>;

/**
 * Adds the connection options, and appends the examples to the command's help.
 * @param variable the environment variable that --server falls back to
 */
export const addServerOptions = optionGroup(
  (command: Command, examples: readonly string[], variable: string = "FOLIO_SERVER") => {
    const connected = addKeyOption(command)
      .addOption(
        new Option(
          "--server <addresses>",
          `the nodes' REST addresses, comma-separated; default: the local cluster in ${CLUSTER_FOLDER}, or http://127.0.0.1:8080 to 8082`,
        ).env(variable),
      )
      .addOption(
        new Option("--ca <file>", "the certificate authority to trust, such as ca.crt from `folio certs`").env(
          "FOLIO_CA",
        ),
      )
      .addOption(
        new Option(
          "--deadline <ms>",
          `the total timeout, including retries; by default ${defaultRetryLimits.deadlineMs} (more for imports and new members, and none while a node works on a report or export), and the command fails immediately if no node is reachable`,
        ).argParser(milliseconds),
      );
    return addOutputOption(connected, "the server's response, unchanged", ["table", "json", "csv"]).addHelpText(
      "after",
      `\nExamples:\n${examples.map((example) => `  $ ${example}`).join("\n")}`,
    );
  },
);

/** The nodes given by --server, or those of the local cluster. */
export interface ResolvedServers {
  readonly servers: readonly string[];
  /** The CA certificate in PEM; undefined uses Node's built-in ones. */
  readonly ca: string | undefined;
}

/** @throws FolioError VALIDATION_ERROR */
export function resolveServers(options: Pick<ConnectionOptions, "server" | "ca">): ResolvedServers {
  const { servers, ca = options.ca } =
    options.server === undefined ? localServers() : { servers: parseServers(options.server) };
  if (servers.length === 0) throw new FolioError("VALIDATION_ERROR", "--server is empty", { field: "server" });
  return { servers, ca: ca === undefined ? undefined : readCertificate(ca) };
}

/** @param presetMs the timeout if the user sets none */
export function connect(options: ConnectionOptions, presetMs?: number) {
  return byName(connectRest(options, presetMs), options.deadline);
}

/** Calls endpoints by their names. @param deadlineMs the user's own deadline, which also ends long work */
export function byName(client: FolioRestClient, deadlineMs?: number) {
  return {
    call: callWith<CallOptions>(async (call, options) => {
      if (call.isLongRead) return withReplayed(await client.longRead(call, deadlineMs));
      // A read can always be retried. By default, a change isn't sent again once it may have executed.
      const repeatability = call.method === "GET" ? "read" : "once";
      return withReplayed(await client.answer({ ...call, repeatability, ...options }));
    }),
    download: downloadWith(({ path, query }) => client.download(path, query, deadlineMs)),
  };
}

export function connectRest(options: ConnectionOptions, presetMs = defaultRetryLimits.deadlineMs): FolioRestClient {
  const { servers, ca } = resolveServers(options);
  const blocked = servers.filter((server) => isBlockedPort(Number(originOf(server).port)));
  // No node will ever answer at a blocked port, so there is nothing to wait for.
  const isBlocked = blocked.length === servers.length;
  const settings = {
    servers,
    deadlineMs: options.deadline ?? presetMs,
    retry: { waitsForNodes: options.deadline !== undefined && !isBlocked },
    ...credentialsOf(options),
    ...(ca === undefined ? {} : { ca }),
  };
  // Only `fetch` rejects such a port, and so tells the user that browsers and the clients can't use it either. And
  // on Node.js 24.0 to 24.4, only `fetch` obeys NODE_USE_ENV_PROXY.
  const needsFetch = blocked.length > 0 || Boolean(process.env["NODE_USE_ENV_PROXY"]);
  return new FolioRestClient(settings, needsFetch ? trustedFetch(ca) : httpFetch(ca));
}

type Credentials = Pick<ConnectionOptions, "apiKey" | "token">;

/** The token or else the key. Sending both would give the key's permissions on a node that takes no tokens. */
export function credentialsOf({ apiKey, token }: Credentials): { readonly apiKey?: string; readonly token?: string } {
  if (token !== undefined) return { token };
  return apiKey === undefined ? {} : { apiKey };
}

export function credentialHeaders({ apiKey, token }: Credentials): Record<string, string> {
  if (token !== undefined) return { authorization: `Bearer ${token}` };
  return apiKey === undefined ? {} : { "x-api-key": apiKey };
}

function parseServers(text: string): readonly string[] {
  return plainList(plainText(text)).filter((server) => server !== "");
}

function readCertificate(path: string): string {
  try {
    const text = readFileSync(path, "utf8");
    if (text.includes("-----BEGIN CERTIFICATE-----")) return withTrustedIntermediates(text);
  } catch (error) {
    throw new FolioError("VALIDATION_ERROR", `--ca: ${errorText(error)}`, { field: "ca" });
  }
  throw new FolioError("VALIDATION_ERROR", `--ca: ${path} contains no PEM certificate`, { field: "ca" });
}

/** The value that makes the command prompt for the key, or read it from stdin: `--api-key - < key.txt`. */
const FROM_STDIN = "-";
const HELP =
  "the API key, sent as X-API-Key. Other users can see command-line options, so prefer FOLIO_API_KEY, or pass - to be prompted";
const TOKEN_HELP = "an access token to send instead of the API key. Prefer FOLIO_TOKEN, or pass - to be prompted";

/** Adds --api-key and --token. @param preset the default key */
export const addKeyOption = optionGroup((command: Command, preset?: string) => {
  const option = new Option("--api-key <key>", HELP).env("FOLIO_API_KEY").argParser(plainText);
  return command
    .addOption(preset === undefined ? option : option.default(preset))
    .addOption(new Option("--token <token>", TOKEN_HELP).env("FOLIO_TOKEN").argParser(plainText))
    .hook("preAction", async (_command, action) => {
      if (action.opts()["apiKey"] === FROM_STDIN) action.setOptionValue("apiKey", await promptFor("--api-key", "key"));
      if (action.opts()["token"] !== undefined) action.setOptionValue("token", await chooseToken(action));
    });
});

/** @returns undefined if FOLIO_TOKEN is empty, or --api-key overrides it @throws CommandFailure */
async function chooseToken(action: CommandUnknownOpts): Promise<string | undefined> {
  const { token: given, apiKey } = action.opts();
  const hasKeyOption = Boolean(apiKey) && action.getOptionValueSource("apiKey") !== "env";
  if (action.getOptionValueSource("token") === "env" && (given === "" || hasKeyOption)) return undefined;
  const token = given === FROM_STDIN ? await promptFor("--token", "token") : String(given);
  if (/^[!-~]+$/.test(token)) return token;
  throw new CommandFailure(
    exitCode.usage,
    "--token or FOLIO_TOKEN must be printable ASCII characters without spaces, and without the word Bearer",
  );
}

/** Reads a secret from stdin without echoing it. @throws CommandFailure if it is empty */
async function promptFor(option: string, what: "key" | "token"): Promise<string> {
  const { stdin, stderr } = process;
  const isTerminal = stdin.isTTY === true;
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const reader = createInterface({ input: stdin, output: nowhere, terminal: isTerminal });
  if (isTerminal) stderr.write(what === "key" ? "API key: " : "Token: ");
  const line = await new Promise<string>((resolve) => {
    reader.once("line", resolve).once("close", () => resolve(""));
  });
  reader.close();
  if (isTerminal) stderr.write("\n");
  const key = plainText(line);
  if (key === "")
    throw new CommandFailure(exitCode.usage, `${option} - reads the ${what} from standard input, which was empty`);
  return key;
}
