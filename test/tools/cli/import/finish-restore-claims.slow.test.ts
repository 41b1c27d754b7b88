// `folio finish-restore` claims only what it has checked.

import t, { type Test } from "tap";
import { NOBODY } from "../../../sequence/world.js";
import { ENDED, invoice, invoices, restoredOffice } from "../harness/restored-office.js";

const PLAIN = { template: "{PREFIX}-{SEQ}", resetRule: "never" } as const;

/** The backup ends at INV2026-0002, and a reset has skipped 3 to 102. The safety distance is 1000. */
async function restored(t: Test) {
  const office = await restoredOffice(t);
  office.draw(invoices(1, 2));
  await office.folio("reset INV 102 --reason restored --yes");
  await office.restore();
  return office;
}

function rowsOf(prefix: string, counters: readonly number[]): readonly string[] {
  return counters.map((counter) => `${prefix}-${counter},2026-11-02,${prefix}${counter},valid,${prefix},`);
}

t.test("a mistyped row writes nothing in its sequence, and only folio import overrides that", async (t) => {
  const { finish, file, script, world, isPaused } = await restored(t);
  world.configured("CN", PLAIN);
  const rows = [invoice(1, { status: "void" }), ...invoices(2, 3), invoice(4000)];
  const stdout =
    /INV2026-4000 \(.*billing\.csv:5\) would move the counter past 3897 numbers .* next number would be INV2026-4001.*folio import/;
  const { index } = world;
  t.match(await finish(rows, "--dry-run"), { code: 4, stdout });
  t.match(await finish(rows, "--yes", "--keep-paused"), { code: 4, stdout });
  t.equal(world.index, index);
  t.match(await finish([...rows, ...rowsOf("CN", [1])], "--yes"), { code: 4, stdout: "Imported: 1. Voided: 0." });
  t.equal(await isPaused(), true);

  const meant = file(Buffer.from("Number\nINV2026-4000\n"), "meant.csv");
  t.match(await script(["import", "INV", meant, "--write", "--reason", "lost"]), { code: 0 });
  t.match(await finish([...rows, ...rowsOf("CN", [1])], "--yes"), ENDED);
});

t.test("the rows of a complete sequence may leave out skipped numbers, and go past them without a hole", async (t) => {
  const { finish, world } = await restored(t);
  const listed = [...invoices(1, 2), invoice(50), ...invoices(102, 104)];
  t.match(await finish([...listed, ...invoices(106, 108)].reverse(), "--complete", "INV", "--yes"), {
    code: 4,
    stdout: /INV2026-0106 \(.*\) would move the counter past 1 number .* would be INV2026-0109/,
  });
  t.match(await finish(listed, "--complete", "INV", "--yes"), ENDED);
  t.equal(world.number("INV"), "INV2026-0105");
});

t.test("a jump is counted in each series' own steps and granted ranges", async (t) => {
  const { finish, folio, restore, world } = await restoredOffice(t);
  world.configured("TEN", { ...PLAIN, start: 10, step: 10 });
  world.configured("OLD", { ...PLAIN, start: 100 });
  world.number("OLD", { documentRef: "OLD100" });
  await folio("config set GR --template {PREFIX}-{SEQ} --reset-rule never --start 1 --maximum 2");
  await folio("config add-range GR 501 503");
  await restore();
  const check = (rows: readonly string[]) =>
    finish([...rowsOf("OLD", [1, 3, 100]), ...rows], "--complete", "*", "--dry-run");
  t.match(await check([...rowsOf("TEN", [10, 20]), ...rowsOf("GR", [1, 2, 501])]), { code: 0 });
  t.match(await check(rowsOf("TEN", [10, 40])), { code: 4, stdout: /TEN-40 .* past 2 numbers .* be TEN-50/ });
  t.match(await check(rowsOf("GR", [2])), { code: 4, stdout: /GR-2 .* past 1 number .* be GR-501/ });
  t.match(await check(rowsOf("GR", [1, 2, 503])), { code: 4, stdout: /GR-503 .* past 2 numbers .*no number would/ });
});

t.test("with --except, the verdict and the audit trail say how many numbers weren't checked", async (t) => {
  const { finish, draw, restore, world, folio, script, file } = await restoredOffice(t);
  world.configured("CN", PLAIN);
  draw([...invoices(1, 5), ...rowsOf("CN", [1, 2])]);
  await restore();
  const except = ["--except", "*,*:*"];
  const json = await script(["finish-restore", file([]), ...except, "--dry-run"]);
  t.has(JSON.parse(json.stdout), { unchecked: 7 });
  for (const options of [["--dry-run"], ["--yes", "--keep-paused"], ["--yes"]]) {
    const { code, stdout } = await finish(invoices(1, 2), ...except, ...options);
    t.equal(code, 0);
    t.match(stdout, /The listed numbers agree with Folio\. Because of --except, 5 numbers weren't checked\.[^\n]*\n$/);
    t.notMatch(stdout, /all lists agree/i);
  }
  t.has((await folio("audit --all --kind skippingEnded")).records, [
    { reason: "the listed numbers agree; 5 numbers weren't checked, because of --except *,*:*" },
  ]);
});

t.test("before it asks, it says which excepted counters would start again", async (t) => {
  const { file, atTerminal, restore, world } = await restoredOffice(t);
  world.configured("BON", { ...PLAIN, perTenant: true });
  world.configured("POS", { template: "{SITE}-{SEQ}", resetRule: "never", scope: "site" });
  world.configured("TEST", PLAIN);
  world.configured("acme:BON", PLAIN);
  await restore();
  const warned = async (except: string) => {
    const { stderr } = await atTerminal(["finish-restore", file([]), "--except", except, "-o", "json"], "n\n");
    return /would start again[^\n]*\n((?: {2}.*\n)+)(?:.*\n)*Resume \d+ sequences\?/.exec(stderr)?.[1];
  };
  t.equal(await warned("*:BON"), "  *:BON: a tenant\n");
  t.equal(await warned("globex:*"), "  globex:BON: a tenant\n");
  t.equal(await warned("POS,INV"), "  INV: a period\n  POS: a site\n");
  t.equal(await warned("TEST,acme:BON"), undefined);
});

t.test("if another run ends the pause meanwhile, this one doesn't say that it goes on", async (t) => {
  for (const [rows, code] of [[invoices(2, 3), 4] as const, [invoices(1, 3), 0] as const]) {
    const { finish, backend, world } = await restored(t);
    const { propose } = backend;
    backend.propose = async (...call) => {
      const result = await propose.apply(backend, call);
      world.apply({ kind: "endSkipping", provenance: NOBODY, reason: "the other run" });
      return result;
    };
    const result = await finish(rows, "--yes", "--keep-paused");
    t.equal(result.code, code);
    t.match(result.stdout + result.stderr, "The pause was ended while this command ran");
    t.notMatch(result.stdout + result.stderr, /goes on|stay paused|folio end-skipping/);
  }
});

t.test("a field that is too long is named with its file, its line and the limit", async (t) => {
  const { finish } = await restored(t);
  const withDocument = (document: string) => finish([...invoices(1, 2), invoice(3, { document })], "--dry-run");
  t.match(await withDocument("😀".repeat(200)), { code: 0 });
  t.match(await withDocument("x".repeat(201)), {
    code: 2,
    stderr: "billing.csv: line 4: document_ref has 201 characters; expected at most 200",
  });
  t.match(await withDocument("x".repeat(1_100_000)), {
    code: 2,
    stderr: "billing.csv: line 4: the row has more than 1000000 bytes",
  });
});
