/** Beyond this many, a reader may as well scan all sequences. */
export const CHANGED_MAX = 10_000;

/** Notes which sequences the applied commands may have changed, so that a background scan can skip all others. */
export class ChangedSequences {
  #version = 0;
  /** Changes up to this version are no longer known one by one. */
  #forgottenVersion = 0;
  /** The version of each sequence's last change. */
  readonly #versions = new Map<string, number>();

  /** Rises with every change. */
  get version(): number {
    return this.#version;
  }

  add(prefix: string): void {
    this.#versions.set(prefix, ++this.#version);
    if (this.#versions.size > CHANGED_MAX) this.addAll();
  }

  addAll(): void {
    this.#forgottenVersion = ++this.#version;
    this.#versions.clear();
  }

  /** The sequences that changed after this version; undefined if any may have. */
  since(version: number): string[] | undefined {
    if (version < this.#forgottenVersion) return undefined;
    const prefixes: string[] = [];
    for (const [prefix, changed] of this.#versions) if (changed > version) prefixes.push(prefix);
    return prefixes;
  }
}
