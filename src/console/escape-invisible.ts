import { options } from "preact";
import { escapeInvisible } from "../lib/escape-invisible.js";

/** All rendered text passes through here, so that direction marks in user input can't reorder the page. */
export function escapeInvisibleText(): void {
  const before = options.vnode;
  options.vnode = (vnode) => {
    // A text node has no type, and keeps its text in `props`.
    const text: unknown = vnode.props;
    if (typeof text === "string") vnode.props = escapeInvisible(text) as unknown as typeof vnode.props;
    before?.(vnode);
  };
}
