import type { CommandKind } from "./operation-kind.js";

/** Sets the cluster's time back after all clocks ran fast and were corrected (faults/all-clocks-leap.ts). */
export const SET_CLOCK_BACK: CommandKind = {
  name: "setClockBack",
  weight: 0,
  prefix: () => "",
  isKeyed: false,
  plan: () => ({}),
  command: (_step, provenance) => ({ kind: "setClockBack", provenance, reason: "simulated" }),
};
