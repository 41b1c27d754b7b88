import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { pauseSequences } from "../../../src/sequence/machine/restore/pause-sequences.js";
import { tryDefinitions } from "../../../src/sequence/public/queries.js";
import type { OfflineNode } from "../../../src/server/recovery/rebuild/offline-node.js";
import { configure, draw, NOBODY, NOWHERE, NumberingWorld, reset } from "../world.js";

export const PREFIX = "RE";

export const scopeOf = (site: string) => ({ ...NOWHERE, site });

/** One sequence, changed as the API does it and restored by the code of `folio restore`. */
export class ChangingSequence {
  readonly world = new NumberingWorld();

  static async define(definition: DefinitionChange, level?: number): Promise<ChangingSequence> {
    const sequence = new ChangingSequence();
    sequence.world.level = level ?? sequence.world.level;
    await sequence.change(definition);
    return sequence;
  }

  /** @returns whether the change was accepted */
  async change(change: DefinitionChange): Promise<boolean> {
    const { world } = this;
    const command = configure(PREFIX, change);
    const outcomes = await world.found(tryDefinitions, [command]);
    return world.apply({ ...command, resetCounters: outcomes[0]?.resetCounters }).kind === "configured";
  }

  reset(newValue: number, site = "HQ") {
    return this.world.apply(reset(PREFIX, newValue, { scope: scopeOf(site) }));
  }

  draw(site = "HQ", documentDate = "") {
    return this.world.apply(draw(PREFIX, { scope: scopeOf(site), documentDate }));
  }

  /** Draws a number, and returns its text. */
  number(site = "HQ"): string {
    return this.world.number(PREFIX, { scope: scopeOf(site) });
  }

  /** An independent copy, such as a backup. */
  async copy(): Promise<ChangingSequence> {
    const copy = new ChangingSequence();
    await copy.world.install(this.world);
    copy.world.level = this.world.level;
    return copy;
  }

  /** Treats this state as a backup, and restores it without an archive. */
  async restore(distance: number): Promise<void> {
    const { world } = this;
    const node: Pick<OfflineNode, "machine" | "end" | "flush" | "run"> = {
      machine: world.machine,
      end: { index: world.index, term: 1 },
      flush: () => world.flush(),
      run: async (commands) => world.entry(commands).results,
    };
    const window = { from: world.time, to: world.time, now: world.time };
    await pauseSequences(node as OfflineNode, world.state, {
      distance,
      provenance: NOBODY,
      reason: "restored",
      window,
    });
  }

  endSkipping(): void {
    this.world.apply({ kind: "endSkipping", provenance: NOBODY, reason: "all lists are imported" });
  }
}
