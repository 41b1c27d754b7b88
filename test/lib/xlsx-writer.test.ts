import { crc32 } from "node:zlib";
import { Uint8ArrayReader, ZipReader } from "@zip.js/zip.js/lib/zip-core-custom.js";
import { unzipSync } from "fflate";
import t from "tap";
import { WorkbookWriter, workbookOf } from "../../src/lib/xlsx-writer.js";
import { sheetRows } from "../../src/tools/lists/spreadsheet/xlsx.js";
import { draw, NumberingWorld } from "../sequence/world.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/rest.js";

function tablesOf(file: Uint8Array): (readonly string[])[][] {
  return sheetRows(Buffer.from(file)).map((sheet) => {
    const rows: (readonly string[])[] = [];
    sheet.each((cells) => rows.push(cells));
    return rows;
  });
}

t.test("rows beyond the sheet limit continue on a new sheet, with their values unchanged", async (t) => {
  // A sheet holds 3 rows, including its header.
  const workbook = new WorkbookWriter(["a", "b"], 3);
  const rows = [
    ["007", "=1+1"],
    [undefined, Number.MAX_SAFE_INTEGER],
    ["<&]]>_x0041_", 5],
  ];
  for (const row of rows) workbook.add(row);
  workbook.end();
  t.same(tablesOf(workbook.take()), [
    [
      ["a", "b"],
      ["007", "=1+1"],
      ["", "9007199254740991"],
    ],
    [
      ["a", "b"],
      ["<&]]>_x0041_", "5"],
    ],
  ]);
});

t.test("a sheet that is compressed in many slices keeps every character, its size and its checksum", async (t) => {
  const characters = [...Array.from({ length: 95 }, (_, index) => String.fromCharCode(32 + index)), "\r", "é", "😀"];
  const rows = Array.from({ length: 5000 }, (_, index) => [
    `a${characters[index % characters.length]}b`,
    `_x00${index % 100}_`,
  ]);
  const file = workbookOf([["a", "b"], ...rows]);
  t.same(tablesOf(file), [[["a", "b"], ...rows]]);
  const parts = unzipSync(file);
  const sheet = Buffer.from(parts["xl/sheet1.xml"] ?? []).toString();
  t.ok(sheet.length > 500_000);
  t.notMatch(sheet, /a[&<>]b/, "Excel rejects XML that our own reader may accept");
  const entries = await new ZipReader(new Uint8ArrayReader(file)).getEntries();
  t.same(
    entries.map(({ filename, uncompressedSize, signature }) => [filename, uncompressedSize, signature]),
    Object.entries(parts).map(([name, bytes]) => [name, bytes.length, crc32(bytes)]),
  );
});

t.test("a paginated export produces a single workbook, even if no records match", async (t) => {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const documents = Array.from({ length: 300 }, (_, place) => `order-${place}`);
  for (const documentRef of documents) world.apply(draw("INV", { documentRef }));
  const exported = async (query: string) => {
    const { rawPayload } = await app.inject({ url: `/api/v1/export/INV?format=xlsx${query}` });
    const [names = [], ...rows] = tablesOf(rawPayload).flat();
    return rows.map((row) => row[names.indexOf("document_ref")]);
  };
  t.same(await exported(""), documents);
  t.same(await exported("&document_period=2020"), []);
});
