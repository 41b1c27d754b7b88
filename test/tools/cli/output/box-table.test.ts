import t from "tap";
import { tableLines, widthOf, wrapped } from "../../../../src/tools/cli/output/box-table.js";

const emphasized = (text: string) => text.toUpperCase();

t.test("all lines of a table have the same width, regardless of content", async (t) => {
  const rows = [
    ["a", "文書番号"],
    ["long enough", "👍🏽"],
  ];
  t.same(
    [...tableLines(rows, { widths: [5, 4], headings: ["id", "text"], emphasized })],
    [
      "┌───────┬──────┐",
      "│ ID    │ TEXT │",
      "├───────┼──────┤",
      "│ a     │ 文…  │",
      "│ long… │ 👍🏽   │",
      "└───────┴──────┘",
    ],
  );
  t.same(
    [...tableLines([["name", "1"]], { widths: [4, 1], emphasized })],
    ["┌──────┬───┐", "│ NAME │ 1 │", "└──────┴───┘"],
  );
  t.same([...tableLines([], { widths: [2], headings: ["id"], emphasized })], ["┌────┐", "│ ID │", "└────┘"]);
});

t.test("wrapping loses no text", async (t) => {
  const text = "請求書 2026-0001, 2026-0002 👍🏽";
  const pieces = wrapped(text, 7);
  t.equal(pieces.join(""), text);
  t.ok(
    pieces.every((piece) => widthOf(piece) <= 7),
    pieces.join("|"),
  );
  t.same(wrapped("", 0), [""]);
});
