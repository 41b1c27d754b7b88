import { Command, Option } from "@commander-js/extra-typings";
import { BYTE_ORDER_MARK, csvLine } from "../../lib/csv-writer.js";
import { CommandFailure } from "../../tools/api-calls/errors.js";
import { exitCode } from "../../tools/api-calls/exit-code.js";
import { BackupTarget } from "../../tools/cli/base/backup-target.js";
import type { ConnectionOptions } from "../../tools/cli/base/connection.js";
import { defineCommand, type OptionsOf } from "../../tools/cli/base/define-command.js";
import { asCommandFailure } from "../../tools/cli/base/file-errors.js";
import { counter } from "../../tools/cli/base/option-values.js";
import { requireConsent } from "../../tools/cli/base/prompt.js";
import { checkFirst, LISTING, LOCAL_WRITE } from "../../tools/cli/effects.js";
import {
  CONNECTED_CODES,
  FILE_EXISTS,
  NO_SHOP,
  PARTLY_DONE,
  READ_CODES,
  WRITE_CODES,
} from "../../tools/cli/exit-codes.js";
import { warn, withFileName } from "../../tools/cli/import/list-options.js";
import { addOutputOption, writeLine, writeListing } from "../../tools/cli/output/output.js";
import type { Column } from "../../tools/cli/output/tables.js";
import { readListFile } from "../../tools/lists/spreadsheet/read-file.js";
import { changeOf, PRODUCT_FIELDS, type ProductResponse } from "../domain/inventory/product-fields.js";
import { badRowsError, countBadRows, groupFaults, type RowFault } from "../lists/bad-rows.js";
import { DECIMAL_MARKS, type DecimalMark } from "../lists/decimal-mark.js";
import { columnOption, fieldWord } from "../lists/product-columns.js";
import {
  countResults,
  describeRejected,
  missingNameAdvice,
  missingValueWarnings,
  type ProductResult,
  planImport,
  sendProducts,
  shareWarnings,
} from "../lists/product-import.js";
import { type ListedProduct, type ListOptions, type ProductList, readProductList } from "../lists/product-list.js";
import { stockChangeCommands } from "./stock-change-commands.js";
import {
  callList,
  callStock,
  connectToStock,
  eachListed,
  withInventoryPort,
  withStockServer,
} from "./stock-connection.js";

/** The older inventory system's sample data: quantity/version/price of SKU-001 to SKU-100. */
const SAMPLES = `
  440/28/899.99 35/20/1299.99 76/23/349.99 15/7/599.99 8/3/1499.99
  0/18/499.99 15/9/2499.99 34/11/399.99 89/7/179.99 19/5/449.99
  67/3/129.99 124/6/89.99 45/4/79.99 28/2/149.99 156/8/89.99
  73/5/159.99 22/3/299.99 31/7/249.99 198/4/39.99 87/6/59.99
  234/2/29.99 145/5/24.99 189/3/19.99 76/4/49.99 92/6/69.99
  54/8/199.99 18/2/399.99 12/3/299.99 167/4/39.99 43/5/79.99
  29/7/189.99 8/12/799.99 15/9/349.99 21/6/229.99 34/4/159.99
  26/3/119.99 42/11/349.99 7/15/499.99 13/8/649.99 89/6/59.99
  156/4/59.99 203/7/49.99 178/9/69.99 67/12/249.99 134/5/49.99
  245/3/24.99 78/6/89.99 45/4/199.99 23/8/599.99 31/5/399.99
  19/3/449.99 56/7/179.99 28/4/299.99 6/2/2299.99 11/6/899.99
  14/3/649.99 9/5/1199.99 7/4/1899.99 33/6/549.99 87/2/79.99
  112/8/149.99 64/4/99.99 8/3/1299.99 5/7/2495.99 23/5/349.99
  156/2/89.99 98/6/59.99 234/4/49.99 345/1/16.99 278/2/14.99
  89/9/139.99 45/11/329.99 167/3/79.99 34/5/199.99 123/7/154.99
  78/4/129.99 56/6/189.99 43/3/345.99 189/5/28.99 267/2/12.99
  234/4/29.99 156/6/89.99 89/8/149.99 67/3/99.99 198/2/39.99
  345/1/14.99 123/5/49.99 87/7/69.99 45/9/199.99 78/4/89.99
  134/3/79.99 92/11/199.99 56/6/295.99 167/2/129.99 89/5/149.99
  112/3/89.99 145/7/79.99 203/4/39.99 289/2/24.99 67/8/199.99
`;

/** The samples' names. Each gets its number appended. */
const KINDS = [
  "Televisor",
  "Portátil",
  "Teléfono",
  "Cafetera",
  "Lámpara",
  "Silla",
  "Mochila",
  "Reloj",
  "Altavoz",
  "Cámara",
];

const SAMPLE_PRODUCTS: readonly ListedProduct[] = SAMPLES.trim()
  .split(/\s+/)
  .map((sample, index) => {
    const [available = 0, version = 1, price = 0] = sample.split("/").map(Number);
    const number = String(index + 1).padStart(3, "0");
    return { product_id: `SKU-${number}`, name: `${KINDS[index % KINDS.length]} ${number}`, available, version, price };
  });

const EMPTY_LIST: ProductList = { rows: [], faults: [], warnings: [], notes: [] };

/** Reads products from a file, and says how. @throws CommandFailure that names the line, the product and the field */
async function readStockFile(path: string, options: ListOptions, skipBadRows: boolean): Promise<ProductList> {
  return withFileName(path, async () => {
    const list = await parseStockFile(await readListFile(path), options);
    // Notes go to standard error, because scripts read the counts from the first line of the output.
    warn([...list.notes, ...list.warnings]);
    requireGoodRows(list, skipBadRows);
    return list;
  });
}

/** @throws ListError after it has listed the bad rows, unless they may be skipped */
function requireGoodRows(list: Parameters<typeof badRowsError>[0], skipBadRows: boolean): void {
  const error = badRowsError(list, skipBadRows, "pass --skip-bad-rows");
  if (error === undefined) return;
  printFaults(list.faults);
  throw error;
}

async function parseStockFile(file: Buffer, options: ListOptions): Promise<ProductList> {
  const products = parseLegacyProducts(file);
  if (products === undefined) return readProductList(file, options);
  if (products.length === 0) return EMPTY_LIST;
  const { named = {}, decimalMark, update } = options;
  return readProductList(Buffer.from(JSON.stringify(products)), { named, decimalMark, update });
}

function printFaults(faults: readonly RowFault[]): void {
  warn(groupFaults(faults).flatMap(({ title, rows }) => [`${title}:`, ...rows.map((row) => `  ${row}`)]));
}

/** Reads the old system's JSON file, which has products by id; undefined for any other list. */
function parseLegacyProducts(file: Buffer): readonly unknown[] | undefined {
  if (!file.subarray(0, 100).toString().trimStart().startsWith("{")) return undefined;
  try {
    const { products } = JSON.parse(file.toString()) as { readonly products?: unknown };
    return typeof products === "object" && products !== null ? Object.values(products) : undefined;
  } catch {
    // It may be JSON Lines; if not, the list reader says what is wrong.
    return undefined;
  }
}

/** Writes products in the old system's JSON format. @param nextOffset the next event's offset */
function toStockFile(products: readonly ProductResponse[], nextOffset: number): string {
  const byId = products.map((product) => {
    const { product_id: id, updated_at: lastUpdated, set_aside: setAside } = product;
    return [id, { ...changeOf(product), lastUpdated, setAside }];
  });
  const lastUpdated = products.map((product) => product.updated_at).sort();
  const metadata = {
    lastOffset: Math.max(0, nextOffset - 1),
    totalProducts: products.length,
    lastUpdated: lastUpdated.at(-1) ?? "",
  };
  return `${JSON.stringify({ products: Object.fromEntries(byId), metadata }, undefined, 2)}\n`;
}

const columns: readonly Column[] = [
  ["STORE", "storeId"],
  ["PRODUCT", "productId"],
  ["LEFT", "quantity"],
];

const REST_PORT = "invalid command or value, or the address is a REST port instead of an inventory port";

function allotmentsCommand() {
  const command = defineCommand("allotments", {
    effect: LISTING,
    exitCodes: { ...READ_CODES, 2: REST_PORT, 3: "the server has no inventory API" },
  })
    .description("show the stock reserved for stores (operators)")
    .option("--store <id>", "only this store");
  return withInventoryPort(addOutputOption(command), ["FOLIO_API_KEY=admin-demo folio stock allotments"]).action(
    async ({ store = "", output, ...connection }) => {
      const body = await callStock(connection, `admin/allotments?${new URLSearchParams({ storeId: store })}`);
      writeListing(output, body, { list: "allotments", columns });
    },
  );
}

function declareAllot() {
  const command = defineCommand("allot", {
    effect: checkFirst("stock allotments"),
    exitCodes: {
      ...WRITE_CODES,
      2: REST_PORT,
      3: "no such product, or the server has no inventory API",
      4: "there is too little stock, or a smaller allotment needs --force",
    },
  })
    .description("reserve stock that a store can sell even while offline (operators)")
    .argument("<store>", "its STORE_ID")
    .argument("<product>", "the product's id")
    .argument("<quantity>", "the store's new allotment", counter)
    .option("--force", "allow a smaller allotment, even if the store may have sold some of it in the meantime");
  return withInventoryPort(command, ["FOLIO_API_KEY=admin-demo folio stock allot s1 SKU-001 5"]);
}

type AllotOptions = OptionsOf<typeof declareAllot>;

function allotCommand() {
  return declareAllot().action(allot);
}

async function allot(storeId: string, productId: string, quantity: number, options: AllotOptions): Promise<void> {
  const { force = false, ...connection } = options;
  const { results } = await callStock<{
    readonly results: readonly { readonly errorType?: string; readonly errorMessage?: string }[];
  }>(connection, "admin/allotments/set", { allotments: [{ storeId, productId, quantity, force }] }, "PUT");
  for (const { errorType, errorMessage = "nothing was done" } of results) {
    if (errorType === undefined) continue;
    const codes = {
      not_found: exitCode.notFound,
      timeout: exitCode.outcomeUnknown,
      internal_error: exitCode.notExecuted,
    };
    throw new CommandFailure(Reflect.get(codes, errorType) ?? exitCode.conflict, errorMessage);
  }
  writeLine(`${quantity} of ${productId} are set aside for ${storeId}`);
}

const SHOWN_MAX = 10;

export function stockCommand() {
  const command = new Command("stock").description("manage stock and store allotments");
  for (const item of stockChangeCommands()) command.addCommand(item);
  return command
    .addCommand(importCommand())
    .addCommand(exportCommand())
    .addCommand(allotmentsCommand())
    .addCommand(allotCommand());
}

/** The option that names each field's column. */
const COLUMN_OPTIONS = PRODUCT_FIELDS.map(({ name }) => {
  const none = name === "product_id" ? "" : '; "" for none';
  const description = `the column with the ${fieldWord(name)}, by name or position (such as 3 or C)${none}`;
  return { name, option: new Option(`${columnOption(name)} <column>`, description) };
});

function declareImport() {
  const command = defineCommand("import", {
    effect: checkFirst("stock import FILE --dry-run"),
    exitCodes: {
      ...CONNECTED_CODES,
      0: "success, even if existing products or bad rows were skipped",
      2: NO_SHOP,
      4: "some products were rejected, or would be in a dry run",
      6: PARTLY_DONE,
      7: WRITE_CODES[7],
    },
  })
    .description("create products from a file (operators)")
    .argument("[file]", "CSV, xlsx or JSON with a product_id or sku column, or the output of `folio stock export`")
    .option("--samples", "import 100 sample products instead of a file")
    .option("--update", "also update existing products")
    .option("--dry-run", "show how the file is read and what would happen, without changing anything")
    .option(
      "-y, --yes",
      "confirm that the quantities leave out the stores' shares; a script needs this if there are any",
    )
    .option("--skip-bad-rows", "import the valid rows, and list the others; a repeated id keeps its first row")
    .addOption(
      new Option("--decimal-mark <mark>", "how to read a quantity or price such as 1.200").choices(
        Object.keys(DECIMAL_MARKS) as DecimalMark[],
      ),
    )
    .option("--reason <text>", "the reason to record in the stock history")
    .option("--encoding <name>", "the encoding of a text file, such as windows-1252")
    .option("--separator <character>", "the column separator of a text file; use `tab` for tab-separated files");
  for (const { option } of COLUMN_OPTIONS) command.addOption(option);
  return withStockServer(command, [
    "FOLIO_API_KEY=admin-demo folio stock import products.csv --price-column 'Sale price' --dry-run",
    "FOLIO_API_KEY=admin-demo folio stock import inventory.xlsx --update",
    "FOLIO_API_KEY=admin-demo folio stock import --samples",
  ]);
}

type ImportOptions = OptionsOf<typeof declareImport>;

function importCommand() {
  return declareImport().action(importProducts);
}

async function importProducts(path: string | undefined, options: ImportOptions): Promise<void> {
  const { samples, update = false, dryRun: isPreview = false, skipBadRows = false, reason } = options;
  if ((path === undefined) !== (samples === true)) {
    throw new CommandFailure(exitCode.usage, "specify either a file or --samples");
  }
  const named = Object.fromEntries(
    COLUMN_OPTIONS.map(({ name, option }) => [name, Reflect.get(options, option.attributeName())]),
  );
  const list =
    path === undefined
      ? { ...EMPTY_LIST, rows: SAMPLE_PRODUCTS.map((product, index) => ({ product, line: index + 1 })) }
      : await readStockFile(path, { ...options, named }, skipBadRows);
  // Don't fall back to the preset key `demo`, which may not create products.
  const client = connectToStock({ apiKey: "", ...options });
  const mode = { update, isPreview, skipBadRows };
  const { plan, skipped } = await withFileName(path ?? "the samples", async () => {
    const plan = await planImport(list.rows, eachListed(client, "/products"), mode);
    const skipped = [...list.faults, ...plan.faults];
    requireGoodRows({ rows: plan.products, faults: skipped }, skipBadRows);
    return { plan, skipped };
  });
  const { products, expected, notes } = plan;
  printFaults(skipped);
  const shares = shareWarnings(plan);
  warn(shares);
  if (shares.length > 0 && !isPreview && !options.yes) await requireConsent("Do your quantities leave the shares out?");
  const put = async (part: readonly ListedProduct[]) => {
    const body = { products: part, update, reason };
    const { data } = await callList<ProductResult>(client, {
      method: "PUT",
      path: "/products",
      body,
      repeatability: "once",
    });
    return data;
  };
  const results = isPreview ? expected : await sendProducts(products, put);
  warn([...notes, ...missingValueWarnings(products, results), ...missingNameAdvice(products, results)]);
  writeLine(countResults(results, mode));
  if (skipped.length > 0) writeLine(`${countBadRows(skipped)} ${isPreview ? "would be " : ""}left out`);
  printLeftOut(products, results, update);
  const rejected = describeRejected(results, isPreview);
  if (rejected !== undefined) throw new CommandFailure(exitCode.conflict, rejected);
}

function printLeftOut(products: readonly ListedProduct[], results: readonly ProductResult[], update: boolean): void {
  const kept = results.filter(({ result }) => result === "kept");
  if (kept.length > 0 && !update) {
    writeLine(
      `skipped existing products (use --update to change them): ${abridge(kept.map((item) => item.product_id))}`,
    );
  }
  const ofStores = products.filter((product, index) => product.set_aside && results[index]?.result === "created");
  if (ofStores.length > 0) {
    const ids = abridge(ofStores.map((product) => product.product_id));
    writeLine(`store allotments were not imported, so this stock is now shared: ${ids}. See folio stock allot`);
  }
}

function abridge(texts: readonly string[]): string {
  const others = texts.length > SHOWN_MAX ? ` and ${texts.length - SHOWN_MAX} more` : "";
  return texts.slice(0, SHOWN_MAX).join(", ") + others;
}

function declareExport() {
  const command = defineCommand("export", {
    effect: LOCAL_WRITE,
    exitCodes: { ...CONNECTED_CODES, 2: NO_SHOP, 4: FILE_EXISTS },
  })
    .description("write all products to a file")
    .argument("[file]", "the output file (.csv, .xlsx or .json); default: standard output")
    .option("--force", "replace an existing file");
  return withStockServer(command, ["folio stock export inventory.xlsx", "folio stock export -o csv"]);
}

type ExportOptions = OptionsOf<typeof declareExport>;

function exportCommand() {
  return declareExport().action(exportProducts);
}

async function exportProducts(path: string | undefined, options: ExportOptions): Promise<void> {
  if (path === undefined || path === "-") {
    process.stdout.write(await allProducts(options, options.output === "csv" ? "csv" : "json"));
    return;
  }
  const [, kind = "json"] = /\.(csv|xlsx)$/i.exec(path) ?? [];
  // As for a backup, the file only gets its name once it is complete (`keep`).
  const target = await BackupTarget.open(path, options.force === true);
  try {
    await target.file.writeFile(await allProducts(options, kind.toLowerCase()));
    await target.keep();
  } catch (error) {
    await target.discard();
    throw asCommandFailure(error);
  }
}

/** The columns of an export. Add new ones at the end, because users' spreadsheets refer to them by position. */
const COLUMNS = [
  "product_id",
  "name",
  "available",
  "price",
  "location",
  "supplier",
  "reorder_level",
  "version",
  "set_aside",
] as const;

/** Reads all products as the content of a file. Warns if stock changed while the pages were read. */
async function allProducts(options: ConnectionOptions, kind: string): Promise<string | Uint8Array> {
  const client = connectToStock(options);
  // The id that the next stock change will get. If it moves during the export, stock has changed.
  const nextChange = async () => {
    const call = { method: "GET", path: "/stock/changes", query: { page_size: 1 }, repeatability: "read" } as const;
    const [newest] = (await callList<{ readonly id: number }>(client, call)).data;
    return newest === undefined ? 0 : newest.id + 1;
  };
  const before = await nextChange();
  const products: ProductResponse[] = [];
  for await (const product of eachListed<ProductResponse>(client, "/products")) products.push(product);
  const after = await nextChange();
  if (after !== before) {
    process.stderr.write(
      `folio: stock changed ${after - before} times during the export, so it is not a consistent snapshot\n`,
    );
  }
  if (kind === "json") return toStockFile(products, before);
  const rows = [COLUMNS, ...products.map((product) => COLUMNS.map((name) => product[name]))];
  if (kind !== "xlsx") return BYTE_ORDER_MARK + rows.map(csvLine).join("");
  // Loaded on demand, because every command would otherwise wait for the library.
  return (await import("../../lib/xlsx-writer.js")).workbookOf(rows);
}
