import UPlot from "uplot";

/** In its own file beside the page's (`scripts/console.mjs`): the library is a quarter of the console, and one page uses it. */
export function emptyPlot(options: UPlot.Options, element: HTMLElement): UPlot {
  return new UPlot(options, [[], []], element);
}
