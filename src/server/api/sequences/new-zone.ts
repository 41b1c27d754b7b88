import { isFullZoneName, ZONE_EXPECTED } from "../../../sequence/public/advice.js";
import { isAbsent, readDefinition } from "../../../sequence/public/queries.js";
import type { Configure } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import { invalidField, type Problem } from "../schema/problem.js";

/**
 * Why a change may not set its time zone; undefined if it may. An abbreviation only passes if the sequence has it
 * already, or would get it anyway from its shared definition or the cluster. So a definition can still be sent back.
 */
export async function newZoneProblem(
  backend: Backend,
  { prefix, change: { timeZone } }: Pick<Configure, "prefix" | "change">,
  field: string,
): Promise<Problem | undefined> {
  if (timeZone === undefined || isFullZoneName(timeZone)) return undefined;
  const { answer } = await backend.query(readDefinition, { prefix }, "linearizable");
  const definition = isAbsent(answer) ? answer.copy : answer.definition;
  const stored = definition?.timeZone ?? backend.cluster().timeZone;
  return stored.toUpperCase() === timeZone.toUpperCase() ? undefined : invalidField(field, ZONE_EXPECTED);
}
