import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import t, { type Test } from "tap";
import { parse } from "yaml";
import type { LocalCluster } from "../../src/cli/launcher/launcher.js";
import { hasCommit, readAt } from "../cluster/harness/earlier-version.js";
import { inProcessCluster, realCluster } from "../cluster/harness/real-cluster.js";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { clusterOfRelease, skipWithout } from "../long/upgrade/release-cluster.js";
import { yearsAgo } from "../support/clock.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { testAnyLanguage } from "./any-language.js";
import { testDenials } from "./denials.js";
import type { Certificate } from "./faulty-proxy.js";
import { go } from "./go.js";
import { drawsInLanes } from "./lanes.js";
import { type Driver, outputOf, type Workbench } from "./language.js";
import { testOverload } from "./overload.js";
import { python } from "./python.js";
import { type Behaviour, CLIENT_KEY, Run } from "./run.js";
import { testSettling } from "./settling.js";
import { testSparseDraws } from "./sparse-draws.js";
import { testTokens } from "./tokens.js";
import { testTransactions } from "./transactions.js";
import { overRest, typescriptDriver } from "./typescript.js";

/** With FOLIO_TEST_ALL=1, a missing toolchain fails the test instead of skipping that language. */
const mustHaveAll = process.env["FOLIO_TEST_ALL"] === "1";

const source = new URL("../../../clients/behaviours.yaml", import.meta.url);
const behaviours = parseBehaviours(readFileSync(source, "utf8"));

/** The years 2025 and 2026 stand for the last two years, also in a released file, which can't be edited. */
function parseBehaviours(text: string): Behaviour[] {
  const current = text.replaceAll(/\b202[56]\b/g, (year) => String(yearsAgo(2027 - Number(year))));
  return parse(current, expandEach);
}

/** Replaces each list item that has `each: [first, last]` with one for every counter. */
function expandEach(_key: unknown, value: unknown): unknown {
  if (!Array.isArray(value) || !value.some((item) => item?.each)) return value;
  return value.flatMap(({ each: [first, last] = [0, 0], ...item }) =>
    Array.from({ length: last - first + 1 }, (_, index) =>
      JSON.parse(JSON.stringify(item).replace("#", first + index)),
    ),
  );
}

/** Released behaviours that may fail today, by name. List only those that assert a rejection or a message's wording. */
const OUTDATED: readonly string[] = [
  "periods are closed, softly and for good",
  "over REST, the error names a wrong port or scheme",
];

/** The last release whose nodes send no state with a document's numbers. */
const STATELESS_FIND = "a4c1f07f";

const RELEASES = [
  "25897f9c",
  "153d27b8",
  "cf310378",
  "b99b6ff6",
  "ce746d44",
  "a4c1f07f",
  "6d796750",
  "f2b3fb2b",
  "2bdd0ff4",
  "5ee0bec9",
  "9f6c8af1",
  "825b8bbd",
  "50aa01eb",
  "682ae825",
  "bbc889a5",
  "65fb1376",
];

// Callers rely on what a release promised, so a behaviour that was edited or removed since then also runs in its released form.
for (const commit of RELEASES.filter(hasCommit)) {
  for (const released of parseBehaviours(readAt(commit, "clients/behaviours.yaml"))) {
    const isCovered = behaviours.some(({ steps }) => isDeepStrictEqual(steps, released.steps));
    if (isCovered || OUTDATED.includes(released.name)) continue;
    const not_in = behaviours.find(({ name }) => name === released.name)?.not_in ?? released.not_in ?? "";
    behaviours.push({ ...released, not_in, name: `${released.name} (as of ${commit})` });
  }
}

function selfSigned(folder: string): Certificate {
  const [cert, key] = [join(folder, "cert.pem"), join(folder, "key.pem")];
  const asked = "req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost".split(" ");
  const names = ["-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1"];
  const { status, stderr } = spawnSync("openssl", [...asked, ...names, "-keyout", key, "-out", cert], {
    timeout: WAIT_MS,
  });
  if (status !== 0) throw new Error(`openssl made no certificate: ${stderr}`);
  return { cert: readFileSync(cert, "utf8"), key: readFileSync(key, "utf8") };
}

t.test("all clients behave the same", async (t) => {
  const cluster = await realCluster(t, { env: { API_KEYS: CLIENT_KEY } });
  // The README examples have no API key, so they need a cluster that requires none, like that of `npm start`.
  const open = await inProcessCluster(t, { nodes: 1 });
  const certificate = selfSigned(temporaryFolder(t));
  let clients = 0;

  const skipOlder = skipWithout(STATELESS_FIND);
  const older = skipOlder ? undefined : (await clusterOfRelease(t, STATELESS_FIND, { nodes: 1 })).cluster;
  const followsTransactions = async (t: Test, driver: Driver): Promise<void> => {
    await t.test("numbers follow a transaction", (t) => testTransactions(t, driver, open.grpc(1)));
    await t.test("also with a node of 0.17.0", { skip: skipOlder }, (t) =>
      testTransactions(t, driver, older?.grpc(1) ?? ""),
    );
  };

  const behaves = async (t: Test, language: string, driver: Driver, variant = language): Promise<void> => {
    clients += 1;
    const usesRest = language === "fetch";
    if (!usesRest) await drawsInLanes(t, driver);
    if (!usesRest) await testSparseDraws(t, driver, language !== python.name);
    if (!usesRest) await testOverload(t, driver);
    if (!usesRest) await testDenials(t, driver);
    if (!usesRest) await testSettling(t, driver);
    if (!usesRest) await followsTransactions(t, driver);
    await t.test("tokens", (t) => testTokens(t, driver, usesRest));
    for (const [number, { name, steps, not_in = "", only_in = language }] of behaviours.entries()) {
      if (not_in.split(" ").some((one) => one === language || one === variant) || only_in !== language) continue;
      await t.test(name, async (t) => {
        const run = new Run(t, { driver, cluster, certificate, usesRest, prefix: `C${clients}B${number}-` });
        for (const step of steps) await run.step(step);
      });
    }
  };

  await t.test("TypeScript", (t) => behaves(t, "TypeScript", typescriptDriver(t)));
  await t.test("fetch", (t) => behaves(t, "fetch", typescriptDriver(t, overRest)));
  for (const language of [python, go]) {
    const missing = language.missing();
    const skip = missing === undefined || mustHaveAll ? false : `left out: ${missing}`;
    await t.test(language.name, { skip }, async (t) => {
      if (missing !== undefined) return void t.fail(missing);
      const workbench = await language.install(temporaryFolder(t));
      for (const [name, driver] of Object.entries(workbench.drivers)) {
        await t.test(`with ${name}`, (t) => behaves(t, language.name, driver(t), name));
      }
      const { ownTests } = workbench;
      if (ownTests) await t.test("the client works in real programs", (t) => ownTests(t, { guarded: cluster, open }));
      await t.test("the client's source passes its linters, and its README examples run", (t) =>
        isInOrder(t, workbench, open),
      );
    });
  }
  await t.test("the REST API can be used without a client library", (t) => testAnyLanguage(t, cluster, mustHaveAll));
});

async function isInOrder(t: Test, workbench: Workbench, cluster: LocalCluster): Promise<void> {
  for (const [name, judge] of Object.entries(workbench.linters)) {
    t.match(await outputOf(judge), judge.says ?? /^$/, name);
  }
  t.not(workbench.examples.length, 0, "the test found the examples");
  for (const example of workbench.examples) {
    const source = example.replace(/127\.0\.0\.1:909\d/g, cluster.grpc(1));
    t.equal(
      await outputOf(await workbench.example(source)),
      "INV000001\n",
      "every example gets the same number for the same document",
    );
  }
}
