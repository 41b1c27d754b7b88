import { DEFINITION_SETTINGS, isSameValue, SETTING_NAMES } from "../../../sequence/public/definitions.js";
import { plainCounter, typedCounters } from "../../../sequence/public/formats.js";
import { localName, tenantOf } from "../../../sequence/public/names.js";
import { PUBLIC_NAMES } from "../../../server/public/api.js";
import { type FileEntry, leftOutProblem, resolveEntries } from "../../../server/public/sequences-file.js";
import type { Api } from "../../api-calls/calls.js";
import { unless } from "../../api-calls/errors.js";
import { parseDefinition } from "../../api-calls/format-history.js";
import { property } from "../../api-calls/json.js";
import type { Definition } from "../../api-calls/responses.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { connect } from "../base/connection.js";
import { planInBatches, planInOrder, type Step } from "./apply-order.js";
import type { Change, ChangeOptions } from "./changes.js";
import { type Copies, describeLeftAlone, readCopies } from "./copies.js";
import { isExported } from "./portable.js";
import { readDefinitions, SINGLE_READS_MAX, UNREADABLE } from "./stored-definitions.js";

/** What `folio apply` would do with a file. */
export interface FilePlan {
  /** In the order in which to make them. They include the copies that the file doesn't list. */
  readonly steps: readonly Step[];
  /** With --update-copies: the copies of each shared definition that changes. */
  readonly copies: ReadonlyMap<string, Copies>;
  /** The warnings that the cluster can't give, because they are about how the file is written. */
  readonly warnings: readonly string[];
  /** A sequence that changes has digits with two readings. */
  readonly isAmbiguous: boolean;
}

/** @throws SequencesFileError */
export async function planFile(entries: readonly FileEntry[], options: ChangeOptions): Promise<FilePlan> {
  const client = connect(options);
  const stored = await readStored(client, entries);
  const formats = [...stored].map(([prefix, config]) => parseDefinition(prefix, config));
  const shared = entries.filter(({ prefix }) => tenantOf(prefix) === "");
  const sharedSteps = options.updateCopies ? await planInOrder(client, resolveEntries(shared, formats)) : [];
  const copies = await readChangedCopies(sharedSteps, options);
  const { followers, leftAlone } = findFollowers(copies, entries);
  const ofTenants = entries
    .filter(({ prefix }) => tenantOf(prefix) !== "")
    .map((entry) => ({ ...entry, settings: { ...followers.get(entry.prefix), ...entry.settings } }));
  const places = new Map(entries.map(({ prefix }, index) => [prefix, index]));
  const sequences = resolveEntries([...shared, ...ofTenants], formats).sort(
    (a, b) => (places.get(a.prefix) ?? 0) - (places.get(b.prefix) ?? 0),
  );
  const { listed: planned, orderWarnings } = await planListed(client, sequences, [...followers.keys()]);
  const hasOpenOverlap = await openOverlapTest(client, planned);
  const listed = planned.map((step) => {
    return forEntry(step, entries[places.get(step.prefix) ?? 0] as FileEntry, hasOpenOverlap(step));
  });
  const others = [...followers].flatMap(([prefix, settings]) => (places.has(prefix) ? [] : [{ prefix, settings }]));
  const changing = new Set(listed.filter(({ planned }) => planned.outcome !== "unchanged").map(({ prefix }) => prefix));
  return {
    steps: [...(await planInBatches(client, others)), ...listed],
    copies,
    warnings: [
      ...sequences.flatMap(({ warnings }) => warnings),
      ...orderWarnings,
      ...entries.flatMap((entry) => nullWarnings(entry, stored.get(entry.prefix))),
      ...(options.updateCopies ? leftAlone : await staleCopyWarnings(listed, entries, options)),
    ],
    isAmbiguous: sequences.some(({ prefix, warnings }) => warnings.length > 0 && changing.has(prefix)),
  };
}

/** Whether a step changes no setting, but has `allow_overlap`. */
function onlyAllowsOverlap({ planned, settings }: Step): boolean {
  return planned.outcome === "changed" && planned.changes.length === 0 && property(settings, "allow_overlap") === true;
}

/** Returns a test for the steps that change no setting, but allow an overlap that `folio doctor` warns of. */
async function openOverlapTest(client: Api, steps: readonly Step[]): Promise<(step: Step) => boolean> {
  if (!steps.some(onlyAllowsOverlap)) return () => false;
  const found = await unless(UNREADABLE, client.call("listOverlaps", {}));
  const open = new Set(found?.overlaps.flatMap(({ prefixes }) => prefixes));
  return (step) => onlyAllowsOverlap(step) && (!found?.complete || open.has(step.prefix));
}

/** Adjusts the cluster's plan to what only the file shows. */
function forEntry(step: Step, { leftOut, settings }: FileEntry, hasOpenOverlap: boolean): Step {
  const { prefix, version, outcome, changes } = step.planned;
  if (leftOut !== undefined && version === 0) {
    const rejection = { outcome: "refused", code: "CONFLICT", detail: leftOutProblem(leftOut) } as const;
    return { ...step, planned: { prefix, version, changes: [], next_full_numbers: [], ...rejection } };
  }
  if (outcome !== "changed" || changes.length > 0 || hasOpenOverlap) return step;
  // Such a change only records that the defaults were chosen, which ends the warnings about a mistyped prefix or a
  // missing time zone. An export lists the defaults without anyone having chosen them.
  if (isExported(settings)) return { ...step, planned: { ...step.planned, outcome: "unchanged" } };
  return step;
}

/**
 * Plans the file's own entries. A tenant's entry with its own format stays above a shared definition that it
 * contradicts: such a file gives the numbers that it describes.
 */
async function planListed(client: Api, sequences: readonly Change[], followers: readonly string[]) {
  const steps = await planInOrder(client, sequences, new Set(followers));
  const placeOf = (name: string) => sequences.findIndex(({ prefix }) => prefix === name);
  const apart = steps
    .filter(({ planned, settings }) => planned.code === "VALIDATION_ERROR" && property(settings, "format_template"))
    .map(({ prefix }) => prefix)
    .filter((prefix) => placeOf(prefix) < placeOf(localName(prefix)));
  const listed = apart.length === 0 ? steps : await planInOrder(client, sequences, new Set([...followers, ...apart]));
  const orderWarnings = listed
    .filter(({ prefix, planned }) => apart.includes(prefix) && planned.outcome === "created")
    .map(({ prefix }) => {
      return `${prefix} doesn't get the settings that the file gives ${localName(prefix)}, because it contradicts them`;
    });
  return { listed, orderWarnings };
}

/** Reads the definitions that the entries' counters and nulls depend on. */
async function readStored(client: Api, entries: readonly FileEntry[]): Promise<ReadonlyMap<string, Definition>> {
  const needed = entries.filter(({ settings, nulls }) => {
    const needsFormat = (text: string) => settings["format_template"] === undefined || plainCounter(text) === undefined;
    return nulls.length > 0 || typedCounters(settings).some(needsFormat);
  });
  const stored = await readDefinitions(
    client,
    needed.flatMap(({ prefix }) => [localName(prefix), prefix]),
  );
  // If the shared definition is unreadable, ask for the copy that a tenant would get. It is the same for all of them.
  const copies = new Map<string, Definition | undefined>();
  for (const { prefix, settings } of needed) {
    const name = localName(prefix);
    if (name === prefix || stored.has(prefix) || stored.has(name)) continue;
    // Plain digits only need the format for a warning, which isn't worth the key's whole rate limit.
    const hasTexts = typedCounters(settings).some((text) => plainCounter(text) === undefined);
    if (!copies.has(name) && (hasTexts || copies.size < SINGLE_READS_MAX)) {
      copies.set(name, await unless(UNREADABLE, client.call("getDefinition", { prefix, or_shared: true })));
    }
    const copy = copies.get(name);
    if (copy !== undefined) stored.set(prefix, { ...copy, prefix });
  }
  return stored;
}

/** Reads the copies of the shared definitions that change. They inherit only the settings that change. */
async function readChangedCopies(steps: readonly Step[], options: ChangeOptions): Promise<Map<string, Copies>> {
  const copies = new Map<string, Copies>();
  const changing = steps.filter(({ prefix, planned }) => tenantOf(prefix) === "" && planned.outcome === "changed");
  const stored = await readDefinitions(
    connect(options),
    changing.map(({ prefix }) => prefix),
  );
  for (const { prefix, settings, planned } of changing) {
    const shared = stored.get(prefix);
    if (!shared?.per_tenant) continue;
    const names = planned.changes.map(({ setting }) => setting);
    if (names.some((name) => FORMAT_SETTINGS.includes(name))) names.push("allow_overlap");
    const changed = Object.fromEntries(names.map((name) => [name, property(settings, name)]));
    copies.set(prefix, await readCopies(shared, changed, planned.changes, options));
  }
  return copies;
}

const FORMAT_SETTINGS = ["format_template", "padding_length", "separator"];

/** The copies that follow their shared definition, each with the settings that its own entry doesn't give. */
function findFollowers(all: ReadonlyMap<string, Copies>, entries: readonly FileEntry[]) {
  const listed = new Map(entries.map(({ prefix, settings }) => [prefix, settings]));
  const followers = new Map<string, object>();
  const outdated: string[] = [];
  const leftAlone: string[] = [];
  for (const { copies, inherited, ownSettings } of all.values()) {
    for (const copy of copies) {
      const entry = listed.get(copy.prefix) ?? {};
      // A template has its own width, which an inherited padding would contradict.
      const isOpen = (name: string) => !(name in entry) && !(name === "padding_length" && entry["format_template"]);
      const own = ownSettings(copy).filter(isOpen);
      const settings = Object.entries(inherited).filter(([name]) => isOpen(name));
      const pinned = Object.keys(inherited).filter((name) => isPinned(copy, name, entry[name], inherited[name]));
      if (pinned.length > 0) {
        leftAlone.push(`${copy.prefix} keeps its ${pinned.join(", ")}, because its own entry in the file says so`);
      }
      if (own.length > 0) {
        leftAlone.push(`${copy.prefix} is ${describeLeftAlone(copy, own)}`);
        continue;
      }
      followers.set(copy.prefix, Object.fromEntries(settings));
      if (settings.some(([name, value]) => !isSameValue(property(copy, name) ?? value, value)))
        outdated.push(copy.prefix);
    }
  }
  return { followers, outdated, leftAlone };
}

/** Whether a copy's entry repeats its stored value, as in an export, and so overrides the shared definition's new one. */
function isPinned(copy: Definition, name: string, listed: unknown, inherited: unknown): boolean {
  const stored = property(copy, name);
  // A file's counters are still texts here.
  const isRepeated = isSameValue(listed, stored) || listed === String(stored);
  return listed !== undefined && isRepeated && !isSameValue(stored, inherited);
}

async function staleCopyWarnings(steps: readonly Step[], entries: readonly FileEntry[], options: ChangeOptions) {
  const copies = await unless(UNREADABLE, readChangedCopies(steps, options));
  const { outdated } = findFollowers(copies ?? new Map(), entries);
  if (outdated.length === 0) return [];
  const pattern = `'*:${localName(outdated[0] ?? "")}'`;
  return [
    `without --update-copies, the tenants' copies keep their old settings (${abridge(outdated)}). Once the shared definition has changed, update them with folio config set ${pattern}`,
  ];
}

/** `null` is the same as leaving a setting out, although many tools use it to remove one. */
function nullWarnings({ prefix, nulls, lineOf }: FileEntry, stored: Definition | undefined): readonly string[] {
  return SETTING_NAMES.flatMap((setting) => {
    const name = PUBLIC_NAMES[setting].rest;
    const { initial } = DEFINITION_SETTINGS[setting];
    const value = stored?.[name] ?? initial;
    if (!nulls.includes(name) || isSameValue(value, initial)) return [];
    const remedy = `To remove the setting, write ${name}: ${JSON.stringify(initial)}`;
    return [`line ${lineOf(name)}: ${prefix}: null leaves ${name} unchanged. ${remedy}`];
  });
}
