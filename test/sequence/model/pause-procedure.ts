/**
 * Simulates an operator who follows docs/operations/disasters.md and "Redo lost changes" in docs/reference/recovery.md.
 * The reference checks every call as usual. In addition, this file checks the manual's promises by comparing the restored
 * cluster with the lost one, so those checks hold even if the reference's rules for the pause are wrong.
 */
import type { Command, CommandResult } from "../../../src/sequence/command.js";
import { END_SKIPPING, LAST_SKIPPING_LEVEL, resume } from "../restores.js";
import * as build from "../world.js";
import { numbersIn } from "./observe.js";
import { type Books, type Call, findSeries, type Holding, insist, type Sequence, same } from "./reference/books.js";
import { drawReasons, findTarget, nextCounters } from "./reference/numbers.js";
import { counterName, lackingIn, pausesOf } from "./reference/pause.js";

type Source = "the backup" | "the backup again" | "a new backup";

interface Disaster {
  readonly does: "pause";
  /** The safety distance is the count of lost numbers, plus this. */
  readonly margin: number;
  /** How many of the last lost numbers the lists lack. */
  readonly cut: number;
  /** The operator resumes with `--complete`, if the lists lack nothing. */
  readonly isComplete: boolean;
  /** What a second restore during the pause reads. "the backup again" has the restored cluster as its archive. */
  readonly again: Exclude<Source, "the backup"> | undefined;
  /** After how many of the operator's calls that happens. */
  readonly againAfter: number;
  /** Every counter draws once it has resumed. Otherwise the life's next steps come first. */
  readonly drawsAtOnce: boolean;
}

export type PauseStep = Disaster | { readonly does: "archive" } | { readonly does: "drawEverywhere" };

/** What life.ts does for the operator. */
export interface Cluster {
  books(): Books;
  send(command: Command): Promise<CommandResult>;
  restore(distance: number, from: Source): Promise<void>;
  upgrade(): Promise<void>;
  /** Judges the queries about the pause. */
  check(): Promise<void>;
}

const provenance = { ...build.NOBODY, principal: "operator", isAdministrator: true };
const FORM_SETTINGS = ["template", "resetRule", "scope", "fiscalYearStart"];
/** No life draws for this site or tenant. */
const [NEW_SITE, NEW_TENANT] = ["LA", "globex:A"];
const DRAWS_PER_COUNTER = 12;

const prefixOf = ({ series }: Holding) => series.sequence.prefix;
const changesForm = (command: Command) =>
  command.kind === "configure" && FORM_SETTINGS.some((name) => name in command.change);

export class PauseProcedure {
  /** Every number that any disaster of the life has lost. */
  readonly #lost: Holding[] = [];
  /** No disaster has left anything to skip, so that complete lists bring back exactly the lost cluster. */
  #isExact = true;

  /** @param counts how many calls the backup and the archive have */
  async follow(disaster: Disaster, counts: { backedUp: number; archived: number }, cluster: Cluster): Promise<void> {
    const old = cluster.books();
    const calls = old.calls.slice(counts.backedUp).filter(({ result }) => result.kind !== "refused");
    const holdings = old.living.flatMap((sequence) => sequence.holdings);
    const numbersOf = (all: readonly Call[]) => all.flatMap(({ id }) => holdings.filter(({ drawId }) => drawId === id));
    const lost = numbersOf(calls);
    const listed = lost.slice(0, Math.max(0, lost.length - disaster.cut));
    const distance = lost.length + disaster.margin;
    this.#lost.push(...lost);

    const isOld = old.level <= LAST_SKIPPING_LEVEL;
    await cluster.restore(distance, "the backup");
    // 0.24.0 only protected the archive's other counters until its skipping ended.
    const archived = isOld ? [] : numbersOf(old.calls.slice(counts.backedUp, counts.archived));
    // A lost tenant without a list is created again from the shared definition, so that must still have its form.
    const isSharedChanged = calls.some(({ command }) => changesForm(command) && Object(command).prefix === "A");
    const hasCounter = (holding: Holding) => !isSharedChanged || cluster.books().sequence(prefixOf(holding));
    const known = knownCounters(cluster.books(), archived.filter(hasCounter));
    if (isOld) {
      // The cluster is upgraded while it skips. Its sequences can only resume on their own after another restore.
      this.#isExact = false;
      await cluster.upgrade();
      await cluster.send(resume("A"));
      await cluster.restore(disaster.margin, "a new backup");
    }
    await cluster.check();

    const tasks = tasksOf(calls, (call) => numbersOf([call]).filter((holding) => listed.includes(holding)));
    const done = disaster.again === undefined ? 0 : Math.min(disaster.againAfter, tasks.length);
    for (const task of tasks.slice(0, done)) await perform(task, cluster, this.#isExact);
    if (disaster.again !== undefined) await cluster.restore(1, disaster.again);
    for (const task of tasks.slice(disaster.again === "a new backup" ? done : 0))
      await perform(task, cluster, this.#isExact);
    await cluster.check();

    const books = cluster.books();
    for (const holding of listed) known.add(counterName(holding.series));
    const isComplete = disaster.isComplete && listed.length === lost.length && this.#isExact;
    this.#isExact = isComplete;
    for (const sequence of books.living) {
      // The API wouldn't let it resume as complete.
      if (isComplete) same(`what the complete lists of ${sequence.prefix} lack`, lackingIn(books, sequence), []);
      await cluster.send(resume(sequence.prefix, isComplete));
    }
    await cluster.send(END_SKIPPING);
    await cluster.check();

    for (const holding of lost.filter(({ series }) => known.has(counterName(series)))) {
      pausesOf(books).lostNumbers.add(`${prefixOf(holding)} ${holding.text}`);
    }
    if (!isOld) for (const sequence of books.living) checkGaps(sequence, old, isComplete);
    const hasSameForms = !books.calls.slice(counts.backedUp).some(({ command }) => changesForm(command));
    const unknown = [NEW_TENANT, ...(hasSameForms && !isOld ? ["A"] : [])].map((prefix) =>
      request(prefix, NEW_SITE, ""),
    );
    const startsAnew = unknown.filter((one) => !known.has(counterName(findTarget(old, one))));
    // A change carries counters up to its own day, so one that is redone later may raise more of them.
    const isSameDay = calls.every(({ command, time }) => time === books.time || !changesForm(command));
    this.#isExact &&= isSameDay;
    const unchanged = this.#isExact ? [...this.#requests(books), ...unknown] : startsAnew;
    for (const one of unchanged)
      same(
        `the next number of ${one.prefix} ${one.scope.site} ${one.documentDate}`,
        nextOf(books, one),
        nextOf(old, one),
      );
    if (disaster.drawsAtOnce) await this.drawEverywhere(cluster);
  }

  /** Draws in every counter that has lost a number. The reference rejects any of its `lostNumbers`. */
  async drawEverywhere(cluster: Pick<Cluster, "books" | "send">): Promise<void> {
    for (const one of this.#requests(cluster.books())) {
      const draw = build.batch(one.prefix, DRAWS_PER_COUNTER, { ...one, provenance });
      // A batch can't span two ranges.
      if (numbersIn(await cluster.send(draw)).length === 0)
        await cluster.send(build.draw(one.prefix, { ...one, provenance }));
    }
  }

  /** One for each sequence, site and month that has numbers, and for today. */
  #requests(books: Books): Request[] {
    const holdings = [...this.#lost, ...books.living.flatMap((sequence) => sequence.holdings)];
    const all = holdings.flatMap((one) => ["", one.date].map((date) => request(prefixOf(one), one.scope.site, date)));
    return [
      ...new Map(all.map((one) => [[one.prefix, one.scope.site, one.documentDate.slice(0, 7)].join(), one])).values(),
    ];
  }
}

type Request = ReturnType<typeof request>;

function request(prefix: string, site: string, documentDate: string) {
  return { prefix, scope: { site, partition: site, documentType: site }, documentDate };
}

/** undefined if the draw would be rejected. */
function nextOf(books: Books, one: Request): number | undefined {
  const wanted = { ...one, count: 1, contiguous: true };
  const target = findTarget(books, one);
  const isRejected = Object.values(drawReasons(books, { provenance }, target, wanted)).includes(true);
  return isRejected ? undefined : nextCounters(books, target, wanted)[0];
}

/** The names of the counters that the backup or the archive has, and of today's for each of their sites. */
function knownCounters(books: Books, archived: readonly Holding[]): Set<string> {
  const known = [
    ...books.living.flatMap((sequence) => [...sequence.series.values()]),
    ...archived.map(({ series }) => series),
  ];
  const sites = [
    ...known.map(({ sequence, scopeKey }) => [sequence.prefix, scopeKey.split("=")[1] ?? ""] as const),
    ...books.living.map(({ prefix }) => [prefix, ""] as const),
  ];
  const today = sites
    .filter(([prefix]) => books.sequence(prefix))
    .map(([prefix, site]) => findTarget(books, request(prefix, site, "")));
  return new Set([...known, ...today].map(counterName));
}

/** The lost changes in their order. Numbers are imported before the next change of the form, and closes come last. */
function tasksOf(calls: readonly Call[], rowsOf: (call: Call) => readonly Holding[]): (Command | Holding)[] {
  const tasks: (Command | Holding)[] = [];
  const rows: Holding[] = [];
  for (const call of calls) {
    const { command, result } = call;
    rows.push(...rowsOf(call));
    const restarts = "isNewSeries" in result;
    const changesRanges = command.kind === "configure" && command.change.ranges !== undefined;
    if (changesForm(command) || changesRanges || restarts) tasks.push(...rows.splice(0));
    if (command.kind === "configure") tasks.push(command);
    if (command.kind === "reset" && result.kind === "reset") tasks.push({ ...command, period: result.period });
  }
  return [...tasks, ...rows, ...calls.map(({ command }) => command).filter(({ kind }) => kind === "closePeriod")];
}

async function perform(task: Command | Holding, cluster: Cluster, isExact: boolean): Promise<void> {
  if ("kind" in task) {
    const unconditional = { ...task };
    Reflect.deleteProperty(unconditional, "expectedVersion");
    await cluster.send(unconditional);
    return;
  }
  const { counter, scope, date: documentDate, text } = task;
  const { prefix, version: expectedVersion } = cluster.books().sequenceOrNew(prefixOf(task));
  const result = await cluster.send(
    build.importing(prefix, counter, { provenance, scope, documentDate, expectedVersion }),
  );
  // A safety distance that an earlier restore has skipped can raise a floor above the number.
  if (!isExact && "detail" in result && result.detail.includes("leave it out")) return;
  same("the imported number", numbersIn(result)[0]?.text, text);
}

/** Until a counter draws, it passes no more than the lost one did. With complete lists, it has all of that one's numbers. */
function checkGaps(sequence: Sequence, old: Books, isComplete: boolean): void {
  for (const series of sequence.series.values()) {
    const { current = -1, slots } = findSeries(old.sequence(sequence.prefix), series.period, series.scopeKey) ?? {};
    const gap = [...series.skipped].find((counter) => counter > current || (isComplete && slots?.has(counter)));
    insist(gap === undefined, `${counterName(series)} has a gap at ${gap} before its next draw`);
  }
}
