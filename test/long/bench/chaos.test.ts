import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import t, { type Test } from "tap";
import type { Call } from "../../../bench/chaos/history.js";
import type { ChaosReport } from "../../../bench/chaos/page.js";
import { SLOW_DISK_MS } from "../../../bench/chaos/schedule.js";
import { isInstalled } from "../../../bench/lib/child.js";
import { within } from "../../cluster/harness/wait.js";
import { temporaryFolder } from "../../support/temporary-folder.js";

const MAIN = fileURLToPath(new URL("../../../bench/chaos/main.js", import.meta.url));

function run(folder: string, options: readonly string[]) {
  return within(
    "the chaos run to end",
    new Promise<{ code: unknown; output: string }>((resolve) => {
      execFile(
        process.execPath,
        [MAIN, ...options],
        { env: { ...process.env, TMPDIR: folder } },
        (error, stdout, stderr) => resolve({ code: error?.code ?? 0, output: stdout + stderr }),
      );
    }),
  );
}

async function chaos(t: Test, line: string) {
  // The path of tap's own folder is too long for the sockets of worker processes.
  const folder = temporaryFolder(t);
  const outputs = ["page", "json", "history"].flatMap((name) => [`--${name}`, join(folder, name)]);
  const options = [
    "--seed",
    "20",
    "--clients",
    "12",
    "--rate",
    "100",
    "--target",
    "leader",
    ...line.split(" "),
    ...outputs,
  ];
  const { code, output } = await run(folder, options);
  const read = (name: string) => readFileSync(join(folder, name), "utf8");
  const calls = read("history")
    .split("\n")
    .filter(Boolean)
    .map((text) => JSON.parse(text) as Call);
  return { code, output, calls, page: read("page"), report: JSON.parse(read("json") || "{}") as ChaosReport };
}

t.test("the chaos harness injects leader faults, and all call types still return correct results", async (t) => {
  const { code, output, calls, report } = await chaos(t, "--seconds 19 --faults partition,slow-disk,clock,member");
  t.equal(code, 0, output);
  const { faults, leaders, checked } = report.systems[0] as ChaosReport["systems"][number];
  t.equal(checked.calls, calls.length);
  const successful = calls.filter(({ outcome }) => outcome === "ok");
  t.equal(
    new Set(successful.map(({ op, protocol }) => `${op} ${protocol}`)).size,
    10,
    "all five calls succeeded over both protocols",
  );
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
  const { code, output, page } = await chaos(t, "--seconds 1 --faults kill --plant stale-read");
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
  const { code, output } = await run(temporaryFolder(t), ["--measure", "catch-up", "--bandwidth", "8"]);
  t.equal(code, 0, output);
  const [, kilobytes, ms] = /(\d+) kB received; (\d+) ms/.exec(output) ?? [];
  t.ok(Number(kilobytes) > 500 && Number(ms) > 500, output);
});

t.test("a frozen leader is measured until a checkout succeeds at its successor", async (t) => {
  const { code, output } = await run(temporaryFolder(t), ["--measure", "frozen-leader"]);
  t.equal(code, 0, output);
  t.match(output, /\d+ ms until a checkout succeeds; \d+ failed calls; [1-9]\d* elections/);
});

const skip = !isInstalled("etcd") && process.env["FOLIO_TEST_ALL"] === undefined && "etcd is not installed";
t.test("the chaos harness injects the same fault into etcd", { skip }, async (t) => {
  const { code, output, report } = await chaos(t, "--seconds 1 --faults partition --against etcd");
  t.equal(code, 0, output);
  t.same(
    report.systems.map(({ system }) => system),
    ["Folio", "etcd"],
  );
  for (const { leaders } of report.systems) t.ok(new Set(leaders.map(({ node }) => node)).size > 1);
});
