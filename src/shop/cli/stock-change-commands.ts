import { Command } from "commander";
import { follow } from "../../api-calls/pages.js";
import type { ConnectionOptions } from "../../cli/base/connection.js";
import { dayOrTime, isRelative, noteZone, resolveDates } from "../../cli/base/dates.js";
import { count, counter, pageLimit } from "../../cli/base/option-values.js";
import { type Listing, writeLine, writePages, writeRecord } from "../../cli/output/output.js";
import { propertiesOf } from "../../lib/properties.js";
import { callList, connectToStock, readStockToday, withStockServer } from "./stock-connection.js";

interface ChangeOptions extends ConnectionOptions {
  readonly reason?: string;
  readonly reference?: string;
  readonly generatedBy?: string;
  readonly idempotencyKey?: string;
  readonly force?: true;
}

/** `folio stock add`, `take`, `count`, `move` and `history` */
export function stockChangeCommands(): readonly Command[] {
  const add = changeCommand("add", "add received stock to a product").argument("<pieces>", "the quantity", count);
  const take = changeCommand("take", "remove stock, such as damaged items").argument("<pieces>", "the quantity", count);
  const counted = changeCommand("count", "record a physical stock count, including items held for orders") //
    .argument("<pieces>", "the counted quantity", counter)
    .option(
      "--subtract-unshipped",
      "the count includes sold items that haven't shipped yet (this is the default once any order has shipped)",
    )
    .option("--no-subtract-unshipped", "the count excludes sold items");
  const move = changeCommand("move", "move stock between stores") //
    .argument("<pieces>", "the quantity", count)
    .option("--from <store>", "the source store; default: the shared stock")
    .option("--to <store>", "the destination store; default: the shared stock")
    .option("--force", "required with --from, because an offline store may already have sold the items");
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

function changeCommand(name: string, description: string): Command {
  return new Command(name)
    .description(description)
    .argument("<product>", "the product's id")
    .option("--reason <text>", "the reason to record in the stock history")
    .option("--reference <text>", "a reference, such as a delivery number")
    .option("--generated-by <text>", "the user name to record in the stock history")
    .option("--idempotency-key <key>", "an idempotency key that makes the command safe to retry; generated if omitted");
}

interface Changed {
  readonly product_id: string;
  readonly available: number;
  /** The difference that a count found. */
  readonly pieces?: number;
  readonly held?: number;
}

const CHANGED_COLUMNS = ["product_id", "available", "version", "updated_at", "pieces", "held"];

async function change(wanted: object, options: ChangeOptions): Promise<void> {
  const { reason, reference, generatedBy, idempotencyKey, force, output } = options;
  const body = { ...wanted, reason, reference, force, generated_by: generatedBy };
  const call = { method: "POST", path: "/stock/changes", body, repeatability: "keyed", idempotencyKey } as const;
  const { data } = (await connectToStock(options).call(call)) as { readonly data: Changed };
  if (output !== "table") return writeRecord(output, data, CHANGED_COLUMNS);
  const { product_id: id, available, pieces, held } = data;
  const difference = pieces === undefined ? "" : ` (${pieces > 0 ? "+" : ""}${pieces})`;
  writeLine(`${available} of ${id} are available${difference}${held ? `; ${held} more are held for orders` : ""}`);
}

/** A change's quantity, with the details of an offline sale, or the stores of a transfer: "5 from s1 to s2". */
function piecesIn(change: Record<string, unknown>): string {
  const { pieces, moved, from_store: source, to_store: target, sold, sold_at: soldAt, missing } = change;
  if (sold !== undefined) return `${sold} sold at ${soldAt}${missing ? `, ${missing} missing` : ""}`;
  return [moved ?? pieces, source && ` from ${source}`, target && ` to ${target}`].join("");
}

/** The history's output. `columns` are a table's [heading, field, formatter], and `names` are the columns of CSV. */
const CHANGES: Listing = {
  list: "changes",
  columns: [
    ["TIME", "time"],
    ["PRODUCT", "product_id"],
    ["KIND", "kind"],
    ["PIECES", "pieces", (_, row) => piecesIn(propertiesOf(row))],
    ["AVAILABLE", "available"],
    ["FOR", "reference"],
    [
      "BY",
      "by",
      (by, row) => [by, propertiesOf(row)["generated_by"], propertiesOf(row)["store_id"]].filter(Boolean).join(", "),
    ],
    ["REASON", "reason"],
  ],
  names: [
    ...["id", "time", "product_id", "kind", "pieces", "set_aside", "available", "by", "generated_by"],
    ...["store_id", "reference", "reason", "document_number", "moved", "from_store", "to_store"],
    ...["sold", "sold_at", "missing"],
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
    .argument("[product]", "the product's id; default: all products")
    .option("--from <time>", "start date or time, such as 2026-12-01, yesterday or 2026-12-01T08:00:00Z", dayOrTime)
    .option("--to <time>", "end date (inclusive) or time (exclusive)", dayOrTime)
    .option("--limit <count>", "changes per page, 1 to 100; default: 20, or all for csv", pageLimit)
    .option("--after <cursor>", "start after this cursor (`next` from the previous page)")
    .option("--all", "fetch all pages");
  return withStockServer(command, [
    "folio stock history SKU-001 -o table",
    "folio stock history --from 2026-12-01 --to 2026-12-31 -o csv > december.csv",
  ]).action(async (productId: string | undefined, options: HistoryOptions) => {
    const client = connectToStock(options);
    // A day such as "yesterday" depends on the time zone, so the node is asked for today's date if that is needed.
    noteZone(options.from, options.to);
    const { from, to } = resolveDates(options, isRelative(options) ? await readStockToday(client) : undefined);
    await writePages(options, CHANGES, ({ limit = 20, after }) =>
      follow(after, async (cursor) => {
        const query = { product_id: productId, from, to, page_size: Math.min(100, limit), cursor };
        const call = { method: "GET", path: "/stock/changes", query, repeatability: "read" } as const;
        const { data: changes, meta } = await callList(client, call);
        return { changes, ...(meta.next_cursor === undefined ? {} : { next: meta.next_cursor }) };
      }),
    );
  });
}
