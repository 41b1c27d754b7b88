import { readFileSync } from "node:fs";
import { type Command, Option } from "commander";
import { exitCodeHelp } from "../../admin/exit-code.js";
import { FolioError } from "../../client/error.js";
import { defaultRetryLimits } from "../../client/failover.js";
import { FolioRestClient } from "../../client/rest/client.js";
import { plainList, plainText } from "../../node/config/unquote.js";
import { choosesOutput, type OutputFormat } from "../output/output.js";
import { takesKey } from "./key-option.js";
import { CLUSTER_FOLDER, localServers } from "./local-cluster.js";
import { milliseconds } from "./option-values.js";

/** The options of every command that talks to a node. */
export interface ConnectionOptions {
  /** undefined: the local cluster's. */
  readonly server?: string;
  readonly apiKey?: string;
  readonly ca?: string;
  /** undefined: as long as calls take, but none waits for a node to come up. */
  readonly deadline?: number;
  readonly output: OutputFormat;
}

/**
 * Adds the options and, below the command's help, its examples and the exit codes.
 * @param variable that names servers where the command does not
 */
export function talksToServer(command: Command, examples: readonly string[], variable = "FOLIO_SERVER"): Command {
  takesKey(command)
    .addOption(
      new Option(
        "--server <addresses>",
        `REST addresses of nodes, comma-separated: all are tried; default: the local cluster that runs on ${CLUSTER_FOLDER}, or http://127.0.0.1:8080 to 8082`,
      ).env(variable),
    )
    .addOption(
      new Option("--ca <file>", "the certificate authority to trust, such as ca.crt of `folio certs`").env("FOLIO_CA"),
    )
    .addOption(
      new Option(
        "--deadline <ms>",
        `how long the call may take with all its retries; default ${defaultRetryLimits.deadlineMs}, or at once where no node can be reached`,
      ).argParser(milliseconds),
    );
  return choosesOutput(command, "the server's answer as it is", ["table", "json", "csv"]).addHelpText(
    "after",
    `\nExamples:\n${examples.map((example) => `  $ ${example}`).join("\n")}\n${exitCodeHelp}`,
  );
}

/** Nodes that the caller names, or those of the local cluster. */
export interface NamedNodes {
  readonly servers: readonly string[];
  /** The authority of their certificates, in PEM; undefined: those that Node knows. */
  readonly ca: string | undefined;
}

/** @throws FolioError VALIDATION_ERROR */
export function namedNodes(options: Pick<ConnectionOptions, "server" | "ca">): NamedNodes {
  const { servers, ca = options.ca } =
    options.server === undefined ? localServers() : { servers: serversIn(options.server) };
  if (servers.length === 0) throw new FolioError("VALIDATION_ERROR", "--server names no server", { field: "server" });
  return { servers, ca: ca === undefined ? undefined : authorityIn(ca) };
}

/** @param presetMs the timeout if the user sets none */
export function connect(options: ConnectionOptions, presetMs: number = defaultRetryLimits.deadlineMs): FolioRestClient {
  const { servers, ca } = namedNodes(options);
  return new FolioRestClient({
    servers,
    deadlineMs: options.deadline ?? presetMs,
    ...(options.deadline === undefined ? { retry: { waitsForNodes: false } } : {}),
    ...(options.apiKey === undefined ? {} : { apiKey: options.apiKey }),
    ...(ca === undefined ? {} : { ca }),
  });
}

/** How a node of an earlier version answers a call or a field that it doesn't have yet. */
export function isUnknownCall(error: unknown): boolean {
  return error instanceof FolioError && (error.code === "NOT_FOUND" || error.code === "VALIDATION_ERROR");
}

function serversIn(text: string): readonly string[] {
  return plainList(plainText(text)).filter((server) => server !== "");
}

function authorityIn(path: string): string {
  try {
    const text = readFileSync(path, "utf8");
    if (text.includes("-----BEGIN CERTIFICATE-----")) return text;
  } catch (error) {
    throw new FolioError("VALIDATION_ERROR", `--ca: ${(error as Error).message}`, { field: "ca" });
  }
  throw new FolioError("VALIDATION_ERROR", `--ca: ${path} holds no certificate in PEM`, { field: "ca" });
}
