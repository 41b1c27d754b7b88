import { type Command, Option } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { type ExitCode, exitCode, exitCodeHelp } from "../../admin/exit-code.js";
import { addKeyOption } from "../../cli/base/connection.js";

export interface StockConnection {
  /** Base address of a node's port for stock. */
  readonly server?: string;
  readonly apiKey: string;
}

const CODES: Readonly<Record<number, ExitCode>> = {
  400: exitCode.usage,
  401: exitCode.forbidden,
  403: exitCode.forbidden,
  404: exitCode.notFound,
  429: exitCode.notExecuted,
  503: exitCode.notExecuted,
};
const DEFAULT_SERVER = "http://127.0.0.1:8081";
const PATIENCE_MS = 30_000;
export const INVENTORY_PORT_HINT =
  "name it with --server. A node has one where INVENTORY_PORT is set, such as 8090 after: INVENTORY_PORT=8090 npm start";

/** Adds the options that connect a command to the inventory port. @param preset the default key */
export function withInventoryPort(command: Command, examples: readonly string[]): Command {
  return addKeyOption(command, "")
    .addOption(
      new Option(
        "--server <address>",
        `a node's port for stock (INVENTORY_PORT); default: FOLIO_SERVER, or ${DEFAULT_SERVER}`,
      ).env("FOLIO_STOCK_SERVER"),
    )
    .addHelpText("after", `\nExamples:\n${examples.map((example) => `  $ ${example}`).join("\n")}\n${exitCodeHelp}`);
}

/** @param method of a call with a body @returns the answer's JSON @throws CommandFailure */
export async function callStock<Answer>(
  { server = process.env["FOLIO_SERVER"]?.split(",")[0] || DEFAULT_SERVER, apiKey }: StockConnection,
  path: string,
  body?: object,
  method: "POST" | "PUT" = "POST",
): Promise<Answer> {
  const url = `${server.replace(/\/+$/, "")}/v1/${path}`;
  if (!URL.canParse(url)) throw new CommandFailure(exitCode.usage, `--server is ${server}; expected http://host:port`);
  const answer = await fetch(url, {
    headers: { "x-api-key": apiKey, "content-type": "application/json" },
    signal: AbortSignal.timeout(PATIENCE_MS),
    ...(body === undefined ? {} : { method, body: JSON.stringify(body) }),
  }).catch((error: Error) => {
    const { message } = error.cause instanceof Error ? error.cause : error;
    throw new CommandFailure(exitCode.notExecuted, `${server} does not answer: ${message || "no connection"}`);
  });
  const text = await answer.text();
  if (answer.ok) return JSON.parse(text) as Answer;
  // Only a node's own REST port sends this content type.
  if (answer.headers.get("content-type")?.startsWith("application/problem+json") === true) {
    throw new CommandFailure(
      exitCode.usage,
      `${server} is a node's REST port, and stock has a port of its own: ${INVENTORY_PORT_HINT}`,
    );
  }
  throw new CommandFailure(CODES[answer.status] ?? exitCode.unexpected, `${server} refuses: ${messageIn(text)}`);
}

function messageIn(text: string): string {
  try {
    const { message = text.slice(0, 200), details = [] } = JSON.parse(text) as {
      readonly message?: string;
      readonly details?: readonly { readonly field: string; readonly issue: string }[];
    };
    return [message, ...details.map(({ field, issue }) => `${field} ${issue}`)].join("; ");
  } catch {
    return text.slice(0, 200);
  }
}
