import { folioCommand, shellWord } from "../../../lib/shell-word.js";
import { civilFromDays } from "../../../sequence/definition/civil-date.js";
import { localDate, periodOf, periodStartDays, scopeKeyOf } from "../../../sequence/public/definitions.js";
import { normalForms, normalizedScope, withPlainBlanks } from "../../../sequence/public/names.js";
import {
  type Counter,
  type FoundNumber,
  findCounter,
  findNumber,
  findSkippedSlots,
  listRecords,
  readDefinition,
} from "../../../sequence/public/queries.js";
import { type AuditRecord, positionOf } from "../../../sequence/public/reports.js";
import { type NumberRef, type Provenance, toNumberRef } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import { queryExisting } from "../endpoint/results.js";
import { requestScope } from "../schema/caller.js";
import { invalidField, Problem } from "../schema/problem.js";

export type NumberReader = Pick<Backend, "query" | "cluster">;

/** The request fields that identify a drawn number or a reservation. */
export interface NumberFields {
  readonly client_id?: string;
  readonly generated_by?: string;
  readonly correlation_id?: string;
  readonly reservation_id?: string;
  readonly prefix?: string;
  readonly counter?: number;
  readonly full_number?: string;
  readonly period?: string;
  readonly site?: string;
  readonly partition?: string;
  readonly document_type?: string;
  readonly message_id?: string;
  readonly reason?: string;
}

/**
 * Resolves a request to the number that it names.
 * @param releasing the caller's provenance if the number is being released
 * @throws Problem if there is no such number, or it belongs to another draw
 */
export async function resolveNumber(
  given: NumberFields,
  backend: NumberReader,
  releasing: Provenance | undefined,
): Promise<NumberRef & { readonly reservation: string; readonly drawnSite?: string }> {
  const { reservation_id: id, counter, full_number: fullNumber = "", message_id: messageId = "" } = given;
  if (id !== undefined) {
    const [prefix = "", reservation = ""] = id.split("~");
    const one = { period: "", scopeKey: "", fullNumber, messageId: "" };
    return { prefix, reservation, ...one, ...(counter === undefined ? {} : { counter }) };
  }
  const draws = await findInDrawsSeries(given, backend);
  const found = draws.at(-1);
  if (found === undefined) throw neverDrawn(given, await whyNeverDrawn(given, backend));
  if (!found.isCurrent) {
    const why = `can no longer be changed: ${given.prefix} was force-reset or deleted after it was issued`;
    throw conflict(found, "full_number", "a number issued since the sequence was last force-reset or deleted", why);
  }
  if (counter !== undefined && counter !== found.counter) throw otherCounter(found.counter, found.fullNumber);
  const { messageId: owner } = found.draw;
  if (messageId !== "" && messageId !== owner) {
    throw conflict(found, "message_id", owner, `belongs to the draw ${owner}, not to ${messageId}`);
  }
  requireSameScope(found, given);
  if (
    messageId === "" &&
    releasing !== undefined &&
    isRetriedRelease(draws, { ...releasing, reason: given.reason ?? "" })
  ) {
    const what = "was already released by an identical request, and has since been drawn again";
    throw conflict(found, "message_id", owner, `${what}: send message_id ${owner} to release the new draw`);
  }
  if (releasing !== undefined) await requireReleasable(found, backend);
  return { ...toNumberRef(found), ...drawnSiteOf(found), reservation: "" };
}

/** Tells apply a number's site if its counter doesn't, because the caller's key may be restricted to sites. */
export function drawnSiteOf({ site, scopeKey }: FoundNumber) {
  const isShared = site !== "" && !scopeKey.startsWith("site=");
  return isShared ? { drawnSite: normalized(site) } : undefined;
}

/**
 * Rejects a release that would give the number of a plugin's valid document to the next draw. Apply doesn't check this,
 * so a release that races a change of the gap policy can still get through. The document then shows that it is void.
 */
async function requireReleasable(found: FoundNumber, backend: NumberReader): Promise<void> {
  const { owner, state, draw } = found;
  if (owner === undefined || state !== "issued") return;
  const { definition } = await queryExisting(backend, readDefinition, { prefix: draw.prefix }, "local");
  if (definition.gapPolicy !== "reuse") return;
  const why = `belongs to ${owner.document}, and ${draw.prefix} would issue it again if it were released`;
  throw conflict(found, "counter", "a number that no document uses", `${why}: ${owner.insteadOfRelease}`);
}

/** How many of a number's draws are read: the current one, and the one before it, which `isRetriedRelease` needs. */
const DRAWS_MAX = 2;

/**
 * Finds the draws of the number that a request names. A counter without a period normally means the current period. If
 * `message_id` names a draw of an earlier period, such as one just before midnight, that draw's series is used instead.
 * This can't hit another document's number, because `resolveNumber` checks that the draw still owns it.
 */
async function findInDrawsSeries(given: NumberFields, backend: NumberReader): Promise<readonly FoundNumber[]> {
  const { prefix = "", message_id: messageId = "" } = given;
  const current = await findDraws(given, backend);
  if (messageId === "" || !isBareCounter(given) || current.at(-1)?.draw.messageId === messageId) return current;
  const { index, ordinal } = positionOf(messageId);
  if (!Number.isSafeInteger(index)) return current;
  // A message id is INDEX-ORDINAL. To read its record, list one record after the id that comes just before it.
  const after = ordinal > 0 ? `${index}-${ordinal - 1}` : `${Math.max(0, index - 1)}-${ORDINAL_MAX}`;
  const query = { prefix, after, limit: 1, filter: {} } as const;
  const [record] = (await queryExisting(backend, listRecords, query, "linearizable")).records;
  if (record?.messageId !== messageId) return current;
  const inSeries = await findDraws({ ...given, period: record.period ?? "" }, backend, record.scopeKey ?? "");
  return inSeries.length > 0 ? inSeries : current;
}

/** Above the position of any command in its entry. */
const ORDINAL_MAX = 999_999;

function isBareCounter({ full_number: fullNumber, period = "" }: NumberFields): boolean {
  return fullNumber === undefined && period === "";
}

/** The end of a "never drawn" error. It may be empty. */
async function whyNeverDrawn(given: NumberFields, backend: NumberReader): Promise<string> {
  const earlier = await findInPreviousPeriod(given, backend);
  const other = earlier && `if you mean ${earlier.fullNumber}, send it as full_number`;
  const command = await explainingCommand(given, backend);
  if (command === undefined) return other === undefined ? "" : ` in the current period: ${other}`;
  const skipped = `: it was skipped, so it is already a gap. To record why, run ${command}`;
  return other === undefined ? skipped : ` in the current period${skipped}. But ${other}`;
}

/** The command that explains the number; undefined if it wasn't skipped. */
async function explainingCommand(given: NumberFields, backend: NumberReader): Promise<string | undefined> {
  const { prefix = "", counter = 0, full_number: fullNumber } = given;
  const { definition } = await queryExisting(backend, readDefinition, { prefix }, "local");
  const scope = requestScope(given);
  const scopeKey = scopeKeyOf(definition.scope, normalizedScope({ scope, ...normalForms(scope, "") }));
  const number = fullNumber ?? { counter, period: given.period || undefined, scopeKey, epoch: undefined };
  const [slot] = (await queryExisting(backend, findSkippedSlots, { prefix, number }, "local")).slots;
  if (slot === undefined) return undefined;
  if (fullNumber !== undefined) return folioCommand("explain", [prefix, fullNumber], "--reason TEXT");
  const value = scopeKey.slice(`${definition.scope}=`.length);
  const options = [
    `--counter ${counter}`,
    slot.period && `--period ${slot.period}`,
    scopeKey && `--${definition.scope.replace("_", "-")}=${shellWord(value)}`,
    "--reason TEXT",
  ];
  return folioCommand("explain", [prefix], options.filter(Boolean).join(" "));
}

/** Finds the number with this counter in the previous period, for the hint in a "never drawn" error. */
async function findInPreviousPeriod(given: NumberFields, backend: NumberReader): Promise<FoundNumber | undefined> {
  const { prefix = "", counter = 0 } = given;
  if (!isBareCounter(given)) return undefined;
  const { definition } = await queryExisting(backend, readDefinition, { prefix }, "local");
  if (definition.resetRule === "never") return undefined;
  const today = localDate(Date.now() + backend.cluster().timeAheadMs, definition.zoneTransitions);
  const period = periodOf(civilFromDays(periodStartDays(today, definition) - 1), definition);
  const query = { prefix, counter, period, scope: requestScope(given), maxDraws: 1 } as const;
  return (await queryExisting(backend, findCounter, query, "local")).numbers.at(-1);
}

/**
 * The latest draws of the number, oldest first. A `full_number` finds only draws with exactly that text.
 * @param scopeKey selects the series together with `period`. An empty `period` then means the series without a period,
 * not the current one.
 */
async function findDraws(
  given: NumberFields,
  backend: NumberReader,
  scopeKey?: string,
): Promise<readonly FoundNumber[]> {
  const { prefix = "", counter, full_number: fullNumber, period = "", message_id: messageId = "" } = given;
  if (fullNumber !== undefined) {
    const found = await queryExisting(backend, findNumber, { prefix, fullNumber, maxDraws: DRAWS_MAX }, "linearizable");
    // The text has the format of the sequence `wrongCheckOf`, but its check digits are wrong.
    if (found.wrongCheckOf !== undefined) throw wrongCheck(fullNumber, found.wrongCheckOf);
    return found.numbers;
  }
  const read = async (query: Counter) => (await queryExisting(backend, findCounter, query, "linearizable")).numbers;
  if (counter === undefined) throw invalidField("full_number", "set if counter is omitted");
  const series = { period, scope: requestScope(given), ...(scopeKey !== undefined && { scopeKey }) };
  const query = { prefix, counter, ...series } as const;
  const latest = await read({ ...query, maxDraws: DRAWS_MAX });
  if ((latest.at(-1)?.draw.epoch ?? 0) === 0) return latest.at(-1)?.isCurrent ? latest : [];
  // The counter was restarted (epoch > 0), so the same value may belong to an old number and to a new one.
  const all = await read(query);
  const valid = all.filter(({ isCurrent }) => isCurrent);
  // A number stays valid when its counter restarts in a new format. If that restart used `force` (`precedesForce`),
  // callers expect a bare counter to mean the number drawn since, so prefer that one.
  const sinceForce = valid.filter(({ precedesForce }) => !precedesForce);
  const candidates = sinceForce.length > 0 ? sinceForce : valid;
  const match =
    valid.find(({ draw }) => draw.messageId === messageId) ?? (candidates.length === 1 ? candidates[0] : undefined);
  if (match !== undefined || valid.length === 0)
    return all.filter(({ draw }) => match && draw.epoch === match.draw.epoch);
  const message = `number ${counter} of ${prefix} could be ${candidates.map((one) => one.fullNumber).join(" or ")}: send full_number`;
  // Clients take a conflict on `counter` as proof that an earlier attempt didn't release the number.
  const field = messageId === "" ? "counter" : "message_id";
  throw new Problem("CONFLICT", message, { errors: [{ field, expected: "full_number instead", message }] });
}

/** The error for a request whose `counter` is not that of its `full_number`. */
export function otherCounter(counter: number, fullNumber: string): Problem {
  return invalidField("counter", `omitted or ${counter}, the counter of ${fullNumber}`);
}

function neverDrawn({ prefix, counter, full_number: fullNumber }: NumberFields, hint: string): Problem {
  const field = fullNumber === undefined ? "counter" : "full_number";
  const message = `${fullNumber ?? `number ${counter} of ${prefix}`} was never drawn${hint}`;
  return new Problem("NOT_FOUND", message, { errors: [{ field, expected: "a number that was drawn", message }] });
}

export function wrongCheck(fullNumber: string, prefix: string): Problem {
  const message = `${fullNumber} was never drawn from ${prefix}: its check digits are wrong, so look for a typo`;
  return new Problem("NOT_FOUND", message, {
    errors: [{ field: "full_number", expected: "a number with valid check digits", message }],
  });
}

function conflict({ fullNumber }: FoundNumber, field: string, expected: string, why: string): Problem {
  const message = `${fullNumber} ${why}`;
  return new Problem("CONFLICT", message, { errors: [{ field, expected, message }] });
}

/** A site, partition or type in the request must match the number's. */
function requireSameScope(found: FoundNumber, given: NumberFields): void {
  const { site, partition, documentType } = found.draw;
  const actual = { site, partition, document_type: documentType, period: found.period };
  for (const name of ["site", "partition", "document_type", "period"] as const) {
    const [drawn = "", requested = ""] = [actual[name], given[name]];
    if (requested === "" || drawn === "" || isEqual(drawn, requested)) continue;
    throw conflict(found, name, drawn, `belongs to the ${name.replace("_", " ")} ${drawn}, not to ${requested}`);
  }
}

/** A site or a document's id in the form in which apply compares it. */
export function normalized(text: string): string {
  return withPlainBlanks(text.normalize("NFC"));
}

export function isEqual(a: string, b: string): boolean {
  return normalized(a) === normalized(b);
}

/**
 * Whether a release looks like a late retry: the previous holder released the number with the same caller fields and
 * reason, and it has been drawn again since. Executing it would take the number from its new holder.
 */
function isRetriedRelease(draws: readonly FoundNumber[], requested: Provenance & { readonly reason: string }): boolean {
  const [before, now] = [draws.at(-2)?.changes.at(-1), draws.at(-1)];
  if (before?.kind !== "released" || now?.state === "released") return false;
  const names = ["principal", "clientId", "generatedBy", "correlationId", "reason"] as const;
  return names.every((name) => (before as AuditRecord)[name] === requested[name]);
}
