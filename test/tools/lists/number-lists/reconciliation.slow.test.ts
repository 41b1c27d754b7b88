import t from "tap";
import { civilFromDays } from "../../../../src/sequence/definition/civil-date.js";
import { type Definition, defaultDefinition } from "../../../../src/sequence/definition/definition.js";
import { placeReader } from "../../../../src/sequence/draws/locate-number.js";
import { numberRenderer } from "../../../../src/sequence/format/render.js";
import { createPlacer } from "../../../../src/tools/lists/match-numbers.js";
import { readNumberList } from "../../../../src/tools/lists/number-lists/number-list.js";
import type { Issue } from "../../../../src/tools/lists/reconciling/findings.js";
import { LaterEvents } from "../../../../src/tools/lists/reconciling/later-events.js";
import { prepareList } from "../../../../src/tools/lists/reconciling/prepare-list.js";
import { type Reconciliation, reconcile } from "../../../../src/tools/lists/reconciling/reconcile.js";

// `reconcile` compares a list from the user's books with the numbers that Folio issued. Its findings are "absent"
// (issued, but not listed), "unknown" (listed, but never issued) and "twice" (listed for several documents).

const PLAIN: Definition = defaultDefinition("INV", 0);
const YEARLY: Definition = { ...PLAIN, template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" };
const CHECKED: Definition = { ...PLAIN, template: "{PREFIX}{SEQ:4}-{CHECK:mod97}", step: 10 };
const BY_SITE: Definition = { ...YEARLY, template: "{PREFIX}-{SITE}-{YYYY}-{SEQ:4}", scope: "site" };

async function reconciliation(
  forms: readonly Definition[],
  list: string,
  issues: readonly Issue[],
  events = new LaterEvents(),
): Promise<Reconciliation> {
  const fits = (text: string) => forms.some((form) => placeReader(form)(text) !== undefined);
  const question = { fits, example: "", named: {}, countersNeedDates: forms[0]?.resetRule !== "never" };
  const prepared = prepareList(forms, await readNumberList(Buffer.from(list), question));
  return reconcile(prepared, async () => ({ events, issues }));
}

/** Builds the record of a draw that issued the counters from `first` to `last`. */
function issue(definition: Definition, first: number, last = first, { date = "2025-07-01", site = "" } = {}): Issue {
  const render = numberRenderer(definition, civilFromDays(Date.parse(date) / 86_400_000), {
    site,
    partition: "",
    documentType: "",
  });
  return {
    period: definition.resetRule === "never" ? "" : date.slice(0, 4),
    scopeKey: definition.scope === "global" ? "" : `site=${site}`,
    epoch: 0,
    ranges: [{ first, last }],
    firstFullNumber: render(first),
    lastFullNumber: render(last),
    count: (last - first) / definition.step + 1,
    documentRef: "",
    time: "2025-07-01T08:00:00.000Z",
    messageId: "1-0",
  };
}

function summary(comparison: Reconciliation): readonly string[] {
  return comparison.findings.map(({ kind, firstFullNumber, lastFullNumber, count }) => {
    return `${kind} ${firstFullNumber}${count > 1 ? ` to ${lastFullNumber}` : ""}`;
  });
}

t.test("numbers are recognized in every format the sequence has used", async (t) => {
  const comparison = await reconciliation(
    [YEARLY, PLAIN],
    "Invoice\nINV000001\nINV000003\nINV2025-0004\nINV2025-0006\n",
    [issue(PLAIN, 1, 3), issue(YEARLY, 4, 7)],
  );
  t.same(summary(comparison), ["absent INV000002", "absent INV2025-0005", "absent INV2025-0007"]);
});

t.test("a list of plain counter values can be reconciled even if the number format has changed", async (t) => {
  const comparison = await reconciliation([YEARLY, PLAIN], "Counter,Date\n1,2025-01-01\n2,2025-12-31\n4,2025-12-31\n", [
    issue(PLAIN, 1),
    issue(YEARLY, 2, 3),
  ]);
  t.same(summary(comparison), ["absent INV2025-0003", "unknown INV2025-0004"]);
});

t.test("reconciliation respects check digits and the sequence's step", async (t) => {
  const text = (counter: number) => issue(CHECKED, counter).firstFullNumber;
  const comparison = await reconciliation([CHECKED], `Invoice\n${text(11)}\n${text(31)}\n`, [issue(CHECKED, 1, 51)]);
  t.same(summary(comparison), [`absent ${text(1)}`, `absent ${text(21)}`, `absent ${text(41)} to ${text(51)}`]);
  t.equal(comparison.numbersIssued, 6);
});

t.test("the error for a listed number with wrong check digits says so", async (t) => {
  const typo = issue(CHECKED, 11).firstFullNumber.replace("0011", "0021");
  const listed = {
    line: 2,
    text: typo,
    last: "",
    date: "",
    site: "",
    partition: "",
    documentType: "",
    documentRef: "",
  };
  t.same(createPlacer(CHECKED, false)(listed), { kind: "other_format", reason: "its check digits are wrong" });
});

t.test("reconciling a list that covers only some years and sites doesn't report the others as missing", async (t) => {
  const issues = ["2023-01-01", "2024-01-01", "2025-01-01", "2026-01-01", "2027-01-01"].flatMap((date) =>
    ["MUC", "SIN"].map((site) => issue(BY_SITE, 1, 1, { date, site })),
  );
  const comparison = await reconciliation([BY_SITE], "Invoice\nINV-SIN-2024-0001\nINV-SIN-2026-0001\n", issues);
  t.same(summary(comparison), ["absent INV-SIN-2025-0001"]);
});

t.test("reconciliation accepts repeated rows for a number, and expands ranges", async (t) => {
  const rows = Array.from({ length: 30_000 }, (_, place) => `INV000001,order-${place}`);
  const comparison = await reconciliation([PLAIN], `Invoice,Order\n${rows.join("\n")}`, [
    { ...issue(PLAIN, 1), documentRef: "order-29999" },
  ]);
  t.match(comparison.findings, [{ kind: "twice", lines: { length: 30_000 } }]);
  const books = await reconciliation([PLAIN], "From,To\nINV000001,INV000003\nINV000005,INV000006", [
    issue(PLAIN, 1, 5),
  ]);
  t.same(summary(books), ["absent INV000004", "unknown INV000006"]);
});

t.test("void numbers needn't be listed, in whatever order they were read", async (t) => {
  const ended = [5, 2, 4].map((first) => ({
    period: "",
    scopeKey: "",
    epoch: 0,
    first,
    last: first,
    reason: "void",
    time: "",
  }));
  const comparison = await reconciliation(
    [PLAIN],
    "Invoice\nINV000001\nINV000006\n",
    [issue(PLAIN, 1, 6)],
    new LaterEvents({ ended }),
  );
  t.same(summary(comparison), ["absent INV000003"]);
});
