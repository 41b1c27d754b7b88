import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { zipSync } from "fflate";
import { ROOT } from "../../../runner/files.js";

const SAMPLES = join(ROOT, "test/tools/lists/number-lists/samples");
const EXPORT = readFileSync(join(ROOT, "test/tools/verify/unsealed/INV.ndjson"));
const EDITED_EXPORT = Buffer.from(EXPORT.toString().replace('"kind":"drawn"', '"kind":"voided"'));

const list = (...dates: string[]) => `Invoice,Date\n${dates.map((date, at) => `RE-${at + 1},${date}\n`).join("")}`;

/** The files that the commands read, by name. */
export const FILES = {
  ...Object.fromEntries(readdirSync(SAMPLES).map((name) => [name, readFileSync(join(SAMPLES, name), "utf8")])),
  "sequences.yaml": `sequences:
  INV: { format_template: "{PREFIX}{YYYY}-{SEQ:4}", reset_rule: yearly }
  DN: { format_template: "{PREFIX}-{SITE}-{YYYY}-{SEQ:4}", reset_rule: yearly, scope: site }
  PO: { format_template: "%s%08d", gap_policy: reuse }
  RE: { format_template: "RE-{SEQ:1}" }
`,
  "dates.csv": list("2025-12-01", "2025-12-15", "2025-12-28"),
  "wrong-date.csv": list("2025-12-01", "2025-12-15", "2025-12-20"),
  "ambiguous-dates.csv": list("01-12-25", "15-12-25", "28-12-25"),
  "ambiguous-wrong-date.csv": list("01-12-25", "15-12-25", "20-12-25"),
  "unreadable-dates.csv": list("2025-12-01", "2025-13-45", "2025-12-28"),
  "billing.csv": `full_number,document_date,document_ref,status,sequence,tenant
RE-1,2025-12-01,,valid,RE,
RE-2,2025-12-15,,valid,RE,
`,
  "strangers.csv": "Invoice\nRE-1\nRE-2\nRE-2\nRE-9\nCN-1\n",
  "two-columns.csv": "A,B\nRE-4,RE-6\nRE-5,RE-7\n",
  "cancelled.csv": "Invoice,Date,Status\nRE-4,2026-01-05,paid\nRE-5,2026-01-06,cancelled\nRE-7,2026-01-07,paid\n",
  "unfinished.csv": "Invoice,Document\nOLD000001,old-1\nOLD000002,old-2\nOLD000003,old-3\nOLD000005,old-5\n",
  "initech.csv": "Invoice\nSALE-0001\nSALE-0002\n",
  "companies.csv": "Invoice,Company\nSALE-0001,hooli\nSALE-0003,hooli\nSALE-0001,umbrella\n",
  "mistyped-company.csv": "Invoice,Company\nSALE-0001,ACME\n",
  "one-site.csv": "Counter;Site;Date\n1;MUC;14/01/2025\n",
  "long-ids.ndjson": [1, 2, 3]
    .map((at) => `{"full_number":"ID00000${at}","document_ref":900719925474099${at}1}\n`)
    .join(""),
  "suspicious-ids.csv": "Invoice,Document\nID000004,undefined\nID000005,9.0072E+16\n",
  "other-id.csv": "Invoice,Key\nID000001,90071992547409911\nID000002,90071992547409921\nID000003,other\n",
  "shifted-ids.csv":
    "Invoice,Key\nID000001,90071992547409921\nID000002,90071992547409931\nID000003,90071992547409911\n",
  "null-ids.csv": "Invoice,order_id\nID000004,a-4\nID000005,NULL\nID000006,NULL\n",
  "row-count.csv": "Invoice\nID000001\nID000002\nID000003\n(3 rows)\n",
  "exports.zip": zipSync({ "a.ndjson": EXPORT, "b.ndjson": EXPORT }),
  "edited.zip": zipSync({ "a.ndjson": EXPORT, "b.ndjson": EDITED_EXPORT }),
  "empty.zip": zipSync({}),
  "waybills.csv": "Number\nWB-CA001\nWB-CA003\n",
  "copies.yaml": "sequences:\n  SALE: { description: receipts }\n",
  "capitals.csv": "Invoice\nRG.0001\n",
  "site-header.csv": "Belegfeld 1\nMUC-0001\n",
  "site-footer.csv": "Invoice\nMUC-0001\nPage 1\n",
  "years.csv": "Invoice\n2025-0001\n2025–2026\n",
  "other-array.json": '{"invoices":[{"number":"1001"}],"cancelled":["1500"]}',
  "other-dash.csv": "Invoice\nDA-0001\nDA–0007\n",
  // An entry as folio config export writes it, for a sequence that a draw created.
  "overlap.yaml": `sequences:
  AB: { format_template: "", separator: "", step: 1, reset_rule: never, time_zone: UTC, fiscal_year_start: 1,
    fiscal_year_start_day: 1, scope: global, gap_policy: keep, profile: "", description: "", any_date: false,
    days_ahead: 366, days_back: 3653, chronological: false, suppressed_seconds: 1800, document_required: false,
    per_tenant: false, tenant_required: false, allow_overlap: true }
`,
  "run-first.csv": "Invoice\nRUN/1/x\n",
  "run-rest.csv": "Invoice\nRUN/2/x\nRUN/3/x\n",
  "granted.csv": "Invoice\nFG1\nFG2\nFG12\n",
};
