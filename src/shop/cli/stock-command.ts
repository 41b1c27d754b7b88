import { Command } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { BackupTarget } from "../../cli/base/atomic-file.js";
import type { ConnectionOptions } from "../../cli/base/connection.js";
import { asCommandFailure } from "../../cli/base/file-errors.js";
import { writeLine } from "../../cli/output/output.js";
import { BYTE_ORDER_MARK, csvLine } from "../../lib/csv-writer.js";
import { workbookOf } from "../../lib/xlsx-writer.js";
import type { ProductResponse } from "../domain/inventory/product-fields.js";
import { LIST_FIELDS, type ListedProduct } from "../lists/product-list.js";
import { allotCommand, allotmentsCommand } from "./allotment-commands.js";
import { stockChangeCommands } from "./stock-change-commands.js";
import { callList, connectToStock, eachListed, withStockServer } from "./stock-connection.js";
import { readStockFile, stockFileOf } from "./stock-file.js";
import { SAMPLE_PRODUCTS } from "./stock-samples.js";

const PRODUCTS_PER_CALL = 100;
const SHOWN_MAX = 10;

export function stockCommand(): Command {
  const command = new Command("stock").description("manage stock and the shares of stores");
  for (const one of stockChangeCommands()) command.addCommand(one);
  return command
    .addCommand(importCommand())
    .addCommand(exportCommand())
    .addCommand(allotmentsCommand())
    .addCommand(allotCommand());
}

interface ImportOptions extends ConnectionOptions {
  readonly samples?: true;
  readonly update?: true;
  readonly reason?: string;
  readonly encoding?: string;
  readonly separator?: string;
}

function importCommand(): Command {
  const command = new Command("import")
    .description("create the products of a file (administrators)")
    .argument("[file]", "CSV, xlsx or JSON with a column product_id or sku; or as `folio stock export` writes it")
    .option("--samples", "instead: a hundred products to try things with")
    .option("--update", "also change products that are there; otherwise they stay as they are")
    .option("--reason <text>", "why, for the history")
    .option("--encoding <name>", "the encoding of a text file, such as windows-1252")
    .option("--separator <character>", "the column separator of a text file; `tab` for a tab");
  return withStockServer(command, [
    "FOLIO_API_KEY=admin-demo folio stock import inventory.xlsx --update",
    "FOLIO_API_KEY=admin-demo folio stock import --samples",
  ]).action(importProducts);
}

interface Imported {
  readonly product_id: string;
  readonly result: "created" | "changed" | "kept" | "refused";
  readonly message?: string;
}

async function importProducts(path: string | undefined, options: ImportOptions): Promise<void> {
  const { samples, update = false, reason } = options;
  if ((path === undefined) !== (samples === true)) {
    throw new CommandFailure(exitCode.usage, "name a file, or --samples");
  }
  const products: readonly ListedProduct[] = path === undefined ? SAMPLE_PRODUCTS : await readStockFile(path, options);
  // The preset client key is no administrator's.
  const client = connectToStock({ apiKey: "", ...options });
  const results: Imported[] = [];
  for (let first = 0; first < products.length; first += PRODUCTS_PER_CALL) {
    const body = { products: products.slice(first, first + PRODUCTS_PER_CALL), update, reason };
    const { data } = await callList<Imported>(client, {
      method: "PUT",
      path: "/products",
      body,
      repeatability: "once",
    });
    results.push(...data);
  }
  printImportSummary(products, results, update);
}

function printImportSummary(products: readonly ListedProduct[], results: readonly Imported[], update: boolean): void {
  const having = (wanted: Imported["result"]) => results.filter(({ result }) => result === wanted);
  const [created, kept, refused] = [having("created"), having("kept"), having("refused")];
  const changed = update ? `, ${having("changed").length} changed` : "";
  writeLine(`${created.length} of ${products.length} products created${changed}`);
  if (kept.length > 0 && !update) {
    writeLine(`already exist and stay unchanged without --update: ${someOf(kept.map((one) => one.product_id))}`);
  }
  const ofStores = products.filter((product, place) => product.set_aside && results[place]?.result === "created");
  if (ofStores.length > 0) {
    const ids = someOf(ofStores.map((product) => product.product_id));
    writeLine(`available to all now, though they were set aside for stores: pieces of ${ids}. See folio stock allot`);
  }
  if (refused.length === 0) return;
  const why = someOf(refused.map(({ product_id: id, message }) => `${id} (${message})`));
  throw new CommandFailure(exitCode.conflict, `${refused.length} were refused: ${why}`);
}

function someOf(texts: readonly string[]): string {
  const others = texts.length > SHOWN_MAX ? ` and ${texts.length - SHOWN_MAX} more` : "";
  return texts.slice(0, SHOWN_MAX).join(", ") + others;
}

function exportCommand(): Command {
  const command = new Command("export")
    .description("write all products to a file")
    .argument("[file]", "named .csv, .xlsx or .json; only created once complete; default: standard output")
    .option("--force", "replace an existing file");
  return withStockServer(command, ["folio stock export inventory.xlsx", "folio stock export -o csv"]).action(
    exportProducts,
  );
}

async function exportProducts(
  path: string | undefined,
  options: ConnectionOptions & { readonly force?: true },
): Promise<void> {
  if (path === undefined || path === "-") {
    process.stdout.write(await allProducts(options, options.output === "csv" ? "csv" : "json"));
    return;
  }
  const [, kind = "json"] = /\.(csv|xlsx)$/i.exec(path) ?? [];
  const target = await BackupTarget.open(path, options.force === true);
  try {
    await target.file.writeFile(await allProducts(options, kind.toLowerCase()));
    await target.keep();
  } catch (error) {
    await target.discard();
    throw asCommandFailure(error);
  }
}

const COLUMNS = LIST_FIELDS.map(({ name }) => name);

/** Reads all products as the content of a file. Warns if stock changed while the pages were read. */
async function allProducts(options: ConnectionOptions, kind: string): Promise<string | Uint8Array> {
  const client = connectToStock(options);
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
      `folio: stock changed ${after - before} times meanwhile: not all products are of one moment\n`,
    );
  }
  if (kind === "json") return stockFileOf(products, before);
  const rows = [COLUMNS, ...products.map((product) => COLUMNS.map((name) => product[name]))];
  return kind === "xlsx" ? workbookOf(rows) : BYTE_ORDER_MARK + rows.map(csvLine).join("");
}
