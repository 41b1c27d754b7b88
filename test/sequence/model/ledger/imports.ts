/** Imports (docs/taking-over.md). */
import type { TakeOver } from "../../../../src/sequence/command.js";
import {
  type Books,
  type Call,
  expectSame,
  type Holding,
  hasHardClose,
  insist,
  MANUAL_LEVEL,
  type Reasons,
  wasAccepted,
} from "./books.js";
import { lacksScope } from "./calendar.js";
import {
  countersFrom,
  dateReasons,
  enterNumbers,
  findTarget,
  malformedReasons,
  scopeText,
  type Target,
} from "./numbers.js";

export function judgeImport(books: Books, call: Call<TakeOver>): void {
  const { command, result } = call;
  const { prefix, documentRef, documentDate, behind } = command;
  const target = findTarget(books, call, command);
  const { sequence, series, date } = target;
  const { settings } = sequence;
  const listed = countersFrom(command.first, command.count, settings.step);
  const added = listed.filter((counter) => !series?.slots.has(counter));
  const known = listed.flatMap((counter) => series?.slots.get(counter) ?? []);
  const must = {
    ...malformedReasons(command),
    "there is no such sequence": books.sequence(prefix) === undefined,
    "the definition has changed": command.expectedVersion !== sequence.version,
    "the maximum is exceeded": listed.some((counter) => counter > settings.maximum),
    "a site, partition or type is missing": lacksScope(settings, command.scope),
    ...holderReasons(books, command, known),
    ...(added.length > 0 && {
      ...dateReasons(books, call, target, documentDate),
      "the number before it is missing":
        behind !== undefined && (behind >= command.first || !series?.slots.has(behind)),
    }),
  };
  if (!wasAccepted(call, must, doubts(target, command, listed, known))) return;
  insist(result.kind === "takenOver", "an import has another kind of result");
  const counters = result.repeated ? [] : call.numbers.map(({ counter }) => counter);
  expectSame(call, "new counters", counters, added);
  if (result.repeated) return;
  const holdings = enterNumbers(books, call, target, { state: "issued", expiresAt: 0 });
  for (const { series: filled, counter } of holdings) {
    filled.imported.add(counter);
    filled.hasOldImports ||= call.level < MANUAL_LEVEL;
    if ((!command.isDateAssumed || call.level < 4) && date > filled.lastDate) filled.lastDate = date;
  }
  books.giveToDocument(prefix, documentRef, { holdings: [...known, ...holdings], scope: scopeText(command.scope) });
}

/** Why the list contradicts what the ledger knows about numbers and documents. */
function holderReasons(books: Books, { prefix, documentRef, count }: TakeOver, known: readonly Holding[]): Reasons {
  const document = books.document(prefix, documentRef);
  const last = books.documents.get(`${prefix} ${documentRef.trim()}`);
  const isOwn = (holding: Holding) =>
    last?.holdings.some(({ series, counter }) => series === holding.series && counter === holding.counter) === true;
  const isAgreed = known.length === count && known.every(isOwn);
  // A document that lost a void number may have drawn again since.
  const isVoid = count === 1 && known[0]?.state === "void" && last !== undefined;
  const drawn = known.filter(({ series, counter }) => !series.imported.has(counter));
  return {
    "two systems issued a number": !isAgreed && drawn.some(({ series }) => series.restoredAt < MANUAL_LEVEL),
    "a number may still go to another document":
      !isAgreed && drawn.some((holding) => ["released", "reserved"].includes(books.stateOf(holding))),
    "the document has another number": document !== undefined && !isAgreed && !isVoid,
    "a number belongs to another document": documentRef !== "" && known.length > 0 && !isAgreed && !isVoid,
  };
}

/** Imports must succeed in the plain cases: into an unused counter, into skipped numbers, and as an exact repeat. */
function doubts(
  { sequence, series }: Target,
  { documentRef }: TakeOver,
  listed: readonly number[],
  known: readonly Holding[],
): Reasons {
  const hasDrawn = series !== undefined && series.slots.size > series.imported.size;
  return {
    "Folio has drawn numbers before them": hasDrawn && listed.some((counter) => counter > (series.current ?? -1)),
    "they may lie between two steps": sequence.largestStep > 1 && (series?.slots.size ?? 0) > 0,
    "an earlier counter may have issued them": sequence.isRedefined || (series?.epoch ?? 0) > 0,
    "a document may not match": known.length > 0 && (documentRef !== "" || hasDrawn),
    "a profile has further rules": sequence.settings.profile !== "",
    "they may fill a gap of a hard-closed day":
      listed.some((one) => one <= (series?.current ?? -1)) && hasHardClose(sequence),
  };
}
