import type { ChainHead } from "../../checkpoint-text.js";
import { auditRange } from "../codec/row-keys.js";
import type { Reading } from "../reading.js";
import { readExportPage } from "./export.js";
import { EarlierRecords } from "./hash-link.js";

export class EarlierHeads {
  /** Caches the hash of each prefix's records from before the chain. They never change, and take a while to read. */
  readonly #earlier = new Map<string, Promise<ChainHead>>();

  /** Counts and hashes a sequence's records from before the cluster had audit chains (level 3). */
  async of(reading: Reading, prefix: string): Promise<ChainHead> {
    const [first] = await reading.page({
      ...auditRange(prefix, { first: 0, last: reading.node.appliedIndex() }),
      limit: 1,
    });
    // Audit rows from before the chain are empty. If the first one isn't, there are no such records.
    if (first === undefined || first.value.length > 0) return headOf(prefix, new EarlierRecords());
    let head = this.#earlier.get(prefix);
    if (head === undefined) {
      head = readEarlier(reading.detached(), prefix);
      this.#earlier.set(prefix, head);
      head.catch(() => this.#earlier.delete(prefix));
    }
    return head;
  }
}

async function readEarlier(reading: Reading, prefix: string): Promise<ChainHead> {
  const earlier = new EarlierRecords();
  for (let after = 0, until = 0; ; ) {
    const page = await readExportPage(reading, { prefix, after, until });
    for (const line of page.lines) {
      // Records from before the chain have the number 0.
      if (!line.startsWith('{"record":0,')) return headOf(prefix, earlier);
      earlier.add(line);
    }
    if (page.next === undefined) return headOf(prefix, earlier);
    after = page.next;
    until = page.until;
  }
}

function headOf(prefix: string, earlier: EarlierRecords): ChainHead {
  return { prefix, record: earlier.records, link: earlier.link() };
}
