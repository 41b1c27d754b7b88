import { readFileSync } from "node:fs";
import { join } from "node:path";
import { blocksOf, exampleOf, root } from "../page.js";

// The parts of the manual's page for an existing table that are the same in every framework.

export const PAGE = "docs/existing-table.md";

/** The command line, without `folio`. */
export const COMMAND = String(blocksOf(PAGE, "text")[0]).replace("folio ", "").trim();

export const GRANT = String(/GRANT [^`]*/.exec(readFileSync(join(root, PAGE), "utf8")));

const [exportedColumns = "", ...STATEMENTS] = blocksOf(PAGE, "sql");
export const [NOT_FINAL = "", MIGRATION = "", TRIGGERS = "", ISSUE = ""] = STATEMENTS;

/** The page's table before its migration. */
export const SALES = `CREATE TABLE sales (
  id serial PRIMARY KEY, series varchar(10) NOT NULL DEFAULT 'INV', status text NOT NULL, invoice_no varchar(30),
  invoice_date date, total numeric DEFAULT 100, created_at timestamptz NOT NULL DEFAULT now(), updated_at timestamp)`;

export const EXPORT = exampleOf("export.sql").replace(/SELECT id, .* FROM invoices$/m, exportedColumns);

const NAMES = { id: "uuid", prefix: "series", number: "invoice_no", dated: "invoice_date" };

/** Gives the names of `sales` to SQL that was written for the new table. */
export function onSales(statements: string): string {
  return statements
    .replace(/(?<=(?:ON|TABLE|UPDATE) )invoices/g, "sales")
    .replace(/\b(?:id|prefix|number|dated)\b/g, (name) => NAMES[name as keyof typeof NAMES]);
}

/** The trigger that protects the number, from a version of number-afterwards.sql. */
export function keepFinalOnSales(newTable: string): string {
  return onSales(String(/CREATE OR REPLACE FUNCTION keep_final.*/s.exec(newTable)));
}

export const KEEP_FINAL = keepFinalOnSales(exampleOf("number-afterwards.sql"));
