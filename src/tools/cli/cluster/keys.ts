import { Command, Option } from "@commander-js/extra-typings";
import { ANY, isPrefix, tenantOf, withTenant } from "../../../sequence/public/names.js";
import { ROLE_MEANINGS, ROLES } from "../../../server/public/api.js";
import { plainList } from "../../../server/public/basics.js";
import { first, items } from "../../api-calls/pages.js";
import type { Body } from "../../api-calls/responses.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { defineCommand, type OptionsOf, optionGroup } from "../base/define-command.js";
import { counter, overlapHours } from "../base/option-values.js";
import { isInteractive, requireYes } from "../base/prompt.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { checkFirst, type Effect, LISTING, remoteWrite } from "../effects.js";
import { READ_CODES, WRITE_CODES } from "../exit-codes.js";
import { writeLine, writeListing, writeRecord } from "../output/output.js";
import type { Column } from "../output/tables.js";

const columns: readonly Column[] = [
  ["NAME", "name"],
  ["ROLE", "role"],
  [
    "SEQUENCES",
    "prefixes",
    (prefixes) => (Array.isArray(prefixes) && prefixes.length > 0 ? prefixes.join(", ") : "all"),
  ],
  ["SITES", "sites", (sites) => (Array.isArray(sites) && sites.length > 0 ? sites.join(", ") : "all")],
  ["KEYS", "keys", (keys) => (Array.isArray(keys) ? String(keys.length) : "")],
  ["CHANGED", "changed_at"],
  ["BY", "changed_by"],
];

const roles = ROLES.map((role) => `  ${role.padEnd(15)}${ROLE_MEANINGS[role]}`).join("\n");
const ROLES_HELP = `\nRoles (each includes the ones above it):\n${roles}`;

const NEW_KEY_CODES = { ...WRITE_CODES, 4: "the name is taken, or there are too many callers" };
const KEY_CHANGE_CODES = { ...WRITE_CODES, 3: "no caller has this name" };

const NEW_KEY_EFFECT: Effect = {
  ...remoteWrite(
    "Check with `folio keys list`. A new key can't be shown again, but `folio keys rotate NAME` creates another",
  ),
  ifUnsaved: "The key was created and can't be shown again, but `folio keys rotate NAME` creates another",
};

/** `folio keys [list|create|rotate|change|revoke]`. */
export function keysCommand() {
  return new Command("keys")
    .description("manage API keys and their permissions (administrators)")
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(createCommand())
    .addCommand(rotateCommand())
    .addCommand(changeCommand())
    .addCommand(revokeCommand())
    .hook("preSubcommand", rejectUnknownCommand)
    .addHelpText("after", ROLES_HELP);
}

function listCommand() {
  const command = defineCommand("list", { effect: LISTING, exitCodes: READ_CODES }).description(
    "list the clients that have keys, except those in API_KEYS and ADMIN_API_KEYS",
  );
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio keys list"]).action(async (options) => {
    const body = await connect(options).call("listKeys", {});
    writeListing(options.output, body, { list: "callers", what: "keys", columns });
  });
}

type Permissions = OptionsOf<typeof addPermissionOptions>;

const addPermissionOptions = optionGroup((command: Command) =>
  command
    .addOption(new Option("--role <role>", "the client's role").choices(ROLES))
    .option(
      "--prefixes <list>",
      "the sequences that the client can access, comma-separated, such as INV or 'acme:*'; leave empty for no restriction",
    )
    .option(
      "--sites <list>",
      "the sites whose numbers the client can draw or change, comma-separated; leave empty for no restriction",
    )
    .option(
      "--calls-per-minute <count>",
      "the client's rate limit on each node; 0 for no client-specific limit",
      counter,
    )
    .option("-y, --yes", "skip the confirmation prompt if this makes API keys mandatory"),
);

function createCommand() {
  const command = addPermissionOptions(
    defineCommand("create", { effect: NEW_KEY_EFFECT, exitCodes: NEW_KEY_CODES })
      .description("create a client's first API key; the key is shown only once")
      .argument("<name>", "the client's name in the audit trail"),
  );
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio keys create erp --role drawer --prefixes INV,CN"])
    .addHelpText("after", ROLES_HELP)
    .action(async (name, { role = "drawer", prefixes, sites, callsPerMinute, ...options }) => {
      await warnOfLockout(role, options);
      await warnOfTenantNames(prefixes, options);
      const request = { name, role, ...limits({ prefixes, sites, callsPerMinute }) };
      writeKey(options, await connect(options).call("makeKey", request));
    });
}

function rotateCommand() {
  const command = defineCommand("rotate", {
    effect: NEW_KEY_EFFECT,
    exitCodes: { ...KEY_CHANGE_CODES, 4: "the caller has too many keys" },
  })
    .description("create a new API key for a client (shown only once); older keys stay valid for the --overlap period")
    .argument("<name>", "the client")
    .option("--overlap <hours>", "how long older keys stay valid; 0 expires them immediately", overlapHours, 24);
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio keys rotate erp --overlap 48"]).action(
    async (name, { overlap, ...options }) => {
      writeKey(options, await connect(options).call("rotateKey", { name, overlap_seconds: overlap * 3600 }));
    },
  );
}

function changeCommand() {
  const command = addPermissionOptions(
    defineCommand("change", {
      effect: checkFirst("keys list"),
      exitCodes: { ...KEY_CHANGE_CODES, 4: "the new name is taken" },
    })
      .description("change a client's name, role or permissions; its keys stay valid")
      .argument("<name>", "the client")
      .option("--name <name>", "the client's new name; it keeps its keys and history"),
  );
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio keys change erp --name erp-emea"]).action(
    async (name, given) => {
      const { name: newName, role, prefixes, sites, callsPerMinute, ...options } = given;
      await warnOfLockout(role, options);
      await warnOfTenantNames(prefixes, options);
      const request = { name, new_name: newName, role, ...limits({ prefixes, sites, callsPerMinute }) };
      writeHolder(options, await connect(options).call("changeKey", request), "was updated");
    },
  );
}

function revokeCommand() {
  const command = defineCommand("revoke", { effect: checkFirst("keys list"), exitCodes: KEY_CHANGE_CODES })
    .description("revoke all keys of a client immediately")
    .argument("<name>", "the client");
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio keys revoke erp"]).action(async (name, options) => {
    writeHolder(options, await connect(options).call("endKey", { name }), "no longer has any keys");
  });
}

/** Creating the first non-administrator key locks out every client without a key. @throws CommandFailure if that is declined */
async function warnOfLockout(role: string | undefined, options: ConnectionOptions & Permissions): Promise<void> {
  if (role === undefined || role === "administrator") return;
  const keys = await connect(options).call("listKeys", { with_keyless: true });
  // The node only sends this warning while clients can still call without a key.
  const warning = keys.keyless?.warning;
  if (warning === undefined) return;
  process.stderr.write(`Warning: ${warning}.\n`);
  if (isInteractive() && !options.yes) await requireYes("Make keys mandatory?", "nothing was changed");
}

/** `--prefixes acme` means a sequence named acme, which is easy to mistake for the tenant. */
async function warnOfTenantNames(prefixes: string | undefined, options: ConnectionOptions): Promise<void> {
  const names = parseList(prefixes)?.filter((name) => isPrefix(name) && tenantOf(name) === "") ?? [];
  if (names.length === 0) return;
  const list = (prefix: string) => items(connect(options), "listSequences", { prefix });
  // If a lookup fails, skip the warning instead of failing the command.
  const hasTenants = async () => (await first(list(withTenant(ANY, ANY)))) ?? first(list(ANY), (one) => one.per_tenant);
  if (!(await hasTenants().catch(() => undefined))) return;
  for (const name of names) {
    if (await first(list(name)).catch(() => true)) continue;
    process.stderr.write(
      `Warning: there is no sequence ${name}. For a tenant's sequences, use --prefixes '${name}:*'.\n`,
    );
  }
}

function limits({ prefixes, sites, callsPerMinute }: { [Name in keyof Permissions]: Permissions[Name] | undefined }) {
  return { prefixes: parseList(prefixes), sites: parseList(sites), calls_per_minute: callsPerMinute };
}

function parseList(names: string | undefined): readonly string[] | undefined {
  return names === undefined ? undefined : plainList(names).filter((name) => name !== "");
}

const KEY_CSV = ["name", "role", "prefixes", "sites", "calls_per_minute", "key", "warning"];

/** Prints only the key to stdout, so that a script can capture it. */
function writeKey(options: ConnectionOptions, body: Body<"makeKey">): void {
  if (options.output === "table") {
    process.stderr.write(`API key for ${body.name} (${body.role}), shown only once:\n`);
    writeLine(body.key);
  } else writeRecord(options.output, body, KEY_CSV);
}

function writeHolder(options: ConnectionOptions, body: Body<"changeKey">, what: string): void {
  if (options.output === "table") writeLine(`${body.name} (${body.role}) ${what}.`);
  else writeRecord(options.output, body, KEY_CSV);
}
