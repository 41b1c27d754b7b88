import { once } from "node:events";
import { AUDIT_COLUMNS } from "../../../server/public/api.js";
import { property } from "../../api-calls/json.js";
import { addServerOptions, byName, type ConnectionOptions, connect, connectRest } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { LISTING } from "../effects.js";
import { READ_CODES } from "../exit-codes.js";
import { writeCsv, writeLine } from "../output/output.js";
import { writeCells } from "../output/tables.js";
import { kindOption } from "./kind-option.js";

/** How long each request waits for a new event. */
const WAIT_SECONDS = 10;
/** How long --follow keeps trying while no node responds. Each node gets a third of this time. */
const FOLLOW_DEADLINE_MS = 60_000;

const cells = [
  "time",
  "message_id",
  "prefix",
  "kind",
  "first_full_number",
  "last_full_number",
  "document_ref",
] as const;

export function eventsCommand() {
  const command = defineCommand("events", {
    effect: LISTING,
    exitCodes: { ...READ_CODES, 0: "success, even if the sequence doesn't exist" },
  })
    .description("print events, one per line; --follow streams new ones")
    .argument("[prefix]", "the sequence, or a pattern such as 'acme:*'; default: all")
    .option("--after <message-id>", "start after this event; pass `latest` to get only new events")
    .option("-f, --follow", "wait for new events")
    .addOption(kindOption())
    .option("--site <text>", "filter by site")
    .option("--document-ref <text>", "filter by document")
    .option("--with-draw", "show and filter confirms, releases and voids with the number and document of their draw");
  return addServerOptions(command, [
    "folio events --follow --after latest",
    "folio events INV -o json > invoices.ndjson",
    "folio events INV --document-ref order-4711 --with-draw",
    "folio events --after 12-0 --follow -o json | your-program",
  ]).action(async (prefix, options) => {
    const { deadline = FOLLOW_DEADLINE_MS } = options;
    // With --follow, the deadline limits the search for a node, but not a node's scan for the next match.
    const client = options.follow ? byName(connectRest({ ...options, deadline })) : connect(options);
    const { kind, site, documentRef: document_ref, withDraw: with_draw } = options;
    const filters = { prefix, kind, site, document_ref, with_draw, limit: 1000 };
    const wait_seconds = options.follow ? WAIT_SECONDS : 0;
    if (options.output === "csv") writeCsv([], AUDIT_COLUMNS);
    for (let after = options.after; ; ) {
      const page = await client.call("listEvents", { ...filters, after, wait_seconds });
      const { events } = page;
      for (const event of events) writeEvent(event, options);
      if (process.stdout.writableNeedDrain) await once(process.stdout, "drain");
      // An empty page means that there are no more events yet.
      if (events.length === 0 && !options.follow) return;
      after = page.next;
    }
  });
}

function writeEvent(event: unknown, { output }: ConnectionOptions): void {
  if (output === "json") writeLine(JSON.stringify(event));
  else if (output === "csv") writeCsv([event], AUDIT_COLUMNS, true);
  else writeCells(cells.map((name) => property(event, name)));
}
