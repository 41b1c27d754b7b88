import { type Command, levelOf } from "../../../src/sequence/command.js";
import { levelFor, type Rule } from "../../../src/sequence/levels.js";
import { isPattern, tenantOf } from "../../../src/sequence/tenants.js";

/**
 * The lowest level at which a release proposed such a command. Tests that write old data must not go below it: no real
 * log has the command there. `levelOf` isn't enough, because it leaves out the fields that every serving cluster has.
 */
export function firstLevelOf(command: Command): number {
  const hasTenant = "prefix" in command && command.prefix.includes(":");
  const rules = [hasTenant && "tenants", ...fieldRules(command)] as const;
  return Math.max(levelOf(command), levelFor(rules.map((rule) => rule || undefined)));
}

function fieldRules(command: Command): readonly (Rule | false | undefined)[] {
  switch (command.kind) {
    case "changeKey":
      return [command.limits?.prefixes?.some((prefix) => isPattern(prefix) || tenantOf(prefix) !== "") && "tenants"];
    case "configure":
      return [
        command.resetCounters && "carriesResets",
        command.keepsDeleted && "keepsDeleted",
        command.onlyCopy && "copiesBeforeDraw",
      ];
    case "confirm":
    case "void":
      return [command.drawnSite !== undefined && "settlesByDrawnSite"];
    case "release":
      return [command.drawnSite !== undefined && "settlesByDrawnSite", Boolean(command.idempotencyKey) && "keyPerCall"];
    case "reserve":
      return [Boolean(command.idempotencyKey) && "keyPerCall"];
    case "explain":
      return [command.number && "explainsNumbers"];
    case "takeOver":
      return [command.sharedVersion !== undefined && "copiesBeforeDraw", command.ends && "notesListEnds"];
    case "reset":
      return [command.resetKey !== undefined && "resetKeys"];
    case "seedSettings":
      return [command.timeZone !== undefined && "chosenZones"];
    default:
      return [];
  }
}
