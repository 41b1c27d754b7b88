import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import type { Command } from "../../../src/sequence/command.js";
import type { CommandResult, NumberRange } from "../../../src/sequence/result.js";
import { poolCounts } from "../../../src/sequence/slots/pool.js";
import { slotState } from "../../../src/sequence/slots/slots.js";
import { NaiveSlots } from "../../simulation/checkers/models/naive-slots.js";
import { configure, confirm, draw, release, reserve, takeOver, voided, World } from "../world.js";

const count = fc.constantFrom(1, 1, 1, 2, 3, 7);
const document = fc.constantFrom("", "", "", "SO-1", "SO-2", "SO-3");
const to = fc.constantFrom("confirmed" as const, "released" as const);
const place = fc.nat(30);

const step = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({ does: fc.constant("draw" as const), count, contiguous: fc.boolean(), document }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      does: fc.constant("reserve" as const),
      count,
      late: fc.constantFrom(false, false, true),
      limitMs: fc.constantFrom(1, 100, 1000),
    }),
  },
  { weight: 4, arbitrary: fc.record({ does: fc.constant("settle ticket" as const), to, ticket: place, document }) },
  {
    weight: 3,
    arbitrary: fc.record({ does: fc.constant("settle one" as const), to, ticket: place, one: fc.nat(6), document }),
  },
  {
    weight: 5,
    arbitrary: fc.record({
      does: fc.constant("settle" as const),
      to: fc.constantFrom("confirmed" as const, "released" as const, "released" as const, "void" as const),
      counter: fc.integer({ min: 1, max: 30 }),
    }),
  },
  { weight: 3, arbitrary: fc.record({ does: fc.constant("wait" as const), ms: fc.constantFrom(1, 100, 900) }) },
  { weight: 1, arbitrary: fc.record({ does: fc.constant("gap policy" as const), reuses: fc.boolean() }) },
  { weight: 2, arbitrary: fc.record({ does: fc.constant("skip" as const), by: fc.integer({ min: 1, max: 5 }) }) },
  { weight: 3, arbitrary: fc.record({ does: fc.constant("fill" as const), place, count, document }) },
  { weight: 1, arbitrary: fc.record({ does: fc.constant("restart" as const) }) },
);
type Step = typeof step extends fc.Arbitrary<infer One> ? One : never;

/** The product and the naive model, given the same commands. */
class Pair {
  readonly world = new World();
  readonly model = new NaiveSlots();
  readonly #tickets: { readonly id: string; readonly numbers: readonly number[] }[] = [];

  readonly #outcomes: Map<string, number>;

  constructor(outcomes: Map<string, number>) {
    this.#outcomes = outcomes;
    this.#setPolicy(true);
  }

  async take(one: Step): Promise<void> {
    const { world, model } = this;
    const id = `${world.index + 1}-0`;
    switch (one.does) {
      case "wait":
        world.time += one.ms;
        model.now += one.ms;
        return;
      case "restart":
        return world.restart();
      case "gap policy":
        return this.#setPolicy(one.reuses);
      case "skip":
        if (model.current === 0) return;
        model.current += one.by;
        world.reset("P", model.current);
        return;
      case "fill":
        return this.#fill(id, one);
      case "draw": {
        const { count: wanted, contiguous, document: documentRef } = one;
        this.#same(draw("P", { count: wanted, contiguous, documentRef }), model.draw(id, one));
        return;
      }
      case "reserve": {
        const numbers = model.reserve(id, one);
        this.#same(reserve("P", one.limitMs, { count: one.count, late: one.late }), numbers);
        this.#tickets.push({ id, numbers: numbers ?? [] });
        return;
      }
      case "settle":
        this.#same(this.#settling(one), model.settle(one.counter, one.to));
        return;
      default:
        this.#settleTicket(id, one);
    }
  }

  #fill(id: string, one: Step & { readonly does: "fill" }): void {
    const { model, world } = this;
    const all = Array.from({ length: model.current }, (_, at) => at + 1);
    const skipped = all.filter((counter) => model.standing(counter) === "skipped");
    const first = skipped[one.place % skipped.length];
    if (first === undefined) return;
    const numbers = skipped
      .filter((counter) => counter >= first)
      .filter((counter, at) => at < one.count && counter === first + at);
    const expectedVersion = world.machine.tables.sequence("P")?.definition.version ?? 0;
    const command = takeOver("P", first, { count: numbers.length, documentRef: one.document, expectedVersion });
    this.#same(command, model.fill(id, numbers, one.document));
  }

  #settleTicket(id: string, one: Step & { readonly does: "settle ticket" | "settle one" }): void {
    const ticket = this.#tickets[one.ticket % Math.max(1, this.#tickets.length)];
    const reservation = ticket?.id ?? "99-0";
    const counter = one.does === "settle one" ? (ticket?.numbers[one.one] ?? 1 + one.one) : undefined;
    const documentRef = one.to === "confirmed" ? one.document : "";
    const named = { ticket: reservation, to: one.to, document: documentRef };
    const expected = this.model.settleTicket(id, counter === undefined ? named : { ...named, one: counter });
    const command =
      one.to === "confirmed"
        ? confirm({ prefix: "P", reservation, counter, documentRef })
        : release({ prefix: "P", reservation, counter });
    this.#same(command, expected);
  }

  #settling({ to: state, counter }: Step & { readonly does: "settle" }): Command {
    if (state === "void") return voided("P", counter);
    return state === "released" ? release({ prefix: "P", counter }) : confirm({ prefix: "P", counter });
  }

  #setPolicy(reuses: boolean): void {
    this.model.reuses = reuses;
    this.world.apply(configure("P", { gapPolicy: reuses ? "reuse" : "keep" }));
  }

  #same(command: Command, expected: readonly number[] | undefined): void {
    const result = this.world.apply(command);
    deepEqual(countersOf(result), expected);
    const outcome = `${command.kind}: ${result.kind === "refused" ? result.code : "done"}`;
    this.#outcomes.set(outcome, (this.#outcomes.get(outcome) ?? 0) + 1);
  }

  /** Every slot stands as the model says, and so do the counts. */
  compare(): void {
    const { world, model } = this;
    const series = world.machine.tables.series("P", "", "");
    if (series === undefined) return;
    const standings = { released: 0, reserved: 0 };
    for (let counter = 1; counter <= model.current + 1; counter++) {
      const standing = model.standing(counter);
      deepEqual(`${counter} ${slotState(world.machine.tables, series, counter, world.time)}`, `${counter} ${standing}`);
      if (standing === "released" || standing === "reserved") standings[standing]++;
    }
    deepEqual(poolCounts(world.machine.tables, series, world.time), standings);
  }
}

function countersOf(result: CommandResult): number[] | undefined {
  if (result.kind === "refused") return undefined;
  const ranges: readonly NumberRange[] = "ranges" in result ? result.ranges : [];
  return ranges.flatMap(({ first, last }) => Array.from({ length: last - first + 1 }, (_, at) => first + at));
}

t.test("numbers are drawn, reserved, confirmed, released and declared void as the naive model says", async (t) => {
  const outcomes = new Map<string, number>();
  const property = fc.asyncProperty(fc.array(step, { maxLength: 60, size: "max" }), async (history) => {
    const pair = new Pair(outcomes);
    for (const one of history) {
      await pair.take(one);
      pair.compare();
    }
  });
  // The counts below hold for this seed.
  await fc.assert(property, { numRuns: 320, seed: 20_261_219 });
  for (const kind of ["draw", "reserve", "confirm", "release", "void", "takeOver"]) {
    t.ok((outcomes.get(`${kind}: done`) ?? 0) > 100, `${kind}: ${outcomes.get(`${kind}: done`)} times`);
  }
  for (const kind of ["draw", "confirm", "release"]) {
    t.ok((outcomes.get(`${kind}: CONFLICT`) ?? 0) > 0, `${kind} refused: ${outcomes.get(`${kind}: CONFLICT`)} times`);
  }
});
