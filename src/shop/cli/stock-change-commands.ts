import { escapeInvisible } from "../../lib/escape-invisible.js";
import { propertiesOf } from "../../lib/properties.js";
import { unless } from "../../tools/api-calls/errors.js";
import { follow } from "../../tools/api-calls/pages.js";
import type { ConnectionOptions } from "../../tools/cli/base/connection.js";
import { dayOrTime, isRelative, noteZone, resolveDates } from "../../tools/cli/base/dates.js";
import { defineCommand, type OptionsOf } from "../../tools/cli/base/define-command.js";
import { count, counter, pageLimit } from "../../tools/cli/base/option-values.js";
import { requireConsent } from "../../tools/cli/base/prompt.js";
import { writeWarnings } from "../../tools/cli/base/typed-counters.js";
import { LISTING, remoteWrite } from "../../tools/cli/effects.js";
import type { ExitCodes } from "../../tools/cli/exit-codes.js";
import { CONNECTED_CODES, NO_SHOP, WRITE_CODES } from "../../tools/cli/exit-codes.js";
import { type Listing, writeLine, writePages, writeRecord } from "../../tools/cli/output/output.js";
import { sharesOnTop } from "../domain/inventory/product-fields.js";
import { callList, connectToStock, readStockToday, withStockServer } from "./stock-connection.js";

type ChangeOptions = ConnectionOptions & OptionsOf<typeof changeCommand>;

const NO_PRODUCT = "no such product, or the node doesn't serve the shop";
const STOCK_CHANGE_CODES = { ...WRITE_CODES, 3: NO_PRODUCT };

const STOCK_CHANGE_EFFECT = remoteWrite(
  "Only run this again with the same --idempotency-key, or it may change the stock twice",
);

/** `folio stock add`, `take`, `count`, `move` and `history` */
export function stockChangeCommands() {
  const add = changeCommand("add", "add received stock to a product", {
    ...STOCK_CHANGE_CODES,
    4: "the key was used for a different change",
  }).argument("<pieces>", "the quantity", count);
  const take = changeCommand("take", "remove stock, such as damaged items", {
    ...STOCK_CHANGE_CODES,
    4: "there is too little stock, or the key was used for a different change",
  }).argument("<pieces>", "the quantity", count);
  const counted = changeCommand(
    "count",
    "record a count of the central stock, with items held for orders, and without stores' shares",
    {
      ...STOCK_CHANGE_CODES,
      4: "orders hold more than was counted, the stock kept changing, or the key was used for a different change",
    },
  ) //
    .argument("<pieces>", "the counted quantity", counter)
    .option(
      "--subtract-unshipped",
      "the count includes sold items that haven't shipped yet (this is the default once any order has shipped)",
    )
    .option("--no-subtract-unshipped", "the count excludes sold items")
    .option("-y, --yes", "confirm that the count leaves out the stores' shares; a script needs this if there are any");
  const move = changeCommand("move", "move stock between stores", {
    ...STOCK_CHANGE_CODES,
    3: "no such product or store, or the node doesn't serve the shop",
    4: "there is too little stock, --from needs --force, or the key was used for a different change",
  }) //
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
    withStockServer(counted, ["folio stock count SKU-001 17 --reason 'yearly count'"]).action(
      async (id, pieces, options) => {
        if (!options.yes) await confirmShares(id, pieces, options);
        await change({ product_id: id, counted: pieces, subtract_unshipped: options.subtractUnshipped }, options);
      },
    ),
    withStockServer(move, ["folio stock move SKU-001 5 --from s1 --to s2 --force"]).action((id, pieces, options) =>
      change(
        { product_id: id, pieces, from_store: options.from ?? "", to_store: options.to ?? "" },
        options,
        options.force,
      ),
    ),
    historyCommand(),
  ];
}

function changeCommand(name: string, description: string, exitCodes: ExitCodes) {
  return defineCommand(name, { effect: STOCK_CHANGE_EFFECT, exitCodes })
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
  readonly warnings?: readonly string[];
}

const CHANGED_COLUMNS = ["product_id", "available", "version", "updated_at", "pieces", "held", "set_aside", "total"];

/** Asks before a count that the stores' shares would come on top of. @throws CommandFailure unless the answer is yes */
async function confirmShares(id: string, counted: number, options: ChangeOptions): Promise<void> {
  const call = { method: "GET", path: `/products/${encodeURIComponent(id)}`, repeatability: "read" } as const;
  // The count itself reports a missing product.
  const product = await unless(["NOT_FOUND"], connectToStock(options).call(call));
  const setAside = Number(propertiesOf(propertiesOf(product)["data"])["set_aside"] ?? 0);
  if (setAside === 0) return;
  writeWarnings([`for ${escapeInvisible(id)}, ${sharesOnTop(counted, setAside)}`]);
  await requireConsent(
    "Does your count leave the shares out?",
    "nothing was changed: count again without the stores' shares",
  );
}

async function change(wanted: object, options: ChangeOptions, force?: true): Promise<void> {
  const { reason, reference, generatedBy, idempotencyKey, output } = options;
  const body = { ...wanted, reason, reference, force, generated_by: generatedBy };
  const call = { method: "POST", path: "/stock/changes", body, repeatability: "keyed", idempotencyKey } as const;
  const { data } = (await connectToStock(options).call(call)) as { readonly data: Changed };
  writeWarnings(data.warnings ?? []);
  if (output !== "table") return writeRecord(output, data, CHANGED_COLUMNS, ["warnings"]);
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
  // biome-ignore format: several to a line
  names: [
    "id", "time", "product_id", "kind", "pieces", "set_aside", "available", "by", "generated_by",
    "store_id", "reference", "reason", "document_number", "moved", "from_store", "to_store",
    "sold", "sold_at", "missing",
  ],
};

function historyCommand() {
  const command = defineCommand("history", {
    effect: LISTING,
    exitCodes: {
      ...CONNECTED_CODES,
      0: "success, even if the product doesn't exist",
      2: NO_SHOP,
      3: "the server isn't Folio, so a day such as yesterday can't be resolved",
    },
  })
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
  ]).action(async (productId, options) => {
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
