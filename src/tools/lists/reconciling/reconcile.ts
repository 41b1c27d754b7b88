import type { SpareColumn, TableSource } from "../number-lists/number-list.js";
import type { Tally } from "../tally.js";
import { type AbsentSeries, listedFindings, toFinding } from "./collect-findings.js";
import {
  type ComparedList,
  compareDocuments,
  documentLeftOut,
  hasOtherDocument,
  listedNumbersOf,
} from "./compare-documents.js";
import type { Omission } from "./coverage.js";
import type { SecondColumn } from "./document-columns.js";
import type { Finding } from "./findings.js";
import { type IssuedNumbers, type MatchedList, matchIssues } from "./match-issues.js";
import type { PreparedList } from "./prepare-list.js";

/** How a list differs from the issued numbers. */
export interface Reconciliation extends Readonly<Pick<MatchedList, "numbersIssued" | "isImportable">> {
  readonly findings: readonly Finding[];
  readonly tally: Tally;
  readonly numbersListed: number;
  readonly absentSeries: readonly AbsentSeries[];
  /** The issued numbers that the list neither has nor should have. */
  readonly omissions: readonly Omission[];
  /** The month that all dates of the list are in; undefined if they are in several, or if there are none. */
  readonly month: string | undefined;
  readonly hasAmbiguousDates: boolean;
  /** Whether neither the list nor Folio has a number in use in the period that the user named. */
  readonly isPeriodEmpty: boolean;
  /** The earliest date of a listed number, in the list or in Folio; undefined if none has one. */
  readonly listStart: string | undefined;
  /** The document columns that were found by their values. */
  readonly recognised: ReadonlyMap<TableSource, SpareColumn>;
  readonly secondColumns: readonly SecondColumn[];
  /** How many ids have another form in the list than in Folio, by cause. */
  readonly respelt: readonly { readonly count: number; readonly example: Finding }[];
  /**
   * Whether a document column was ignored because it hardly ever matches Folio's ids. A column named Reference may hold
   * anything.
   */
  readonly hasOtherDocuments: boolean;
  /** Whether a column was only compared because it has Folio's ids, although none is in its own number's row. */
  readonly hasOnlyMisplacedIds: boolean;
  /** The first number that the list has for each of these documents. */
  readonly listedNumbersOf: (documentRefs: readonly string[]) => ReadonlyMap<string, string>;
}

/** Reads the issued numbers. With `needsDates`, each issue must have its `date`. */
export type IssueSource = (needsDates: boolean) => Promise<IssuedNumbers>;

/** Compares a list with the issued numbers. Each step takes the result of the one before it. */
export async function reconcile(list: PreparedList, source: IssueSource): Promise<Reconciliation> {
  const issued = await source(list.options.days !== undefined || list.index.hasDates);
  const matched = await matchIssues(list, issued);
  const compared = compareDocuments(matched);
  return summarize(compared);
}

function summarize(list: ComparedList): Reconciliation {
  const { index, absent, columns, options } = list;
  const { same, uuid, rounded, different } = list.agreements;
  const findings = [...absent.findings(), ...listedFindings(index.numbers, (entry) => hasOtherDocument(list, entry))];
  const isInPeriod = (date: string) => list.coverage.isInPeriod(date);
  return {
    findings,
    tally: countRows(list, findings),
    numbersListed: index.numbers.length,
    numbersIssued: list.numbersIssued,
    isImportable: list.isImportable,
    absentSeries: absent.series,
    omissions: list.coverage.omissions,
    month: index.month,
    hasAmbiguousDates: index.hasAmbiguousDates,
    isPeriodEmpty: !list.hasIssueInPeriod && !index.numbers.some(({ dates }) => [...dates].some(isInPeriod)),
    listStart: [index.firstDate, list.firstListedDate].filter((date) => date !== undefined).sort()[0],
    recognised: columns.found,
    secondColumns: columns.second,
    respelt: countRespelt(list),
    hasOtherDocuments: index.numbers.some(({ isDoubted }) => isDoubted),
    hasOnlyMisplacedIds: options.hasDocumentIds !== true && different > 0 && same + uuid + rounded === 0,
    listedNumbersOf: (documentRefs) => listedNumbersOf(list, documentRefs),
  };
}

/** Counts each row as compared or different, and notes the rows whose document couldn't be compared. */
function countRows(list: ComparedList, findings: readonly Finding[]): Tally {
  const { rows, tally } = list.index;
  const differing = new Set(
    findings.flatMap(({ kind, firstFullNumber }) => (kind === "absent" ? [] : firstFullNumber)),
  );
  for (const { line, numbers } of rows) {
    if (numbers.some(({ fullNumber }) => differing.has(fullNumber))) tally.count("different");
    else if (numbers.length > 0 && numbers.every(({ isIssued }) => isIssued)) tally.count("compared");
    const reason = numbers.map((one) => documentLeftOut(list, one)).find((one) => one !== undefined);
    if (reason !== undefined) tally.leaveOut("documents", reason, line);
  }
  return tally;
}

function countRespelt({ index, agreements }: ComparedList): Reconciliation["respelt"] {
  return (["uuid", "rounded"] as const).flatMap((cause) => {
    const first = index.numbers.find((entry) => entry.agreement === cause);
    return first === undefined ? [] : { count: agreements[cause], example: toFinding("document", first) };
  });
}
