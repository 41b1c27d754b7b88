import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { type Command, type CommandResult, levelOf } from "../../../src/sequence/command.js";
import { configure, World } from "../world.js";
import { type Life, type Scene, type Step, toCommand } from "./generator.js";
import { Books, Discrepancy, insist, MANUAL_LEVEL } from "./ledger/books.js";
import { judge } from "./ledger/commands.js";
import { describe, numbersIn } from "./observe.js";
import { compareReads } from "./reads.js";
import { compareReports } from "./reports.js";

/** In the past, because reports decide by the real clock which reservations have expired. */
const YEAR = 2020;

/** Plays one life against the real state machine and the ledger. */
export class LifeRun {
  readonly world = new World();
  readonly books = new Books();
  /** A fault below MANUAL_LEVEL ended the life. Those levels can't be mended, since old logs must replay unchanged. */
  isAbandoned = false;
  readonly #sent: Command[] = [];
  readonly #scene: Scene = { books: this.books, sent: this.#sent, prefixes: ["A", "B"], year: YEAR };
  readonly #transcript: (() => string)[] = [];
  #entry: Command[] = [];

  /** @returns every call so far and what went wrong, if Folio and the ledger disagree or Folio throws */
  async play({ level, definition, skipped, steps }: Life): Promise<string | undefined> {
    const { world, books } = this;
    world.time = Date.UTC(YEAR, 11, 31, 8);
    world.level = level;
    books.level = level;
    this.#transcript.push(() => `level ${level}`);
    try {
      this.#send(configure("A", definition));
      for (const step of steps) if (!skipped.includes(step.does)) await this.#take(step);
      await this.#take({ does: "raiseLevel" });
      this.#transcript.push(() => "final reads");
      await compareReads(world, books);
      await compareReports(world, books);
      return undefined;
    } catch (cause) {
      this.isAbandoned = world.level < MANUAL_LEVEL;
      const problem = cause instanceof Discrepancy ? cause.message : String((cause as Error).stack);
      return this.isAbandoned ? undefined : [...this.#transcript.map((line) => line()), `=> ${problem}`].join("\n");
    } finally {
      await world.state.close();
    }
  }

  async #take(step: Step): Promise<void> {
    const { world } = this;
    if (!("isJoined" in step && step.isJoined)) this.#applyEntry();
    if ("fields" in step) {
      this.#send(toCommand(step, this.#scene));
      return;
    }
    if (step.does === "raiseLevel" && world.level === NEWEST_LEVEL) return;
    this.#transcript.push(() => ("ms" in step ? `${step.does} ${step.ms} ms` : step.does));
    if ("ms" in step) world.time += step.ms;
    if (step.does === "runFast") world.aheadMs += step.ms;
    if (step.does === "raiseLevel") world.level = NEWEST_LEVEL;
    if (step.does === "restart") await world.restart();
    if (step.does === "wait") await this.#idle();
  }

  /** Like an idle node, writes a checkpoint and loads the store's key filter, which takes a turn per page. */
  async #idle(): Promise<void> {
    await this.world.checkpoint();
    for (let turn = 0; turn < 4; turn++) await new Promise(setImmediate);
  }

  /** Like the API, sends only what the cluster's level supports. */
  #send(command: Command | undefined): void {
    if (command === undefined || levelOf(command) > this.world.level) return;
    this.#entry.push(command);
    this.#sent.push(command);
  }

  #applyEntry(): void {
    const commands = this.#entry;
    if (commands.length === 0) return;
    this.#entry = [];
    const { time, steadyTime, level, index } = this.world;
    let results: readonly CommandResult[] = [];
    const idOf = (ordinal: number) => `${index + 1}-${ordinal}`;
    this.#transcript.push(() => commands.map((one, at) => `${idOf(at)} ${describe(one, results[at])}`).join("\n"));
    ({ results } = this.world.entry(commands));
    for (const [ordinal, command] of commands.entries()) {
      const result = results[ordinal];
      insist(result !== undefined, "a command has no result");
      const call = { command, result, numbers: numbersIn(result), id: idOf(ordinal), time, steadyTime, level };
      judge(this.books, call);
    }
  }
}
