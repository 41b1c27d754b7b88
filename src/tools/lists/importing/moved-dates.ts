import { folioCommand } from "../../../lib/shell-word.js";
import { localName } from "../../../sequence/public/names.js";
import { abridge } from "../spreadsheet/rows.js";
import type { Target } from "../target.js";
import type { ImportPlan } from "./plan.js";

// A timestamp's day depends on the time zone. UTC is only a default until a zone is chosen, so it mustn't decide the
// date of a document.

/** Why the list can't be written yet; undefined if no date moves, or the sequence's zone was chosen. */
export function zoneProblem({ config }: Target, { movedDateLines }: ImportPlan): string | undefined {
  if (movedDateLines.length === 0 || !config.has_default_zone) return undefined;
  // A tenant that lacks the sequence (version 0) gets the zone of the shared definition.
  const prefix = config.version === 0 ? localName(config.prefix) : config.prefix;
  const command = folioCommand("config set", [prefix], "--time-zone ZONE");
  return `${prefix} has no time zone, so dates would move to another day in UTC. Choose the zone of your books first, also if it is UTC: ${command}`;
}

export function movedDateNotes(target: Target, plan: ImportPlan): readonly string[] {
  const { movedDateLines: lines } = plan;
  if (lines.length === 0) return [];
  const [subject, place] = lines.length === 1 ? ["1 date becomes", "line"] : [`${lines.length} dates become`, "lines"];
  const problem = zoneProblem(target, plan);
  return [
    `${subject} another day in ${target.timeZone}, the sequence's time zone: ${place} ${abridge(lines)}`,
    ...(problem === undefined ? [] : [`Warning: this list can't be imported yet. ${problem}`]),
  ];
}
