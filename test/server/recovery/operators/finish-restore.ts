import { isPaused } from "../../../../src/sequence/bounds/bounds.js";
import type { Command } from "../../../../src/sequence/command.js";
import type { Random } from "../../../simulation/engine/random.js";
import { END_PAUSE, resume, resumeComplete } from "../resuming.js";
import { lineOf, type Series } from "./blocks.js";
import { changeFormat, counterOf, define, draw, formatOf, resetTo, SERIES } from "./callers.js";
import type { Cluster } from "./cluster.js";
import { type History, importRow, isImportable, type Lost, lostDocuments } from "./lost-documents.js";
import { Violation } from "./oracle.js";

// The operator only resumes a sequence when a client needs it. So the next restore often finds one still paused.

/** Resumes the sequence if it is paused. @throws Violation if complete lists leave a gap */
export async function finishRestore(company: History, cluster: Cluster, prefix: string, random: Random): Promise<void> {
  if (!isPaused(cluster.tables, prefix)) return;
  // Drills and copies get no lists.
  if (!cluster.settings.counts || random.chance(0.15)) return endPause(company, cluster);
  const all = SERIES.filter((series) => series.prefix === prefix);
  for (const series of all) await define(cluster, series);
  const lost = lostDocuments(company, cluster).filter(({ series }) => series.prefix === prefix);
  const list = lost.filter((one) => isImportable(company, cluster, one));
  const rows = list.slice(0, random.pick([0, random.integer(0, list.length), list.length, list.length]));
  for (const row of rows) await importRow(company, cluster, row);
  if (rows.length < list.length) company.count("a list lacked its last rows");
  if (rows.length === lost.length && random.chance(0.6)) return finishComplete(company, cluster, all);
  if (random.chance(0.7)) await redoFormat(company, cluster, lost, random);
  await run(company, cluster, resume(prefix), `resumes ${prefix}`);
}

async function run(company: History, cluster: Cluster, command: Command, line: string): Promise<void> {
  const result = await cluster.run(command, () => ({}));
  if (result.kind === "refused") throw new Violation(`${command.kind} is rejected: ${result.detail}`);
  company.did(cluster, line);
}

/** What `folio end-skipping` does. */
async function endPause(company: History, cluster: Cluster): Promise<void> {
  const { tables } = cluster;
  for (const prefix of new Set(SERIES.map((series) => series.prefix))) {
    const waits = tables.sequence(prefix) !== undefined && isPaused(tables, prefix);
    if (waits) await run(company, cluster, resume(prefix), `resumes ${prefix}`);
  }
  await run(company, cluster, END_PAUSE, "ends the pause");
}

/** Sets the format of one of the lost draws again, and sometimes restarts its counter. */
async function redoFormat(company: History, cluster: Cluster, lost: readonly Lost[], random: Random): Promise<void> {
  const templateOf = ({ prefix }: Series) => cluster.tables.sequence(prefix)?.definition.template ?? "";
  const others = lost.filter(({ series, texts }) => formatOf(texts) !== formatOf([templateOf(series)]));
  if (others.length === 0) return;
  const { series, texts } = random.pick(others);
  company.count("a format was redone during the pause");
  company.did(cluster, await changeFormat(cluster, series, formatOf(texts)));
  if (random.chance(0.5)) company.did(cluster, await resetTo(cluster, series, 0));
}

async function finishComplete(company: History, cluster: Cluster, all: readonly Series[]): Promise<void> {
  const prefix = all[0]?.prefix ?? "";
  await run(company, cluster, resumeComplete(prefix), `resumes ${prefix} as complete`);
  company.count("a sequence resumed as complete");
  for (const series of all) {
    const highest = Math.max(0, ...company.oracle.draws.map(({ draw }) => (draw?.series === series ? draw.last : 0)));
    // A reset, or a drill's numbers in the archive, may have moved the counter.
    if (highest === 0 || counterOf(cluster, series) !== highest || hasChanged(cluster, series)) continue;
    const { last, line } = await draw(cluster, series, 1);
    company.did(cluster, line);
    if (last !== highest + 1) throw new Violation(`a complete list leaves a gap: ${last} follows ${highest}`);
  }
}

function hasChanged({ disks }: Cluster, series: Series): boolean {
  return lineOf(disks.tip).some(({ change }) => change?.series.includes(series));
}
