import { Command } from "@commander-js/extra-typings";
import { ANY, withTenant } from "../../../sequence/public/names.js";
import { items, pages } from "../../api-calls/pages.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { pageLimit } from "../base/option-values.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { LISTING, REPEATABLE_WRITE } from "../effects.js";
import { READ_CODES, WRITE_CODES } from "../exit-codes.js";
import { type Listing, writeLine, writePages, writeRecord } from "../output/output.js";
import { addTenantsCommand } from "./add-tenants.js";

const SUSPENSION_CODES = { ...WRITE_CODES, 0: "success, even if the tenant has no sequences" };

export function tenantsCommand() {
  return new Command("tenants")
    .description("list, add, suspend and resume tenants")
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(addTenantsCommand())
    .addCommand(suspensionCommand("suspend", "stop a tenant from getting new numbers; retries and reads still work"))
    .addCommand(suspensionCommand("resume", "let a suspended tenant draw numbers again"))
    .hook("preSubcommand", rejectUnknownCommand);
}

const TENANTS: Listing = {
  list: "tenants",
  columns: [
    ["TENANT", "tenant"],
    ["SUSPENDED", "suspended"],
    ["SEQUENCES", "sequences"],
  ],
};

function listCommand() {
  const command = defineCommand("list", { effect: LISTING, exitCodes: READ_CODES })
    .description("list the tenants (paginated)")
    .option("--search <text>", "only list ids that contain this text, in any letter case")
    .option("--after <tenant>", "continue after this tenant")
    .option("--limit <count>", "tenants per page, up to 1000", pageLimit);
  return addServerOptions(command, ["folio tenants", "folio tenants --search acme"]).action(async (options) => {
    const client = connect(options);
    await writePages(options, TENANTS, (page) => pages(client, "listTenants", { ...page, search: options.search }));
  });
}

function changeCommand(name: string, description: string, example: string) {
  const command = defineCommand(name, { effect: REPEATABLE_WRITE, exitCodes: SUSPENSION_CODES })
    .description(`${description} (administrators)`)
    .argument("<tenant>", "the tenant's id; letter case counts")
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(command, [`FOLIO_API_KEY=admin-demo folio tenants ${name} ${example}`]);
}

const SUSPENSION_CSV = ["tenant", "suspended", "changed", "warning"];

function suspensionCommand(action: "suspend" | "resume", description: string) {
  return changeCommand(action, description, `acme --reason '${action === "suspend" ? "unpaid bills" : "paid"}'`)
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .action(async (tenant, options) => {
      const request = { tenant, reason: options.reason, client_id: options.clientId };
      // Repeating the call changes nothing, so the client may retry it.
      const body = await connect(options).call(`${action}Tenant`, request, { repeatability: "idempotent" });
      const state =
        action === "suspend" ? ["is now suspended", "was already suspended"] : ["can draw again", "wasn't suspended"];
      if (options.output === "table") writeLine(`Tenant ${tenant} ${state[body.changed ? 0 : 1]}.`);
      else writeRecord(options.output, body, SUSPENSION_CSV);
      if ((await items(connect(options), "listSequences", { prefix: withTenant(tenant, ANY) }).next()).done) {
        process.stderr.write(
          `Warning: ${tenant} has no sequences. Check its spelling and letter case with folio tenants.\n`,
        );
      }
    });
}
