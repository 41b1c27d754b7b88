import { type CommandKind, NOWHERE } from "./operation-kind.js";
import { FORCED } from "./prefixes.js";

/**
 * A forced reset to 0, which starts a new epoch. Forward resets are planned once per series (engine/plan/plan-run.ts).
 */
export const RESET: CommandKind = {
  name: "reset",
  weight: 2,
  prefix: () => FORCED,
  isKeyed: false,
  plan: () => ({ newValue: 0, force: true }),
  command: ({ prefix, settings }, provenance) => ({
    kind: "reset",
    provenance,
    prefix,
    newValue: Number(settings["newValue"]),
    reason: "simulated",
    force: settings["force"] === true,
    scope: NOWHERE,
    period: "",
  }),
};
