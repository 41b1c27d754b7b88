import { Command } from "commander";
import { allSequences } from "../../admin/audit-reader.js";
import type { Definition } from "../../admin/responses.js";
import { segment } from "../../client/rest/path-segment.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { writeRows } from "../output/tables.js";

const RENEWED: Listing = {
  list: "renewed",
  columns: [
    ["RENEWED", "prefix"],
    ["TIME ZONE", "time_zone"],
    ["VERSION", "version"],
  ],
};

interface RefreshOptions extends ConnectionOptions {
  readonly clientId?: string;
}

/** `folio config refresh-zones`: sets each definition's time zone again, which stores that zone's current rules. */
export function refreshZonesCommand(): Command {
  const command = new Command("refresh-zones")
    .description("update the time zone rules of all sequences (administrators), once all nodes run a newer Node.js")
    .option("--client-id <text>", "who updates them, for the audit trail");
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio config refresh-zones"]).action(
    async (options: RefreshOptions) => {
      const client = connect(options);
      const renewed: Definition[] = [];
      for await (const definition of allSequences(client)) {
        if (definition.time_zone === "UTC") continue;
        const { version } = definition;
        const body = (await client.call({
          method: "POST",
          path: `/config/${segment(definition.prefix)}`,
          body: { time_zone: definition.time_zone, client_id: options.clientId },
          // Don't overwrite a zone that another operator has just changed.
          headers: { "if-match": `"${version}"` },
          repeatability: "once",
        })) as Definition;
        if (body.version !== version) renewed.push(body);
      }
      writeListing(options.output, { renewed }, RENEWED, (rows) => {
        if (rows.length > 0) writeRows(rows, RENEWED.columns);
        else writeLine("all sequences have the newest time-zone data that the nodes know");
      });
    },
  );
}
