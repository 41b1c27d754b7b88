import { keyOf } from "../scenario.js";

// Importing and reconciling the lists in files.ts.

export const LISTS = `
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
folio reconcile DN delivery-notes.csv --complete -o json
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

export const DOCUMENT_IDS = `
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

export const UNFINISHED_IMPORT = `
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

export const GIVEN_UP_IMPORT = `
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

export const LOOK_ALIKES = `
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
