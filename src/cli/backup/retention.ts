import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";

/** Sorted, they are in the order of their times. */
const NAME = /^folio-\d{8}T\d{6}Z(\.stale)?\.backup$/;
const STALE = ".stale.backup";

/** A folder of backups that are named by when they were begun. */
export class BackupSeries {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** @param time ms since the epoch */
  pathsAt(time: number): { readonly good: string; readonly stale: string } {
    const [seconds = ""] = new Date(time).toISOString().replace(/[-:]/g, "").split(".");
    const stem = join(this.#folder, `folio-${seconds}Z`);
    return { good: `${stem}.backup`, stale: stem + STALE };
  }

  /** Removes backups older than the newest `count` good ones. Other files stay. @returns their names */
  async keepNewest(count: number): Promise<readonly string[]> {
    const names = (await readdir(this.#folder)).filter((name) => NAME.test(name)).sort();
    const oldestKept = names.filter((name) => !name.endsWith(STALE)).at(-count) ?? "";
    const old = names.filter((name) => name < oldestKept);
    for (const name of old) await rm(join(this.#folder, name), { force: true });
    return old;
  }
}
