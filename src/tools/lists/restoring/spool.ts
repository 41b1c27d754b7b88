import { randomUUID } from "node:crypto";
import { appendFileSync, closeSync, openSync, readSync, unlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { invariant } from "../../../lib/assert.js";
import { errorText } from "../../../lib/thrown.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";

const HELD_CHARACTERS_MAX = 8_000_000;

interface Group {
  count: number;
  /** Where the group's earlier items are in the file. Each stretch is a JSON array. */
  readonly stretches: { readonly offset: number; readonly length: number }[];
  /** The JSON of the later items. */
  held: string[];
}

/** Groups more items than fit into the memory. Those that don't fit go to a temporary file. */
export class Spool<Item> {
  readonly #groups = new Map<string, Group>();
  readonly #heldMax: number;
  #heldCharacters = 0;
  #file: number | undefined;
  #fileBytes = 0;

  constructor(heldMax = HELD_CHARACTERS_MAX) {
    this.#heldMax = heldMax;
  }

  keys(): readonly string[] {
    return [...this.#groups.keys()];
  }

  count(key: string): number {
    return this.#groups.get(key)?.count ?? 0;
  }

  add(key: string, item: Item): void {
    let group = this.#groups.get(key);
    if (group === undefined) {
      group = { count: 0, stretches: [], held: [] };
      this.#groups.set(key, group);
    }
    const text = JSON.stringify(item);
    group.held.push(text);
    group.count += 1;
    this.#heldCharacters += text.length;
    if (this.#heldCharacters > this.#heldMax) this.#flush();
  }

  /** Yields the items that the group has now, in the order in which they were added. */
  *read(key: string): Generator<Item> {
    const group = this.#groups.get(key);
    const [stretches, held] = [[...(group?.stretches ?? [])], [...(group?.held ?? [])]];
    for (const { offset, length } of stretches) {
      const bytes = Buffer.allocUnsafe(length);
      invariant(readSync(this.#file ?? -1, bytes, 0, length, offset) === length, "the temporary file must be whole");
      yield* JSON.parse(bytes.toString());
    }
    for (const text of held) yield JSON.parse(text);
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }

  #flush(): void {
    try {
      this.#file ??= openUnnamedFile();
      for (const group of this.#groups.values()) {
        if (group.held.length === 0) continue;
        const bytes = Buffer.from(`[${group.held.join(",")}]`);
        appendFileSync(this.#file, bytes);
        group.stretches.push({ offset: this.#fileBytes, length: bytes.length });
        group.held = [];
        this.#fileBytes += bytes.length;
      }
      this.#heldCharacters = 0;
    } catch (error) {
      const remedy = "set TMPDIR to a folder with more room, and run the command again";
      throw new CommandFailure(exitCode.unexpected, `can't write to ${tmpdir()} (${errorText(error)}): ${remedy}`);
    }
  }
}

/** The file is deleted at once, so that nothing is left behind if the process is killed. */
function openUnnamedFile(): number {
  const path = join(tmpdir(), `folio-${randomUUID()}`);
  const file = openSync(path, "wx+", 0o600);
  unlinkSync(path);
  return file;
}
