import { join, relative, resolve, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import t, { type Test } from "tap";
import { folderOfVersion, hasCommit, LAST_RELEASE, readAt } from "../cluster/harness/earlier-version.js";
import { inProcessCluster, realCluster } from "../cluster/harness/real-cluster.js";
import { isListedBreak } from "../released/listed-breaks.js";
import { ROOT } from "../runner/files.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { appliesTo, parseBehaviours, selfSigned } from "./behaviour-setup.js";
import { go } from "./go.js";
import { type Driver, outputOf } from "./language.js";
import { python } from "./python.js";
import { CLIENT_KEY, Run } from "./run.js";
import { testTransactions } from "./transactions.js";

// Applications upgrade their client later than the cluster. So the last release's clients, built from git's history,
// must still show that release's behaviours with today's nodes.

const { commit, version } = LAST_RELEASE;
const mustHaveAll = process.env["FOLIO_TEST_ALL"] === "1";
const skip = !mustHaveAll && !hasCommit(commit) && "this checkout has no history";

/** Bundles today's TypeScript driver with the release's client. */
async function releasedTypescript(): Promise<typeof import("./typescript.js")> {
  const folder = folderOfVersion(commit);
  const releasedSources: Plugin = {
    name: "released sources",
    setup({ onResolve }) {
      onResolve({ filter: /^\.\.\/\.\.\/src\// }, ({ path, resolveDir }) => {
        if (!resolveDir.startsWith(join(ROOT, "test") + sep)) return undefined;
        return { path: join(folder, relative(ROOT, resolve(resolveDir, path))).replace(/\.js$/, ".ts") };
      });
    },
  };
  // Inside the checkout, where its packages are found.
  const outfile = join(ROOT, "dist/earlier/client-tests", `${commit}-driver.mjs`);
  await build({
    entryPoints: [join(ROOT, "test/clients/typescript.ts")],
    plugins: [releasedSources],
    packages: "external",
    bundle: true,
    platform: "node",
    format: "esm",
    outfile,
  });
  return import(pathToFileURL(outfile).href);
}

/** @returns the release's folder `clients` */
async function unpackClients(t: Test): Promise<string> {
  const folder = temporaryFolder(t);
  const archive = join(folder, "clients.tar");
  await outputOf({ program: "git", parameters: ["archive", "--output", archive, commit, "clients"], cwd: ROOT });
  await outputOf({ program: "tar", parameters: ["-xf", archive, "-C", folder] });
  return join(folder, "clients");
}

t.test(`the clients of ${version} work with today's nodes`, { skip }, async (t) => {
  const behaviours = parseBehaviours(readAt(commit, "clients/behaviours.yaml"));
  const cluster = await realCluster(t, { env: { API_KEYS: CLIENT_KEY } });
  const open = await inProcessCluster(t, { nodes: 1 });
  const certificate = selfSigned(temporaryFolder(t));
  let clients = 0;

  const behaves = async (t: Test, language: string, driver: Driver, variant?: string): Promise<void> => {
    clients += 1;
    const usesRest = language === "fetch";
    if (!usesRest) await t.test("numbers follow a transaction", (t) => testTransactions(t, driver, open.grpc(1)));
    for (const [number, behaviour] of behaviours.entries()) {
      if (!appliesTo(behaviour, language, variant) || isListedBreak(behaviour.name)) continue;
      await t.test(behaviour.name, async (t) => {
        const run = new Run(t, { driver, cluster, certificate, usesRest, prefix: `C${clients}B${number}-` });
        for (const step of behaviour.steps) await run.step(step);
      });
    }
  };

  const { overRest, typescriptDriver } = await releasedTypescript();
  await t.test("TypeScript", (t) => behaves(t, "TypeScript", typescriptDriver(t)));
  await t.test("fetch", (t) => behaves(t, "fetch", typescriptDriver(t, overRest)));
  const sources = await unpackClients(t);
  for (const language of [python, go]) {
    const missing = language.missing();
    const skip = missing === undefined || mustHaveAll ? false : `left out: ${missing}`;
    await t.test(language.name, { skip }, async (t) => {
      if (missing !== undefined) return void t.fail(missing);
      const { drivers } = await language.install(temporaryFolder(t), join(sources, language.name.toLowerCase()));
      for (const [name, driver] of Object.entries(drivers)) {
        await t.test(`with ${name}`, (t) => behaves(t, language.name, driver(t), name));
      }
    });
  }
});
