import { rate } from "../drivers/load.js";
import { html, htmlPage, type Plot, plotElement } from "../lib/html.js";
import { machine } from "../lib/printing.js";
import { formatTables, type Results } from "./report.js";

type TitledPlot = Plot & { readonly title: string };

interface Point {
  readonly label: string;
  readonly x: number;
  readonly y: number;
}

function plot(words: Pick<TitledPlot, "title" | "x" | "y">, points: readonly Point[]): TitledPlot {
  const xs = [...new Set(points.map(({ x }) => x))].sort((one, other) => one - other);
  const labels = [...new Set(points.map(({ label }) => label))];
  const at = (label: string, x: number): number | null => {
    const y = points.find((point) => point.label === label && point.x === x)?.y;
    return y === undefined || !Number.isFinite(y) ? null : y;
  };
  const lines = labels.map((label) => ({ label, ys: xs.map((x) => at(label, x)) }));
  // Everything here spans powers of ten.
  return { ...words, xs, lines, height: 340, logarithmic: "both" };
}

/** The plots that have data. */
export function buildPlots({ compared, steady, warm, spread }: Results): TitledPlot[] {
  const load = compared.map((row) => ({ label: row.system, x: row.inFlight, row }));
  const latency = (cluster: string, arrivals: Results["steady"]) =>
    plot(
      { title: `Latency of calls at random times, on a ${cluster} cluster`, x: "calls a second", y: "ms" },
      arrivals.flatMap(({ system, ratePerSecond: x, latencyMs }) =>
        (["p50", "p99", "p999"] as const).map((name) => ({ label: `${system} ${name}`, x, y: latencyMs[name] })),
      ),
    );
  const cost = spread.map((row) => ({ label: "Folio gRPC", x: row.sequences, y: row.processorUsPerNumber }));
  const plots = [
    plot(
      { title: "Numbers a second", x: "requests in flight", y: "numbers/s" },
      load.map(({ row, ...point }) => ({ ...point, y: rate(row.outcome) })),
    ),
    plot(
      { title: "Processor time for a number, all nodes together", x: "requests in flight", y: "µs" },
      load.map(({ row, ...point }) => ({ ...point, y: row.processorUsPerNumber })),
    ),
    latency("new", steady),
    latency("warm", warm),
    plot({ title: "Processor time for a number, drawn at random", x: "sequences", y: "µs" }, cost),
  ];
  return plots.filter(({ xs }) => xs.length > 0);
}

/** The tables and plots of a run, in one file. */
export function pageOf(results: Results): string {
  const { node, processors, model } = machine();
  const time = new Date().toISOString().slice(0, 16).replace("T", " ");
  const body = html`<p>${time} UTC, Node.js ${node}, ${processors} × ${model}. The load and every server that the benchmark started share this machine.</p>
${formatTables(results).map((text) => html`<pre>${text}</pre>`)}
${buildPlots(results).map(({ title, ...lines }) => html`<h2>${title}</h2>${plotElement(lines)}`)}`;
  return htmlPage("Folio measured", body);
}
