import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";

const POLL_MS = 20;
const START_MAX_MS = 60_000;
/** How much of the server's output is kept for an error message. */
const LOG_CHARACTERS = 4000;

/** A server that the benchmark starts and stops. */
export class ServerProcess {
  readonly #child: ChildProcess;
  readonly #program: string;
  #log = "";

  constructor(
    program: string,
    parameters: readonly string[],
    options: Pick<SpawnOptions, "cwd" | "env" | "uid" | "gid" | "detached"> = {},
  ) {
    this.#program = program;
    this.#child = spawn(program, parameters, { ...options, stdio: ["ignore", "ignore", "pipe"] });
    this.#child.stderr?.on("data", (chunk: Buffer) => {
      this.#log = (this.#log + chunk.toString()).slice(-LOG_CHARACTERS);
    });
    const kill = () => this.signal("SIGKILL");
    process.on("exit", kill);
    this.#child.once("close", () => process.off("exit", kill));
    this.#child.on("error", (error) => {
      this.#log += error.message;
    });
  }

  /** @throws Error if it never started */
  get pid(): number {
    if (this.#child.pid === undefined) throw new Error(`${this.#program} does not start: ${this.#log}`);
    return this.#child.pid;
  }

  get hasEnded(): boolean {
    return this.#child.pid === undefined || this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  /** The end of what it wrote to stderr. */
  get log(): string {
    return this.#log;
  }

  /** Waits until the server writes this text to stderr. */
  waitForOutput(text: string): Promise<void> {
    return this.waitUntil(() => Promise.resolve(this.#log.includes(text)));
  }

  /** Polls until the check passes. @throws Error with the server's output if it exits first or takes too long */
  async waitUntil(asks: () => Promise<boolean>): Promise<void> {
    const late = performance.now() + START_MAX_MS;
    while (!(await asks().catch(() => false))) {
      if (this.hasEnded || performance.now() > late) {
        await this.stop("SIGKILL");
        throw new Error(`${this.#program} does not start: ${this.#log}`);
      }
      await pause(POLL_MS);
    }
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    if (this.hasEnded) return;
    const ended = once(this.#child, "exit");
    this.#child.kill(signal);
    await ended;
  }
}
