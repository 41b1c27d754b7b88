import { isJournalKey, linksOfBlock } from "../../raft/offline.js";
import { type SignedCheckpoint, signingKeysOf } from "./checkpoint.js";

export interface JournalReport {
  readonly entries: number;
  readonly last: number | undefined;
  /** The newest entry that a checkpoint proves. */
  readonly provenTo: number | undefined;
  /** The keys of the checkpoints that the entries were compared with. */
  readonly signingKeys: readonly string[];
  /** One sentence for each fault. */
  readonly faults: readonly string[];
}

/** Limits the list of faults for a journal that was changed throughout. */
const FAULTS_MAX = 100;

/** Checks the rows of a backup: each journal entry holds the hash of the previous one. */
export class BackupCheck {
  readonly #checkpoints: readonly SignedCheckpoint[];
  readonly #compared = new Set<SignedCheckpoint>();
  readonly #faults: string[] = [];
  #entries = 0;
  #last: number | undefined;
  #link = "";
  #provenTo: number | undefined;

  /** @param checkpoints only those of the whole journal are used */
  constructor(checkpoints: readonly SignedCheckpoint[]) {
    this.#checkpoints = checkpoints.filter(({ prefix }) => prefix === "");
  }

  read({ key, value }: { readonly key: string; readonly value: Uint8Array }): void {
    if (!isJournalKey(key)) return;
    const links = linksIn(value);
    if (links === undefined) {
      this.#fault(`${key} is not a valid journal entry: it was altered`);
      return;
    }
    // `link` is this entry's hash, and `previous` the hash that it claims for the entry before it.
    const { index, previous, link } = links;
    if (previous !== this.#link) {
      const before = this.#last === undefined ? "the beginning" : `entry ${this.#last}`;
      this.#fault(
        `entry ${index} does not follow ${before}: one of them was altered, or entries between them were removed or inserted`,
      );
    }
    this.#entries++;
    this.#last = index;
    this.#link = link;
    for (const checkpoint of this.#checkpoints) {
      if (checkpoint.record !== index) continue;
      this.#compared.add(checkpoint);
      if (checkpoint.link === link) this.#provenTo = index;
      else this.#fault(`the journal up to entry ${index} does not match the checkpoint of ${checkpoint.time}`);
    }
  }

  end(): JournalReport {
    for (const checkpoint of this.#checkpoints) {
      if (this.#compared.has(checkpoint)) continue;
      this.#fault(`the checkpoint of ${checkpoint.time} refers to entry ${checkpoint.record}, which is missing`);
    }
    const signingKeys = signingKeysOf(this.#checkpoints);
    return { entries: this.#entries, last: this.#last, provenTo: this.#provenTo, signingKeys, faults: this.#faults };
  }

  #fault(sentence: string): void {
    if (this.#faults.length < FAULTS_MAX) this.#faults.push(sentence);
  }
}

function linksIn(block: Uint8Array) {
  try {
    return linksOfBlock(block);
  } catch {
    return undefined;
  }
}
