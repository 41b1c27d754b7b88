import UPlot from "uplot";
import "uplot/dist/uPlot.min.css";

// Added once, and not with each chart, because the node that serves it may be down by then.
document.head.append(Object.assign(document.createElement("link"), { rel: "stylesheet", href: "plot.css" }));

/** Bundled separately (`scripts/console.mjs`), because uPlot is a quarter of the console and only one page uses it. */
export function emptyPlot(options: UPlot.Options, element: HTMLElement): UPlot {
  return new UPlot(options, [[], []], element);
}
