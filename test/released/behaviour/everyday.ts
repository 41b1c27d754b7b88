import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { zipSync } from "fflate";
import { ROOT } from "../../runner/files.js";
import { RPC_LINES } from "./everyday-grpc.js";
import { type Call, keyOf, type Scenario, toRpc } from "./scenario.js";

const SAMPLES = join(ROOT, "test/imports/number-lists/samples");
const EXPORT = readFileSync(join(ROOT, "test/verify/unsealed/INV.ndjson"));
const EDITED_EXPORT = Buffer.from(EXPORT.toString().replace('"kind":"drawn"', '"kind":"voided"'));

const list = (...dates: string[]) => `Invoice,Date\n${dates.map((date, at) => `RE-${at + 1},${date}\n`).join("")}`;

const FILES = {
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
  "granted.csv": "Invoice\nFG1\nFG2\nFG12\n",
};

// One call per line. A leading ! marks those that fail in today's build. "-o *" stands for one call per output format, and paths are
// below /api/v1 unless they start with a slash.

const LISTS = `
folio apply sequences.yaml --dry-run -o *
folio apply sequences.yaml -o json
! folio apply missing.yaml
folio import INV invoices.csv -o *
folio import INV invoices.csv --write --reason old -o json
folio import INV invoices.csv --write --reason again -o json
folio import DN delivery-notes.csv --write --reason old -o json
folio import PO orders.ndjson --write --reason old -o json
folio import RE dates.csv --write --reason old -o json
folio import RE wrong-date.csv -o json
folio import RE ambiguous-dates.csv -o json
! folio import RE two-columns.csv -o json
! folio import RE strangers.csv -o json
! folio import PO invoices.csv -o json
! folio import INV invoices.csv --write
! folio import INV missing.csv
! folio import NONE invoices.csv
folio reconcile INV invoices.csv -o *
folio reconcile INV invoices.csv --period 2025 -o json
folio reconcile DN delivery-notes.csv -o json
folio reconcile DN one-site.csv -o *
folio reconcile PO orders.ndjson -o json
folio reconcile RE dates.csv -o json
folio reconcile RE ambiguous-dates.csv -o json
! folio reconcile RE ambiguous-wrong-date.csv -o json
folio reconcile RE unreadable-dates.csv -o json
folio reconcile RE wrong-date.csv --no-dates -o json
! folio reconcile RE ambiguous-wrong-date.csv --date-order dmy -o json
! folio reconcile RE wrong-date.csv -o *
! folio reconcile RE strangers.csv -o *
! folio reconcile RE strangers.csv --skip-others -o json
! folio reconcile NONE dates.csv
folio import RE cancelled.csv --void Status=cancelled --write --reason old -o json
`;

const DOCUMENT_IDS = `
POST sequences/ID {}
folio import ID long-ids.ndjson --write --reason old -o json
folio find ID --document-ref 90071992547409911 -o json
folio import ID suspicious-ids.csv --document-column Document -o json
! folio reconcile ID other-id.csv -o *
folio reconcile ID other-id.csv --no-documents -o json
! folio reconcile ID shifted-ids.csv -o json
folio import ID null-ids.csv -o json
folio reconcile ID row-count.csv -o json
`;

const UNFINISHED_IMPORT = `
POST sequences/OLD {}
POST import/OLD {"numbers":[{"full_number":"OLD000001","document_ref":"old-1"}],"last_numbers":["OLD000005"],"reason":"old"}
! POST import/OLD {"numbers":[{"full_number":"OLD000002"}],"last_numbers":"OLD000005","reason":"old"}
folio status OLD -o json
! folio reset OLD 3 --reason new-book
folio next OLD --document-ref old-2 -o json
folio gaps OLD -o json
! folio find OLD000003 -o json
POST import/OLD {"numbers":[{"full_number":"OLD000002","document_ref":"old-2"}],"reason":"old"}
folio import OLD unfinished.csv --document-column Document --write --reason old -o json
GET gaps/OLD
GET numbers?prefix=OLD&full_number=OLD000002
`;

const GIVEN_UP_IMPORT = `
POST sequences/TYPO {}
POST import/TYPO {"numbers":[{"full_number":"TYPO000001"}],"last_numbers":["TYPO000005"],"reason":"old"}
POST import/TYPO {"numbers":[{"full_number":"TYPO000002"}],"last_numbers":["TYPO999999"],"reason":"old"}
GET imports
GET imports?prefix=TYPO
! GET imports?period=never
! folio give-up-import TYPO TYPO000005 --reason typo
! folio give-up-import TYPO TYPO999999 --reason typo --api-key ${keyOf("erp")}
folio give-up-import TYPO TYPO999999 --reason typo -o json
folio status TYPO -o *
POST import/TYPO {"numbers":[{"full_number":"TYPO000003"}],"last_numbers":["TYPO888888"],"reason":"old"}
folio give-up-import TYPO TYPO888888 --reason typo -o csv
! POST import/TYPO/give-up {"last_full_number":"TYPO000005"}
POST import/TYPO/give-up {"last_full_number":"TYPO000005","reason":"not-needed"}
folio next TYPO -o json
folio audit TYPO --kind importGivenUp -o *
`;

const RANGES = `
folio config set FE --template FE{SEQ} --start 101 --maximum 102 -o json
folio config add-range FE 301 310 --valid-until 2025-12-31 -o json
folio config add-range FE 501 600 --valid-from 2026-01-01 --valid-until 2026-03-20 -o csv
! folio config add-range FE 550 650
! folio config set FE --maximum 700
folio preview FE --count 4 -o json
! folio batch FE 3
folio batch FE 2 -o json
folio next FE -o json
! folio next FE --document-date 2026-04-01
GET preview/FE?document_date=2026-04-01
folio preview FE --document-date 2026-03-01 -o json
folio config add-range FE 201 205 -o json
! POST import/FE {"numbers":[{"full_number":"FE150"}],"reason":"old"}
! folio config remove-range FE 501
folio config remove-range FE 101 -o json
folio config set FF --ranges [{"start":1,"maximum":9}] -o json
POST sequences/FF {"ranges":[]}
folio status FE -o *
folio gaps FE -o json
folio audit FE -o *
folio report FE 2026-03 -o json
folio config set FG --template FG{SEQ} --ranges [{"start":1,"maximum":2},{"start":11,"maximum":14},{"start":21,"maximum":99,"valid_from":"2026-06-01"}] -o json
folio import FG granted.csv -o json
folio batch FG 2 -o json
folio next FG -o json
folio report FG 2026-03 -o json
POST sequences/plan {"sequences":[{"prefix":"FG","ranges":[{"start":11,"maximum":14}]}]}
GET warnings
`;

const CHECK_DIGITS = `
folio config set GTIN --template 5901234{SEQ:5}{CHECK:gs1} --maximum 99999 -o json
folio config set QR --template 0000000000{SEQ:16}{CHECK:qr} -o json
folio config set OGM --template +++010/{YYYY}/{SEQ:3}{CHECK:ogm}+++ --maximum 999 -o json
folio config set RF --template RF{CHECK:rf}{SEQ:8} -o json
folio config set GTIN --maximum 99999999999999 --dry-run -o json
folio batch GTIN 3 -o json
folio batch QR 3 -o json
folio batch OGM 3 -o json
folio batch RF 3 -o json
folio find RF7400000001 -o json
! folio find RF7500000001
! folio void RF RF7500000001 --reason spoilt
`;

const NUMBERS = `
folio next INV -o *
folio next INV --plain
folio next INV --document-ref order-7 --document-date 2026-02-10 --client-id till --generated-by eva --correlation-id c1 -o json
folio next INV --document-ref order-7 -o json
folio next INV --document-ref order-7 --document-date 2026-02-11 -o json
folio next DN --site SIN --idempotency-key k1 -o json
folio next DN --site SIN --idempotency-key k1 -o json
folio next NEW -o json
! folio next DN --site MUC --idempotency-key k1
! folio next DN
! folio next INV --document-date 2026-02-30
! folio next INV --api-key wrong
! folio next
! folio nxet INV
folio batch INV 3 -o *
folio batch PO 2 --contiguous --plain
! folio batch INV 0
folio reserve INV --ttl 600 --count 2 -o json
folio confirm $reservation_id --document-ref order-8 -o json
! folio release $reservation_id --reason late
folio reserve PO --ttl 600 -o json
folio release $reservation_id --reason unused -o json
! folio confirm $reservation_id
folio reserve INV --ttl 600 -o *
folio reserve INV --ttl 600 --late -o json
! folio reserve INV
folio confirm INV INV2026-0002 -o *
! folio confirm INV INV2026-0999
folio release INV INV2026-0003 --reason unused -o json
! folio release INV INV2026-0002 --reason unused
folio void INV INV2026-0004 --reason spoilt -o *
! folio void INV INV2026-0999 --reason spoilt
! folio void INV INV2026-0005
folio correct-date INV INV2026-0006 2026-02-11 --reason typo --yes -o json
! folio correct-date INV INV2026-0999 2026-02-11 --reason typo --yes
POST audit/INV {"full_number":"INV2026-0004","reason":"torn"}
POST audit/INV {"document_ref":"order-7","reason":"reprinted"}
! POST audit/INV {"full_number":"INV2026-0999","reason":"torn"}
! POST audit/INV {"full_number":"INV2026-0004","document_ref":"order-7","reason":"torn"}
folio reset PO 100 --reason new-book -o *
! folio reset PO 1 --reason back
! folio reset PO 200 --reason new-book --api-key ${keyOf("erp")}
folio batch NEW 3 -o json
folio reset NEW 1 --force --reason again -o json
folio next NEW -o json
! folio void NEW NEW000004 --reason spoilt
! POST void {"prefix":"NEW","full_number":"NEW000004","reason":"spoilt"}
! POST confirm {"prefix":"NEW","full_number":"NEW000004"}
POST next {"prefix":"NEW"}
POST audit/NEW {"full_number":"NEW000003","message_id":"$message_id","reason":"repeated"}
! POST audit/NEW {"full_number":"NEW000003","message_id":"999999-0","reason":"repeated"}
POST audit/NEW {"full_number":"NEW000003","message_id":"","reason":"repeated"}
POST confirm {"prefix":"INV","full_number":"INV2026-0002","message_id":""}
POST release {"prefix":"INV","full_number":"INV2026-0003","message_id":"","reason":"unused"}
POST void {"prefix":"INV","full_number":"INV2026-0004","message_id":"","reason":"spoilt"}
GET numbers?prefix=NEW&full_number=NEW000003
GET next/PO?document_ref=req-9
POST batch/PO {"count":2}
POST reset {"prefix":"PO","new_value":300,"reason":"new-book"}
! POST next {"prefix":"INV","count":"many"}
! POST next {"prefix":
! POST next {"prefx":"INV"}
! GET next
! DELETE next
! GET nothing
`;

const DEFINITIONS = `
folio config set CN --template {PREFIX}{YY}/{SEQ:3} --reset-rule yearly --maximum 2 -o json
folio config set CN --description credit-notes -o json
folio config set CN --description notes --dry-run -o *
! folio config set CN --description notes --if-version 9 --dry-run -o json
folio batch CN 2 -o json
! folio next CN
! folio config set CN --step 2 --if-version 9
! folio config set CN --template {NOTHING}
! folio config set TWIN --template RE-{SEQ:1}
folio config get INV -o *
! folio config get NONE
folio config list -o *
folio config list --limit 2 -o json
! folio config delete CN --reason mistake
folio config delete CN --reason mistake --force -o json
POST sequences/plan {"sequences":[{"prefix":"PO","step":2},{"prefix":"QUO"},{"prefix":"RE","format_template":"{NOTHING}"}]}
POST config/QUO {"padding_length":3}
GET config/INV
! GET config/NONE
GET sequences?with_status=true
GET sequences/activity
GET overlaps
`;

const PERIODS = `
folio report INV 2026-03 -o *
! folio report INV 2026-13
folio close * 2025-12 --dry-run -o json
folio close INV 2025-12 --dry-run -o *
! folio close NONE 2025-12 --dry-run -o json
folio close INV 2025-12 --yes --reason audited -o json
folio close INV 2025-12 --dry-run -o json
folio periods close INV 2026-01 --reason audited -o json
! folio next INV --document-date 2026-01-20 --api-key ${keyOf("erp")}
folio periods open INV 2026-01 --reason late-invoice -o json
folio periods close INV 2025-01 --hard --reason audited -o json
! folio periods open INV 2025-01 --reason late-invoice
folio periods list INV -o *
GET periods/INV
GET periods/INV/report?period=2025-12
! GET periods/INV/report?period=never
`;

const READS = `
folio status INV -o *
folio status DN --site SIN -o json
! folio status NONE
folio preview INV --count 3 -o *
! folio preview NONE
folio find INV2026-0004 -o *
folio find INV --document-ref order-7 -o json
! folio find INV2026-0999
folio gaps INV -o *
folio gaps PO --state skipped -o json
! folio gaps NONE
folio unconfirmed INV --before 2027-01-01T00:00:00Z -o *
! folio unconfirmed NONE --before 1h
folio summary INV -o *
folio summary INV --period 2025 -o json
! folio summary NONE
folio validate INV -o *
! folio validate -o json
folio audit INV -o *
folio audit --all -o csv
folio audit INV --kind voided --newest-first -o json
! folio audit INV --kind nothing
folio events PO -o json
folio reconcile INV invoices.csv --period 2025 -o json
! folio reconcile INV invoices.csv --period 2026 -o json
folio export INV inv.ndjson --dry-run -o *
! folio export NONE --dry-run -o json
folio export INV inv.ndjson -o json
! folio export INV inv.ndjson --dry-run -o json
! folio export INV inv.ndjson
folio export INV --format csv
folio verify inv.ndjson -o json
! folio verify orders.ndjson -o json
folio verify exports.zip -o json
! folio verify edited.zip -o json
! folio verify empty.zip
folio checkpoints INV -o *
folio checkpoints --keys -o json
GET status/INV
folio config set GST --profile india --template {PREFIX}/{SEQ:4} -o json
GET status/GST
! GET status/NONE
GET audit/INV?limit=3
GET audit/INV?limit=3&after=$next
GET audit/INV?limit=3&after=
GET audit?document_ref=order-7
! GET audit/INV?limit=0
GET events?prefix=INV
GET export/INV
GET export/INV?format=csv
GET export/INV?document_period=2025&format=csv
! GET export/NONE
GET gaps/INV
! GET gaps/INV?state=nothing
GET summary/INV
! GET summary/NONE
GET validate
! GET validate?limit=0
GET numbers?full_number=INV2025-0003
! GET numbers
GET checkpoints
`;

const TENANTS = `
folio config set SALE --template {PREFIX}-{SEQ:4} --per-tenant -o json
GET sequences/acme:SALE?or_shared=true
GET config/acme:SALE?or_shared=true
GET status/acme:SALE?or_shared=true
GET periods/acme:SALE/report?period=2026-03&or_shared=true
! GET sequences/acme:SALE
folio preview acme:SALE -o json
folio next acme:SALE --document-ref sale-1 -o json
folio import initech:SALE initech.csv -o json
folio import initech:SALE initech.csv --write --reason old -o json
folio import *:SALE companies.csv --tenant-column Company -o json
folio import *:SALE companies.csv --tenant-column Company --write --reason old -o json
! folio import *:SALE mistyped-company.csv --tenant-column Company --write --reason old -o json
folio reconcile *:SALE companies.csv --tenant-column Company -o *
folio config set SALE --description sales --update-copies --dry-run -o json
! folio config set SALE --description sales --update-copies -o json
folio config set SALE --description sales --update-copies --yes -o json
folio config set SALE --tenant-required -o json
! folio next globex:SALE
! folio preview globex:SALE
! folio next SALE
folio tenants add globex -o *
! folio tenants add no/body
folio next globex:SALE --document-ref sale-1 -o json
folio tenants suspend globex --reason unpaid -o *
! folio tenants suspend acme
! folio tenants suspend acme --reason unpaid --api-key ${keyOf("erp")}
! folio next globex:SALE
! POST next {"prefix":"globex:SALE"}
folio next globex:SALE --document-ref sale-1 -o json
folio tenants list -o *
folio tenants list --search glo -o json
folio tenants list --after acme --limit 1 -o json
folio tenants resume globex --reason paid -o *
folio next globex:SALE -o json
POST tenants/wayne {}
POST tenants/wayne/suspend {"reason":"unpaid"}
! POST tenants/wayne/resume {}
! folio import 0hooli:SALE initech.csv -o json
! folio import SALE initech.csv -o json
GET tenants?limit=2
! GET tenants?limit=0
POST tenants/wayne/resume {"reason":"paid"}
folio config delete wayne:SALE --reason mistake -o json
GET sequences/wayne:SALE?or_shared=true
! POST tenants/wayne {"restart_deleted":false}
POST tenants/wayne {}
folio tenants add stark oscorp -o json
folio batch stark:SALE 3 -o json
folio config delete stark:SALE --reason left --force -o json
folio tenants add stark --restart-deleted -o json
! folio reset stark:SALE 1 --reason back
folio reset stark:SALE 3 --reason back -o json
POST tenants/nobody/suspend {"reason":"unpaid"}
POST tenants/nobody/resume {"reason":"paid"}
folio config set SALE --no-tenant-required -o json
folio find SALE-0001 -o json
folio find SALE-0001 --in acme:* -o json
folio close *:SALE 2025-12 --dry-run -o json
folio gaps *:SALE -o *
folio unconfirmed *:SALE --before 2027-01-01T00:00:00Z -o *
folio find *:SALE --document-ref sale-1 -o json
GET gaps/*:SALE
GET unconfirmed/*:SALE?drawn_before=2027-01-01T00:00:00Z
GET sequences?prefix=*:SALE
GET numbers?prefix=*:SALE&document_ref=sale-1
GET audit?prefix=globex:*
GET audit?kind=tenantChanged
folio next acme:SALE --document-ref 0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10 -o json
folio next acme:SALE --document-ref 0B9C6F1E-7A52-4D3B-9E41-5C8F2A7D6B10 -o json
folio find 0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10 -o json
GET audit?document_ref=0B9C6F1E-7A52-4D3B-9E41-5C8F2A7D6B10
`;

const LETTERS = `
folio config set WB --template WB-{SEQ:AA001..ZZ999} --start 998 -o json
folio next WB --yes -o *
folio batch WB 3 --yes -o json
folio find WB-AB001 -o json
POST void {"prefix":"WB","full_number":"WB-AB001","reason":"torn"}
folio gaps WB -o *
folio reset WB 2000 --reason reprint --yes -o *
folio import WB waybills.csv --no-word-check -o json
! folio reconcile WB waybills.csv --no-word-check --as-of yesterday -o json
! folio config set WB --maximum 999999
GET audit?prefix=WB&with_numbers=true
GET validate?short_pages=true
`;

const MULTI_SITE = `
GET sequence/next?siteId=SIN&partitionId=p1&invoiceType=on-cycle
POST sequence/release {"sequenceNumber":1,"siteId":"SIN","partitionId":"p1","reason":"unused"}
GET sequence/gaps
GET sequence/stats
GET sequence/validate
GET sequence/audit
! GET sequence/next
`;

const SETTINGS = `
folio change-settings --no-auto-create --reason defined --client-id setup -o *
! folio next UNDEFINED
GET cluster
folio change-settings --auto-create --idempotency-keys-max 5000 --reason tills -o json
folio next UNDEFINED -o json
! folio change-settings --idempotency-keys-max 1 --reason fewer
! folio change-settings --reason nothing
! folio change-settings --auto-create --reason tills --api-key ${keyOf("erp")}
POST cluster/settings {"idempotency_keys_max":6000,"reason":"tills"}
! POST cluster/settings {"reason":"nothing"}
folio audit --all --kind settingsChanged -o *
GET events?kind=settingsChanged
GET cluster/skipping
folio end-skipping --reason imported --yes -o *
! folio end-skipping --reason imported --yes --api-key ${keyOf("erp")}
POST cluster/end-skipping {"reason":"imported"}
! POST cluster/end-skipping {}
`;

const CLUSTER = `
folio members -o *
! folio members promote 9
! folio doctor
folio backup folio.backup -o json
! folio backup folio.backup
folio keys create till --role drawer --yes -o json
! folio keys create till --role drawer --yes
folio keys list -o *
folio keys revoke till -o json
GET cluster
GET /health
GET /ready
GET /metrics
`;

const TYPED_COUNTERS = `
folio config set TC --template TC-{SEQ:0000..ZZZZ} --start 000A -o json
folio batch TC 3 -o json
folio confirm TC --counter 000A --yes -o json
folio release TC --counter TC-000B --reason unused --yes -o json
folio void TC --counter 000C --reason spoilt --yes -o json
folio reset TC TC-00ZZ --reason new-book -o json
! folio reset TC other --reason new-book
folio gaps TC -o *
folio gaps INV --period 2026 -o json
! GET gaps/INV?period=never
folio reserve TC --ttl 600 --idempotency-key cart -o json
folio reserve TC --ttl 900 --idempotency-key cart -o json
! folio reserve TC --ttl 600 --count 2 --idempotency-key cart
folio unconfirmed TC --before 2027-01-01T00:00:00Z --with-owned -o json
`;

const APPLIED_FILES = `
folio config export TC -o json
folio config export TC
! folio apply copies.yaml --check -o json
folio apply copies.yaml --update-copies --yes -o json
folio apply copies.yaml --check -o json
DELETE sequences/TC?reason=mistake&force=true
POST sequences/plan {"sequences":[{"prefix":"TC"}]}
POST sequences/TC {"format_template":"TC-%Y-{SEQ}"}
`;

// These come late, because their last formats overlap most others.
const LOOK_ALIKES = `
POST sequences/ABOLD {"format_template":"AB{SEQ:6}"}
folio next AB -o json
folio apply overlap.yaml --check -o json
POST sequences/RG {"format_template":"Rg.{SEQ:4}"}
folio next RG -o json
! folio reconcile RG capitals.csv --skip-others -o json
POST sequences/DA {"format_template":"DA-{SEQ:4}"}
POST sequences/DB {"format_template":"DA–{SEQ:4}"}
! folio import DA other-dash.csv -o json
POST sequences/YEARS {"format_template":"{YYYY}-{SEQ:4}","reset_rule":"yearly","allow_overlap":true}
! folio import YEARS years.csv -o json
POST sequences/DIGITS {"format_template":"{SEQ}","allow_overlap":true}
! folio import DIGITS other-array.json -o json
POST sequences/SITES {"format_template":"{SITE}-{SEQ:4}","scope":"site","allow_overlap":true}
folio import SITES site-header.csv -o json
folio next SITES --site MUC -o json
folio reconcile SITES site-footer.csv --skip-others -o json
`;

const DATE_ORDER = `
POST sequences/ORDER {"format_template":"ORDER/{SEQ}/x","chronological":true,"allow_overlap":true}
POST next {"prefix":"ORDER","document_date":"2026-03-10"}
POST next {"prefix":"ORDER","document_date":"2026-03-12"}
POST release {"prefix":"ORDER","full_number":"ORDER/2/x","reason":"unused"}
POST next {"prefix":"ORDER","document_date":"2026-03-11"}
POST void {"prefix":"ORDER","full_number":"ORDER/1/x","reason":"spoilt"}
POST dates/ORDER {"full_number":"ORDER/1/x","document_date":"2026-03-09","reason":"typo"}
POST sequences/ORDER {"gap_policy":"reuse"}
`;

const LINES = [
  LISTS,
  DOCUMENT_IDS,
  UNFINISHED_IMPORT,
  GIVEN_UP_IMPORT,
  NUMBERS,
  DEFINITIONS,
  RANGES,
  CHECK_DIGITS,
  PERIODS,
  READS,
  TENANTS,
  LETTERS,
  TYPED_COUNTERS,
  APPLIED_FILES,
  MULTI_SITE,
  SETTINGS,
  RPC_LINES,
  LOOK_ALIKES,
  CLUSTER,
  DATE_ORDER,
]
  .flatMap((block) => block.trim().split("\n"))
  .flatMap((line) => (line.endsWith("-o *") ? ["json", "csv", "table"].map((form) => line.slice(0, -1) + form) : line));

function toCall(line: string): Call {
  const title = line.replace(/^! /, "");
  const [method = "", ...words] = title.split(" ");
  if (method === "folio") return { title, words };
  if (method === "gRPC") return toRpc(words.join(" "));
  const [path = "", body] = words;
  const headers = { "x-api-key": keyOf("erp-admin") };
  return { title, method, path: path.startsWith("/") ? path : `/api/v1/${path}`, headers, body };
}

/** What scripts and operators do, from importing old lists to reading the metrics. */
export const EVERYDAY: Scenario = { now: "2026-03-16T10:00:00Z", files: FILES, calls: LINES.map(toCall) };

/** For each call, whether today's build should accept it. */
export const SUCCEEDS: readonly boolean[] = LINES.map((line) => !line.startsWith("!"));
