import { readFileSync } from "node:fs";
import { type Command, Option } from "commander";
import { exitCodeHelp } from "../../admin/exit-code.js";
import { FolioError } from "../../client/error.js";
import { defaultRetryLimits } from "../../client/failover.js";
import { FolioRestClient } from "../../client/rest/client.js";
import { plainList, plainText } from "../../node/config/unquote.js";
import { addOutputOption, type OutputFormat } from "../output/output.js";
import { addKeyOption } from "./key-option.js";
import { CLUSTER_FOLDER, localServers } from "./local-cluster.js";
import { milliseconds } from "./option-values.js";

/** The options of every command that talks to a node. */
export interface ConnectionOptions {
  /** Defaults to the local cluster. */
  readonly server?: string;
  readonly apiKey?: string;
  readonly ca?: string;
  /** If omitted, the default deadline applies and calls don't wait for a node to start. */
  readonly deadline?: number;
  readonly output: OutputFormat;
}

/**
 * Adds the connection options, and appends the examples and exit codes to the command's help.
 * @param variable the environment variable that --server falls back to
 */
export function addServerOptions(command: Command, examples: readonly string[], variable = "FOLIO_SERVER"): Command {
  addKeyOption(command)
    .addOption(
      new Option(
        "--server <addresses>",
        `the nodes' REST addresses, comma-separated; default: the local cluster in ${CLUSTER_FOLDER}, or http://127.0.0.1:8080 to 8082`,
      ).env(variable),
    )
    .addOption(
      new Option("--ca <file>", "the certificate authority to trust, such as ca.crt of `folio certs`").env("FOLIO_CA"),
    )
    .addOption(
      new Option(
        "--deadline <ms>",
        `the timeout, including retries; default: ${defaultRetryLimits.deadlineMs}, but fails at once if no node is reachable`,
      ).argParser(milliseconds),
    );
  return addOutputOption(command, "the server's response, unchanged", ["table", "json", "csv"]).addHelpText(
    "after",
    `\nExamples:\n${examples.map((example) => `  $ ${example}`).join("\n")}\n${exitCodeHelp}`,
  );
}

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
export function connect(options: ConnectionOptions, presetMs: number = defaultRetryLimits.deadlineMs): FolioRestClient {
  const { servers, ca } = resolveServers(options);
  return new FolioRestClient({
    servers,
    deadlineMs: options.deadline ?? presetMs,
    retry: { waitsForNodes: options.deadline !== undefined },
    ...(options.apiKey === undefined ? {} : { apiKey: options.apiKey }),
    ...(ca === undefined ? {} : { ca }),
  });
}

/** Whether the error is how an older node rejects a call or field that it doesn't support. */
export function isUnknownCall(error: unknown): boolean {
  return error instanceof FolioError && (error.code === "NOT_FOUND" || error.code === "VALIDATION_ERROR");
}

function parseServers(text: string): readonly string[] {
  return plainList(plainText(text)).filter((server) => server !== "");
}

function readCertificate(path: string): string {
  try {
    const text = readFileSync(path, "utf8");
    if (text.includes("-----BEGIN CERTIFICATE-----")) return text;
  } catch (error) {
    throw new FolioError("VALIDATION_ERROR", `--ca: ${(error as Error).message}`, { field: "ca" });
  }
  throw new FolioError("VALIDATION_ERROR", `--ca: ${path} contains no PEM certificate`, { field: "ca" });
}
