import type { Command } from "../../../../src/sequence/command.js";
import type { DefinitionChange } from "../../../../src/sequence/definition/definition.js";
import { batch, configure, counters, fullNumbers, NOWHERE, reset } from "../../../sequence/world.js";
import type { Block, Change, Series } from "./blocks.js";
import type { Node } from "./node.js";

// What applications and administrators ask of a node that serves. Each function returns a line for the history.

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

async function define(node: Node, series: Series): Promise<void> {
  if (node.tables.sequence(series.prefix) !== undefined) return;
  await node.run(configure(series.prefix, definitionOf(series, 0)), () => ({}));
}

/** @returns the last counter, and the texts */
export async function draw(node: Node, series: Series, count: number) {
  await define(node, series);
  const command = batch(series.prefix, count, { scope: { ...NOWHERE, site: series.site } });
  const drawn = await node.run(command, (result) => {
    if (result.kind !== "drawn") return {};
    const all = counters(result);
    return { draw: { series, texts: fullNumbers(result), first: all[0] ?? 0, last: all.at(-1) ?? 0 } };
  });
  if (drawn.kind !== "drawn") throw new Error(`a draw was rejected: ${JSON.stringify(drawn)}`);
  const texts = fullNumbers(drawn);
  return { last: counters(drawn).at(-1) ?? 0, line: `draws ${texts[0]}${count > 1 ? ` to ${texts.at(-1)}` : ""}` };
}

async function change(node: Node, command: Command, facts: Change): Promise<string> {
  const result = await node.run(command, ({ kind }) => (kind === "refused" ? {} : { change: facts }));
  return result.kind === "refused" ? ` (${result.code})` : "";
}

export async function changeFormat(node: Node, series: Series, format: number): Promise<string> {
  await define(node, series);
  const definition = definitionOf(series, format);
  if (node.tables.sequence(series.prefix)?.definition.template === definition.template) return "keeps its format";
  const all = SERIES.filter(({ prefix }) => prefix === series.prefix);
  return `sets ${definition.template}${await change(node, configure(series.prefix, definition), { series: all })}`;
}

export function counterOf(node: Node, { prefix, site }: Series): number {
  return node.tables.series(prefix, "", site === "" ? "" : `site=${site}`)?.current ?? 0;
}

export async function resetTo(node: Node, series: Series, value: number, force = false): Promise<string> {
  await define(node, series);
  const command = reset(series.prefix, value, { force, scope: { ...NOWHERE, site: series.site } });
  const outcome = await change(node, command, { series: [series], ...(force && { forcedTo: value }) });
  return `resets ${series.prefix} ${series.site} to ${value}${force ? " --force" : ""}${outcome}`;
}

/** A counter that is too low only repeats a number once it gets there, so this draws up to each earlier draw. */
export async function meetOldNumbers(node: Node, old: readonly Block[], note: (line: string) => void): Promise<void> {
  const draws = old.flatMap((block) => block.draw ?? []).sort((a, b) => a.last - b.last);
  const formatOf = (texts: readonly string[]) => "xyz".indexOf(/[xyz]/.exec(texts[0] ?? "")?.[0] ?? "");
  const meet = async (series: Series, format: number) => {
    let { last } = await draw(node, series, 1);
    for (const other of draws) {
      if (other.series !== series || formatOf(other.texts) !== format || other.last <= last) continue;
      // Skipping is quicker than drawing, and keeps the counts of repeats meaningful.
      if (other.first - 1 > last) await resetTo(node, series, other.first - 1);
      ({ last } = await draw(node, series, other.last - Math.max(last, other.first - 1)));
    }
  };
  for (const prefix of new Set(draws.map(({ series }) => series.prefix))) {
    const own = draws.filter(({ series }) => series.prefix === prefix);
    const all = [...new Set(own.map(({ series }) => series))];
    const current = formatOf([node.tables.sequence(prefix)?.definition.template ?? "x"]);
    for (const format of new Set([current, ...own.map(({ texts }) => formatOf(texts))])) {
      for (const series of all) {
        note(`  production ${await changeFormat(node, series, format)}`);
        // The manual's new series is the quickest way back to a format's old numbers.
        if (format !== current) note(`  production ${await resetTo(node, series, 0)}`);
        await meet(series, format);
      }
    }
  }
}
