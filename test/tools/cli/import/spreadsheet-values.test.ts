import t from "tap";
import { type Value, workbook } from "../../lists/number-lists/workbook.js";
import { importFixture, WRITE } from "../harness/import-fixture.js";

const flag = (isSet: boolean): Value => ({ xml: ['t="b"', `<v>${Number(isSet)}</v>`] });

t.test("a workbook's dates count from 1904 if it says so, whatever its extensions say", async (t) => {
  const { file, run, define, imported } = await importFixture(t);
  await define("A", "{PREFIX}-{SEQ}");
  const rows = [
    ["Number", "Date"],
    ["A-1", new Date("2025-12-10")],
  ];
  await run("import", "A", file(workbook({ List: rows }, { date1904: true }), "list.xlsx"), ...WRITE);
  t.same(await imported("A"), ["A-1 2025-12-10"]);
});

t.test("an xlsx import ignores the text in XML extension elements", async (t) => {
  const { file, run, define, imported } = await importFixture(t);
  await define("A", "{PREFIX}-{SEQ}");
  const choice = '<mc:Choice Requires="x"><t>9</t></mc:Choice><mc:Fallback><t>1</t></mc:Fallback>';
  const extension = "<extLst><ext><x14:t>7</x14:t><extLst/><x14:t>8</x14:t></ext></extLst>";
  const content = `<is><t>A-</t><mc:AlternateContent>${choice}</mc:AlternateContent></is>${extension}`;
  const rows = [["Number"], [{ xml: ['t="inlineStr"', content] } as const], ["A-2"]];
  await run("import", "A", file(workbook({ List: rows }), "list.xlsx"), ...WRITE);
  t.same(await imported("A"), ["A-1..A-2"]);
});

t.test("TRUE and 1 match the same rows, and so do FALSE and 0, in a workbook and in CSV", async (t) => {
  const { file, run, define, voided } = await importFixture(t);
  const lists = {
    xlsx: (prefix: string) =>
      workbook({
        List: [["Number", "Cancelled"], ...[1, 2, 3].map((counter) => [`${prefix}-${counter}`, flag(counter === 2)])],
      }),
    csv: (prefix: string) => `Number,Cancelled\n${prefix}-1,FALSE\n${prefix}-2,TRUE\n${prefix}-3,false`,
  };
  for (const [extension, listOf] of Object.entries(lists)) {
    for (const [value, counters] of Object.entries({ TRUE: [2], 1: [2], FALSE: [1, 3], 0: [1, 3] })) {
      const prefix = `${extension.toUpperCase()}${value}X`;
      await define(prefix, "{PREFIX}-{SEQ}");
      await run("import", prefix, file(listOf(prefix), `list.${extension}`), "--void", `Cancelled=${value}`, ...WRITE);
      t.same(
        await voided(prefix),
        counters.map((counter) => `${prefix}-${counter}`),
        prefix,
      );
    }
  }
});

t.test("an import rejects the dates of another calendar, and names --no-dates", async (t) => {
  const { file, run, define, imported } = await importFixture(t);
  await define("P", "{PREFIX}{SEQ:3}");
  // Persian, Thai and Hebrew years, and a typo.
  for (const date of ["1404/01/19", "19/01/2569", "5786-01-19", "1025-01-19"]) {
    t.match(await run("import", "P", file(`P001,2025-01-18\nP002,${date}`), ...WRITE), {
      code: 2,
      stderr: new RegExp(`line 2: "${date}" .*Gregorian.*--no-dates`),
    });
  }
  t.same(await imported("P"), []);
  const leftOut = file("Number,Date,Kind\nP001,2025-01-18,invoice\nP002,1025-01-19,draft");
  t.match(await run("import", "P", leftOut, "--skip", "Kind=draft"), { code: 0 }, "a skipped row doesn't count");
  t.match(await run("import", "P", file("P001,1404/01/19"), "--no-dates", ...WRITE), { code: 0 });
  t.same(await imported("P"), ["P001"]);
});

t.test("an import moves a timestamp to another day only in a time zone that was chosen", async (t) => {
  const { file, run, runPlain, define, imported } = await importFixture(t);
  const list = file("Name,Created at\n#1001,2026-01-01 02:30:00 +0500\n#1002,2026-01-01 12:00:00 +0500");
  const moved = "1 date becomes another day in UTC, the sequence's time zone: line 2";
  await define("S", "#{SEQ:4}");
  t.match(await run("import", "S", list), { code: 0, stdout: new RegExp(`${moved}.*can't be imported yet`, "s") });
  t.match(JSON.parse((await runPlain("import", "S", list)).stdout).notes.join("\n"), moved);
  t.match(await run("import", "S", list, ...WRITE), { code: 2, stderr: "folio config set S --time-zone" });
  t.same(await imported("S"), []);

  await run("config", "set", "S", "--time-zone", "UTC");
  t.match(await run("import", "S", list, ...WRITE), { code: 0, stdout: moved });
  t.same(await imported("S"), ["#1001 2025-12-31", "#1002 2026-01-01"]);

  await define("K", "#{SEQ:4}", { time_zone: "Asia/Karachi" });
  t.notMatch((await run("import", "K", list, ...WRITE)).stdout, "another day");
  t.same(await imported("K"), ["#1001..#1002 2026-01-01"]);

  await define("N", "#{SEQ:4}");
  const noon = file("Name,Created at\n#1001,2026-01-01 12:00:00 +0500", "noon.csv");
  t.match(await run("import", "N", noon, ...WRITE), { code: 0 }, "no date moves, so no zone is needed");
});

t.test("a tenant's import needs a chosen time zone too if a date moves", async (t) => {
  const { file, run, define, imported } = await importFixture(t);
  await define("T", "{PREFIX}-{SEQ}", { per_tenant: true, tenant_required: false });
  const list = file("Number,Date,Company\nT-1,2026-01-01 02:30:00 +0500,acme");
  const words = ["import", "*:T", list, "--tenant-column", "Company", ...WRITE];
  const refused = await run(...words);
  t.equal(refused.code, 2);
  t.match(refused.stdout + refused.stderr, "folio config set T --time-zone");
  t.match(await run("config", "set", "T", "--time-zone", "Asia/Karachi"), { code: 0, stderr: /^$/ });
  t.match(await run(...words), { code: 0, stdout: "acme:T" });
  t.same(await imported("acme:T"), ["T-1 2026-01-01"]);
});
