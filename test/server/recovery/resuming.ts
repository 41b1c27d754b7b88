import type { Command } from "../../../src/sequence/command.js";
import { NOBODY } from "../../sequence/world.js";

// The commands that end a restore's pause.

/** The sequence's counters skip the safety distance at their next draw. */
export function resume(prefix: string): Command {
  return { kind: "resumeSequence", provenance: NOBODY, prefix, isComplete: false, reason: "the lists agree" };
}

export function resumeComplete(prefix: string): Command {
  return { kind: "resumeSequence", provenance: NOBODY, prefix, isComplete: true, reason: "the lists are complete" };
}

/** Follows the last sequence's resumption. */
export const END_PAUSE: Command = { kind: "endSkipping", provenance: NOBODY, reason: "all have resumed" };
