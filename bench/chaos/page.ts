import { type Html, html, htmlPage, type Plot, plotElement } from "../lib/html.js";
import type { machine } from "../lib/printing.js";
import { headline } from "./checks.js";
import type { Plant, Violation } from "./history.js";
import { PAUSE_CHART_STYLE, pauseChart } from "./pause-chart.js";
import { BUCKET_MS, type FaultSummary, remarks, type SystemReport, targetName, underVerdict } from "./report.js";
import { describeFault } from "./run.js";
import { FAULT_KINDS, FAULTS } from "./schedule.js";
import { ATTEMPT_MS, DEADLINE_MS } from "./system.js";
import { describeCall, describeResult, describeViolation, faultOfCall } from "./violation-text.js";
import { describeLink, type LinkShape } from "./wire.js";

/** Everything that the page shows. `--json` writes it as it is. */
export interface ChaosReport {
  readonly at: string;
  /** Repeats the run with the same schedule. */
  readonly command: string;
  /** Folio's version, with the commit if this is a git checkout. */
  readonly version: string;
  readonly machine: ReturnType<typeof machine>;
  readonly clients: number;
  /** The rate that was asked for. Each system has the one that it reached. */
  readonly rate: number;
  /** The nodes' settings, as NAME=VALUE. */
  readonly settings: readonly string[];
  readonly link: LinkShape;
  readonly planted: Plant | undefined;
  readonly checks: readonly string[];
  readonly bucketMs: number;
  readonly systems: readonly SystemReport[];
}

const STYLE = `
.verdict { border-left: 6px solid var(--tone); background: color-mix(in srgb, var(--tone) 10%, transparent); padding: .6rem 1rem; margin: 1rem 0; }
.verdict h2 { margin: 0; color: var(--tone); } .verdict p { margin: .2rem 0; }
.correct { --tone: var(--good); } .wrong { --tone: var(--bad); } .interrupted { --tone: var(--faint); }
.verdict { overflow-wrap: anywhere; } .verdict ul { margin: .4rem 0 0; padding-left: 1.2rem; font-size: 14px; }
.stall { position: absolute; top: 3.8rem; bottom: 0; background: var(--hatching); }
.stall, .swatch { --hatching: repeating-linear-gradient(45deg, var(--rule) 0 2px, transparent 2px 5px); }
.key { display: inline-block; width: 1rem; height: 4px; margin-right: .4rem; vertical-align: middle; background: var(--line); }
.swatch { display: inline-block; width: 1rem; height: .8rem; margin-right: .4rem; vertical-align: middle; background: var(--fill); }
.legend span { display: inline-block; margin-right: 1.5rem; }
.timeline { position: relative; min-width: 46rem; padding-top: 3.8rem; }
.timeline h3 { margin: .3rem 0 0 var(--axis); font-size: .85rem; position: relative; }
.bands { position: absolute; inset: 0 var(--edge) 0 var(--axis); }
.band { position: absolute; top: 0; bottom: 0; background: var(--band); font-size: 11px; line-height: 1.25; padding-top: .2rem; white-space: nowrap; text-indent: 3px; }
.band.on-leader { background: var(--band-strong); } .band b, .band span { display: block; width: var(--room); overflow: hidden; text-overflow: ellipsis; } .band:nth-child(even) { padding-top: 2rem; }
.passed { color: var(--good); } .failed { color: var(--bad); } .undecided, .left-out { color: var(--faint); }
.lane { position: relative; height: 1.2rem; margin: 0 var(--edge) 0 var(--axis); }
.lane div { position: absolute; height: 100%; min-width: 2px; overflow: hidden; background: var(--line); color: var(--page); font-size: 11px; line-height: 1.2rem; text-align: center; }
.lane.faults { height: 3px; margin-bottom: 2px; --line: var(--faint); }
.overlap { position: relative; width: 12rem; height: .6rem; } .overlap div { position: absolute; height: 100%; min-width: 2px; background: var(--bad); }
.mark { position: absolute; top: 0; bottom: 0; border-left: 2px solid var(--bad); }
tbody { border-top: 1px solid var(--rule); } td.zero { color: var(--faint); }
`;

function whole(value: number): string {
  return value.toLocaleString("en-US").replaceAll(",", "\u202f");
}

/** The CSS that places a stretch of time on an axis that runs from 0 to `length`. */
function span(from: number, to: number, length: number): string {
  const percent = (value: number) => (100 * Math.min(Math.max(value, 0), length)) / length;
  return `left:${percent(from).toFixed(2)}%;width:${(percent(to) - percent(from)).toFixed(2)}%`;
}

function systemName(name: string, position: number): Html {
  return html`<i class="key" style="--line:var(--line-${position})"></i>${name}`;
}

function violationSection(violation: Violation, faults: SystemReport["faults"]): Html {
  const { rule, calls } = violation;
  const start = Math.min(...calls.map(({ start_us }) => start_us));
  const length = Math.max(...calls.map(({ end_us }) => end_us)) - start;
  const rows = calls.map(
    (
      call,
    ) => html`<tr><th>${describeCall(call)}</th><th>${call.document || call.sequence}</th><td>${call.node ?? call.resent_to ?? ""}</td><td>${call.protocol}</td>
<td>${(call.start_us / 1e6).toFixed(6)}</td><td>${(call.end_us / 1e6).toFixed(6)}</td><td><b>${describeResult(call)}</b></td><td>${faultOfCall(faults, call)}</td>
<td><div class="overlap"><div style="${span(call.start_us - start, call.end_us - start, length)}"></div></div></td></tr>`,
  );
  const table = html`<div class="scroll"><table><tr><th>call</th><th>document or sequence</th><td>node</td><td>over</td><td>start, s</td><td>end, s</td><td>result</td><td>fault</td><td></td></tr>${rows}</table></div>`;
  return html`<p>Failed check <b>${rule}</b>: ${describeViolation(violation, faults)}.</p>${calls.length > 0 ? table : ""}`;
}

function verdictSection(report: SystemReport, processors: number): Html {
  const { system, verdict, checked, faults } = report;
  const through = faults.length === 0 ? "" : `, through ${faults.length} ${faults.length === 1 ? "fault" : "faults"}`;
  const findings = underVerdict(report, processors, {
    warning: (text) => html`<p><b>${text}</b></p>`,
    violation: (violation) => violationSection(violation, faults),
  });
  return html`<section class="verdict ${verdict}"><h2>${system}: ${headline(report)}</h2>
${findings}
<p>${whole(checked.calls)} calls with ${whole(checked.numbers)} numbers and ${whole(checked.reads)} reads${through}.</p>
<ul>${remarks(report).map((remark) => html`<li>${remark}</li>`)}</ul></section>`;
}

/** Explains the lines, and those bands and marks that the timeline has. */
function legend(systems: readonly SystemReport[]): Html {
  const { faults = [], stalls = [] } = systems[0] ?? {};
  const hasMarks = systems.some(({ violations }) => violations.some(({ calls }) => calls.length > 0));
  const swatches = [
    [faults.some(({ hitsLeader }) => hitsLeader), "--band-strong", "a fault that hits the leader"],
    [faults.some(({ hitsLeader }) => !hitsLeader), "--band", "a fault that spares the leader"],
    [stalls.length > 0, "--hatching", "the benchmark itself stalled"],
    [hasMarks, "--bad", "a call in a failed check"],
  ] as const;
  const entries = [
    ...systems.map(({ system }, position) => systemName(system, position)),
    ...swatches.flatMap(([isShown, fill, text]) =>
      isShown ? html`<i class="swatch" style="--fill:var(${fill})"></i>${text}` : [],
    ),
  ];
  return html`<p class="legend">${entries.map((entry) => html`<span>${entry}</span> `)}</p>`;
}

function timelineSection(systems: readonly SystemReport[]): Html {
  const lengthMs = Math.max(BUCKET_MS, ...systems.map(({ durationMs }) => durationMs));
  const xs = Array.from(
    { length: Math.floor(lengthMs / BUCKET_MS) },
    (_, bucket) => ((bucket + 0.5) * BUCKET_MS) / 1000,
  );
  const plot = (title: string, series: keyof SystemReport["timeline"], shape: Pick<Plot, "height" | "logarithmic">) => {
    const lines = systems.map(({ system, timeline }) => ({
      label: system,
      ys: xs.map((_, at) => timeline[series][at] ?? null),
    }));
    return html`<h3>${title}</h3>${plotElement({ x: "s", y: "", xs, lines, timeline: lengthMs / 1000, ...shape })}`;
  };
  const faults = systems[0]?.faults ?? [];
  // Labels alternate between two rows, so each has room until the next but one. The result is a percentage of its band.
  const room = ({ fromMs, toMs }: (typeof faults)[number], position: number) =>
    Math.floor((100 * ((faults[position + 2]?.fromMs ?? lengthMs) - fromMs)) / Math.max(1, toMs - fromMs));
  const bands = faults.map(
    (fault, position) =>
      html`<div class="band ${fault.hitsLeader ? "on-leader" : ""}" style="${span(fault.fromMs, fault.toMs, lengthMs)};--room:${room(fault, position)}%" title="${describeFault(fault)}"><b>${fault.kind}</b><span>${targetName(fault)}</span></div>`,
  );
  const stalls = (systems[0]?.stalls ?? []).map(
    ({ fromMs, toMs }) => html`<div class="stall" style="${span(fromMs, toMs, lengthMs)}"></div>`,
  );
  const marks = systems
    .flatMap(({ violations }) => violations.flatMap(({ calls }) => calls))
    .map(({ start_us }) => html`<div class="mark" style="${span(start_us / 1000, start_us / 1000, lengthMs)}"></div>`);
  const lanes = systems.map(({ system, leaders, faults: own }, position) => {
    const strips = own.map((fault) => html`<div style="${span(fault.fromMs, fault.toMs, lengthMs)}"></div>`);
    const terms = leaders
      .filter(({ toMs }) => toMs > 0)
      .map(
        ({ node, term, fromMs, toMs }) =>
          html`<div style="${span(fromMs, toMs, lengthMs)}" title="node ${node} in term ${term}">${node}</div>`,
      );
    return html`<h3>Leading node of ${system}</h3><div class="lane faults">${strips}</div><div class="lane" style="--line:var(--line-${position})">${terms}</div>`;
  });
  return html`${legend(systems)}
<div class="scroll"><div class="timeline"><div class="bands">${bands}${stalls}${marks}</div>
${plot("Numbers per second", "numbersPerSecond", { height: 210, logarithmic: "none" })}
${plot("Median latency, ms", "medianLatencyMs", { height: 150, logarithmic: "y" })}
${plot("Longest latency, ms", "longestLatencyMs", { height: 150, logarithmic: "y" })}
${lanes}</div></div>`;
}

function faultCells(row: FaultSummary | undefined): Html {
  if (row === undefined) return html`<td colspan="9" class="zero">did not run</td>`;
  const { count, medianPauseMs, longestPauseMs, withRetries, withoutRetries } = row;
  if (medianPauseMs === null || longestPauseMs === null) {
    const bound =
      row.medianPauseAtMostMs === null ? "" : `; the median pause was at most ${whole(row.medianPauseAtMostMs)} ms`;
    return html`<td>${count}</td><td>${whole(row.medianDurationMs)}</td><td colspan="7" class="zero">not measured${bound}</td>`;
  }
  const values = [
    count,
    row.medianDurationMs,
    row.elections,
    medianPauseMs,
    longestPauseMs,
    withRetries.failed,
    withRetries.unknown,
    withoutRetries.failed,
    withoutRetries.unknown,
  ];
  return html`${values.map((value) => html`<td class="${value === 0 ? "zero" : ""}">${whole(value)}</td>`)}`;
}

function faultTable(systems: readonly SystemReport[]): Html {
  const groups = (systems[0]?.byKind ?? []).map((group) => {
    const rows = systems.map(({ system, byKind }, position) => {
      const name = position === 0 ? html`<b>${group.kind}</b>, ${targetName(group)}` : "";
      const row = byKind.find(({ kind, hitsLeader }) => kind === group.kind && hitsLeader === group.hitsLeader);
      return html`<tr><th>${name}</th><th>${systemName(system, position)}</th>${faultCells(row)}</tr>`;
    });
    return html`<tbody>${rows}</tbody>`;
  });
  return html`<div class="scroll"><table><thead>
<tr><th></th><th></th><td colspan="3"></td><td colspan="2">pause, ms</td><td colspan="2">calls with retries</td><td colspan="2">calls without</td></tr>
<tr><th>fault</th><th>system</th><td>times</td><td>lasted, ms</td><td>elections</td><td>median</td><td>longest</td><td>failed</td><td>unknown</td><td>failed</td><td>unknown</td></tr>
</thead>${groups}</table></div>`;
}

function costSection(systems: readonly SystemReport[]): Html {
  const kinds = FAULT_KINDS.filter((kind) => systems[0]?.faults.some((fault) => fault.kind === kind));
  if (kinds.length === 0) return html``;
  return html`<h2>What each fault cost</h2>
<p>A pause is the longest time in which no caller got a new number, from a fault's start until the next fault. An outage that outlasts the next fault's start counts only for the first.
A failed call was not executed, and an unknown one may have been. Callers without retries keep calling a node that is down, so their errors grow with its restart time.</p>
${faultTable(systems)}
<ul>${kinds.map((kind) => html`<li><b>${kind}</b>: ${FAULTS[kind]}</li>`)}</ul>`;
}

function checkList({ system, checks }: SystemReport): Html {
  const items = checks.map(
    ({ kind, text, result, reason }) =>
      html`<li><b class="${result.replace(" ", "-")}">${result}</b> (${kind}): ${text}${reason === undefined ? "" : html` <i>Reason: ${reason}.</i>`}</li>`,
  );
  return html`<h3>${system}</h3><ul>${items}</ul>`;
}

export function chaosPage(report: ChaosReport): string {
  const { systems, machine, planted } = report;
  const verdictOf = (system: SystemReport) => verdictSection(system, machine.processors);
  const body = html`
${planted === undefined ? "" : html`<p><b>One response was falsified on purpose</b> (<code>--plant ${planted}</code>), to show that the checks notice.</p>`}
${systems.filter(({ verdict }, position) => position === 0 || verdict === "wrong").map(verdictOf)}
${pauseChart(systems)}
<h2>The run over time</h2>
<p>Calls start at a fixed rate of ${whole(report.rate)} a second, so these plots don't show a system's capacity. A peak after a fault is the calls that had to wait.</p>
${timelineSection(systems)}
${costSection(systems)}
<h2>What was checked</h2>
${systems.map(checkList)}
${systems
  .slice(1)
  .filter(({ verdict }) => verdict !== "wrong")
  .map(verdictOf)}
<h2>How it ran</h2>
<pre>${report.command}</pre>
<p>${report.clients} callers were asked to start ${whole(report.rate)} calls a second without waiting for each other: draws with a document, batches, resent documents and reads at followers.
Unless those calls were left out, they also reserved, confirmed, released and voided numbers, singly and in lists.
They waited ${ATTEMPT_MS / 1000} s for a node, and those with retries tried other nodes for up to ${DEADLINE_MS / 1000} s.
The limit for a pause was ${whole(systems[0]?.pauseMaxMs ?? 0)} ms.
Each band lasts until Folio's nodes served again, and the grey strips above the leaders show each system's own times. A latency is plotted at the time when its call started.</p>
<ul>${systems.map(({ system, description, load }) => html`<li><b>${system}</b>: ${description} Load average: ${load.toFixed(1)}.</li>`)}</ul>
<p>Folio ${report.version}, ${report.at.slice(0, 16).replace("T", " ")} UTC, Node.js ${machine.node}, ${machine.processors} × ${machine.model}.
${systems.length > 1 ? "The systems ran one after the other, each sharing this machine with its callers." : ""}${Object.keys(report.link).length === 0 ? "" : ` Their nodes were connected by ${describeLink(report.link)}.`}</p>`;
  return htmlPage("Folio under faults", body, STYLE + PAUSE_CHART_STYLE);
}
