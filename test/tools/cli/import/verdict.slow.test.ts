import { equal, match, ok } from "node:assert/strict";
import { createHash } from "node:crypto";
import fc from "fast-check";
import t, { type Test } from "tap";
import { readNumberList } from "../../../../src/tools/lists/number-lists/number-list.js";
import { Tally } from "../../../../src/tools/lists/tally.js";
import { workbook } from "../../lists/number-lists/workbook.js";
import { importFixture, WRITE } from "../harness/import-fixture.js";

const COUNTERS = Array.from({ length: 10 }, (_, index) => index + 1);
const lastLine = ({ stdout }: { readonly stdout: string }) => stdout.trimEnd().split("\n").at(-1) ?? "";
const uuid = (name: unknown) =>
  createHash("md5")
    .update(String(name))
    .digest("hex")
    .replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");

/** are drawn for the documents that `idOf` names. */
async function drawnFor(t: Test, idOf: (counter: number) => string) {
  const fixture = await importFixture(t);
  await fixture.define("A", "{PREFIX}-{SEQ}");
  for (const counter of COUNTERS) {
    await fixture.post("next", { prefix: "A", document_ref: idOf(counter) || undefined, document_date: "2026-11-05" });
  }
  const reconcile = (header: string, cellsOf: (counter: number) => readonly unknown[], ...options: string[]) => {
    const rows = COUNTERS.map((counter) => [`A-${counter}`, ...cellsOf(counter)].join());
    return fixture.run("reconcile", "A", fixture.file([`Number,${header}`, ...rows].join("\n")), ...options);
  };
  return { ...fixture, reconcile };
}

/** Columns that don't hold Folio's document ids but could be mistaken for them, with each row's cell. */
const DECOYS: Readonly<Record<string, (counter: number) => string>> = {
  Row: String,
  Position: String,
  Customer: (counter) => uuid(`customer ${counter}`),
  Reference: (counter) => `bank-${counter}`,
  Total: (counter) => `${counter}.90`,
};

t.test("reconcile fails on wrong UUIDs, unless all are unknown: then it says it didn't compare them", async (t) => {
  const { reconcile } = await drawnFor(t, uuid);
  // The first `share` rows of `order` get a wrong id: the next row's if `isShifted`, or else an unknown one. The id
  // column is called `name`, and stands at `place` among the decoys.
  const damage = fc.record({
    order: fc.shuffledSubarray(COUNTERS, { minLength: COUNTERS.length }),
    share: fc.constantFrom(...COUNTERS),
    isShifted: fc.boolean(),
    name: fc.constantFrom("ID", "Order", "uuid", "pk"),
    decoys: fc.shuffledSubarray(Object.keys(DECOYS)),
    place: fc.nat(Object.keys(DECOYS).length),
  });
  const codes = new Set<unknown>();
  const property = fc.asyncProperty(damage, async ({ order, share, isShifted, name, decoys, place }) => {
    const damaged = order.slice(0, share);
    const idOf = (counter: number) =>
      uuid(damaged.includes(counter) ? (isShifted ? counter + 1 : `other ${counter}`) : counter);
    const names = decoys.toSpliced(place, 0, name);
    const result = await reconcile(names.join(), (counter) => names.map((one) => (DECOYS[one] ?? idOf)(counter)));
    codes.add(result.code);
    equal(result.code, share < COUNTERS.length || isShifted ? 4 : 0);
    if (result.code === 0) match(lastLine(result), /no differences\. Not compared: the documents of 10 rows/);
    else ok(lastLine(result).includes(`: ${share} issued for a different document.`), lastLine(result));
  });
  await t.resolves(fc.assert(property, { numRuns: 100, seed: 1 }));
  t.strictSame([...codes].sort(), [0, 4], "both outcomes occurred");
});

for (const withIds of [10, 4]) {
  t.test(`reconcile fails on every shuffle that moves a UUID, if ${withIds} of 10 numbers have one`, async (t) => {
    const idOf = (counter = 0) => (counter <= withIds ? uuid(counter) : "");
    const { reconcile } = await drawnFor(t, idOf);
    const shuffles = fc.shuffledSubarray(COUNTERS, { minLength: COUNTERS.length });
    const names = ["ID", "Order", "document_ref"];
    const property = fc.asyncProperty(shuffles, fc.constantFrom(...names), async (order, name) => {
      const { code } = await reconcile(`Customer,${name}`, (at) => [uuid(`customer ${at}`), idOf(order[at - 1])]);
      equal(code, COUNTERS.every((at) => idOf(order[at - 1]) === idOf(at)) ? 0 : 4);
    });
    const edges = [COUNTERS, COUNTERS.toReversed(), [...COUNTERS.slice(1), 1], [10, ...COUNTERS.slice(1, -1), 1]];
    const examples = edges.flatMap((order) => names.map((name): [number[], string] => [order, name]));
    await t.resolves(fc.assert(property, { numRuns: 30, seed: 1, examples }));
    const corrections = await reconcile("Corrects", (at) => [at > 8 ? uuid(at - 8) : ""]);
    t.equal(corrections.code, 0, "a column that names a few other invoices isn't taken for the ids");
  });
}

t.test("if another column matches fully, one with wrong UUIDs is reported as not compared", async (t) => {
  const { reconcile } = await drawnFor(t, uuid);
  const damage = fc.record({
    damaged: fc.subarray(COUNTERS, { minLength: 1, maxLength: COUNTERS.length - 1 }),
    names: fc.shuffledSubarray(["pk", "Copy", "Row", "Customer", "Total"], { minLength: 5 }),
  });
  const property = fc.asyncProperty(damage, async ({ damaged, names }) => {
    const pk = (counter: number) => uuid(damaged.includes(counter) ? `other ${counter}` : counter);
    const cells = (counter: number) => names.map((name) => (name === "pk" ? pk : (DECOYS[name] ?? uuid))(counter));
    match(lastLine(await reconcile(names.join(), cells)), /no differences\. Not compared: column pk /);
    // The wrong ids only fail reconcile if the user chooses their column.
    equal((await reconcile(names.join(), cells, "--document-column", "pk")).code, 4);
  });
  await t.resolves(fc.assert(property, { numRuns: 20, seed: 1 }));
  // A correct list can also have a column that nearly matches: here, document 4 corrects document 3, and names it in
  // Root.
  const corrected = await reconcile("pk,Root", (counter) => [uuid(counter), uuid(counter === 4 ? 3 : counter)]);
  t.equal(corrected.code, 0, "a true list looks the same if a correction names its original, so it mustn't fail");
});

t.test("rounded ids are reported as not compared, or as findings if the user chose their column", async (t) => {
  const idOf = (counter: number) => `12857000000000000${10 + counter}`;
  const { reconcile, runPlain, file } = await drawnFor(t, idOf);
  // A spreadsheet has rounded nine ids to the same text, so reconcile couldn't tell if two of them were swapped.
  const cells = (counter: number) => [counter === 1 ? idOf(1) : "1.2857E+18"];
  const result = await reconcile("ID", cells);
  t.equal(result.code, 0);
  t.match(lastLine(result), /no differences\. Not compared: the documents of 9 rows \(their ids are rounded: lines 3,/);
  const list = file(["Number,ID", ...COUNTERS.map((counter) => `A-${counter},${cells(counter)}`)].join("\n"));
  const report = JSON.parse((await runPlain("reconcile", "A", list, "-o", "json")).stdout);
  t.match(report.left_out, [{ what: "documents", reason: "rounded", count: 9 }]);
  const chosen = await reconcile("ID", cells, "--document-column", "ID");
  t.match(chosen, { code: 4, stdout: /: 9 with a rounded id\.\n$/ }, "a finding isn't left out");
});

t.test("reconcile reports short ids that are shifted by a row, even if most of the column is wrong", async (t) => {
  const { reconcile } = await drawnFor(t, (counter) => `order-${counter}`);
  const result = await reconcile("ID", (counter) => [`order-${counter < 5 ? counter : counter + 1}`]);
  t.match(result, { code: 4, stdout: /: 6 issued for a different document\.\n$/ });
});

t.test("a column that matches better doesn't hide the faults of the one chosen by name", async (t) => {
  const swapped = (counter: number) => ({ 3: 4, 4: 3 })[counter] ?? counter;
  const twoDiffer = { code: 4, stdout: /: 2 issued for a different document\.\n$/ };
  for (const idOf of [uuid, String]) {
    const { reconcile } = await drawnFor(t, idOf);
    const cells = (counter: number) => [idOf(swapped(counter)), idOf(counter)];
    t.match(await reconcile("Order,Copy", cells), twoDiffer);
    t.match(await reconcile("pk,Copy", cells, "--document-column", "pk"), twoDiffer);
    t.match(lastLine(await reconcile("pk,Copy", cells)), /no differences\. Not compared: column pk /);
  }
});

/** A list with one row for each reason to leave out a row, its date or its document. */
const MIXED = [
  "Number,Date,Order,Kind",
  "A-1,2026-11-05,o-1,final",
  "A-2,soon,o-2,final",
  "A-3,2026-11-05,,final",
  "A-4,2026-11-06,o-4,final",
  "CN-1,2026-11-05,o-5,final",
  "A-501,2026-11-05,o-6,final",
  "A-5,2026-11-05,o-7,draft",
  "Total,,,",
].map((line) => line.split(","));

t.test("the summaries of import and reconcile count every row, and say what was left out", async (t) => {
  const { run, runPlain, file, world, post } = await importFixture(t);
  world.configured("A", { template: "{PREFIX}-{SEQ}", maximum: 100 });
  const list = ["A", file(workbook({ List: MIXED, Notes: [["Checked"]] })), "--skip-others", "--skip", "Kind=draft"];
  const leftOut = [
    "1 row (in the sequence's format, but above its maximum: line 7)",
    "1 row (not numbers of this sequence: line 6)",
    "1 row (excluded by a filter: line 8)",
    "1 row (no number: line 9)",
    "the documents of 1 row (none in the list: line 4)",
    "the dates of 1 row (empty or unreadable: line 3)",
    "sheet Notes (not read)",
  ].join("; ");
  const json = async (command: string) => JSON.parse((await runPlain(command, ...list, "-o", "json")).stdout);
  t.equal(
    lastLine(await run("import", ...list)),
    `Nothing was written: --write imports 4 numbers. Left out: ${leftOut}.`,
  );
  t.strictSame((await json("import")).rows, { total: 8, accepted: 4, left_out: 4 });
  t.match(await runPlain("import", ...list, "-o", "csv"), { code: 0, stderr: leftOut });

  for (const document_ref of ["o-1", "o-2", "o-3", "o-4"]) {
    await post("next", { prefix: "A", document_ref, document_date: "2026-11-05" });
  }
  const verdict = `4 numbers in the list, 4 issued: 1 with a different date. Not compared: ${leftOut}.`;
  t.equal(lastLine(await run("reconcile", ...list)), verdict);
  t.match(await runPlain("reconcile", ...list, "-o", "csv"), { code: 4, stderr: verdict });
  const report = await json("reconcile");
  t.strictSame(report.rows, { total: 8, compared: 3, different: 1, left_out: 4 });
  t.strictSame(report.left_out.slice(-2), [
    { what: "dates", reason: "unreadable", count: 1, first_lines: [3] },
    { what: "sheets", reason: "not_read", count: 1, first_names: ["Notes"] },
  ]);
  t.match(await run("reconcile", ...list, "--no-dates", "--no-documents"), {
    code: 0,
    stdout: /no differences\. .*the documents of 4 rows \(ignored as requested.*the dates of 4 rows \(ignored/,
  });
});

t.test("the summary for several tenants counts all rows, including those of a tenant that failed", async (t) => {
  const { run, runPlain, file, define } = await importFixture(t);
  await define("T", "{PREFIX}-{SEQ}", { per_tenant: true, tenant_required: false });
  const rows = ["Company,Number", "a,T-1", "a,CN-1", "b,T-1", ",Total"];
  const list = (...more: string[]) => ["*:T", file([...rows, ...more].join("\n")), "--tenant-column", "Company"];
  t.match(await run("import", ...list(), "--skip-others", ...WRITE), {
    code: 0,
    stdout: /\nLeft out: 1 row \(not numbers of this sequence: line 3\); 1 row \(no number: line 5\)\.\n$/,
  });
  const report = JSON.parse((await runPlain("reconcile", ...list("null,T-1"), "-o", "json")).stdout);
  t.strictSame(report.rows, { total: 5, compared: 2, different: 1, left_out: 2 });
  t.match(report.left_out, [{ reason: "failed", first_lines: [6] }, { reason: "no_number" }]);
});

t.test("an import's row tally throws if it is summarized before every row has been counted", async (t) => {
  const options = { fits: (text: string) => text === "A-1", example: "A-1", named: {}, countersNeedDates: false };
  const tally = new Tally("compared");
  tally.read(await readNumberList(Buffer.from("Number\nA-1"), options), () => {});
  t.throws(() => tally.describe(), /must be counted once/);
  tally.count("compared");
  t.strictSame(tally.describe(), []);
});

t.test("an old invoice dated outside its period gets the nearest usable day, and keeps its number", async (t) => {
  const { run, file, define, post, imported } = await importFixture(t);
  const importInto = async (prefix: string, row: string) => {
    const list = file(`Number,Date\n${prefix}-${row}`);
    const { code, stdout } = await run("import", prefix, list, ...WRITE);
    t.equal(code, 0, row);
    return { list, stdout, last: (await imported(prefix)).at(-1) };
  };
  const yearly = (prefix: string, settings = {}) =>
    define(prefix, "{PREFIX}-{YYYY}-{SEQ:3}", { reset_rule: "yearly", ...settings });
  await yearly("E");
  t.match(await importInto("E", "2024-001,2025-01-02"), { last: "E-2024-001 2024-12-31" });
  const { list, ...early } = await importInto("E", "2025-001,2024-12-31");
  t.match(early, {
    last: "E-2025-001 2025-01-01",
    stdout: /with the date 2025-01-01\n.*Left out: the dates of 1 row/s,
  });
  const compared = await run("reconcile", "E", list);
  t.match(compared, { code: 4, stdout: /E-2025-001: it was imported.*Keep the number/ });
  t.notMatch(compared.stdout, /folio (?:void|next|correct-date)/);

  await post("periods/E/close", { period: "2025-01", mode: "hard", reason: "done" });
  t.notMatch((await importInto("E", "2025-001,2024-12-31")).stdout, /Corrected|becomes/, "a rerun corrects nothing");
  t.match(await importInto("E", "2025-002,2024-12-31"), { last: "E-2025-002 2025-02-01" });
  await yearly("V", { valid_from: "2025-03-10" });
  t.match(await importInto("V", "2025-001,2024-12-31"), { last: "V-2025-001 2025-03-10" });
  const ahead = await run("import", "E", file("Number,Date\nE-2070-001,2069-12-31"));
  t.match(ahead.stdout, /outside the number's period: lines 2 are assigned to/, "no day in the future is chosen");
});

t.test("a substitute date blocks no draw in a chronological sequence, wherever its row is", async (t) => {
  const { run, file, define, post } = await importFixture(t);
  const [typo, early, late] = ["2062-11-05", "2026-11-02", "2026-11-10"];
  const lists = { F: [typo, early, late], M: [early, typo, late], L: [early, late, typo], O: [typo] };
  for (const [prefix, dates] of Object.entries(lists)) {
    await define(prefix, "{PREFIX}-{YYYY}-{SEQ}", { reset_rule: "yearly", chronological: true });
    const rows = dates.map((date, index) => `${prefix}-2026-${index + 1},${date}`);
    t.match(await run("import", prefix, file(["Number,Date", ...rows].join("\n")), ...WRITE), { code: 0 });
    t.match((await post("next", { prefix, document_date: late })).body, { counter: dates.length + 1 }, prefix);
  }
});
