import { daysFromCivil } from "../../../definition/civil-date.js";
import { ALL_DAYS, daysOfPeriod } from "../../../definition/closed-periods.js";
import type { Definition } from "../../../definition/definition.js";
import { type NumberFormat, numberHead } from "../../../definition/definition-template.js";
import { formatPattern } from "../../../definition/overlap-index.js";
import { mayBegin } from "../../../definition/template/overlap.js";
import { localDate } from "../../../definition/time-zone.js";
import { issuedPatterns } from "../../../definition-checks/uniqueness.js";
import {
  type CaseTwin,
  caseTwinOf,
  characterWarning,
  type PortalWarnings,
  portalOf,
  type ScopeInUse,
  type Spelling,
  scopeWarning,
  spellingOfPattern,
} from "../../../format/portals.js";
import { tenantOf } from "../../../tenants.js";
import { seriesRange } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";

/** The work between two pauses, a few milliseconds' worth. The unit is one comparison of the text that numbers start with. */
const HEADS_PER_SLICE = 20_000;
const HEADS_PER_PATTERN = 100;
const ROWS_PER_SLICE = 250;
/** Only this many of a sequence's newest counters are read. */
const COUNTERS_MAX = 10_000;
/** A mistake in a period that ended longer ago can't be corrected any more, so its warning would only be noise. */
const DAYS_BACK = 366;

/** A sequence whose numbers are compared with a definition's. */
interface Rival {
  readonly format: NumberFormat;
  /** What its numbers start with, now and in earlier formats, in capitals. */
  readonly heads: readonly string[];
  /** Its current format, and those in which it has issued numbers. Most rivals never need them. */
  spellings?: readonly Spelling[];
}

/** For each definition: what a tax portal would reject or merge (format/portals.ts) if all of them were in force. */
export function findPortalWarnings(
  reading: Reading,
  definitions: readonly Definition[],
): Promise<readonly PortalWarnings[]> {
  return new PortalCheck(reading).check(definitions);
}

/** An instance serves one query. */
class PortalCheck {
  readonly #reading: Reading;
  readonly #rivalsByTenant = new Map<string, readonly Rival[]>();
  #work = 0;

  constructor(reading: Reading) {
    this.#reading = reading;
  }

  /** @param definitions they take the place of the stored ones, so a plan is checked as if it had been applied */
  async check(definitions: readonly Definition[]): Promise<readonly PortalWarnings[]> {
    const warnings: PortalWarnings[] = [];
    for (const definition of definitions) {
      const portal = portalOf(definition);
      const scopes = portal === undefined ? [] : await scopesInUse(this.#reading, definition);
      warnings.push({
        ofItself: [characterWarning(definition), scopeWarning(definition, scopes)].filter((text) => text !== ""),
        twin: portal?.ignoresCase === undefined ? undefined : await this.#findTwin(definition, definitions),
      });
      if (this.#isSliceOver(HEADS_PER_PATTERN)) await this.#reading.pause();
    }
    return warnings;
  }

  async #findTwin(definition: Definition, planned: readonly Definition[]): Promise<CaseTwin | undefined> {
    const ours = spellingOfPattern(formatPattern(definition));
    // The sequence is its own rival too, because of its earlier formats.
    for (const rival of await this.#rivals(tenantOf(definition.prefix), planned)) {
      const mayMerge = rival.heads.some((head) => mayBegin(ours.inCapitals, head));
      for (const theirs of mayMerge ? this.#spellings(rival) : []) {
        const fullNumber = caseTwinOf(ours, theirs);
        if (fullNumber !== undefined) return { prefix: rival.format.prefix, fullNumber };
      }
      if (this.#isSliceOver(mayMerge ? HEADS_PER_PATTERN : 1)) await this.#reading.pause();
    }
    return undefined;
  }

  /** All sequences of a tenant. Each tenant is another taxpayer, so different tenants' numbers never meet. */
  async #rivals(tenant: string, planned: readonly Definition[]): Promise<readonly Rival[]> {
    const cached = this.#rivalsByTenant.get(tenant);
    if (cached !== undefined) return cached;
    const known = this.#reading.machine.knownNumbers.of(tenant);
    const stored = await known.read(this.#reading.pause);
    const changed = new Map(
      planned.filter(({ prefix }) => tenantOf(prefix) === tenant).map((one) => [one.prefix, one]),
    );
    const rivals: Rival[] = [];
    const add = (format: NumberFormat) => {
      const { prefix } = format;
      const heads = [numberHead(format), stored.headOf(prefix) ?? [], known.formerHeads.get(prefix) ?? []].flat();
      rivals.push({ format, heads: heads.map((head) => head.toUpperCase()) });
    };
    for (const definition of changed.values()) add(definition);
    for (const prefix of stored.prefixes()) {
      const format = changed.has(prefix) ? undefined : stored.formatOf(prefix);
      if (format !== undefined) add(format);
      if (this.#isSliceOver(10)) await this.#reading.pause();
    }
    this.#work += planned.length;
    this.#rivalsByTenant.set(tenant, rivals);
    return rivals;
  }

  #spellings(rival: Rival): readonly Spelling[] {
    if (rival.spellings !== undefined) return rival.spellings;
    const { tables } = this.#reading;
    const { prefix } = rival.format;
    const ledger = tables.sequence(prefix)?.ledger;
    const issued = ledger ? issuedPatterns(ledger, (version) => tables.definitionVersion(prefix, version)) : [];
    rival.spellings = [formatPattern(rival.format), ...issued.map(({ pattern }) => pattern)].map(spellingOfPattern);
    return rival.spellings;
  }

  /** Adds to the work done since the last pause, and returns whether it is time for the next. */
  #isSliceOver(work: number): boolean {
    this.#work += work;
    if (this.#work < HEADS_PER_SLICE) return false;
    this.#work = 0;
    return true;
  }
}

async function scopesInUse(reading: Reading, definition: Definition): Promise<readonly ScopeInUse[]> {
  const { prefix, scope, zoneTransitions } = definition;
  if (scope === "global") return [];
  const earliestDay = daysFromCivil(localDate(reading.now, zoneTransitions)) - DAYS_BACK;
  const inUse: ScopeInUse[] = [];
  for await (const rows of reading.lastPages({ ...seriesRange(prefix), limit: ROWS_PER_SLICE }, COUNTERS_MAX)) {
    for (const { period, scopeKey } of rows.map(seriesOfRow)) {
      const isRecent = (daysOfPeriod(definition, period) ?? ALL_DAYS).last >= earliestDay;
      if (isRecent && scopeKey.startsWith(`${scope}=`)) inUse.push({ period, value: scopeKey.slice(scope.length + 1) });
    }
  }
  // A query may check thousands of sequences, each with less than a page of counters.
  await reading.pause();
  return inUse;
}
