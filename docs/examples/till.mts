// A supply of numbers for a till that is sometimes offline. docs/recipes.md shows how to define the sequence TILL.
import { randomUUID } from "node:crypto";
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { FolioClient } from "folio-numbers";

export const folio = new FolioClient({ addresses: ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"] });

interface Stock {
  /** Stands for the next refill: if that is interrupted, the same numbers come again. */
  readonly refill: string;
  readonly numbers: readonly string[];
}

/** The numbers of one till, in a file on its disk. They repeat if two programs share the file, or if it is restored. */
export class TillNumbers {
  readonly #site: string;
  readonly #path: string;
  #stock: Stock;

  constructor(site: string, path: string) {
    this.#site = site;
    this.#path = path;
    this.#stock = existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : { refill: randomUUID(), numbers: [] };
    this.#save(this.#stock);
  }

  /** While the till is online, such as every morning. */
  async refill(count: number): Promise<void> {
    const { refill } = this.#stock;
    const documentRef = `${refill} ${count}`;
    const { fullNumbers } = await folio.nextBatch("TILL", count, { site: this.#site, documentRef });
    // Another refill that ran at the same time got the same numbers.
    if (this.#stock.refill !== refill) return;
    this.#save({ refill: randomUUID(), numbers: [...this.#stock.numbers, ...fullNumbers] });
  }

  /** Online or not. Saved before the receipt is printed: a crash may lose a number, but doesn't repeat it. */
  take(): string {
    const [number, ...numbers] = this.#stock.numbers;
    if (number === undefined) throw new Error(`till ${this.#site} has no numbers left: it must go online`);
    this.#save({ ...this.#stock, numbers });
    return number;
  }

  #save(stock: Stock): void {
    writeFileSync(`${this.#path}.new`, JSON.stringify(stock), { flush: true });
    renameSync(`${this.#path}.new`, this.#path);
    // Otherwise a power cut could bring the old file back. Windows has no such call for folders.
    if (process.platform !== "win32") {
      const folder = openSync(dirname(this.#path), "r");
      fsyncSync(folder);
      closeSync(folder);
    }
    this.#stock = stock;
  }
}
