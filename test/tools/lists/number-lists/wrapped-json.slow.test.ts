import { deepStrictEqual as deepEqual, ok } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { defaultDefinition } from "../../../../src/sequence/definition/definition.js";
import { ListQuestion } from "../../../../src/tools/lists/number-lists/question.js";
import { errorMessage, placed, summary } from "./placed.js";

const N = { ...defaultDefinition("N", 0), template: "N-{SEQ:4}" };
const DIGITS = { ...N, template: "{SEQ}" };
const invoices = [{ number: "N-0001" }, { number: "N-0002" }];
const BOTH = ["N-0001", "N-0002"];
const read = async (value: object, definition = N, sheets?: readonly string[]) =>
  summary(await placed(definition, JSON.stringify(value), { sheets }));

t.test("another array stops the reading only if it has numbers that the list lacks", async (t) => {
  const file = { invoices, more: { cancelled: ["N-0003"] }, drafts: [] };
  await t.rejects(read(file), /more.cancelled \(N-0003\).* --sheet invoices --sheet more.cancelled/);
  t.same(await read(file, N, ["invoices", "more.cancelled", "drafts"]), [...BOTH, "N-0003"]);
  t.same(await read(file, N, ["invoices"]), BOTH);
  await t.rejects(read(file, N, ["typo"]), /array typo not found; .* invoices, more.cancelled/);
  t.same(await read({ invoices, paid: ["N-0002"] }, N, ["1"]), BOTH);
  t.match(await errorMessage(N, '{"a":["N-0001"],"b":{"a":1},"a":["N-0002"]}'), /"a" appears twice/);
});

t.test("a single value neither stops the reading nor hides an array", async (t) => {
  for (const value of [{ counter: 2 }, { number: "N-0002" }, { next: "N-0003" }]) {
    for (const list of [{ invoices }, { data: { invoices } }, { numbers: BOTH }])
      t.same(await read({ ...value, ...list }), BOTH);
  }
  const page = await placed(N, JSON.stringify({ has_more: true, total_count: 250, data: invoices }));
  t.same(page.notes, ["ignored fields: has_more = true, total_count = 250"]);
});

t.test("with plain digits, an invoice with line items stays one row", async (t) => {
  const rows = [{ number: 1 }, { number: 2 }];
  t.same(await read({ number: 17, lines: rows, items: [{ id: 3, qty: 4 }], tags: [5] }, DIGITS), ["17"]);
  t.same(await read({ counter: 2, invoices: rows }, DIGITS), ["1", "2"]);
  await t.rejects(read({ id: 7, invoices: rows }, DIGITS), /more numbers in invoices/);
  await t.rejects(read({ invoices: rows, cancelled: [3] }, DIGITS), /more numbers in cancelled/);
  await t.rejects(read({ invoices: [], page_sizes: [10, 20] }, DIGITS), /cannot tell whether/);
});

t.test("with plain digits, another array needs a number's name or nearby values to stop the reading", async (t) => {
  const [data, links] = [[{ invoice_number: "1001" }], [{ label: "1" }, { label: "1002" }]];
  for (const rest of [{ meta: { links } }, { links }, { years: [2026, 2027] }, { sizes: [900, 1102] }]) {
    const list = await placed(DIGITS, JSON.stringify({ data, ...rest }));
    t.same(summary(list), ["1001"]);
    t.match(list.notes.join(), /ignored numbers/);
  }
  for (const cancelled of [["1002"], [1101], [{ id: 1002 }], [{ number: 7 }], [{ invoice_no: 7 }]]) {
    await t.rejects(read({ data, cancelled }, DIGITS), /--sheet cancelled/);
  }
  await t.rejects(read({ data, cancelled: [2001] }, { ...DIGITS, step: 10 }), /--sheet cancelled/);
});

t.test("with plain digits, a value far above the list stops the reading if both are strings", async (t) => {
  const strings = [{ number: "1001" }];
  await t.rejects(read({ invoices: strings, cancelled: ["1500"] }, DIGITS), /--sheet cancelled/);
  for (const list of [strings, [{ invoice_no: "1001" }]]) {
    for (const cancelled of [["1500"], [{ id: "1500" }]]) {
      await t.rejects(read({ invoices: list, more: { cancelled } }, DIGITS), /more numbers in more.cancelled \(1500\)/);
    }
  }
  for (const other of [[1500], ["20"], [{ label: "1500" }], [{ 2026: true }]]) {
    t.same(await read({ invoices: strings, more: { other } }, DIGITS), ["1001"]);
  }
  t.same(await read({ invoices: [{ number: 1001 }], years: ["2026"] }, DIGITS), ["1001"]);
});

t.test("nested rows and joined pages get an error that names the cause", async (t) => {
  const page = { data: invoices, next: "N-0003" };
  for (const [file, message] of [
    [JSON.stringify({ data: { edges: invoices.map((node) => ({ node })) } }), /nested in data.edges, in an object.*jq/],
    [JSON.stringify(invoices.map((node) => ({ node }))), /nested in node.number.*jq/],
    ['[["N-0001"]]', /rows are arrays.*jq/],
    ['{"values":[["N-0001"]]}', /rows are arrays.*jq/],
    [`${JSON.stringify({ invoices })}\n`.repeat(2), /several pages.*jq/],
    [`${JSON.stringify(page)}\n`.repeat(2), /several pages.*jq/],
    [JSON.stringify(page).repeat(2), /several pages.*jq/],
    [`${JSON.stringify(page, null, 2)}\n`.repeat(2), /several pages.*jq/],
  ] as const) {
    t.match(await errorMessage(N, file), message);
  }
  t.match(await errorMessage(DIGITS, '{"page":1,"data":[{"invoice_no":7}]}\n'.repeat(2)), /several pages/);
});

// A note names at most ten numbers and ten fields, so the wrappers stay below that.
const number = fc.integer({ min: 1, max: 9 }).map((counter) => `N-000${counter}`);
const scalar = fc.oneof(number, fc.constantFrom(2, true, null, "text", '"}{": ['));
const few = <Item>(item: fc.Arbitrary<Item>) => fc.array(item, { maxLength: 3 });
const row = fc.record({ number, lines: few(fc.record({ of: scalar })) }, { requiredKeys: ["number"] });
const part = fc.oneof(scalar, few(row), few(number), few(fc.oneof(row, scalar, few(number))));
const name = fc.constantFrom("invoices", "cancelled", "data", "counter", "number", "next");
const nested = fc.dictionary(fc.oneof(name, number), part, { maxKeys: 2 });
const wrappers = fc.dictionary(name, fc.oneof(part, part, nested), { minKeys: 1, maxKeys: 4 });

t.test("every fitting number of a random wrapper is imported or reported, whatever the user answers", async (t) => {
  const counts = { direct: 0, answered: 0 };
  const check = async (file: string, sheets?: readonly string[]): Promise<void> => {
    const list = await placed(N, file, { sheets }).catch((error: Error) => error);
    if (list instanceof ListQuestion && sheets === undefined) {
      for (const { answer } of list.question.choices) if (answer.sheet) await check(file, answer.sheet);
    }
    if (list instanceof Error) return ok(list.name === "ListError", list);
    counts[sheets ? "answered" : "direct"]++;
    const shown = [...summary(list), ...list.notes.filter((note) => note.startsWith("ignored numbers"))].join();
    deepEqual(
      (file.match(/N-\d{4}/g) ?? []).filter((text) => !shown.includes(text)),
      [],
    );
  };
  const property = fc.asyncProperty(wrappers, fc.nat(2), (value, indent) => check(JSON.stringify(value, null, indent)));
  await t.resolves(fc.assert(property, { numRuns: 400, seed: 1 }));
  t.ok(counts.direct > 50 && counts.answered > 50, "many wrappers are read, with and without a question");
});
