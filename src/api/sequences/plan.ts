import { setImmediate as turn } from "node:timers/promises";
import { type Static, Type } from "typebox";
import type { Configure } from "../../sequence/command.js";
import { type Definition, defaultDefinition, SETTING_NAMES } from "../../sequence/definition/definition.js";
import type { RehearsedConfigure } from "../../sequence/query.js";
import type { Backend } from "../backend.js";
import { answerOf } from "../endpoint/results.js";
import { callerOf } from "../rest/request-context.js";
import type { RestApp } from "../rest/types.js";
import { planExample, plannedExample } from "../schema/examples.js";
import { restName } from "../schema/field-names.js";
import { flagField, prefixField } from "../schema/fields.js";
import { problemOfRefusal } from "../schema/problem.js";
import { noExtraProperties } from "../schema/requests.js";
import { nullableText, problemResponses } from "../schema/responses.js";
import { changeOf, EDGE_NAMES } from "../schema/setting-names.js";
import { configureCommand, overlapField } from "./configure.js";
import { settingProperties } from "./definition-schema.js";
import { sharedNumbers } from "./overlap-check.js";
import { zoneExpander } from "./zone-transitions.js";

/** A file of sequences has as many, and may be as large. */
const SEQUENCES_MAX = 1000;
const PLAN_BYTES_MAX = 1_048_576;

const planned = Type.Object({
  prefix: Type.String(),
  outcome: Type.Unsafe<"created" | "changed" | "unchanged" | "refused">({
    type: "string",
    enum: ["created", "changed", "unchanged", "refused"],
  }),
  version: Type.Integer({ description: "In force now, for If-Match; 0: there is no such sequence" }),
  changes: Type.Array(Type.Object({ setting: Type.String(), from: Type.Unknown(), to: Type.Unknown() })),
  next_full_numbers: Type.Array(Type.String(), { description: "The first that would be drawn then" }),
  code: { ...nullableText, description: "Of the refusal, as an error would have it" },
  detail: nullableText,
});

/** POST /sequences/plan: what definitions would change, changing nothing. */
export function planRoutes(app: RestApp, backend: Backend): void {
  const sequence = Type.Object(
    { prefix: prefixField, ...settingProperties, allow_overlap: Type.Optional(overlapField) },
    noExtraProperties,
  );
  const sequences = Type.Array(sequence, {
    minItems: 1,
    maxItems: SEQUENCES_MAX,
    description: `a list of 1 to ${SEQUENCES_MAX} sequences, each with its prefix`,
  });
  const expand = zoneExpander();
  app.post(
    "/sequences/plan",
    {
      bodyLimit: PLAN_BYTES_MAX,
      config: { access: "operator", hasPreview: true, sequencesIn },
      schema: {
        operationId: "planSequences",
        tags: ["administration"],
        summary: "What these definitions would change, one after the other, changing nothing",
        querystring: Type.Object({ preview: Type.Optional(flagField) }, noExtraProperties),
        body: Type.Object({ sequences }, { ...noExtraProperties, examples: [planExample] }),
        response: {
          200: Type.Object({ sequences: Type.Array(planned) }, { examples: [plannedExample] }),
          ...problemResponses,
        },
      },
    },
    async (request) => {
      const caller = callerOf(request);
      const commands: Configure[] = [];
      for (const { prefix, ...settings } of request.body.sequences) {
        commands.push(configureCommand({ prefix, change: changeOf(settings) }, caller, expand));
        // A zone takes some 30 ms: the node has other things to do between two of them.
        if (settings.time_zone !== undefined) await turn();
      }
      const { level } = backend.cluster();
      const reading = await backend.query({ kind: "rehearsal", commands, level }, "linearizable");
      const { outcomes } = answerOf(reading.answer, "rehearsal", "");
      const definitions = outcomes.flatMap(({ result }) => (result.kind === "refused" ? [] : [result.definition]));
      const conflicts = (await sharedNumbers(backend, definitions, caller)).values();
      const sequences = outcomes.map((outcome, place) => {
        const conflict = outcome.result.kind === "refused" ? undefined : conflicts.next().value;
        const allowsOverlap = request.body.sequences[place]?.allow_overlap === true;
        return conflict === undefined || allowsOverlap ? plannedOf(outcome) : conflictOf(outcome, conflict);
      });
      return { sequences };
    },
  );
}

/** The body hasn't been validated yet. */
function sequencesIn({ body }: { readonly body: unknown }): readonly unknown[] {
  const { sequences } = Object(body) as { readonly sequences?: unknown };
  return Array.isArray(sequences) ? sequences.map((one) => Object(one).prefix) : [];
}

function conflictOf({ prefix, before }: RehearsedConfigure, detail: string): Static<typeof planned> {
  return {
    prefix,
    outcome: "refused",
    version: before?.version ?? 0,
    changes: [],
    next_full_numbers: [],
    code: "CONFLICT",
    detail,
  };
}

function plannedOf({ prefix, before, result, nextNumbers }: RehearsedConfigure): Static<typeof planned> {
  const version = before?.version ?? 0;
  if (result.kind === "refused") {
    const { code, message } = problemOfRefusal(result, restName);
    return { prefix, outcome: "refused", version, changes: [], next_full_numbers: [], code, detail: message };
  }
  const outcome = before === undefined ? "created" : result.changed === false ? "unchanged" : "changed";
  const changes = differences(before ?? defaultDefinition(prefix, 0), result.definition);
  return { prefix, outcome, version, changes, next_full_numbers: [...nextNumbers], code: null, detail: null };
}

function differences(before: Definition, after: Definition): Static<typeof planned>["changes"] {
  const changes = SETTING_NAMES.filter((name) => before[name] !== after[name]).map((name) => ({
    setting: EDGE_NAMES[name].rest as string,
    from: before[name] as unknown,
    to: after[name] as unknown,
  }));
  // Governments change their clocks: the same name may stand for other rules than when it was configured.
  const hasNewRules = JSON.stringify(before.zoneTransitions) !== JSON.stringify(after.zoneTransitions);
  if (hasNewRules && before.timeZone === after.timeZone) {
    changes.push({
      setting: EDGE_NAMES.timeZone.rest,
      from: before.timeZone,
      to: `${after.timeZone}, with newer rules`,
    });
  }
  return changes;
}
