import type { Definition } from "../../../sequence/public/definitions.js";
import type { NumberList } from "../number-lists/number-list.js";
import { Coverage, type Extent } from "./coverage.js";
import { type IndexOptions, ListIndex } from "./list-index.js";

export interface ReconciliationOptions extends IndexOptions, Extent {
  /** Always compare the documents. Otherwise they are only compared if their column seems to hold Folio's. */
  readonly hasDocumentIds?: boolean;
  /** At most this many findings name numbers that the list lacks. The others are only counted. */
  readonly absentMax?: number;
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
  const coverage = new Coverage(options);
  return { formats, options, coverage, index: new ListIndex(formats, list, coverage, options) };
}
