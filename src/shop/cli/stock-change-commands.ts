import { Command } from "commander";
import type { ConnectionOptions } from "../../cli/base/connection.js";
import { from, until } from "../../cli/base/dates.js";
import { count, counter, pageLimit } from "../../cli/base/option-values.js";
import { type Listing, writeLine, writePages, writeRecord } from "../../cli/output/output.js";
import { callList, connectToStock, withStockServer } from "./stock-connection.js";

interface ChangeOptions extends ConnectionOptions {
  readonly reason?: string;
  readonly reference?: string;
  readonly generatedBy?: string;
  readonly idempotencyKey?: string;
  readonly force?: true;
}

/** `folio stock add`, `take`, `count`, `move` and `history` */
export function stockChangeCommands(): readonly Command[] {
  const add = changing("add", "top up a product: pieces have come").argument("<pieces>", "how many", count);
  const take = changing("take", "take pieces out, such as broken ones").argument("<pieces>", "how many", count);
  const counted = changing("count", "say how many are on the shelf, including those held for orders") //
    .argument("<pieces>", "how many there are", counter)
    .option(
      "--subtract-unshipped",
      "sold pieces that haven't shipped are on the shelf; the default once an order has shipped",
    )
    .option("--no-subtract-unshipped", "sold pieces have left the shelf");
  const move = changing("move", "move pieces from store to store") //
    .argument("<pieces>", "how many", count)
    .option("--from <store>", "the store that they come from; default: what is available to all")
    .option("--to <store>", "the store that gets them; default: they become available to all")
    .option("--force", "needed with --from: a store that is cut off may have sold them already");
  return [
    withStockServer(add, ["folio stock add SKU-001 24 --reference 'delivery 4711'"]).action((id, pieces, options) =>
      change({ product_id: id, pieces }, options),
    ),
    withStockServer(take, ["folio stock take SKU-001 2 --reason broken"]).action((id, pieces, options) =>
      change({ product_id: id, pieces: -pieces }, options),
    ),
    withStockServer(counted, ["folio stock count SKU-001 17 --reason 'yearly count'"]).action((id, pieces, options) =>
      change({ product_id: id, counted: pieces, subtract_unshipped: options.subtractUnshipped }, options),
    ),
    withStockServer(move, ["folio stock move SKU-001 5 --from s1 --to s2 --force"]).action((id, pieces, options) =>
      change({ product_id: id, pieces, from_store: options.from ?? "", to_store: options.to ?? "" }, options),
    ),
    historyCommand(),
  ];
}

function changing(name: string, description: string): Command {
  return new Command(name)
    .description(description)
    .argument("<product>", "the product's id")
    .option("--reason <text>", "why, for the history")
    .option("--reference <text>", "what it is for, such as the number of a delivery")
    .option("--generated-by <text>", "on whose behalf")
    .option("--idempotency-key <key>", "a retry with the same key changes nothing; generated if omitted");
}

interface Changed {
  readonly product_id: string;
  readonly available: number;
  /** The difference that a count found. */
  readonly pieces?: number;
  readonly held?: number;
}

async function change(wanted: object, options: ChangeOptions): Promise<void> {
  const { reason, reference, generatedBy, idempotencyKey, force, output } = options;
  const body = { ...wanted, reason, reference, force, generated_by: generatedBy };
  const call = { method: "POST", path: "/stock/changes", body, repeatability: "keyed", idempotencyKey } as const;
  const { data } = (await connectToStock(options).call(call)) as { readonly data: Changed };
  if (output !== "table") return writeRecord(output, data);
  const { product_id: id, available, pieces, held } = data;
  const difference = pieces === undefined ? "" : ` (${pieces > 0 ? "+" : ""}${pieces})`;
  writeLine(`${available} of ${id} are available${difference}${held ? `; ${held} more are held for orders` : ""}`);
}

function piecesIn({ pieces, moved, from_store: source, to_store: target }: Record<string, unknown>): string {
  return [moved ?? pieces, source && ` from ${source}`, target && ` to ${target}`].join("");
}

const CHANGES: Listing = {
  list: "changes",
  columns: [
    ["TIME", "time"],
    ["PRODUCT", "product_id"],
    ["KIND", "kind"],
    ["PIECES", "pieces", (_, row) => piecesIn(Object(row))],
    ["AVAILABLE", "available"],
    ["FOR", "reference"],
    ["BY", "by", (by, row) => [by, Object(row).generated_by, Object(row).store_id].filter(Boolean).join(", ")],
    ["REASON", "reason"],
  ],
  names: [
    ...["id", "time", "product_id", "kind", "pieces", "set_aside", "available", "by", "generated_by"],
    ...["store_id", "reference", "reason", "document_number", "moved", "from_store", "to_store"],
  ],
};

interface HistoryOptions extends ConnectionOptions {
  readonly from?: string;
  readonly to?: string;
  readonly limit?: number;
  readonly after?: string;
  readonly all?: true;
}

function historyCommand(): Command {
  const command = new Command("history")
    .description("show who changed stock, when and why, newest first")
    .argument("[product]", "the product's id; default: all")
    .option("--from <time>", "first day or time, such as 2026-12-01, yesterday or 2026-12-01T08:00:00Z", from)
    .option("--to <time>", "last day, or the time before which it happened", until)
    .option("--limit <count>", "changes per page, 1 to 100; default: 20, in csv all", pageLimit)
    .option("--after <cursor>", "go on where a page ended: its `next`")
    .option("--all", "follow the pages to the end");
  return withStockServer(command, [
    "folio stock history SKU-001 -o table",
    "folio stock history --from 2026-12-01 --to 2026-12-31 -o csv > december.csv",
  ]).action(async (productId: string | undefined, options: HistoryOptions) => {
    const client = connectToStock(options);
    await writePages(options, CHANGES, async ({ limit = 20, after: cursor }) => {
      const query = {
        product_id: productId,
        from: options.from,
        to: options.to,
        page_size: Math.min(100, limit),
        cursor,
      };
      const call = { method: "GET", path: "/stock/changes", query, repeatability: "read" } as const;
      const { data: changes, meta } = await callList(client, call);
      return { changes, ...(meta.next_cursor === undefined ? {} : { next: meta.next_cursor }) };
    });
  });
}
