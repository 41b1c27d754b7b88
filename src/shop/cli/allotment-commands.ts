import { Command } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { counter } from "../../cli/base/option-values.js";
import { addOutputOption, type OutputFormat, writeLine, writeListing } from "../../cli/output/output.js";
import type { Column } from "../../cli/output/tables.js";
import { callStock, type StockConnection, withInventoryPort } from "./stock-calls.js";

const columns: readonly Column[] = [
  ["STORE", "storeId"],
  ["PRODUCT", "productId"],
  ["LEFT", "quantity"],
];

export function allotmentsCommand(): Command {
  const command = new Command("allotments")
    .description("show the stock reserved for stores (administrators)")
    .option("--store <id>", "only this store");
  return withInventoryPort(addOutputOption(command), ["FOLIO_API_KEY=admin-demo folio stock allotments"]).action(
    async ({ store = "", output, ...connection }: StockConnection & { store?: string; output: OutputFormat }) => {
      const body = await callStock(connection, `admin/allotments?${new URLSearchParams({ storeId: store })}`);
      writeListing(output, body, { list: "allotments", columns });
    },
  );
}

export function allotCommand(): Command {
  const command = new Command("allot")
    .description("reserve stock that a store can sell even while offline (administrators)")
    .argument("<store>", "its STORE_ID")
    .argument("<product>", "the product's id")
    .argument("<quantity>", "the store's new share", counter)
    .option("--force", "allow a smaller share, even if the store may have sold some of it in the meantime");
  return withInventoryPort(command, ["FOLIO_API_KEY=admin-demo folio stock allot s1 SKU-001 5"]).action(allot);
}

async function allot(
  storeId: string,
  productId: string,
  quantity: number,
  { force = false, ...connection }: StockConnection & { readonly force?: boolean },
): Promise<void> {
  const { results } = await callStock<{
    readonly results: readonly { readonly errorType?: string; readonly errorMessage?: string }[];
  }>(connection, "admin/allotments/set", { allotments: [{ storeId, productId, quantity, force }] }, "PUT");
  for (const { errorType, errorMessage = "nothing was done" } of results) {
    if (errorType === undefined) continue;
    throw new CommandFailure(errorType === "not_found" ? exitCode.notFound : exitCode.conflict, errorMessage);
  }
  writeLine(`${quantity} of ${productId} are set aside for ${storeId}`);
}
