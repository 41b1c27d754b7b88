// Every wait here has a time limit, and its error says what was awaited and where.
import { type EventEmitter, once as onceUnlimited } from "node:events";
import { sep } from "node:path";
import { setImmediate as nextTurn, setTimeout as pause } from "node:timers/promises";
import type { NodeExit, NodeRun } from "../../../src/tools/cli/launcher/node-process.js";

/** Long enough for a busy machine, and well below the runner's limit for a whole file. */
export const WAIT_MS = 180_000;
/** For commands that may download or compile something. */
export const BUILD_MS = 840_000;
/** Polling this slowly leaves the processor to the nodes. */
const POLL_MS = 50;
/** Captured at load time, because some tests mock the global timers. */
const { setTimeout: startTimer, clearTimeout: stopTimer } = globalThis;

/** What is being waited for. A function is only called at the timeout, so it can describe the latest state. */
type Description = string | (() => string);

const timers = new Set<NodeJS.Timeout>();

/** The runner calls this after each file, so that a wait that a test has abandoned can't fail a later file. */
export function cancelTimeouts(): void {
  for (const timer of timers) stopTimer(timer);
  timers.clear();
}

/**
 * Calls back with an error that points to the code that is waiting.
 * @returns a function that cancels the timeout
 */
function onTimeout(what: Description, limitMs: number, callback: (error: Error) => void): () => void {
  const origin = new Error();
  const expire = () => {
    const lines = (origin.stack ?? "").replaceAll(sep, "/").split("\n");
    const frames = lines.filter((line) => /^\s+at (?!.*harness\/wait\.[jt]s)/.test(line));
    const where = /\b(?:test|bench)\/[\w./-]+:\d+/.exec(frames.join("\n"))?.[0] ?? "an unknown place";
    const awaited = typeof what === "string" ? what : what();
    const error = new Error(`timed out after ${limitMs / 1000} s at ${where}, waiting for ${awaited}`);
    error.stack = [`Error: ${error.message}`, ...frames].join("\n");
    callback(error);
  };
  // The timer doesn't keep the process alive, so a wait for something that can't happen any more still fails at once.
  const timer = startTimer(expire, limitMs).unref();
  timers.add(timer);
  return () => {
    stopTimer(timer);
    timers.delete(timer);
  };
}

/** Adds a time limit to a promise. @param what completes the error message "waiting for …" */
export function within<Value>(what: Description, work: PromiseLike<Value>, limitMs = WAIT_MS): Promise<Value> {
  return new Promise((resolve, reject) => {
    const cancel = onTimeout(what, limitMs, reject);
    Promise.resolve(work).finally(cancel).then(resolve, reject);
  });
}

interface Polling {
  /** Default: the condition's source code. */
  readonly what?: Description;
  readonly limitMs?: number;
  /** 0 checks in every turn of the event loop. */
  readonly pollMs?: number;
}

/** Polls until the condition holds. The limit also covers a check that never returns. */
export function until(holds: () => boolean | Promise<boolean>, polling: Polling = {}): Promise<void> {
  const { what = () => sourceOf(holds), limitMs = WAIT_MS, pollMs = POLL_MS } = polling;
  let hasEnded = false;
  const poll = async () => {
    while (!hasEnded && !(await holds())) await (pollMs === 0 ? nextTurn() : pause(pollMs));
  };
  return within(what, poll(), limitMs).finally(() => {
    hasEnded = true;
  });
}

/** A condition's source code on one line. */
export function sourceOf(condition: (...parameters: never[]) => unknown): string {
  return String(condition).replace(/\s+/g, " ");
}

/** Node's `once`, with a limit that starts now. */
export function once(emitter: EventEmitter, event: string): ReturnType<typeof onceUnlimited> {
  return within(`the "${event}" event of ${emitter.constructor.name}`, onceUnlimited(emitter, event));
}

/** The global `fetch`, with a limit that includes reading the body. */
export function fetch(url: string | URL, request: RequestInit = {}, limitMs = WAIT_MS): Promise<Response> {
  const late = new AbortController();
  onTimeout(`the response to ${request.method ?? "GET"} ${url}`, limitMs, (error) => late.abort(error));
  // Node 20 can garbage-collect the result of AbortSignal.any before it fires.
  const { signal } = request;
  if (signal?.aborted) late.abort(signal.reason);
  signal?.addEventListener("abort", () => late.abort(signal.reason), { once: true });
  return globalThis.fetch(url, { ...request, signal: late.signal });
}

export function exitOf(node: NodeRun): Promise<NodeExit> {
  return within(`node ${node.id} to exit`, node.exited);
}

export function errorsOf(
  attempts: readonly { readonly counter: number | undefined; readonly outcome: number | string }[],
): (number | string)[] {
  return attempts.filter((attempt) => attempt.counter === undefined).map((attempt) => attempt.outcome);
}

/** Whether the node with this REST origin is ready. */
export async function serves(origin: string): Promise<boolean> {
  try {
    return (await fetch(`${origin}/ready`, { signal: AbortSignal.timeout(5000) })).ok;
  } catch {
    return false;
  }
}
