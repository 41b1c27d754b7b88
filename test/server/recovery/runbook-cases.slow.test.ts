import { writeFile } from "node:fs/promises";
import t, { type Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { until } from "../../cluster/harness/wait.js";
import { archiveWorld, instantBetween } from "./archive/archived-node.js";

// The less common paths of docs/operations/disasters.md, and the examples of docs/reference/recovery.md, with the
// pages' own numbers.

const HEADER = "full_number,document_date,document_ref,status,sequence,tenant";
const PAUSED = /Draws are paused/;

/** A row of a list. Its document is named after its number, unless another is given. */
const row = (number: string, { document = `for-${number}`, status = "valid", sequence = "INV" } = {}) =>
  [number, "", document, status, sequence, ""].join();
const invoice = (counter: number) => `INV-${String(counter).padStart(4, "0")}`;
const invoicesUpTo = (last: number) => Array.from({ length: last }, (_, index) => row(invoice(index + 1)));

/** A paused node, restored from a backup that ends at INV-0084, CN-0001. */
async function restoredAt84(t: Test) {
  const world = await archiveWorld(t);
  const env = { PORT: String((await freePorts(1, "127.0.0.1"))(1).rest) };
  let node = await world.start("node", env);
  const folio = (line: string) => node.folio(...line.split(" "));
  for (const prefix of ["INV", "CN"])
    await folio(`config set ${prefix} --template {PREFIX}-{SEQ:4} --reset-rule never`);
  await node.drawUnlessPaused("CN", { documentRef: "for-CN-0001" });
  for (let counter = 1; counter <= 84; counter++)
    await node.drawUnlessPaused("INV", { documentRef: `for-${invoice(counter)}` });

  const restore = async (...options: string[]) => {
    await node.stop();
    t.match(await world.restore(world.archive, "node", "--replace", ...options), { code: 0 });
    node = await world.start("node", env);
    await until(() => node.backend.cluster().ready);
  };
  await restore("--safety-distance", "100");
  const withList = async (command: readonly string[], rows: readonly string[], options: string) => {
    await writeFile(world.path("list.csv"), [HEADER, ...rows].join("\n"));
    return node.folio(...command, world.path("list.csv"), ...`${options} -o table`.trim().split(" "));
  };
  return {
    folio,
    restore,
    withList,
    finish: (rows: readonly string[], options = "--except CN") =>
      withList(["finish-restore"], rows, `--yes ${options}`.trim()),
    draw: (documentRef = "") => node.drawUnlessPaused("INV", { documentRef }),
    next: async () => (await folio("next INV --plain")).stdout.trim(),
  };
}

t.test("a forgotten list keeps the draws paused, although the other repairs are made", async (t) => {
  const { finish, draw } = await restoredAt84(t);
  const invoices = invoicesUpTo(86).with(79, row("INV-0080", { status: "void" }));
  t.match(await finish(invoices, ""), { code: 4, stdout: /CN-0001.*Imported: 2\. Voided: 1\./s });
  await t.rejects(draw(), PAUSED);
  t.match(await finish([...invoices, row("CN-0001", { sequence: "CN" })], ""), { code: 0 });
  t.same([await draw("for-INV-0086"), await draw()], [86, 187]);
});

t.test("a restore with --until undoes the import of a wrong list, and pauses again", async (t) => {
  const { finish, restore, draw, folio } = await restoredAt84(t);
  const beforeImport = await instantBetween();
  const staging = [
    ...invoicesUpTo(84).with(79, row("INV-0080", { status: "void" })),
    row("INV-0085", { document: "x" }),
  ];
  t.match(await finish(staging), { code: 0, stdout: "Imported: 1. Voided: 1." });
  t.equal(await draw("for-INV-0186"), 186, "a client draws before the mistake is noticed");

  await restore("--safety-distance", "100", "--until", beforeImport);
  await t.rejects(draw(), PAUSED);
  t.match(await finish([...invoicesUpTo(85), row("INV-0186")]), { code: 0, stdout: "Imported: 2. Voided: 0." });
  t.same([await draw("for-INV-0080"), await draw("for-INV-0085"), await draw("for-INV-0186")], [80, 85, 186]);
  t.match(await folio("find INV --document-ref x"), { code: 3 }, "staging's document is gone");
});

t.test("with --complete, the next number follows the list's last", async (t) => {
  const { finish, draw } = await restoredAt84(t);
  t.match(await finish(invoicesUpTo(90), "--except CN --complete INV"), { code: 0 });
  t.equal(await draw(), 91);
});

const IN_TWO_FORMATS = [...invoicesUpTo(85), row("RE-0086")];

for (const [options, number] of [
  ["--except CN", "RE-0187"],
  ["--except CN --complete INV", "RE-0087"],
]) {
  t.test(`after a lost format and close are redone between imports, ${options} leads to ${number}`, async (t) => {
    const { finish, folio, draw, next } = await restoredAt84(t);
    const keepPaused = () => finish(IN_TWO_FORMATS, "--except CN --keep-paused");
    t.match(await keepPaused(), { code: 4, stdout: /never issued.*RE-0086.*Imported: 1\./s });
    t.match(await folio("config set INV --template RE-{SEQ:4}"), { code: 0 });
    t.match(await keepPaused(), { code: 0, stdout: "Imported: 1." });
    t.match(await folio("periods close INV 2020-01 --reason redone"), { code: 0 });
    await t.rejects(draw(), PAUSED);
    t.match(await finish(IN_TWO_FORMATS, options), { code: 0 });
    t.equal(await next(), number);
  });
}

t.test("if a format was redone before the import, setting the earlier one again brings its numbers back", async (t) => {
  const { finish, folio, draw, next } = await restoredAt84(t);
  await folio("config set INV --template RE-{SEQ:4}");
  t.match(await finish(IN_TWO_FORMATS), { code: 4, stdout: "has an earlier format of the sequence" });
  t.match(await folio("config set INV --template {PREFIX}-{SEQ:4}"), { code: 0 });
  t.match(await finish(IN_TWO_FORMATS, "--except CN --keep-paused"), { code: 0, stdout: "Imported: 1." });
  t.match(await folio("config set INV --template RE-{SEQ:4}"), { code: 0 });
  t.match(await finish(IN_TWO_FORMATS), { code: 0 });
  t.same([await draw("for-INV-0085"), await next()], [85, "RE-0187"]);
});

t.test("a new format that restarts has no jump if it is redone after the pause", async (t) => {
  const { finish, folio, withList, next } = await restoredAt84(t);
  const year = new Date().getUTCFullYear();
  const rows = [...invoicesUpTo(84), ...[1, 2, 3].map((counter) => row(`R${year}-000${counter}`))];
  t.match(await finish(rows), { code: 4, stdout: "3 never issued" });
  t.match(await folio("end-skipping --yes --reason imported"), { code: 0 });
  t.match(await folio("config set INV --template R{YYYY}-{SEQ:4} --reset-rule yearly"), { code: 0 });
  t.match(await withList(["import", "INV"], rows, "--skip-others --write --reason lost"), { code: 0 });
  t.match(await withList(["reconcile", "INV"], rows, ""), { code: 0 });
  t.equal(await next(), `R${year}-0004`);
});

t.test("after a lost change of the scope, even a new site continues above the distance", async (t) => {
  const { finish, folio } = await restoredAt84(t);
  t.match(await folio("config set INV --template {SITE}/{SEQ:4} --scope site"), { code: 0 });
  t.match(await finish(invoicesUpTo(84)), { code: 0 });
  t.match(await folio("next INV --site NEW --plain"), { stdout: "NEW/0185" });
});
