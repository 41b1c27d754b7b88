import { blocksOf } from "../page.js";

// The parts of the manual's page for an existing table that are the same in every framework.

export const PAGE = "docs/existing-table.md";

const SCRIPTS = blocksOf(PAGE, "sh");

/** The page's first block of commands that matches. */
export function script(pattern: RegExp): string {
  const found = SCRIPTS.find((block) => pattern.test(block));
  if (found === undefined) throw new Error(`${PAGE} has no commands like ${pattern}`);
  return found;
}

export const NAMES = script(/^NAMES=/)
  .replace("NAMES=", "")
  .trim();

const withoutShell = (line: string) =>
  line
    .replace(/^folio | > \S+/g, "")
    .replace('"$NAMES"', NAMES)
    .trim();

/** The command lines, without `folio`. */
export const COMMAND = withoutShell(String(blocksOf(PAGE, "text")[0]));
export const GUARD = withoutShell(script(/^folio table guard/));
export const LIST = `table list sales --columns ${NAMES}`;

export const GRANT = String(/GRANT [^']*/.exec(script(/GRANT/)));

export const [NOT_FINAL = "", MIGRATION = "", ISSUE = ""] = blocksOf(PAGE, "sql");

/** The page's table before its migration. */
export const SALES = `CREATE TABLE sales (
  id serial PRIMARY KEY, series varchar(20) NOT NULL DEFAULT 'INV', status text NOT NULL, invoice_no varchar(30),
  invoice_date date, total numeric DEFAULT 100, created_at timestamptz NOT NULL DEFAULT now(), updated_at timestamp)`;

const COLUMNS = { id: "uuid", prefix: "series", number: "invoice_no", dated: "invoice_date" };

/** Gives the names of `sales` to SQL that was written for the new table. */
export function onSales(statements: string): string {
  return statements
    .replace(/(?<=(?:ON|TABLE|UPDATE) )invoices/g, "sales")
    .replace(/\b(?:id|prefix|number|dated)\b/g, (name) => COLUMNS[name as keyof typeof COLUMNS]);
}
