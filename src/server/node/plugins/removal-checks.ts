import type { Administration } from "../../../lib/administration.js";
import type { OpenPlugin } from "./plugin.js";

/**
 * Lets the plugins reject an operator's removal of a member before it is proposed. Expiry, rejoining and LEAVE use the
 * peer protocol, and aren't checked.
 */
export function withRemovalChecks(administration: Administration, plugins: readonly OpenPlugin[]): Administration {
  return {
    backup: (consistency) => administration.backup(consistency),
    changeMembers: async (change, deadlineMs, by) => {
      if (change.kind === "remove" || change.kind === "retire") {
        for (const plugin of plugins) {
          const detail = await plugin.removalRefusal?.(change.id, deadlineMs);
          if (detail !== undefined) return { kind: "refused", detail, cause: "memberInUse" };
        }
      }
      return administration.changeMembers(change, deadlineMs, by);
    },
  };
}
