import { readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import t, { type Test } from "tap";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { hasCommit, LAST_RELEASE, readAt } from "../cluster/harness/earlier-version.js";
import { inProcessCluster, realCluster, WITH_SAMPLES } from "../cluster/harness/real-cluster.js";
import { isListedBreak } from "../released/listed-breaks.js";
import { runsFurtherCases, withFurtherCases } from "../support/further-cases.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { testAnyLanguage } from "./any-language.js";
import { appliesTo, parseBehaviours, selfSigned } from "./behaviour-setup.js";
import { testDenials } from "./denials.js";
import { go } from "./go.js";
import { drawsInLanes } from "./lanes.js";
import { type Driver, outputOf, type Workbench } from "./language.js";
import { testOverload } from "./overload.js";
import { python } from "./python.js";
import { CLIENT_KEY, Run } from "./run.js";
import { testSettling } from "./settling.js";
import { testSparseDraws } from "./sparse-draws.js";
import { testTokens } from "./tokens.js";
import { testTransactions } from "./transactions.js";
import { overRest, typescriptDriver } from "./typescript.js";

/** With FOLIO_TEST_ALL=1, a missing toolchain fails the test instead of skipping that language. */
const mustHaveAll = process.env["FOLIO_TEST_ALL"] === "1";

const source = new URL("../../../clients/behaviours.yaml", import.meta.url);
const behaviours = parseBehaviours(readFileSync(source, "utf8"));

// Callers rely on what the last release promised, so a behaviour that was edited or removed since then also runs in its
// released form.
const { commit } = LAST_RELEASE;
if (hasCommit(commit)) {
  for (const released of parseBehaviours(readAt(commit, "clients/behaviours.yaml"))) {
    const isCovered = behaviours.some(({ steps }) => isDeepStrictEqual(steps, released.steps));
    if (isCovered || isListedBreak(released.name)) continue;
    const not_in = behaviours.find(({ name }) => name === released.name)?.not_in ?? released.not_in ?? "";
    behaviours.push({ ...released, not_in, name: `${released.name} (as of ${commit})` });
  }
}

t.test("all clients behave the same", async (t) => {
  const cluster = await realCluster(t, { env: { API_KEYS: CLIENT_KEY } });
  const open = await inProcessCluster(t, { nodes: 1 });
  // The README examples draw from a cluster like that of `npm start`.
  const local = await inProcessCluster(t, { nodes: 1, env: WITH_SAMPLES });
  const certificate = selfSigned(temporaryFolder(t));
  let clients = 0;

  const behaves = async (t: Test, language: string, driver: Driver, variant = language): Promise<void> => {
    clients += 1;
    const usesRest = language === "fetch";
    if (!usesRest) await drawsInLanes(t, driver);
    if (!usesRest) await testSparseDraws(t, driver, language !== python.name);
    if (!usesRest) await testOverload(t, driver);
    if (!usesRest) await testDenials(t, driver);
    if (!usesRest) await testSettling(t, driver);
    if (!usesRest) await t.test("numbers follow a transaction", (t) => testTransactions(t, driver, open.grpc(1)));
    await t.test("tokens", (t) => testTokens(t, driver, usesRest));
    for (const [number, behaviour] of behaviours.entries()) {
      if (!appliesTo(behaviour, language, variant)) continue;
      await t.test(behaviour.name, async (t) => {
        const run = new Run(t, { driver, cluster, certificate, usesRest, prefix: `C${clients}B${number}-` });
        for (const step of behaviour.steps) await run.step(step);
      });
    }
  };

  await t.test("TypeScript", (t) => behaves(t, "TypeScript", typescriptDriver(t)));
  if (runsFurtherCases) await t.test("fetch", (t) => behaves(t, "fetch", typescriptDriver(t, overRest)));
  for (const language of [python, go]) {
    const missing = language.missing();
    const skip = missing === undefined || mustHaveAll ? false : `left out: ${missing}`;
    await t.test(language.name, { skip }, async (t) => {
      if (missing !== undefined) return void t.fail(missing);
      const workbench = await language.install(temporaryFolder(t));
      const drivers = Object.entries(workbench.drivers);
      for (const [name, driver] of withFurtherCases(drivers.slice(0, 1), drivers.slice(1))) {
        await t.test(`with ${name}`, (t) => behaves(t, language.name, driver(t), name));
      }
      const { ownTests } = workbench;
      if (ownTests) await t.test("the client works in real programs", (t) => ownTests(t, { guarded: cluster, open }));
      await t.test("the client's source passes its linters, and its README examples run", (t) =>
        isInOrder(t, workbench, local),
      );
    });
  }
  if (!runsFurtherCases) return;
  await t.test("the REST API can be used without a client library", (t) => testAnyLanguage(t, cluster, mustHaveAll));
});

async function isInOrder(t: Test, workbench: Workbench, cluster: LocalCluster): Promise<void> {
  for (const [name, judge] of Object.entries(workbench.linters)) {
    t.match(await outputOf(judge), judge.says ?? /^$/, name);
  }
  t.not(workbench.examples.length, 0, "the test found the examples");
  for (const example of workbench.examples) {
    const source = example.replace(/127\.0\.0\.1:909\d/g, cluster.grpc(1));
    t.match(
      await outputOf(await workbench.example(source)),
      /^INV\d{4}-0001\n$/,
      "every example gets the same number for the same document",
    );
  }
}
