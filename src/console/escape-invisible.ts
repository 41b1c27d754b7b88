import { options } from "preact";
import { visibleText } from "../lib/escape-invisible.js";

/** All rendered text passes through here, so that direction marks in user input can't reorder the page. */
export function showHiddenCharacters(): void {
  const before = options.vnode;
  options.vnode = (vnode) => {
    // What is between the tags has no type, and its text in the place of properties.
    const text: unknown = vnode.props;
    if (typeof text === "string") vnode.props = visibleText(text) as unknown as typeof vnode.props;
    before?.(vnode);
  };
}
