import { CLAIM, isStoreName } from "./identity.js";
import { MARKS } from "./markers.js";

/** What a repair sets aside goes into a folder of such a name: nothing of it is looked at again, and nothing is lost. */
export const SET_ASIDE = "set-aside-";

/**
 * Of the names in a data directory, those that a node or a command has made. What else is there, such as lost+found at the
 * root of a volume, is not looked into, which may be forbidden, nor moved, nor counted.
 */
export function ownNames(names: readonly string[]): readonly string[] {
  const files = [CLAIM, ...MARKS].flatMap((name) => [name, `${name}.partial`]);
  return names.filter((name) => isStoreName(name) || files.includes(name) || name.startsWith(SET_ASIDE));
}
