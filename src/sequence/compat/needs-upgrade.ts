import { type Configure, commandNeeds } from "../command.js";
import { isSameValue, SETTING_NAMES } from "../definition/definition.js";
import { type Rules, supports } from "../levels.js";
import type { ConfigureDryRun } from "../query-types/dry-runs.js";

/**
 * Whether the real request would fail because the cluster's level is too low. The dry run can't show that: a node
 * rejects such a command before proposing it, whereas apply ignores the new settings or gives another error.
 */
export function needsUpgrade(command: Configure, { before }: ConfigureDryRun, rules: Rules): boolean {
  if (commandNeeds(command).every((rule) => supports(rules, rule))) return false;
  // A command that changes nothing needs no upgrade. For example, setting `profile: france` needs a newer level. But
  // `profile` was free text at older levels, so the sequence may already have that value.
  const { change } = command;
  return before === undefined || SETTING_NAMES.some((name) => !isSameValue(change[name] ?? before[name], before[name]));
}
