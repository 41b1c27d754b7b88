import { spawnSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import t, { type Test } from "tap";
import { deadAddress } from "../client/scripted-node.js";
import { BUILD_MS } from "../cluster/harness/wait.js";
import { smallCheckout } from "./small-checkout.js";

/** A checkout that isn't installed yet. Its only dependency is a folder, so that the real npm needs no registry. */
function newCheckout(t: Test, library: object) {
  const project = { name: "folio", engines: { node: ">=20.19" }, dependencies: { library: "file:library" } };
  const packages = { "": { ...project, workspaces: [] } };
  const checkout = smallCheckout(t, {
    "package.json": JSON.stringify(project),
    "package-lock.json": JSON.stringify({ lockfileVersion: 3, packages }),
    "library/package.json": JSON.stringify({ name: "library", version: "1.0.0", ...library }),
    "install.mjs": 'import { install } from "./scripts/install.mjs"; await install([]);',
  });
  rmSync(checkout.pathOf("node_modules"));
  const install = (env: NodeJS.ProcessEnv = {}) =>
    spawnSync(process.execPath, ["install.mjs"], {
      cwd: checkout.pathOf("."),
      encoding: "utf8",
      timeout: BUILD_MS,
      env: {
        ...process.env,
        // Otherwise npm would install into the checkout whose `npm test` is running.
        npm_config_local_prefix: checkout.pathOf("."),
        npm_config_cache: checkout.pathOf("cache"),
        npm_config_install_links: "true",
        npm_config_audit: "false",
        npm_config_fetch_retries: "0",
        ...env,
      },
    });
  return { ...checkout, install };
}

t.test("a dependency's list of Node versions doesn't stop the install, even with a user's engine-strict", async (t) => {
  const { install, pathOf } = newCheckout(t, { engines: { node: "^18" } });
  t.has(install({ npm_config_engine_strict: "true" }), { status: 0 });
  t.ok(existsSync(pathOf("node_modules/library/package.json")));
});

t.test("a failed install blames the network only if npm couldn't reach its registry", async (t) => {
  const unfit = newCheckout(t, { os: ["none"] }).install();
  t.match(unfit, { status: 1, stderr: /code EBADPLATFORM.*npm could not install the packages/s });
  t.notMatch(unfit.stderr, /network/);

  const offline = newCheckout(t, { dependencies: { missing: "1.0.0" } });
  const env = { npm_config_registry: `http://${await deadAddress()}`, npm_config_noproxy: "127.0.0.1" };
  t.match(offline.install(env), { status: 1, stderr: /code ECONNREFUSED.*The first run needs network access/s });
});

t.test("a Node older than 20.19 is named before anything is installed or loaded", async (t) => {
  // An old Node can't parse the build's own files.
  const { node, write } = smallCheckout(t, { "scripts/build.mjs": "a syntax error" });
  const prepareOn = (version: string) => {
    write("version.cjs", `Object.defineProperty(process.versions, "node", { value: "${version}" });`);
    return node("--require=./version.cjs", "scripts/prepare.mjs", "--folio");
  };
  for (const version of ["12.22.9", "18.20.4", "20.18.3", "20.9.0"]) {
    const stderr = `prepare: Folio needs Node.js 20.19 or later, but this is ${version}. Get it from https://nodejs.org.\n`;
    t.has(prepareOn(version), { status: 1, stderr });
  }
  for (const version of ["20.19.0", "21.0.0", "100.0.0"]) t.match(prepareOn(version).stderr, /SyntaxError/, version);
});
