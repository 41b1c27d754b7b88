import { parse } from "csv-parse/sync";
import type { Outcome } from "../../tools/cli/harness/in-process.js";

/** What a program can read from the answer to a call. */
export interface Observation {
  /** An HTTP status, or the name of a gRPC status. */
  readonly status?: number | string;
  readonly exit?: number;
  /** The error code on stderr. */
  readonly error?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  /** The message and the details of a gRPC error. */
  readonly failure?: unknown;
  /** A JSON value, the lines of NDJSON or `--plain`, a gRPC message, or those of a stream. */
  readonly body?: unknown;
  readonly columns?: readonly string[];
  /** The rows of a CSV file by column name, so that a moved column is only one difference. */
  readonly rows?: readonly Readonly<Record<string, unknown>>[];
  /** Each metric's type. */
  readonly metrics?: Readonly<Record<string, string>>;
}

const HEADERS = /^(?:content-type|content-disposition|cache-control|etag|allow|idempoten.*|www-authenticate)$/;

export function isSuccess({ status, exit }: Observation): boolean {
  if (typeof status === "string") return status === "OK";
  return status === undefined ? exit === 0 : status < 400;
}

export async function observeResponse(response: Response): Promise<Observation> {
  const headers = Object.fromEntries([...response.headers].filter(([name]) => HEADERS.test(name)));
  return { status: response.status, headers, ...readBody(headers["content-type"] ?? "", await response.text()) };
}

function readBody(type: string, text: string): Observation {
  if (type.includes("ndjson")) return { body: jsonLines(text) };
  if (type.includes("json")) return { body: JSON.parse(text) };
  if (type.includes("csv")) return readCsv(text);
  const types = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)];
  return types.length === 0 ? {} : { metrics: Object.fromEntries(types.map(([, name, type]) => [name, type])) };
}

/** Tables and sentences are for people, so only the exit code of such a command counts. */
export function observeCommand(words: readonly string[], { code, stdout, stderr }: Outcome): Observation {
  const outcome = { exit: code, error: /^folio: ([A-Z_]+):/m.exec(stderr)?.[1] };
  if (stdout === "") return outcome;
  if (words.includes("csv")) return { ...outcome, ...readCsv(stdout) };
  if (words.includes("--plain")) return { ...outcome, body: stdout.split("\n") };
  if (!words.includes("json")) return outcome;
  return { ...outcome, body: /^\{.*\}\n\{/.test(stdout) ? jsonLines(stdout) : JSON.parse(stdout) };
}

function jsonLines(text: string): unknown[] {
  return text.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line)]));
}

function readCsv(text: string): Observation {
  const [columns = [], ...rows] = parse(text, { bom: true });
  return { columns, rows: rows.map((row) => Object.fromEntries(columns.map((name, at) => [name, readText(row[at])]))) };
}

/** Parses a CSV cell or gRPC string that contains JSON, so that the comparison allows new fields inside it too. */
export function readText(text: string | undefined): unknown {
  return text !== undefined && /^\[?\{"|^\["/.test(text) ? JSON.parse(text) : text;
}
