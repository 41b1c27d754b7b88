import { NUMBERING } from "../../released/behaviour/scenario.js";

// A call for every route and RPC that writes, in the order in which they run. Each has its request as JSON without
// spaces, and may end with an idempotency key. `$reservation_id` is the latest reservation.
//
// A leading ? marks a call that needs a read or another command after its first commit, and so ends as OUTCOME_UNKNOWN.
// All others must succeed.

const DEFINITIONS = `
POST /sequences/A {"format_template":"A-{SEQ}"}
POST /config/A {"start":1}
POST /sequences/R {"ranges":[{"start":1,"maximum":9},{"start":21,"maximum":29}]}
POST /sequences/R {"ranges":[{"start":1,"maximum":9}]}
DELETE /sequences/R?reason=test
POST /sequences/R {}
POST /sequences/T {"per_tenant":true}
POST /tenants/acme {}
POST /sequences/U {"per_tenant":true}
? POST /tenants/hooli {}
POST /tenants/acme/suspend {"reason":"test"}
POST /tenants/acme/resume {"reason":"test"}
POST /import/R {"numbers":[{"full_number":"R000001"}],"last_numbers":["R000009"],"reason":"test"}
? POST /import/R {"numbers":[{"full_number":"R000001"}],"reason":"test"}
? POST /import/R {"numbers":[{"full_number":"R000002"},{"full_number":"R000004"}],"reason":"test"}
POST /import/R/give-up {"last_full_number":"R000009","reason":"test"}
`;

const NUMBERS = `
POST /next {"prefix":"A","document_ref":"a","document_date":"2026-11-19"}
? POST /next {"prefix":"A","document_ref":"a","document_date":"2026-11-18"}
GET /next/A
POST /batch {"prefix":"A","count":5}
POST /batch/A {"count":5}
POST /confirm {"prefix":"A","counter":1}
? POST /confirm/batch {"numbers":[{"prefix":"A","full_number":"A-4"},{"prefix":"A","full_number":"A-5"}]}
POST /release {"prefix":"A","counter":2,"reason":"test"}
POST /void {"prefix":"A","counter":3,"reason":"test"}
? POST /release/batch {"numbers":[{"prefix":"A","full_number":"A-6"},{"prefix":"A","full_number":"A-7"}],"reason":"test"}
? POST /void/batch {"numbers":[{"prefix":"A","full_number":"A-8"},{"prefix":"A","full_number":"A-9"}],"reason":"test"}
? POST /documents {"prefix":"A","documents":[{"document_ref":"b"},{"document_ref":"c"}]}
POST /reservations {"prefix":"A","ttl_seconds":60} cart
? POST /reservations {"prefix":"A","ttl_seconds":60} cart
POST /reservations/$reservation_id/confirm {}
POST /reservations {"prefix":"A","ttl_seconds":60}
POST /reservations/$reservation_id/release {"reason":"test"}
POST /dates/A {"full_number":"A-1","document_date":"2026-11-17","reason":"test"}
POST /audit/A {"reason":"test"}
POST /reset {"prefix":"A","new_value":100,"reason":"test"}
POST /gaps/A {"first_counter":99,"reason":"test"}
POST /reset/A {"new_value":200,"reason":"test","reset_key":"once"}
POST /reset/A {"new_value":200,"reason":"test","reset_key":"once"}
POST /periods/A/close {"period":"2026-01","mode":"hard","reason":"test"}
? POST /periods/A/close {"period":"2026-01","mode":"soft","reason":"test"}
POST /sequences/S {"format_template":"S-{SITE}-{SEQ}","scope":"site"}
POST /sequence/next {"prefix":"S","siteId":"a","partitionId":"p","invoiceType":"on-cycle"}
GET /sequence/next?prefix=S&siteId=b&partitionId=p&invoiceType=on-cycle
POST /sequence/release {"prefix":"S","siteId":"a","partitionId":"p","sequenceNumber":1,"reason":"test"}
? POST /sequence/reset?prefix=S
`;

const CLUSTER = `
POST /keys {"name":"till","role":"drawer"}
POST /keys/till {"calls_per_minute":60}
POST /keys/till/rotate {}
DELETE /keys/till
POST /cluster/backups {"index":1,"bytes":1}
POST /cluster/settings {"idempotency_keys_max":6000,"reason":"test"}
POST /cluster/resume-sequence {"prefix":"INV","complete":false,"reason":"test"}
POST /cluster/end-skipping {"reason":"test"}
POST /cluster/clock {"reason":"test"}
`;

const SHOP = `
POST /products {"product_id":"nut","name":"Nut","available":50,"price":1}
PUT /products {"products":[{"product_id":"nut","price":2}],"update":true}
? PUT /products {"products":[{"product_id":"nut","price":3},{"product_id":"pin","name":"Pin"}],"update":true}
POST /stock/changes {"product_id":"nut","pieces":5,"reason":"test"}
POST /users {"email":"eva@example.com","name":"Eva","age":30}
PUT /users/1 {"age":31}
DELETE /users/1
POST /users/1/restore {}
POST /orders {"user_id":1,"product_id":"nut","quantity":1,"total_price":2}
POST /orders {"user_id":1,"currency":"EUR","lines":[{"product_id":"nut","quantity":2}]}
? POST /orders/2/credit-notes {}
? POST /orders/2/credit-notes/1/void {"reason":"test"}
PUT /orders/1 {"status":"cancelled"}
DELETE /orders/1
POST /v1/admin/products/create {"products":[{"productId":"cog","name":"Cog","available":9,"price":1}]}
POST /v1/inventory/updates {"storeId":"north","productId":"cog","delta":-1,"version":1,"idempotencyKey":"k"}
PUT /v1/admin/products/set {"products":[{"productId":"cog","price":2}]}
PUT /v1/admin/allotments/set {"allotments":[{"storeId":"north","productId":"nut","quantity":1}]}
DELETE /v1/admin/products/delete {"productIds":["cog"]}
`;

const RPCS = `
UpdateConfig {"config":{"prefix":"G"}}
DeleteSequence {"prefix":"G","reason":"test"}
UpdateConfig {"config":{"prefix":"G","format":"G-{SEQ}"}}
ImportNumbers {"prefix":"G","numbers":[{"full_number":"G-1"}],"last_numbers":["G-9"],"reason":"test"}
GiveUpImport {"prefix":"G","last_full_number":"G-9","reason":"test"}
GetNext {"prefix":"G","document_ref":"g"}
? GetNext {"prefix":"G","document_ref":"g","document_date":"2026-11-18"}
GetNextBatch {"prefix":"G","count":5}
? StreamNext {"draws":[{"request_id":"a","request":{"prefix":"G","document_ref":"g","document_date":"2026-11-18"}}]}
Reserve {"prefix":"G","ttl_seconds":60,"idempotency_key":"basket"}
? Reserve {"prefix":"G","ttl_seconds":60,"idempotency_key":"basket"}
Confirm {"prefix":"G","counter":2}
? ConfirmBatch {"numbers":[{"prefix":"G","full_number":"G-5"},{"prefix":"G","full_number":"G-6"}]}
Release {"prefix":"G","counter":3,"reason":"test"}
Void {"prefix":"G","counter":4,"reason":"test"}
? NumberDocuments {"prefix":"G","documents":[{"document_ref":"h"},{"document_ref":"i"}]}
? ReleaseBatch {"numbers":[{"prefix":"G","full_number":"G-3"},{"prefix":"G","full_number":"G-8"}],"reason":"test"}
? VoidBatch {"numbers":[{"prefix":"G","full_number":"G-5"},{"prefix":"G","full_number":"G-6"}],"reason":"test"}
CorrectDate {"prefix":"G","full_number":"G-2","document_date":"2026-11-17","reason":"test"}
Explain {"prefix":"G","reason":"test"}
ResetCounter {"prefix":"G","new_value":100,"reason":"test"}
ExplainGap {"prefix":"G","first_counter":99,"reason":"test"}
ClosePeriod {"prefix":"G","period":"2026-01","mode":"soft","reason":"test"}
EndSkipping {"reason":"test"}
? AddTenant {"tenant":"tyrell"}
SuspendTenant {"tenant":"tyrell","reason":"test"}
ResumeTenant {"tenant":"tyrell","reason":"test"}
`;

const OLDER_RPCS = `
UpdateConfig {"prefix":"O","padding_length":4,"admin_user":"eva","create_if_not_exists":true}
GetNext {"prefix":"O"}
GetNextBatch {"prefix":"O","count":2}
ResetCounter {"prefix":"O","set_to":100,"reason":"test","admin_user":"eva"}
`;

const STOCK_RPCS = `
CreateProducts {"products":[{"product_id":"bolt","name":"Bolt","available":9,"price":1}]}
ChangeStock {"change":{"product_id":"bolt","delta":-1,"version":1,"idempotency_key":"a"},"store_id":"north","number_sequence":"G"}
ChangeStockBatch {"changes":[{"product_id":"bolt","delta":-1,"version":2,"idempotency_key":"b"}],"store_id":"north"}
SetProducts {"products":[{"product_id":"bolt","price":2}]}
SetAllotments {"allotments":[{"store_id":"north","product_id":"nut","quantity":2}]}
DeleteProducts {"product_ids":["bolt"]}
`;

const callsTo = (service: string, block: string) => block.replace(/^(\? )?(?=\w)/gm, `$1gRPC ${service}/`);

export const WRITING_CALLS: readonly string[] = [
  DEFINITIONS,
  NUMBERS,
  SHOP,
  callsTo(NUMBERING, RPCS),
  callsTo("sequential_id.SequentialIDService", OLDER_RPCS),
  callsTo("stock.StockService", STOCK_RPCS),
  CLUSTER,
].flatMap((block) => block.trim().split("\n"));

/** The calls that look like writes by their method or role, but propose no command. */
export const WITHOUT_COMMAND: readonly string[] = [
  "POST /sequences/plan",
  "POST /events/ticket",
  "POST /v1/admin/rate-limit/reset",
  "gRPC stock.StockService/ListAllotments",
  // These go through `Administration`, and respond with its result.
  "POST /cluster/members",
  "POST /cluster/members/:id/promote",
  "POST /cluster/members/:id/trust",
  "DELETE /cluster/members/:id",
  "POST /cluster/dismiss",
  "POST /cluster/leader",
];
