import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { importFixture } from "../harness/import-fixture.js";

const TENANTS = ["acme", "globex", "initech"];
const MONTHS = ["2026-09", "2026-10", "2026-11"];
const SITES = ["HQ", "MUC"];

type Row = Readonly<Record<"tenant" | "month" | "site" | "number" | "date" | "id", string>>;

interface Report {
  readonly findings: readonly Readonly<Record<"prefix" | "kind" | "first_full_number", string>>[];
  readonly not_compared: readonly { prefix: string; period: string; scope_key: string; count: number }[];
  readonly tenants_not_compared: readonly string[];
}

const ROWS = TENANTS.flatMap((tenant) =>
  MONTHS.flatMap((month) => SITES.flatMap((site) => [1, 2].map((counter) => ({ tenant, month, site, counter })))),
).map(({ counter, ...row }, index): Row => {
  const number = `A${row.month}-${row.site}-${counter}`;
  return { ...row, number, date: `${row.month}-1${counter}`, id: String(700 + index) };
});

const anyRow = fc.constantFrom(...ROWS);
const CHANGES = fc.record({
  /**
   * Rows to remove from the list. Each entry picks a row and some fields, and removes all rows with the same values in
   * those fields. That can be a single row, or a whole series, site, month or tenant.
   */
  losses: fc.array(fc.tuple(anyRow, fc.subarray<keyof Row>(["tenant", "month", "site", "date"], { minLength: 1 })), {
    maxLength: 4,
  }),
  // Rows that appear a second time with another document id.
  cloned: fc.uniqueArray(anyRow, { maxLength: 3 }),
  // Rows whose date in the list differs from Folio's.
  redated: fc.uniqueArray(anyRow, { maxLength: 3 }),
  areClonesLast: fc.boolean(),
  column: fc.constantFrom("id", "uuid", "invoice_id", "pk", "Reference", "document_ref"),
  period: fc.constantFrom("", "", "2026", ...MONTHS),
  isPartial: fc.boolean(),
});

t.test("reconcile reports each removed, cloned or redated row, or names its series as not compared", async (t) => {
  const { file, runPlain, define, post } = await importFixture(t);
  await define("A", "{PREFIX}{YYYY}-{MM}-{SITE}-{SEQ}", {
    reset_rule: "monthly",
    scope: "site",
    per_tenant: true,
    tenant_required: false,
  });
  for (const { tenant, site, date, id } of ROWS) {
    await post("next", { prefix: `${tenant}:A`, site, document_date: date, document_ref: id });
  }
  const seen = new Set<string>();
  const property = fc.asyncProperty(CHANGES, async (changes) => {
    const { losses, cloned, redated, areClonesLast, column, period, isPartial } = changes;
    const kept = ROWS.filter((row) => !losses.some(([like, fields]) => fields.every((by) => row[by] === like[by])));
    fc.pre(kept.length > 0);
    const line = (row: Row, id = row.id) =>
      [id, row.tenant, row.number, redated.includes(row) ? `${row.month}-25` : row.date, "19.90"].join();
    const clone = (row: Row) => (cloned.includes(row) ? [line(row, `9${row.id}`)] : []);
    const lines = areClonesLast
      ? [...kept.map((row) => line(row)), ...kept.flatMap(clone)]
      : kept.flatMap((row) => [line(row), ...clone(row)]);
    const path = file([`${column},Company,Number,Date,Total`, ...lines].join("\n"));
    const options = ["--tenant-column", "Company", "-o", "json", ...(period ? ["--period", period] : [])];
    const { code, stdout } = await runPlain("reconcile", "*:A", path, ...options, ...(isPartial ? ["--partial"] : []));
    const report: Report = JSON.parse(stdout);

    const expected = ROWS.flatMap((row) => {
      if (!kept.includes(row)) return outcomeOfLoss(row, kept, period, period !== "" && !isPartial);
      const kinds = [cloned.includes(row) && "twice", redated.includes(row) && "date"].filter(Boolean);
      return kinds.map((kind) => `${kind} ${row.tenant}:A ${row.number}`);
    });
    const reported = [
      ...report.findings.map((one) => `${one.kind} ${one.prefix} ${one.first_full_number}`),
      ...report.not_compared.flatMap((one) =>
        Array(one.count).fill(`series ${one.prefix} ${one.period} ${one.scope_key}`),
      ),
      ...ROWS.filter(({ tenant }) => report.tenants_not_compared.includes(tenant)).map(
        ({ tenant }) => `tenant ${tenant}`,
      ),
    ];
    deepEqual(reported.sort(), expected.sort());
    deepEqual(code, report.findings.length > 0 ? 4 : 0);
    for (const outcome of expected) seen.add(outcome.slice(0, outcome.indexOf(" ")));
  });
  await t.resolves(fc.assert(property, { numRuns: 40, seed: 43 }));
  t.strictSame([...seen].sort(), ["absent", "date", "series", "tenant", "twice"], "every outcome occurred");
});

/**
 * The finding that reconcile should report for a row that was removed from the list. It is "absent" if the list
 * should still have its month and site. Otherwise its whole series or tenant is named as not compared.
 */
function outcomeOfLoss(
  { tenant, month, site, number }: Row,
  kept: readonly Row[],
  period: string,
  isComplete: boolean,
): string {
  if (isComplete) {
    return month.startsWith(period) ? `absent ${tenant}:A ${number}` : `series ${tenant}:A ${month} site=${site}`;
  }
  const tenantRows = kept.filter((row) => row.tenant === tenant);
  if (tenantRows.length === 0) return `tenant ${tenant}`;
  const isBetween = tenantRows.some((row) => row.month <= month) && tenantRows.some((row) => row.month >= month);
  const isExpected = (period ? month.startsWith(period) : isBetween) && tenantRows.some((row) => row.site === site);
  return isExpected ? `absent ${tenant}:A ${number}` : `series ${tenant}:A ${month} site=${site}`;
}
