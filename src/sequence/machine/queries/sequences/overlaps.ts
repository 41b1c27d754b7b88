import type { Definition } from "../../../definition/definition.js";
import type { NumberFormat } from "../../../definition/definition-template.js";
import { formatPattern, isSameFormat, NumbersInUse, type SharedNumber } from "../../../definition/overlap-index.js";
import { type Cell, commonText, mayBegin } from "../../../definition/template/overlap.js";
import { issuedPatterns } from "../../../definition-checks/uniqueness.js";
import { tenantCopy } from "../../../definition-checks/validate.js";
import { ANY, localName, selects, tenantOf, withTenant } from "../../../tenants.js";
import type { Reading } from "../../reading.js";
import type { KnownNumbers } from "../../tables/overlap-cache.js";

/**
 * How much work is done between two pauses: a few milliseconds' worth. The unit is one comparison of a format's head,
 * the fixed text that its numbers start with. Comparing a whole pattern costs HEADS_PER_PATTERN units.
 */
const HEADS_PER_SLICE = 20_000;
const HEADS_PER_PATTERN = 100;
/** Sequences that start alike are compared in pairs, so the search for all overlaps needs a limit. */
const PAIRS_MAX = 1_000_000;

interface PlannedDefinitions {
  readonly definitions: readonly Definition[];
  /** Only compare them with the sequences that aren't in the list. */
  readonly isOutsideOnly?: true;
}

interface SharedNumbers {
  /** One per definition; undefined if it has no overlap or its format is unchanged. */
  readonly shared: readonly (SharedNumber | undefined)[];
  /** How many formats had been defined before the check. */
  readonly formatChanges: number;
}

/**
 * Whether another sequence could produce the same numbers. Each definition is compared with those in force and those
 * before it in the list.
 */
export function findSharedNumbers(reading: Reading, planned: PlannedDefinitions): Promise<SharedNumbers> {
  return new OverlapSearch(reading.detached()).check(planned);
}

interface Overlap {
  readonly prefixes: readonly [string, string];
  /** A text that both could produce. */
  readonly fullNumber: string;
}

interface Overlaps {
  readonly overlaps: readonly Overlap[];
  /** false: there may be more. */
  readonly isComplete: boolean;
}

/**
 * The pairs of sequences that could produce the same number, except those whose overlap a caller has accepted. With
 * `pattern`, only pairs with a sequence that it selects.
 */
export function listOverlaps(
  reading: Reading,
  { limit, pattern }: { limit: number; pattern?: string | undefined },
): Promise<Overlaps> {
  return new OverlapSearch(reading).unallowed(limit, pattern);
}
listOverlaps.isLong = () => true;

/** Finds texts that two sequences could both produce: in their formats now, or in any that they have issued numbers in. */
class OverlapSearch {
  readonly #reading: Reading;
  #work = 0;
  /** The sequences that `check` doesn't compare with. */
  #ignored: ReadonlySet<string> = new Set();

  constructor(reading: Reading) {
    this.#reading = reading;
  }

  /** Checks new definitions against the existing sequences, and each against those before it. */
  async check({ definitions, isOutsideOnly }: PlannedDefinitions): Promise<SharedNumbers> {
    const { tables, machine } = this.#reading;
    this.#ignored = new Set(definitions.flatMap(({ prefix }) => (isOutsideOnly ? prefix : [])));
    // Read first: apply compares the definition with every format after this count.
    const formatChanges = tables.formatChanges();
    const byTenant = new Map<string, { readonly known: KnownNumbers; readonly numbers: NumbersInUse }>();
    const shared: (SharedNumber | undefined)[] = [];
    // The definitions so far that have no tenant. Later ones are checked as if these were stored.
    const planned = new Map<string, Definition>();
    for (const definition of definitions) {
      const tenant = tenantOf(definition.prefix);
      const known = byTenant.get(tenant)?.known ?? machine.knownNumbers.of(tenant);
      const numbers = byTenant.get(tenant)?.numbers ?? new NumbersInUse(await known.read(this.#reading.pause));
      byTenant.set(tenant, { known, numbers });
      const before = numbers.formatOf(definition.prefix);
      const isNew = before === undefined || !isSameFormat(before, definition);
      let found = await numbers.sharedBy(definition, this.#reading.pause, (other) => !this.#ignored.has(other));
      if (isNew) found ??= await this.#issuedElsewhere(definition, known, numbers);
      if (isNew && tenant !== "") {
        const originals = byTenant.get("")?.numbers ?? (await machine.knownNumbers.read(this.#reading.pause));
        found ??= await this.#sharedWithFutureCopy(definition, numbers, originals, planned);
      }
      if (definition.perTenant && (isNew || tables.sequence(definition.prefix)?.definition.perTenant !== true)) {
        found ??= await this.#sharedWithTenant(definition);
        found ??= await this.#sharedWithPlannedTenant(definition, byTenant);
      }
      if (tenant === "") planned.set(definition.prefix, definition);
      shared.push(found);
      numbers.add(definition);
      // Comparing each definition with all others takes a while, so yield in between.
      if (definitions.length > 1) await this.#reading.pause();
    }
    return { shared, formatChanges };
  }

  /**
   * Compares a tenant's new format with the `perTenant` definitions that the tenant hasn't copied yet. Its first draw
   * will copy them without any check, so an overlap must be caught now.
   */
  async #sharedWithFutureCopy(
    format: NumberFormat,
    existing: NumbersInUse,
    originals: NumbersInUse,
    planned: ReadonlyMap<string, Definition>,
  ): Promise<SharedNumber | undefined> {
    const { tables } = this.#reading;
    const copyOf = (name: string) => withTenant(tenantOf(format.prefix), name);
    const isUncopied = (name: string) =>
      !this.#ignored.has(name) &&
      existing.formatOf(copyOf(name)) === undefined &&
      (planned.get(name) ?? tables.sequence(name)?.definition)?.perTenant === true;
    const found = await originals.sharedBy(
      { ...format, prefix: localName(format.prefix) },
      this.#reading.pause,
      isUncopied,
    );
    return found && { ...found, prefix: copyOf(found.prefix) };
  }

  /** The reverse: compares a `perTenant` format with the sequences of every tenant that has yet to copy it. */
  async #sharedWithTenant(format: NumberFormat): Promise<SharedNumber | undefined> {
    const known = this.#reading.machine.knownNumbers.of(ANY);
    const numbers = await known.read(this.#reading.pause);
    const ours = formatPattern(format);
    for (const prefix of numbers.prefixes()) {
      const heads = [numbers.headOf(prefix) ?? "", ...(known.formerHeads.get(prefix) ?? [])];
      const mayShare =
        !this.#ignored.has(prefix) &&
        !numbers.has(withTenant(tenantOf(prefix), format.prefix)) &&
        heads.some((head) => mayBegin(ours, head));
      const shared = mayShare ? firstShared(ours, this.#patterns(known, numbers, prefix), numbers) : undefined;
      if (shared !== undefined) return shared;
      if (this.#isSliceOver(mayShare ? HEADS_PER_PATTERN : heads.length)) await this.#reading.pause();
    }
    return undefined;
  }

  /** The same, for the tenants' sequences that this query has already checked. */
  async #sharedWithPlannedTenant(
    format: NumberFormat,
    byTenant: ReadonlyMap<string, { readonly numbers: NumbersInUse }>,
  ): Promise<SharedNumber | undefined> {
    for (const [tenant, { numbers }] of byTenant) {
      const prefix = withTenant(tenant, format.prefix);
      if (tenant === "" || numbers.formatOf(prefix) !== undefined) continue;
      const isCompared = (other: string) => numbers.has(other) && !this.#ignored.has(other);
      const shared = await numbers.sharedBy({ ...format, prefix }, this.#reading.pause, isCompared);
      if (shared !== undefined) return shared;
      if (this.#isSliceOver(HEADS_PER_PATTERN)) await this.#reading.pause();
    }
    return undefined;
  }

  /**
   * Compares a format with the numbers that other sequences have issued in earlier formats.
   * @param numbers holds the definitions that this query has already checked. Their stored formats are about to be
   *   replaced, so they count as earlier formats too.
   */
  async #issuedElsewhere(
    format: NumberFormat,
    known: KnownNumbers,
    numbers: NumbersInUse,
  ): Promise<SharedNumber | undefined> {
    const ours = formatPattern(format);
    const candidates = new Set(numbers.prefixes());
    for (const [prefix, heads] of known.formerHeads) {
      if (heads.some((head) => mayBegin(ours, head))) candidates.add(prefix);
      if (this.#isSliceOver(heads.length)) await this.#reading.pause();
    }
    candidates.delete(format.prefix);
    for (const prefix of candidates) {
      if (this.#ignored.has(prefix)) continue;
      const shared = firstShared(ours, this.#issuedPatterns(prefix), numbers);
      if (shared !== undefined) return shared;
      if (this.#isSliceOver(HEADS_PER_PATTERN)) await this.#reading.pause();
    }
    return undefined;
  }

  /** Lists the overlaps that no caller has allowed. */
  async unallowed(limit: number, pattern: string | undefined): Promise<Overlaps> {
    const { knownNumbers } = this.#reading.machine;
    if (pattern !== undefined) return this.#unallowed(knownNumbers.of(tenantOf(pattern)), limit, pattern);
    const first = await this.#unallowed(knownNumbers, limit);
    if (!first.isComplete) return first;
    const rest = await this.#unallowed(knownNumbers.of(ANY), limit - first.overlaps.length);
    return { ...rest, overlaps: [...first.overlaps, ...rest.overlaps] };
  }

  async #unallowed(known: KnownNumbers, limit: number, pattern?: string): Promise<Overlaps> {
    const numbers = await known.read(this.#reading.pause);
    const overlaps = new Map<string, Overlap>();
    let pairs = 0;
    for await (const [prefix, others] of this.#startingAlike(known, numbers)) {
      const ours = this.#patterns(known, numbers, prefix);
      for (const other of others) {
        if (this.#isSliceOver(HEADS_PER_PATTERN)) await this.#reading.pause();
        if (pattern !== undefined && !selects(pattern, prefix) && !selects(pattern, other)) continue;
        const prefixes = [prefix, other].sort() as [string, string];
        const fullNumber = firstCommonText(ours, this.#patterns(known, numbers, other));
        if (fullNumber !== undefined && !this.#isAllowed(prefixes))
          overlaps.set(prefixes.join(), { prefixes, fullNumber });
        if (overlaps.size > limit || ++pairs > PAIRS_MAX) {
          return { overlaps: [...overlaps.values()].slice(0, limit), isComplete: false };
        }
      }
    }
    return { overlaps: [...overlaps.values()], isComplete: true };
  }

  /** Two formats can only overlap if the head of one starts with that of the other. Yields each sequence with those others. */
  async *#startingAlike(known: KnownNumbers, numbers: NumbersInUse): AsyncGenerator<[string, readonly string[]]> {
    const byHead = new Map<string, string[]>();
    for (const prefix of numbers.prefixes()) {
      const former = known.formerHeads.get(prefix) ?? [];
      for (const text of new Set([numbers.headOf(prefix) ?? "", ...former])) {
        // Prepend the tenant, so that only sequences of the same tenant are paired.
        const head = `${tenantOf(prefix)}:${text}`;
        if (byHead.get(head)?.push(prefix) === undefined) byHead.set(head, [prefix]);
      }
      if (this.#isSliceOver(10)) await this.#reading.pause();
    }
    for (const [head, prefixes] of byHead) {
      const shorter = Array.from({ length: head.length }, (_, end) => byHead.get(head.slice(0, end)) ?? []).flat();
      for (const [offset, prefix] of prefixes.entries()) {
        const others = [...shorter, ...prefixes.slice(0, offset)].filter((other) => other !== prefix);
        if (others.length > 0) yield [prefix, others];
      }
      if (this.#isSliceOver(head.length + 1)) await this.#reading.pause();
    }
  }

  /**
   * Whether a caller has accepted the overlap of these two sequences (`allowsOverlap`). That covers all sequences that
   * existed at the time, even if their formats changed later, since each such change had its own check.
   */
  #isAllowed(prefixes: readonly string[]): boolean {
    const [a, b] = prefixes.map((prefix) => this.#reading.tables.sequence(prefix)?.ledger);
    // One of them was deleted during the search.
    if (a === undefined || b === undefined) return true;
    if (this.#areCopies(prefixes) && this.#isAllowed(prefixes.map(localName))) return true;
    return a.overlapAllowedIndex >= Math.max(1, b.createdIndex) || b.overlapAllowedIndex >= Math.max(1, a.createdIndex);
  }

  /** Whether a tenant's sequences have the formats of `perTenant` definitions, whose allowance then covers them. */
  #areCopies(prefixes: readonly string[]): boolean {
    return prefixes.every((prefix) => {
      const copy = tenantCopy(this.#reading.tables, prefix, 0);
      const ours = this.#reading.tables.sequence(prefix)?.definition;
      return copy !== undefined && ours !== undefined && isSameFormat(copy, ours);
    });
  }

  #patterns(known: KnownNumbers, numbers: NumbersInUse, prefix: string): Patterns {
    const format = numbers.formatOf(prefix);
    const issued = known.formerHeads.has(prefix) ? this.#issuedPatterns(prefix) : [];
    return format === undefined ? [] : [{ format, pattern: formatPattern(format) }, ...issued];
  }

  #issuedPatterns(prefix: string): Patterns {
    const { tables } = this.#reading;
    const ledger = tables.sequence(prefix)?.ledger;
    return ledger === undefined ? [] : issuedPatterns(ledger, (version) => tables.definitionVersion(prefix, version));
  }

  /** Adds to the work done since the last pause, and returns whether it is time for the next. */
  #isSliceOver(work: number): boolean {
    this.#work += work;
    if (this.#work < HEADS_PER_SLICE) return false;
    this.#work = 0;
    return true;
  }
}

type Patterns = readonly { readonly format: NumberFormat; readonly pattern: readonly Cell[] }[];

/** @param numbers has the formats in force */
function firstShared(ours: readonly Cell[], others: Patterns, numbers: NumbersInUse): SharedNumber | undefined {
  for (const { format, pattern } of others) {
    const fullNumber = commonText(ours, pattern);
    if (fullNumber === undefined) continue;
    const inForce = numbers.formatOf(format.prefix) ?? format;
    return { prefix: format.prefix, fullNumber, isEarlierFormat: !isSameFormat(format, inForce) };
  }
  return undefined;
}

function firstCommonText(left: Patterns, right: Patterns): string | undefined {
  return left.flatMap((a) => right.flatMap((b) => commonText(a.pattern, b.pattern) ?? []))[0];
}
