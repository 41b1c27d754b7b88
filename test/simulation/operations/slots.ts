import type { Command, Provenance } from "../../../src/sequence/command.js";
import type { OperationStep } from "../engine/plan/plan.js";
import type { Random } from "../engine/random.js";
import { type CommandKind, NOWHERE } from "./operation-kind.js";
import { SLOTTED } from "./prefixes.js";

const COUNTERS = 60;
const NO_NUMBER = { period: "", scopeKey: "", fullNumber: "", messageId: "" } as const;

/** What becomes of numbers: drawn, reserved, confirmed, released and declared void. Planned apart (test/simulation/engine/plan/plan-run.ts). */
export const SLOTS: CommandKind = {
  name: "slots",
  weight: 0,
  prefix: (random) => random.pick(SLOTTED),
  isKeyed: false,
  plan: planSlots,
  command: slotCommand,
};

function planSlots(random: Random): OperationStep["settings"] {
  const does = random.pick(["draw", "draw", "reserve", "reserve", "reservation", "reservation", "number"]);
  return {
    does,
    count: random.pick([1, 1, 1, 2, 5]),
    contiguous: random.chance(0.2),
    late: random.chance(0.3),
    limitMs: random.pick([50, 500, 5000, 60_000]),
    to: random.pick(does === "number" ? ["confirmed", "released", "released", "void"] : ["confirmed", "released"]),
    /** Which one, counted from the newest. */
    reservation: random.integer(0, 6),
    counter: random.integer(1, COUNTERS),
    isOne: random.chance(0.3),
  };
}

/** @param reservations their ids, oldest first */
function slotCommand(
  { prefix, settings }: OperationStep,
  provenance: Provenance,
  reservations: readonly string[],
): Command {
  const { does, to } = settings;
  const [count, counter, limitMs] = [
    Number(settings["count"]),
    Number(settings["counter"]),
    Number(settings["limitMs"]),
  ];
  const asked = { prefix, provenance, count, scope: NOWHERE, documentDate: "" };
  if (does === "draw") {
    const contiguous = settings["contiguous"] === true;
    return { kind: "draw", ...asked, batch: true, contiguous, documentRef: "", idempotencyKey: "" };
  }
  if (does === "reserve") return { kind: "reserve", ...asked, limitMs, late: settings["late"] === true };
  const number = { prefix, provenance, ...NO_NUMBER };
  if (to === "void") return { kind: "void", ...number, counter, reason: "simulated" };
  const reservation = does === "number" ? "" : (reservations.at(-1 - Number(settings["reservation"])) ?? "1-0");
  const one = does === "number" || settings["isOne"] === true ? { counter } : {};
  if (to === "released") return { kind: "release", ...number, ...one, reservation, reason: "simulated" };
  return { kind: "confirm", ...number, ...one, reservation, documentRef: "" };
}
