import type { Api } from "../../api-calls/calls.js";
import { FORBIDDEN, unless } from "../../api-calls/errors.js";
import { items } from "../../api-calls/pages.js";
import type { ListedNumber } from "../number-lists/number-list.js";
import type { JoinedList } from "../read-files.js";

/**
 * Restores the apostrophe of the ids that the sequence has stored with it. Folio's CSV has '-a1 both for the id -a1 and
 * for the id '-a1, and a node rejects a list that gives a known number another document.
 */
export async function withStoredSpellings(client: Api, prefix: string, list: JoinedList): Promise<JoinedList> {
  if (!list.files.some(({ isEscaped }) => isEscaped)) return list;
  const escaped = new Set<string>();
  list.each(({ escapedRef }) => escapedRef !== undefined && escaped.add(escapedRef));
  if (escaped.size === 0) return list;
  const stored = new Set<string>();
  const readStored = async () => {
    for await (const { document_ref: id = "" } of items(client, "listRecords", { prefix })) {
      if (escaped.has(id)) stored.add(id);
    }
  };
  await unless([...FORBIDDEN, "NOT_FOUND"], readStored());
  const respell = (row: ListedNumber): ListedNumber =>
    row.escapedRef !== undefined && stored.has(row.escapedRef) ? { ...row, documentRef: row.escapedRef } : row;
  return { ...list, each: (visit, exclude) => list.each((row) => visit(respell(row)), exclude) };
}
