import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import t, { type Test } from "tap";
import { localPorts } from "../../src/tools/cli/launcher/ports.js";
import { codeIn, programsIn } from "../clients/language.js";
import { freeOffset } from "../cluster/harness/folio-cluster.js";
import { waitingInvoice } from "../docs/afterwards/waiting-invoice.js";
import { replaysRecordedLogs } from "../released/logs/installed-replay.js";
import { withoutPostgres } from "../support/postgres.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { bundles, compiles, lints, requires, runsInNext, TOOLS } from "./build-tools.js";
import { type Guide, OwnProject } from "./own-project.js";

const root = fileURLToPath(new URL("../../../", import.meta.url));
/** Installing from git builds Folio again, which takes minutes, so a separate job does it. */
const isLong = process.env["FOLIO_TEST_PACKAGE"] === "long";
const unlessLong = !isLong && "only with FOLIO_TEST_PACKAGE=long";
/** Folders in `dist` that running tests write to. */
const WRITTEN_BY_TESTS: ReadonlySet<string> = new Set(["earlier", "docs"]);
const aNumber = /^INV\d{4}-0001\n$/;

/** Reads a page's three commands and its program. */
async function guideIn(path: string): Promise<Guide> {
  const page = await readFile(join(root, path), "utf8");
  const block = /^```\n([^`]*npm install folio-numbers[^`]*)^```$/m.exec(page)?.[1] ?? "";
  const commands = block.split("\n").flatMap((line) => /^\$ (.*?)(?: +#.*)?$/.exec(line)?.[1] ?? []);
  const [install, cluster, run, ...more] = commands;
  const [program] = programsIn(page, "ts");
  if (install === undefined || cluster === undefined || run === undefined || program === undefined || more.length > 0) {
    throw new Error(`${path} does not show three commands and a program: ${block}`);
  }
  return { install, cluster, run, program };
}

/** Prefers the Node that .ci/run has installed. @returns the path of the program */
async function installNode(version: number, home: OwnProject): Promise<string> {
  const nodes = process.env["FOLIO_TEST_NODES"];
  if (nodes !== undefined && existsSync(join(nodes, `${version}/node`))) return join(nodes, `${version}/node`);
  await home.output(`npm install --silent node@${version}`);
  return join(home.folder, "node_modules/node/bin/node");
}

const LEVELDB_LIBRARIES = ["abstract-level", "classic-level"];

/**
 * Installs Folio into a project that already has newer versions of the LevelDB libraries. They are fakes that satisfy
 * the version ranges of the `level` package, and throw if Folio loads them instead of its pinned ones.
 */
async function installOtherLevelDb(app: OwnProject, tarball: string): Promise<void> {
  for (const name of LEVELDB_LIBRARIES) {
    const folder = join(app.folder, name);
    const [major] = createRequire(root)(`${name}/package.json`).version.split(".");
    await mkdir(folder);
    await writeFile(join(folder, "package.json"), JSON.stringify({ name, version: `${major}.999.0` }));
    await writeFile(join(folder, "index.js"), `throw new Error("an untested ${name} was loaded");`);
    await app.output(`npm pack --silent ./${name}`);
  }
  await app.output("npm init --yes && npm install --silent --no-audit ./*.tgz");
  await app.install(tarball);
}

const commonJs = `const { FolioClient } = require("folio-numbers"); console.log(typeof FolioClient);`;

t.test("the package works in a user's project", async (t) => {
  const scratch = temporaryFolder(t);
  const guide = await guideIn("docs/start.md");
  const project = async (name: string, node?: string): Promise<OwnProject> => {
    await mkdir(join(scratch, name));
    return new OwnProject(join(scratch, name), guide, node);
  };

  await t.test("the package installs from git", { skip: unlessLong }, async (t) => {
    const own = await project("from-git");
    await own.install(`git+${pathToFileURL(root)}`);
    const { cluster, number } = await own.firstNumber(t);
    t.match(number, aNumber, "the documented commands draw a number");
    t.notMatch(cluster, /warning/i);
  });

  const tarball = join(scratch, "folio-numbers.tgz");
  const own = await project("from-tarball");
  await t.test("the package installs from the tarball of a fresh clone", async (t) => {
    const packer = await project("clone");
    await packer.output(`git clone --quiet "${pathToFileURL(root)}" .`);
    // Reuses the checkout's packages. The install from git tests a fresh installation.
    await packer.output(`cp -RPl "${join(root, "node_modules")}" . || cp -RP "${join(root, "node_modules")}" .`);
    // Reuses the checkout's build, so that npm has nothing left to compile.
    const built = (await readdir(join(root, "dist"))).filter((name) => !WRITTEN_BY_TESTS.has(name));
    await packer.output(`mkdir dist && cp -R ${built.map((name) => `"${join(root, "dist", name)}"`).join(" ")} dist`);
    await packer.output("npm pack");
    await packer.output(`mv folio-numbers-*.tgz "${tarball}"`);

    const listed = (await packer.output(`tar -tzf "${tarball}"`)).trim().split("\n");
    t.strictSame(
      listed.filter((path) => /(^|\/)(test|bench|src)\//.test(path)),
      ["package/src/generated/frozen-rules.cjs"],
      "the tarball contains no tests, benchmarks or sources, only the frozen rules",
    );
    t.same(
      listed.filter((path) => path.startsWith("package/proto/")).sort(),
      ["sequential_id/sequential_id", "sequentialid/sequential_id", "stock/stock"].map(
        (name) => `package/proto/${name}.proto`,
      ),
      "it has the public .proto files, and no internal ones",
    );
    const code = listed.filter((path) => !/^package\/(docs|dist\/bin\/bundled)\/|\.map$/.test(path));
    t.ok(code.length <= 300, `${code.length} files, beside the manual and those for scanners and debuggers`);

    await own.install(tarball);
    const shipped = (path: string) => readFile(join(own.folder, "node_modules/folio-numbers/dist", path), "utf8");
    const licences = (await shipped("bin/folio/LICENSES.txt")).split("-".repeat(80));
    t.same(
      licences.filter((text) => text.length < 500),
      [],
      "every bundled library comes with its licence's text",
    );
    const { components } = JSON.parse(await shipped("package/sbom.cdx.json")) as { components: { name: string }[] };
    t.has(
      Object.fromEntries(components.map(({ name }) => [name, true])),
      { fastify: true, pg: true, "swagger-ui-dist": true },
      "the SBOM lists the bundled libraries",
    );
    await hasWhatItNames(t, listed, shipped);
    const { number, offset } = await own.firstNumber(t);
    t.match(number, aNumber, "the documented commands draw a number");
    await t.test("it numbers a table without an installed pg", { skip: withoutPostgres() }, (t) =>
      numbersTable(t, own, offset),
    );
  });

  const bin = join(own.folder, "node_modules/folio-numbers/dist/bin/folio");
  await t.test("the package replays old levels", async (t) =>
    replaysRecordedLogs(t, { program: process.execPath, parameters: [], cwd: bin }),
  );

  await t.test("an embedded node runs as documented", async (t) => {
    const [single = "", member = ""] = codeIn(await readFile(join(root, "docs/embedding.md"), "utf8"), "ts");
    const [, tests = ""] = codeIn(await readFile(join(root, "docs/start.md"), "utf8"), "ts");
    const offset = await freeOffset();
    for (const [name, program] of Object.entries({ single, member, tests })) {
      t.ok(program.split("\n").length <= 21, `${name} has at most 20 lines`);
      const there = program
        .replace("/var/lib/shop/numbers", join(own.folder, "numbers"))
        .replace(/717(\d)/g, (_, digit) => String(7069 + Number(digit) + offset));
      await writeFile(join(own.folder, `${name}.mts`), there);
    }
    for (const _ of ["a first time", "again"]) t.equal(await own.output("npx tsx single.mts"), "INV000001\n");
    const started = [1, 2, 3].map((id) => own.started(t, `npx tsx member.mts ${id} "${own.folder}"`, /^INV00000\d$/m));
    t.same((await Promise.all(started)).sort(), ["INV000001", "INV000002", "INV000003"]);
    t.match(await own.output("npx tsx --test tests.mts"), /^# pass 1$/m);
  });

  if (process.env["FOLIO_TEST_PACKAGE"] === "short") return;
  await t.test("nodes run the tested LevelDB libraries, whichever versions the project has", async (t) => {
    const app = await project("other-leveldb");
    await installOtherLevelDb(app, tarball);
    t.match((await app.firstNumber(t)).number, aNumber, "in a cluster");
    const [single = ""] = codeIn(await readFile(join(root, "docs/embedding.md"), "utf8"), "ts");
    await writeFile(join(app.folder, "single.mts"), single.replace("/var/lib/shop", app.folder));
    t.equal(await app.output("npx tsx single.mts"), "INV000001\n", "embedded");

    const licences = await readFile(join(app.folder, "node_modules/folio-numbers/dist/bin/folio/LICENSES.txt"), "utf8");
    const { dependencies } = JSON.parse(await readFile(join(root, "package.json"), "utf8"));
    const resolve = createRequire(join(app.folder, "node_modules/folio-numbers/package.json"));
    for (const name of ["level", ...LEVELDB_LIBRARIES]) {
      t.equal(resolve(`${name}/package.json`).version, dependencies[name], `${name} is installed as pinned`);
      t.match(licences, `\n${name} ${dependencies[name]} (`, `${name} is bundled as pinned`);
    }
  });

  const tools = await project("tools");
  await tools.output(`npm install --silent --no-audit ${TOOLS}`);
  const modules = join(tools.folder, "node_modules");
  await t.test("the package's type declarations compile", (t) => compiles(t, own, modules));
  await t.test("package linters report no problems", (t) => lints(t, own, modules, tarball));
  await t.test("the package can be required from CommonJS", (t) => requires(t, own, modules));
  await t.test("the package works in a bundle", (t) => bundles(t, own, modules));
  await t.test("the package works in Next.js", { skip: unlessLong }, async (t) => {
    const app = await project("next");
    await app.install(tarball);
    await runsInNext(t, app);
  });

  const installed = own.folder;
  const versions = isLong ? [22, 24, 26] : [24, 26];
  for (const version of versions) {
    await t.test(`the package works on Node ${version}`, async (t) => {
      const node = await installNode(version, await project(`node-${version}`));
      // Reuses the installed package: its native libraries work with every Node.
      await rm(join(installed, "data"), { recursive: true });
      const own = new OwnProject(installed, guide, node);
      t.match(await own.output("node --version"), `v${version}.`);
      const { cluster, number } = await own.firstNumber(t);
      t.match(number, aNumber);
      t.notMatch(cluster, /warning/i);
      replaysRecordedLogs(t, { program: node, parameters: [], cwd: bin });
      t.match(await own.output("node first.mts"), aNumber, "Node runs the TypeScript example directly");
      await writeFile(join(own.folder, "common.cjs"), commonJs);
      t.equal(await own.output("node common.cjs"), "function\n", "the package can be loaded with require");
    });
  }
});

/** @param offset of the running cluster's ports. Its INV has issued one number */
async function numbersTable(t: Test, own: OwnProject, offset: number): Promise<void> {
  const { socketFolder, urlAt, number } = await waitingInvoice(t);
  t.notOk(existsSync(join(own.folder, "node_modules/pg")));
  const variables = `DATABASE_URL='${urlAt(socketFolder)}' FOLIO_SERVER=http://127.0.0.1:${localPorts(1).rest + offset}`;
  await own.output(`${variables} node_modules/.bin/folio number-rows invoices --once`);
  t.match(await number(), /^INV\d{4}-0002$/);
}

/** @param listed the tarball's paths @param shipped reads a file below the installed package's dist */
async function hasWhatItNames(t: Test, listed: readonly string[], shipped: (path: string) => Promise<string>) {
  const matchesIn = async (files: RegExp, pattern: RegExp) => {
    const paths = listed.filter((path) => files.test(path)).map((path) => path.replace("package/dist/", ""));
    return (await Promise.all(paths.map(shipped))).flatMap((text) => text.match(pattern) ?? []);
  };
  // Only lower-case names, because fastify mentions a page of its own manual.
  const pages = await matchesIn(/^package\/dist\/.*\.c?js$/, /(?<=[ (])docs\/[a-z/-]+\.md/g);
  const libraries = await matchesIn(/\/LICENSES\.txt$/, /^\S+ \d+\.\d+\.\S+(?= \(.+\)$)/gm);
  t.ok(pages.includes("docs/troubleshooting.md") && libraries.length > 100, "the search finds pages and libraries");
  const manifests = libraries.map((library) => `dist/bin/bundled/${library.replace(" ", "@")}/package.json`);
  const missing = [...pages, ...manifests].filter((path) => !listed.includes(`package/${path}`));
  t.same(missing, [], "it has the pages that its messages name, and a manifest for each bundled library");
}
