import { setImmediate } from "node:timers/promises";
import { type Static, Type } from "typebox";
import type { Consistency } from "../../../lib/administration.js";
import { propertiesOf } from "../../../lib/properties.js";
import { plainId } from "../../../sequence/public/advice.js";
import {
  type Definition,
  defaultDefinition,
  isSameValue,
  publicValue,
  SETTING_NAMES,
  type SettingChange,
} from "../../../sequence/public/definitions.js";
import { localName, tenantOf } from "../../../sequence/public/names.js";
import { type ConfigureDryRun, isAbsent, readDefinition, tryDefinitions } from "../../../sequence/public/queries.js";
import type { Configure } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { findTenants, newTenantProblem } from "../endpoint/new-tenant.js";
import { type Caller, requestProvenance } from "../schema/caller.js";
import { settingsExample } from "../schema/examples.js";
import { flagField, prefixField } from "../schema/fields.js";
import { Problem, refusalProblem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { noExtraProperties } from "../schema/requests.js";
import { nullable, nullableText } from "../schema/responses.js";
import { PUBLIC_NAMES, restName, toSettingChange } from "../schema/setting-names.js";
import { configureCommand, joinWarnings, readAdvice, repeatsNumbers, startHint } from "./configure.js";
import { definitionJson, settingProperties } from "./definition-schema.js";
import { newZoneProblem } from "./new-zone.js";
import { completeChange, mayBeIncomplete } from "./omitted-settings.js";
import { overlapField, sharedNumbers } from "./overlap-check.js";
import { portalNotices } from "./portal-notices.js";
import { otherMessages, outsideOverlaps, protectionsField, removedProtections } from "./protections.js";
import { ZoneCache } from "./zone-transitions.js";

/** A plan has the same limits as a sequences file. */
const SEQUENCES_MAX = 1000;
const PLAN_BYTES_MAX = 1_048_576;

const planned = Type.Object({
  prefix: Type.String(),
  outcome: Type.Unsafe<"created" | "changed" | "unchanged" | "refused">({
    type: "string",
    enum: ["created", "changed", "unchanged", "refused"],
  }),
  version: Type.Integer({
    description: "The definition's current version, to send in If-Match; 0 if the sequence doesn't exist",
  }),
  changes: Type.Array(Type.Object({ setting: Type.String(), from: Type.Unknown(), to: Type.Unknown() })),
  next_full_numbers: Type.Array(Type.String(), {
    description: "The first numbers that would be drawn after the change",
  }),
  code: { ...nullableText, description: "The error code, if the change would be rejected" },
  detail: nullable(Type.String({ description: "The error message, if the change would be rejected" })),
  warning: Type.Optional(Type.String({ description: "The warning that the change would return" })),
  creates_gaps: Type.Optional(
    Type.Boolean({ description: "True if the change would grant numbers that the counter has already passed" }),
  ),
  repeats_numbers: Type.Optional(
    Type.Boolean({ description: "True if the change would create a sequence again that was deleted by force" }),
  ),
  note: Type.Optional(Type.String({ description: "What start would do, if it doesn't just set the next number" })),
  removed_protections: Type.Optional(protectionsField),
});

const sequence = Type.Object(
  { prefix: prefixField, ...settingProperties, allow_overlap: Type.Optional(overlapField) },
  noExtraProperties,
);

export const PLAN_SEQUENCES = defineEndpoint({
  name: "planSequences",
  route: "POST /sequences/plan",
  access: "operator",
  config: { hasPreview: true, sequencesIn },
  tag: "administration",
  summary: "Preview the effect of applying a list of definitions in order (dry run)",
  request: {
    sequences: withPurpose(
      Type.Array(sequence, {
        minItems: 1,
        maxItems: SEQUENCES_MAX,
        description: `a list of 1 to ${SEQUENCES_MAX} sequences, each with its prefix`,
      }),
      "The sequences and their settings",
    ),
    preview: optional(
      flagField,
      "Require only the reader role instead of operator. The call saves nothing, with or without it",
    ),
  },
  inQuery: ["preview"],
  bodyBytesMax: PLAN_BYTES_MAX,
  response: Type.Object({ sequences: Type.Array(planned) }),
  example: {
    request: { sequences: [{ prefix: "LEX", ...settingsExample }] },
    response: {
      sequences: [
        {
          prefix: "LEX",
          outcome: "changed",
          version: 1,
          changes: [{ setting: "reset_rule", from: "yearly", to: "monthly" }],
          next_full_numbers: ["LEX-202612-00001", "LEX-202612-00002", "LEX-202612-00003"],
          code: null,
          detail: null,
        },
      ],
    },
  },
  handler: async (request, { backend, caller, shared }) => {
    const provenance = requestProvenance({}, caller);
    const { commands, problems } = await toCommands(backend, request.sequences, provenance, shared(ZoneCache));
    const { answer: outcomes } = await backend.query(tryDefinitions, commands, "linearizable");
    const definitions = outcomes.flatMap(({ result }) => (result.kind === "refused" ? [] : [result.definition]));
    const conflicts = (await sharedNumbers(backend, definitions, caller)).messages.values();
    const zoneProblems = await Promise.all(commands.map((command) => newZoneProblem(backend, command, "time_zone")));
    const tenantProblems = await newTenantProblems(backend, caller, outcomes);
    const sequences = outcomes.map((outcome, index) => {
      const conflict = outcome.result.kind === "refused" ? undefined : conflicts.next().value;
      const problem = zoneProblems[index] ?? tenantProblems[index] ?? problems[index];
      if (problem !== undefined) return rejectedOutcome(outcome, problem.code, problem.message);
      const allowsOverlap = request.sequences[index]?.allow_overlap === true;
      return conflict === undefined || allowsOverlap
        ? describeOutcome(outcome)
        : rejectedOutcome(outcome, "CONFLICT", conflict);
    });
    const mayOverlap = request.sequences.some((one) => one.allow_overlap);
    const overlaps = mayOverlap ? await outsideOverlaps(backend, definitions, caller) : undefined;
    const portalNoticeOf = await portalNotices(backend, definitions, caller);
    for (const [index, outcome] of outcomes.entries()) {
      const { result } = outcome;
      const one = sequences[index];
      if (one === undefined || one.outcome === "refused" || result.kind === "refused") continue;
      const advice = await readAdvice(backend, result, outcome);
      const warnings = [advice.notice, advice.warning, portalNoticeOf(one.prefix)];
      one.removed_protections = await removedProtections(backend, outcome, overlaps?.get(one.prefix));
      warnings.push(...otherMessages(one.removed_protections, joinWarnings(warnings)));
      const { warning } = definitionJson(result.definition, joinWarnings(warnings));
      if (warning) one.warning = warning;
      // `unused`: the change grants numbers that the counter has already passed, so they become gaps.
      if (result.unused) one.creates_gaps = true;
      if (await repeatsNumbers(backend, result)) one.repeats_numbers = true;
      const note = await startHint(backend, commands[index] as Configure, result, outcome);
      if (note) one.note = note;
      // Local reads don't yield to the event loop by themselves.
      if (index > 0) await setImmediate();
    }
    return { sequences };
  },
});

/** `problems` has an entry for each command: the setting that its caller must still choose, if any. */
async function toCommands(
  backend: Backend,
  sequences: readonly Static<typeof sequence>[],
  provenance: Configure["provenance"],
  zones: ZoneCache,
) {
  const commands: Configure[] = [];
  const problems: (Problem | undefined)[] = [];
  const complete = changeCompleter(backend);
  for (const { prefix, ...settings } of sequences) {
    const command = configureCommand({ prefix, change: toSettingChange(settings) }, zones);
    const change = await complete(command);
    commands.push({ ...command, ...(change instanceof Problem ? {} : { change }), provenance });
    problems.push(change instanceof Problem ? change : undefined);
    // Computing a time zone's table of UTC offsets takes about 30 ms, and even the other changes add up.
    await setImmediate();
  }
  return { commands, problems };
}

/** Returns `completeChange` for the commands of a plan. Call it for each of them in order. */
function changeCompleter(backend: Backend) {
  let consistency: Consistency = "linearizable";
  const earlier = new Map<string, readonly SettingChange[]>();
  return async (command: Pick<Configure, "prefix" | "change">) => {
    const { prefix, change } = command;
    const changes = earlier.get(prefix) ?? [];
    earlier.set(prefix, [...changes, change]);
    if (!mayBeIncomplete(command)) return change;
    const { answer } = await backend.query(readDefinition, { prefix }, consistency);
    // The first read has made this node catch up.
    consistency = "local";
    const stored = isAbsent(answer) ? undefined : answer.definition;
    // A plan may list a sequence more than once.
    const before: Definition | undefined =
      changes.length === 0 ? stored : Object.assign({}, stored ?? defaultDefinition(prefix, 0), ...changes);
    return completeChange(backend, command, before, restName);
  };
}

/** Checks each new copy as the real change would, which also sees the definitions and tenants that come before it. */
async function newTenantProblems(backend: Backend, caller: Caller, outcomes: readonly ConfigureDryRun[]) {
  if (outcomes.every(({ prefix, before }) => before !== undefined || tenantOf(prefix) === "")) return [];
  const planned = new Map<string, Definition>();
  const isShared = async (prefix: string) => {
    const { answer } = await backend.query(readDefinition, { prefix }, "local");
    return (planned.get(prefix) ?? (isAbsent(answer) ? undefined : answer.definition))?.perTenant === true;
  };
  // Comparing an id only with those that resemble it keeps a long plan fast in a cluster with many tenants.
  const spellings = new Map<string, Set<string>>();
  const add = (id: string) => spellings.set(plainId(id), new Set(spellings.get(plainId(id))).add(id));
  for (const id of await findTenants(backend, caller, "")) add(id);
  const problems: (Problem | undefined)[] = [];
  for (const { prefix, before, result } of outcomes) {
    const tenant = tenantOf(prefix);
    const isCopy = tenant !== "" && before === undefined && (await isShared(localName(prefix)));
    const problem = isCopy ? newTenantProblem(prefix, new Set(spellings.get(plainId(tenant))), "prefix") : undefined;
    problems.push(problem);
    if (problem !== undefined || result.kind === "refused") continue;
    if (tenant === "") planned.set(prefix, result.definition);
    else add(tenant);
  }
  return problems;
}

/** The prefixes that a plan names, for checking a restricted key. The body hasn't been validated yet. */
function sequencesIn({ body }: { readonly body: unknown }): readonly unknown[] {
  const { sequences } = propertiesOf(body);
  return Array.isArray(sequences) ? sequences.map((one) => propertiesOf(one)["prefix"]) : [];
}

function rejectedOutcome({ prefix, before }: ConfigureDryRun, code: string, detail: string): Static<typeof planned> {
  return {
    prefix,
    outcome: "refused",
    version: before?.version ?? 0,
    changes: [],
    next_full_numbers: [],
    code,
    detail,
  };
}

function describeOutcome(dryRun: ConfigureDryRun): Static<typeof planned> {
  const { prefix, before, result, nextNumbers } = dryRun;
  if (result.kind === "refused") return rejectedOutcome(dryRun, result.code, refusalProblem(result, restName).message);
  const version = before?.version ?? 0;
  const outcome = before === undefined ? "created" : result.changed === false ? "unchanged" : "changed";
  const changes = differences(before ?? defaultDefinition(prefix, 0), result.definition);
  return { prefix, outcome, version, changes, next_full_numbers: [...nextNumbers], code: null, detail: null };
}

function differences(before: Definition, after: Definition): Static<typeof planned>["changes"] {
  const changes = SETTING_NAMES.filter((name) => !isSameValue(before[name], after[name])).map((name) => ({
    setting: PUBLIC_NAMES[name].rest as string,
    from: publicValue(name, before[name]),
    to: publicValue(name, after[name]),
  }));
  // Time zone rules change, so the same name may stand for other rules than when it was configured.
  const hasNewRules = JSON.stringify(before.zoneTransitions) !== JSON.stringify(after.zoneTransitions);
  if (hasNewRules && before.timeZone === after.timeZone) {
    changes.push({
      setting: PUBLIC_NAMES.timeZone.rest,
      from: before.timeZone,
      to: `${after.timeZone}, with newer rules`,
    });
  }
  return changes;
}
