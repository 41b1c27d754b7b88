import { keyOf } from "../scenario.js";

// Drawing and settling numbers, and resetting counters.

export const NUMBERS = `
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

export const MULTI_SITE = `
GET sequence/next?siteId=SIN&partitionId=p1&invoiceType=on-cycle
POST sequence/release {"sequenceNumber":1,"siteId":"SIN","partitionId":"p1","reason":"unused"}
GET sequence/gaps
GET sequence/stats
GET sequence/validate
GET sequence/audit
! GET sequence/next
`;

export const DATE_ORDER = `
POST sequences/ORDER {"format_template":"ORDER/{SEQ}/x","chronological":true,"allow_overlap":true}
POST next {"prefix":"ORDER","document_date":"2026-03-10"}
POST next {"prefix":"ORDER","document_date":"2026-03-12"}
POST release {"prefix":"ORDER","full_number":"ORDER/2/x","reason":"unused"}
POST next {"prefix":"ORDER","document_date":"2026-03-11"}
POST void {"prefix":"ORDER","full_number":"ORDER/1/x","reason":"spoilt"}
POST dates/ORDER {"full_number":"ORDER/1/x","document_date":"2026-03-09","reason":"typo"}
POST sequences/ORDER {"gap_policy":"reuse"}
`;

export const BILLING_RUN = `
POST sequences/RUN {"format_template":"RUN/{SEQ}/x","gap_policy":"reuse","allow_overlap":true}
POST documents {"prefix":"RUN","documents":[{"document_ref":"a"},{"document_ref":"b"},{"document_ref":"c"}]}
POST documents {"prefix":"RUN","documents":[{"document_ref":"c"},{"document_ref":"d"},{"document_ref":"e"}]}
! POST documents {"prefix":"RUN","documents":[{"document_ref":""}]}
folio release RUN --file run-first.csv --reason unused -o json
folio release RUN --file run-first.csv --reason unused --write --yes -o json
folio confirm RUN --file run-rest.csv --write --yes -o json
! folio release RUN --file run-rest.csv --reason unused --write --yes
folio void RUN --file run-rest.csv --reason spoilt --write --yes -o json
POST release/batch {"numbers":[{"prefix":"RUN","full_number":"RUN/4/x"}],"reason":"unused"}
POST void/batch {"numbers":[{"prefix":"RUN","full_number":"RUN/5/x"}],"reason":"spoilt"}
! POST void/batch {"numbers":[{"prefix":"RUN","full_number":"RUN/9/x"}],"reason":"spoilt"}
`;
