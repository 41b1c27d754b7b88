import { spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import t from "tap";
import { limitCpu, requireCpuQuota } from "../../bench/chaos/cpu-quota.js";
import { overloadRows, recoveryMs } from "../../bench/chaos/overload.js";
import { generate, prepareGenerator } from "../../bench/offered/generators.js";
import { arrivalTimes, type Draw, requireOffered } from "../../bench/offered/plan.js";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/grpc.js";

/** The overload lasts from `fromMs` to `toMs`. The load is light before that, and afterwards until `endMs`. */
const PHASES = { fromMs: 1000, toMs: 3000, endMs: 7000 };

/** Draws that start at these times and time out. A Draw is [start in ms, end in ms, outcome]. */
function failedAt(...startsMs: number[]): Draw[] {
  return startsMs.map((startMs) => [startMs, startMs + 2000, "OUTCOME_UNKNOWN"]);
}

t.test("only draws that succeed during the overload count towards its rate", async (t) => {
  const light: Draw[] = [
    [500, 510, "ok"],
    [5000, 5010, "ok"],
  ];
  const draws: Draw[] = [...light, [1000, 1100, "ok"], [2900, 3500, "ok"], ...failedAt(1500, 1600, 1700, 1800)];
  // The cluster's capacity is 2 draws per second. It issued 7 numbers, of which 4 reached a caller. The last row leaves
  // out the light load's 2 numbers, so the 3 that reached no caller are 60 % of 5.
  t.same(overloadRows(draws, PHASES, 2, 7), {
    "offered/s": 3,
    "successful/s": 0.5,
    "% of the capacity succeeded": 25,
    "% in the second half": 0,
    "numbers reached no caller": 3,
    "% of the issued numbers": 60,
  });
  t.equal(overloadRows([[1900, 2100, "ok"]], PHASES, 2, 1)["% in the second half"], 50);
});

t.test("a cluster has recovered once no draw fails for a second", async (t) => {
  t.equal(recoveryMs(failedAt(2900), PHASES), 0);
  t.equal(recoveryMs(failedAt(4200, 3500, 6500), PHASES), 1200);
  t.equal(recoveryMs(failedAt(3500, 4400, 5300, 6200), PHASES), undefined);
});

t.test("arrivals follow the rate of each step", async (t) => {
  const times = arrivalTimes([
    { perSecond: 1000, seconds: 2 },
    { perSecond: 8000, seconds: 1 },
  ]);
  const early = times.filter((atMs) => atMs < 2000).length;
  t.ok(Math.abs(early - 2000) < 400 && Math.abs(times.length - early - 8000) < 800, `${early} of ${times.length}`);
  t.ok(times.every((atMs, index) => atMs >= (times[index - 1] ?? 0) && atMs < 3000));
});

t.test("a generator that stalls is reported, even if it catches up", async (t) => {
  const arrivalsMs = Array.from({ length: 300 }, (_, index) => index * 10);
  t.doesNotThrow(() => requireOffered(arrivalsMs, failedAt(...arrivalsMs.map((atMs) => atMs + 20)), 0, 3000));
  const stalled = failedAt(...arrivalsMs.map((atMs) => Math.max(atMs, 1000)));
  t.throws(() => requireOffered(arrivalsMs, stalled, 0, 3000), /too slow: 50 of 300 draws started over 500 ms late/);
});

t.test("unary callers send no more than their limit, over all their connections", async (t) => {
  const { address } = await startTestServer(t, { backend: await domainBackend(t) });
  const plan = { addresses: [address], sequence: "SG", deadlineMs: WAIT_MS, callers: 0, loopMs: 0 };
  const burst = { arrivalsMs: [0, 0, 0, 0, 0], connections: 2, inFlightMax: 3 };
  const draws = await generate(await prepareGenerator("folio", "grpc"), { ...plan, ...burst });
  t.same(
    draws.map(([, , outcome]) => outcome),
    ["NOT_EXECUTED", "NOT_EXECUTED", "ok", "ok", "ok"],
  );
});

t.test("a CPU quota applies until it is lifted, or else the error says what it needs", async (t) => {
  try {
    requireCpuQuota(0.25);
  } catch (error) {
    t.match(String(error), /--cores needs Linux with cgroup v1, and permission/);
    return;
  }
  const child = spawn("cat");
  t.teardown(() => void child.kill());
  const cgroup = () => /\bcpu\b.*:(.*)/.exec(readFileSync(`/proc/${child.pid}/cgroup`, "utf8"))?.[1];
  const before = cgroup();
  const lift = limitCpu([child.pid as number], 0.25);
  const folder = `/sys/fs/cgroup/cpu${cgroup()}`;
  t.equal(readFileSync(`${folder}/cpu.cfs_quota_us`, "utf8"), "25000\n");
  lift();
  t.equal(cgroup(), before);
  t.notOk(existsSync(folder));
});
