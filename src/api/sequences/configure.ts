import type { FastifyReply } from "fastify";
import { type Static, Type } from "typebox";
import type { ConfigInfo, UpdateConfigRequest } from "../../generated/sequentialid/sequential_id.js";
import type { Configure } from "../../sequence/command.js";
import { type Definition, SETTING_NAMES, type SettingChange } from "../../sequence/definition/definition.js";
import { definitionWarning } from "../../sequence/definition/expiry-warning.js";
import type { Configured } from "../../sequence/result.js";
import type { Backend } from "../backend.js";
import type { CustomEndpoint } from "../endpoint/custom-endpoint.js";
import { answerOf, resultOf } from "../endpoint/results.js";
import {
  conditionHeaders,
  conditionOf,
  expectedVersionOf,
  isUnchanged,
  readingHeaders,
  requireWanted,
  versionTag,
} from "../rest/etag.js";
import { authorFieldsOf, callerOf, proposeOptionsOf } from "../rest/request-context.js";
import type { RestApp } from "../rest/types.js";
import { type AuthorFields, type Caller, provenance } from "../schema/caller.js";
import { olderAuthorProperties, olderConfigProperties, requireExisting } from "../schema/deprecated-fields.js";
import { definitionExample, settingsExample } from "../schema/examples.js";
import { restName } from "../schema/field-names.js";
import {
  optionalSafeNumber,
  prefixRule,
  safeNumber,
  settingRules,
  textRule,
  versionRule,
} from "../schema/grpc-validators.js";
import { prefixAgain, prefixOf, prefixParams } from "../schema/path-prefix.js";
import { invalidField, Problem, snakeCase } from "../schema/problem.js";
import { authorProperties, noExtraProperties } from "../schema/requests.js";
import { problemResponses } from "../schema/responses.js";
import { changeOf, EDGE_NAMES } from "../schema/setting-names.js";
import { configInfoOf } from "./definition-message.js";
import { definitionAnswer, definitionOf, settingProperties } from "./definition-schema.js";
import { requireOwnNumbers } from "./overlap-check.js";
import { startHint } from "./start-hint.js";
import { type expandZone, zoneExpander } from "./zone-transitions.js";

export const overlapField = Type.Boolean({ description: "Also where another sequence could write the same numbers" });

/** Founds a sequence or changes its definition; what is absent stays as it is. */
export const CONFIGURE: CustomEndpoint<"updateConfig"> = {
  routes: (app, { backend }) => {
    for (const path of PATHS) {
      readRoute(app, backend, path);
      defineRoute(app, backend, path);
    }
  },
  rpcs: ({ backend }) => {
    const expand = zoneExpander();
    return {
      updateConfig: {
        access: "operator",
        sequencesIn: ({ config }) => [config?.prefix],
        run: async (request, { caller, proposeOptions }) => {
          const command = commandOf(request, caller, expand);
          if (!request.allowOverlap) {
            await requireOwnNumbers(backend, command, { field: "config.format", options: proposeOptions, caller });
          }
          const result = resultOf(await backend.propose(command, proposeOptions), "configured", grpcName);
          const hint = await startHint(backend, command, result, proposeOptions);
          return {
            success: true,
            message: configuredSentence(result) + hint,
            config: configInfoOf(result.definition),
          };
        },
      },
    };
  },
};

export interface ConfigureFields extends AuthorFields {
  readonly prefix: string;
  /** Without zoneTransitions: they come from timeZone here. */
  readonly change: SettingChange;
  readonly expectedVersion?: number | undefined;
  /** Only if the prefix has no definition yet; false by default. */
  readonly ifAbsent?: boolean | undefined;
}

/** @throws Problem VALIDATION_ERROR on time_zone */
export function configureCommand(fields: ConfigureFields, caller: Caller, expand: typeof expandZone): Configure {
  const { timeZone } = fields.change;
  const zone = timeZone === undefined ? {} : expand(timeZone);
  return {
    kind: "configure",
    provenance: provenance(fields, caller),
    prefix: fields.prefix,
    change: { ...fields.change, ...zone },
    ifAbsent: fields.ifAbsent ?? false,
    ...(fields.expectedVersion === undefined ? {} : { expectedVersion: fields.expectedVersion }),
  };
}

/** What became of a definition, in a sentence. */
export function configuredSentence({ definition, created }: Configured): string {
  const done = created
    ? `${definition.prefix} was created`
    : `${definition.prefix} is configured as of version ${definition.version}`;
  const doubt = definitionWarning(definition, definition.updatedAt);
  return doubt === "" ? done : `${done}; ${doubt}`;
}

const PATHS = [
  { url: "/sequences/:prefix", read: "getSequence", define: "defineSequence", notes: {} },
  {
    url: "/config/:prefix",
    read: "getDefinition",
    define: "setDefinition",
    notes: {
      deprecated: true,
      description: "Use `/sequences/{prefix}`, unless the prefix is `activity` or `plan`: those are other calls there.",
    },
  },
] as const;
type Path = (typeof PATHS)[number];

/** The definition's version is its ETag. */
function readRoute(app: RestApp, backend: Backend, { url, read, notes }: Path): void {
  const unchanged = Type.Null({ description: "The version is the one that If-None-Match names" });
  app.get(
    url,
    {
      config: { access: "reader" },
      schema: {
        ...notes,
        operationId: read,
        tags: ["sequences"],
        summary: "The definition of a sequence",
        params: prefixParams,
        headers: readingHeaders,
        response: { 200: definitionAnswer, ...problemResponses, 304: unchanged },
      },
    },
    async (request, reply) => {
      const { prefix } = request.params;
      const reading = await backend.query({ kind: "definition", prefix }, "linearizable");
      const { definition } = answerOf(reading.answer, "definition", prefix);
      requireWanted(definition.version, request.headers);
      if (!isUnchanged(definition.version, request.headers)) return sendDefinition(definition, reply);
      return markVersion(definition, reply).code(304).send();
    },
  );
}

function defineRoute(app: RestApp, backend: Backend, { url, define, notes }: Path): void {
  const body = Type.Object(
    {
      ...prefixAgain,
      ...settingProperties,
      allow_overlap: Type.Optional(overlapField),
      ...authorProperties,
      ...olderAuthorProperties,
      ...olderConfigProperties,
    },
    { ...noExtraProperties, examples: [settingsExample] },
  );
  const expand = zoneExpander();
  const summary = "Define a sequence or change its definition; absent fields stay as they are";
  app.post(
    url,
    {
      config: { access: "operator" },
      schema: {
        ...notes,
        operationId: define,
        tags: ["administration"],
        summary,
        params: prefixParams,
        headers: conditionHeaders,
        body,
        response: {
          ...problemResponses,
          200: Type.Object(
            { ...definitionAnswer.properties, message: Type.String() },
            { examples: [{ ...definitionExample, message: "LEX was created" }] },
          ),
        },
      },
    },
    async (request, reply) => {
      const condition = conditionOf(request.headers);
      const prefix = prefixOf(request.params, request.body);
      const inForce = () => versionInForce(backend, prefix);
      await requireExisting(request.body, async () => (await inForce()) !== undefined);
      const expectedVersion = await expectedVersionOf(condition, inForce);
      const fields = {
        prefix,
        change: changeOf(request.body),
        expectedVersion,
        ...authorFieldsOf(request.body),
      };
      const caller = callerOf(request);
      const command = configureCommand(fields, caller, expand);
      const options = proposeOptionsOf(request);
      if (request.body.allow_overlap !== true) {
        await requireOwnNumbers(backend, command, { field: EDGE_NAMES.template.rest, options, caller });
      }
      const result = await backend.propose(command, options);
      const name = (field: string) => (field === "expectedVersion" ? condition.header : restName(field));
      const configured = resultOf(result, "configured", name);
      const hint = await startHint(backend, command, configured, options);
      return { ...sendDefinition(configured.definition, reply), message: configuredSentence(configured) + hint };
    },
  );
}

async function versionInForce(backend: Backend, prefix: string): Promise<number | undefined> {
  const { answer } = await backend.query({ kind: "definition", prefix }, "linearizable");
  return answer.kind === "absent" ? undefined : answerOf(answer, "definition", prefix).definition.version;
}

function sendDefinition(definition: Definition, reply: FastifyReply): Static<typeof definitionAnswer> {
  markVersion(definition, reply);
  return definitionOf(definition);
}

function markVersion(definition: Definition, reply: FastifyReply): FastifyReply {
  return reply.header("etag", versionTag(definition.version)).header("cache-control", "no-cache");
}

const SETTINGS: ReadonlyMap<string, { readonly grpc: string }> = new Map(Object.entries(EDGE_NAMES));

/** A field of a Configure command as a caller of UpdateConfig knows it. */
function grpcName(field: string): string {
  const name = field === "expectedVersion" ? "version" : (SETTINGS.get(field)?.grpc ?? field);
  return `config.${snakeCase(name)}`;
}

/**
 * What an UpdateConfig asks for; what ConfigInfo leaves out stays as it is.
 * @throws Problem VALIDATION_ERROR
 */
function configureFieldsOf(request: UpdateConfigRequest): ConfigureFields {
  const { config } = request;
  if (config === undefined) throw invalidField("config", "present");
  prefixRule(config.prefix ?? "", "config.prefix");
  textRule(request.clientId, "client_id");
  textRule(request.correlationId, "correlation_id");
  const expectedVersion = optionalSafeNumber(config.version, "config.version");
  versionRule(expectedVersion, "config.version");
  return {
    prefix: config.prefix ?? "",
    clientId: request.clientId,
    correlationId: request.correlationId,
    change: givenBy(config),
    expectedVersion,
  };
}

/** @throws Problem VALIDATION_ERROR */
function commandOf(request: UpdateConfigRequest, caller: Caller, expand: typeof expandZone): Configure {
  const fields = configureFieldsOf(request);
  try {
    return configureCommand(fields, caller, expand);
  } catch (error) {
    // The zone is looked up behind the edges, where the field has no message around it.
    if (!(error instanceof Problem) || error.errors[0]?.field !== "time_zone") throw error;
    throw invalidField("config.time_zone", error.errors[0].expected);
  }
}

function givenBy(config: ConfigInfo): SettingChange {
  const settings = SETTING_NAMES.map((name) => {
    const given = config[EDGE_NAMES[name].grpc];
    const value = typeof given === "bigint" ? safeNumber(given, grpcName(name)) : given;
    settingRules[name](value, grpcName(name));
    return [name, value];
  });
  return Object.fromEntries(settings.filter(([, value]) => value !== undefined));
}
