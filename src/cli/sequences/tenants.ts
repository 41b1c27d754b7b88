import { Command } from "commander";
import { items, pages } from "../../api-calls/pages.js";
import { ANY, withTenant } from "../../sequence/tenants.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { pageLimit } from "../base/option-values.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { CSV_COLUMNS } from "../output/csv-columns.js";
import { type Listing, writeLine, writePages, writeRecord } from "../output/output.js";
import { addTenantsCommand } from "./add-tenants.js";

interface TenantOptions extends ConnectionOptions {
  readonly reason: string;
  readonly clientId?: string;
}

export function tenantsCommand(): Command {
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

function listCommand(): Command {
  const command = new Command("list")
    .description("list the tenants (paginated)")
    .option("--search <text>", "only list ids that contain this text, in any letter case")
    .option("--after <tenant>", "continue after this tenant")
    .option("--limit <count>", "tenants per page, up to 1000", pageLimit);
  return addServerOptions(command, ["folio tenants", "folio tenants --search acme"]).action(
    async (
      options: ConnectionOptions & { readonly search?: string; readonly after?: string; readonly limit?: number },
    ) => {
      const client = connect(options);
      await writePages(options, TENANTS, (page) => pages(client, "listTenants", { ...page, search: options.search }));
    },
  );
}

function changeCommand(name: string, description: string, example: string): Command {
  const command = new Command(name)
    .description(`${description} (administrators)`)
    .argument("<tenant>", "the tenant's id; letter case counts")
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(command, [`FOLIO_API_KEY=admin-demo folio tenants ${name} ${example}`]);
}

function suspensionCommand(action: "suspend" | "resume", description: string): Command {
  return changeCommand(action, description, `acme --reason '${action === "suspend" ? "unpaid bills" : "paid"}'`)
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .action(async (tenant: string, options: TenantOptions) => {
      const request = { tenant, reason: options.reason, client_id: options.clientId };
      // Repeating the call changes nothing, so the client may retry it.
      const body = await connect(options).call(`${action}Tenant`, request, { repeatability: "idempotent" });
      const state =
        action === "suspend" ? ["is now suspended", "was already suspended"] : ["can draw again", "wasn't suspended"];
      if (options.output === "table") writeLine(`Tenant ${tenant} ${state[body.changed ? 0 : 1]}.`);
      else writeRecord(options.output, body, CSV_COLUMNS.suspension);
      if ((await items(connect(options), "listSequences", { prefix: withTenant(tenant, ANY) }).next()).done) {
        process.stderr.write(
          `Warning: ${tenant} has no sequences. Check its spelling and letter case with folio tenants.\n`,
        );
      }
    });
}
