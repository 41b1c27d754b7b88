import { useRef } from "preact/hooks";
import { hasChanged, type Review } from "./report.js";

/**
 * Returns a function to call with the reports of each print or file. It says whether one differs from what the page
 * showed, or from its last copy: the page may have been read again since that copy was made.
 */
export function useCopies(): (shown: readonly Review[], current: readonly Review[]) => boolean {
  const copies = useRef(new Map<string, Review>()).current;
  const nameOf = ({ figures }: Review) => `${figures.prefix} ${figures.period}`;
  return (shown, current) => {
    const isNewer = current.some((now) => {
      const seen = shown.find((one) => nameOf(one) === nameOf(now));
      return seen === undefined || hasChanged(seen, now) || hasChanged(copies.get(nameOf(now)) ?? now, now);
    });
    for (const now of current) copies.set(nameOf(now), now);
    return isNewer;
  };
}
