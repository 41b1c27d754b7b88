import t from "tap";
import { parseChaosOptions } from "../../bench/chaos/options.js";
import { chaosPage } from "../../bench/chaos/page.js";
import { Progress } from "../../bench/chaos/progress.js";
import { reportText, summarize } from "../../bench/chaos/report.js";
import { runSchedule } from "../../bench/chaos/run.js";
import { type Injector, NotInjected } from "../../bench/chaos/system.js";
import { localFolio } from "../../bench/chaos/systems/local-folio.js";
import { machine } from "../../bench/lib/printing.js";
import { within } from "../cluster/harness/wait.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { camera, noBrowser, openBrowser } from "../tools/console/browser.js";

t.test("a chaos run reports only the faults that happened", async (t) => {
  const options = parseChaosOptions(["--rate", "20", "--schedule", "member:follower,slow:follower:1"], {});
  if (options === undefined) throw new Error("the options asked for help");
  const system = await localFolio(temporaryFolder(t), options, undefined, () => ({}));
  t.teardown(() => within("the nodes to stop", system.stop()));
  await system.start();
  let runs = 0;
  const runWith = async (member: Injector) => {
    const progress = new Progress({ write: () => true, isTTY: false, columns: 80 });
    const sequences = { draw: `D${++runs}`, batch: `B${runs}`, reserve: `R${runs}` };
    const changed = { ...system, sequences, injectors: { ...system.injectors, member } };
    const interruption = new AbortController().signal;
    const run = runSchedule(changed, { ...options, pace: undefined, interruption, progress, missingCalls: [] });
    return summarize(await within("the run to end", run));
  };

  // The other follower is frozen while the removal is tried, so the cluster can't spare a node.
  const refused = await runWith(async (nodes, fault) => {
    const terms = await Promise.all([1, 2, 3].map((node) => system.leadingTerm(node)));
    const other = [1, 2, 3].find((node) => !nodes.includes(node) && terms[node - 1] === undefined) ?? 0;
    await system.cluster.kill(other, "SIGSTOP");
    return (system.injectors.member as Injector)(nodes, fault).finally(() => system.cluster.kill(other, "SIGCONT"));
  });
  t.match(
    refused,
    {
      verdict: "correct",
      faults: [{ kind: "slow" }],
      notRun: [{ kind: "member", reason: /^the removal was refused while node \d was (missing|behind)$/ }],
    },
    reportText(refused),
  );

  const unexcused = await runWith(() => Promise.reject(new NotInjected("a healthy cluster said no")));
  t.match(unexcused, {
    verdict: "wrong",
    faults: [],
    violations: [{ rule: "recovery", message: "a healthy cluster said no" }],
    notRun: [{ kind: "member" }, { kind: "slow", reason: "the run ended early" }],
  });

  await t.test("its page fits a phone", { skip: noBrowser }, async (t) => {
    const page = await (await openBrowser(t)).newPage({ viewport: { width: 360, height: 740 } });
    const context = { at: new Date().toISOString(), version: "", machine: machine(), planted: undefined };
    const systems = [{ ...refused, load: 10 * machine().processors }];
    await page.setContent(chaosPage({ ...options, ...context, settings: [], checks: [], bucketMs: 0, systems }));
    await camera(page)("chaos-phone");
    t.equal(await page.evaluate("document.documentElement.scrollWidth"), 360);
    t.match(await page.locator(".verdict").textContent(), /1 fault didn't run\s+The machine was overloaded/);
    t.notMatch(await page.locator("#pauses").textContent(), "is removed");
  });
});
