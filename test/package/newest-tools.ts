import { cpSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { outputOf } from "../clients/language.js";
import { until } from "../cluster/harness/wait.js";
import { blocksOf, root } from "../docs/page.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { OwnProject } from "./own-project.js";

// Installs Folio with the newest pnpm, Yarn and setuptools. They aren't pinned, so that a release of theirs that breaks
// Folio is noticed here. The package managers need a current Node.js.

const shell = (line: string, cwd: string) => outputOf({ program: "sh", parameters: ["-c", line], cwd });

const CLIENT = `import { FolioClient } from "folio-numbers";
const folio = new FolioClient({ addresses: ["127.0.0.1:9090"] });
console.log((await folio.next("SG")).fullNumber);
folio.close();`;

const EMBEDDED = `import { startNode } from "folio-numbers/node";
const folio = await startNode({ dataDir: process.cwd() + "/embedded", settings: { BACKUP_TO: process.cwd() + "/archive" } });
await folio.updateConfig("INV", {});
console.log((await folio.next("INV")).fullNumber);
setInterval(() => undefined, 1000);`;

/** Runs the parts of Folio that sync files. @param tool the command that starts a program of the project */
async function runsWith(t: Test, folder: string, tool: string, install: string): Promise<void> {
  // Yarn's loader doesn't run .mts files.
  const run = `mv first.mts first.mjs && ${tool} node first.mjs`;
  const guide = { install, cluster: `${tool} folio cluster`, run, program: CLIENT };
  const project = new OwnProject(folder, guide);
  writeFileSync(join(folder, "package.json"), "{}");
  await project.output(install);
  t.match((await project.firstNumber(t)).number, /^SG000001$/m, "a cluster and the client");
  await project.output(`${tool} folio backup folio.backup --api-key admin-demo`);
  t.match(await project.output(`${tool} folio restore folio.backup --dry-run`), "cluster_id", "a backup file");
  mkdirSync(join(folder, "archive"));
  writeFileSync(join(folder, "embedded.mjs"), EMBEDDED);
  t.equal(await project.started(t, `${tool} node embedded.mjs`, /^INV\d+$/m), "INV000001", "an embedded node");
  const preview = () => project.output(`${tool} folio restore archive --dry-run`).catch(() => "");
  await until(async () => (await preview()).includes("cluster_id"), { what: "its archive", pollMs: 1000 });
}

t.test("other package managers install a working Folio", async (t) => {
  const tools = temporaryFolder(t);
  await shell(`npm pack --silent --pack-destination "${tools}"`, root);
  const tarball = join(tools, ...readdirSync(tools));
  await shell("npm install --silent --no-audit --prefix . pnpm@latest @yarnpkg/cli-dist@latest", tools);
  const tool = (name: string) => `env XDG_DATA_HOME="${tools}" "${join(tools, "node_modules/.bin", name)}"`;

  await t.test("pnpm, with the manual's setting", async (t) => {
    const folder = temporaryFolder(t);
    const settings = blocksOf("docs/troubleshooting.md", "yaml").filter((block) => block.includes("allowBuilds"));
    writeFileSync(join(folder, "pnpm-workspace.yaml"), settings.join(""));
    await runsWith(t, folder, `${tool("pnpm")} exec`, `${tool("pnpm")} add "${tarball}"`);
  });

  await t.test("Yarn, with Plug'n'Play", async (t) => {
    const folder = temporaryFolder(t);
    // Yarn doesn't read npm's settings.
    const registry = "YARN_NPM_REGISTRY_SERVER=$(npm config get registry)";
    await runsWith(t, folder, tool("yarn"), `${registry} ${tool("yarn")} add "folio-numbers@${tarball}"`);
    t.ok(readdirSync(folder).includes(".pnp.cjs"));
  });
});

t.test("Debian's setuptools and the newest build a wheel with the licence", async (t) => {
  const conda = temporaryFolder(t);
  await shell("micromamba create --yes --quiet --prefix ./env --channel conda-forge python setuptools", conda);
  for (const python of ["/usr/bin/python3", join(conda, "env/bin/python")]) {
    const folder = temporaryFolder(t);
    cpSync(join(root, "clients/python"), folder, { recursive: true });
    const log = await shell(
      `"${python}" -c 'from setuptools import build_meta; build_meta.build_wheel("out")'`,
      folder,
    );
    t.notMatch(log, /By \d{4}-\w+-\d+|deprecation is overdue/, "it uses nothing that setuptools is about to remove");
    await shell(`"${python}" -m zipfile --extract out/*.whl wheel`, folder);
    t.equal(await shell("find wheel -name LICENSE -exec cat {} +", folder), await shell("cat LICENSE", root), python);
  }
});
