import { keyOf } from "../scenario.js";

// Closing periods, and reading, exporting and verifying the books.

export const PERIODS = `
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

export const READS = `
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
folio unconfirmed INV --before 2027-01-01T00:00:00Z --only-attempts -o json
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
folio reconcile INV invoices.csv --period 2025 --period-only -o json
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
