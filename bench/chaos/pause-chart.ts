import { type Html, html } from "../lib/html.js";
import type { FaultSummary, SystemReport } from "./report.js";
import { FAULT_KINDS, type FaultKind } from "./schedule.js";

export const PAUSE_CHART_STYLE = `
.pauses { display: grid; grid-template-columns: fit-content(45%) 1fr; gap: .7rem 1.5rem; align-items: center; }
.pauses dd { margin: 0 10rem 0 0; font-size: 14px; white-space: nowrap; } .pauses small { color: var(--faint); }
.pauses i { display: inline-block; height: .9rem; min-width: 2px; margin-right: .5rem; vertical-align: middle; }
.pauses .bound i { opacity: .4; }
@media (max-width: 40rem) { .pauses { grid-template-columns: minmax(0, 1fr); gap: 0; } .pauses dt { margin-top: .7rem; } }
`;

/** Names a fault for a reader who doesn't know the benchmark's options. */
function inPlainWords({ kind, hitsLeader }: FaultSummary): string {
  const node = hitsLeader ? "The leader" : "A follower";
  const sentences: Record<FaultKind, string> = {
    kill: `${node} crashes`,
    pause: `${node} freezes`,
    term: `${node} is shut down cleanly`,
    "kill-all": "All nodes crash and restart",
    "power-cut": "All nodes lose power and restart",
    partition: `${node} is cut off from the others`,
    cut: `${node} has its connections reset`,
    "one-way": `${node} can only send, or only receive`,
    pair: `${node} loses its link to one node`,
    slow: `${node} has a slow network`,
    "slow-disk": `${node} has a slow disk`,
    clock: `${node} has a wrong clock`,
    lag: `${node} is cut off until it needs a snapshot`,
    overlap: `${node} is cut off, and another node crashes`,
    member: `${node} is removed, and joins again`,
    burst: "Many more callers draw at once",
  };
  return sentences[kind];
}

/** The median pause, or an upper bound if none was measured. */
function shownMs({ medianPauseMs, medianPauseAtMostMs }: FaultSummary): number | null {
  return medianPauseMs ?? medianPauseAtMostMs;
}

/** One bar for each kind of fault and each system, all on the same scale. */
export function pauseChart(systems: readonly SystemReport[]): Html {
  const faults = FAULT_KINDS.flatMap((kind) => systems[0]?.byKind.filter((fault) => fault.kind === kind) ?? []);
  if (faults.length === 0) return html``;
  const longestMs = Math.max(1, ...systems.flatMap(({ byKind }) => byKind.map((fault) => shownMs(fault) ?? 0)));
  const rows = faults.map((fault) => {
    const bars = systems.map(({ system, byKind }, position) => {
      const own = byKind.find(({ kind, hitsLeader }) => kind === fault.kind && hitsLeader === fault.hitsLeader);
      if (own === undefined) return html`<div>${system}: did not run</div>`;
      const pauseMs = shownMs(own);
      if (pauseMs === null) return html`<div>${system}: not measured</div>`;
      const style = `width:${((100 * pauseMs) / longestMs).toFixed(1)}%;background:var(--line-${position})`;
      const [kind, qualifier] = own.medianPauseMs === null ? ["bound", "at most "] : ["", ""];
      return html`<div class="${kind}"><i style="${style}"></i>${system} <b>${qualifier}${(pauseMs / 1000).toFixed(2)} s</b></div>`;
    });
    return html`<dt>${inPlainWords(fault)} <small>${fault.count} × ${fault.kind}</small></dt><dd>${bars}</dd>`;
  });
  const hasBound = systems.some(({ byKind }) => byKind.some((fault) => shownMs(fault) !== fault.medianPauseMs));
  const bounds = hasBound
    ? " A pale bar is an upper bound: the benchmark stalled, or an earlier outage hadn't ended."
    : "";
  return html`<section id="pauses"><h2>How long no caller got a number</h2>
<p>Shorter is better. If a fault ran several times, its bar shows the median.${bounds}</p>
<dl class="pauses">${rows}</dl></section>`;
}
