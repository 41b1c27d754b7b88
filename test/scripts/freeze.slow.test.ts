import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { parse } from "yaml";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { release, releasedSurface } from "../released/frozen-files.js";
import { ROOT } from "../runner/files.js";
import { smallCheckout } from "./small-checkout.js";

// Freezing a version records its public APIs and its behaviour in test/released, so that later versions can be checked
// against it. `smallCheckout` creates a minimal repository with these files, in which the real scripts run.

const RELEASES = "test/released/releases.json";
const EARLIER = { level: 1, version: "0.1.0", commit: "0123abcd" };

for (const [kind, level] of [
  ["with a new level", 2],
  ["without a new level", 1],
] as const) {
  t.test(`a version ${kind} passes freeze --check only once it is frozen`, async (t) => {
    const { pathOf, write, node } = smallCheckout(t, {
      "package.json": '{ "version": "0.2.0" }',
      "src/raft/state-machine/feature-levels.ts": `export const NEWEST_LEVEL = ${level};\n`,
      [RELEASES]: JSON.stringify([EARLIER]),
      Dockerfile: readFileSync(join(ROOT, "Dockerfile"), "utf8"),
      ".ci/check.mjs": "",
      "dist/test/main.js": "",
      "dist/test/released/logs/record.js": "",
    });
    const git = (...args: string[]) =>
      execFileSync("git", args, { cwd: pathOf("."), encoding: "utf8", stdio: "pipe", timeout: WAIT_MS }).trim();
    git("init");
    git("add", "src", "package.json");
    git("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--no-gpg-sign", "--message=test");
    const check = (day = "2027-01-01") =>
      node(`--import=data:text/javascript,Date.now=()=>${Date.parse(day)}`, "scripts/freeze.mjs", "--check");
    t.match(check(), { status: 1, stderr: /version 0\.2\.0 is not frozen: releases\.json doesn't list it/ });

    for (const run of ["first", "second"]) {
      t.match(node("scripts/freeze.mjs"), { status: 0 });
      t.same(
        JSON.parse(readFileSync(pathOf(RELEASES), "utf8")),
        [EARLIER, { level, version: "0.2.0", commit: git("rev-parse", "--short=8", "HEAD") }],
        `the version is listed once after the ${run} freeze`,
      );
    }
    t.match(check(), { status: 0, stdout: `Version 0.2.0 and level ${level} are frozen` });
    t.match(check("2100-01-01"), { status: 1, stderr: /security fixes for the image's Node \d+ ended/ });
    write("dist/test/main.js", 'process.exit(process.env.FOLIO_RELEASE === "check" ? 1 : 0)');
    t.match(check(), { status: 1, stderr: /is not frozen: it differs from test\/released/ });
  });
}

t.test("freeze --check rejects an addition to an API, and doesn't record it", async (t) => {
  const frozen = releasedSurface("command-line");
  t.doesNotThrow(() => release("command-line", frozen, "check"));
  const larger = new Map([...frozen, ["folio new-command", []]]);
  t.throws(() => release("command-line", larger, "check"), /command-line\.txt lacks/);
  t.equal(releasedSurface("command-line").size, frozen.size);
});

t.test("the workflow publishes nothing before it has checked that the version is frozen", async (t) => {
  const { jobs } = parse(readFileSync(join(ROOT, ".github/workflows/build.yml"), "utf8"));
  const commands = jobs.package.steps.map(({ run }: { readonly run?: string }) => run).join("\n");
  t.match(commands, /^npm run freeze -- --check$.*^npm publish/ms);
  t.equal(jobs.image.needs, "package");
});
