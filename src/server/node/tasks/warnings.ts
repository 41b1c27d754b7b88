import { setTimeout as wait } from "node:timers/promises";
import type { Logger } from "pino";
import type { Registry } from "prom-client";
import { DAY_MS } from "../../../lib/time.js";
import {
  expiryWarning,
  PREFIXES_COMPARED_MAX,
  type PrefixInUse,
  scopeTypos,
  tenantFindings,
  typoRemedy,
  typosAmong,
  zoneWarning,
} from "../../../sequence/public/advice.js";
import { type Definition, scopeKeyOf } from "../../../sequence/public/definitions.js";
import { ANY, tenantOf, withTenant } from "../../../sequence/public/names.js";
import { listScopeSpellings, listTenants, type TenantPage } from "../../../sequence/public/queries.js";
import type { Drawn, SeriesRef } from "../../../sequence/public/requests.js";
import type { Backend } from "../../api/backend.js";
import { remainingCount } from "../../api/endpoint/number-formatter.js";
import { definitionsOf } from "../../api/endpoint/results.js";
import type { DrawListeners } from "../../api/observability/measured-backend.js";
import { watchDocumentIds } from "./document-ids.js";

/**
 * Creates the listeners that log warnings about draws: limits, likely typos, and suspicious tenants, sites or document ids.
 */
export function watchDraws(
  { registry }: { readonly registry: Registry },
  backend: Pick<Backend, "query">,
  logger: Logger,
): DrawListeners {
  const tenants = watchTenants(backend, logger);
  const onDrawn = [watchRanges(logger), watchTypos(backend, logger), tenants.onDrawn, watchScopes(backend, logger)];
  return { onDrawn, onCopied: tenants.onCopied, onAnswered: watchDocumentIds(registry, logger) };
}

/** After this many counters the set is cleared, so a warning may repeat. */
const REPORTED_MAX = 1000;

/**
 * Warns before a sequence runs out of numbers, once per counter.
 * @returns the listener for draws
 */
export function watchRanges(logger: Logger): (drawn: Drawn) => void {
  const reported = new Set<string>();
  return (drawn) => {
    // undefined unless the numbers are running low.
    const left = remainingCount(drawn);
    if (left === undefined) return;
    const { definition, prefix, period, scope } = drawn;
    const counter = JSON.stringify([prefix, definition.version, period, scopeKeyOf(definition.scope, scope)]);
    if (reported.has(counter)) return;
    if (reported.size >= REPORTED_MAX) reported.clear();
    reported.add(counter);
    logger.warn(
      { prefix, period, left, maximum: definition.maximum },
      "a sequence is about to run out of numbers: folio doctor says what to do",
    );
  };
}

/** One check covers at most this many new sequences, however many a caller creates. */
const SUSPECTS_MAX = 100;
/** The pause after a check that read PREFIXES_COMPARED_MAX names. Other checks pause in proportion. */
const PAUSE_MS = 10_000;

/**
 * Collects new sequences or counters, and checks them in batches.
 * @param check returns how many names it read
 */
function inBatches<Suspect = Definition>(check: (suspects: readonly Suspect[]) => Promise<number>, logger: Logger) {
  const suspects: Suspect[] = [];
  let isChecking = false;
  let nextCheckMs = 0;
  const checkAll = async (): Promise<void> => {
    while (suspects.length > 0) {
      const pauseMs = nextCheckMs - performance.now();
      if (pauseMs > 0) await wait(pauseMs, undefined, { ref: false });
      const read = await check(suspects.splice(0)).catch((error: unknown) => {
        logger.debug({ err: error }, "new sequences could not be checked for typos");
        return PREFIXES_COMPARED_MAX;
      });
      nextCheckMs = performance.now() + (PAUSE_MS * read) / PREFIXES_COMPARED_MAX;
    }
    isChecking = false;
  };
  return (suspect: Suspect): void => {
    if (suspects.length < SUSPECTS_MAX) suspects.push(suspect);
    if (isChecking) return;
    isChecking = true;
    void checkAll();
  };
}

/**
 * Logs a warning when a draw creates a sequence whose prefix resembles one in use.
 * @returns the listener for draws
 */
export function watchTypos(backend: Pick<Backend, "query">, logger: Logger): (drawn: Drawn) => void {
  const suspect = inBatches(async (suspects) => {
    const inUse: PrefixInUse[] = [];
    for (const tenant of new Set(suspects.map(({ prefix }) => tenantOf(prefix)))) {
      for await (const definition of definitionsOf(backend, withTenant(tenant, ANY))) {
        if (inUse.push(definition) >= PREFIXES_COMPARED_MAX) break;
      }
    }
    for (const typo of typosAmong(suspects, inUse)) {
      logger.warn(
        typo,
        `a draw created ${typo.prefix}, which looks like a typo for ${typo.meant}: ${typoRemedy(typo)}`,
      );
    }
    return inUse.length;
  }, logger);
  return ({ created, definition }) => {
    // `explicit` is false if the draw created the sequence with default settings, because nobody had defined it.
    if (created && !definition.explicit) suspect(definition);
  };
}

/**
 * Logs a warning when a draw, an import or a reset creates a sequence for a tenant whose id looks like a mistake, or
 * recreates a deleted sequence.
 */
export function watchTenants(backend: Pick<Backend, "query">, logger: Logger) {
  const suspect = inBatches(async (suspects) => {
    for (const prefix of new Set(suspects.filter(({ version }) => version > 1).map((one) => one.prefix))) {
      const what = `a request created the deleted sequence ${prefix} again, so its numbers may repeat`;
      logger.warn({ prefix }, `${what}: import its old numbers, or suspend the tenant if it has left`);
    }
    // Find existing tenants whose ids differ from the new ones only in case, such as "Acme" and "acme".
    const ids = suspects.map(({ prefix }) => tenantOf(prefix));
    const spellings = new Set(ids.map((id) => id.toLowerCase()));
    const alike: string[] = [];
    let read = 0;
    const everyTenant = { limit: 1000, search: "", patterns: [withTenant(ANY, ANY)] };
    for (let after: string | undefined = ""; after !== undefined; ) {
      const { tenants, next }: TenantPage = (await backend.query(listTenants, { ...everyTenant, after }, "local"))
        .answer;
      alike.push(...tenants.map(({ tenant }) => tenant).filter((id) => spellings.has(id.toLowerCase())));
      read += tenants.length;
      after = next;
    }
    if (tenantFindings(alike, ids).length === 0) return read;
    // Whether some shared sequence lacks `tenant_required`. If so, the warning advises setting it.
    let isTenantOptional = false;
    for await (const one of definitionsOf(backend, ANY)) isTenantOptional ||= one.perTenant && !one.tenantRequired;
    for (const { message, ...finding } of tenantFindings(alike, ids, isTenantOptional)) logger.warn(finding, message);
    return read;
  }, logger);
  const onDrawn = ({ created, definition }: Drawn): void => {
    if (created && tenantOf(definition.prefix) !== "") suspect(definition);
  };
  // `onCopied` is called when an import or a reset creates a tenant's copy of a shared sequence.
  return { onDrawn, onCopied: suspect };
}

/** After this many sites the set is cleared, so they are checked again. */
const SCOPES_SEEN_MAX = 50_000;

/**
 * Logs a warning when a draw's site, partition or document type differs from another only in letter case.
 * @returns the listener for draws
 */
function watchScopes(backend: Pick<Backend, "query">, logger: Logger): (drawn: Drawn) => void {
  const suspect = inBatches<Pick<SeriesRef, "prefix" | "scopeKey">>(async (suspects) => {
    let read = 0;
    for (const prefix of new Set(suspects.map((one) => one.prefix))) {
      const like = suspects.filter((one) => one.prefix === prefix).map(({ scopeKey }) => scopeKey);
      const { scopeKeys, rowsRead } = (await backend.query(listScopeSpellings, { prefix, like }, "local")).answer;
      for (const warning of scopeTypos(prefix, scopeKeys)) logger.warn({ prefix }, warning);
      read += rowsRead;
    }
    return read;
  }, logger);
  const seen = new Set<string>();
  return ({ prefix, definition, scope }) => {
    if (definition.scope === "global") return;
    const scopeKey = scopeKeyOf(definition.scope, scope);
    const name = `${prefix} ${scopeKey}`;
    if (seen.has(name)) return;
    if (seen.size >= SCOPES_SEEN_MAX) seen.clear();
    seen.add(name);
    suspect({ prefix, scopeKey });
  };
}

/** A warning names at most this many sequences, to stay readable. */
const NAMED_MAX = 20;

/** Warns each day in the month before a year ends in the default time zone, or before the last day of a range. */
export async function watchYearEnd(
  backend: Pick<Backend, "query">,
  options: { readonly logger: Logger; readonly now: () => number; readonly signal: AbortSignal },
): Promise<void> {
  const { logger, now, signal } = options;
  while (!signal.aborted) {
    await warnOfYearEnd(backend, logger, now());
    await wait(DAY_MS, undefined, { ref: false, signal }).catch(() => undefined);
  }
}

/** Logs one day's warnings. @returns the sequences that it warned about */
export async function warnOfYearEnd(
  backend: Pick<Backend, "query">,
  logger: Logger,
  time: number,
): Promise<readonly string[]> {
  const doubtful: string[] = [];
  const ending: string[] = [];
  for await (const definition of definitionsOf(backend)) {
    if (zoneWarning(definition, time) !== "") doubtful.push(definition.prefix);
    if (expiryWarning(definition, time) !== "") ending.push(definition.prefix);
  }
  const warn = (sequences: readonly string[], text: string): void => {
    if (sequences.length > 0) logger.warn({ sequences: sequences.slice(0, NAMED_MAX), count: sequences.length }, text);
  };
  warn(
    doubtful,
    "some sequences will soon start a new year at midnight UTC, the default " +
      "time zone: set their time_zone (to UTC if that is intended)",
  );
  warn(ending, "some sequences are near or past their valid_until: prepare their next ranges, or extend it");
  return [...doubtful, ...ending];
}
