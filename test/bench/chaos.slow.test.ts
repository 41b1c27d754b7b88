import t, { type Test } from "tap";
import type { Call } from "../../bench/chaos/history.js";
import type { ChaosReport } from "../../bench/chaos/page.js";
import { SLOW_DISK_MS } from "../../bench/chaos/schedule.js";
import { isInstalled } from "../../bench/lib/child.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { spawnChaos, startChaos } from "./chaos-process.js";

function run(t: Test, options: readonly string[], folder = temporaryFolder(t)) {
  return spawnChaos(t, folder, options).ended();
}

function chaos(t: Test, line: string) {
  return startChaos(t, ["--seed", "20", "--target", "leader", ...line.split(" ")]).results();
}

t.test("the chaos harness injects leader faults, and each has an effect", async (t) => {
  const { code, output, calls, report } = await chaos(t, "--seconds 19 --faults partition,slow-disk,clock,member");
  t.equal(code, 0, output);
  const { faults, leaders, checked } = report.systems[0] as ChaosReport["systems"][number];
  t.equal(checked.calls, calls.length);
  const successful = calls.filter(({ outcome }) => outcome === "ok");
  t.same(faults.map(({ kind }) => kind).sort(), ["clock", "member", "partition", "slow-disk"]);
  for (const { kind, nodes, fromMs, toMs } of faults) {
    // Call times are in microseconds. A call counts as slowed if it took more than half of the disk's delay.
    const isSlowed = ({ start_us, end_us }: Call) =>
      start_us > fromMs * 1000 && start_us < toMs * 1000 && end_us - start_us > SLOW_DISK_MS * 500;
    const isReplaced = leaders.some((next) => next.fromMs > fromMs && next.node !== nodes[0]);
    t.ok(kind === "slow-disk" ? successful.some(isSlowed) : isReplaced, `${kind} had an effect`);
  }
});

t.test("an injected stale read makes a chaos run fail", async (t) => {
  const { code, output, page, folder } = await chaos(t, "--seconds 1 --faults kill,term --plant stale-read");
  t.match(output, /Faults that didn't run: (kill|term) \(--seconds 1 is too short\)/);
  t.match(await run(t, ["--check", "history"], folder), { code: 1, output: /WRONG: real time/ });
  t.equal(code, 1);
  t.match(output, /WRONG: real time: CHAOS: draw \S+ returned before read #\d+ was invoked/);
  t.match(page, 'class="verdict wrong"');
});

// In a `burst`, many extra callers draw at once. `pair` cuts the link between two nodes, which both still reach the
// others.
t.test("the chaos harness injects the `burst` and `pair` faults on links with added latency", async (t) => {
  const { code, output, calls, report } = await chaos(t, "--seconds 9 --faults burst,pair --burst 200 --round-trip 20");
  t.equal(code, 0, output);
  t.same(new Set(report.systems[0]?.faults.map(({ kind }) => kind)), new Set(["burst", "pair"]));
  // The regular clients are callers 0 to 11, so caller 12 is the burst.
  const burst = calls.filter(({ caller, outcome }) => caller === 12 && outcome === "ok");
  t.equal(burst.length, 200);
  t.ok(burst.every(({ start_us, end_us }) => end_us - start_us >= 20_000));
});

t.test("the catch-up measurement sends its data through the link with limited bandwidth", async (t) => {
  const { code, output } = await run(t, ["--measure", "catch-up", "--bandwidth", "8"]);
  t.equal(code, 0, output);
  const [, kilobytes, ms] = /(\d+) kB received; (\d+) ms/.exec(output) ?? [];
  t.ok(Number(kilobytes) > 500 && Number(ms) > 500, output);
});

t.test("a frozen leader is measured until a checkout succeeds at its successor", async (t) => {
  const { code, output } = await run(t, ["--measure", "frozen-leader"]);
  t.equal(code, 0, output);
  t.match(output, /\d+ ms until a checkout succeeds; \d+ failed calls; [1-9]\d* elections/);
});

const skip = !isInstalled("etcd") && process.env["FOLIO_TEST_ALL"] === undefined && "etcd is not installed";
t.test("the chaos harness injects the same fault into etcd", { skip }, async (t) => {
  const { code, output, report, calls } = await chaos(t, "--schedule partition,power-cut --against etcd");
  t.match(output, /Calls left out: reserve, confirm, .*void list \(not possible with etcd\).*starting etcd/s);
  t.match(output, /didn't run: power-cut.*left out: power cut.*every check that applies passed/s);
  t.same(new Set(calls.map(({ op }) => op)), new Set(["draw", "batch", "read"]), "neither system got other calls");
  t.equal(code, 0, output);
  t.same(
    report.systems.map(({ system }) => system),
    ["Folio", "etcd"],
  );
  for (const { leaders } of report.systems) t.ok(new Set(leaders.map(({ node }) => node)).size > 1);
});
