import UPlot from "uplot";
import "uplot/dist/uPlot.min.css";

/** Bundled separately (`scripts/console.mjs`), because uPlot is a quarter of the console and only one page uses it. */
export function emptyPlot(options: UPlot.Options, element: HTMLElement): UPlot {
  return new UPlot(options, [[], []], element);
}
