import { Option } from "@commander-js/extra-typings";
import { FolioError } from "../../../client/error.js";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { describeMisspelling, isTenant } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { FORBIDDEN, unless } from "../../api-calls/errors.js";
import type { Body } from "../../api-calls/responses.js";
import { restartWarnings } from "../../lists/deleted.js";
import { findMisspeltTenants } from "../../lists/target.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { requireConsent } from "../base/prompt.js";
import { REPEATABLE_WRITE } from "../effects.js";
import { PARTLY_DONE, WRITE_CODES } from "../exit-codes.js";
import { writeCsv, writeJson, writeLine, writeRecord } from "../output/output.js";

const TENANT_ADDED_CSV = ["tenant", "created", "existing", "restarted"];

function declareAddTenants() {
  const command = defineCommand("add", {
    effect: REPEATABLE_WRITE,
    exitCodes: {
      ...WRITE_CODES,
      3: "there is no per-tenant definition to copy",
      4: "it would restart a deleted sequence",
      6: PARTLY_DONE,
    },
  })
    .description("copy every shared definition for one or more tenants (operators)")
    .argument("<tenant>", "the tenant's id; letter case counts")
    .argument("[tenants...]", "more ids")
    .option("--restart-deleted", "start deleted sequences again without asking, although that repeats their numbers")
    .addOption(new Option("-y, --yes", "the same as --restart-deleted").implies({ restartDeleted: true }))
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio tenants add acme"]);
}

type AddOptions = OptionsOf<typeof declareAddTenants>;

export function addTenantsCommand() {
  return declareAddTenants().action(addTenants);
}

async function addTenants(first: string, more: readonly string[], options: AddOptions): Promise<void> {
  const ids = [...new Set([first, ...more])];
  const invalid = ids.find((id) => !isTenant(id));
  if (invalid !== undefined) {
    const expected = "expected 1 to 64 of A-Z a-z 0-9 . _ -, with no leading dot";
    throw new FolioError("VALIDATION_ERROR", `${JSON.stringify(invalid)} is not a tenant id; ${expected}`);
  }
  const client = connect(options);
  // Ignore a missing permission here. The call that adds the tenant fails too, and names the role that it needs.
  const hasAgreed = await unless(FORBIDDEN, warnBeforeAdding(client, ids, options));
  const agreed = hasAgreed ? { ...options, restartDeleted: true as const } : options;
  const added: Body<"addTenant">[] = [];
  try {
    for (const id of ids) added.push(await addTenant(client, id, agreed));
  } finally {
    if (added.length < ids.length && ids.length > 1)
      warn(`Stopped at ${ids[added.length]}, after ${added.length} of ${ids.length} tenants.`);
    if (more.length === 0 && added[0] && options.output !== "table")
      writeRecord(options.output, added[0], TENANT_ADDED_CSV);
    else if (more.length > 0 && options.output === "json") writeJson({ tenants: added });
    else if (more.length > 0 && options.output === "csv") writeCsv(added, TENANT_ADDED_CSV);
  }
}

async function addTenant(client: Api, id: string, options: AddOptions): Promise<Body<"addTenant">> {
  // Repeating the call changes nothing, so the client may retry it. The flag is always sent, because during a rolling
  // upgrade, a node may take its absence for consent.
  const request = { tenant: id, client_id: options.clientId, restart_deleted: options.restartDeleted === true };
  const added = await client.call("addTenant", request, { repeatability: "idempotent" });
  for (const prefix of added.restarted) warn(`${prefix} starts again from its first number.`);
  if (options.output !== "table") return added;
  if (added.created.length > 0) writeLine(`Created ${added.created.join(", ")}.`);
  if (added.existing.length > 0) writeLine(`Already there: ${added.existing.join(", ")}.`);
  return added;
}

/** Warns about ids that look like mistakes, and about deleted sequences. @returns whether the user agreed to restart those */
async function warnBeforeAdding(client: Api, ids: readonly string[], options: AddOptions): Promise<boolean> {
  for (const finding of await findMisspeltTenants(client, ids)) {
    const { tenant, like } = finding;
    const what = like
      ? `and ${like.other} differ only in ${like.difference}, and count separately`
      : describeMisspelling(finding);
    warn(`Warning: ${tenant} ${what}.`);
  }
  const deleted = await restartWarnings(client, ids);
  for (const warning of deleted) warn(warning);
  if (deleted.length === 0 || options.restartDeleted) return false;
  await requireConsent("Start over, and repeat numbers?", "nothing was added");
  return true;
}

function warn(line: string): void {
  process.stderr.write(`${escapeInvisible(line)}\n`);
}
