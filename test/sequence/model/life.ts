import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { Command, CommandResult, Configure } from "../../../src/sequence/command.js";
import { pauseSequences } from "../../../src/sequence/machine/restore/pause-sequences.js";
import { beyond, readReaches } from "../../../src/sequence/machine/restore/reaches.js";
import { tryDefinitions } from "../../../src/sequence/public/queries.js";
import { readReachesAfter } from "../../../src/server/recovery/rebuild/issued.js";
import type { OfflineNode } from "../../../src/server/recovery/rebuild/offline-node.js";
import type { Api } from "../../../src/tools/api-calls/calls.js";
import { readFormats } from "../../../src/tools/api-calls/format-history.js";
import type { Finding } from "../../../src/tools/lists/reconciling/findings.js";
import { issuedNumbers } from "../../../src/tools/lists/reconciling/issued-numbers.js";
import { prepareList } from "../../../src/tools/lists/reconciling/prepare-list.js";
import { reconcile as reconcileList } from "../../../src/tools/lists/reconciling/reconcile.js";
import { ExportCheck } from "../../../src/tools/verify/export.js";
import { configure, NOBODY, NumberingWorld } from "../world.js";
import { firstLevelOf } from "./first-level.js";
import { withGap } from "./gap-lives.js";
import { type CommandStep, type Scene, type Step, toCommand } from "./generator.js";
import { describe, numbersIn } from "./observe.js";
import { Books, Discrepancy, insist, MANUAL_LEVEL, type Sequence } from "./reference/books.js";
import { judge, restoreBooks } from "./reference/commands.js";
import { judgeReconciliation } from "./reference/lists.js";
import { judgePreview, judgeStatus } from "./reference/predictions.js";
import { QUERY_JUDGES, type QueryName } from "./reference/queries.js";
import type { Folio } from "./reference/reader.js";
import { RESETS_LEVEL, withResetKey } from "./reset-lives.js";
import { type Request, type RestDriver, toRequest } from "./rest.js";
import type { RestoreLife } from "./restore-lives.js";
import { type Disaster, lossSince, RestoreProcedure } from "./restore-procedure.js";
import { withSiteKey } from "./site-lives.js";

/** In the past, because the summary decides by the real clock which reservations have expired. */
const YEAR = 2020;

/** From this level on, lives have tenants, queries and restores. */
const TENANTS_LEVEL = 9;

const QUERY_NAMES = Object.keys(QUERY_JUDGES) as QueryName[];

/**
 * Runs one life (a random history from generator.ts) on the real state machine, and checks it against the reference.
 */
export class LifeRun {
  readonly world = new NumberingWorld();
  books = new Books();
  /**
   * The life hit a bug below MANUAL_LEVEL and was dropped. Those levels can't be fixed: old logs must replay unchanged.
   */
  isAbandoned = false;
  /** The kinds of queries whose checks really sent that query. model.slow.test.ts uses this to measure coverage. */
  readonly judgedQueries = new Set<QueryName>();
  readonly #rest: RestDriver;
  readonly #sent: Command[] = [];
  readonly #transcript: (() => string)[] = [];
  #entry: Command[] = [];
  #usesRest = false;
  #predictedCalls = 0;
  #inspect: (() => Promise<void>) | undefined;
  #backup: { readonly world: NumberingWorld; readonly callCount: number } | undefined;

  constructor(rest: RestDriver) {
    this.#rest = rest;
  }

  /**
   * @param inspect called before each restore, and at the end
   * @returns a transcript of the calls and the error, if Folio throws or disagrees with the reference
   */
  async play(
    { level, usesRest, definition, skipped, steps }: RestoreLife,
    inspect?: () => Promise<void>,
    afterStep?: () => Promise<void>,
  ): Promise<string | undefined> {
    const { world } = this;
    world.time = Date.UTC(YEAR, 11, 31, 8);
    world.level = level;
    this.books.level = level;
    this.#usesRest = usesRest;
    this.#inspect = inspect;
    this.#transcript.push(() => `level ${level}`);
    try {
      this.#send(configure("A", definition));
      for (const step of steps.filter(({ does }) => !skipped.includes(does))) {
        await this.#take(step);
        await afterStep?.();
      }
      await this.#take({ does: "raiseLevel" });
      for (const name of QUERY_NAMES) await this.#read(name);
      await judgeReconciliation(this.books, this.#folio());
      await inspect?.();
      return undefined;
    } catch (cause) {
      this.isAbandoned = this.world.level < MANUAL_LEVEL;
      const problem = cause instanceof Discrepancy ? cause.message : String((cause as Error).stack);
      return this.isAbandoned ? undefined : [...this.#transcript.map((line) => line()), `=> ${problem}`].join("\n");
    } finally {
      await this.world.state.close();
      await this.#backup?.world.state.close();
    }
  }

  async #take(step: Step | Disaster): Promise<void> {
    const { world } = this;
    const isNewest = world.level === NEWEST_LEVEL;
    const isRecent = world.level >= TENANTS_LEVEL;
    if ("fields" in step) return this.#command(step, this.#usesRest && isNewest);
    this.#applyEntry();
    await this.#predict();
    if (step.does === "disaster") return this.#survive(step);
    if (step.does === "read") return isRecent ? this.#read(QUERY_NAMES[step.which % QUERY_NAMES.length]) : undefined;
    if ((step.does === "raiseLevel" && isNewest) || (step.does === "restore" && !(isRecent && this.#backup))) return;
    this.#transcript.push(() => Object.values(step).join(" ").trim());
    if ("ms" in step) world.time += step.ms;
    if (step.does === "runFast") world.aheadMs += step.ms;
    if (step.does === "raiseLevel") world.level = NEWEST_LEVEL;
    if (step.does === "restart") await world.restart();
    if (step.does === "backUp") await this.#backUp();
    if (step.does === "restore") await this.#restore(step.archiveDistance);
    if (step.does === "wait") await this.#idle();
    Object.assign(this.books, { time: world.time, steadyTime: world.steadyTime, level: world.level });
    await this.#predict(this.books.living);
  }

  /**
   * The status and the preview must foretell the draw that would follow.
   * @param sequences default: those that the calls since the last check may have changed
   */
  async #predict(sequences?: readonly Sequence[]): Promise<void> {
    const { books } = this;
    const commands = books.calls.slice(this.#predictedCalls).map(({ command }) => command);
    this.#predictedCalls = books.calls.length;
    if (this.world.level < TENANTS_LEVEL) return;
    const mayChange = (command: Command, prefix: string) =>
      !("prefix" in command) || command.prefix === "" || prefix.endsWith(command.prefix);
    this.#transcript.push(() => "read status and preview");
    for (const sequence of sequences ??
      books.living.filter(({ prefix }) => commands.some((one) => mayChange(one, prefix)))) {
      await judgeStatus(books, this.#folio(), sequence);
      await judgePreview(books, this.#folio(), sequence);
    }
    this.#transcript.pop();
  }

  async #command(step: CommandStep, usesRest: boolean): Promise<void> {
    const isJoined = step.isJoined && !usesRest;
    if (!isJoined) {
      this.#applyEntry();
      await this.#predict();
    }
    const tenants = this.world.level >= TENANTS_LEVEL ? ["acme:A", "acme:B", "globex:A"] : [];
    const prefixes = ["A", "B", "A1", ...tenants] as const;
    const scene: Scene = { books: this.books, sent: this.#sent, prefixes, year: YEAR, usesRest };
    const built = withGap(step, toCommand({ ...step, isJoined }, scene), scene);
    const command = withSiteKey(withResetKey(step, built, scene), scene);
    const { allowsOverlap } = step.fields;
    const request = command && usesRest ? toRequest(command, this.books, allowsOverlap) : undefined;
    if (request === undefined) this.#send(command, await this.#resetCounters(command));
    else await this.#request(request, allowsOverlap);
  }

  /** Reads what the API adds to a change of the definition. Earlier commands of the same entry would outdate it. */
  async #resetCounters(command: Command | undefined): Promise<Configure["resetCounters"]> {
    const { level } = this.world;
    if (command?.kind !== "configure" || this.#entry.length > 0 || level < RESETS_LEVEL) return undefined;
    return (await this.world.query(tryDefinitions, [command]))[0]?.resetCounters;
  }

  async #read(name: QueryName | undefined): Promise<void> {
    const { world, books } = this;
    if (name === undefined) return;
    Object.assign(books, { time: world.time, steadyTime: world.steadyTime });
    this.#transcript.push(() => `read ${name}`);
    await QUERY_JUDGES[name](books, this.#folio(name));
    this.#transcript.pop();
  }

  /** @param judged the query whose judge is reading */
  #folio(judged?: QueryName): Folio {
    const { world } = this;
    return {
      query: (query, fields) => {
        if (query.name === judged) this.judgedQueries.add(judged);
        return world.query(query, fields);
      },
      summary: (prefix) => {
        // The summary is the only caller of this query.
        if (judged === "countMonths") this.judgedQueries.add(judged);
        return this.#rest.summary(world, prefix);
      },
      period: (...request) => this.#rest.period(world, ...request),
      reconcile: (prefix, fullNumbers) => reconcile(this.#rest.reader(world), prefix, fullNumbers),
      verify,
      numbersIn,
    };
  }

  async #backUp(): Promise<void> {
    const world = this.#backup?.world ?? new NumberingWorld();
    await world.install(this.world);
    this.#backup = { world, callCount: this.books.calls.length };
  }

  /** Goes back to the backup, and runs the code of `folio restore`. Without an archive, its default distance is beyond every counter so far. */
  async #restore(archiveDistance: number | undefined, chosenDistance?: number): Promise<void> {
    const { world } = this;
    const backup = this.#backup;
    if (backup === undefined) return;
    await this.#inspect?.();
    const { time } = world;
    const holdings = [...this.books.sequences.keys()].flatMap((prefix) => this.books.holdings(prefix));
    const distance = chosenDistance ?? archiveDistance ?? Math.max(1, ...holdings.map(({ counter }) => counter + 1));
    const isArchived = archiveDistance !== undefined;
    await world.flush();
    const { index, state } = backup.world;
    const after = {
      time: backup.world.time,
      index,
      history: { clusterId: "", restore: undefined, appliedIndex: index, state },
    };
    const archived = isArchived ? await readReachesAfter(world.state, { after, last: world.index }) : [];
    await world.install(backup.world);
    world.time = time;
    const known = beyond(archived, await readReaches(world.state));
    this.books = restoreBooks(this.books, backup.callCount, isArchived);
    const node: Pick<OfflineNode, "machine" | "end" | "flush" | "run"> = {
      machine: world.machine,
      end: { index: world.index, term: 1 },
      flush: () => world.flush(),
      run: async (commands) => {
        this.#entry = [...commands];
        return this.#applyEntry();
      },
    };
    const provenance = { ...NOBODY, principal: "recovery" };
    const window = { from: Math.min(backup.world.time, time), to: time, now: time - world.aheadMs };
    await pauseSequences(node as OfflineNode, world.state, { distance, known, provenance, reason: "restored", window });
    this.#backup = undefined;
    await backup.world.state.close();
  }

  /** Restores the backup without an archive, then follows the operator's procedure in docs/operations/disasters.md. */
  async #survive(disaster: Disaster): Promise<void> {
    if (this.#backup === undefined || this.world.level !== NEWEST_LEVEL) return;
    const loss = lossSince(this.books, this.#backup.callCount);
    await this.#restore(undefined, loss.count + disaster.margin);
    const procedure = new RestoreProcedure(this.books, loss, (command) => {
      this.#send(command, command.kind === "configure" ? command.resetCounters : undefined);
      return this.#applyEntry()[0] as CommandResult;
    });
    const check = async () => {
      await this.#predict();
      await this.#read("listPendingSkips");
    };
    await procedure.follow(disaster, check, async (command) =>
      command.kind === "configure" ? { ...command, resetCounters: await this.#resetCounters(command) } : command,
    );
  }

  /** Lets the state do what it does on an idle node: flush, and load its key filter, one page per event-loop turn. */
  async #idle(): Promise<void> {
    await this.world.flush();
    for (let turn = 0; turn < 4; turn++) await new Promise(setImmediate);
  }

  /** Sends only what a release at the cluster's level could have proposed. */
  #send(command: Command | undefined, resetCounters?: Configure["resetCounters"]): void {
    if (command === undefined || firstLevelOf(command) > this.world.level) return;
    this.#entry.push(command.kind === "configure" ? { ...command, resetCounters } : command);
    this.#sent.push(command);
  }

  async #request(request: Request, allowsOverlap: boolean): Promise<void> {
    const { time, steadyTime, level } = this.world;
    this.#sent.push(request.command);
    this.#transcript.push(() => `REST ${describe(request.command, undefined)}`);
    const proposals = await this.#rest.send(this.world, request);
    this.#transcript.pop();
    for (const proposal of proposals) {
      const { id, command, result } = proposal;
      const isOwn = command === request.command;
      this.#transcript.push(() => `${id} REST ${describe(command, result)}`);
      // Where unused numbers must be declared, the API imports a gap before it releases or voids it.
      const isDeclared =
        command.kind === "takeOver" && this.books.sequence(command.prefix)?.settings.profile === "brazil";
      insist(isOwn || isDeclared, "the API sent a command that the caller didn't ask for");
      judge(this.books, { ...proposal, time, steadyTime, level, ...(isOwn && { rest: { allowsOverlap } }) });
    }
  }

  #applyEntry(): readonly CommandResult[] {
    const commands = this.#entry;
    if (commands.length === 0) return [];
    this.#entry = [];
    const { time, steadyTime, level, index } = this.world;
    let results: readonly CommandResult[] = [];
    const idOf = (ordinal: number) => `${index + 1}-${ordinal}`;
    this.#transcript.push(() =>
      commands.map((command, at) => `${idOf(at)} ${describe(command, results[at])}`).join("\n"),
    );
    ({ results } = this.world.entry(commands));
    for (const [ordinal, command] of commands.entries()) {
      const result = results[ordinal];
      insist(result !== undefined, "a command has no result");
      const call = { command, result, numbers: numbersIn(result), id: idOf(ordinal), time, steadyTime, level };
      judge(this.books, call);
    }
    Object.assign(this.books, { time: this.world.time, steadyTime: this.world.steadyTime });
    return results;
  }
}

function verify(lines: readonly string[], isPart: boolean): readonly unknown[] {
  const check = new ExportCheck([], isPart);
  for (const line of lines) check.read(line);
  const { faults, accounts } = check.end();
  return [...faults, ...accounts.flatMap(({ missing }) => missing)];
}

async function reconcile(reader: Api, prefix: string, texts: readonly string[]): Promise<readonly Finding[]> {
  const sequence = await readFormats(reader, prefix);
  const blank = { last: "", date: "", documentRef: "", site: "", partition: "", documentType: "" };
  const list = prepareList(sequence.formats, {
    hasCounters: false,
    each: (visit) => {
      for (const [index, text] of texts.entries()) visit({ ...blank, text, line: index + 1 });
    },
  });
  return (await reconcileList(list, issuedNumbers(reader, sequence))).findings;
}
