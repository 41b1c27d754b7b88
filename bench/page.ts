import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { rate } from "./load.js";
import { machine, type Results, tablesOf } from "./report.js";

/** Lines over one axis, as the page's script draws them. */
interface Plot {
  readonly title: string;
  readonly x: string;
  readonly y: string;
  readonly xs: readonly number[];
  readonly lines: readonly { readonly label: string; readonly ys: readonly (number | null)[] }[];
}

interface Point {
  readonly label: string;
  readonly x: number;
  readonly y: number;
}

function plot(words: Pick<Plot, "title" | "x" | "y">, points: readonly Point[]): Plot {
  const xs = [...new Set(points.map(({ x }) => x))].sort((one, other) => one - other);
  const labels = [...new Set(points.map(({ label }) => label))];
  const at = (label: string, x: number): number | null => {
    const y = points.find((point) => point.label === label && point.x === x)?.y;
    return y === undefined || !Number.isFinite(y) ? null : y;
  };
  return { ...words, xs, lines: labels.map((label) => ({ label, ys: xs.map((x) => at(label, x)) })) };
}

/** Those that have anything to show. */
export function plotsOf({ compared, steady, spread }: Results): Plot[] {
  const load = compared.map((row) => ({ label: row.system, x: row.inFlight, row }));
  const latency = steady.flatMap(({ system, ratePerSecond: x, latencyMs }) =>
    (["p50", "p99", "p999"] as const).map((name) => ({ label: `${system} ${name}`, x, y: latencyMs[name] })),
  );
  const cost = spread.map((row) => ({ label: "Folio gRPC", x: row.sequences, y: row.processorUsPerNumber }));
  const plots = [
    plot(
      { title: "Numbers a second", x: "requests under way", y: "numbers/s" },
      load.map(({ row, ...point }) => ({ ...point, y: rate(row.outcome) })),
    ),
    plot(
      { title: "Processor time for a number, all nodes together", x: "requests under way", y: "µs" },
      load.map(({ row, ...point }) => ({ ...point, y: row.processorUsPerNumber })),
    ),
    plot({ title: "Latency at a fixed rate, waiting included", x: "calls a second", y: "ms" }, latency),
    plot({ title: "Processor time for a number, drawn at random", x: "sequences", y: "µs" }, cost),
  ];
  return plots.filter(({ xs }) => xs.length > 0);
}

const ENTITIES: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };

function escaped(text: string): string {
  return text.replace(/[&<>"]/g, (character) => ENTITIES[character] ?? "");
}

const STYLE = `
body { font: 16px/1.5 system-ui, sans-serif; max-width: 62rem; margin: 2rem auto; padding: 0 1rem; color: #1c2430; }
pre { overflow-x: auto; font-size: 13px; line-height: 1.3; } h2 { margin-top: 2.5rem; font-size: 1.2rem; }
.u-legend { text-align: left; }
`;

/** Draws each plot; both axes are logarithmic, since everything here spans powers of ten. */
const SCRIPT = `
const colours = ["#1665d8", "#c2410c", "#15803d", "#7c3aed", "#be185d", "#0e7490"];
for (const { title, x, y, xs, lines } of JSON.parse(document.getElementById("plots").textContent)) {
  const heading = document.body.appendChild(document.createElement("h2"));
  heading.textContent = title;
  const place = document.body.appendChild(document.createElement("div"));
  new uPlot({
    width: Math.min(960, document.body.clientWidth), height: 340,
    scales: { x: { time: false, distr: 3 }, y: { distr: 3 } },
    axes: [{ label: x }, { label: y, size: 70 }],
    series: [{ label: x }, ...lines.map(({ label }, index) => ({
      label, stroke: colours[index % colours.length], width: 2, points: { show: true, size: 7 } }))],
  }, [xs, ...lines.map(({ ys }) => ys)], place);
}
`;

function library(file: string): string {
  return readFileSync(fileURLToPath(new URL(`../../node_modules/uplot/dist/${file}`, import.meta.url)), "utf8");
}

/** The tables and plots of a run, in one file that needs nothing else. */
export function pageOf(results: Results): string {
  const { node, processors, model } = machine();
  const tables = tablesOf(results);
  // Inside a script only "<" could end the data.
  const data = JSON.stringify(plotsOf(results)).replaceAll("<", "\\u003c");
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Folio measured</title>
<style>${library("uPlot.min.css")}${STYLE}</style>
<body>
<h1>Folio measured</h1>
<p>${escaped(`${new Date().toISOString().slice(0, 16).replace("T", " ")} UTC, Node.js ${node}, ${processors} × ${model}. The load and every server that the benchmark started share this machine.`)}</p>
${tables.map((text) => `<pre>${escaped(text)}</pre>`).join("\n")}
<script type="application/json" id="plots">${data}</script>
<script>${library("uPlot.iife.min.js")}</script>
<script>${SCRIPT}</script>
</body>
</html>
`;
}
