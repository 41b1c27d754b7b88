import { deepStrictEqual as deepEqual, ok } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { ExportCheck } from "../../../src/admin/verify/export.js";
import type { Command } from "../../../src/sequence/command.js";
import type { CommandResult, NumberRange } from "../../../src/sequence/result.js";
import type { GapPlace } from "../../../src/sequence/slot-query.js";
import { batch, configure, fullNumbers, reset, takeOver, voided, World } from "../world.js";

const counter = fc.integer({ min: 1, max: 40 });
const count = fc.constantFrom(1, 1, 2, 3, 9);
const command = fc.oneof(
  { weight: 5, arbitrary: fc.tuple(counter, count).map(([first, count]) => takeOver("A", first, { count })) },
  count.map((size) => batch("A", size)),
  fc.tuple(counter, fc.boolean()).map(([to, mayBeIssued]) => reset("A", to, { mayBeIssued })),
  counter.map((one) => voided("A", one)),
);

function countersIn({ first, last }: NumberRange): number[] {
  return Array.from({ length: last - first + 1 }, (_, place) => first + place);
}

/** What the callers were answered. Every read has to agree with it. */
class Answers {
  readonly owners = new Map<number, string>();
  readonly voids = new Set<number>();
  current = 0;
  fills = 0;

  note(given: Command, result: CommandResult): void {
    if (given.kind === "takeOver") {
      const listed = countersIn({ first: given.first, last: given.first + given.count - 1 });
      const unknown = listed.filter((one) => !this.owners.has(one));
      if (result.kind === "takenOver") deepEqual(result.repeated ? [] : result.ranges.flatMap(countersIn), unknown);
      else
        ok(
          listed.some((one) => this.owners.has(one) || one > this.current),
          "skipped numbers are never refused",
        );
    }
    if (result.kind === "reset") this.current = result.newValue;
    if (given.kind === "void" && this.owners.has(given.counter ?? 0)) this.voids.add(given.counter ?? 0);
    if (result.kind === "drawn" || (result.kind === "takenOver" && !result.repeated)) {
      for (const one of result.ranges.flatMap(countersIn)) this.#issue(one, result.messageId);
    }
  }

  #issue(one: number, owner: string): void {
    ok(!this.owners.has(one), `${one} is issued once`);
    this.owners.set(one, owner);
    if (one <= this.current) this.fills++;
    else this.current = one;
  }
}

async function compareGaps(world: World, { owners, voids, current }: Answers): Promise<void> {
  const listed: string[] = [];
  let after: GapPlace | undefined;
  do {
    const page = await world.query({ kind: "gaps", prefix: "A", after, limit: 2, states: ["skipped", "void"] });
    ok(page.kind === "gaps" && page.gaps.every(({ changes }) => changes.length > 0), "every gap has a reason");
    listed.push(...page.gaps.flatMap((gap) => countersIn(gap).map((one) => `${one} ${gap.state}`)));
    after = page.next;
  } while (after !== undefined);
  const gaps = countersIn({ first: 1, last: current }).filter((one) => voids.has(one) || !owners.has(one));
  deepEqual(
    listed,
    gaps.map((one) => `${one} ${voids.has(one) ? "void" : "skipped"}`),
  );
}

async function compareNumbers(world: World, { owners, voids, current }: Answers): Promise<void> {
  for (const one of countersIn({ first: 1, last: current })) {
    const found = await world.query({ kind: "number", prefix: "A", fullNumber: `A-${one}` });
    deepEqual(found.kind === "number" && found.numbers.map(({ draw }) => draw.messageId).join(), owners.get(one) ?? "");
  }
  deepEqual(world.machine.tables.sequence("A")?.ledger.issued, owners.size);
  const validation = await world.query({ kind: "validation", prefix: "A", after: undefined, limit: 1 });
  ok(validation.kind === "validation");
  for (const { problems, states } of validation.series) {
    deepEqual([problems, states.issued, states.skipped], [[], owners.size - voids.size, current - owners.size]);
  }
}

/** The whole export verifies, and so does each part that begins with a later entry. */
async function compareExports(world: World, { owners }: Answers): Promise<void> {
  const page = await world.query({ kind: "export", prefix: "A", after: 0, until: 0 });
  ok(page.kind === "export" && page.next === undefined);
  const records = page.lines.map((line) => JSON.parse(line) as { count?: number; kind: string; link?: string });
  const issues = records.filter(({ kind }) => kind === "drawn" || kind === "takenOver");
  deepEqual(
    issues.reduce((sum, { count = 0 }) => sum + count, 0),
    owners.size,
  );
  for (const from of records.keys()) {
    if (from > 0 && records[from - 1]?.link === undefined) continue;
    const check = new ExportCheck([], from > 0);
    for (const line of page.lines.slice(from)) check.read(line);
    const { faults, accounts } = check.end();
    deepEqual([faults, accounts.flatMap(({ missing }) => missing)], [[], []]);
  }
}

t.test("gaps, lookups, ledgers and exports stay right in any order of imports, draws and resets", async (t) => {
  let fills = 0;
  const entries = fc.array(fc.array(command, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 10 });
  const property = fc.asyncProperty(entries, async (history) => {
    const [world, answers] = [new World(), new Answers()];
    world.configured("A", { template: "{PREFIX}-{SEQ}" });
    for (const commands of history) {
      const { results } = world.entry(commands);
      for (const [place, given] of commands.entries()) answers.note(given, results[place] as CommandResult);
      if (world.index % 4 === 0) await world.restart();
    }
    for (const compare of [compareGaps, compareNumbers, compareExports]) await compare(world, answers);
    fills += answers.fills;
  });
  await fc.assert(property, { numRuns: 80, seed: 6 });
  t.ok(fills > 200, `${fills} numbers were filled`);
});

t.test("no import repeats a full number, however the definition changes", async (t) => {
  const change = fc.record({
    resetRule: fc.constantFrom("never", "yearly", "monthly"),
    step: fc.constantFrom(1, 1, 3),
  });
  const commands = fc.oneof(
    { weight: 5, arbitrary: command },
    change.map((one) => configure("A", one)),
  );
  let fills = 0;
  const property = fc.property(fc.array(commands, { maxLength: 30, size: "max" }), (history) => {
    const world = new World();
    world.configured("A", { template: "{PREFIX}{YYYY}{MM}-{SEQ}" });
    const issued = history.flatMap((given) => {
      const expectedVersion = world.machine.tables.sequence("A")?.definition.version ?? 0;
      const result = world.apply(given.kind === "takeOver" ? { ...given, expectedVersion } : given);
      if (result.kind === "drawn") return fullNumbers(result);
      if (result.kind !== "takenOver" || result.repeated) return [];
      if (result.filled) fills++;
      return fullNumbers({ ...result, kind: "drawn", replayed: false });
    });
    deepEqual(issued, [...new Set(issued)]);
  });
  fc.assert(property, { numRuns: 80, seed: 6 });
  t.ok(fills > 50, `${fills} imports filled numbers`);
});
