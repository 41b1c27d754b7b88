import { spawn } from "node:child_process";
import type { Writable } from "node:stream";
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { logVerbosity, setLogVerbosity } from "@grpc/grpc-js";
import closeWithGrace from "close-with-grace";
import type { Logger } from "pino";
import { FolderFailure } from "../../../lib/atomic-file.js";
import { ListenFailure } from "../../../lib/errors.js";
import { LineOutput, lineDescriptor } from "../../../lib/line-output.js";
import { isBlockedPort } from "../../../lib/net/blocked-ports.js";
import { asError, errorText } from "../../../lib/thrown.js";
import { WORKER_MARKER } from "../../../lib/worker-marker.js";
import { Interrupted } from "../../../raft/host.js";
import { StorageFailure } from "../../../raft/offline.js";
import { ConfigError, quoted } from "../../../server/public/basics.js";
import {
  type ClusterView,
  claimNodeIdentity,
  createLogger,
  isFolderHanging,
  loadWorker,
  loadWorkerPool,
  logDropped,
  type NodeOptions,
  type RunningNode,
  startNode,
} from "../../../server/public/node.js";
import {
  addVariables,
  type Config,
  founderWarnings,
  loadConfig,
  nodeEnvironment,
  readSettingsFile,
  requireKeysKept,
  requirePeerTls,
  variableNotices,
  withSecretFiles,
  workerCount,
} from "../../../server/public/settings.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { defineCommand } from "../base/define-command.js";
import { stopSignals } from "../base/signals.js";
import { LOCAL_WRITE } from "../effects.js";
import { buildProgram, runProgram } from "../program.js";
import { findDataDir, requireFixedDataDir, requireNoDataLeftBehind } from "./data-dir.js";
import { keepTicksFast } from "./fast-ticks.js";
import { collectLessOften } from "./heap-growth.js";

/** After a signal, calls in progress get this long to finish. */
const GRACE_MS = 10_000;
const CLOSE_DEADLINE_MS = 20_000;

/**
 * Signals that close-with-grace must not handle. A fault, such as a failed read of a memory-mapped table, must end the
 * process immediately: with a JavaScript listener, the failed instruction would run again forever. The others aren't
 * used to stop a node.
 */
const UNHANDLED_SIGNALS: closeWithGrace.Signals[] = [
  ...(["SIGBUS", "SIGSEGV", "SIGILL", "SIGFPE", "SIGTRAP", "SIGABRT"] as const),
  ...(["SIGQUIT", "SIGUSR2"] as const),
];

/**
 * Runs a command line that starts with `node`.
 * @returns the exit code
 */
export function runFolio(version: string, args: readonly string[]): Promise<number> {
  return runProgram(buildProgram(version, [nodeCommand(version)]), args);
}

/** `folio node`: one node, configured by environment only, until SIGTERM or SIGINT. */
export function nodeCommand(version: string) {
  return (
    defineCommand("node", {
      effect: LOCAL_WRITE,
      exitCodes: {
        0: "stopped gracefully by SIGTERM, SIGINT or (on a terminal) SIGHUP; a second signal exits immediately with 1",
        1: "failed to start, or hit a fatal error; see the last log line (stderr if LOG_LEVEL=silent)",
        2: "invalid command or configuration",
      },
    })
      .description("run one node, configured by environment variables")
      // Not --env-file: Node.js looks for that one everywhere on the command line, and reads it itself.
      .option("--env <file>", "also read variables from a file; the environment takes precedence")
      .addHelpText("after", HELP)
      .action(({ env }, command) => {
        // A worker inherits the node's variables. The file may have changed since, or have been a pipe.
        const hasFile = env !== undefined && process.env[WORKER_MARKER] === undefined;
        const hasOwnDataDir = process.env["DATA_DIR"] !== undefined;
        if (hasFile) readVariables(env, command);
        return runNode(version, { isDataDirFromFile: hasFile && !hasOwnDataDir });
      })
  );
}

function readVariables(file: string, command: CommandUnknownOpts): void {
  try {
    const settings = readSettingsFile(file);
    requireKeysKept(process.env, settings);
    addVariables(process.env, settings);
  } catch (error) {
    command.error(`folio: ${quoted(file)} cannot be read: ${errorText(error)}`, { exitCode: exitCode.usage });
  }
}

const HELP = `
See docs/configuration.md for all variables and their defaults. A new cluster's first start needs every node in PEERS:

  NODE_ID=1 PEERS=1=10.0.0.1:7070,2=10.0.0.2:7070,3=10.0.0.3:7070 HOST=10.0.0.1 TIME_ZONE=Europe/Berlin DATA_DIR=/data PEER_TLS_DIR=/tls folio node

To add a node to a running cluster (it joins as a learner, and becomes a voter unless VOTER=false):

  NODE_ID=4 JOIN=10.0.0.1:7070,10.0.0.2:7070 HOST=10.0.0.4 DATA_DIR=/data PEER_TLS_DIR=/tls folio node`;

function isListenFailure(failure: Error): boolean {
  // The REST server passes on the system's error, which names the address.
  const { syscall } = failure as NodeJS.ErrnoException;
  return failure instanceof ListenFailure || syscall === "listen" || syscall === "getaddrinfo";
}

/** Logs why the node exited. If the log is silent or blocked, the reason goes to stderr. */
function logExit(failure: Error, logger: Logger, output: LineOutput): void {
  const { message } = failure;
  const { sentence, details } = describeFatal(failure);
  logger.fatal(details, sentence);
  if (logger.isLevelEnabled("fatal") && output.flushSync()) return;
  const whole = sentence.includes(message) ? sentence : `${sentence}: ${message}`;
  const errors = new LineOutput(lineDescriptor(process.stderr), () => undefined);
  errors.write(`folio node: ${whole}\n`);
  errors.flushSync();
}

function describeFatal(failure: Error): { readonly sentence: string; readonly details: object } {
  const { message } = failure;
  if (isListenFailure(failure) || failure instanceof FolderFailure || failure instanceof ConfigError) {
    return { sentence: `this node cannot start: ${message}`, details: {} };
  }
  // The message says what is wrong, where, and how to fix it. A stack wouldn't help the operator.
  if (failure instanceof StorageFailure) {
    return { sentence: `this node is exiting: ${message}`, details: { code: failure.code } };
  }
  return { sentence: "this node is exiting after an unexpected error", details: { err: failure } };
}

/** grpc-js writes to stderr what its callers get as errors anyway. GRPC_VERBOSITY turns that back on. */
function silenceGrpc(): void {
  if (process.env["GRPC_VERBOSITY"] === undefined) setLogVerbosity(logVerbosity.NONE);
}

/**
 * Ends the process with a signal, because a normal exit would wait forever for a thread that is blocked on an
 * unresponsive archive folder. Service managers count SIGTERM as a clean stop, and SIGKILL as a failure.
 */
function endBySignal(code: number): void {
  process.removeAllListeners("SIGTERM");
  process.kill(process.pid, code === exitCode.ok ? "SIGTERM" : "SIGKILL");
}

async function runNode(version: string, { isDataDirFromFile }: { readonly isDataDirFromFile: boolean }): Promise<void> {
  keepTicksFast();
  silenceGrpc();
  const env = orExit(() => withSecretFiles(nodeEnvironment(process.env)));
  const config = orExit(() => resolveConfig(env));
  orExit(() => requirePeerTls(config));
  if (isDataDirFromFile) orExit(() => requireNoDataLeftBehind(config.dataDir, env));
  orExit(() => requireFixedDataDir(config, env));
  if (process.env[WORKER_MARKER] !== undefined) return runWorker(config);
  const level = config.logLevel;
  const output = new LineOutput(lineDescriptor(process.stdout), (dropped) => logDropped(logger, dropped));
  process.once("exit", (code) => {
    output.flushSync();
    // True while a read or write of the archive's folder hasn't returned, as on a dead network mount.
    if (isFolderHanging()) endBySignal(code);
  });
  let logger = createLogger({ level, nodeId: config.nodeId }, output);
  // Node's default handler would block on a slow stderr.
  process.removeAllListeners("warning").on("warning", (warning) => logger.warn({ err: warning }, warning.message));
  warnAboutSettings(config, env, logger);
  const systemd = new Systemd(process.env, (message) => logger.warn(message));
  const fatal = (failure: Error) => {
    logExit(failure, logger, output);
    // Exit immediately, so that nothing more is acknowledged.
    process.exit(failure instanceof ConfigError ? exitCode.usage : exitCode.unexpected);
  };
  const stopping = new AbortController();
  const start = async (): Promise<RunningNode | undefined> => {
    try {
      const { nodeId, store } = await claimNodeIdentity(config, logger, stopping.signal);
      logger = createLogger({ level, nodeId }, output);
      return await startNode({
        config: { ...config, nodeId },
        store,
        version,
        logger,
        logLines: output,
        workers: await workersFor(config, output, logger),
        fatal,
        stopping: stopping.signal,
      });
    } catch (error) {
      if (error instanceof Interrupted) return undefined;
      throw error;
    }
  };
  const started = start();
  // Handle signals from the start, because joining can take long.
  const skip = [...UNHANDLED_SIGNALS];
  process.on("SIGBREAK", () => process.emit("SIGINT"));
  if (!stopSignals.includes("SIGHUP")) {
    skip.push("SIGHUP");
    process.on("SIGHUP", () => logger.info("ignoring SIGHUP: this node is not attached to a terminal"));
  }
  const delay = config.shutdownWaitMs + config.shutdownDrainMs + CLOSE_DEADLINE_MS;
  closeWithGrace({ delay, logger: false, skip }, async ({ err, signal }) => {
    if (err !== undefined) fatal(err);
    logger.info({ signal }, "stopping");
    systemd.stopping(delay);
    stopping.abort();
    const node = await started;
    await node?.stop(GRACE_MS);
    logger.info("stopped");
  });
  try {
    const node = await started;
    if (node === undefined) return;
    collectLessOften();
    systemd.watchStart(() => node.backend.cluster());
  } catch (error) {
    fatal(asError(error));
  }
}

async function runWorker(config: Config): Promise<void> {
  const worker = await loadWorker();
  collectLessOften();
  return worker.runWorker(config);
}

/** Only loads the pool if there are workers. */
async function workersFor(config: Config, output: LineOutput, logger: Logger): Promise<NodeOptions["workers"]> {
  const count = workerCount(config);
  if (count === 0) return undefined;
  const { workerPoolFactory } = await loadWorkerPool();
  return workerPoolFactory({ count, logger, writeLine: (line) => output.write(line) });
}

function warnAboutSettings(config: Config, env: NodeJS.ProcessEnv, logger: Logger): void {
  for (const { variable, message } of variableNotices(env)) logger.warn({ variable }, message);
  for (const warning of founderWarnings(config, env)) logger.warn(warning);
  if (isBlockedPort(config.port)) {
    logger.warn(
      `fetch and browsers block PORT ${config.port}, so the console and folio's commands can't call it directly`,
    );
  }
  if (env["DATA_DIR"] && config.dataDir !== env["DATA_DIR"]) logger.warn(otherSpelling(config, env["DATA_DIR"]));
}

function otherSpelling({ dataDir }: Config, meant: string): string {
  return (
    `this node's data is in ${quoted(dataDir)}, which is how an earlier version interpreted DATA_DIR, and that folder is still in use: ` +
    `stop the node and rename the folder to ${quoted(meant)}`
  );
}

function resolveConfig(env: NodeJS.ProcessEnv): Config {
  const config = loadConfig(env);
  if (!env["DATA_DIR"]) return config;
  return { ...config, dataDir: findDataDir(config.dataDir, process.env["DATA_DIR"]) };
}

function orExit<Value>(read: () => Value): Value {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    process.stderr.write(`${error.message}\n`);
    return process.exit(exitCode.usage);
  }
}

const READY_POLL_MS = 100;
/**
 * A shell loop that passes each line to systemd-notify. Node.js can't write to systemd's Unix datagram socket itself.
 * The shell is started once, because forking a large process for each message would be slow.
 */
const RELAY = 'while read -r line; do systemd-notify "$line"; done';

/** Reports to systemd that the node is ready, alive or stopping (sd_notify(3)). Does nothing outside a unit of `Type=notify`. */
class Systemd {
  readonly #relay: Writable | undefined;
  #starting: NodeJS.Timeout | undefined;

  constructor(env: NodeJS.ProcessEnv, warn: (message: string) => void) {
    const { NOTIFY_SOCKET, WATCHDOG_USEC, PATH } = env;
    if (!NOTIFY_SOCKET) return;
    const shell = spawn("/bin/sh", ["-c", RELAY], {
      env: { NOTIFY_SOCKET, PATH },
      stdio: ["pipe", "ignore", "inherit"],
    });
    const failed = ({ message }: Error) => warn(`could not notify systemd: ${message}`);
    shell.on("error", failed).unref();
    this.#relay = shell.stdin.on("error", failed);
    // Send the watchdog signal even while the node isn't ready. It only shows that the event loop runs: a restart by
    // systemd wouldn't bring back a lost majority.
    const watchdogMs = Number(WATCHDOG_USEC) / 1000;
    if (watchdogMs > 0) setInterval(() => this.#send("WATCHDOG=1"), watchdogMs / 3).unref();
  }

  /** Until the node is ready, `systemctl status` shows why it is not. */
  watchStart(view: () => Pick<ClusterView, "ready" | "reason">): void {
    if (this.#relay === undefined) return;
    let shown = "";
    this.#starting = setInterval(() => {
      const { ready, reason } = view();
      if (reason !== shown) this.#send(`STATUS=${reason.replaceAll(/\s/g, " ")}`);
      shown = reason;
      if (!ready) return;
      clearInterval(this.#starting);
      this.#send("READY=1");
    }, READY_POLL_MS).unref();
  }

  /** @param withinMs how long stopping may take, even if the unit allows less */
  stopping(withinMs: number): void {
    clearInterval(this.#starting);
    this.#send(`EXTEND_TIMEOUT_USEC=${withinMs * 1000}`);
  }

  #send(assignment: string): void {
    if (this.#relay?.writableNeedDrain === false) this.#relay.write(`${assignment}\n`);
  }
}
