import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { draw } from "../../../sequence/world.js";
import { withoutUnixProgram } from "../../../support/probes.js";
import { person } from "../harness/terminal-user.js";

/** INV and CN are shared with tenants, and these tenants have drawn one invoice number each. */
async function nodeWithTenants(t: Test, ...tenants: readonly string[]) {
  const node = await person(t);
  node.world.configured("INV", { perTenant: true });
  node.world.configured("CN", { perTenant: true });
  for (const tenant of tenants) node.world.number(`${tenant}:INV`);
  const json = async (line: string | readonly string[]) => JSON.parse((await node.script(line)).stdout);
  return { ...node, json };
}

t.test("tenants are added, listed, suspended and resumed", async (t) => {
  const { script, json } = await nodeWithTenants(t, "globex");
  t.match(await script("config set INV --tenant-required"), { code: 0 });
  t.match(await script("next acme:INV"), { code: 3, stderr: /folio tenants add acme/ });
  t.same(await json("tenants add acme"), {
    tenant: "acme",
    created: ["acme:CN", "acme:INV"],
    existing: [],
    restarted: [],
  });
  t.match(await script("tenants add globex -o table"), { stdout: "Created globex:CN.\nAlready there: globex:INV.\n" });
  t.match(await script("tenants suspend acme --reason unpaid -o table"), { stdout: /now suspended/, stderr: /^$/ });
  t.match(await script("next acme:CN"), { code: 4, stderr: /suspended/ });
  t.match(await script("tenants -o csv"), {
    stdout: /tenant,suspended,sequences\r\nacme,true,2\r\nglobex,false,2\r\n$/,
  });
  t.match(await json("tenants list --search GLO"), { tenants: [{ tenant: "globex" }] });
  t.match(await script("tenants --limit 1 -o table"), { stdout: /acme.*more: --after acme/s });
  t.match(await script("tenants resume acme --reason paid -o csv"), {
    stdout: /tenant,suspended,changed\r\nacme,false,true/,
  });
  t.match(await script("next acme:INV --plain"), { stdout: "INV2026-0001\n" });
  t.match(await script("tenants suspend Acme --reason unpaid"), { code: 0, stderr: /Acme has no sequences/ });
  for (const line of ["tenants add a/b", "tenants add acme:INV", "tenants suspend acme", "tenants remove acme"]) {
    t.match(await script(line), { code: 2 }, line);
  }
});

t.test("preview, reset and close work before a tenant's first draw, and close creates its folder", async (t) => {
  const { script, json, world } = await nodeWithTenants(t);
  t.match(await script("preview a:INV"), { code: 0, stdout: /INV2026-0001/ });
  t.same((await json("tenants")).tenants, []);
  t.match(await script("reset a:INV 70 --reason old"), { code: 0 });
  t.equal(world.number("a:INV"), "INV2026-0071");
  const folder = t.testdir();
  t.match(await script(["close", "b:INV", "2026-11", "--yes", "--folder", join(folder, "one", "b")]), { code: 0 });
  t.match(world.refused(draw("b:INV")), { detail: /is closed/ });
  const all = ["close", "*:INV", "2026-10", "--folder", join(folder, "all")];
  t.match(await script([...all, "--dry-run"]), { code: 0 });
  t.same(readdirSync(folder), ["one"]);
  t.match(await script([...all, "--yes"]), { code: 0 });
  t.equal(readdirSync(join(folder, "all")).length, 4);
});

t.test("a repeated folio close '*:INV' only saves a report again if it is damaged or outdated", async (t) => {
  const { script } = await nodeWithTenants(t, "a", "b", "c");
  const folder = t.testdir();
  const close = async (...options: readonly string[]) => {
    const before = readdirSync(folder);
    t.match(await script(["close", "*:INV", "2026-10", "--folder", folder, "--yes", ...options]), { code: 0 });
    return readdirSync(folder).filter((name) => name.endsWith(".json") && !before.includes(name));
  };
  const [, reformatted = "", damaged = ""] = await close();
  t.same(await close(), []);

  const report: unknown = JSON.parse(readFileSync(join(folder, reformatted), "utf8"));
  writeFileSync(join(folder, reformatted), JSON.stringify(report));
  writeFileSync(join(folder, damaged), "no JSON");
  t.same(await close(), [damaged.replace(".json", "_2.json")]);

  for (const tenant of ["a", "b", "c"]) {
    await script(["close", `${tenant}:INV`, "2026-10", "--hard", "--yes", "--folder", join(folder, "elsewhere")]);
  }
  t.equal((await close("--hard")).length, 3);
});

const skip = withoutUnixProgram("mkfifo");

t.test("a repeated folio close '*:INV' reads only the start of each saved report", { skip }, async (t) => {
  const { script } = await nodeWithTenants(t, "a");
  const folder = t.testdir();
  const close = () => script(["close", "*:INV", "2026-10", "--folder", folder, "--yes"]);
  await close();
  // The writer of a pipe notices when its reader leaves.
  const report = join(folder, String(readdirSync(folder).find((name) => name.endsWith(".json"))));
  rmSync(report);
  execFileSync("mkfifo", [report]);
  const written = writeFile(report, JSON.stringify({ mode: "soft", records: Array(100_000).fill("a record") }));
  const [outcome] = await Promise.all([close(), t.rejects(written, { code: "EPIPE" })]);
  t.match(outcome, { code: 0, stdout: /already closed"/ });
});

t.test("--update-copies changes the copies that have the old values, and the shared definition last", async (t) => {
  const { script, json, world, backend } = await nodeWithTenants(t, "acme", "big", "own");
  world.configured("own:INV", { maximum: 5000 });
  for (let count = 0; count < 9; count++) world.number("big:INV");
  const maxima = async () =>
    (await json("config list")).sequences.slice(1).map(({ maximum }: { maximum: number }) => maximum);
  const [old] = await maxima();
  const set = "config set INV --maximum 9 --tenant-required --update-copies";
  t.match(await script(set), { code: 2, stderr: /pass --yes/ });
  const failed = await script(`${set} --yes`);
  t.equal(failed.code, 4);
  t.match(JSON.parse(failed.stdout), {
    sequences: [
      { outcome: "done" },
      { outcome: "failed" },
      { outcome: "skipped", detail: "left alone: its maximum is 5000" },
      { prefix: "INV", outcome: "not_reached", detail: /until all others/ },
    ],
    left_alone: ["own"],
  });
  t.same(await maxima(), [old, 9, old, 5000]);

  world.configured("big:INV", { maximum: 100 });
  const propose = backend.propose.bind(backend);
  backend.propose = (command, options) => {
    if (command.kind === "configure" && command.prefix === "INV") world.number("late:INV");
    return propose(command, options);
  };
  t.match(await json(`${set} --yes`), { left_alone: ["big", "own"] });
  t.same(await maxima(), [9, 9, 100, 9, 5000], "a tenant created during the update is updated too");
  for (const prefix of ["acme:INV", "*:INV"]) {
    t.match(
      await script(`config set ${prefix} --maximum 8 --update-copies`),
      { code: 2, stderr: /per_tenant/ },
      prefix,
    );
  }
  t.match(await script(`${set} --if-version 1`), { code: 4 });
});

t.test("--update-copies reports the shared definition as changed even if a copy created meanwhile fails", async (t) => {
  const { script, json, world, backend } = await nodeWithTenants(t, "acme");
  const propose = backend.propose.bind(backend);
  backend.propose = (command, options) => {
    if (command.kind === "configure" && command.prefix === "INV") {
      world.apply(draw("big:INV", { count: 20 }));
      world.number("small:INV");
    }
    return propose(command, options);
  };
  const result = await script("config set INV --maximum 9 --update-copies --yes");
  t.match(result, { code: 4, stderr: /big:INV: .*INV was changed, but .*big:INV.*folio config set/s });
  t.match(JSON.parse(result.stdout).sequences, [{ outcome: "done" }, { prefix: "INV", outcome: "done" }]);
  for (const prefix of ["INV", "small:INV"]) t.has(await json(`config get ${prefix}`), { maximum: 9 }, prefix);
});

t.test("a reset warns when it brings back a deleted sequence", async (t) => {
  const { script } = await nodeWithTenants(t, "gone");
  await script("config delete gone:INV --force --reason left");
  t.match(await script("reset gone:INV 1 --reason back"), { code: 0, stderr: /^Warning: gone:INV was deleted/ });
  for (const prefix of ["gone:INV", "new:INV"]) {
    t.match(await script(`reset ${prefix} 5 --reason old`), { code: 0, stderr: /^$/ }, prefix);
  }
});

t.test(
  "a command that was probably meant to affect a whole tenant or all its copies suggests the right one",
  async (t) => {
    const { script } = await nodeWithTenants(t, "acme");
    t.match(await script("config set acme:* --no-active --yes"), { code: 0, stderr: /folio tenants suspend acme/ });
    t.match(await script("config set acme:* --active --time-zone UTC --yes"), {
      code: 0,
      stderr: /^acme:INV: this change makes acme:INV active again\n$/,
    });
    t.match(await script("config set *:INV --maximum 99 --yes"), { code: 0, stderr: /config set INV --update-copies/ });
    t.match(await script("keys create a --prefixes acme"), { code: 0, stderr: /use --prefixes 'acme:\*'/ });
    t.notMatch((await script("keys change a --prefixes INV,acme:*")).stderr, /--prefixes/);
  },
);

t.test("the export of a pattern includes deleted sequences", async (t) => {
  const { script } = await nodeWithTenants(t, "bob", "other");
  for (const prefix of ["bob:INV", "other:INV"]) await script(`config delete ${prefix} --force --reason left`);
  const folder = t.testdir();
  t.match(await script(["export", "bob:*", folder]), { code: 0 });
  t.same(readdirSync(folder), ["bob@INV.ndjson"]);
  t.match(await script(["verify", join(folder, "bob@INV.ndjson")]), { code: 0 });
  t.match(await script("tenants add bob --yes"), {
    code: 0,
    stderr: /^Warning: bob:INV was deleted.*bob:INV starts again/s,
  });
});

t.test("doctor has notes, not findings, for suspicious tenant ids and explained trial data", async (t) => {
  const { json, script, world, callRest } = await nodeWithTenants(t, "acme");
  const { findings: usual } = await json("doctor");
  for (const tenant of ["ACME", "undefined"]) world.number(`${tenant}:INV`);
  t.match(await json("doctor"), { findings: usual, notes: [/ACME/, /undefined/] });
  t.match(await script("doctor -o table"), { stdout: /^Note: .*undefined/m });

  const repeats = async () => {
    const { findings, notes } = await json("doctor");
    return { findings: findings.length - usual.length, notes: notes.slice(2) };
  };
  const startAgain = () => [world.reset("acme:INV", 0, { force: true }), world.number("acme:INV")];
  startAgain();
  await callRest("POST", "/audit/acme:INV", { reason: "printed twice", document_ref: "a" });
  t.same(await repeats(), { findings: 1, notes: [] }, "an explanation for one document doesn't clear the finding");
  t.match(await callRest("POST", "/audit/acme:INV", { reason: "on paper", full_number: "INV2026-0001" }), {
    status: 200,
  });
  t.same(await repeats(), { findings: 1, notes: [] }, "nor does one for a number");
  await callRest("POST", "/audit/acme:INV", { reason: "trial data" });
  t.match(await repeats(), { findings: 0, notes: [/INV2026-0001 was issued twice.*trial data/] });
  t.match(await json("validate acme:INV"), { valid: false });
  startAgain();
  t.same(await repeats(), { findings: 1, notes: [] }, "a later reset isn't covered by the earlier explanation");
});

t.test("doctor advises tenant_required only while a shared definition lacks it", async (t) => {
  const { json, world } = await nodeWithTenants(t, "acme", "ACME");
  t.match((await json("doctor")).notes, [/differ only in letter case.*set tenant_required$/]);
  for (const { prefix, per_tenant: isShared } of (await json("config list *")).sequences) {
    if (isShared) world.configured(prefix, { tenantRequired: true });
  }
  t.match((await json("doctor")).notes, [/differ only in letter case.*suspend the wrong tenant$/]);
});

t.test("an operator restarts a deleted tenant only by answering yes or with --restart-deleted", async (t) => {
  const { script, atTerminal, callRest } = await nodeWithTenants(t, "acme");
  const { key } = (await callRest("POST", "/keys", { name: "billing", role: "operator" })).body;
  const add = `tenants add acme --api-key ${key}`;
  const remove = () => callRest("DELETE", "/sequences/acme:INV?force=true&reason=left");
  await remove();
  t.match(await script(add), { code: 2, stderr: /pass --yes/ });
  t.match(await atTerminal(add, "y\n"), { code: 0, stderr: /acme:INV starts again/ });
  await remove();
  t.match(await script(`${add} --restart-deleted`), { code: 0, stderr: /acme:INV starts again/ });
});
