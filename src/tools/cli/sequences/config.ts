import { Command, Option } from "@commander-js/extra-typings";
import { FolioError, type FolioErrorCode } from "../../../client/error.js";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import {
  DEFINITION_SETTINGS,
  PROFILE_NAMES,
  publicSettingName,
  SETTING_NAMES,
  type SettingName,
} from "../../../sequence/public/definitions.js";
import { COUNTER_SETTINGS, typedCounters } from "../../../sequence/public/formats.js";
import { ANY, isPattern, localName, tenantOf } from "../../../sequence/public/names.js";
import { PUBLIC_NAMES } from "../../../server/public/api.js";
import { letterText } from "../../api-calls/counter-labels.js";
import { CommandFailure, unless } from "../../api-calls/errors.js";
import { exitCode, exitCodeOf } from "../../api-calls/exit-code.js";
import { property } from "../../api-calls/json.js";
import { items, pages } from "../../api-calls/pages.js";
import type { Definition, Planned } from "../../api-calls/responses.js";
import { resolveSettings, type Settings } from "../../api-calls/typed-counters.js";
import { addServerOptions, connect } from "../base/connection.js";
import { dayOrNone, isRelative, withDates } from "../base/dates.js";
import { defineCommand, type OptionsOf, optionGroup } from "../base/define-command.js";
import { addDryRun, forEach, forEachSequence, type Note, PATTERN_HELP, previewOne } from "../base/many-sequences.js";
import { checkTenant } from "../base/new-tenant.js";
import { counter, version } from "../base/option-values.js";
import { COUNTER_HELP, counterOrText, needsConsent, withTypedSettings, writeWarnings } from "../base/typed-counters.js";
import { checkFirst, DEFINITION_WRITE, LISTING, REPEATABLE_WRITE } from "../effects.js";
import { NO_SEQUENCE, PARTLY_DONE, READ_CODES, SEQUENCE_READ_CODES, UNAVAILABLE, WRITE_CODES } from "../exit-codes.js";
import { type Listing, writeLine, writeListing, writePages, writeRecord } from "../output/output.js";
import { writeRows } from "../output/tables.js";
import { planInBatches } from "./apply-order.js";
import {
  checkProtections,
  confirmPlan,
  keepProtectionsOption,
  makeChange,
  planFor,
  planWarnings,
  questionFor,
} from "./changes.js";
import { describeLeftAlone, readCopies } from "./copies.js";
import { exportDefinitionsCommand } from "./export-definitions.js";
import { readNextNumber } from "./next-number.js";
import { addRangeCommand, rangeList, removeRangeCommand } from "./ranges.js";

/** The allowed values of settings whose rules don't list them. */
const WORDS: Readonly<Partial<Record<SettingName, readonly string[]>>> = { profile: ["", ...PROFILE_NAMES] };

/** The options for each setting. A flag has a second one that turns it off. */
const settingOptions = Object.fromEntries(SETTING_NAMES.map((name) => [name, optionsForSetting(name)])) as Readonly<
  Record<SettingName, readonly Option[]>
>;

/** The compiler can't follow a loop, so the type names the settings that are read one by one. */
const addSettingOptions = optionGroup((command: Command) => {
  for (const option of Object.values(settingOptions).flat()) command.addOption(option);
  return command as Command<[], { [Name in SettingName & ("timeZone" | "validFrom" | "validUntil")]?: string }>;
});

function optionsForSetting(name: SettingName): readonly Option[] {
  const rule = DEFINITION_SETTINGS[name];
  const flag = name
    .replace(/^is/, "")
    .replace(/(?!^)[A-Z]/g, (letter) => `-${letter}`)
    .toLowerCase();
  const purpose = `${rule.purpose.charAt(0).toLowerCase()}${rule.purpose.slice(1)}`;
  if (rule.kind === "flag") return [new Option(`--${flag}`, purpose), new Option(`--no-${flag}`, `turn --${flag} off`)];
  if (COUNTER_SETTINGS.includes(name))
    return [new Option(`--${flag} <number>`, `${purpose}: ${COUNTER_HELP}`).argParser(counterOrText)];
  if (rule.kind === "integer") return [new Option(`--${flag} <number>`, purpose).argParser(counter)];
  if (rule.kind === "ranges") return [new Option(`--${flag} <json>`, purpose).argParser(rangeList)];
  const option = new Option(`--${flag} <text>`, purpose);
  if (name === "validFrom" || name === "validUntil") return [option.argParser(dayOrNone)];
  const words = "words" in rule ? rule.words : WORDS[name];
  return [words === undefined ? option : option.choices(words)];
}

export function configCommand() {
  return new Command("config")
    .description("view and change sequence definitions")
    .addCommand(getCommand())
    .addCommand(setCommand())
    .addCommand(addRangeCommand())
    .addCommand(removeRangeCommand())
    .addCommand(listCommand())
    .addCommand(exportDefinitionsCommand())
    .addCommand(deleteCommand())
    .addCommand(refreshZonesCommand());
}

/** Don't add to these: that would shift the CSV columns that follow them, which scripts read by position. */
// biome-ignore format: several to a line
const FIRST_SETTINGS = [
  "format_template", "padding_length", "separator", "start", "step", "maximum", "reset_rule", "time_zone",
  "fiscal_year_start", "fiscal_year_start_day", "scope", "gap_policy", "profile", "is_active", "description",
  "any_date", "days_ahead", "days_back", "chronological", "valid_from", "valid_until", "suppressed_seconds",
  "series_code", "document_required", "per_tenant",
];
/** New settings go last, in the order of their table, which only grows at its end. */
const withNewSettings = (columns: readonly string[]) => [
  ...new Set([...columns, ...SETTING_NAMES.map(publicSettingName)]),
];
// biome-ignore format: several to a line
const DEFINITION_CSV = withNewSettings([
  "prefix", ...FIRST_SETTINGS, "version", "explicit", "created_at", "updated_at", "message", "warning",
  "tenant_required", "ranges", "start_text", "maximum_text", "next_full_number", "notice",
]);

function getCommand() {
  const command = defineCommand("get", { effect: LISTING, exitCodes: SEQUENCE_READ_CODES })
    .description("show a definition")
    .argument("<prefix>", "the sequence");
  return addServerOptions(command, ["folio config get INV", "folio config get INV -o json"]).action(
    async (prefix, options) => {
      const body = await connect(options).call("getDefinition", { prefix });
      writeRecord(options.output, withCounterTexts(body), DEFINITION_CSV);
    },
  );
}

/** Adds the texts of `start` and `maximum` if the counter has letters. */
function withCounterTexts(config: Definition): object {
  const start = letterText(config, config.start);
  if (start === undefined) return config;
  return { ...config, start_text: start, maximum_text: letterText(config, config.maximum) };
}

function declareSet() {
  const command = defineCommand("set", {
    effect: DEFINITION_WRITE,
    exitCodes: {
      ...WRITE_CODES,
      3: "no sequence matches the pattern, or the sequence for --update-copies doesn't exist",
      4: "the change conflicts with issued numbers or another sequence, the version differs, or --keep-protections stopped it",
      6: `${UNAVAILABLE}; with a pattern or --update-copies, some sequences may have changed`,
    },
  })
    .description("create or change a definition (operators); settings you omit stay unchanged")
    .argument("<prefix>", PATTERN_HELP);
  const withSettings = addDryRun(addSettingOptions(command))
    .option("--update-copies", "also change the tenants' copies that still have this definition's old values")
    .option(
      "-y, --yes",
      "confirm a pattern, --update-copies, a range below the counter, a deleted sequence, a removed protection, or digits with two readings; a script needs this for them",
    )
    .addOption(keepProtectionsOption())
    .option("--allow-overlap", "allow a format whose numbers could collide with another sequence's")
    .option("--if-version <version>", "fail unless this is the definition's current version", version)
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(withSettings, [
    "FOLIO_API_KEY=admin-demo folio config set INV --template '{PREFIX}{YYYY}-{SEQ:4}' --reset-rule yearly",
    "folio config set SG --no-active --if-version 3",
    "folio config set '*:INV' --document-required --dry-run",
    "folio config set INV --template '{PREFIX}/{YYYY}/{SEQ:4}' --update-copies --dry-run",
  ]);
}

type SetOptions = OptionsOf<typeof declareSet>;

function setCommand() {
  return declareSet().action(async (prefix, options) => {
    const changes = givenSettings(await withValidity(prefix, options));
    if (options.allowOverlap !== true && Object.values(changes).every((value) => value === undefined)) {
      throw new FolioError(
        "VALIDATION_ERROR",
        "nothing to change: specify at least one setting; see folio config set --help",
      );
    }
    const typed = { ...changes, allow_overlap: options.allowOverlap };
    if (isPattern(prefix) && !options.updateCopies) return setMany(prefix, typed, options);
    // The plan has its own question about a deleted sequence.
    if (!options.updateCopies) await checkTenant(connect(options), prefix);
    const run = options.updateCopies ? setWithCopies : options.dryRun ? previewSet : setOne;
    await withTypedSettings(prefix, typed, options, (settings) => run(prefix, settings, options));
  });
}

async function setOne(prefix: string, settings: Settings, options: SetOptions): Promise<void> {
  const client = connect(options);
  let { ifVersion } = options;
  if (options.keepProtections) {
    const { planned } = await previewChange(prefix, settings, options);
    checkProtections([planned], options);
    requireVersion(prefix, planned.version, options);
    ifVersion = planned.version;
  }
  if (needsConsent(options)) {
    // Ignore invalid values here. The real request will report them, with a clearer field name.
    const plan = (await unless(["VALIDATION_ERROR", "FORBIDDEN"], planFor(client, [{ prefix, settings }]))) ?? [];
    for (const planned of plan.filter(questionFor)) writeWarnings(await planWarnings(client, planned));
    await confirmPlan(plan);
  }
  const { removed_protections: removed, ...body } = await makeChange({ prefix, settings }, ifVersion, options);
  const mayMove = MOVING_SETTINGS.some((name) => settings[name] !== undefined);
  const next = mayMove && { next_full_number: await readNextNumber(client, prefix, {}) };
  const protections = options.output === "json" && { removed_protections: removed };
  writeRecord(options.output, { ...withCounterTexts(body), ...next, ...protections }, DEFINITION_CSV);
  if (body.notice) writeWarnings([body.notice]);
  if (removed && !needsConsent(options)) writeWarnings(removed.map(({ message }) => message));
}

/** The settings that can change which counter comes next. */
const MOVING_SETTINGS = ["start", "step", "ranges"];

/** Resolves a relative --valid-from or --valid-until. */
function withValidity(prefix: string, options: SetOptions): Promise<SetOptions> {
  // The old zone and the new one may disagree about today.
  if (options.timeZone !== undefined && isRelative(options)) {
    const message = "with --time-zone, --valid-from and --valid-until must be dates such as 2026-12-18";
    throw new CommandFailure(exitCode.usage, message);
  }
  return withDates(prefix, options);
}

function previewSet(prefix: string, settings: object, options: SetOptions): Promise<void> {
  return previewOne(prefix, options, async (_sequence, note) => {
    const preview = await previewChange(prefix, settings, options, note);
    requireVersion(prefix, preview.planned.version, options);
    checkProtections([preview.planned], options);
    return preview;
  });
}

function requireVersion(prefix: string, current: number, { ifVersion = current }: SetOptions): void {
  if (ifVersion !== current)
    throw new CommandFailure(exitCode.conflict, `${prefix} has version ${current}, not ${ifVersion}`);
}

function setMany(pattern: string, settings: Settings, options: SetOptions): Promise<void> {
  if (options.ifVersion !== undefined)
    throw new CommandFailure(exitCode.usage, "--if-version can't be used with a pattern");
  const hint = patternHint(pattern, settings);
  if (hint !== undefined) process.stderr.write(`${escapeInvisible(hint)}\n`);
  // Each sequence has its own format, so a text may mean another counter in each.
  const settingsFor = async (sequence: Definition, note: Note) => {
    if (typedCounters(settings).length === 0) return settings;
    const { value, warnings } = await resolveSettings(connect(options), sequence.prefix, sequence, settings);
    note(warnings);
    return value;
  };
  const { preview, onPreviewed } = checkedPreviews(options);
  return forEachSequence(pattern, options, {
    onPreviewed,
    question: (count) => `Change ${count} sequences?`,
    preview: async (sequence, note) =>
      preview(await planOne(sequence.prefix, await settingsFor(sequence, note), options), note),
    run: async (sequence, note) => setListed(sequence, await settingsFor(sequence, note), options, note),
  });
}

/** Collects the previews of many sequences, so that one removed protection can stop all changes. */
function checkedPreviews(options: SetOptions) {
  const plan: Planned[] = [];
  const preview = async (planned: Planned, note: Note) => {
    const previewed = await describePlan(planned, options, note);
    plan.push(planned);
    return previewed;
  };
  return { preview, onPreviewed: () => checkProtections(plan, options) };
}

/** Points to the command that the user more likely wants. */
function patternHint(pattern: string, settings: object): string | undefined {
  const [tenant, name] = [tenantOf(pattern), localName(pattern)];
  if (tenant === ANY && name !== ANY) {
    return `This overwrites the tenants' own settings, and new tenants won't get the change. To change the default instead: folio config set ${name} --update-copies`;
  }
  if (tenant === ANY || tenant === "" || property(settings, "is_active") !== false) return undefined;
  return `${tenant} can still draw from shared sequences that it hasn't used yet. To stop all of its draws: folio tenants suspend ${tenant} --reason TEXT`;
}

async function planOne(prefix: string, settings: object, options: SetOptions): Promise<Planned> {
  return (await planFor(connect(options), [{ prefix, settings }]))[0] as Planned;
}

async function previewChange(prefix: string, settings: object, options: SetOptions, note?: Note) {
  return describePlan(await planOne(prefix, settings, options), options, note);
}

/** @throws CommandFailure if the change would be rejected */
async function describePlan(planned: Planned, options: SetOptions, note?: Note) {
  const {
    outcome,
    changes,
    code,
    detail,
    next_full_numbers: [next],
  } = planned;
  if (outcome === "refused") throw new CommandFailure(exitCodeOf(code as FolioErrorCode), detail ?? "");
  if (outcome !== "unchanged") note?.(await planWarnings(connect(options), planned));
  if (next !== undefined && changes.some(({ setting }) => MOVING_SETTINGS.includes(setting)))
    note?.([`the next number will be ${next}`]);
  const steps = changes.map(({ setting, from, to }) => `${setting}: ${JSON.stringify(from)} -> ${JSON.stringify(to)}`);
  return { detail: steps.join(", ") || "unchanged", isDone: outcome === "unchanged", planned };
}

/**
 * Changes a sequence only if it still has the version that was previewed. If it was changed or deleted since, the call
 * fails.
 */
async function setListed(
  { prefix, version: ifVersion }: Definition,
  settings: object,
  options: SetOptions,
  note?: Note,
) {
  const { version, warning } = await makeChange({ prefix, settings }, ifVersion, options);
  if (warning) note?.([warning]);
  return `version ${version}`;
}

/**
 * Returns a lookup of each copy's plan. Tenants don't affect each other, so the first lookup plans all copies at once. If
 * that fails, it is reported for each copy, as a failure of its own plan would be.
 */
function planTogether(copies: readonly Definition[], settings: object, options: SetOptions) {
  const planAll = async () => {
    const changes = copies.map(({ prefix }) => ({ prefix, settings }));
    const steps = await planInBatches(connect(options), changes);
    return new Map(steps.map(({ prefix, planned }) => [prefix, planned]));
  };
  let plans: ReturnType<typeof planAll> | undefined;
  return async ({ prefix }: Definition) => {
    plans ??= planAll();
    return (await plans).get(prefix) as Planned;
  };
}

/** Changes a shared definition, and the tenants' copies that still have its old values. */
async function setWithCopies(prefix: string, settings: object, options: SetOptions): Promise<void> {
  const isPlain = !isPattern(prefix) && tenantOf(prefix) === "";
  const shared = isPlain ? await connect(options).call("getDefinition", { prefix }) : undefined;
  if (!shared?.per_tenant) {
    throw new CommandFailure(
      exitCode.usage,
      `--update-copies needs a definition with per_tenant, and ${prefix} isn't one`,
    );
  }
  requireVersion(prefix, shared.version, options);
  const { changes } = (await previewChange(prefix, settings, options)).planned;
  const { copies, inherited, ownSettings, beforeSharedChange, afterSharedChange } = await readCopies(
    shared,
    settings,
    changes,
    options,
  );
  const leftAlone = copies.filter((copy) => ownSettings(copy).length > 0).map((copy) => tenantOf(copy.prefix));
  const planOfCopy = planTogether(
    copies.filter((copy) => ownSettings(copy).length === 0),
    inherited,
    options,
  );
  let isChanged = false;
  const { preview, onPreviewed } = checkedPreviews(options);
  await forEach([...copies, shared], options, {
    onPreviewed,
    question: (count) => `Change ${count} sequences?`,
    last: prefix,
    rerunProblem: (rows) =>
      rows.at(-1)?.outcome === "unknown"
        ? `Check ${prefix} with folio config get: if it has changed, a rerun leaves new copies with the old values alone`
        : undefined,
    report: () => ({ left_alone: leftAlone }),
    preview: async (sequence, note) => {
      const own = ownSettings(sequence);
      if (own.length > 0) return { detail: describeLeftAlone(sequence, own), isDone: true };
      return preview(await (sequence === shared ? planOne(prefix, settings, options) : planOfCopy(sequence)), note);
    },
    run: async (sequence, note) => {
      if (sequence !== shared) return setListed(sequence, inherited, options, note);
      await beforeSharedChange();
      const detail = await setListed(shared, settings, options, note);
      isChanged = true;
      return detail;
    },
  });
  if (isChanged) await afterSharedChange();
}

/** Collects the given settings under their REST names. */
function givenSettings(options: object): Record<string, unknown> {
  return Object.fromEntries(
    SETTING_NAMES.flatMap((name) =>
      settingOptions[name].map((option) => [PUBLIC_NAMES[name].rest, property(options, option.attributeName())]),
    ),
  );
}

function listCommand() {
  const command = defineCommand("list", { effect: LISTING, exitCodes: READ_CODES })
    .description("list all sequences (paginated)")
    .argument("[pattern]", "filter by pattern: 'acme:*', '*:INV', or '*' for all sequences that have no tenant")
    .option("--after <prefix>", "continue after this sequence")
    .option("--limit <count>", "sequences per page, up to 1000", counter);
  return addServerOptions(command, ["folio config list"]).action(async (prefix, options) => {
    const client = connect(options);
    await writePages(options, DEFINITIONS, (page) => pages(client, "listSequences", { prefix, ...page }));
  });
}

const DEFINITIONS_CSV = withNewSettings(["prefix", ...FIRST_SETTINGS, "version", "created_at", "updated_at"]);

const DEFINITIONS: Listing = {
  list: "sequences",
  columns: [
    ["PREFIX", "prefix"],
    ["TEMPLATE", "format_template"],
    ["RESET", "reset_rule"],
    ["TIME ZONE", "time_zone"],
    ["START", "start"],
    ["STEP", "step"],
    ["ACTIVE", "is_active"],
    ["VERSION", "version"],
  ],
  names: DEFINITIONS_CSV,
};

const DELETED_CSV = ["message", "version", "issued"];

function deleteCommand() {
  const command = defineCommand("delete", {
    effect: checkFirst("audit PREFIX --kind deleted"),
    exitCodes: {
      ...WRITE_CODES,
      3: NO_SEQUENCE,
      4: "it has issued numbers and needs --force, a profile or a permanent close forbids it, or the version differs",
    },
  })
    .description("delete a sequence created by mistake (operators); its history stays readable")
    .argument("<prefix>", "the sequence")
    .requiredOption("--reason <text>", "the reason to record in the audit trail (required)")
    .option(
      "--force",
      "delete the sequence even if it has issued numbers; a new sequence with the same prefix could issue them again",
    )
    .option("--if-version <version>", "fail unless this is the definition's current version", version)
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio config delete INVV --reason 'a typo'"]).action(
    async (prefix, options) => {
      const { reason, force, ifVersion, clientId } = options;
      const request = { prefix, reason, force, expected_version: ifVersion, client_id: clientId };
      const body = await connect(options).call("deleteSequence", request);
      writeRecord(options.output, body, DELETED_CSV);
      if (body.issued > 0)
        process.stderr.write(`Warning: if ${prefix} is created again, it can repeat the numbers that it has issued.\n`);
    },
  );
}

const RENEWED: Listing = {
  list: "renewed",
  columns: [
    ["RENEWED", "prefix"],
    ["TIME ZONE", "time_zone"],
    ["VERSION", "version"],
  ],
};

/** `folio config refresh-zones`: sets each definition's time zone again, which stores that zone's current rules. */
function refreshZonesCommand() {
  const command = defineCommand("refresh-zones", {
    effect: REPEATABLE_WRITE,
    exitCodes: { ...WRITE_CODES, 4: "a definition was changed at the same time", 6: PARTLY_DONE },
  })
    .description("update the time zone rules of all sequences after upgrading Node.js on every node (operators)")
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio config refresh-zones"]).action(async (options) => {
    const renewed: Definition[] = [];
    for await (const definition of items(connect(options), "listSequences", {})) {
      if (definition.time_zone === "UTC") continue;
      const { prefix, version, time_zone } = definition;
      // Don't overwrite a zone that another operator has just changed.
      const body = await makeChange({ prefix, settings: { time_zone } }, version, options);
      if (body.version !== version) renewed.push(body);
    }
    writeListing(options.output, { renewed }, RENEWED, (rows) => {
      if (rows.length > 0) writeRows(rows, RENEWED.columns);
      else writeLine("all sequences already use the nodes' latest time zone data");
    });
  });
}
