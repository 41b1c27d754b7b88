import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { parse } from "yaml";
import { release, releasedSurface } from "../released/frozen-files.js";
import { ROOT } from "../runner/files.js";
import { smallCheckout } from "./small-checkout.js";

t.test("freeze --check passes only if the level is recorded and the tests of the release pass", async (t) => {
  const { write, node } = smallCheckout(t, {
    "src/raft/state-machine/feature-levels.ts": "export const NEWEST_LEVEL = 2;\n",
    "test/released/releases.json": '[{ "level": 1 }]',
    ".ci/check.mjs": "",
    "dist/test/main.js": "",
  });
  const check = () => node("scripts/freeze.mjs", "--check");
  t.match(check(), { status: 1, stderr: /is not frozen: level 2 is still open/ });
  write("test/released/releases.json", '[{ "level": 1 }, { "level": 2 }]');
  t.match(check(), { status: 0, stdout: /level 2 are frozen/ });
  write("dist/test/main.js", 'process.exit(process.env.FOLIO_RELEASE === "check" ? 1 : 0)');
  t.match(check(), { status: 1, stderr: /is not frozen: it differs from test\/released/ });
});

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
