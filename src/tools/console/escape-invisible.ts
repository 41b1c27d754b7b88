import { options } from "preact";
import { escapeInvisible } from "../../lib/escape-invisible.js";

/**
 * Installs a Preact hook that escapes invisible characters in all rendered text. Otherwise a right-to-left mark in a
 * user's input could reorder the text around it.
 */
export function escapeInvisibleText(): void {
  const before = options.vnode;
  options.vnode = (vnode) => {
    // A text node has no type, and keeps its text in `props`.
    const text: unknown = vnode.props;
    if (typeof text === "string") vnode.props = escapeInvisible(text) as unknown as typeof vnode.props;
    before?.(vnode);
  };
}
