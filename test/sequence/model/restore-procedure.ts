/**
 * Simulates an operator who finishes a restore by 0.24.0, which skipped at once, and follows the advice in each error message.
 * The reference checks every call as usual. In addition, this file checks that no lost number is issued again by
 * comparing full numbers, so that check holds even if the reference's skipping rules are wrong.
 */
import type { Command, CommandResult, Import } from "../../../src/sequence/command.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { END_SKIPPING } from "../restores.js";
import * as build from "../world.js";
import { numbersIn } from "./observe.js";
import { type Books, type Holding, insist, isValid, type Settings } from "./reference/books.js";
import { lacksCentury, lacksScope, numberFormat } from "./reference/formats.js";
import { findTarget } from "./reference/numbers.js";
import { rangeOf } from "./reference/ranges.js";

/** What the clients do around the procedure. */
export interface Disaster {
  readonly does: "disaster";
  /** The safety distance is the count of lost numbers, plus this. */
  readonly margin: number;
  /** How many lost draws are retried before the operator begins. */
  readonly retries: number;
  /** How many numbers each counter draws between the redone changes and the import. */
  readonly draws: number;
  /** If set, the operator resets each counter before those draws, to this much above the value it continues from. */
  readonly resetBy?: number;
  /** If set, the operator imports only the lowest lost number of each counter before those draws. */
  readonly importsOne?: boolean;
}

/** A number in use according to the applications' own records, which the operator imports after the restore. */
interface Row extends Pick<Holding, "counter" | "text" | "date" | "scope" | "settings"> {
  readonly prefix: string;
  readonly documentRef: string;
  readonly isLost: boolean;
}

/** What the operator and the applications know. */
export interface Loss {
  /** The lost commands that were accepted. */
  readonly commands: readonly Command[];
  readonly count: number;
  readonly rows: readonly Row[];
  /** Each sequence's last ranges. */
  readonly ranges: ReadonlyMap<string, Settings["ranges"]>;
}

/** @param callCount how many calls the backup has */
export function lossSince(books: Books, callCount: number): Loss {
  const calls = books.calls.slice(callCount).filter(({ result }) => result.kind !== "refused");
  const wasLost = ({ drawId }: Holding) => calls.some(({ id }) => id === drawId);
  const holdings = [...books.sequences.keys()].flatMap((prefix) => books.holdings(prefix));
  const inUse = holdings.filter(({ series, state }) => isValid(series) && ["issued", "confirmed"].includes(state));
  const rows = inUse.map((holding): Row => {
    const { prefix } = holding.series.sequence;
    const [name = ""] =
      [...books.documents].find(([, { holdings }]) => holdings.length === 1 && holdings[0] === holding) ?? [];
    return { ...holding, prefix, documentRef: name.slice(prefix.length + 1), isLost: wasLost(holding) };
  });
  return {
    commands: calls.map(({ command }) => command),
    count: holdings.filter(wasLost).length,
    rows: rows.sort((a, b) => a.counter - b.counter),
    ranges: new Map(books.living.map(({ prefix, settings }) => [prefix, settings.ranges])),
  };
}

const provenance = { ...build.NOBODY, principal: "operator", isAdministrator: true };
const FORM_SETTINGS = ["template", "resetRule", "scope", "fiscalYearStart"];
const REMEDIES_MAX = 6;
const LAST_DRAWS_MAX = 60;

export class RestoreProcedure {
  readonly #books: Books;
  readonly #loss: Loss;
  readonly #send: (command: Command) => CommandResult;

  constructor(books: Books, loss: Loss, send: (command: Command) => CommandResult) {
    this.#books = books;
    this.#loss = loss;
    this.#send = send;
    // Turn off the reference's check that no lost number ever returns: this safety distance is too short for that.
    books.lostTexts.clear();
  }

  /**
   * @param check judges the status, the preview and what `end-skipping` would name
   * @param prepare adds what the API reads before it proposes a command
   */
  async follow(
    { retries, draws, resetBy, importsOne }: Disaster,
    check: () => Promise<void>,
    prepare: (command: Command) => Promise<Command>,
  ): Promise<void> {
    for (const retry of this.#lost("draw").slice(0, retries)) this.#send(retry);
    for (const change of this.#lost("configure", "changeTenant", "reset", "delete")) this.#redo(await prepare(change));
    await check();
    if (resetBy !== undefined) {
      for (const row of onePerCounter(this.#loss.rows)) this.#reset(row, resetBy);
      await check();
    }
    if (importsOne) {
      const lost = this.#loss.rows.filter((row) => row.isLost && this.#isInFormat(row));
      for (const row of onePerCounter(lost.reverse())) this.#import(row);
      await check();
    }
    const covered = this.#coveredByDistance();
    for (const row of onePerCounter(this.#loss.rows)) {
      for (let left = draws; left > 0; left--) this.#draw(row, covered, "although the lost changes were redone");
    }
    await check();
    const listed = this.#loss.rows.filter((row) => this.#isInFormat(row));
    for (const row of listed) this.#import(row);
    for (const close of this.#lost("closePeriod")) this.#send(close);
    await check();
    this.#send(END_SKIPPING);
    for (const row of onePerCounter(listed)) {
      // Released numbers come first, so this goes on until a new one is above the list.
      for (let left = LAST_DRAWS_MAX; left > 0; left--) {
        const counter = this.#draw(row, listed, "after its list was imported");
        if (counter === undefined || counter > row.counter) break;
      }
    }
  }

  #lost(...kinds: readonly Command["kind"][]): readonly Command[] {
    return this.#loss.commands.filter(({ kind }) => kinds.includes(kind));
  }

  #redo(command: Command): void {
    const unconditional = { ...command };
    Reflect.deleteProperty(unconditional, "expectedVersion");
    const result = this.#send(unconditional);
    const [, first, last] = /range in use, at least from (\d+) to (\d+)/.exec(detailOf(result)) ?? [];
    if (command.kind !== "configure" || first === undefined) return;
    const inUse = { start: Number(first), maximum: Number(last), validFrom: "", validUntil: "" };
    const later = (command.change.ranges ?? []).filter(({ start }) => start > inUse.maximum);
    this.#send(build.configure(command.prefix, { ranges: [inUse, ...later] }, { provenance }));
  }

  /** Resets the row's counter without lowering it, which must not cancel a skip. */
  #reset({ prefix, scope, date }: Row, by: number): void {
    const { series, period, guard, carried } = findTarget(this.#books, { prefix, scope, documentDate: date });
    const newValue = Math.max(series?.current ?? 0, guard, carried) + by;
    this.#send(build.reset(prefix, newValue, { provenance, scope, period }));
  }

  /**
   * The lost numbers that the safety distance must protect even before the import. That is only guaranteed if the
   * restore lost nothing but draws and either one change of the ranges, or any changes of the form, and those
   * have been redone. A draw before such a change must not be dated in a later period.
   */
  #coveredByDistance(): readonly Row[] {
    if (this.#lostOnlyForms()) return this.#loss.rows.filter(({ isLost }) => isLost);
    const [change, ...more] = this.#lost("configure", "reset", "delete", "takeOver");
    const isOfRanges = change?.kind === "configure" && (change.change.ranges?.length ?? 0) > 0;
    if (more.length > 0 || (change !== undefined && !isOfRanges)) return [];
    const isRedone = (prefix: string) =>
      JSON.stringify(this.#books.sequenceOrNew(prefix).settings.ranges) ===
      JSON.stringify(this.#loss.ranges.get(prefix));
    return this.#loss.rows.filter(({ prefix, isLost }) => isLost && isRedone(prefix) && !this.#hadMovedOn(prefix));
  }

  #lostOnlyForms(): boolean {
    const { commands } = this.#loss;
    const isOfForm = (command: Command) =>
      command.kind === "configure" && Object.keys(command.change).every((name) => FORM_SETTINGS.includes(name));
    const isForToday = (command: Command) => command.kind === "draw" && command.documentDate === "";
    const untilLastChange = commands.slice(0, commands.findLastIndex(isOfForm) + 1);
    return (
      untilLastChange.length > 0 &&
      untilLastChange.every((command) => isOfForm(command) || isForToday(command)) &&
      commands.slice(untilLastChange.length).every(({ kind }) => kind === "draw")
    );
  }

  /** Whether a lost tenant had reached its second range before its ranges changed, which the guarantees except. */
  #hadMovedOn(prefix: string): boolean {
    const rows = this.#loss.rows.filter((row) => row.prefix === prefix);
    const early = rows.filter(({ settings }) => settings.ranges !== this.#loss.ranges.get(prefix));
    const used = new Set(early.map(({ settings, counter }) => rangeOf(settings, counter)));
    return prefix.includes(":") && rows.every(({ isLost }) => isLost) && used.size > 1;
  }

  /** Draws from the row's counter. @returns undefined if that is rejected */
  #draw({ prefix, scope, date }: Row, forbidden: readonly Row[], when: string): number | undefined {
    const { resetRule } = this.#books.sequenceOrNew(prefix).settings;
    const draw = build.draw(prefix, { provenance, scope, documentDate: resetRule === "never" ? "" : date });
    const [number] = numbersIn(this.#send(draw));
    const isRepeat = forbidden.some((row) => row.prefix === prefix && row.text === number?.text);
    insist(!isRepeat, `${number?.text} was issued again ${when}`);
    return number?.counter;
  }

  /** Whether the row can be imported: an import only parses numbers in the sequence's current format. */
  #isInFormat({ prefix, date, scope, counter, text }: Row): boolean {
    const { settings } = this.#books.sequenceOrNew(prefix);
    if (lacksScope(settings, scope) || lacksCentury(settings, date)) return false;
    return this.#books.existsOrIsCopied(prefix) && numberFormat(prefix, settings, date, scope)(counter) === text;
  }

  #import(row: Row): void {
    const { prefix, counter, text, scope, date: documentDate } = row;
    let { documentRef } = row;
    for (let left = REMEDIES_MAX; left > 0; left--) {
      const { version: expectedVersion, settings } = this.#books.sequenceOrNew(prefix);
      const command = build.importing(prefix, counter, {
        provenance,
        scope,
        documentDate,
        documentRef,
        expectedVersion,
      });
      const detail = detailOf(this.#send(command));
      if (detail === "") return;
      const isKnown = findTarget(this.#books, command).series?.slots.has(counter) === true;
      if (isKnown && detail.includes("leave out those that Folio drew")) return;
      // The number that would fall between two steps can be a neighbour.
      const isNamed = [text, `counter ${counter} `, "would fall between"].some((part) => detail.includes(part));
      insist(isNamed, `the rejection doesn't name ${text}`);
      const needsStep = detail.includes("use a step of 1") && settings.step !== 1;
      if (detail.includes("leave it out") && !needsStep) return;
      if (detail.includes("without its document")) documentRef = "";
      else this.#send(this.#remedy(command, detail));
    }
    insist(false, `the advice doesn't get ${text} imported`);
  }

  #remedy(command: Import, detail: string): Command {
    const { prefix, first: counter } = command;
    const { sequence, series, period, scopeKey } = findTarget(this.#books, command);
    const { ranges } = sequence.settings;
    const change = (settings: DefinitionChange) => build.configure(prefix, settings, { provenance });
    const always = { validFrom: "", validUntil: "" };
    const slot = { provenance, prefix, period, scopeKey, counter, date: series?.slots.get(counter)?.date };
    if (detail.includes("void it")) return build.voided(prefix, counter, slot);
    if (detail.includes("confirm it")) return build.confirm(slot);
    if (detail.includes("use a step of 1")) return change({ step: 1 });
    if (detail.includes("raise the maximum")) return change({ maximum: Number.MAX_SAFE_INTEGER });
    if (detail.includes("add its range")) {
      const added = { start: counter, maximum: counter, ...always };
      return change({ ranges: [...ranges, added].sort((a, b) => a.start - b.start) });
    }
    insist(detail.includes("extend the valid dates"), "the rejection has no remedy");
    const own = rangeOf(sequence.settings, counter);
    return change(own ? { ranges: ranges.map((range) => (range === own ? { ...own, ...always } : range)) } : always);
  }
}

function detailOf(result: CommandResult): string {
  return result.kind === "refused" ? result.detail : "";
}

/** The last row of each sequence, site and month. */
function onePerCounter(rows: readonly Row[]): Iterable<Row> {
  return new Map(rows.map((row) => [[row.prefix, row.scope.site, row.date.slice(0, 7)].join(), row])).values();
}
