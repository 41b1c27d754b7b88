import { abridge } from "../spreadsheet/rows.js";
import { plainName } from "./column-names.js";
import type { NumberTable } from "./number-column.js";
import { answerFlags, firstExamples, ListQuestion } from "./question.js";
import { columnName } from "./table.js";

/** Options for detecting that a list for one tenant also has rows of other tenants. */
export interface TenantCriteria {
  /** The tenant of the sequence that the list is read for, if it has one. */
  readonly tenant?: string;
  /** false says that all rows are this tenant's. */
  readonly tenantColumn?: string | false;
  readonly isComparison?: boolean;
}

/** The columns that may say whose row it is: those that have the tenant's id somewhere, or are named for tenants. */
export function findTenantColumns(table: NumberTable, { tenant = "", tenantColumn }: TenantCriteria): number[] {
  if (tenant === "" || tenantColumn === false) return [];
  const found = new Set([...table.names.keys()].filter((index) => /^tenant/.test(plainName(table.names[index] ?? ""))));
  table.each((cells) => {
    for (let at = cells.indexOf(tenant); at !== -1; at = cells.indexOf(tenant, at + 1)) found.add(at);
  });
  return [...found].filter((index) => !table.parts.includes(index) && index !== table.last);
}

/**
 * Looks for a column that has the tenant's id in some of the chosen rows, and something else in others.
 * @returns notes about such columns for a comparison
 * @throws ListQuestion for an import, which would give other tenants' numbers to this one
 */
export function checkOtherTenants(
  table: NumberTable,
  indexes: readonly number[],
  isChosen: (cells: readonly string[]) => boolean,
  { tenant = "", isComparison }: TenantCriteria,
): readonly string[] {
  return indexes.flatMap((index) => {
    const ids = valuesIn(table, index, isChosen);
    if (!ids.delete(tenant) || ids.size === 0) return [];
    const name = columnName(table, index);
    const filter = { only: [`${name}=${tenant}`] };
    const found = `column ${name} has ${tenant}, and also ${abridge(firstExamples([...ids]))}`;
    const message = `${found}: select this tenant's rows with ${answerFlags(filter)}, or pass --no-tenant-column if all rows are this tenant's`;
    if (isComparison) return [message];
    throw new ListQuestion(message, {
      text: `Which rows belong to ${tenant}? The list's ${found}.`,
      choices: [
        { label: `${name} is ${tenant}`, answer: filter },
        { label: `All rows, regardless of ${name}`, answer: { tenantColumn: false } },
      ],
    });
  });
}

const OWNER = /^(tenant|mandant|company|organi[sz]ation|org|firma|entity|legalentity)(id|name|code)?$/;

/**
 * Notes each column such as "Company" that has several values, none of which is this tenant's id. It may list the
 * tenant's customers rather than other tenants, so the import continues.
 */
export function companyNotes(
  table: NumberTable,
  isChosen: (cells: readonly string[]) => boolean,
  { tenant = "", tenantColumn }: TenantCriteria,
): readonly string[] {
  if (tenant === "" || tenantColumn !== undefined) return [];
  return [...table.names.keys()].flatMap((index) => {
    const values = OWNER.test(plainName(table.names[index] ?? "")) ? [...valuesIn(table, index, isChosen)] : [];
    if (values.length < 2 || values.includes(tenant)) return [];
    const name = columnName(table, index);
    const only = answerFlags({ only: [`${name}=${values[0]}`] });
    const found = `column ${name} has ${abridge(firstExamples(values))}, but all rows count as ${tenant}'s`;
    return [`${found}: if only some are, select them with a filter such as ${only}`];
  });
}

/** The column's values in the chosen rows that have a number. */
function valuesIn(table: NumberTable, index: number, isChosen: (cells: readonly string[]) => boolean): Set<string> {
  const values = new Set<string>();
  table.each((cells) => {
    if (cells[index] && isChosen(cells) && table.mayBeNumber(table.numberIn(cells))) values.add(cells[index]);
  });
  return values;
}
