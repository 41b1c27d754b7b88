import type { FastifyReply } from "fastify";
import { type TProperties, Type } from "typebox";
import { propertiesOf } from "../../../lib/properties.js";
import { adviceOnChange, definitionWarning, hasDefaultZone } from "../../../sequence/public/advice.js";
import {
  type Definition,
  EMPTY_SCOPE,
  SETTING_NAMES,
  type SettingChange,
} from "../../../sequence/public/definitions.js";
import { snakeCase } from "../../../sequence/public/names.js";
import {
  type ConfigureDryRun,
  isAbsent,
  listRecords,
  readDefinition,
  readStatus,
  type Status,
  tryDefinitions,
} from "../../../sequence/public/queries.js";
import {
  type Configure,
  type Configured,
  MOVING_SETTINGS,
  RESET_COUNTERS_FIELD,
} from "../../../sequence/public/requests.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { noticeOr } from "../endpoint/after-commit.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint, defineRpc, type Fields, type RestContext } from "../endpoint/endpoint.js";
import { checkNewTenant } from "../endpoint/new-tenant.js";
import {
  conditionHeaders,
  isUnchanged,
  parseCondition,
  readingHeaders,
  requireIfMatch,
  resolveExpectedVersion,
  versionTag,
} from "../rest/etag.js";
import { requestProvenance } from "../schema/caller.js";
import { definitionExample, settingsExample } from "../schema/examples.js";
import { consistencyField, flagField, prefixField, settingFields, versionField } from "../schema/fields.js";
import { invalidField, noSequence, Problem } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { authorProperties, deprecated, noExtraProperties, olderAuthorProperties } from "../schema/requests.js";
import { PUBLIC_NAMES, restName, toRanges, toSettingChange } from "../schema/setting-names.js";
import { definitionJson, definitionResponse, settingProperties, toConfigInfo } from "./definition-schema.js";
import { newZoneProblem } from "./new-zone.js";
import { completeChange, mayBeIncomplete } from "./omitted-settings.js";
import { overlapField, proposeUnlessOverlap } from "./overlap-check.js";
import { portalNotices } from "./portal-notices.js";
import { droppedRanges, otherMessages, outsideOverlaps, protectionsField, removedProtections } from "./protections.js";
import { ZoneCache } from "./zone-transitions.js";

// Reading, creating and changing a sequence's definition. Over REST, its version is its ETag.

const readRequest = {
  prefix: prefixField,
  consistency: Type.Optional(consistencyField),
  version: optional(versionField, "The version to return; defaults to the current version"),
  or_shared: optional(
    flagField,
    "If the tenant doesn't have this sequence yet, use the per-tenant definition, with version 0",
  ),
};

const read = {
  access: "reader",
  tag: "sequences",
  summary: "Get the definition of a sequence, or an earlier version of it",
  request: readRequest,
  headers: readingHeaders,
  response: Type.Object({
    ...definitionResponse.properties,
    was_deleted: Type.Optional(
      Type.Boolean({ description: "With or_shared: true if the tenant had this sequence before, and it was deleted" }),
    ),
    has_default_zone: Type.Optional(
      Type.Boolean({ description: "With or_shared: true if the time zone is UTC only because none was chosen" }),
    ),
  }),
  otherResponses: { 304: Type.Null({ description: "The version matches If-None-Match" }) },
  example: { response: definitionExample },
  handler: async (request: Fields<typeof readRequest>, { backend, reply }: RestContext) => {
    const { prefix, consistency = "linearizable", version, or_shared: orShared } = request;
    const query = { prefix, version, ...(orShared && { orShared }) } as const;
    const { answer } = await backend.query(readDefinition, query, consistency);
    if (isAbsent(answer)) {
      throw version === undefined
        ? noSequence(prefix, answer)
        : new Problem("NOT_FOUND", `${prefix} has no version ${version}`);
    }
    const { definition, wasDeleted } = answer;
    const { headers } = reply.request;
    requireIfMatch(definition.version, headers);
    if (isUnchanged(definition.version, headers)) reply.code(304);
    return {
      ...withEtag(definition, reply),
      ...(wasDeleted && { was_deleted: true }),
      ...(orShared && hasDefaultZone(definition) && { has_default_zone: true }),
    };
  },
} as const;

const writeRequest = {
  prefix: prefixField,
  ...settingProperties,
  allow_overlap: Type.Optional(overlapField),
  ...authorProperties,
  ...olderAuthorProperties,
  create_if_not_exists: optional(deprecated(flagField), "Create the sequence if it doesn't exist; defaults to true"),
};

const write = {
  access: "operator",
  tag: "administration",
  summary: "Create a sequence or change its definition; omitted fields are left unchanged",
  request: writeRequest,
  headers: conditionHeaders,
  // The longest list of ranges takes 108 kB.
  bodyBytesMax: 256 * 1024,
  response: Type.Object({
    ...definitionResponse.properties,
    message: Type.String({ description: "Says what was done. All warnings follow its first semicolon" }),
    notice: Type.Optional(
      Type.String({
        description:
          "Set if the new format has a likely typo, the profile's tax portal rejects or merges its numbers, the change moves the next number, affects a counter that was reset or could repeat numbers that a restore lost, or the sequence was deleted by force",
      }),
    ),
    removed_protections: Type.Optional(protectionsField),
  }),
  example: { request: settingsExample, response: { ...definitionExample, message: "LEX was created" } },
  handler: async (request: Fields<typeof writeRequest>, context: RestContext) => {
    const { prefix, allow_overlap: allowsOverlap = false } = request;
    const { backend, reply, shared } = context;
    const condition = parseCondition(reply.request.headers);
    const currentVersion = async () => (await findDefinition(backend, prefix))?.version;
    if (request.create_if_not_exists === false && (await currentVersion()) === undefined) throw notCreated(prefix);
    const expectedVersion = await resolveExpectedVersion(condition, currentVersion);
    const command = configureCommand({ prefix, change: toSettingChange(request), expectedVersion }, shared(ZoneCache));
    const fieldName = (field: string) => (field === "expectedVersion" ? condition.header : restName(field));
    const { definition, message, warning, notice, removed } = await configure(command, context, {
      allowsOverlap,
      fieldName,
    });
    return {
      ...withEtag(definition, reply, warning),
      message,
      ...(notice && { notice }),
      ...(removed.length > 0 && { removed_protections: removed }),
    };
  },
} as const;

const oldPath = {
  deprecated: true,
  description:
    "Prefer `/sequences/{prefix}`. Use this route if the prefix is `activity` or `plan`, because those paths are reserved under `/sequences`.",
} as const;

/** The fields of ConfigInfo, as pairs of the setting and its name in the message. */
const CONFIG_FIELDS = SETTING_NAMES.map((name) => [name, snakeCase(PUBLIC_NAMES[name].grpc)] as const);
const configSettings: TProperties = Object.fromEntries(
  CONFIG_FIELDS.map(([name, field]) => [
    field,
    Type.Optional(name === "ranges" ? Type.Object({ items: settingFields.ranges }) : settingFields[name]),
  ]),
);

export const DEFINITION_ENDPOINTS = [
  defineEndpoint({ ...read, name: "getSequence", route: "GET /sequences/:prefix" }),
  defineEndpoint({ ...write, name: "defineSequence", route: "POST /sequences/:prefix" }),
  defineEndpoint({ ...read, ...oldPath, name: "getDefinition", route: "GET /config/:prefix" }),
  defineEndpoint({ ...write, ...oldPath, name: "setDefinition", route: "POST /config/:prefix" }),
  defineRpc({
    rpc: "getConfig",
    access: "reader",
    request: { prefix: prefixField },
    handler: async ({ prefix }, { backend }) => {
      const definition = await findDefinition(backend, prefix);
      return { found: definition !== undefined, config: definition && toConfigInfo(definition) };
    },
  }),
  defineRpc({
    rpc: "updateConfig",
    access: "operator",
    sequencesIn: (message) => [propertiesOf(propertiesOf(message)["config"])["prefix"]],
    request: {
      config: Type.Object(
        {
          prefix: prefixField,
          version: Type.Optional(versionField),
          ...configSettings,
          // Ignored, so that a caller can send back the response to an earlier update.
          warning: Type.Optional(Type.String()),
        },
        { ...noExtraProperties, description: "a ConfigInfo with the sequence's prefix" },
      ),
      allow_overlap: overlapField,
      client_id: authorProperties.client_id,
      correlation_id: authorProperties.correlation_id,
    },
    handler: async ({ config, allow_overlap: allowsOverlap }, context) => {
      const command = configToCommand(config, context.shared(ZoneCache));
      const { definition, message, allWarnings } = await configure(command, context, {
        allowsOverlap,
        fieldName: configFieldName,
      });
      return { success: true, message, config: toConfigInfo(definition, allWarnings) };
    },
  }),
];

interface ConfigureFields {
  readonly prefix: string;
  /** Without `zoneTransitions`, which are derived from `timeZone`. */
  readonly change: SettingChange;
  readonly expectedVersion?: number | undefined;
  /** Apply the change only if the sequence doesn't exist yet. */
  readonly ifAbsent?: boolean;
}

type ConfigureCommand = Omit<Configure, "provenance">;

/** @throws Problem VALIDATION_ERROR on time_zone */
export function configureCommand(
  { prefix, change, expectedVersion, ifAbsent = false }: ConfigureFields,
  zones: ZoneCache,
): ConfigureCommand {
  return {
    kind: "configure",
    prefix,
    change: change.timeZone === undefined ? change : { ...change, ...zones.expand(change.timeZone) },
    ifAbsent,
    ...(expectedVersion === undefined ? {} : { expectedVersion }),
  };
}

/**
 * Changing one of these settings may need a warning that depends on the previous state, so a dry run reads that first.
 */
const WARNED_SETTINGS = [...MOVING_SETTINGS, "isActive"] as const;

interface ConfigureOptions {
  readonly allowsOverlap?: boolean;
  readonly fieldName: (field: string) => string;
  /** Replaces the usual proposal, which first checks for an overlap with other sequences. */
  readonly propose?: (proposal: ConfigureCommand) => Promise<Configured>;
}

/**
 * Makes a change, and collects its warnings. Every change of an existing definition must go through here, or a new
 * reset rule would forget the resets.
 */
export async function configure(
  command: ConfigureCommand,
  context: EndpointContext,
  { allowsOverlap, fieldName, propose }: ConfigureOptions,
) {
  const { backend, caller } = context;
  const zoneProblem = await newZoneProblem(backend, command, fieldName("timeZone"));
  if (zoneProblem !== undefined) throw zoneProblem;
  await checkNewTenant(command.prefix, context, fieldName("prefix"));
  const proposal = { ...command, ...(allowsOverlap && { allowsOverlap }) };
  const { configured, planned, removed } = await completeAndPropose(proposal, context, fieldName, propose);
  const { definition, created } = configured;
  const { prefix, version, updatedAt } = definition;
  const hint = await noticeOr("", startHint(backend, command, configured));
  const advice = await readAdvice(backend, configured, planned, (read) => noticeOr("", read));
  const portalNoticeOf = await noticeOr(() => "", portalNotices(backend, [definition], caller));
  const { warning } = advice;
  const notice = joinWarnings([advice.notice, portalNoticeOf(prefix)]);
  const allWarnings = joinWarnings([
    definitionWarning(definition, updatedAt, warning),
    notice,
    ...otherMessages(removed, warning),
    hint,
  ]);
  const done = created ? `${prefix} was created` : `${prefix} is now at version ${version}`;
  return { definition, message: joinWarnings([done, allWarnings]), allWarnings, warning, notice, removed };
}

async function readProtections(planned: ConfigureDryRun, allowsOverlap: boolean, { backend, caller }: EndpointContext) {
  const { prefix, result } = planned;
  const mayOverlap = allowsOverlap && result.kind !== "refused";
  const overlaps = mayOverlap ? await outsideOverlaps(backend, [result.definition], caller) : undefined;
  return removedProtections(backend, planned, overlaps?.get(prefix));
}

/** A change is planned again if another caller has outdated the definition or the counters that were read for it. */
const PLANS_MAX = 10;

/**
 * What an omitted setting means can depend on the stored definition. So the change expects the version that was
 * read here, and starts over if another caller has created, changed or deleted the sequence since.
 */
async function completeAndPropose(
  command: ConfigureCommand,
  context: EndpointContext,
  fieldName: (field: string) => string,
  propose: ConfigureOptions["propose"],
) {
  if (!mayBeIncomplete(command)) return planAndPropose(command, context, fieldName, propose);
  for (let attempt = 1; ; attempt++) {
    const stored = await findDefinition(context.backend, command.prefix, context.writeOptions);
    const change = await completeChange(context.backend, command, stored, fieldName);
    if (change instanceof Problem) throw change;
    const expectedVersion = command.expectedVersion ?? stored?.version ?? 0;
    try {
      return await planAndPropose({ ...command, change, expectedVersion }, context, fieldName, propose);
    } catch (error) {
      const isStale = error instanceof Problem && error.code === "PRECONDITION_FAILED";
      if (!isStale || command.expectedVersion !== undefined) throw error;
      if (attempt === PLANS_MAX) throw new Problem("NOT_EXECUTED", `other callers keep changing ${command.prefix}`);
    }
  }
}

async function planAndPropose(
  command: ConfigureCommand,
  context: EndpointContext,
  fieldName: (field: string) => string,
  propose = (proposal: ConfigureCommand) => proposeUnlessOverlap(proposal, context, fieldName),
) {
  const { change, allowsOverlap = false } = command;
  const mayWarn = allowsOverlap || WARNED_SETTINGS.some((name) => change[name] !== undefined);
  const commands = [{ ...command, provenance: requestProvenance({}, context.caller) }];
  const plan = async () => {
    const { answer } = await context.backend.query(tryDefinitions, commands, "linearizable", context.writeOptions);
    const [planned] = answer;
    return { planned, removed: planned ? await readProtections(planned, allowsOverlap, context) : [] };
  };
  for (let attempt = 1; ; attempt++) {
    const { planned, removed } = mayWarn ? await plan() : { planned: undefined, removed: [] };
    const resetCounters = planned?.resetCounters;
    try {
      const proposal = { ...command, ...(resetCounters && { resetCounters }) };
      return { configured: await propose(proposal), planned, removed };
    } catch (error) {
      const hasRaced = error instanceof Problem && error.errors[0]?.field === fieldName(RESET_COUNTERS_FIELD);
      if (!hasRaced || attempt === PLANS_MAX) throw error;
    }
  }
}

export function joinWarnings(warnings: readonly string[]): string {
  return warnings.filter((warning) => warning !== "").join("; ");
}

/**
 * Warns about a change that was just made or planned. A change's response keeps `notice` out of `warning`, because that
 * optional field shifts the later columns of `folio config set -o csv`, which scripts read by position.
 * @param guard wraps each read. Once a change is committed, a read that fails must only lose its own warning.
 */
export async function readAdvice(
  backend: Backend,
  configured: Configured,
  planned: ConfigureDryRun | undefined,
  guard = (read: Promise<string>) => read,
) {
  const { notices, warnings } = adviceOnChange(configured, planned);
  const dropped = planned?.before ? await guard(droppedRanges(backend, planned.before, configured.definition)) : "";
  const deleted = await guard(deletedWarning(backend, configured));
  return { notice: joinWarnings([deleted, ...notices]), warning: joinWarnings([...warnings, dropped]) };
}

async function deletedWarning(backend: Backend, configured: Configured): Promise<string> {
  const isRestart = await repeatsNumbers(backend, configured);
  return isRestart ? `${configured.definition.prefix} was deleted, and can repeat its earlier numbers` : "";
}

/** A deletion is the last record of its sequence, but the prefix may have been defined and deleted again since. */
const RECORDS_SEARCHED = 100;

/** Whether the change creates a sequence again that was deleted by force, as one with numbers has to be. */
export async function repeatsNumbers(backend: Backend, { created, definition }: Configured): Promise<boolean> {
  const { prefix, version } = definition;
  // A new sequence continues the versions of a deleted one.
  if (!created || version === 1) return false;
  const query = { prefix, newestFirst: true, after: "", limit: RECORDS_SEARCHED, filter: {} } as const;
  const { answer } = await backend.query(listRecords, query, "local", { isBrief: true });
  return !isAbsent(answer) && answer.records.some(({ kind, force }) => kind === "deleted" && force);
}

export async function findDefinition(
  backend: Backend,
  prefix: string,
  options?: ProposeOptions,
): Promise<Definition | undefined> {
  const { answer } = await backend.query(readDefinition, { prefix }, "linearizable", options);
  return isAbsent(answer) ? undefined : answer.definition;
}

export function notCreated(prefix: string): Problem {
  const message = `${prefix} doesn't exist yet, and create_if_not_exists is false`;
  const errors = [{ field: "create_if_not_exists", expected: "set to true to create the sequence", message }];
  return new Problem("NOT_FOUND", message, { errors });
}

function withEtag(definition: Definition, reply: FastifyReply, changeNote = "") {
  reply.header("etag", versionTag(definition.version)).header("cache-control", "no-cache");
  return definitionJson(definition, changeNote);
}

/** Translates a field of the command to its path in UpdateConfigRequest. */
function configFieldName(field: string): string {
  if (field === "expectedVersion") return "config.version";
  return `config.${CONFIG_FIELDS.find(([name]) => name === field)?.[1] ?? snakeCase(field)}`;
}

/** @throws Problem VALIDATION_ERROR on config.time_zone */
function configToCommand(
  config: { readonly prefix: string; readonly version?: number },
  zones: ZoneCache,
): ConfigureCommand {
  const settings = CONFIG_FIELDS.filter(([, field]) => field in config).map(([name, field]) => [
    name,
    name === "ranges" ? toRanges(Reflect.get(config, field).items) : Reflect.get(config, field),
  ]);
  try {
    return configureCommand(
      { prefix: config.prefix, change: Object.fromEntries(settings), expectedVersion: config.version },
      zones,
    );
  } catch (error) {
    if (!(error instanceof Problem) || error.errors[0]?.field !== "time_zone") throw error;
    throw invalidField("config.time_zone", error.errors[0].expected);
  }
}

/**
 * A new `start` only applies to new counters. For a sequence in use, this hint says so and how to move the counter now; "" if
 * `start` is the next number anyway.
 * @param planned the dry run, if the change hasn't been made. A file repeats its `start` on every run, so an unchanged
 *   one only gets a hint while the counter is below it.
 */
export async function startHint(
  backend: Backend,
  { change: { start }, prefix }: Pick<Configure, "change" | "prefix">,
  { created, definition }: Configured,
  planned?: ConfigureDryRun,
): Promise<string> {
  if (start === undefined || definition.ranges.length > 0) return "";
  if (created) return restartHint(definition);
  const isRepeated = planned?.before?.start === start;
  // This node has just applied the change, or caught up for its dry run.
  const { answer } = await backend.query(readStatus, { prefix, scope: EMPTY_SCOPE }, "local");
  if (isAbsent(answer) || answer.totalGenerated === 0) return isRepeated ? "" : restartHint(definition);
  if (isRepeated && (definition.scope !== "global" || answer.currentCounter >= start)) return "";
  return continuationHint(definition, answer, planned?.nextNumbers[0]);
}

function continuationHint({ prefix, start, scope, step }: Definition, status: Status, plannedNumber?: string): string {
  const { nextCounter = 0, refusal } = status;
  const nextFullNumber = plannedNumber ?? status.nextFullNumber ?? `number ${nextCounter}`;
  const hasOneCounter = scope === "global";
  if (hasOneCounter && nextCounter === start) return "";
  // The status was read without a site or tenant. A VALIDATION_ERROR may only mean that one is required, which a real
  // draw would supply, so the hint doesn't report it as a refusal.
  const isRefused = refusal !== undefined && refusal.code !== "VALIDATION_ERROR";
  const outcome = isRefused ? `refuses draws (${refusal.detail})` : `continues with ${nextFullNumber}`;
  const continuation = hasOneCounter ? `${prefix} ${outcome}` : "existing counters continue from their current values";
  const hint = `start applies from the next series, and ${continuation}`;
  if (hasOneCounter && start < nextCounter) return hint;
  const which = hasOneCounter ? "" : ` --${scope.replace("_", "-")} NAME`;
  return `${hint}. To continue from ${start} now, run: folio reset ${prefix} ${start - step}${which} --reason WHY`;
}

/**
 * Warns that a sequence with a reset rule restarts at `start` in every period. Users who set `start` usually want to
 * continue their existing numbers only once.
 */
function restartHint({ prefix, start, step, resetRule, scope }: Definition): string {
  if (resetRule === "never" || start <= step) return "";
  const which = scope === "global" ? "" : ` --${scope.replace("_", "-")} NAME`;
  return `it restarts ${resetRule} at ${start}. To start there only once, set start to 1 and run: folio reset ${prefix} ${start - step}${which} --reason WHY`;
}
