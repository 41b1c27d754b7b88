import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import t from "tap";
import type { Draw } from "../../bench/endurance/callers.js";
import { faultsOf } from "../../bench/endurance/callers.js";
import { inflictDamage, randomDamage } from "../../bench/endurance/damage.js";
import { measureFootprint } from "../../bench/endurance/footprint.js";
import { parseEnduranceOptions } from "../../bench/endurance/options.js";
import { Answers, median, type Stretch, stalledMs } from "../../bench/endurance/pauses.js";
import { figuresOf, transfer } from "../../bench/endurance/transfer.js";
import { seeded } from "../../bench/lib/random.js";
import { UsageError } from "../../bench/lib/usage.js";
import { FolioError } from "../../src/client/error.js";

/** A successful draw that a caller started at `invoked`, and that returned `counter` at `returned` (both in ms). */
function drawn(caller: number, invoked: number, returned: number, counter: number): Draw {
  return { caller, invoked, returned, counter, entry: counter, failure: undefined };
}

t.test("the longest pause in a time window is the longest time that any caller waited between two responses", (t) => {
  const answers = new Answers([
    drawn(1, 0, 10, 1),
    drawn(2, 0, 20, 2),
    drawn(1, 10, 30, 3),
    drawn(1, 30, 130, 4),
    drawn(2, 20, 140, 5),
    drawn(3, 500, 510, 6),
  ]);
  t.equal(
    answers.longestPauseMs({ from: 35, to: 100 }),
    120,
    "the longest pause is the second caller's, from 20 to 140",
  );
  t.equal(answers.longestPauseMs({ from: 0, to: 25 }), 120, "a pause that starts in the window counts in full");
  t.equal(
    answers.longestPauseMs({ from: 400, to: 600 }),
    470,
    "a caller that gets no further response counts as still waiting",
  );
  t.equal(answers.typicalGapMs({ from: 0, to: 130 }), 60, "the typical gap is the median of 20 and 100");
  t.equal(answers.perSecond({ from: 0, to: 100 }), 30);
  t.equal(median([3, 1, 2]), 2);
  t.ok(Number.isNaN(median([])), "the median of no samples is NaN, so it can't meet a target");
  t.end();
});

t.test("the time before a caller joins doesn't count as a pause", (t) => {
  const answers = new Answers([drawn(1, 0, 50, 1), drawn(1, 50, 100, 2), drawn(2, 90, 100, 3)]);
  t.equal(answers.longestPauseMs({ from: 0, to: 100 }), 50);
  t.end();
});

t.test("time during which the host machine stalled is subtracted from a measured pause", (t) => {
  const answers = new Answers([drawn(1, 0, 100, 1), drawn(2, 0, 60, 2), drawn(2, 60, 100, 3)]);
  const stalls = [
    { from: -50, to: 30 },
    { from: 40, to: 50 },
    { from: 99, to: 300 },
  ];
  t.equal(stalledMs({ from: 0, to: 100 }, stalls), 41);
  t.equal(answers.longestPauseMs({ from: 0, to: 100 }, stalls), 59);
  t.equal(
    answers.longestPauseMs({ from: 0, to: 100 }, [{ from: 0, to: 58 }]),
    42,
    "the longest pause is chosen after stalls are subtracted",
  );
  t.end();
});

t.test("a leadership handover is scored by the longest client pause it causes, excluding host machine stalls", (t) => {
  // Each handover has a quiet second as its baseline, followed by the second in which it happens.
  const handOvers = Array.from({ length: 30 }, (_, place) => {
    const from = place * 2000;
    return { quiet: { from, to: from + 1000 }, during: { from: from + 1000, to: from + 2000 }, callMs: 20 };
  });
  /** The draws of a caller that gets a response every 10 ms, except for a pause from 1010 ms until `resumed`. */
  const drawsUntil = (resumed: number) => {
    const times = Array.from({ length: 6000 }, (_, place) => 10 * (place + 1));
    const answered = times.filter((time) => time <= 1010 || time >= resumed);
    return answered.map((time, place) => drawn(1, time - 10, time, place + 1));
  };
  const misses = (resumed: number, stalls: readonly Stretch[] = []) =>
    figuresOf({ handOvers, draws: drawsUntil(resumed), stalls, clients: 1 }).misses;
  t.same(misses(1100), []);
  t.same(
    misses(1500),
    ["the longest pause is 480.0 ms, and should be 100 ms at most"],
    "one long pause misses the target despite 29 short ones",
  );
  t.same(misses(1500, [{ from: 1050, to: 1450 }]), []);
  t.same(misses(1500, [{ from: 1050, to: 1090 }]), ["the longest pause is 440.0 ms, and should be 100 ms at most"]);
  const [table] = figuresOf({
    handOvers,
    draws: drawsUntil(1500),
    stalls: [{ from: 1050, to: 1450 }],
    clients: 1,
  }).tables;
  t.match(table?.title, /the machine stood still in 1 of them/);
  t.match(table?.rows.slice(0, 2), [
    [/^pause/, "0.0", "80.0"],
    [/as it is/, "10.0", "490.0"],
  ]);
  t.end();
});

t.test("failed calls and duplicate numbers count as faults", (t) => {
  t.same(faultsOf([drawn(1, 0, 10, 1), drawn(1, 10, 20, 2)], 1), []);
  t.match(faultsOf([drawn(1, 0, 10, 1), drawn(2, 0, 10, 1)], 1), [/^no number twice/]);
  t.match(faultsOf([drawn(1, 0, 10, 2)], 1), [/^no unexplained gap/]);
  const failure = new FolioError("NOT_EXECUTED", "no leader");
  const failed: Draw = { caller: 1, invoked: 0, returned: 5, counter: undefined, entry: undefined, failure };
  t.same(faultsOf([failed, drawn(1, 5, 10, 1)], 1), ["1 calls failed, the first with NOT_EXECUTED: no leader"]);
  t.end();
});

t.test("injected file corruption is deterministic for a seed and matches its description", (t) => {
  const log = { CURRENT: "MANIFEST-1", LOG: "notes", "1.ldb": "x".repeat(2000) };
  const folder = t.testdir({ "claim.json": "no store's", log, state: { "2.log": "y" } });
  const some = (seed: number) => {
    const random = seeded(seed);
    return Array.from({ length: 50 }, () => randomDamage(folder, random));
  };
  t.same(some(3), some(3));
  t.notSame(some(3), some(4));
  t.same(new Set(some(3).map(({ file }) => dirname(file))), new Set(["log", "state"]));
  const file = join("log", "1.ldb");
  const read = () => readFileSync(join(folder, file));
  inflictDamage(folder, { harm: "flip", file, at: 5, bit: 0 });
  t.equal(read().indexOf("y"), 5, "flipping one bit turns x into y");
  inflictDamage(folder, { harm: "blank", file, at: 1000, bit: 0 });
  // "blank" zeroes 512 bytes. 120 is the character code of x.
  t.same([read()[999], read()[1000], read()[1511], read()[1512]], [120, 0, 0, 120]);
  inflictDamage(folder, { harm: "truncate", file, at: 7, bit: 0 });
  t.equal(read().length, 7);
  inflictDamage(folder, { harm: "remove", file, at: 0, bit: 0 });
  t.throws(read, { code: "ENOENT" });
  t.end();
});

t.test("invalid options are rejected with a clear message", (t) => {
  const parse = (...parameters: string[]) => parseEnduranceOptions(parameters, [transfer]);
  t.equal(parse("--help"), undefined);
  t.throws(() => parse(), new UsageError("name a scenario: transfer or all"));
  t.throws(() => parse("flood"), new UsageError('there is no scenario "flood": transfer'));
  t.throws(() => parse("transfer", "--rounds", "0"), /--rounds takes whole numbers/);
  t.throws(() => parse("transfer", "--minutes", "soon"), /--minutes takes a number above 0, not "soon"/);
  t.throws(() => parse("transfer", "--fire"), UsageError);
  t.match(parse("all", "--minutes", "0.5"), { scenarios: [transfer], parameters: { seconds: 30 }, portOffset: 20_000 });
  t.end();
});

t.test("disk usage is measured from a node's new state directory after it installs a snapshot", async (t) => {
  const dataDir = t.testdir({ "node-3": { log: { "1.log": "12345" }, "state-2": { "1.log": "123" } } });
  const server = createServer((_request, response) =>
    response.end("storage_log_entries 20\nstorage_log_entries_cut_total 0\n"),
  );
  t.teardown(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const cluster = { rest: () => `http://127.0.0.1:${(server.address() as AddressInfo).port}`, pid: () => process.pid };
  t.match(await measureFootprint(cluster, 3, dataDir), { node: 3, logBytes: 5, stateBytes: 3, entries: 20 });
});
