import { isPaused } from "../../../../src/sequence/bounds/bounds.js";
import { batch, fullNumbers, importing, NOWHERE } from "../../../sequence/world.js";
import type { Random } from "../../../simulation/engine/random.js";
import { type Block, contains, type Draw, lineOf, protects } from "./blocks.js";
import { draw, SERIES } from "./callers.js";
import type { Cluster } from "./cluster.js";
import { type Oracle, Violation } from "./oracle.js";

/** What these steps need of a company: what has happened so far, and a place to note what they do. */
export interface History {
  readonly oracle: Oracle;
  did(cluster: Cluster, line: string): void;
  count(what: string): void;
}

/** A document whose draw a restore lost, as the application's own records list it. */
export interface Lost extends Draw {
  readonly block: Block;
  readonly documentRef: string;
}

/**
 * Some clients retry their lost documents before the operator imports the application's list. All other documents must
 * get their numbers back.
 * @throws Violation
 */
export async function importLostDocuments(company: History, cluster: Cluster, random: Random): Promise<void> {
  for (const series of SERIES) {
    const list = lostDocuments(company, cluster).filter(
      (lost) =>
        lost.series === series && protects(cluster.disks.tip, lost.block) && isImportable(company, cluster, lost),
    );
    if (list.length === 0) continue;
    const early = new Map<Lost, readonly string[]>();
    for (const lost of list.filter(() => random.chance(0.4))) {
      const { texts, line } = await draw(cluster, series, lost.texts.length, lost.documentRef);
      company.did(cluster, `${line} for ${lost.documentRef}, which had ${lost.texts[0]}`);
      company.count("a client retried before the import");
      early.set(lost, texts);
    }
    for (const lost of list) await importRow(company, cluster, lost, early.get(lost)?.[0]);
    for (const lost of list) {
      const { documentRef, texts } = lost;
      const command = batch(series.prefix, texts.length, { documentRef, scope: { ...NOWHERE, site: series.site } });
      const result = await cluster.run(command, () => ({}));
      const [found, wanted] = [result.kind === "drawn" ? fullNumbers(result) : [], early.get(lost) ?? texts];
      if (found.join() !== wanted.join())
        throw new Violation(`${documentRef} gets ${found[0]} instead of ${wanted[0]}`);
    }
  }
}

/** @param drawnNumber the new number that the document got if its client retried before the import */
export async function importRow(company: History, cluster: Cluster, lost: Lost, drawnNumber?: string) {
  const { series, first, texts, documentRef } = lost;
  const expectedVersion = cluster.tables.sequence(series.prefix)?.definition.version ?? 0;
  const fields = { count: texts.length, documentRef, scope: { ...NOWHERE, site: series.site }, expectedVersion };
  const facts = isPaused(cluster.tables, series.prefix) ? { imported: lost.block } : {};
  const result = await cluster.run(importing(series.prefix, first, fields), () => facts);
  if (result.kind !== "takenOver") {
    throw new Violation(`the import of ${texts[0]} is rejected: ${Object(result).detail}`);
  }
  if (result.drawnNumber !== drawnNumber) {
    throw new Violation(`the import names ${result.drawnNumber} for ${documentRef}, instead of ${drawnNumber}`);
  }
  company.did(cluster, `imports ${texts[0]} for ${documentRef}`);
}

/** Production's draws that the cluster lacks, by ascending counter. */
export function lostDocuments({ oracle: { draws } }: History, { disks: { tip } }: Cluster): Lost[] {
  const imported = new Set(lineOf(tip).map((block) => block.imported));
  const lost = draws.flatMap((block, index) =>
    block.draw && !contains(tip, block) && !imported.has(block)
      ? [{ ...block.draw, block, documentRef: `order-${index}` }]
      : [],
  );
  return lost.sort((a, b) => a.first - b.first);
}

/** Folio may rightly reject a row if its series was reset or changed its format, or if its counter was drawn twice. */
export function isImportable({ oracle: { draws } }: History, { disks: { tip }, tables }: Cluster, lost: Lost): boolean {
  const { block, series, first, last } = lost;
  return (
    tables.sequence(series.prefix) !== undefined &&
    ![...lineOf(block), ...lineOf(tip)].some(({ change }) => change?.series.includes(series)) &&
    [...draws, ...lineOf(tip)].every(
      (other) => other === block || other.draw?.series !== series || other.draw.last < first || other.draw.first > last,
    )
  );
}
