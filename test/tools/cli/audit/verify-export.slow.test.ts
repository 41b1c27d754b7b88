import { deepStrictEqual as deepEqual, notDeepStrictEqual as notDeepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { nextLink, withLinks, withoutLinks } from "../../../../src/sequence/machine/audit/hash-link.js";
import {
  type Absent,
  type ChainHead,
  type ExportPage,
  exportRecords,
  isAbsent,
  listCheckpoints,
} from "../../../../src/sequence/public/queries.js";
import type { SignedCheckpoint } from "../../../../src/tools/verify/checkpoint.js";
import { ExportCheck, type ExportReport } from "../../../../src/tools/verify/export.js";
import { type ArbitraryEntry, arbitraryEntry } from "../../../sequence/arbitrary-entries.js";
import { NumberingWorld } from "../../../sequence/world.js";

// Property tests that export a sequence after a random history, and verify the export. Its records form a hash chain,
// and a checkpoint proves the chain up to a record. Records from before feature level 3 are outside the chain, and have
// record number 0.

const entries = fc.array(arbitraryEntry, { minLength: 5, maxLength: 30, size: "max" });

function worldOf(history: readonly ArbitraryEntry[]): NumberingWorld {
  return applyHistory(new NumberingWorld(), history);
}

/** Applies more entries to an existing world. */
function applyHistory(world: NumberingWorld, history: readonly ArbitraryEntry[]): NumberingWorld {
  for (const { commands, waitMs } of history) {
    world.time += waitMs;
    world.entry(commands);
  }
  return world;
}

async function exported(
  world: NumberingWorld,
  prefix: string,
  times: { from?: number; to?: number } = {},
): Promise<string[]> {
  const lines: string[] = [];
  for (let after: number | undefined = 0; after !== undefined; ) {
    const page: ExportPage | Absent = await world.query(exportRecords, { prefix, ...times, after, until: 0 });
    if (isAbsent(page)) return lines;
    lines.push(...page.lines);
    after = page.next;
  }
  return lines;
}

async function checkpointOf(world: NumberingWorld, prefix: string): Promise<SignedCheckpoint[]> {
  const answer = await world.query(listCheckpoints, { prefix, after: "", limit: 1 });
  if (isAbsent(answer)) return [];
  const { heads, earlier } = answer;
  const signed = (head: ChainHead) => ({ ...head, clusterId: "c", time: "", publicKey: "" });
  return heads.map((head, place) => ({ ...signed(head), earlier: earlier.map(signed)[place] }));
}

function check(lines: readonly string[], checkpoints: readonly SignedCheckpoint[] = [], isPart = false): ExportReport {
  const found = new ExportCheck(checkpoints, isPart);
  for (const line of lines) found.read(line);
  return found.end();
}

t.test("an export is complete and accounts for every number, whatever the sequence's history", async (t) => {
  let long = 0;
  const property = fc.asyncProperty(entries, async (history) => {
    const world = worldOf(history);
    const lines = await exported(world, "A");
    const report = check(lines, await checkpointOf(world, "A"));
    deepEqual(report.faults, []);
    deepEqual(
      report.accounts.filter(({ missing }) => missing.length > 0),
      [],
    );
    deepEqual([report.records, report.provenTo], lines.length === 0 ? [0, undefined] : [lines.length, lines.length]);
    if (lines.length > 10) long++;
  });
  await fc.assert(property, { numRuns: 300 });
  t.ok(long > 20, "enough of the generated exports were longer than ten lines");
});

t.test("an export limited to a time range can be verified without the remaining records", async () => {
  const property = fc.asyncProperty(entries, fc.nat(100), fc.nat(100), async (history, begin, length) => {
    const world = worldOf(history);
    const start = world.time - history.reduce((sum, { waitMs }) => sum + waitMs, 0);
    const from = start + ((world.time - start) * begin) / 100;
    const to = from + ((world.time - start) * length) / 100;
    const all = await exported(world, "A");
    const part = await exported(world, "A", { from, to });
    const within = all.filter((line) => {
      const time = Date.parse(JSON.parse(line).time);
      return time >= from && time < to;
    });
    deepEqual(part, within);
    deepEqual(check(part, [], true).faults, []);
  });
  await fc.assert(property, { numRuns: 60 });
});

t.test("verifying an export against a checkpoint detects any modification", async (t) => {
  const found = new Set<string>();
  const change = fc.tuple(fc.constantFrom("alter", "remove", "insert", "swap"), fc.nat(), fc.nat());
  const changes = fc.array(change, { minLength: 10, maxLength: 10 });
  const property = fc.asyncProperty(entries, changes, async (history, list) => {
    const world = worldOf(history);
    const lines = await exported(world, "A");
    fc.pre(lines.length > 1);
    for (const [how, one, other] of list) {
      const [place, second] = [one % lines.length, other % lines.length];
      const line = lines[place] ?? "";
      const changed = [...lines];
      if (how === "alter") {
        const at = other % line.length;
        changed[place] = `${line.slice(0, at)}${line[at] === "1" ? "2" : "1"}${line.slice(at + 1)}`;
      } else if (how === "remove") changed.splice(place, 1);
      else if (how === "insert") changed.splice(second, 0, line);
      else [changed[place], changed[second]] = [lines[second] ?? "", line];
      if (changed.join("\n") === lines.join("\n")) continue;
      const { faults } = check(changed, await checkpointOf(world, "A"));
      notDeepEqual(faults, []);
      for (const { kind } of faults) found.add(kind);
    }
  });
  await fc.assert(property, { numRuns: 40 });
  t.same([...found].sort(), ["altered", "checkpoint", "inserted", "missing", "moved"]);
});

/** A random edit that a forger might make to an export's lines. */
const edit = fc.record({
  how: fc.constantFrom("alter", "remove", "copy", "swap", "cut", "copyToWorker"),
  at: fc.nat(),
  to: fc.nat(),
});

function edited(lines: readonly string[], { how, at, to }: { how: string; at: number; to: number }): string[] {
  const [place, other] = [at % lines.length, to % lines.length];
  const line = lines[place] ?? "";
  if (how === "remove" && lines.length > 1) return lines.toSpliced(place, 1);
  if (how === "copy") return lines.toSpliced(other, 0, line);
  if (how === "cut") return lines.slice(0, Math.max(place, 1));
  if (how === "swap") return lines.with(place, lines[other] ?? "").with(other, line);
  // Despite its name, this edit copies a record to the front, disguised as one from before the chain (record 0).
  if (how === "copyToWorker") {
    return [withoutLinks(line).record.replace(/"record":\d+/, '"record":0'), ...lines];
  }
  return lines.with(place, line.replace(/(?<="time":"20)\d\d/, "19"));
}

/**
 * Renumbers the records and recomputes their hash chain to hide an edit. A forger can do this too, because the chain
 * uses no secret key.
 */
function linkedAnew(lines: readonly string[]): string[] {
  let record = 0;
  let previous = "";
  return lines.map((line) => {
    const { record: text } = withoutLinks(line);
    if (text.startsWith('{"record":0,')) return text;
    const numbered = text.replace(/"record":\d+/, `"record":${++record}`);
    const link = nextLink(previous, `${numbered}\n`);
    const linked = withLinks(numbered, { previous, link });
    previous = link;
    return linked;
  });
}

t.test("verify detects any edit within the verified portion of an export", async (t) => {
  const [isOld, isNew] = [(line: string) => line.startsWith('{"record":0,'), (line: string) => !isOld(line)];
  // Counts the cases that must occur: an edit was detected; an edit lay beyond the proven part; the export had old
  // records.
  const seen = { found: 0, beyond: 0, old: 0 };
  const some = fc.array(arbitraryEntry, { maxLength: 10, size: "max" });
  const edits = fc.array(edit, { minLength: 1, maxLength: 3 });
  const flags = fc.record({ isLinkedAnew: fc.boolean(), isOldCheckpoint: fc.boolean() });
  const property = fc.asyncProperty(some, entries, some, edits, flags, async (first, then, last, changes, how) => {
    const world = new NumberingWorld();
    world.level = 2;
    applyHistory(world, first);
    world.level = NEWEST_LEVEL;
    const [checkpoint] = await checkpointOf(applyHistory(world, then), "A");
    fc.pre(checkpoint !== undefined);
    const lines = await exported(applyHistory(world, last), "A");
    // A checkpoint's `earlier` field proves the records from before the chain began. Old checkpoints don't have it.
    const kept = how.isOldCheckpoint ? { ...checkpoint, earlier: undefined } : checkpoint;
    const whole = check(lines, [kept]);
    deepEqual(whole.faults, []);
    deepEqual([whole.unproven, whole.earlier].sort(), [0, lines.filter(isOld).length].sort());
    if (lines.some(isOld)) seen.old++;

    const tampered = changes.reduce(edited, lines);
    const forged = how.isLinkedAnew ? linkedAnew(tampered) : tampered;
    const { faults, provenTo = 0, unproven, isBeginningProven, records } = check(forged, [kept]);
    if (faults.length > 0) {
      seen.found++;
      return;
    }
    deepEqual(provenTo, checkpoint.record);
    deepEqual(forged.filter(isNew).slice(0, provenTo), lines.filter(isNew).slice(0, provenTo));
    deepEqual(isBeginningProven, !how.isOldCheckpoint);
    if (isBeginningProven) deepEqual(forged.filter(isOld), lines.filter(isOld));
    else deepEqual(unproven, forged.filter(isOld).length);
    deepEqual(records, forged.filter(isNew).length);
    if (forged.join() !== lines.join()) seen.beyond++;
  });
  await fc.assert(property, { numRuns: 150, seed: 20_261_220 });
  t.ok(Math.min(seen.found, seen.beyond, seen.old) > 0, JSON.stringify(seen));
});
