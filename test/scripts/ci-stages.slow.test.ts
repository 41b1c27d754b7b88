import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { parse } from "yaml";
import { ROOT } from "../runner/files.js";

const skip = process.platform === "win32" && ".ci/run is a shell script";
const read = (path: string) => readFileSync(join(ROOT, path), "utf8");
const run = (...args: string[]) => spawnSync("bash", [".ci/run", ...args], { cwd: ROOT, encoding: "utf8" });
const listed = (...stages: string[]): string[] => run("--list", ...stages).stdout.match(/^\S+/gm) ?? [];

t.test(".ci/run --list --all names exactly the stages that the script runs", { skip }, async (t) => {
  const scheduled: string[] = read(".ci/run").match(/(?<=(?:^|\{) *stage )\S+/gm) ?? [];
  t.ok(scheduled.includes("tests"));
  t.strictSame(listed("--all").sort(), scheduled.sort());
});

t.test("a single CI stage brings along what it needs, and nothing else", { skip }, async (t) => {
  t.strictSame(listed("seeds"), ["build", "seeds"]);
  t.strictSame(listed("simulated"), ["debian", "build", "abroad", "simulated"]);
});

t.test("a mistyped CI stage is rejected with the valid names", { skip }, async (t) => {
  for (const name of ["seed", "", "--lst"]) {
    t.match(run("--list", "build", name), { status: 2, stdout: /^$/, stderr: /^unknown stage .*: debian programs/ });
  }
});

t.test("the workflow's groups cover every CI stage that can run in a container", { skip }, async (t) => {
  const groups: string[] = parse(read(".github/workflows/build.yml")).jobs.test.strategy.matrix.stages;
  const covered = listed(...groups.join(" ").split(" "));
  const others = listed().filter((stage) => !covered.includes(stage));
  t.strictSame(others, ["image", "kubernetes", "compose", "scanner"]);
});

t.test(
  "a plain run of CI tests what users run, and leaves only repeats, benchmarks, systemd and other tools to --all",
  { skip },
  async (t) => {
    const plain = listed();
    const further = listed("--all").filter((stage) => !plain.includes(stage));
    t.strictSame(further, [
      "repeats",
      "other-clients",
      "generators",
      "earlier-images",
      "mutants",
      "other-nodes",
      "oldest-start",
      "first-test",
      "other-postgres",
      "other-releases",
      "more-seeds",
      "workers",
      "more-workers",
      "benchmarks",
      "prisma",
      "production",
      "newest-tools",
      "tryton",
    ]);
  },
);

t.test("the workflow runs .ci/run --all every week, and before it publishes", async (t) => {
  const { on, jobs } = parse(read(".github/workflows/build.yml"));
  t.match(on.schedule, [{ cron: /^\d+ \d+ \* \* \d$/ }]);
  t.match(jobs.all.if, /'schedule' \|\| github\.ref_type == 'tag'/);
  t.ok(jobs.all.steps.some(({ run }: { readonly run?: string }) => run === "bash .ci/run --all"));
  t.ok(jobs.package.needs.includes("all"));
});
