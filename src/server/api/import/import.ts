import { type Static, Type } from "typebox";
import { invariant } from "../../../lib/assert.js";
import { OperatingFailure } from "../../../lib/errors.js";
import { scopeKeyOf } from "../../../sequence/public/definitions.js";
import { numberRenderer } from "../../../sequence/public/formats.js";
import { ANY, tenantOf, withTenant } from "../../../sequence/public/names.js";
import { findOtherText, isAbsent, listTenants, readDefinition, tryImport } from "../../../sequence/public/queries.js";
import { countMissing } from "../../../sequence/public/reports.js";
import {
  type CommandResult,
  type Import,
  type Imported,
  type LastListed,
  type NumberRange,
  refused,
  sizeOf,
} from "../../../sequence/public/requests.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { checkImportedTenant } from "../endpoint/new-tenant.js";
import { isOfTenants } from "../endpoint/restricted-keys.js";
import { expectResult, queryExisting } from "../endpoint/results.js";
import { requestProvenance } from "../schema/caller.js";
import {
  countField,
  documentDateField,
  flagField,
  fullNumberField,
  prefixField,
  reasonField,
  textField,
} from "../schema/fields.js";
import { invalidField, noSequence, Problem, refusalProblem, toProblem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { authorProperties, noExtraProperties } from "../schema/requests.js";
import { seriesPeriod, seriesScope } from "../schema/responses.js";
import { listEnds, toImportCommands } from "./parse-numbers.js";

const importedSeriesSchema = Type.Object({
  period: seriesPeriod,
  scope_key: seriesScope,
  first_full_number: Type.String(),
  last_full_number: Type.String(),
  count: Type.Integer({
    description: "How many of the submitted numbers belong to this series, including repeated ones",
  }),
  missing: Type.Integer({
    description: "How many numbers are missing before or between the imported ones; they remain gaps",
  }),
});

/** Summarises an import by series, in the order of their first numbers. */
function summarizeSeries(imported: readonly Imported[]): Static<typeof importedSeriesSchema>[] {
  const series = new Map<string, [Imported, ...Imported[]]>();
  for (const one of imported) {
    const key = `${one.period}/${scopeKeyOf(one.definition.scope, one.scope)}`;
    const others = series.get(key);
    if (others === undefined) series.set(key, [one]);
    else others.push(one);
  }
  return [...series.values()].map((all) => {
    const [first] = all;
    const last = all.at(-1) ?? first;
    return {
      period: first.period,
      scope_key: scopeKeyOf(first.definition.scope, first.scope),
      first_full_number: formatNumber(first, rangeOf(first).first),
      last_full_number: formatNumber(last, rangeOf(last).last),
      count: all.reduce((sum, one) => sum + listedCount(one), 0),
      missing: countMissing(all, rangeOf(last).last),
    };
  });
}

/** Counts a command's numbers, both new and known. */
function listedCount(imported: Imported): number {
  return sizeOf({ ...rangeOf(imported), step: imported.definition.step });
}

/**
 * All the numbers of one import command. If the sequence already had some of them, `ranges` has only the new ones, and
 * `listed` has them all.
 */
function rangeOf({ ranges, listed }: Imported): NumberRange {
  const range = listed ?? ranges[0];
  invariant(range !== undefined, "an import result must have a range of numbers");
  return range;
}

function formatNumber({ definition, date, scope }: Imported, counter: number): string {
  return numberRenderer(definition, date, scope)(counter);
}

const IMPORT_MAX = 1000;
/** The most imports in flight per call, which bounds how long concurrent draws wait. */
const IN_FLIGHT_MAX = 100;

const listed = Type.Object(
  {
    full_number: withPurpose(fullNumberField, "The number, as the other system issued it"),
    count: optional(countField, "How many consecutive numbers to import, starting with this one; defaults to 1"),
    document_ref: optional(textField, "The document that has this number. A later draw for it gets the same number"),
    document_date: optional(
      documentDateField,
      "The document's date, which must match any date in the number. Defaults to the latest matching day, if " +
        "possible not after today",
    ),
  },
  noExtraProperties,
);
const response = Type.Object({
  prefix: Type.String(),
  taken_over: Type.Integer({ description: "How many numbers were imported, or would be in a dry run" }),
  repeated: Type.Integer({ description: "How many of the submitted numbers were already in the sequence" }),
  series: Type.Array(importedSeriesSchema),
  drawn_meanwhile: Type.Optional(
    Type.Array(
      Type.Object({ document_ref: Type.String(), listed_number: Type.String(), drawn_number: Type.String() }),
      {
        description:
          "Listed documents that drew a number while the import was unfinished, or after a restore. Their listed numbers are imported without them. Absent if there are none",
      },
    ),
  ),
});

/** Imports another system's numbers. Sending them again changes nothing. */
export const IMPORT_NUMBERS = defineEndpoint({
  name: "takeNumbersOver",
  route: "POST /import/:prefix",
  rpc: "importNumbers",
  access: "operator",
  tag: "administration",
  summary: "Import numbers issued by another system, so that numbering continues where that system left off",
  description:
    "An import isn't atomic: after an error, some of its numbers may have been imported. It is safe to repeat.",
  request: {
    prefix: prefixField,
    numbers: withPurpose(
      Type.Array(listed, {
        minItems: 1,
        maxItems: IMPORT_MAX,
        description: `1 to ${IMPORT_MAX} numbers, ascending`,
      }),
      "The numbers that another system issued",
    ),
    reason: reasonField,
    dry_run: optional(flagField, "Report what would happen, and change nothing"),
    behind: optional(
      Type.Array(fullNumberField, {
        maxItems: IMPORT_MAX,
        description: "the last number of each series from earlier requests, when a dry run is split across several",
      }),
      "Where to continue a dry run; only allowed with dry_run",
    ),
    last_numbers: optional(
      Type.Array(fullNumberField, {
        maxItems: IMPORT_MAX,
        description:
          "the last number of each series in the whole list, when it is split across several requests; draws skip past these numbers until they are imported",
      }),
      "Where the list ends",
    ),
    ...authorProperties,
  },
  bodyBytesMax: 1_048_576,
  response,
  example: {
    request: {
      numbers: [
        { full_number: "INV2025-0001", document_ref: "invoice-17" },
        { full_number: "INV2025-0002", count: 346 },
      ],
      reason: "imported from the old system",
    },
    response: {
      prefix: "INV",
      taken_over: 347,
      repeated: 0,
      series: [
        {
          period: "2025",
          scope_key: "",
          first_full_number: "INV2025-0001",
          last_full_number: "INV2025-0347",
          count: 347,
          missing: 0,
        },
      ],
    },
  },
  handler: async (given, { backend, caller, readOptions, writeOptions }) => {
    const { prefix, numbers, reason, behind = [], dry_run: isDryRun = false } = given;
    if (behind.length > 0 && !isDryRun) throw invalidField("behind", "omitted unless dry_run is true");
    if (isOfTenants(caller)) await rejectSuspended(backend, tenantOf(prefix), readOptions);
    const { definition, ...copied } = await definitionOrCopy(backend, prefix);
    if ("sharedVersion" in copied) await checkImportedTenant(prefix, backend, caller);
    const provenance = requestProvenance(given, caller);
    // "takeOver" is the import command's name in the log.
    const about = { kind: "takeOver", prefix, reason, provenance, ...copied } as const;
    const commands = toImportCommands(definition, numbers, nameInNumbers).map((one): Import => ({ ...about, ...one }));
    // A dry run stores nothing, so one that spans several requests repeats in `behind` where each series had got to.
    const before = toImportCommands(
      definition,
      behind.map((text) => ({ full_number: text })),
      nameInBehind,
    ).map((one): Import => ({ ...about, ...one }));
    const ends = listEnds(definition, commands, given.last_numbers ?? []);
    const checkTexts = () => requireSameTexts(backend, prefix, before, commands, readOptions);
    await checkTexts();
    if (isDryRun) return toResponse(prefix, commands, await dryRunImport(backend, prefix, before, commands));
    const withListEnds = withEnds(commands, ends);
    // Recording the list ends makes draws skip past them. If a row were then rejected, the ends would remain and could
    // leave a gap after the corrected list. So check all rows with a dry run first.
    if (withListEnds !== undefined) await dryRunImport(backend, prefix, [], commands);
    const answer = toResponse(prefix, commands, await runImport(backend, withListEnds ?? commands, writeOptions));
    // A number that was reported as a repeat may really be a different one with the same counter, which another import
    // added after the first check. So check again.
    if (answer.repeated > 0) await checkTexts();
    return answer;
  },
});

/** A tenant's first import creates its sequence, from the version of the per-tenant definition that was read here. */
async function definitionOrCopy(backend: Backend, prefix: string) {
  const { answer } = await backend.query(readDefinition, { prefix }, "linearizable");
  if (!isAbsent(answer)) return { definition: answer.definition };
  if (answer.copy === undefined) throw noSequence(prefix, answer);
  return { definition: answer.copy, sharedVersion: answer.sharedVersion };
}

/**
 * Rejects an import by a suspended tenant's own key. The check is here and not in apply, because the cluster's
 * operators may still import for that tenant.
 */
async function rejectSuspended(backend: Backend, tenant: string, options: ProposeOptions): Promise<void> {
  const query = { search: "", after: "", limit: 1, patterns: [withTenant(tenant, ANY)] } as const;
  const { tenants } = (await backend.query(listTenants, query, "linearizable", options)).answer;
  if (tenants[0]?.suspended !== true) return;
  throw refusalProblem(refused("CONFLICT", "prefix", "tenantSuspended", { tenant }), (field) => field);
}

const REMEDIES = {
  date: "set a reset_rule that restarts the counter as the old system did, and import again",
  scope: "set a scope that gives each site, partition or type its own counter, and import again",
  format: "to start again in this format, reset the counter to 0 first",
} as const;

/**
 * Checks that no listed number has the same counter as a different number of its series, such as 2025-7 and 2026-7 in a
 * sequence that never resets. The import would take it for a repeat, and silently drop it.
 * @throws Problem CONFLICT
 */
async function requireSameTexts(
  backend: Backend,
  prefix: string,
  before: readonly Import[],
  commands: readonly Import[],
  options: ProposeOptions,
): Promise<void> {
  const query = { prefix, commands: [...before, ...commands] } as const;
  const found = await queryExisting(backend, findOtherText, query, "local", options);
  if (found === undefined) return;
  const { command, listed, other, differsIn } = found;
  const message = `${listed} and ${other} have the same counter, and ${prefix} can't contain both: ${REMEDIES[differsIn]}`;
  const field = command < before.length ? nameInBehind(command) : nameInNumbers(command - before.length, "first");
  throw new Problem("CONFLICT", message, {
    errors: [{ field, expected: "a number whose counter value is not used by another number", message }],
  });
}

/**
 * Adds the list ends to the first command, so that draws skip past the whole list while it is being imported.
 * @returns undefined if that command is the whole list
 */
function withEnds(commands: readonly Import[], ends: readonly LastListed[]): Import[] | undefined {
  const isNeeded = commands.length > 1 || ends.length > 1;
  if (!isNeeded) return undefined;
  return commands.map((command, index) => (index === 0 ? { ...command, ends } : command));
}

async function runImport(
  backend: Backend,
  commands: readonly Import[],
  options: ProposeOptions | undefined,
): Promise<readonly Imported[]> {
  const outcomes = await proposeInOrder(backend, commands, options);
  const imported: Imported[] = [];
  let done = 0;
  for (const [index, outcome] of outcomes.entries()) {
    if (outcome.status === "rejected") throw failureAfter(done, outcome.reason);
    const one = expectResult(outcome.value, "takenOver", (field) => nameInNumbers(index, field));
    done += one.count;
    imported.push(one);
  }
  return imported;
}

/** Stops after the first command that fails or has an unknown outcome. */
async function proposeInOrder(
  backend: Backend,
  commands: readonly Import[],
  options: ProposeOptions | undefined,
): Promise<readonly PromiseSettledResult<CommandResult>[]> {
  const outcomes: Promise<PromiseSettledResult<CommandResult>>[] = [];
  for (const command of commands) {
    const earlier = await outcomes.at(-IN_FLIGHT_MAX);
    if (earlier?.status === "rejected") break;
    const outcome = settled(backend.propose(command, options));
    outcomes.push(outcome);
    // Wait for the command with the list ends. If it fails, draws won't skip the list, so the rest must not be sent.
    if (command.ends !== undefined && !isAccepted(await outcome)) break;
  }
  return Promise.all(outcomes);
}

function isAccepted(outcome: PromiseSettledResult<CommandResult>): boolean {
  return outcome.status === "fulfilled" && outcome.value.kind !== "refused";
}

async function settled<Value>(proposed: Promise<Value>): Promise<PromiseSettledResult<Value>> {
  const [outcome] = await Promise.allSettled([proposed]);
  return outcome;
}

/**
 * The error for an import that failed after `done` numbers. NOT_EXECUTED promises that nothing changed, so it becomes
 * OUTCOME_UNKNOWN once some numbers are imported.
 */
function failureAfter(done: number, reason: unknown): Problem {
  const isPart = done > 0 && reason instanceof OperatingFailure && reason.code === "NOT_EXECUTED";
  if (!isPart) return toProblem(reason);
  return new Problem(
    "OUTCOME_UNKNOWN",
    `The import failed after ${done} numbers: ${reason.message} Retry with the full list.`,
  );
}

/** @param before the numbers of earlier calls, which the dry run treats as imported */
async function dryRunImport(
  backend: Backend,
  prefix: string,
  before: readonly Import[],
  commands: readonly Import[],
): Promise<readonly Imported[]> {
  const query = { prefix, commands: [...before, ...commands] } as const;
  const results = await queryExisting(backend, tryImport, query, "linearizable");
  // Ignore the results for `before`. Earlier calls have checked those numbers, and here they lack their dates and
  // documents, so they might be rejected.
  return results
    .slice(before.length)
    .map((result, index) => expectResult(result, "takenOver", (field) => nameInNumbers(index, field)));
}

function toResponse(
  prefix: string,
  commands: readonly Import[],
  imported: readonly Imported[],
): Static<typeof response> {
  const counts = { taken_over: 0, repeated: 0 };
  for (const one of imported) {
    const added = one.repeated ? 0 : one.count;
    counts.taken_over += added;
    counts.repeated += listedCount(one) - added;
  }
  const drawn = imported.flatMap((one, index) => {
    if (one.drawnNumber === undefined) return [];
    const numbers = { listed_number: formatNumber(one, rangeOf(one).first), drawn_number: one.drawnNumber };
    return [{ document_ref: commands[index]?.documentRef ?? "", ...numbers }];
  });
  return { prefix, ...counts, series: summarizeSeries(imported), ...(drawn.length > 0 && { drawn_meanwhile: drawn }) };
}

const FIELD_NAMES: Readonly<Record<string, string>> = {
  count: "count",
  documentRef: "document_ref",
  documentDate: "document_date",
};

function nameInNumbers(index: number, field: string): string {
  return `numbers/${index}/${FIELD_NAMES[field] ?? "full_number"}`;
}

function nameInBehind(index: number): string {
  return `behind/${index}`;
}
