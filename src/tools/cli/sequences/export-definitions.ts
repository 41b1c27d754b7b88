import type { Option } from "@commander-js/extra-typings";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { systemPause } from "../../../lib/system-clock.js";
import { NumbersInUse, SETTING_NAMES, type SettingName, SPAN_SETTINGS } from "../../../sequence/public/definitions.js";
import { COUNTER_SETTINGS, unambiguousCounter } from "../../../sequence/public/formats.js";
import { ANY, tenantOf, withTenant } from "../../../sequence/public/names.js";
import { PUBLIC_NAMES } from "../../../server/public/api.js";
import { FILE_BYTES_MAX, SEQUENCES_MAX } from "../../../server/public/basics.js";
import { CommandFailure, unless } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { parseDefinition } from "../../api-calls/format-history.js";
import { collect, items } from "../../api-calls/pages.js";
import type { Definition } from "../../api-calls/responses.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { listSequences, PATTERN_HELP, requireMatch } from "../base/many-sequences.js";
import { LISTING } from "../effects.js";
import { READ_CODES, TOO_NEW } from "../exit-codes.js";
import { writeLine } from "../output/output.js";
import { portableSettings } from "./portable.js";

type Entry = readonly [prefix: string, settings: object];

function declareExportDefinitions() {
  const command = defineCommand("export", {
    effect: LISTING,
    exitCodes: {
      ...READ_CODES,
      2: "invalid command or value, or the definitions don't fit in one file",
      3: "there is no matching sequence to export",
      4: TOO_NEW,
    },
  })
    .description("print definitions as a file for folio apply, without their current counters")
    .argument("[pattern]", `${PATTERN_HELP}; default: all sequences`)
    .option(
      "--portable",
      "for another cluster: leave out tenants, sequences that a draw created, start, ranges and other local values",
    );
  const connected = addServerOptions(command, [
    "folio config export",
    "folio config export --portable",
    "folio config export 'acme:*' -o json",
  ]);
  // A sequences file has other formats than a response.
  const output = command.options.find(({ long }) => long === "--output") as Option;
  output.choices(["yaml", "json"]).default("yaml").description = "the file's format";
  return connected.setOptionValueWithSource("output", "yaml", "default");
}

type ExportOptions = OptionsOf<typeof declareExportDefinitions>;

/** `folio config export`: prints a cluster's definitions as a sequences file. */
export function exportDefinitionsCommand() {
  return declareExportDefinitions().action(exportDefinitions);
}

async function exportDefinitions(pattern: string | undefined, options: ExportOptions): Promise<void> {
  const { portable } = options;
  if (portable && tenantOf(pattern ?? "") !== "") {
    throw new CommandFailure(exitCode.usage, `--portable leaves out tenants, so it can't export ${pattern}`);
  }
  const selected = pattern ?? (portable && ANY);
  const listed = await collect(items(connect(options), "listSequences", { prefix: selected }), SEQUENCES_MAX);
  if (!listed.isComplete) throw tooLarge(`${SEQUENCES_MAX} sequences`);
  const all = requireMatch(pattern ?? ANY, listed.entries);
  const configs = portable ? definedOnly(all) : all;
  if (portable && pattern === undefined) await noteTenants(options);
  const overlapping = await findOverlapping(configs, pattern ? await readNeighbours(configs, options) : all);
  const entries = configs.map((config): Entry => {
    const settings = { ...settingsOf(config), ...(overlapping.has(config) && { allow_overlap: true }) };
    if (!portable) return [config.prefix, settings];
    const kept = portableSettings(config, settings);
    if (kept.left_out !== undefined) noteLeftOut(`${config.prefix}: ${kept.left_out}`);
    return [config.prefix, kept];
  });
  const text =
    options.output === "json"
      ? JSON.stringify({ sequences: Object.fromEntries(entries) }, undefined, 2)
      : toYaml(entries);
  if (Buffer.byteLength(`${text}\n`) > FILE_BYTES_MAX) throw tooLarge(`${FILE_BYTES_MAX} bytes`);
  writeLine(text);
}

/** A sequence that a test draw created has the default format, which would replace the other cluster's. */
function definedOnly(configs: readonly Definition[]): readonly Definition[] {
  for (const { prefix, explicit } of configs) if (!explicit) noteLeftOut(`${prefix}, which a draw created`);
  const defined = configs.filter(({ explicit }) => explicit);
  if (defined.length > 0) return defined;
  throw new CommandFailure(exitCode.notFound, "nothing to export: draws created all of these sequences");
}

async function noteTenants(options: ConnectionOptions): Promise<void> {
  const page = await unless(["FORBIDDEN"], connect(options).call("listSequences", { prefix: withTenant(ANY, ANY) }));
  const prefixes = page?.sequences.map(({ prefix }) => prefix) ?? [];
  if (prefixes.length > 0) noteLeftOut(`the tenants' sequences (${abridge(prefixes)})`);
}

function noteLeftOut(what: string): void {
  process.stderr.write(`Left out: ${escapeInvisible(what)}\n`);
}

function tooLarge(limit: string): CommandFailure {
  const remedy = "export them in parts, with a pattern such as '*' (those without a tenant), 'acme:*' or '*:INV'";
  return new CommandFailure(exitCode.usage, `the definitions exceed a file's limit of ${limit}: ${remedy}`);
}

/**
 * Every setting that doesn't follow from another. Defaults are included, because `apply` would otherwise keep the other
 * cluster's value, or take it from a shared definition.
 */
function settingsOf(config: Definition): object {
  const definition = parseDefinition(config.prefix, config);
  const derived: readonly SettingName[] = [
    ...(definition.template === "" ? [] : ["padding" as const]),
    ...(definition.ranges.length === 0 ? [] : SPAN_SETTINGS),
  ];
  const withTexts = (fields: readonly (readonly [string, unknown])[]): object =>
    Object.fromEntries(
      fields.map(([name, value]) => {
        if (Array.isArray(value)) return [name, value.map((range) => withTexts(Object.entries(range)))];
        const text = COUNTER_SETTINGS.includes(name) ? unambiguousCounter(definition, Number(value)) : String(value);
        return [name, text === String(value) ? value : text];
      }),
    );
  const names = SETTING_NAMES.filter((name) => !derived.includes(name)).map((name) => PUBLIC_NAMES[name].rest);
  return withTexts(names.map((name) => [name, config[name]]));
}

/** The sequences that these could overlap with: those of the same tenants, and those without a tenant. */
async function readNeighbours(configs: readonly Definition[], options: ConnectionOptions): Promise<Definition[]> {
  const lists: (readonly Definition[])[] = [configs];
  for (const tenant of new Set(["", ...configs.map(({ prefix }) => tenantOf(prefix))])) {
    lists.push((await unless(["FORBIDDEN"], listSequences(withTenant(tenant, ANY), options))) ?? []);
  }
  return lists.flat();
}

/** The definitions that another cluster may only accept with `allow_overlap`, which isn't stored as a setting. */
async function findOverlapping(configs: readonly Definition[], neighbours: readonly Definition[]) {
  const formatOf = ({ prefix, format_template: template, padding_length: padding, separator }: Definition) => {
    return { prefix, template, padding, separator };
  };
  const overlapping = new Set<Definition>();
  for (const config of configs) {
    const tenant = tenantOf(config.prefix);
    // Until a tenant has its copy of a shared definition, the shared format counts for it.
    const [existing, uncopied] = [new NumbersInUse(), new NumbersInUse()];
    for (const other of neighbours) {
      if (tenantOf(other.prefix) === tenant) existing.add(formatOf(other));
      else if (other.per_tenant) uncopied.add({ ...formatOf(other), prefix: withTenant(tenant, other.prefix) });
    }
    for (const numbers of [existing, uncopied]) {
      numbers.remove(config.prefix);
      if (await numbers.sharedBy(formatOf(config), systemPause)) overlapping.add(config);
    }
  }
  return overlapping;
}

/** JSON's values are valid YAML, and no reader takes a quoted 007 or ~ for anything else. */
function toYaml(entries: readonly Entry[]): string {
  const lines = entries.flatMap(([prefix, settings]) => [
    `  ${JSON.stringify(prefix)}:`,
    ...Object.entries(settings).map(([name, value]) => `    ${name}: ${JSON.stringify(value)}`),
  ]);
  return ["sequences:", ...lines].join("\n");
}
