import { useLayoutEffect, useRef } from "preact/hooks";

const EVENT = "folio-read-again";

/** Makes every part of the page read its data again. The old data stays on screen until the new has arrived. */
export function readAgain(): void {
  dispatchEvent(new Event(EVENT));
}

/** Reads everything again when the user comes back, since they may have changed it in another tab or program. */
export function readAgainOnReturn(): void {
  addEventListener("focus", readAgain);
  // A phone shows a tab again without giving it the focus.
  document.addEventListener("visibilitychange", () => document.hidden || readAgain());
}

/** Calls `read` for each `readAgain`. `useLoaded` does this by itself. */
export function useReadAgain(read: () => void): void {
  const latest = useRef(read);
  latest.current = read;
  useLayoutEffect(() => {
    const listener = () => latest.current();
    addEventListener(EVENT, listener);
    return () => removeEventListener(EVENT, listener);
  }, []);
}
