import type { Definition } from "../../sequence/definition/definition.js";
import type { NumberList } from "../number-lists/number-list.js";
import { encodingHint } from "../spreadsheet/encoding.js";
import { shownOf } from "../spreadsheet/rows.js";
import type { JoinedList } from "./merge-files.js";
import { type ImportPlan, summaryOf } from "./plan.js";

/** Of each kind of remark. */
const SHOWN_MAX = 10;

/** What people check before they take a list over. */
export function previewLines(plan: ImportPlan, list: JoinedList, withDocuments: boolean): readonly string[] {
  const { series, misfits, emptyLines, similarScopes } = plan;
  const lines = [...sourceLines(list), ...(withDocuments ? documentLines(plan, list) : [])];
  for (const one of series) {
    const { numbers, twice, disputed, missing, missingCounters } = one;
    lines.push(`${summaryOf(one)}: ${numbers[0]?.fullNumber} to ${numbers.at(-1)?.fullNumber}`);
    lines.push(...firstOf(twice, ({ fullNumber, lines: at }) => `  ${fullNumber} stands in lines ${shownOf(at)}`));
    lines.push(
      ...firstOf(
        disputed,
        ({ fullNumber, lines: at }) => `  ${fullNumber} has several documents: lines ${shownOf(at)}`,
      ),
    );
    if (missing > 0)
      lines.push(`  missing: ${missingCounters.join(", ")}${missing > missingCounters.length ? ", …" : ""}`);
  }
  for (const scopes of similarScopes) lines.push(`${scopes.join(" and ")} get numbers of their own: is it one?`);
  if (emptyLines.length > 0) lines.push(`without a number: lines ${shownOf(emptyLines)}`);
  lines.push(...firstOf(misfits, ({ line, text, reason }) => `line ${line}: ${text}: ${reason}`));
  return lines;
}

export function documentLines({ shared }: ImportPlan, { files }: JoinedList): readonly string[] {
  const linked = files.filter(({ columns }) => columns.document !== undefined);
  if (linked.length === 0) return [];
  if (shared === undefined) {
    const effect = "A later draw for one of them returns its old number; --no-documents leaves them out.";
    return [`documents: ${linked.map((file) => columnShown(file, "document")).join(", ")}. ${effect}`];
  }
  const names = [...new Set(linked.map(({ columns }) => columns.document))].join(", ");
  return [
    `documents are left out: column ${names} is not unique (${shared.documentRef} has ${shared.fullNumbers.join(" and ")}); --document-column chooses`,
  ];
}

/**
 * The numbers before the list that an import would skip.
 * @param missing how many a dry run skipped in all, by "period/scope key"; undefined without a dry run
 */
export function skippedLines(
  { series }: ImportPlan,
  { start, step }: Definition,
  missing: ReadonlyMap<string, number> | undefined,
): readonly string[] {
  const lines = series.flatMap(({ period, scopeKey, numbers: [first], missing: inside }) => {
    if (first === undefined) return [];
    const { counter, fullNumber } = first;
    const count =
      missing === undefined
        ? Math.floor((counter - start) / step)
        : (missing.get(`${period}/${scopeKey}`) ?? 0) - inside;
    if (count <= 0) return [];
    const range = count === 1 ? counter - step : `${counter - count * step} to ${counter - step}`;
    const unless = missing === undefined ? ", unless Folio has them" : "";
    return [
      `before ${fullNumber}, ${range} would count as skipped${unless}: import older lists first, or all together`,
    ];
  });
  return firstOf(lines, String);
}

function firstOf<One>(all: readonly One[], show: (one: One) => string): readonly string[] {
  const shown = all.slice(0, SHOWN_MAX).map(show);
  return all.length > SHOWN_MAX ? [...shown, `  … and ${all.length - SHOWN_MAX} more: see -o json`] : shown;
}

/** Where the numbers come from. */
export function sourceLines({ files, notes }: JoinedList): readonly string[] {
  const lines = files.flatMap((file) =>
    fileLines(file).map((line) => (files.length > 1 ? `${file.name}: ${line}` : line)),
  );
  return [...lines, ...notes];
}

function fileLines(list: NumberList): readonly string[] {
  const { assumedEncoding, sheets, dateFault, hasCounters } = list;
  const lines = [`numbers: ${columnShown(list, hasCounters ? "counter" : "number")}`];
  if (assumedEncoding !== undefined) {
    lines.unshift(encodingHint(assumedEncoding));
  }
  const read = sheets
    .filter(({ isRead }) => isRead)
    .map(({ name, isHidden }) => `${name}${isHidden ? " (hidden)" : ""}`);
  const others = sheets.filter(({ isRead }) => !isRead).map(({ name }) => name);
  if (read.length > 0) lines.push(`sheets: ${read.join(", ")}`);
  if (others.length > 0) lines.push(`sheets left out: ${others.join(", ")}; --sheet chooses`);
  if (dateFault !== undefined) lines.push(`dates are left out: ${dateFault}`);
  return lines;
}

/** "Invoice no. (INV2025-0001, INV2025-0002, INV2025-0003)" */
function columnShown({ columns, examples }: NumberList, role: keyof NumberList["columns"]): string {
  const { last: to } = columns;
  const range = role !== "document" && to !== undefined ? ` to ${to}` : "";
  return `column ${columns[role]}${range} (${examples[role]?.join(", ")})`;
}
