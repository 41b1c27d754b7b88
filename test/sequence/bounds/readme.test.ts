import { readFileSync } from "node:fs";
import t from "tap";
import { locate } from "../../../src/sequence/bounds/bounds.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import type { CarriedCounter } from "../../../src/sequence/state/ledger.js";
import { NO_FLOOR } from "../../../src/sequence/state/series.js";
import { scopeKeyOf } from "../../../src/sequence/state/series-identity.js";
import { ChangingSequence, PREFIX, scopeOf } from "../draws/changing-sequence.js";
import { resume } from "../restores.js";
import { importing } from "../world.js";

const FORMATS = { A: "A-{SITE}-{SEQ}", B: "B-{SITE}-{SEQ}", C: "C-{SITE}-{SEQ}" };
const TODAY = { year: 2026, month: 11, day: 20 };

/** Writes the README's blocks: some commands with their results, then the bounds that they leave. */
class Example {
  readonly blocks: string[] = [];
  #lines: string[] = [];

  constructor(readonly sequence: ChangingSequence) {}

  get #stored() {
    const stored = this.sequence.world.machine.tables.sequence(PREFIX);
    if (stored === undefined) throw new Error(`${PREFIX} doesn't exist`);
    return stored;
  }

  note(title: string, outcome: string): void {
    this.#lines.push(`${title.padEnd(40)} -> ${outcome}`);
  }

  async change(title: string, change: DefinitionChange): Promise<void> {
    this.note(title, (await this.sequence.change(change)) ? "ok" : "rejected");
  }

  changeFormat(name: keyof typeof FORMATS): Promise<void> {
    return this.change(`change to format ${name}`, { template: FORMATS[name] });
  }

  draw(site: string): void {
    this.note(`draw for ${site}`, this.sequence.number(site));
  }

  /** Imports one number of a list that ends at `last`. */
  startImport(site: string, counter: number, last: number): void {
    const [scope, expectedVersion] = [scopeOf(site), this.#stored.definition.version];
    const ends = [{ counter: last, scope, documentDate: "" }];
    const { kind } = this.sequence.world.apply(importing(PREFIX, counter, { scope, ends, expectedVersion }));
    this.note(`import ${counter} of ${counter}-${last} for ${site}`, kind === "takenOver" ? "ok" : "rejected");
  }

  /** Ends a block with the ledger's bounds, and with what `locate` finds for a draw at these sites. */
  endBlock(...sites: string[]): void {
    const { carried, lastUse } = this.#stored.ledger;
    const rows = [
      ...carried.map((one) => ["carried", this.#describe(one)]),
      ...(lastUse ? [["last use", `format ${this.#formatOf(lastUse.version)}`]] : []),
      ...sites.map((site) => [`locate ${site}`, this.#locate(site)]),
    ];
    this.blocks.push([...this.#lines, "", ...rows.map(([name = "", text]) => name.padEnd(14) + text), ""].join("\n"));
    this.#lines = [];
  }

  #formatOf(version: number): string {
    const { template } = this.sequence.world.machine.tables.definitionVersion(PREFIX, version);
    return template.charAt(0);
  }

  #describe({ counter, tiedTo, isDormant, isLost }: CarriedCounter): string {
    const formats = [...new Set(tiedTo?.versions.map((version) => this.#formatOf(version)))].sort();
    const notes = [tiedTo && `tied to ${formats.join(" and ")}`, isDormant && "dormant", isLost && "for lost draws"];
    return [counter, ...notes].filter(Boolean).join(", ");
  }

  #locate(site: string): string {
    const { machine, time } = this.sequence.world;
    const scope = scopeOf(site);
    const place = { date: TODAY, period: "", scopeKey: scopeKeyOf(this.#stored.definition.scope, scope) };
    const lookup = { place, scope, given: undefined };
    const { issued, carried, pending } = locate("draw", machine.tables, this.#stored, lookup, time);
    const shown = (counter: number) => (counter === NO_FLOOR ? "none" : counter);
    const skip = pending?.range ? `${pending.range.first}-${pending.range.last} (${pending.cause})` : "none";
    return `issued ${shown(issued)}, carried ${shown(carried)}, skip ${skip}`;
  }
}

await t.test("the example in src/sequence/bounds/README.md shows what the rules return and store", async (t) => {
  const sequence = await ChangingSequence.define({ template: FORMATS.A });
  t.teardown(() => sequence.world.state.close());
  const example = new Example(sequence);

  example.note("reset to 4710", sequence.reset(4710).kind === "refused" ? "rejected" : "ok");
  await example.change("give each site a counter", { scope: "site" });
  example.endBlock("BER");

  await example.changeFormat("B");
  example.draw("BER");
  example.endBlock("HAM");

  await example.changeFormat("C");
  example.endBlock("HAM");

  await example.changeFormat("B");
  example.endBlock("HAM");

  await example.changeFormat("C");
  example.draw("HAM");
  example.draw("BER");
  example.startImport("MUC", 1, 500);
  example.endBlock("MUC");

  example.draw("MUC");
  await sequence.restore(100);
  example.note("restore with a distance of 100", "ok");
  example.endBlock("HAM", "KIE");

  await example.change("go back to one counter for all sites", { scope: "global" });
  example.endBlock("BER");

  const other = new Example(await sequence.copy());
  t.teardown(() => other.sequence.world.state.close());
  for (const [one, isComplete] of [
    [example, false],
    [other, true],
  ] as const) {
    one.sequence.world.apply(resume(PREFIX, isComplete));
    one.note(isComplete ? "resume with complete lists" : "resume", "ok");
    one.draw("BER");
    one.endBlock("BER");
  }

  const readme = readFileSync(new URL("../../../../src/sequence/bounds/README.md", import.meta.url), "utf8");
  const shown = [...readme.matchAll(/^```text\n(.*?)^```$/gms)].map(([, block]) => block);
  t.same(shown, [...example.blocks, ...other.blocks]);
});
