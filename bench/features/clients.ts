import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { parse } from "yaml";
import { FolioClient } from "../../src/client/folio-client.js";
import { type Caller, callsOf, type Target } from "./caller.js";
import { REQUEST_OF_RPC, REQUESTS } from "./requests.js";
import type { Fields } from "./rest.js";

const ROOT = new URL("../../../", import.meta.url);
export const PYTHON_CALLS = fileURLToPath(new URL("bench/python/calls.py", ROOT));

type Language = "typescript" | "python" | "go";

interface Method {
  readonly rpc: string;
  /** Its positional parameters. */
  readonly takes?: string | Partial<Record<Language, string>>;
}

/** The clients' methods, by their names in Python. The import is written by hand, so the file doesn't list it. */
const METHODS: Readonly<Record<string, Method>> = {
  ...parse(readFileSync(new URL("clients/surface.yaml", ROOT), "utf8")).calls,
  import_numbers: { rpc: "ImportNumbers", takes: "prefix numbers" },
};

type Invoke = (method: string, positional: readonly unknown[], options: Fields) => Promise<unknown>;

/** Splits a request into a method's positional parameters and its options. */
function argumentsOf(language: Language, { takes = "" }: Method, request: Fields): [unknown[], Fields] {
  const { config, ...options } = request;
  if (config !== undefined) {
    const { prefix, ...change } = config as Fields;
    return [[prefix, change], options];
  }
  // Python takes every parameter by its name.
  if (language === "python") return [[], request];
  const names: string[] = (typeof takes === "string" ? takes : (takes[language] ?? "")).match(/\w+/g) ?? [];
  if (names.includes("number")) {
    const { prefix, full_number, ...others } = request;
    return [[{ prefix, full_number }], others];
  }
  const others = Object.entries(request).filter(([name]) => !names.includes(name));
  return [names.map((name) => request[name]), Object.fromEntries(others)];
}

function clientCalls(language: Language, { state }: Target, invoke: Invoke) {
  const sampleOf = (name: string) => {
    const rpc = METHODS[name]?.rpc.replace(/^./, (letter) => letter.toLowerCase()) ?? "";
    return REQUEST_OF_RPC[rpc] ?? rpc;
  };
  const send = (name: string, request: Fields) =>
    invoke(name, ...argumentsOf(language, METHODS[name] as Method, request));
  return { name: language, ...callsOf(state, REQUESTS, { names: Object.keys(METHODS), sampleOf, send }) };
}

function camelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

function withCamelKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withCamelKeys);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [camelCase(name), withCamelKeys(inner)]));
}

export function typescriptCaller(target: Target): Caller {
  const client = new FolioClient({ addresses: [target.address], apiKey: target.apiKey });
  const invoke: Invoke = async (method, positional, options) => {
    const result = await Reflect.get(client, camelCase(method)).apply(client, withCamelKeys([...positional, options]));
    if (Symbol.asyncIterator in Object(result)) for await (const _ of result);
  };
  return { ...clientCalls("typescript", target, invoke), close: () => client.close() };
}

/**
 * Starts go/calls or python/calls.py. Each reads a call as a line of JSON, and responds with a JSON string: the error,
 * or "" after a success.
 */
export function programCaller(
  language: "python" | "go",
  [program, ...parameters]: readonly [string, ...string[]],
  target: Target,
): Caller {
  const child = spawn(program, [...parameters, target.address, target.apiKey], { stdio: ["pipe", "pipe", "inherit"] });
  // If the program has ended, the missing response fails the call.
  child.stdin.on("error", () => undefined);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const invoke: Invoke = async (method, positional, options) => {
    const call = { method: language === "go" ? camelCase(`_${method}`) : method, positional, options };
    child.stdin.write(`${JSON.stringify(language === "go" ? withCamelKeys(call) : call)}\n`);
    const { done, value } = await lines.next();
    const error = done ? `the ${language} program has ended` : JSON.parse(value);
    if (error !== "") throw new Error(error);
  };
  return { ...clientCalls(language, target, invoke), pid: child.pid, close: () => child.kill() };
}
