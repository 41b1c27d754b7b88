import { equal } from "node:assert/strict";
import { SequenceMachine } from "../../../src/sequence/machine/sequence-machine.js";
import { DrawPause } from "../../../src/server/node/draw-pause.js";
import { ADMIN_KEY } from "./real-cluster.js";
import { fetch } from "./wait.js";

/** Ends the pause after a restore without importing anything, so that only the safety distance protects the numbers. */
export async function endPause(origin: string, key = ADMIN_KEY): Promise<void> {
  const headers = { "x-api-key": key, "content-type": "application/json" };
  const body = JSON.stringify({ reason: "no list to import" });
  const response = await fetch(`${origin}/api/v1/cluster/end-skipping`, { method: "POST", headers, body });
  equal(response.status, 200, await response.text());
}

/**
 * Lets this process's nodes draw while the cluster is paused, as earlier releases do. Their logs have such draws, so
 * apply must still decide them correctly.
 * @returns a function that brings the pause back
 */
export function liftPause(): () => void {
  const [{ isPaused }, { letsPass }] = [SequenceMachine.prototype, DrawPause.prototype];
  SequenceMachine.prototype.isPaused = () => false;
  DrawPause.prototype.letsPass = () => true;
  return () => {
    SequenceMachine.prototype.isPaused = isPaused;
    DrawPause.prototype.letsPass = letsPass;
  };
}
