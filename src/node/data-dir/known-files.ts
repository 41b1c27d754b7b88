import { CLAIM, isStoreName } from "./identity.js";
import { MARKS } from "./markers.js";

/** The prefix of the folders in which a repair keeps old data. Nodes ignore them. */
export const SET_ASIDE = "set-aside-";

/**
 * Filters the names in a data directory to those that Folio created. Anything else, such as a volume's lost+found, may
 * be unreadable, and is never opened, moved or counted.
 */
export function ownNames(names: readonly string[]): readonly string[] {
  const files = [CLAIM, ...MARKS].flatMap((name) => [name, `${name}.partial`]);
  return names.filter((name) => isStoreName(name) || files.includes(name) || name.startsWith(SET_ASIDE));
}
