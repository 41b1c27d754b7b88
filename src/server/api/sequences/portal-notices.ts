import { portalOf, twinWarning } from "../../../sequence/public/advice.js";
import type { Definition } from "../../../sequence/public/definitions.js";
import { findPortalWarnings } from "../../../sequence/public/queries.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { mayRead } from "../endpoint/restricted-keys.js";
import type { Caller } from "../schema/caller.js";

/**
 * Warns of what the tax portal of each definition's profile would reject or merge. This is a local read, so make a
 * linearizable one first.
 * @param caller learns the name of another sequence only if it may read it
 * @returns a lookup of each definition's warnings by its prefix; "" if it has none
 */
export async function portalNotices(
  backend: Backend,
  definitions: readonly Definition[],
  caller: Caller,
  options?: ProposeOptions,
): Promise<(prefix: string) => string> {
  const notices = new Map<string, string>();
  if (!definitions.some(portalOf)) return () => "";
  const { answer } = await backend.query(findPortalWarnings, definitions, "local", options);
  for (const [index, definition] of definitions.entries()) {
    const { ofItself = [], twin } = answer[index] ?? {};
    const visible = twin && (mayRead(caller, twin.prefix) ? twin : { ...twin, prefix: "another sequence" });
    const warnings = visible === undefined ? ofItself : [...ofItself, twinWarning(definition, visible)];
    notices.set(definition.prefix, warnings.join("; "));
  }
  return (prefix) => notices.get(prefix) ?? "";
}
