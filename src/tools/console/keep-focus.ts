/**
 * Keeps the keyboard's place when the focused element is removed or disabled, as a button often is by its own action.
 * A browser would drop the focus to the page. Here it waits at the nearest ancestor that is left, and returns to an
 * element that is enabled again.
 */
export function keepFocus(): void {
  /** The element that last had the focus, followed by its ancestors. A removed element no longer knows them. */
  let path: readonly HTMLElement[] = [];
  /** The ancestor that holds the focus in its place. */
  let standIn: HTMLElement | undefined;

  addEventListener("focusin", (event) => {
    if (event.target === standIn) return;
    path = event.composedPath().filter((node) => node instanceof HTMLElement);
    standIn = undefined;
  });
  const restore = (): void => {
    const [last] = path;
    const { activeElement: active, body } = document;
    if (last === undefined || (active !== last && active !== standIn && active !== body)) return;
    if (isUsable(last)) {
      if (active === standIn) last.focus({ preventScroll: true });
      return;
    }
    const nearest = path.find(isUsable);
    standIn = nearest === body ? (document.querySelector("main") ?? undefined) : nearest;
    if (standIn !== undefined && standIn !== active) focusContainer(standIn);
  };
  new MutationObserver(restore).observe(document.body, {
    subtree: true,
    childList: true,
    attributeFilter: ["disabled"],
  });
}

function isUsable(element: HTMLElement): boolean {
  return element.isConnected && !element.matches(":disabled");
}

function focusContainer(element: HTMLElement): void {
  if (!element.hasAttribute("tabindex")) {
    element.tabIndex = -1;
    element.addEventListener("blur", () => element.removeAttribute("tabindex"), { once: true });
  }
  element.focus({ preventScroll: true });
}
