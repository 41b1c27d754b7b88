import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { Command, CommandResult, Configure } from "../../../src/sequence/command.js";
import { readOwedSkips } from "../../../src/sequence/machine/restore/inherited-skips.js";
import { beyond, readReaches } from "../../../src/sequence/machine/restore/reaches.js";
import { tryDefinitions } from "../../../src/sequence/public/queries.js";
import { readReachesAfter } from "../../../src/server/recovery/rebuild/issued.js";
import type { Api } from "../../../src/tools/api-calls/calls.js";
import { readFormats } from "../../../src/tools/api-calls/format-history.js";
import type { Finding } from "../../../src/tools/lists/reconciling/findings.js";
import { issuedNumbers } from "../../../src/tools/lists/reconciling/issued-numbers.js";
import { prepareList } from "../../../src/tools/lists/reconciling/prepare-list.js";
import { reconcile as reconcileList } from "../../../src/tools/lists/reconciling/reconcile.js";
import { ExportCheck } from "../../../src/tools/verify/export.js";
import { END_SKIPPING, LAST_SKIPPING_LEVEL, restore, resume } from "../restores.js";
import { configure, NumberingWorld } from "../world.js";
import { firstLevelOf } from "./first-level.js";
import { withGap } from "./gap-lives.js";
import { type CommandStep, type Scene, type Step, toCommand } from "./generator.js";
import { describe, numbersIn } from "./observe.js";
import { PauseProcedure, type PauseStep } from "./pause-procedure.js";
import { protectionCheck, protectLost } from "./protection.js";
import { Books, Discrepancy, type Holding, insist, MANUAL_LEVEL, type Sequence } from "./reference/books.js";
import { judge, restoreBooks } from "./reference/commands.js";
import { judgeReconciliation } from "./reference/lists.js";
import { awaitsResumption } from "./reference/pause.js";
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

interface Copy {
  readonly world: NumberingWorld;
  readonly callCount: number;
}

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
  #backup: Copy | undefined;
  /** A copy from after the backup, which the next disaster leaves as its archive. */
  #archive: Copy | undefined;
  readonly #procedure = new PauseProcedure();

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
      await this.#dropCopies();
    }
  }

  async #take(step: Step | Disaster | PauseStep): Promise<void> {
    const { world } = this;
    const isNewest = world.level === NEWEST_LEVEL;
    const isRecent = world.level >= TENANTS_LEVEL;
    if ("fields" in step) return this.#command(step, this.#usesRest && isNewest);
    this.#applyEntry();
    await this.#predict();
    if (step.does === "disaster") return this.#survive(step);
    if (step.does === "pause") return this.#pause(step);
    if (step.does === "drawEverywhere") return this.#procedure.drawEverywhere(this.#operated);
    if (step.does === "read") return isRecent ? this.#read(QUERY_NAMES[step.which % QUERY_NAMES.length]) : undefined;
    if ((step.does === "raiseLevel" && isNewest) || (step.does === "restore" && !(isRecent && this.#backup))) return;
    this.#transcript.push(() => Object.values(step).join(" ").trim());
    if ("ms" in step) world.time += step.ms;
    if (step.does === "runFast") world.aheadMs += step.ms;
    if (step.does === "raiseLevel") world.level = step.to ?? NEWEST_LEVEL;
    if (step.does === "restart") await world.restart();
    if (step.does === "backUp") this.#backup = await this.#copy(this.#backup);
    if (step.does === "archive") this.#archive = await this.#copy(this.#archive);
    if (step.does === "restore") await this.#restoreStep(step.archiveDistance);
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
    if (command !== undefined) this.#resumeFor(command, step.fields.isAdministrator);
    const request = command && usesRest ? toRequest(command, this.books, allowsOverlap) : undefined;
    if (request === undefined) this.#send(command, await this.#resetCounters(command));
    else await this.#request(request, allowsOverlap);
  }

  /** Nodes propose no draw for a paused sequence, so an operator resumes it first. `folio end-skipping` resumes all. */
  #resumeFor(command: Command, isComplete: boolean): void {
    const { books } = this;
    const prefix = this.world.machine.takesNumbers(command) && "prefix" in command ? command.prefix : undefined;
    if (command.kind !== "endSkipping" && prefix === undefined) return;
    // Only the entry's earlier commands can tell which sequences exist.
    if (awaitsResumption(books, "")) this.#applyEntry();
    if (!awaitsResumption(books, prefix ?? "")) return;
    // A life that has made a key rejects anonymous commands.
    const send = (step: Command) => this.#send({ ...step, provenance: { ...step.provenance, principal: "operator" } });
    if (prefix !== undefined && books.sequence(prefix)) send(resume(prefix, isComplete));
    else {
      for (const sequence of books.living) send(resume(sequence.prefix));
      if (prefix !== undefined) send(END_SKIPPING);
    }
    this.#applyEntry();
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

  /** @param old a copy to overwrite */
  async #copy(old?: Copy): Promise<Copy> {
    const world = old?.world ?? new NumberingWorld();
    await world.install(this.world);
    return { world, callCount: this.books.calls.length };
  }

  async #dropCopies(): Promise<void> {
    for (const copy of [this.#backup, this.#archive]) await copy?.world.state.close();
    [this.#backup, this.#archive] = [undefined, undefined];
  }

  /** Without an archive, the distance is beyond every counter so far. */
  async #restoreStep(archiveDistance: number | undefined): Promise<void> {
    const holdings = [...this.books.sequences.keys()].flatMap((prefix) => this.books.holdings(prefix));
    const distance = archiveDistance ?? Math.max(1, ...holdings.map(({ counter }) => counter + 1));
    const isArchived = archiveDistance !== undefined;
    const lost = await this.#restore(distance, isArchived ? this.world : undefined);
    protectLost(this.books, lost, isArchived);
    await this.#dropCopies();
  }

  /** Goes back to the backup, and runs the code of `folio restore`. @returns the lost numbers */
  async #restore(distance: number, archive?: NumberingWorld): Promise<readonly Holding[]> {
    const { world } = this;
    const backup = this.#backup;
    if (backup === undefined) return [];
    await this.#inspect?.();
    const { time } = world;
    await archive?.flush();
    const { index, state } = backup.world;
    const after = {
      time: backup.world.time,
      index,
      history: { clusterId: "", restore: undefined, appliedIndex: index, state },
    };
    const archived = archive ? await readReachesAfter(archive.state, { after, last: archive.index }) : [];
    const archivedSkips = [(archive && (await readOwedSkips(archive.state))) ?? []].flat();
    await world.install(backup.world);
    world.time = time;
    const known = beyond(archived, await readReaches(world.state));
    const { restored, lost } = restoreBooks(this.books, backup.callCount);
    this.books = restored;
    const window = { from: Math.min(backup.world.time, time), to: time, now: time - world.aheadMs };
    const check = protectionCheck(restored, distance);
    await restore(world, { distance, known, archivedSkips, window }, (commands) => {
      this.#entry = [...commands];
      return this.#applyEntry();
    });
    check();
    return lost;
  }

  /** Restores the backup as 0.24.0 did, without an archive. An operator then finishes that restore. */
  async #survive(disaster: Disaster): Promise<void> {
    if (this.#backup === undefined || this.world.level !== LAST_SKIPPING_LEVEL) return;
    const loss = lossSince(this.books, this.#backup.callCount);
    await this.#restore(loss.count + disaster.margin);
    await this.#dropCopies();
    // Three in four clusters are upgraded while they skip.
    if (disaster.margin !== 3) await this.#take({ does: "raiseLevel" });
    const procedure = new RestoreProcedure(this.books, loss, (command) => this.#apply(command));
    const check = async () => {
      await this.#predict();
      await this.#read("listPendingSkips");
    };
    await procedure.follow(disaster, check, (command) => this.#prepared(command));
  }

  /** Loses the cluster, and lets an operator follow docs/operations/disasters.md. */
  async #pause(step: Extract<PauseStep, { does: "pause" }>): Promise<void> {
    if (this.#backup === undefined) return;
    const counts = { backedUp: this.#backup.callCount, archived: this.#archive?.callCount ?? 0 };
    await this.#procedure.follow(step, counts, {
      ...this.#operated,
      restore: async (distance, from) => {
        this.#transcript.push(() => `restore ${from} with a distance of ${distance}`);
        if (from === "a new backup") this.#backup = await this.#copy(this.#backup);
        const archives = {
          "the backup": this.#archive?.world,
          "the backup again": this.world,
          "a new backup": undefined,
        };
        await this.#restore(distance, archives[from]);
      },
      upgrade: () => this.#take({ does: "raiseLevel" }),
      check: async () => {
        await this.#predict(this.books.living);
        for (const name of ["listPaused", "readIncompleteness", "listGaps"] as const) await this.#read(name);
      },
    });
    await this.#dropCopies();
  }

  readonly #operated = {
    books: () => this.books,
    send: async (command: Command) => this.#apply(await this.#prepared(command)),
  };

  /** Adds what the API reads before it proposes a command. */
  async #prepared(command: Command): Promise<Command> {
    return command.kind === "configure" ? { ...command, resetCounters: await this.#resetCounters(command) } : command;
  }

  #apply(command: Command): CommandResult {
    this.#send(command, command.kind === "configure" ? command.resetCounters : undefined);
    return this.#applyEntry()[0] as CommandResult;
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
