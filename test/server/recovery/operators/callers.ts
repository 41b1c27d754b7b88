import { isPaused } from "../../../../src/sequence/bounds/bounds.js";
import type { Command } from "../../../../src/sequence/command.js";
import type { DefinitionChange } from "../../../../src/sequence/definition/definition.js";
import { batch, configure, counters, fullNumbers, NOWHERE, reset } from "../../../sequence/world.js";
import type { Block, Change, Series } from "./blocks.js";
import type { Cluster } from "./cluster.js";

// The requests that applications and administrators send to a running cluster. Most functions return a line for the
// report that is printed if the run fails.

export const SERIES: readonly Series[] = [
  { prefix: "INV", site: "" },
  { prefix: "DN", site: "A" },
  { prefix: "DN", site: "B" },
];
export const FORMATS = 3;

function definitionOf({ prefix, site }: Series, format: number): DefinitionChange {
  const start = `${prefix}${"xyz"[format]}`;
  return site === "" ? { template: `${start}-{SEQ}` } : { template: `${start}-{SITE}-{SEQ}`, scope: "site" };
}

/** The format of a draw's texts, or of a template. */
export function formatOf([text = ""]: readonly string[]): number {
  return "xyz".indexOf(/[xyz]/.exec(text)?.[0] ?? "");
}

export async function define(cluster: Cluster, series: Series): Promise<void> {
  if (cluster.tables.sequence(series.prefix) !== undefined) return;
  await cluster.run(configure(series.prefix, definitionOf(series, 0)), () => ({}));
}

/** @returns the last counter, and the texts */
export async function draw(cluster: Cluster, series: Series, count: number, documentRef = "") {
  await define(cluster, series);
  if (isPaused(cluster.tables, series.prefix)) throw new Error(`no node would draw from the paused ${series.prefix}`);
  const command = batch(series.prefix, count, { documentRef, scope: { ...NOWHERE, site: series.site } });
  const drawn = await cluster.run(command, (result) => {
    if (result.kind !== "drawn") return {};
    const all = counters(result);
    return { draw: { series, texts: fullNumbers(result), first: all[0] ?? 0, last: all.at(-1) ?? 0 } };
  });
  if (drawn.kind !== "drawn") throw new Error(`a draw was rejected: ${JSON.stringify(drawn)}`);
  const texts = fullNumbers(drawn);
  return {
    last: counters(drawn).at(-1) ?? 0,
    texts,
    line: `draws ${texts[0]}${count > 1 ? ` to ${texts.at(-1)}` : ""}`,
  };
}

async function change(cluster: Cluster, command: Command, facts: Change): Promise<string> {
  const isRunning = "prefix" in command && !isPaused(cluster.tables, command.prefix);
  const result = await cluster.run(command, (done) => {
    const restarts = isRunning && done.kind === "reset" && done.isNewSeries === true;
    return done.kind === "refused" ? {} : { change: { ...facts, ...(restarts && { restartsUnpaused: true }) } };
  });
  return result.kind === "refused" ? ` (${result.code})` : "";
}

export async function changeFormat(cluster: Cluster, series: Series, format: number): Promise<string> {
  await define(cluster, series);
  const definition = definitionOf(series, format);
  if (cluster.tables.sequence(series.prefix)?.definition.template === definition.template) return "keeps its format";
  const all = SERIES.filter(({ prefix }) => prefix === series.prefix);
  return `sets ${definition.template}${await change(cluster, configure(series.prefix, definition), { series: all })}`;
}

export async function setClockBack(cluster: Cluster): Promise<string> {
  const { provenance } = reset("INV", 0);
  await cluster.run({ kind: "setClockBack", provenance, reason: "the clocks were wrong" }, () => ({
    setsClockBack: true,
  }));
  return "sets its clock back";
}

export function counterOf(cluster: Cluster, { prefix, site }: Series): number {
  return cluster.tables.series(prefix, "", site === "" ? "" : `site=${site}`)?.current ?? 0;
}

export async function resetTo(cluster: Cluster, series: Series, value: number, force = false): Promise<string> {
  await define(cluster, series);
  const command = reset(series.prefix, value, { force, scope: { ...NOWHERE, site: series.site } });
  const outcome = await change(cluster, command, { series: [series], ...(force && { forcedTo: value }) });
  return `resets ${series.prefix} ${series.site} to ${value}${force ? " --force" : ""}${outcome}`;
}

/**
 * Draws until each series has passed all the numbers in `old`. A counter that a restore left too low only causes a
 * duplicate once it reaches an old number, so the oracle wouldn't notice it otherwise.
 */
export async function meetOldNumbers(
  cluster: Cluster,
  old: readonly Block[],
  note: (line: string) => void,
): Promise<void> {
  const draws = old.flatMap((block) => block.draw ?? []).sort((a, b) => a.last - b.last);
  const meet = async (series: Series, format: number) => {
    let { last } = await draw(cluster, series, 1);
    for (const other of draws) {
      if (other.series !== series || formatOf(other.texts) !== format || other.last <= last) continue;
      // Reset the counter to just before the old draw. That is faster than drawing up to it, and adds no other repeats.
      if (other.first - 1 > last) await resetTo(cluster, series, other.first - 1);
      ({ last } = await draw(cluster, series, other.last - Math.max(last, other.first - 1)));
    }
  };
  for (const prefix of new Set(draws.map(({ series }) => series.prefix))) {
    const own = draws.filter(({ series }) => series.prefix === prefix);
    const all = [...new Set(own.map(({ series }) => series))];
    const current = formatOf([cluster.tables.sequence(prefix)?.definition.template ?? "x"]);
    for (const format of new Set([current, ...own.map(({ texts }) => formatOf(texts))])) {
      for (const series of all) {
        note(`  production ${await changeFormat(cluster, series, format)}`);
        // Start a new series as the manual describes (new format, reset to 0), to reach that format's old numbers.
        if (format !== current) note(`  production ${await resetTo(cluster, series, 0)}`);
        await meet(series, format);
      }
    }
  }
}
