import { readFileSync } from "node:fs";
import t from "tap";
import * as stored from "../../src/generated/folio/sequence/v1/sequence.js";
import type { Command, CommandResult } from "../../src/sequence/command.js";
import { dayText } from "../../src/sequence/definition/closed-periods.js";
import { decodeMarks } from "../../src/sequence/machine/codec/rows.js";
import { buildPeriodReport, findPeriod } from "../../src/sequence/public/queries.js";
import type { NumberRange } from "../../src/sequence/state/series.js";
import { END_SKIPPING, restore, resume } from "./restores.js";
import { batch, configure, draw, fullNumbers, importing, NumberingWorld, release, reset, voided } from "./world.js";

const LANE = "0123456789abcdef.1";

const span = ({ first, last }: NumberRange) => (first === last ? `${first}` : `${first}-${last}`);
const spans = (ranges: readonly NumberRange[]) => ranges.map(span).join(", ") || "empty";
const slotIndex = (row: Uint8Array) => `entry ${stored.StoredSlotIndex.decode(row).index}`;

/** The name and the main fields of each table's rows, by the second part of their keys. */
const TABLES: Readonly<Record<string, readonly [string, (row: Uint8Array) => string]>> = {
  d: [
    "definition",
    (row) => {
      const { version, template, resetRule } = stored.StoredDefinition.decode(row);
      return `version ${version}, ${template}, ${resetRule}`;
    },
  ],
  t: [
    "ledger",
    (row) => {
      const { issued, floor } = stored.StoredLedger.decode(row);
      return `issued ${issued}${floor?.generation ? `, floor ${floor.counter}` : ""}`;
    },
  ],
  s: [
    "series",
    (row) => {
      const { epoch, current, guard, segment, deferredSkip } = stored.StoredSeries.decode(row);
      const run = segment ? `run ${span(segment)}` : "no run";
      return `epoch ${epoch}, current ${current}, guard ${guard}, ${run}${deferredSkip ? `, skip to ${deferredSkip.last}` : ""}`;
    },
  ],
  g: ["sealed run", (row) => span(stored.Segment.decode(row))],
  i: ["slot index", slotIndex],
  j: ["fill index", slotIndex],
  m: ["reset index", () => "empty"],
  f: ["fills", (row) => spans(stored.StoredFills.decode(row).runs)],
  p: ["pool", (row) => spans(stored.StoredPool.decode(row).ranges)],
  e: [
    "marks",
    (row) =>
      decodeMarks(row)
        .map((mark) => `${span(mark)} ${mark.state} in entry ${mark.change.index}`)
        .join(", "),
  ],
  q: [
    "skipped days",
    (row) =>
      stored.StoredSkippedDays.decode(row)
        .ranges.map((range) => `${span(range)} on ${dayText(range.day)}`)
        .join(", "),
  ],
  r: ["document", (row) => spans(stored.StoredMemo.decode(row).ranges)],
  k: [
    "lane",
    (row) => {
      const { newest, ranges } = stored.StoredMemo.decode(row);
      return `turn ${newest?.turn} drew ${spans(ranges)}`;
    },
  ],
  paused: ["pause", (row) => `highest ${stored.StoredPause.decode(row).highest}`],
  restore: [
    "restore",
    (row) => {
      const { pause } = stored.StoredRestore.decode(row);
      return pause === undefined ? "ended" : `distance ${pause.distance}`;
    },
  ],
};

/** The README leaves these out: the audit trail, earlier definitions, and bookkeeping. */
const OMITTED = new Set(["a", "h", "w", "v", "c", "y", "formats", "keys"]);

function outcomeOf(result: CommandResult): string {
  if (result.kind === "drawn") return fullNumbers(result).join(", ");
  return result.kind === "refused" ? result.code : "ok";
}

/** Writes the README's blocks: some commands with their results, then the rows that they changed. */
class Example {
  readonly world = new NumberingWorld();
  readonly blocks: string[] = [];
  #lines: string[] = [];
  #shown = new Set<string>();

  apply(title: string, command: Command): void {
    const outcome = outcomeOf(this.world.apply(command));
    this.note(`${this.world.index}: ${title}`, outcome);
  }

  note(title: string, outcome: string): void {
    this.#lines.push(`${title.padEnd(40)} -> ${outcome}`);
  }

  async endBlock(): Promise<void> {
    const rows = (await this.world.rows()).flatMap(({ key, value }) => {
      const table = key.split("/")[1] ?? "";
      if (OMITTED.has(table)) return [];
      const [name, describe] = TABLES[table] ?? [];
      if (name === undefined || describe === undefined) throw new Error(`add the table of ${key} to TABLES or OMITTED`);
      const shortKey = key.replace(LANE, "LANE").replace(/\/0+(?=\d)/g, "/");
      return `${shortKey.padEnd(27)} ${name.padEnd(13)} ${describe(Buffer.from(value, "hex"))}`;
    });
    this.blocks.push([...this.#lines, "", ...rows.filter((row) => !this.#shown.has(row)), ""].join("\n"));
    this.#shown = new Set(rows);
    this.#lines = [];
  }
}

async function reportedJumps(world: NumberingWorld): Promise<string> {
  const { days, calendars } = await world.found(findPeriod, { prefix: "INV", period: "2026" });
  if (days === undefined) return "no period";
  const report = await world.found(buildPeriodReport, {
    prefix: "INV",
    days,
    calendars,
    record: 100,
    time: world.time,
  });
  return spans(report.lists.jumps.map((jump) => ({ first: jump.first_counter, last: jump.last_counter })));
}

await t.test("the example in src/sequence/README.md shows what the rules return and store", async (t) => {
  const [example, backup] = [new Example(), new NumberingWorld()];
  const { world } = example;
  t.teardown(() => Promise.all([world.state.close(), backup.state.close()]));
  const template = "INV{YYYY}{MM}-{SEQ}";

  example.apply("define INV", configure("INV", { template, resetRule: "yearly", gapPolicy: "reuse" }));
  example.apply("draw for order-1", draw("INV", { documentRef: "order-1" }));
  example.apply("draw 3 with the key ~LANE~1~NONCE", batch("INV", 3, { idempotencyKey: `~${LANE}~1~abcdefgh` }));
  example.apply("draw for order-1", draw("INV", { documentRef: "order-1" }));
  await example.endBlock();

  example.apply("void 2", voided("INV", 2, { period: "2026" }));
  example.apply("release 3", release({ prefix: "INV", period: "2026", counter: 3 }));
  await example.endBlock();
  example.apply("draw", draw("INV"));
  await example.endBlock();

  example.apply("reset to 10", reset("INV", 10));
  example.apply("draw", draw("INV"));
  await example.endBlock();

  example.apply("import 7", importing("INV", 7));
  await example.endBlock();

  example.apply("set the reset rule to monthly", configure("INV", { resetRule: "monthly" }));
  example.apply("draw", draw("INV"));
  example.apply("set it back to yearly", configure("INV", { resetRule: "yearly" }));
  example.apply("draw", draw("INV"));
  example.note("jumps in the report of 2026", await reportedJumps(world));
  await example.endBlock();

  await backup.install(world);
  example.apply("draw (not in the backup)", draw("INV"));
  await world.install(backup);
  await restore(world, { distance: 100 });
  example.note(`${backup.index + 1}-${world.index}: restore with a distance of 100`, "ok");
  await example.endBlock();
  example.apply("import 14", importing("INV", 14, { expectedVersion: 3 }));
  await example.endBlock();
  example.apply("resume INV", resume("INV"));
  example.apply("end the pause", END_SKIPPING);
  example.apply("draw", draw("INV"));
  await example.endBlock();

  example.apply("reset to 0", reset("INV", 0));
  example.apply("reset to 0 with force", reset("INV", 0, { force: true }));
  example.apply("draw", draw("INV"));
  await example.endBlock();

  const readme = readFileSync(new URL("../../../src/sequence/README.md", import.meta.url), "utf8");
  const shown = [...readme.matchAll(/^```text\n(.*?)^```$/gms)].map(([, block]) => block);
  t.same(shown, example.blocks);
});
