import type { Reason } from "../tally.js";
import { type DocumentColumns, recogniseDocuments } from "./document-columns.js";
import type { Listed } from "./list-index.js";
import { type Agreement, agreement, comparedForm, isIssuedForDocument, longIdsOf } from "./listed-documents.js";
import type { MatchedList } from "./match-issues.js";

/** A list whose entries also say whether their documents are Folio's. */
export interface ComparedList extends MatchedList {
  readonly columns: DocumentColumns;
  /** How often the documents match where both sides name one. */
  readonly agreements: Readonly<Record<Agreement, number>>;
}

/** Compares the list's document ids with Folio's. */
export function compareDocuments(list: MatchedList): ComparedList {
  const { numbers, tally } = list.index;
  const columns = findColumns(list);
  for (const name of columns.passedOver) tally.leaveOut("columns", "other_column", name);
  const agreements = { same: 0, uuid: 0, rounded: 0, different: 0 };
  // A number without a document in Folio has nothing to compare, unless its row has an id that another row lacks.
  const displaced = longIdsOf(numbers.filter((entry) => !entry.isVoid && isUnmatched(entry)));
  const hasDisplacedId = ({ inUse, isForDocument, documents }: Listed) =>
    inUse !== undefined && !isForDocument && [...documents.keys()].some((id) => displaced.has(id));
  for (const entry of numbers.filter(({ isDoubted }) => !isDoubted)) {
    entry.agreement = hasDisplacedId(entry) ? "different" : agreement(entry);
    if (entry.agreement !== undefined) agreements[entry.agreement] += 1;
  }
  return { ...list, columns, agreements };
}

/** If some ids don't match, this may search each sheet for the column that really holds Folio's ids. */
function findColumns({ index, options: { hasDocumentIds = false } }: MatchedList): DocumentColumns {
  const { numbers, eachRow, hasSpareColumns } = index;
  return (hasSpareColumns || !hasDocumentIds) && numbers.some(isUnmatched)
    ? recogniseDocuments(eachRow, numbers, hasDocumentIds)
    : { found: new Map(), second: [], passedOver: [] };
}

function isUnmatched(entry: Listed): boolean {
  return isIssuedForDocument(entry) && agreement(entry) !== "same";
}

/**
 * Whether the number's document is a finding. An id that is only spelt differently isn't one if most ids are, because
 * then the export probably reformatted them. With `hasDocumentIds`, it always is.
 */
export function hasOtherDocument({ agreements, options }: ComparedList, { agreement }: Listed): boolean {
  if (agreement === undefined || agreement === "same") return false;
  const { same, uuid, rounded } = agreements;
  return agreement === "different" || options.hasDocumentIds === true || same >= uuid + rounded;
}

/** Why the document of a number in use wasn't compared; undefined if it was, or if neither side has one. */
export function documentLeftOut(list: ComparedList, listed: Listed): Reason<"documents"> | undefined {
  // Many ids round to the same text, so a rounded id doesn't show that the number has the right document.
  if (listed.agreement === "rounded" && !hasOtherDocument(list, listed)) return "rounded";
  if (listed.agreement !== undefined || listed.inUse === undefined || listed.isVoid) return undefined;
  if (listed.isDoubted) return "no_column";
  if (listed.documents.size > 0) return "not_in_folio";
  if (!listed.isForDocument) return undefined;
  return list.columns.found.size > 0 ? "empty" : (list.options.lacking?.documents ?? "no_column");
}

/** The first number that the list has for each of these documents. */
export function listedNumbersOf({ index }: ComparedList, documentRefs: readonly string[]): ReadonlyMap<string, string> {
  const wanted = new Map(documentRefs.map((given) => [comparedForm(given), given]));
  const found = new Map<string, string>();
  for (const { documents, fullNumber, isVoid, isDoubted } of wanted.size > 0 ? index.numbers : []) {
    for (const document of isVoid || isDoubted ? [] : documents.keys()) {
      const given = wanted.get(document);
      if (given !== undefined && !found.has(given)) found.set(given, fullNumber);
    }
  }
  return found;
}
