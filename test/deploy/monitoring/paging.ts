import { readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Test } from "tap";
import { stringify } from "yaml";
import { parseSamples } from "../../../src/tools/doctor/diagnose.js";
import { fetch, until } from "../../cluster/harness/wait.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { MONITORING, promtool } from "./prometheus.js";

// Feeds scrapes of real nodes to the shipped alert rules. promtool simulates time, so a test of several minutes runs
// instantly. To "page" means to fire a critical alert.

const RULES = join(MONITORING, "alerts.yml");
/** Every word in the rules file: a simple way to get a superset of the metric names that the rules use. */
const WORDS = [...new Set(readFileSync(RULES, "utf8").match(/\w+/g))];
/** The chart's scrape interval. */
const INTERVAL_SECONDS = 15;

/** The value of each series at one moment. */
export type Scrape = ReadonlyMap<string, number>;

/** A scrape, and for how many seconds Prometheus sees it. */
export type Phase = readonly [Scrape, number];

/** Scrapes the nodes as Prometheus does: a node that doesn't respond yields only `up` = 0. */
export async function scrape(origins: readonly string[], cluster = ""): Promise<Scrape> {
  const series = new Map<string, number>();
  for (const origin of origins) {
    const response = await fetch(`${origin}/metrics`).catch(() => undefined);
    const text = response?.ok === true ? `${await response.text()}\nup 1` : "up 0";
    const target = { job: "folio", instance: new URL(origin).host, ...(cluster && { cluster }) };
    for (const name of WORDS) {
      for (const { labels, value } of parseSamples(text, name)) {
        const pairs = Object.entries({ ...labels, ...target }).map(([label, content]) => `${label}="${content}"`);
        series.set(`${name}{${pairs.join()}}`, value);
      }
    }
  }
  return series;
}

/**
 * Waits for a scrape in which every node that responds can draw. A replay repeats one scrape for minutes, so a scrape
 * taken during a brief election would look like a long outage.
 */
export async function scrapeSettled(origins: readonly string[], cluster = ""): Promise<Scrape> {
  let series: Scrape = new Map();
  await until(async () => {
    series = await scrape(origins, cluster);
    return [...series].every(([name, value]) => value === 1 || !/^(raft_node_ready|draws_possible)\{/.test(name));
  });
  return series;
}

/** Asserts that FolioDrawsStopped fires for exactly this cluster at the end. @param cluster its label, if it has one */
export function pages(t: Test, phases: readonly Phase[], what: string, cluster = ""): Promise<unknown> {
  const expr = 'count by (cluster) (ALERTS{alertname="FolioDrawsStopped",severity="critical",alertstate="firing"})';
  const expected = [{ labels: cluster === "" ? "{}" : `{cluster="${cluster}"}`, value: 1 }];
  return t.resolves(replay(t, phases, expr, expected), what);
}

/** Asserts that no critical alert fires at any time. */
export function pagesNobody(t: Test, phases: readonly Phase[], what: string): Promise<unknown> {
  return t.resolves(
    replay(t, phases, 'count_over_time(ALERTS{severity="critical",alertstate="firing"}[1d])', []),
    what,
  );
}

/** Asserts for which sequences an alert fires after a minute of this scrape. */
export function warnsOf(t: Test, seen: Scrape, alert: string, prefixes: readonly string[]): Promise<unknown> {
  const expr = `count by (prefix) (ALERTS{alertname="${alert}",alertstate="firing"})`;
  const expected = prefixes.map((prefix) => ({ labels: `{prefix="${prefix}"}`, value: 1 }));
  return t.resolves(replay(t, [[seen, 60]], expr, expected), `${alert} fires for [${prefixes.join(", ")}]`);
}

async function replay(t: Test, phases: readonly Phase[], expr: string, exp_samples: readonly object[]) {
  const steps = phases.flatMap(([seen, seconds]) => Array<Scrape>(seconds / INTERVAL_SECONDS).fill(seen));
  const input_series = [...new Set(phases.flatMap(([seen]) => [...seen.keys()]))].map((series) => ({
    series,
    values: steps.map((seen) => seen.get(series) ?? "stale").join(" "),
  }));
  const interval = `${INTERVAL_SECONDS}s`;
  const promql_expr_test = [{ expr, eval_time: `${(steps.length - 1) * INTERVAL_SECONDS}s`, exp_samples }];
  const file = join(temporaryFolder(t), "replay.yml");
  const tests = [{ interval, input_series, promql_expr_test }];
  await writeFile(file, stringify({ rule_files: [RULES], evaluation_interval: interval, tests }));
  return promtool("test", "rules", file);
}
