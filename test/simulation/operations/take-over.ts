import type { OperationStep } from "../engine/plan/plan.js";
import type { Random } from "../engine/random.js";
import { type CommandKind, NOWHERE } from "./operation-kind.js";
import { IMPORTED } from "./prefixes.js";

const DOCUMENTS = 8;

/** Numbers of an old system, and draws behind them. Planned apart (test/simulation/engine/plan/plan-import.ts); these are what nobody's list has. */
export const TAKE_OVER: CommandKind = {
  name: "takeOver",
  weight: 0,
  prefix: (random) => random.pick(IMPORTED),
  isKeyed: false,
  plan: planStray,
  command: ({ prefix, settings }, provenance) => {
    const { does, documentRef, behind } = settings;
    const asked = { prefix, provenance, count: Number(settings["count"]), scope: NOWHERE };
    if (does === "draw") {
      const draw = { ...asked, batch: true, contiguous: false, documentDate: "", documentRef: "", idempotencyKey: "" };
      return { kind: "draw", ...draw };
    }
    return {
      kind: "takeOver",
      ...asked,
      first: Number(settings["first"]),
      documentDate: "2019-05-04",
      isDateAssumed: false,
      documentRef: String(documentRef),
      reason: "simulated",
      expectedVersion: 1,
      ...(behind === undefined ? {} : { behind: Number(behind) }),
    };
  },
};

function planStray(random: Random): OperationStep["settings"] {
  return {
    does: "takeOver",
    first: random.integer(1, 300),
    count: random.integer(1, 20),
    documentRef: random.chance(0.3) ? `old-${random.integer(1, DOCUMENTS)}` : "",
    ...(random.chance(0.5) ? { behind: random.integer(1, 300) } : {}),
  };
}
