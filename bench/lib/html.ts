import { readFileSync } from "node:fs";

/** Markup that is safe to insert as it is. */
export interface Html {
  readonly markup: string;
}

type Content = string | number | Html | readonly Content[];

const ENTITIES: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };

function render(content: Content): string {
  if (typeof content !== "object") return String(content).replace(/[&<>"]/g, (character) => ENTITIES[character] ?? "");
  return "markup" in content ? content.markup : content.map(render).join("");
}

/** A template that escapes every inserted text. */
export function html(parts: TemplateStringsArray, ...contents: readonly Content[]): Html {
  return { markup: parts.map((part, position) => part + render(contents[position] ?? "")).join("") };
}

export interface Plot {
  /** The labels of the axes. */
  readonly x: string;
  readonly y: string;
  readonly xs: readonly number[];
  readonly lines: readonly { readonly label: string; readonly ys: readonly (number | null)[] }[];
  readonly height: number;
  readonly logarithmic: "both" | "y" | "none";
  /** Makes it one of several stacked plots without a legend, whose x axes all run from 0 to this value. */
  readonly timeline?: number;
}

export function plotElement(plot: Plot): Html {
  return html`<div data-plot="${JSON.stringify(plot)}"></div>`;
}

/** The width of a plot's y axis and of its right margin, so that other elements can line up with the plot. */
const AXIS_PX = 56;
const EDGE_PX = 16;

const STYLE = `
:root { color-scheme: light dark; --axis: ${AXIS_PX}px; --edge: ${EDGE_PX}px; --page: #fff; --text: #1c2430; --faint: #667085; --rule: #1c24301f;
  --good: #15803d; --bad: #c81e1e; --band: #64748b1a; --band-strong: #eab3082b;
  --line-0: #1665d8; --line-1: #c2410c; --line-2: #0f8a78; --line-3: #7c3aed; --line-4: #be185d; --line-5: #667085; }
@media (prefers-color-scheme: dark) { :root { --page: #11161d; --text: #e3e8ef; --faint: #98a2b3; --rule: #e3e8ef24;
  --good: #4ade80; --bad: #ff7b72; --band: #94a3b81f; --band-strong: #eab3081f;
  --line-0: #6cb0ff; --line-1: #ff9457; --line-2: #3fd0b8; --line-3: #bd9bff; --line-4: #ff8ac2; --line-5: #98a2b3; } }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 68rem; margin: 1.5rem auto; padding: 0 1rem; color: var(--text); background: var(--page); }
h1 { font-size: 1.6rem; margin: 0; } h2 { margin-top: 2.5rem; font-size: 1.2rem; }
pre { font-size: 13px; line-height: 1.3; } pre, .scroll { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; font-size: 14px; font-variant-numeric: tabular-nums; } thead { color: var(--faint); }
th, td { padding: .15rem .6rem; white-space: nowrap; } th { text-align: left; font-weight: inherit; } td { text-align: right; }
.u-legend { text-align: left; width: auto; }
`;

/** Draws each plot, and again when the window's size or the colour scheme changes. */
const SCRIPT = `
const colour = (name) => () => getComputedStyle(document.documentElement).getPropertyValue("--" + name);
for (const place of document.querySelectorAll("[data-plot]")) {
  const { x, y, xs, lines, height, logarithmic, timeline } = JSON.parse(place.dataset.plot);
  const axis = { stroke: colour("faint"), grid: { stroke: colour("rule"), width: 1 }, ticks: { show: false } };
  const decades = (_, splits) => splits.map((value) => (Number.isInteger(Math.log10(value)) ? value : null));
  const plot = new uPlot({
    width: place.clientWidth, height, padding: [8, ${EDGE_PX}, 0, 0], legend: { show: !timeline }, cursor: { show: !timeline },
    scales: {
      x: { time: false, distr: logarithmic === "both" ? 3 : 1, ...(timeline && { range: [0, timeline] }) },
      y: logarithmic === "none" ? { range: (_, low, high) => [0, high || 1] } : { distr: 3 },
    },
    axes: timeline
      ? [{ ...axis, size: 24, grid: { show: false }, values: (_, splits) => splits.map((value) => value + " " + x) },
         { ...axis, size: ${AXIS_PX}, ...(logarithmic === "y" && { filter: decades, grid: { ...axis.grid, filter: decades } }) }]
      : [{ ...axis, label: x }, { ...axis, label: y, size: 70 }],
    series: [{ label: x }, ...lines.map(({ label }, index) => ({
      label, stroke: colour("line-" + (index % 6)), width: timeline && index > 0 ? 1.25 : 2, points: { show: !timeline, size: 7 } }))],
  }, [xs, ...lines.map(({ ys }) => ys)], place);
  addEventListener("resize", () => plot.setSize({ width: place.clientWidth, height }));
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => plot.redraw());
}
`;

function uplotFile(name: string): string {
  return readFileSync(new URL(`../../../node_modules/uplot/dist/${name}`, import.meta.url), "utf8");
}

/** A page that needs no other file. */
export function htmlPage(title: string, body: Html, style = ""): string {
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${render(title)}</title>
<style>${uplotFile("uPlot.min.css")}${STYLE}${style}</style>
<body>
<h1>${render(title)}</h1>
${body.markup}
<script>${uplotFile("uPlot.iife.min.js")}</script>
<script>${SCRIPT}</script>
</body>
</html>
`;
}
