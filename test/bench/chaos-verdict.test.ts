import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { Callers } from "../../bench/chaos/callers.js";
import { concernsSafety } from "../../bench/chaos/checks.js";
import { plant } from "../../bench/chaos/history.js";
import { pauseChart } from "../../bench/chaos/pause-chart.js";
import { watchOwnStalls } from "../../bench/chaos/pauses.js";
import { reportText, summarize } from "../../bench/chaos/report.js";
import type { Run } from "../../bench/chaos/run.js";
import { loadHistory, saveHistory } from "../../bench/chaos/saved-history.js";
import type { FaultKind } from "../../bench/chaos/schedule.js";
import type { System } from "../../bench/chaos/system.js";
import { alarmsInLog } from "../../bench/chaos/systems/alarms.js";
import { dropUnsynced, type LevelBinding, recordSyncs } from "../../bench/chaos/systems/power-cut.js";
import { seeded } from "../../bench/lib/random.js";
import { UsageError } from "../../bench/lib/usage.js";
import { until } from "../cluster/harness/wait.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { CORRECT, call, runWith } from "./chaos-runs.js";

function brokenRules(run: Run): string[] {
  return summarize(run).violations.map(({ rule }) => rule);
}

function fault(kind: FaultKind, fromMs: number): Run["faults"][number] {
  return { index: 0, kind, nodes: [1], hitsLeader: true, fromMs, injectedMs: fromMs, toMs: fromMs + 50 };
}

t.test("events that are missing, repeated, swapped or another document's are a violation", async (t) => {
  const rulesWith = (numbers: readonly number[], document = (number: number) => `d${(number - 1) * 10}`) => {
    const events = numbers.map((first) => ({ sequence: "S", document: document(first), first, last: first }));
    return brokenRules({ ...runWith(CORRECT), events });
  };
  t.same(rulesWith([1, 2, 3]), []);
  for (const numbers of [[2], [1, 3], [1, 2, 2], [1, 3, 2]]) t.same(rulesWith(numbers), ["events"]);
  t.same(
    rulesWith([1, 2], () => "d0"),
    ["events"],
  );
});

t.test("a forgotten document, and a counter that a power cut set back, fail their own checks", async (t) => {
  const resent = (number: number) => runWith([...CORRECT, { ...call(500, "draw", number, "d0"), resent_to: 2 }]);
  t.same(brokenRules(resent(1)), []);
  t.same(brokenRules(resent(21)), ["one key, one answer", "old documents"]);
  const afterCut = (number: number) => runWith([...CORRECT, call(500, "draw", number)], [fault("power-cut", 300)]);
  t.same(brokenRules(afterCut(21)), []);
  t.same(brokenRules(afterCut(20)), ["no number twice", "power cut"]);
});

t.test("a stale read can be planted even if the second half of a history has no read", async (t) => {
  const resends = Array.from({ length: 60 }, (_, at) => ({ ...call(500 + at, "draw", 1, "d0"), resent_to: 2 }));
  t.same(brokenRules(runWith(plant([...CORRECT, ...resends], "stale-read"))), ["real time"]);
});

t.test("different states, broken invariants and damaged data in a node's log concern safety", async (t) => {
  const found = (line: object) =>
    alarmsInLog(1, `{"level":"error","cut{}\n${JSON.stringify(line)}\n`)
      .filter(concernsSafety)
      .map(({ rule }) => rule);
  t.same(found({ level: "error", divergence: { peer: 2 } }), ["same state"]);
  t.same(found({ level: "fatal", err: { name: "InvariantViolation" } }), ["no broken invariant"]);
  t.same(found({ level: "fatal", code: "DAMAGED" }), ["no broken invariant"]);
  t.same(found({ level: "fatal", code: "WRITE_FAILED" }), []);
});

t.test("the limit on pauses spares the benchmark's own stalls, and faults that stop all nodes", async (t) => {
  const calls = [call(98, "draw", 1), call(3298, "draw", 2)];
  const run = { ...runWith(calls, [fault("kill", 100)]), durationMs: 3400, pauseMaxMs: 500 };
  t.same(brokenRules(run), ["majority serves"]);
  t.same(brokenRules({ ...run, faults: [] }), ["majority serves"]);
  t.same(brokenRules({ ...run, faults: [fault("kill-all", 100)] }), []);
  t.same(brokenRules({ ...run, faults: [{ ...fault("overlap", 100), injectedMs: 3000, toMs: 3300 }] }), []);
  t.same(brokenRules({ ...run, faults: [{ ...fault("overlap", 0), injectedMs: 50, toMs: 3300 }] }), [
    "majority serves",
  ]);
  t.match(summarize({ ...run, stalls: [{ fromMs: 200, toMs: 400 }] }).faults, [{ pauseMs: 3200 }]);
  const stalled = summarize({ ...run, stalls: [{ fromMs: 200, toMs: 3200 }] });
  t.match(reportText(stalled), /kill, leader.*at most 3200.*stalled once.*3000 ms.*every check passed/s);
  t.match(pauseChart([stalled]).markup, /upper bound.*<b>at most 3\.20 s/s);
  const unended = summarize({ ...run, calls: calls.slice(0, 1), stalls: stalled.stalls });
  t.match(pauseChart([unended]).markup, "not measured", "an outage that never ended has no upper bound");
});

t.test("a stall is recorded with the calls that it skipped, and calls in flight end as unknown", async (t) => {
  const silent = { protocol: "rest", call: () => new Promise(() => {}), close: () => {} };
  const now = () => performance.now();
  const options = { nodes: [1], clients: 1, rate: 100, now, leader: () => 1, missing: [] };
  const callers = new Callers({ connect: () => silent } as unknown as System, options);
  const watch = watchOwnStalls(now);
  t.teardown(watch.stop);
  callers.start();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  await until(() => watch.stalls.length > 0 && callers.rate.skipped > 0).finally(() => callers.close());
  t.ok(callers.rate.skipped >= 19 && callers.rate.reachedPerSecond < 100);
  t.same([...new Set(callers.calls.map(({ outcome }) => outcome))], ["unknown"]);
});

t.test("a power cut drops exactly the bytes after each write-ahead log's last sync", async (t) => {
  const [location, records] = [temporaryFolder(t), temporaryFolder(t)];
  let append = () => {};
  const binding: LevelBinding = { db_open: async () => {}, batch_init: () => ({}), batch_write: async () => append() };
  recordSyncs(binding, records);
  t.throws(() => dropUnsynced(records), /recorded no synced writes/);
  const database = {};
  await binding.db_open(database, location, {});
  const write = (log: number, text: string, sync: boolean) => {
    append = () => appendFileSync(join(location, `00000${log}.log`), text);
    return binding.batch_write(binding.batch_init(database), { sync });
  };
  await write(1, "a", false);
  await write(1, "b", true);
  await write(1, "c", false);
  await write(2, "d", true);
  await write(3, "e", false);
  dropUnsynced(records);
  t.same(
    [1, 2, 3].map((log) => readFileSync(join(location, `00000${log}.log`), "utf8")),
    ["ab", "d", ""],
  );
});

t.test("a saved history gives the same verdict, however an editor has saved it", async (t) => {
  const path = join(temporaryFolder(t), "history");
  const violations = [{ rule: "no exit", message: "node 2 aborted", calls: [] }];
  const runs = [
    { ...runWith(plant(CORRECT, "duplicate")), violations },
    { ...runWith(CORRECT), system: "etcd" },
  ];
  saveHistory(path, runs);
  const text = readFileSync(path, "utf8");
  for (const saved of [
    text.trim(),
    `\ufeff${text.replaceAll("\n", "\r\n\r\n")}`,
    Buffer.from(`\ufeff${text}`, "utf16le"),
  ]) {
    writeFileSync(path, saved);
    t.same(loadHistory(path), runs);
  }
  writeFileSync(path, text.replace(/.*\n$/, ""));
  t.throws(() => loadHistory(path), /etcd made 40 calls, but the history has 39/);
  writeFileSync(`${path}.run.json`, "{}");
  t.throws(() => loadHistory(path), /has changed since the run/);
  rmSync(`${path}.run.json`);
  t.match(loadHistory(path).map(summarize).map(reportText), [
    /no number twice/,
    /Checks left out: old documents, changes hold, events/,
  ]);
  writeFileSync(path, text.replace('"last":2', '"last":"2"'));
  t.throws(() => loadHistory(path), /line 3: last must be a whole number/);
  writeFileSync(path, "\n");
  t.throws(() => loadHistory(path), /it has no calls/);
});

t.test("a history with random damage is checked or rejected, and never crashes the checker", async (t) => {
  const path = join(temporaryFolder(t), "history");
  const text = CORRECT.map((one) => JSON.stringify({ system: "Folio", ...one })).join("\n");
  const values = ["null", "-1", "0", "1e15", "1.5", '""', '"ok"', '"unknown"', "[]", "", "\n"];
  const random = seeded(1);
  const damage = (value: string) => (random() < 0.002 ? `${values[Math.floor(random() * values.length)]}` : value);
  const outcomes = new Set<string>();
  for (let round = 0; round < 200; round++) {
    writeFileSync(path, text.replace(/(?<=:)[^,}]+/g, damage));
    try {
      for (const run of loadHistory(path)) outcomes.add(summarize(run).verdict);
    } catch (error) {
      outcomes.add(error instanceof UsageError ? "rejected" : String(error));
    }
  }
  t.same([...outcomes].sort(), ["correct", "rejected", "wrong"]);
});
