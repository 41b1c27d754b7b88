import { isDeepStrictEqual } from "node:util";
import type { Command } from "../../../../src/sequence/command.js";
import type { CommandResult } from "../../../../src/sequence/result.js";
import { isSlotted } from "../../operations/prefixes.js";
import type { Effect } from "../effect.js";
import { SteadyClock } from "../steady-clock.js";
import type { ReportViolation } from "../violation.js";
import { NaiveSlots } from "./naive-slots.js";

const SLOTS_LEVEL = 3;

/** Numbers are drawn, reserved, confirmed, released and declared void as the naive model of the domain's tests has it. */
export class SlotModel {
  readonly #report: ReportViolation;
  readonly #clock = new SteadyClock();
  readonly #models = new Map<string, NaiveSlots>();
  readonly #reservations = new Map<string, string[]>();

  constructor(report: ReportViolation) {
    this.#report = report;
  }

  /** Their ids, oldest first. */
  reservations(prefix: string): readonly string[] {
    return this.#reservations.get(prefix) ?? [];
  }

  applied(effect: Effect): void {
    const now = this.#clock.at(effect);
    const { command, result, attempt, level, place } = effect;
    if (!("prefix" in command) || !isSlotted(command.prefix)) return;
    const { prefix } = command;
    const model = this.#models.get(prefix) ?? new NaiveSlots();
    this.#models.set(prefix, model);
    model.now = now;
    if (result.kind === "configured") {
      model.reuses = result.definition.gapPolicy === "reuse";
      return;
    }
    if (command.kind !== "draw" && level < SLOTS_LEVEL) {
      const isRefused = result.kind === "refused" && result.code === "NOT_EXECUTED";
      if (!isRefused) this.#report("slots", `${attempt} was taken before every member knew its command`);
      return;
    }
    if (result.kind === "reserved") this.#reservations.set(prefix, [...this.reservations(prefix), place]);
    const expected = expectedOf(model, command, place);
    const numbers = numbersOf(result);
    if (isDeepStrictEqual(numbers, expected)) return;
    const said = result.kind === "refused" ? `, and was told: ${result.detail}` : "";
    this.#report("slots", `${attempt} (${command.kind}) on ${prefix} got ${numbers}, not ${expected}${said}`);
  }
}

/** undefined: refused. */
function expectedOf(model: NaiveSlots, command: Command, place: string): readonly number[] | undefined {
  switch (command.kind) {
    case "draw":
      return model.draw(place, { ...command, document: "" });
    case "reserve":
      return model.reserve(place, command);
    case "void":
      return model.settle(command.counter ?? 0, "void");
    case "confirm":
    case "release": {
      const { counter, reservation } = command;
      const to = command.kind === "confirm" ? "confirmed" : "released";
      if (reservation === "") return model.settle(counter ?? 0, to);
      const one = counter === undefined ? {} : { one: counter };
      return model.settleTicket(place, { ticket: reservation, to, document: "", ...one });
    }
    default:
      return [];
  }
}

/** undefined: refused. */
export function numbersOf(result: CommandResult): readonly number[] | undefined {
  if (result.kind === "refused") return undefined;
  const ranges = "ranges" in result ? result.ranges : [];
  return ranges.flatMap(({ first, last }) => Array.from({ length: last - first + 1 }, (_, at) => first + at));
}
