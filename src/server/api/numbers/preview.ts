import { Type } from "typebox";
import { parseCivilDate } from "../../../sequence/definition/civil-date.js";
import { localName, tenantOf } from "../../../sequence/public/names.js";
import { isAbsent, previewNumbers, readDefinition } from "../../../sequence/public/queries.js";
import { invalid, refused } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { requestScope } from "../schema/caller.js";
import { DAY_EXPECTED, documentDateField, isDay, prefixField, previewCountField } from "../schema/fields.js";
import { PAUSE, refusalFields, refusalProperties } from "../schema/next-refusal.js";
import { invalidField, noSequence, refusalProblem } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { scopeProperties } from "../schema/requests.js";
import { seriesPeriod } from "../schema/responses.js";

const COUNT_DEFAULT = 10;

export const PREVIEW_NUMBERS = defineEndpoint({
  name: "previewNumbers",
  route: "GET /preview/:prefix",
  access: "reader",
  tag: "sequences",
  summary: "Preview the next numbers without drawing them",
  request: {
    prefix: prefixField,
    count: optional(previewCountField, `How many numbers to show; defaults to ${COUNT_DEFAULT}`),
    document_date: optional(
      documentDateField,
      "The document's date, which determines the numbering period; defaults to today in the sequence's time zone",
    ),
    ...scopeProperties,
  },
  response: Type.Object({
    prefix: Type.String(),
    period: seriesPeriod,
    count: Type.Integer({
      description: "Less than requested if the numbers run out, and 0 if a draw would be refused",
    }),
    full_numbers: Type.Array(Type.String()),
    ...refusalProperties,
  }),
  example: {
    response: {
      prefix: "INV",
      period: "2026",
      count: 2,
      full_numbers: ["INV2026-0003", "INV2026-0004"],
      ...refusalFields(undefined),
    },
  },
  handler: async ({ prefix, count = COUNT_DEFAULT, document_date: day = "", ...scope }, { backend }) => {
    if (day !== "" && !isDay(day)) throw invalidField("document_date", DAY_EXPECTED);
    const query = { prefix, scope: requestScope(scope), count, date: parseCivilDate(day) } as const;
    const { answer } = await backend.query(previewNumbers, query, "linearizable");
    await checkTenant(backend, prefix);
    if (isAbsent(answer)) throw noSequence(prefix, answer);
    const { period } = answer;
    const { fullNumbers, refusal } = answer.isPaused ? { fullNumbers: [], refusal: PAUSE } : answer;
    return { prefix, period, count: fullNumbers.length, full_numbers: [...fullNumbers], ...refusalFields(refusal) };
  },
});

/** Rejects a preview with the same error that a draw would get because of `tenant_required`. @throws Problem */
async function checkTenant(backend: Backend, prefix: string): Promise<void> {
  const read = async (name: string) => (await backend.query(readDefinition, { prefix: name }, "local")).answer;
  // For acme:INV, `localName` is INV: the shared sequence that the tenant's copy is made from.
  const [shared, tenant] = [await read(localName(prefix)), tenantOf(prefix)];
  if (isAbsent(shared) || !shared.definition.tenantRequired) return;
  if (tenant === "") throw refusalProblem(invalid("prefix", "tenantMissing", { prefix }), String);
  const copy = await read(prefix);
  if (!isAbsent(copy)) return;
  const id = copy.wasDeleted ? "tenantDeleted" : "tenantNotAdded";
  throw refusalProblem(refused("NOT_FOUND", "prefix", id, { prefix, tenant }), String);
}
