import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { DN, errorMessage, INV, placed, summary } from "./placed.js";

// The layouts here imitate the clients. test/tools/cli/import/database-lists.slow.test.ts runs the real psql and mariadb.

type Cells = readonly string[];
/** All cells are padded to their column's width. */
type Layout = (header: Cells, dashes: Cells, rows: readonly Cells[]) => readonly string[];

const joined = (separator: string, ...rows: Cells[]) => rows.map((cells) => cells.join(separator));
const withTabs = (line: string) => line.replace(/.{8}/g, (part) => part.replace(/ {2,}$/, "\t"));

const LAYOUTS: Readonly<Record<string, Layout>> = {
  psql: (header, dashes, rows) => [
    ` ${header.join(" | ")}`,
    `-${dashes.join("-+-")}-`,
    ...rows.map((cells) => ` ${cells.join(" | ")}`),
    `(${rows.length} rows)`,
  ],
  mysql: (header, dashes, rows) => {
    const border = `+-${dashes.join("-+-")}-+`;
    const boxed = (cells: Cells) => `| ${cells.join(" | ")} |`;
    return [border, boxed(header), border, ...rows.map(boxed), border, `${rows.length} rows in set (0.001 sec)`];
  },
  sqlcmd: (header, dashes, rows) => [...joined(" ", header, dashes, ...rows), "", `(${rows.length} rows affected)`],
  "SQL Server Management Studio": (header, dashes, rows) => [
    ...joined(" ", header, dashes, ...rows),
    "",
    `(${rows.length} rows affected)`,
    "",
    "Completion time: 2025-03-04T09:05:41.0312706-05:00",
  ],
  "sqlcmd -s ;": (header, dashes, rows) => [
    ...joined(";", header, dashes, ...rows),
    "",
    `(${rows.length} rows affected)`,
  ],
  sqlplus: (header, dashes, rows) => [
    "SQL> select * from invoices;",
    ...rows.flatMap((cells, at) => joined(" ", ...(at % 3 === 0 ? [[], header, dashes] : []), cells)).map(withTabs),
    "",
    `${rows.length} rows selected.`,
    "SQL> spool off",
  ],
};

const tables = fc.record({
  rows: fc.array(
    fc.record({
      missing: fc.constantFrom(undefined, undefined, "", "NULL", "null", "\\N"),
      customer: fc.constantFrom(
        "Acme Ltd.",
        "Müller, Meier, Schulz",
        "a | b",
        'The "Shop"',
        "two  spaces",
        "--",
        "",
        "NULL",
      ),
    }),
    { minLength: 1, maxLength: 8 },
  ),
  order: fc.shuffledSubarray([0, 1, 2], { minLength: 3 }),
  ending: fc.constantFrom("\n", "\r\n"),
});

for (const [client, layout] of Object.entries(LAYOUTS)) {
  t.test(`a table in the layout of ${client} reads like a clean list`, async (t) => {
    const property = fc.asyncProperty(tables, async ({ rows, order, ending }) => {
      const values = rows.map(({ missing, customer }, at) => [`INV2025-000${at + 1}`, missing ?? `a-${at}`, customer]);
      const names = ["invoice_no", "order_id", "customer"];
      const width = (index: number) => Math.max(...[names, ...values].map((cells) => cells[index]?.length ?? 0));
      const pad = (cells: Cells, fill = " ") => order.map((index) => (cells[index] ?? "").padEnd(width(index), fill));
      const list = await placed(
        INV,
        layout(
          pad(names),
          pad([], "-"),
          values.map((cells) => pad(cells)),
        ).join(ending),
      );
      const seen: string[] = [];
      list.each(
        ({ text, documentRef }) => seen.push(`${text} ${documentRef}`),
        (reason) => seen.push(reason),
      );
      const expected = values.map(([number, id], at) => `${number} ${rows[at]?.missing === undefined ? id : ""}`);
      deepEqual(seen, [...expected, "row_count"]);
    });
    await t.resolves(fc.assert(property, { numRuns: 60, seed: 1 }));
  });
}

t.test("a last line that counts the rows is left out in any language, but nothing else is", async (t) => {
  const misfits = async (ending: string) => (await placed(INV, `no\nINV2025-0001\nINV2025-0002\n${ending}\n`)).misfits;
  for (const count of ["(2 Zeilen)", "(строк: 2)", "(2 row(s) affected)", "2 lignes sélectionnées.", "已选择2行。"]) {
    t.same(await misfits(count), [], count);
  }
  for (const other of ["CN-2", "(CN 2)", "2 bis", "2a.", "2 (void)", "(900 rows)", "(2 rows)\nINV2025-0003"]) {
    t.equal((await misfits(other)).length, 1, other);
  }
});

t.test("Management Studio's completion time is left out in any language, also below separated columns", async (t) => {
  for (const label of ["Completion time: ", "Heure de fin : ", "完成时间: "]) {
    for (const rows of ["no\n------------\nINV2025-0001", "no\tcustomer\nINV2025-0001\tAcme"]) {
      const file = `${rows}\n\n(1 row affected)\n\n${label}2025-03-04T09:05:41.0312706+08:00\n`;
      t.match(await placed(INV, file), { numbers: [{ fullNumber: "INV2025-0001" }], misfits: [] }, file);
    }
  }
});

t.test("a layout that can't be read is named, with a way out", async (t) => {
  const wide = "-".repeat(80);
  const cases = [
    ["id no\n-- --\n1 INV2025-0001", /^line 3: .* don't line up .* sqlcmd -W -s/],
    ["+----+\n| no |\n+----+\n| INV2025-0001", /^line 4: .* don't line up/],
    [`NO\n${wide}\nORDER_ID\n${wide}\nINV2025-0001\na-1`, /wrapped over several lines: .* SET MARKUP CSV ON/],
    ["-[ RECORD 1 ]----\nno | INV2025-0001", /a line for each field .*psql --csv/],
    ["***** 1. row *****\nno: INV2025-0001", /a line for each field/],
  ] as const;
  for (const [file, message] of cases) t.match(await errorMessage(INV, file), message);
  for (const file of [
    '\n"NO","ORDER_ID"\n"INV2025-0001","a-1"\n\n1 row selected.\nSQL> spool off',
    "Sales\n-----\nno,order\nINV2025-0001,a-1",
  ]) {
    t.match(await placed(INV, file), { numbers: [{ documentRef: "a-1" }], misfits: [] });
  }
});

t.test("a null is no site, date or count, and filters match it in both spellings", async (t) => {
  t.match(await placed(DN, "counter,site,date\n1,NULL,2025-03-04\nNULL,SIN,NULL"), {
    numbers: [],
    misfits: [{ line: 2 }],
  });
  t.same(summary(await placed(INV, "full_number,count\nINV2025-0001,\\N")), ["INV2025-0001"]);
  const file = "no,deleted\nINV2025-0001,NULL\nINV2025-0002,yes\nINV2025-0003,";
  t.same(summary(await placed(INV, file, { only: ["deleted=NULL"] })), ["INV2025-0001"]);
  t.same(summary(await placed(INV, file, { only: ["deleted="] })), ["INV2025-0001", "INV2025-0003"]);
});

t.test("a JSON object's array is read, unless the object is itself a numbered document", async (t) => {
  const rows = [{ no: "INV2025-0001", order: "a-1" }];
  for (const indent of [0, 2]) {
    const read = async (value: object) => summary(await placed(INV, JSON.stringify(value, null, indent)));
    t.same(await read({ resolutions: rows }), ["INV2025-0001 a-1"]);
    t.same(await read({ id: 7, next: "INV2025-0002", links: [{ rel: "self" }], data: rows }), ["INV2025-0001 a-1"]);
    t.same(await read({ no: "INV2025-0001", items: rows }), ["INV2025-0001"]);
    await t.rejects(read({ no: "INV2025-0002", corrects: rows }), /corrects \(INV2025-0001\).* --sheet . --sheet/);
    t.same(await read({ label: "INV2025-0002", items: [{ id: 1 }] }), ["INV2025-0002"]);
    await t.rejects(read({ paid: rows, open: rows }), /several arrays \(paid, open\)/);
  }
});

t.test("dashes in a CSV file's title, footer or quoted cell don't make it a printed table", async (t) => {
  const title = "Invoice list\n------- ----";
  for (const separator of [",", ", ", ";", "\t", "|"]) {
    const csv = (note = "") => joined(separator, ["Note", "Number", "Order"], [note, "INV2025-0001", "a-1"]).join("\n");
    const quoted = [`"see\n${title}\nbelow"`, '"see\na | b\n--+--\n"', '"see\n-[ RECORD 1 ]\n"'].map(csv);
    for (const file of [`${title}\n${csv()}`, `${title}\n${title}\n${csv()}`, `${csv()}\n${title}`, ...quoted])
      t.same(summary(await placed(INV, file)), ["INV2025-0001 a-1"], JSON.stringify(file));
  }
  t.same(summary(await placed(INV, `${title}\nNumber\nINV2025-0001`)), ["INV2025-0001"]);
});
