import { existsSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { commandEnvironment, runHere } from "./harness/in-process.js";
import { backUp, createDataDir } from "./harness/single-node.js";
import { person } from "./harness/terminal-user.js";

t.test("folio restore requires --safety-distance or --drill, even if the user types yes", async (t) => {
  const folder = t.testdir();
  const file = join(folder, "folio.backup");
  await createDataDir(join(folder, "old"), { SG: 3 });
  await backUp(join(folder, "old"), file);
  let runs = 0;
  const restore = async (typed: string | undefined, ...more: readonly string[]) => {
    const dataDir = join(folder, `new-${runs++}`);
    const words = ["restore", file, "--data-dir", dataDir, "--node-id", "1", "--address", "127.0.0.1:7070", ...more];
    const outcome = await runHere(words, commandEnvironment({ NO_COLOR: "1" }), typed);
    return { ...outcome, isRestored: existsSync(dataDir) };
  };
  const refused = { code: 2, isRestored: false, stderr: /add --safety-distance/ };
  for (const typed of ["y\n", undefined]) t.match(await restore(typed), refused);
  for (const option of ["--drill", "--safety-distance=0"])
    t.has(await restore("", option), { code: 0, isRestored: true }, option);
});

t.test("--yes skips the question before a sequence is created or started again", async (t) => {
  const { world, script, atTerminal } = await person(t);
  world.configured("DN", { perTenant: true });
  world.number("acme:DN");
  await script("config delete acme:DN --force --reason left");
  for (const line of ["next A", "batch B 2", "reserve C --ttl 60", "tenants add acme"]) {
    t.match(await atTerminal(line), { code: 2, stderr: /\[y\/N\]/ }, line);
    t.has(await atTerminal(`${line} --yes`), { code: 0 }, line);
  }
});
