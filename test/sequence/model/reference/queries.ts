/**
 * Checks every query against the reference. The checks ("judges") for definitions and lookups are here; those
 * for gaps, reports and audit records are in reports.ts and records.ts.
 */

import type { Command } from "../../../../src/sequence/command.js";
import type { Reading } from "../../../../src/sequence/machine/reading.js";
import type * as queries from "../../../../src/sequence/public/queries.js";
import {
  type DefinitionPage,
  type FoundNumber,
  findCounter,
  findDocument,
  findNumber,
  findOtherDate,
  findOtherText,
  findPeriod,
  findSharedNumbers,
  isAbsent,
  listClosings,
  listDefinitions,
  listKeyHolders,
  listOverlaps,
  listTenants,
  readDefinition,
  searchCounter,
  type TenantPage,
  tryCorrection,
  tryDefinitions,
  tryImport,
} from "../../../../src/sequence/public/queries.js";
import { type Books, type Holding, insist, isNewest, isValid, type Sequence, type Series, same } from "./books.js";
import { addDays, dateAt, dayNumber } from "./calendar.js";
import { closableDays } from "./commands.js";
import {
  changeSettings,
  configureReasons,
  intendedPattern,
  isSameFormat,
  overlapping,
  patternsOf,
} from "./definitions.js";
import { lacksCentury, lacksScope, localName, NO_SCOPE, numberFormat, shareText, tenantPart } from "./formats.js";
import { judgeSkippedSlots } from "./gap-reasons.js";
import { planImport } from "./imports.js";
import { judgeHasCounter, judgeKeysInUse, judgeScopeSpellings } from "./in-use.js";
import { judgeIndexedReads } from "./indexed-reads.js";
import { textsOf } from "./numbers.js";
import { judgeIncompleteness, judgePaused } from "./pause.js";
import { judgePendingSkips } from "./pending-skips.js";
import { judgePortalWarnings } from "./portals.js";
import { judgeFutureDate, judgePreview, judgeStatus, judgeStops } from "./predictions.js";
import { type Folio, type QueryJudge, read, sample } from "./reader.js";
import { judgeAudit, judgeCheckpoints, judgeEvents, judgeExport } from "./records.js";
import { judgeGaps, judgeReports, judgeSummary, judgeValidation } from "./reports.js";
import { planCorrection } from "./settlements.js";
import { judgeUnfinishedImports } from "./unfinished-imports.js";

type Exported = typeof queries;
/** The exported functions that take a `Reading`. */
export type QueryName = {
  [Name in keyof Exported]: Exported[Name] extends (reading: infer First, ...rest: never) => unknown
    ? First extends Reading
      ? Name
      : never
    : never;
}[keyof Exported];

/** The type requires an entry for every query, so a new query can't be left unchecked. */
export const QUERY_JUDGES: Readonly<Record<QueryName, QueryJudge>> = {
  readDefinition: judgeDefinition,
  listDefinitions: judgeDefinitions,
  listTenants: judgeTenants,
  hasCounter: each(judgeHasCounter),
  listScopeSpellings: each(judgeScopeSpellings),
  isKeyInUse: judgeKeysInUse,
  readStatus: each(judgeStatus),
  previewNumbers: async (books, folio) => {
    const copied = ["acme:A", "globex:B"].filter((prefix) => !books.sequence(prefix) && books.existsOrIsCopied(prefix));
    const copies = copied.map((prefix) => books.sequenceOrNew(prefix));
    for (const sequence of [...books.living, ...copies]) await judgePreview(books, folio, sequence);
  },
  listUpcomingLimits: judgeStops,
  listClosings: each(judgeClosings),
  findPeriod: each(judgePeriod),
  tryDefinitions: judgeDryRun,
  tryImport: judgeImportDryRun,
  findSharedNumbers: each(judgeSharedNumbers),
  listOverlaps: judgeOverlaps,
  findPortalWarnings: judgePortalWarnings,
  findOtherText: judgeOtherText,
  tryCorrection: each(judgeCorrection),
  findDocument: each(judgeDocuments),
  findFutureDate: each(judgeFutureDate),
  findOtherDate: each(judgeOtherDates),
  findNumber: judgeNumbers,
  findCounter: each(judgeCounters),
  searchCounter: judgeCounterSearch,
  listGaps: each(judgeGaps),
  findSkippedSlots: each(judgeSkippedSlots),
  validateSeries: each(judgeValidation),
  findPeriodEntries: each(judgeIndexedReads),
  countMonths: each(judgeSummary),
  buildPeriodReport: each(judgeReports),
  listRecords: judgeAudit,
  readEvents: judgeEvents,
  exportRecords: judgeExport,
  listCheckpoints: judgeCheckpoints,
  listUnfinishedImports: judgeUnfinishedImports,
  listPendingSkips: judgePendingSkips,
  listKeyHolders: async (books, folio) => {
    const holders = await read(folio, listKeyHolders, {});
    const names = holders.map(({ name }) => name);
    same("callers with keys", names, [...books.keyHolders]);
  },
  listPaused: judgePaused,
  readIncompleteness: each(judgeIncompleteness),
};

function each(judge: (books: Books, folio: Folio, sequence: Sequence) => Promise<void>): QueryJudge {
  return async (books, folio) => {
    for (const sequence of books.living) await judge(books, folio, sequence);
  };
}

async function judgeDefinition(books: Books, folio: Folio): Promise<void> {
  for (const prefix of [...books.sequences.keys(), "UNUSED"]) {
    const response = await folio.query(readDefinition, { prefix });
    const sequence = books.sequence(prefix);
    if (sequence === undefined) {
      const found = isAbsent(response) && [response.wasDeleted === true, response.needsDefinition === true];
      same(`${prefix} was deleted, needs a definition`, found, [
        books.sequences.has(prefix),
        !books.cluster.autoCreate && !books.sharedDefinition(prefix),
      ]);
      continue;
    }
    insist(!isAbsent(response), `${prefix} has no definition`);
    for (const [name, value] of Object.entries({ ...sequence.settings, version: sequence.version })) {
      same(`${name} of ${prefix}`, Reflect.get(response.definition, name), value);
    }
  }
}

async function judgeDefinitions(books: Books, folio: Folio): Promise<void> {
  const listed: string[] = [];
  for (let after: string | undefined = ""; after !== undefined; ) {
    const page: DefinitionPage = await read(folio, listDefinitions, { after, limit: 2 });
    listed.push(...page.definitions.map(({ prefix, version }) => `${prefix} ${version}`));
    after = page.next;
  }
  const expected = books.living.map(({ prefix, version }) => `${prefix} ${version}`);
  same("definitions", listed, expected);
}

async function judgeTenants(books: Books, folio: Folio): Promise<void> {
  const listed: string[] = [];
  for (let after: string | undefined = ""; after !== undefined; ) {
    const page: TenantPage = await read(folio, listTenants, { after, limit: 1, search: "", patterns: ["*:*"] });
    listed.push(...page.tenants.map(({ tenant, suspended, sequences }) => `${tenant}: ${suspended} ${sequences}`));
    after = page.next;
  }
  const owners = books.living.map(({ prefix }) => tenantPart(prefix)).filter((tenant) => tenant !== "");
  const expected = [...new Set([...owners, ...books.suspended])]
    .sort()
    .map((tenant) => `${tenant} ${books.suspended.has(tenant)} ${owners.filter((one) => one === tenant).length}`);
  same("tenants", listed, expected);
}

async function judgeClosings(_books: Books, folio: Folio, { prefix, closedDays }: Sequence): Promise<void> {
  const expected: { first: number; last: number; mode: string }[] = [];
  for (const [date, mode] of [...closedDays].sort()) {
    const [day, before] = [dayNumber(date), expected.at(-1)];
    if (before?.mode === mode && before.last + 1 === day) before.last = day;
    else expected.push({ first: day, last: day, mode });
  }
  const closings = await read(folio, listClosings, { prefix });
  const found = closings.map(({ first, last, mode }) => ({ first, last, mode }));
  same(`closed days of ${prefix}`, found, expected);
}

async function judgePeriod(books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const year = books.today(sequence).slice(0, 4);
  const closed = sequence.closes.map(({ period }) => period);
  for (const period of new Set([year, `${year}-Q1`, `${year}-02`, `${year}-W01`, ...closed.slice(-1)])) {
    const { days } = await read(folio, findPeriod, { prefix: sequence.prefix, period });
    const { first, last } = closableDays(books, sequence, period);
    same(`days of ${period}`, [days?.first, days?.last], [dayNumber(first), dayNumber(last)]);
  }
}

function commandsOf<Kind extends Command["kind"]>({ calls }: Books, kind: Kind) {
  return calls.flatMap(({ command }) => (command.kind === kind ? [command as Extract<Command, { kind: Kind }>] : []));
}

/**
 * Repeats earlier configure commands as dry runs. Each must be accepted or rejected as the real command would be now.
 */
async function judgeDryRun(books: Books, folio: Folio): Promise<void> {
  const { level } = books;
  for (const command of sample(commandsOf(books, "configure"), 2)) {
    const [outcome] = await read(folio, tryDefinitions, [command]);
    insist(outcome !== undefined, "a dry run has no outcome");
    same("version before a dry run", outcome.before?.version, books.sequence(command.prefix)?.version);
    books.wasAccepted({ result: outcome.result, level }, configureReasons(books, command));
  }
}

async function judgeImportDryRun(books: Books, folio: Folio): Promise<void> {
  const { level } = books;
  for (const earlier of sample(commandsOf(books, "takeOver"), 2)) {
    const { prefix } = earlier;
    if (!books.existsOrIsCopied(prefix)) continue;
    const command = { ...earlier, expectedVersion: books.sequenceOrNew(prefix).version };
    const [result] = await read(folio, tryImport, { prefix, commands: [command] });
    insist(result !== undefined, "a dry run has no result");
    const { must, may, added } = planImport(books, command);
    if (!books.wasAccepted({ result, level }, must, may) || result.kind === "refused") continue;
    same(
      "new counters of a dry run",
      result.repeated ? [] : folio.numbersIn(result).map((item) => item.counter),
      added,
    );
  }
}

/** Checks which overlaps Folio reports if a new sequence were to use one of this sequence's formats. */
async function judgeSharedNumbers(books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { definition } = await read(folio, readDefinition, { prefix: sequence.prefix });
  for (const form of sample(sequence.forms, 2)) {
    const template = form.settings.template.replace("{PREFIX}", localName(sequence.prefix));
    const name = `${tenantPart(sequence.prefix)}NEW`;
    const settings = changeSettings(form.settings, { template });
    const definitions = [{ ...definition, ...settings, prefix: name }];
    const [shared] = (await read(folio, findSharedNumbers, { definitions })).shared;
    const others = overlapping(books, name, settings).map(({ prefix }) => prefix);
    insist(
      shared === undefined
        ? others.length === 0
        : others.includes(shared.prefix) && shareText([...shared.fullNumber], intendedPattern(name, settings)),
      `${template} overlaps with ${JSON.stringify(shared)}, expected ${others.join(" or ") || "nothing"}`,
    );
  }
}

/** Two sequences that could write the same text, or did, are listed unless allow_overlap was sent for them. */
async function judgeOverlaps(books: Books, folio: Folio): Promise<void> {
  const { living } = books;
  const expected = living.flatMap((a, index) =>
    living.slice(index + 1).flatMap((b) => {
      const texts = new Set(textsOf(a.holdings));
      const didRepeat = b.holdings.some(({ text }) => texts.has(text));
      const mayRepeat = patternsOf(a).some((left) => patternsOf(b).some((right) => shareText(left, right)));
      const isChecked = tenantPart(a.prefix) === tenantPart(b.prefix) && !isOverlapAllowed(books, a, b);
      return (didRepeat || mayRepeat) && isChecked ? [`${a.prefix} ${b.prefix}`] : [];
    }),
  );
  const { overlaps, isComplete } = await read(folio, listOverlaps, { limit: 10 });
  same("overlaps", [overlaps.map(({ prefixes }) => prefixes.join(" ")).sort(), isComplete], [expected, true]);
}

/** What was allowed for two `per_tenant` definitions also covers copies that still have their formats. */
function isOverlapAllowed(books: Books, a: Sequence, b: Sequence): boolean {
  if (a.mayOverlap.includes(b) || b.mayOverlap.includes(a)) return true;
  const [left, right] = [a, b].map(({ prefix, settings }) => {
    const shared = books.sharedDefinition(prefix);
    return isSameFormat(shared?.settings, settings) ? shared : undefined;
  });
  return left !== undefined && right !== undefined && isOverlapAllowed(books, left, right);
}

/** Checks the query that detects an imported counter which was already issued with a different full number. */
async function judgeOtherText(books: Books, folio: Folio): Promise<void> {
  const [template] = commandsOf(books, "takeOver");
  if (template === undefined) return;
  for (const { prefix, settings, holdings } of books.living) {
    for (const [index, { counter, date, scope }] of sample(holdings, 3).entries()) {
      if (lacksScope(settings, scope) || lacksCentury(settings, date)) continue;
      const { composed: _, decomposed: __, ...plain } = template;
      const command = { ...plain, prefix, first: counter, count: 2, scope, documentDate: index % 2 ? "" : date };
      const found = await read(folio, findOtherText, { prefix, commands: [command] });
      same(`other text of counter ${counter}`, found?.other, planImport(books, command).otherText?.text);
    }
  }
}

/**
 * Checks the warnings for a date correction: the full number shows a different date, or the new date would be out of
 * order with the neighbouring numbers of a chronological sequence.
 */
async function judgeCorrection(books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { prefix } = sequence;
  const isInUse = (holding: Holding) => !["void", "released"].includes(books.stateOf(holding));
  const holdings = sequence.holdings.filter((holding) => isInUse(holding) && isValid(holding.series));
  for (const [index, holding] of sample(holdings, 2).entries()) {
    const { series, counter, text, settings, scope, date: oldDate, changedBy } = holding;
    const { period, scopeKey, epoch } = series;
    const date = addDays(oldDate, index % 2 ? 3 : -3);
    const number = { prefix, period, scopeKey, epoch, counter, fullNumber: text, messageId: "", date: oldDate };
    const { provenance } = changedBy.command;
    const command = { kind: "correctDate", provenance, ...number, documentDate: date, reason: "a typo" } as const;
    const { result, textOnDate, passed } = await read(folio, tryCorrection, command);
    const { level } = books;
    const { must, may } = planCorrection(books, { command, level });
    if (!books.wasAccepted({ result, level }, must, may)) continue;
    const others = holdings.filter((holding) => holding.series === series).sort((a, b) => a.counter - b.counter);
    const neighbours = [
      ...others
        .filter((other) => other.counter < counter)
        .slice(-1)
        .filter((other) => other.date > date),
      ...others
        .filter((other) => other.counter > counter)
        .slice(0, 1)
        .filter((other) => other.date < date),
    ];
    same(
      `warnings for moving ${text} to ${date}`,
      [textOnDate ?? text, passed.map(({ fullNumber }) => fullNumber)],
      [
        numberFormat(prefix, settings, date, scope)(counter),
        sequence.settings.chronological ? textsOf(neighbours) : [],
      ],
    );
  }
}

async function judgeDocuments(books: Books, folio: Folio, { prefix }: Sequence): Promise<void> {
  for (const documentRef of documentIds(books)) {
    const { drawn, use } = await read(folio, findDocument, { prefix, documentRef, withState: true });
    const grant = books.document(prefix, documentRef);
    const expected = grant?.holdings ?? [];
    same(`numbers of the document ${documentRef}`, textsOf(drawn ? folio.numbersIn(drawn) : []), textsOf(expected));
    if (grant === undefined) continue;
    const state = books.held(grant).some((one) => books.stateOf(one) === "issued") ? "issued" : "confirmed";
    same(
      `state of the document ${documentRef}`,
      [use?.state, use?.isImported],
      [state, expected[0]?.issuedBy === "takeOver"],
    );
  }
}

/** When a retry's date differs from that of its document's numbers, the query must return the first differing date. */
async function judgeOtherDates(books: Books, folio: Folio, { prefix }: Sequence): Promise<void> {
  for (const documentRef of documentIds(books)) {
    const { drawn } = await read(folio, findDocument, { prefix, documentRef });
    const grant = books.document(prefix, documentRef);
    if (drawn === undefined || grant === undefined || books.held(grant).length < grant.holdings.length) continue;
    const dates = grant.holdings.map(({ date }) => date);
    for (const documentDate of new Set([...dates, "2000-01-01"])) {
      const date = await read(folio, findOtherDate, { drawn, documentDate });
      const other = dates.find((one) => one !== documentDate);
      same(`date of the document ${documentRef} other than ${documentDate}`, [date], [other]);
    }
  }
}

function documentIds(books: Books): ReadonlySet<string> {
  return new Set([...books.documents.keys()].map((name) => name.split(" ")[1] ?? ""));
}

function sameUses(what: string, books: Books, found: readonly FoundNumber[], uses: readonly Holding[]): void {
  const got = found.map(({ draw, fullNumber, state, date, isCurrent }) => {
    const day = dateAt(Date.UTC(date.year, date.month - 1, date.day));
    return [draw.prefix, draw.messageId, fullNumber, state, day, isCurrent].join(" ");
  });
  const expected = uses.map((holding) => {
    const { sequence } = holding.series;
    const isCurrent = isNewest(holding) && isValid(holding.series);
    return [sequence.prefix, holding.drawId, holding.text, books.stateOf(holding), holding.date, isCurrent].join(" ");
  });
  same(what, got.sort(), expected.sort());
}

/** Looks up current and old texts, those of other sequences, and near misses. */
async function judgeNumbers(books: Books, folio: Folio): Promise<void> {
  const prefixes = [...books.sequences.keys()];
  const all = prefixes.flatMap((prefix) => books.holdings(prefix));
  const issued = sample([...new Set(textsOf(all))], 16);
  const misses = sample(issued, 2).flatMap((text) => [`${text}0`, text.replace(/\d+$/, "0$&"), text.replace("0", "")]);
  for (const [index, fullNumber] of [...issued, ...misses].entries()) {
    const uses = all.filter(({ text }) => text === fullNumber);
    const owner = uses.at(-1)?.series.sequence.prefix ?? prefixes[0];
    for (const prefix of index % 4 === 0 ? [undefined, ...prefixes] : [owner]) {
      const { numbers } = await read(folio, findNumber, { prefix, fullNumber, withReasons: true });
      const own = uses.filter(({ series }) => prefix === undefined || series.sequence.prefix === prefix);
      sameUses(`lookup of ${fullNumber} in ${prefix ?? "all sequences"}`, books, numbers, own);
      same(
        `explanations of ${fullNumber}`,
        numbers
          .flatMap(({ draw, explanations = [] }) =>
            explanations.map(({ messageId }) => `${draw.messageId} ${messageId}`),
          )
          .sort(),
        books.explanations
          .filter(({ holding }) => own.includes(holding))
          .map(({ holding, id }) => `${holding.drawId} ${id}`)
          .sort(),
      );
    }
  }
}

function usesOfSlot(books: Books, { sequence, period, scopeKey }: Series, counter: number): Holding[] {
  return books
    .holdings(sequence.prefix)
    .filter(
      (candidate) =>
        candidate.counter === counter && candidate.series.period === period && candidate.series.scopeKey === scopeKey,
    );
}

async function judgeCounters(books: Books, folio: Folio, { prefix }: Sequence): Promise<void> {
  for (const holding of sample(books.holdings(prefix), 4)) {
    const { period, scopeKey } = holding.series;
    for (const counter of [holding.counter, holding.counter + 1]) {
      const { numbers } = await read(folio, findCounter, { prefix, counter, period, scopeKey, scope: NO_SCOPE });
      sameUses(
        `counter ${counter} of ${period}/${scopeKey}`,
        books,
        numbers,
        usesOfSlot(books, holding.series, counter),
      );
    }
  }
}

/** A search for a bare counter value must find its uses in every series that has reached that value. */
async function judgeCounterSearch(books: Books, folio: Folio): Promise<void> {
  const { living } = books;
  const counter = living[0]?.holdings.at(-1)?.counter ?? 1;
  const { numbers } = await read(folio, searchCounter, { prefix: undefined, counter });
  const reached = living
    .flatMap(({ epochs }) => epochs)
    .filter((candidate) => isValid(candidate) && (candidate.current ?? 0) >= counter);
  const uses = [...new Set(reached.flatMap((series) => usesOfSlot(books, series, counter)))];
  if (reached.length <= 50) sameUses(`search for the counter ${counter}`, books, numbers, uses);
}
