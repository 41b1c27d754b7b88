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

/** How many calls the backup and the archive have. */
interface CallCounts {
  readonly backedUp: number;
  readonly archived: number;
}

interface Loss {
  /** The lost cluster. */
  readonly old: Books;
  /** The lost calls that were accepted. */
  readonly calls: readonly Call[];
  /** The lost numbers, and those of them that the archive and the lists have. */
  readonly lost: readonly Holding[];
  readonly archived: readonly Holding[];
  readonly listed: readonly Holding[];
}

function lossOf(old: Books, counts: CallCounts, cut: number): Loss {
  const calls = old.calls.slice(counts.backedUp).filter(({ result }) => result.kind !== "refused");
  const holdings = old.living.flatMap((sequence) => sequence.holdings);
  const numbersOf = (all: readonly Call[]) => all.flatMap(({ id }) => holdings.filter(({ drawId }) => drawId === id));
  const [lost, archived] = [numbersOf(calls), numbersOf(old.calls.slice(counts.backedUp, counts.archived))];
  return { old, calls, lost, archived, listed: lost.slice(0, Math.max(0, lost.length - cut)) };
}

/** Whether 0.24.0 makes the restore. */
const wasOld = ({ old }: Loss) => old.level <= LAST_SKIPPING_LEVEL;

export class PauseProcedure {
  /** Every number that any disaster of the life has lost. */
  readonly #lost: Holding[] = [];
  /** No disaster has left anything to skip, so that complete lists bring back exactly the lost cluster. */
  #isExact = true;

  async follow(disaster: Disaster, counts: CallCounts, cluster: Cluster): Promise<void> {
    const loss = lossOf(cluster.books(), counts, disaster.cut);
    const { old, lost, listed } = loss;
    this.#lost.push(...lost);
    await cluster.restore(lost.length + disaster.margin, "the backup");
    const known = knownCounters(cluster.books(), loss);
    if (wasOld(loss)) {
      // The cluster is upgraded while it skips. Its sequences can only resume on their own after another restore.
      this.#isExact = false;
      await cluster.upgrade();
      await cluster.send(resume("A"));
      await cluster.restore(disaster.margin, "a new backup");
    }
    await cluster.check();
    const isRedone = await this.#redo(disaster, loss, cluster);
    await cluster.check();

    const books = cluster.books();
    const isAllImported =
      !wasOld(loss) && listed.every((row) => books.holdings(prefixOf(row)).some(({ text }) => text === row.text));
    const isComplete = disaster.isComplete && listed.length === lost.length && this.#isExact;
    for (const sequence of books.living) {
      // The API wouldn't let it resume as complete.
      if (isComplete) same(`what the complete lists of ${sequence.prefix} lack`, lackingIn(books, sequence), []);
      await cluster.send(resume(sequence.prefix, isComplete));
    }
    await cluster.send(END_SKIPPING);
    await cluster.check();

    for (const holding of lost.filter(({ series }) => isRedone && known.has(counterName(series)))) {
      pausesOf(books).lostNumbers.add(`${prefixOf(holding)} ${holding.text}`);
    }
    if (isAllImported) for (const sequence of books.living) checkGaps(sequence, old, isComplete);
    // A change carries counters up to its own day, so one that is redone later may raise more of them.
    const isSameDay = loss.calls.every(({ command, time }) => time === books.time || !changesForm(command));
    this.#isExact = isComplete && isSameDay;
    const exact = this.#isExact ? [...this.#requests(books), request("A", NEW_SITE, "")] : [];
    for (const one of [...exact, ...unknownCounters(books, loss)]) {
      same(
        `the next number of ${one.prefix} ${one.scope.site} ${one.documentDate}`,
        nextOf(books, one),
        nextOf(old, one),
      );
    }
    if (disaster.drawsAtOnce) await this.drawEverywhere(cluster);
  }

  /**
   * Redoes the lost changes and imports the lists. A second restore may interrupt that.
   * @returns false if a change is rejected, because a skip or a cut list has left the counter outside its ranges
   */
  async #redo({ again, againAfter }: Disaster, loss: Loss, cluster: Cluster): Promise<boolean> {
    const tasks = tasksOf(loss);
    // A restore skips the archive's numbers under the backup's settings. That can raise a later floor above a number, as
    // can a safety distance that was skipped before.
    const hasArchive = loss.archived.length > 0 || again === "the backup again";
    const mayFail = !this.#isExact || (hasArchive && loss.calls.some(({ command }) => command.kind === "configure"));
    const perform = async (some: typeof tasks) => {
      for (const task of some) {
        if (!("kind" in task)) {
          if (!(await importRow(task, cluster, mayFail))) this.#isExact = false;
        } else if ((await cluster.send(task)).kind === "refused" && task.kind === "configure") {
          insist(mayFail || loss.listed.length < loss.lost.length, "a lost change is rejected when it is redone");
          this.#isExact = false;
          return false;
        }
      }
      return true;
    };
    if (again === undefined) return perform(tasks);
    const isRedone = await perform(tasks.slice(0, againAfter));
    await cluster.restore(1, again);
    return again === "a new backup" ? isRedone && perform(tasks.slice(againAfter)) : perform(tasks);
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

/** The names of the counters that the backup, the archive or a list has, and of today's for the sites of the first two. */
function knownCounters(books: Books, loss: Loss): Set<string> {
  // A lost tenant without a list is created again from the shared definition, so that must still have its form.
  const isSharedChanged = loss.calls.some(({ command }) => changesForm(command) && Object(command).prefix === "A");
  // 0.24.0 only protected the archive's other counters until its skipping ended.
  const archived = loss.archived.filter((one) => !wasOld(loss) && (!isSharedChanged || books.sequence(prefixOf(one))));
  const known = [
    ...books.living.flatMap(({ series }) => [...series.values()]),
    ...archived.map(({ series }) => series),
  ];
  const today = books.living.flatMap(({ prefix }) => {
    const sites = known.flatMap(
      ({ sequence, scopeKey }) => (sequence.prefix === prefix && scopeKey.split("=")[1]) || [],
    );
    return ["", ...sites].map((site) => findTarget(books, request(prefix, site, "")));
  });
  return new Set([...known, ...today, ...loss.listed.map(({ series }) => series)].map(counterName));
}

/** A new tenant, and a new site unless a change of the form has made every site continue above the distance. */
function unknownCounters(books: Books, { old }: Loss): Request[] {
  const settings = old.sequence("A")?.settings;
  // After an earlier skip, a change may be rejected when it is redone.
  if (JSON.stringify(books.sequence("A")?.settings) !== JSON.stringify(settings)) return [];
  const hasNewSite = settings?.scope === "site" && books.sequence("A")?.version === 1;
  return [NEW_TENANT, ...(hasNewSite ? ["A"] : [])].map((prefix) => request(prefix, NEW_SITE, ""));
}

/** The lost changes in their order. Numbers are imported before the next change of their form, and closes come last. */
function tasksOf({ calls, listed }: Loss): (Command | Holding)[] {
  const tasks: (Command | Holding)[] = [];
  const rows: Holding[] = [];
  for (const { command, result, id } of calls) {
    rows.push(...listed.filter(({ drawId }) => drawId === id));
    const changesRanges = command.kind === "configure" && command.change.ranges !== undefined;
    if (changesForm(command) || changesRanges || "isNewSeries" in result) tasks.push(...rows.splice(0));
    if (command.kind === "configure") tasks.push(command);
    if (command.kind === "reset" && result.kind === "reset") tasks.push({ ...command, period: result.period });
  }
  return [...tasks, ...rows, ...calls.map(({ command }) => command).filter(({ kind }) => kind === "closePeriod")];
}

/** @returns false if the rejection says that no draw will get the number */
async function importRow(row: Holding, cluster: Cluster, mayLeaveOut: boolean): Promise<boolean> {
  const { counter, scope, date: documentDate, text } = row;
  const { prefix, version: expectedVersion } = cluster.books().sequenceOrNew(prefixOf(row));
  const result = await cluster.send(
    build.importing(prefix, counter, { provenance, scope, documentDate, expectedVersion }),
  );
  if (mayLeaveOut && "detail" in result && result.detail.includes("leave it out")) return false;
  same("the imported number", numbersIn(result)[0]?.text, text);
  return true;
}

/** Until a counter draws, it passes no more than the lost one did. With complete lists, it has all of that one's numbers. */
function checkGaps(sequence: Sequence, old: Books, isComplete: boolean): void {
  for (const series of sequence.series.values()) {
    const { current = -1, slots } = findSeries(old.sequence(sequence.prefix), series.period, series.scopeKey) ?? {};
    const gap = [...series.skipped].find((counter) => counter > current || (isComplete && slots?.has(counter)));
    insist(gap === undefined, `${counterName(series)} has a gap at ${gap} before its next draw`);
  }
}
