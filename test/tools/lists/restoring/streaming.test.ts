import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import t from "tap";
import { Spool } from "../../../../src/tools/lists/restoring/spool.js";
import { streamRows } from "../../../../src/tools/lists/spreadsheet/stream-file.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";

const ENCODINGS = {
  "UTF-8": (text: string) => Buffer.from(text),
  "UTF-8 with a mark": (text: string) => Buffer.from(`\ufeff${text}`),
  "UTF-16LE": (text: string) => Buffer.from(`\ufeff${text}`, "utf16le"),
  "UTF-16BE": (text: string) => Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
  "windows-1252": (text: string) => Buffer.from(text.replace(/[^\0-ÿ]/g, "ß"), "latin1"),
};

async function rowsOf(path: string, blockBytes?: number) {
  const rows: unknown[] = [];
  const assumed = await streamRows(path, {}, () => (cells, line) => rows.push([line, ...cells]), blockBytes);
  return { rows, assumed };
}

t.test("a file that is read in blocks has the same rows as one that is read whole", async (t) => {
  const path = join(temporaryFolder(t), "list.csv");
  // In UTF-16, the last two characters together have the bytes of a line feed.
  const cell = fc.array(fc.constantFrom("a", "7", "ü", "€", '""', "\n", " x", "\u0a05\u0100\u0a05"), { maxLength: 5 });
  const files = fc.record({
    rows: fc.array(fc.array(cell, { minLength: 3, maxLength: 3 }), { minLength: 20, maxLength: 60 }),
    separator: fc.constantFrom(",", ";", "\t"),
    ending: fc.constantFrom("\n", "\r\n", "\r"),
    encode: fc.constantFrom(...Object.values(ENCODINGS)),
    blockBytes: fc.integer({ min: 40, max: 200 }),
  });
  const check = fc.asyncProperty(files, async ({ rows, separator, ending, encode, blockBytes }) => {
    const lines = [["one", "two", "three"], ...rows.map((row) => row.map((pieces) => `"${pieces.join("")}"`))];
    writeFileSync(path, encode(lines.map((cells) => cells.join(separator)).join(ending)));
    return JSON.stringify(await rowsOf(path, blockBytes)) === JSON.stringify(await rowsOf(path));
  });
  await t.resolves(fc.assert(check, { seed: 1, numRuns: 150 }));
});

t.test("a long file of another format is read whole, and a long damaged one is rejected", async (t) => {
  const path = join(temporaryFolder(t), "list");
  const objects = Array.from({ length: 30 }, (_, index) => ({ number: `N-${index}` }));
  for (const text of [JSON.stringify(objects, undefined, 1), objects.map((one) => JSON.stringify(one)).join("\n")]) {
    writeFileSync(path, text);
    t.same((await rowsOf(path, 64)).rows, (await rowsOf(path)).rows);
  }
  writeFileSync(path, `${"a,b\n".repeat(50)}c,"cut off`);
  await t.rejects(rowsOf(path, 64), { name: "ListError", message: /^line 51: unclosed quote/ });
  await t.rejects(rowsOf(`${path}.missing`), { name: "ListError", message: "file not found" });
});

t.test("a spool returns each group's items in order, and leaves no file behind", async (t) => {
  const folder = temporaryFolder(t);
  Object.assign(process.env, { TMPDIR: folder, TEMP: folder });
  const spool = new Spool<string>(50);
  const items = Array.from({ length: 100 }, (_, index) => `"ü\n${index}`);
  for (const [index, item] of items.entries()) spool.add(String(index % 3), item);
  t.same(
    [...spool.read("1")],
    items.filter((_, index) => index % 3 === 1),
  );
  t.same([spool.count("0"), [...spool.read("none")]], [34, []]);
  spool.close();
  t.same(readdirSync(folder), []);
  Object.assign(process.env, { TMPDIR: join(folder, "missing"), TEMP: join(folder, "missing") });
  t.throws(() => new Spool<string>(1).add("", "text"), { message: /set TMPDIR to a folder with more room/ });
});
