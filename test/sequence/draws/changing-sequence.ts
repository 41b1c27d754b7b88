import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { tryDefinitions } from "../../../src/sequence/public/queries.js";
import { endPause, restore } from "../restores.js";
import { configure, draw, NOWHERE, NumberingWorld, reset } from "../world.js";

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

  /** Treats this state as a backup, and restores it without an archive. Below level 18, it does so as 0.24.0 did. */
  restore(distance: number): Promise<void> {
    return restore(this.world, { distance });
  }

  endSkipping(): Promise<void> {
    return endPause(this.world);
  }
}
