import { deepEqual, ok } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { defaultDefinition } from "../../../../src/sequence/definition/definition.js";
import { planImport } from "../../../../src/tools/lists/importing/plan.js";
import { type Answer, ListQuestion, withAnswer } from "../../../../src/tools/lists/number-lists/question.js";
import { type ReadOptions, readListFiles } from "../../../../src/tools/lists/read-files.js";

interface Column {
  readonly name: string;
  /** The cell of the list's nth document. */
  readonly cell: (row: number) => string;
}

const day = (row: number, offset: number) => new Date(Date.UTC(2025, 2, 1 + row + offset)).toISOString().slice(0, 10);
const counter = (row: number) => 41 + row;

/** Generates a column whose header is one of these names, or a word that the list reader doesn't know. */
function column(id: string, names: readonly string[], cell: Column["cell"]): fc.Arbitrary<Column> {
  return fc.oneof(fc.constantFrom(...names), fc.constant(`Mező ${id}`)).map((name) => ({ name, cell }));
}

/**
 * Generates unrelated columns whose values look like numbers, dates or document ids. None has a header such as "Invoice
 * no.", because no parser could be expected to see through a header that is simply wrong.
 */
function decoys(format: (counter: number) => string): fc.Arbitrary<readonly Column[]> {
  const all = [
    column("a", ["Quote Number", "Cancels", "Original"], (row) => format(counter(row) - 1)),
    column("b", ["Replaced by", "Credit note no."], (row) => (row === 1 ? format(900) : "")),
    column("c", ["Amount", "Total", "Összeg", "Qty"], (row) => String(100 + 7 * row)),
    column("d", ["Row", "Sr", "Customer no."], (row) => String(row + 1)),
    column("e", ["Due Date", "Date Paid", "Fällig am"], (row) => day(row, 30)),
    column("f", ["Created", "Sent on"], (row) => day(row, -2)),
    column("g", ["Customer ID", "SKU", "Tracking"], (row) => `K${500 + row}`),
    column("h", ["Customer", "Memo"], (row) => `Wren & Sons ${"ABC"[row % 3]}`),
    column("i", ["Currency", "Country"], (row) => (row % 2 === 0 ? "EUR" : "USD")),
  ];
  return fc.shuffledSubarray(all).chain((some) => fc.tuple(...some));
}

/** Generates lists that have a number, date, document and series column among the decoys, in a random order. */
const lists = fc.constantFrom("{SEQ}", "{PREFIX}-{SEQ:4}").chain((template) => {
  const format = (value: number) => (template === "{SEQ}" ? String(value) : `R-${String(value).padStart(4, "0")}`);
  return fc.record({
    template: fc.constant(template),
    format: fc.constant(format),
    number: column("n", ["Invoice no.", "Inv #", "Folio", "Belegnummer", "Number", "Re-Nr."], (row) =>
      format(counter(row)),
    ),
    date: column("t", ["Invoice date", "Date", "Date Issued", "PieceDate", "Kelt"], (row) => day(row, 0)),
    document: column("o", ["document_ref", "Order", "Document", "Vorgang"], (row) => `o-${row}`),
    series: column("s", ["Serie", "Serie Factura", "Tipo"], () => "R"),
    decoys: decoys(format),
    rows: fc.integer({ min: 2, max: 6 }),
    /** How many rows without a number precede the invoices, like the payments in an accounting export. */
    blankRows: fc.constantFrom(0, 0, 0, 250),
    order: fc.array(fc.nat(99), { minLength: 13, maxLength: 13 }),
  });
});

t.test("a list with shuffled, renamed and decoy columns is either parsed correctly or triggers a prompt", async (t) => {
  const outcomes = { asked: 0, unasked: 0 };
  const property = fc.asyncProperty(lists, async ({ template, format, number, date, document, series, ...list }) => {
    const columns = [number, date, document, series, ...list.decoys]
      .map((one, index) => ({ one, key: list.order[index] ?? 0 }))
      .sort((left, right) => left.key - right.key)
      .map(({ one }) => one);
    const line = (cell: (one: Column) => string) => columns.map(cell).join(";");
    const rows = Array.from({ length: list.rows }, (_, row) => row);
    const lines = [
      line(({ name }) => name),
      ...Array.from({ length: list.blankRows }, () =>
        line((one) => (one === number || one === document ? "" : one.cell(0))),
      ),
      ...rows.map((row) => line(({ cell }) => cell(row))),
      // With a digits-only format, add a credit note (series NC). Only its series column tells it from an invoice.
      ...(template === "{SEQ}" ? [line((one) => (one === series ? "NC" : one.cell(20)))] : []),
    ];
    const files = [{ name: "list.csv", bytes: Buffer.from(lines.join("\n")) }];
    const definition = { ...defaultDefinition("R", 0), template };
    const isCorrectAnswer = ({ numberColumn, dateColumn, documentColumn, only }: Answer) =>
      numberColumn?.[0] === number.name ||
      dateColumn === date.name ||
      documentColumn === document.name ||
      only?.join() === `${series.name}=R`;
    for (let options: ReadOptions = {}, questions = 0; ; questions++) {
      try {
        const read = await readListFiles(files, { formats: [definition], timeZone: "UTC" }, options);
        deepEqual(
          planImport(definition, read, { hasDocumentIds: false }).runs,
          rows.map((row) => ({
            fullNumber: format(counter(row)),
            count: 1,
            documentRef: `o-${row}`,
            documentDate: day(row, 0),
          })),
          lines.toSpliced(1, list.blankRows).join("\n"),
        );
        outcomes[questions === 0 ? "unasked" : "asked"] += 1;
        return;
      } catch (error) {
        if (!(error instanceof ListQuestion)) throw error;
        const answer = error.question.choices.map((choice) => choice.answer).find(isCorrectAnswer);
        ok(answer !== undefined && questions < 4, `the right answer is offered, once: ${error.message}`);
        options = withAnswer(options, answer);
      }
    }
  });
  await t.resolves(fc.assert(property, { numRuns: 200, seed: 52, includeErrorInReport: true }));
  t.ok(outcomes.asked > 20 && outcomes.unasked > 20, `both outcomes occur: ${JSON.stringify(outcomes)}`);
});
