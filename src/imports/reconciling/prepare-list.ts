import type { Days, Definition } from "../../sequence/public/definitions.js";
import type { NumberList } from "../number-lists/number-list.js";
import { Coverage } from "./coverage.js";
import { type IndexOptions, ListIndex } from "./list-index.js";

export interface ReconciliationOptions extends IndexOptions {
  /** Always compare the documents. Otherwise they are only compared if their column seems to hold Folio's. */
  readonly hasDocumentIds?: boolean;
  /** The list should have all numbers of these days, and needs no others. */
  readonly days?: Days | undefined;
}

/** A list that was read into memory. It serves one reconciliation, which notes its results in the index. */
export interface PreparedList {
  readonly formats: readonly Definition[];
  readonly options: ReconciliationOptions;
  readonly index: ListIndex;
  readonly coverage: Coverage;
}

/**
 * @param formats the sequence's definitions, newest first, since its format may have changed
 * @throws ListError
 */
export function prepareList(
  formats: readonly Definition[],
  list: Pick<NumberList, "each" | "hasCounters">,
  options: ReconciliationOptions = {},
): PreparedList {
  const coverage = new Coverage(options.days);
  return { formats, options, coverage, index: new ListIndex(formats, list, coverage, options) };
}
