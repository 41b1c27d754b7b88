// Defining sequences, and using their ranges, check digits and letters.

export const DEFINITIONS = `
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

export const RANGES = `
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
folio config add-range FE 201 205 --yes -o json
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

export const CHECK_DIGITS = `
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

export const LETTERS = `
folio config set WB --template WB-{SEQ:AA001..ZZ999} --start 998 -o json
folio next WB --yes -o *
folio batch WB 3 --yes -o json
folio find WB-AB001 -o json
folio find 1 --by-counter --in INV -o json
POST void {"prefix":"WB","full_number":"WB-AB001","reason":"torn"}
folio gaps WB -o *
folio reset WB 2000 --reason reprint --yes -o *
folio import WB waybills.csv --no-word-check -o json
! folio reconcile WB waybills.csv --no-word-check --as-of yesterday -o json
! folio config set WB --maximum 999999
GET audit?prefix=WB&with_numbers=true
GET validate?short_pages=true
`;

export const TYPED_COUNTERS = `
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

export const APPLIED_FILES = `
folio config export TC -o json
folio config export TC
! folio apply copies.yaml --check -o json
folio apply copies.yaml --update-copies --yes -o json
folio apply copies.yaml --check -o json
DELETE sequences/TC?reason=mistake&force=true
POST sequences/plan {"sequences":[{"prefix":"TC"}]}
POST sequences/TC {"format_template":"TC-%Y-{SEQ}"}
`;
