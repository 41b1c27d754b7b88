import { keyOf, NUMBERING } from "../scenario.js";

// One call per line: the RPC, its request, and any metadata. A leading ! marks those that fail in today's build. They run after most
// of the other calls, and use their sequences.

const CLIENT = `x-api-key:${keyOf("erp")}`;
const BAD_REQUEST_ID = `x-request-id:${"x".repeat(129)}`;
const WHO = '"client_id":"till","correlation_id":"c2","generated_by":"eva"';
const SCOPE = '"site":"SIN","partition":"p1","document_type":"bill"';

const DEFINITIONS = `
UpdateConfig {"config":{"prefix":"GA","format":"{PREFIX}{YYYY}-{SEQ:4}","reset_rule":"yearly","time_zone":"Europe/Berlin","description":"bills","days_ahead":5,"days_back":400},"client_id":"setup"}
UpdateConfig {"config":{"prefix":"GB","padding":3,"separator":"/","initial_value":10,"max_value":14,"step":2,"gap_policy":"reuse"}}
UpdateConfig {"config":{"prefix":"GC","format":"{PREFIX}-{SITE}-{SEQ}","scope":"site","document_required":true,"chronological":true,"valid_from":"2026-01-01","valid_until":"2026-12-31"}}
UpdateConfig {"config":{"prefix":"GT","per_tenant":true,"tenant_required":true}}
UpdateConfig {"config":{"prefix":"GA","description":"invoices","version":1}}
! UpdateConfig {"config":{"prefix":"GA","description":"late","version":1}}
! UpdateConfig {"config":{"prefix":"GD","format":"{NOTHING}"}}
! UpdateConfig {"config":{"prefix":"GD","format":"RE-{SEQ:1}"}}
UpdateConfig {"config":{"prefix":"GD","format":"RE-{SEQ:1}"},"allow_overlap":true}
! UpdateConfig {"config":{"prefix":"GA"}} ${CLIENT}
! UpdateConfig {}
GetConfig {"prefix":"GA"}
GetConfig {"prefix":"NONE"}
! GetConfig {}
! DeleteSequence {"prefix":"GD","reason":"mistake","expected_version":9}
DeleteSequence {"prefix":"GD","reason":"mistake",${WHO}}
! DeleteSequence {"prefix":"INV","reason":"mistake"}
ImportNumbers {"prefix":"GA","numbers":[{"full_number":"GA2025-0001","count":2}],"reason":"old","dry_run":true}
ImportNumbers {"prefix":"GA","numbers":[{"full_number":"GA2025-0001","count":2},{"full_number":"GA2025-0005","document_ref":"old-5","document_date":"2025-11-03"}],"reason":"old",${WHO}}
ImportNumbers {"prefix":"GA","numbers":[{"full_number":"GA2025-0001","count":2}],"reason":"again"}
! ImportNumbers {"prefix":"GA","numbers":[{"full_number":"RE-1"}],"reason":"old"}
UpdateConfig {"config":{"prefix":"GI","format":"{PREFIX}-{SEQ}"}}
ImportNumbers {"prefix":"GI","numbers":[{"full_number":"GI-1"}],"last_numbers":["GI-3"],"reason":"old"}
GetNext {"prefix":"GI","document_ref":"old-2"}
ImportNumbers {"prefix":"GI","numbers":[{"full_number":"GI-2","document_ref":"old-2"},{"full_number":"GI-3"}],"reason":"old"}
UpdateConfig {"config":{"prefix":"GR","format":"{PREFIX}-{SEQ}","ranges":{"items":[{"start":1,"maximum":1},{"start":11,"maximum":99,"valid_until":"2026-12-31"}]}}}
! UpdateConfig {"config":{"prefix":"GR","ranges":{"items":[{"start":9,"maximum":1}]}}}
ImportNumbers {"prefix":"GR","numbers":[{"full_number":"GR-1"}],"last_numbers":["GR-50"],"reason":"old"}
GetStatus {"prefix":"GR"}
! GiveUpImport {"prefix":"GR","last_full_number":"GR-49","reason":"typo"}
GiveUpImport {"prefix":"GR","last_full_number":"GR-50","reason":"typo",${WHO}}
GetNext {"prefix":"GR"}
Audit {"prefix":"GR"}
`;

const LISTS = `
NumberDocuments {"prefix":"GLIST","documents":[{"document_ref":"a"},{"document_ref":"b","document_date":"2026-03-10"}],${WHO}}
NumberDocuments {"prefix":"GLIST","documents":[{"document_ref":"b"},{"document_ref":"c"}]}
! NumberDocuments {"prefix":"GLIST","documents":[{"document_ref":"d"},{"document_ref":"d"}]}
ReleaseBatch {"numbers":[{"prefix":"GLIST","full_number":"GLIST000001"}],"reason":"unused",${WHO}}
! ReleaseBatch {"numbers":[{"prefix":"GLIST","full_number":"GLIST000099"}],"reason":"unused"}
VoidBatch {"numbers":[{"prefix":"GLIST","full_number":"GLIST000002"}],"reason":"spoilt",${WHO}}
! VoidBatch {"numbers":[{"prefix":"GLIST","full_number":"GLIST000003"}]}
EndSkipping {"reason":"imported",${WHO}}
! EndSkipping {}
`;

const DRAWS = `
GetNext {"prefix":"GA"} ${CLIENT} x-request-id:request-1
GetNext {"prefix":"GA","document_ref":"bill-2","document_date":"2026-02-10",${WHO},${SCOPE}}
GetNext {"prefix":"GA","document_ref":"bill-2",${SCOPE}}
! GetNext {"prefix":"GA","document_ref":"bill-2"}
GetNext {"prefix":"GA","idempotency_key":"g1"}
GetNext {"prefix":"GA","idempotency_key":"g1"}
! GetNextBatch {"prefix":"GA","count":2,"idempotency_key":"g1"}
GetNext {"prefix":"GNEW"}
GetNext {"prefix":"GB"}
GetNext {"prefix":"GC","site":"SIN","document_ref":"note-1"}
GetNext {"prefix":"acme:SALE"}
! GetNext {"prefix":"GC","site":"SIN"}
! GetNext {"prefix":"acme:GT"}
! GetNext {"prefix":"GT"}
! GetNext {"prefix":"wayne:SALE"}
! GetNext {"prefix":"GA","document_date":"2026-02-30"}
! GetNext {}
! GetNext {"prefix":"GA"} x-api-key:wrong
! GetNext {"prefix":"GA"} x-api-key:
! GetNext {"prefix":"GA"} idempotency-key:g2
GetNextBatch {"prefix":"GA","count":3,"document_ref":"run-1",${WHO}}
GetNextBatch {"prefix":"GA","count":3,"document_ref":"run-1"}
GetNextBatch {"prefix":"GB","count":2,"contiguous":true,"idempotency_key":"g3"}
GetNextBatch {"prefix":"GLARGE","count":20000}
! GetNextBatch {"prefix":"GA","count":0}
! GetNextBatch {"prefix":"GB","count":2}
! GetNext {"prefix":"GB"}
StreamNext {"draws":[{"request_id":"a","request":{"prefix":"GA","document_ref":"bill-7",${WHO}},"timeout_ms":60000}]} ${CLIENT}
StreamNext [{"draws":[{"request_id":"a","request":{"prefix":"GA","document_ref":"bill-7"}},{"request_id":"b","request":{"prefix":"GB"}}]},{"draws":[{"request_id":"c","request":{"prefix":"GSTREAM"}}]}]
StreamNext {"draws":[{"request_id":"a"},{"request_id":"b","request":{}},{"request_id":"c","request":{"prefix":"acme:GT"}},{"request_id":"e","request":{"prefix":"wayne:SALE"}},{"request_id":"d","request":{"prefix":"GA","document_ref":"bill-2"}}]}
StreamNext []
! StreamNext {"draws":[{"request_id":"a","request":{"prefix":"GA"}}]} x-api-key:wrong
`;

const STATES = `
Reserve {"prefix":"GA","ttl_seconds":600,"count":2,${WHO}}
Confirm {"reservation_id":"$reservation_id","document_ref":"bill-8",${WHO}}
Confirm {"reservation_id":"$reservation_id","document_ref":"bill-8"}
! Release {"reservation_id":"$reservation_id","reason":"late"}
Reserve {"prefix":"GA","ttl_seconds":600}
Release {"reservation_id":"$reservation_id","reason":"unused",${WHO}}
! Confirm {"reservation_id":"$reservation_id"}
Reserve {"prefix":"GA","ttl_seconds":600,"binding":"late"}
Reserve {"prefix":"GRESERVED","ttl_seconds":600}
Reserve {"prefix":"GRESERVED","ttl_seconds":600,"idempotency_key":"r1"}
Reserve {"prefix":"GRESERVED","ttl_seconds":900,"idempotency_key":"r1"}
! Reserve {"prefix":"GRESERVED","ttl_seconds":600,"count":2,"idempotency_key":"r1"}
! Reserve {"prefix":"GA"}
Confirm {"prefix":"GA","full_number":"GA2026-0002"}
Confirm {"prefix":"GC","counter":1,"site":"SIN"}
! Confirm {"prefix":"GA","full_number":"GA2026-0999"}
ConfirmBatch {"numbers":[{"prefix":"GA","full_number":"GA2026-0002"}]}
! ConfirmBatch {"numbers":[]}
Release {"prefix":"GB","counter":10,"reason":"unused"}
Void {"prefix":"GA","full_number":"GA2026-0003","reason":"spoilt",${WHO}}
Void {"prefix":"GA","counter":3,"period":"2026","reason":"spoilt"}
! Void {"prefix":"GA","full_number":"GA2026-0004"}
! Void {"prefix":"NEW","full_number":"NEW000004","reason":"spoilt"}
CorrectDate {"prefix":"GA","document_ref":"bill-2","document_date":"2026-02-11","reason":"typo","dry_run":true}
CorrectDate {"prefix":"GA","full_number":"GA2026-0002","document_date":"2026-02-11","reason":"typo",${WHO}}
! CorrectDate {"prefix":"GA","full_number":"GA2026-0999","document_date":"2026-02-11","reason":"typo"}
Explain {"prefix":"GA","document_ref":"bill-2","reason":"reprinted",${WHO}}
! Explain {"prefix":"NONE","reason":"reprinted"}
GetNext {"prefix":"GI"}
Explain {"prefix":"GI","full_number":"GI-5","message_id":"$message_id","reason":"torn"}
Explain {"prefix":"GA","full_number":"GA2026-0003","reason":"torn"}
Explain {"prefix":"GA","full_number":"GA2026-0003","message_id":"","reason":"torn"}
! Explain {"prefix":"GA","full_number":"GA2026-0999","reason":"torn"}
ResetCounter {"prefix":"GA","new_value":100,"reason":"new-book","client_id":"setup"}
ResetCounter {"prefix":"GC","new_value":50,"reason":"new-book","scope":{"site":"SIN"}}
! ResetCounter {"prefix":"GA","new_value":1,"reason":"back"}
! ResetCounter {"prefix":"GA","new_value":200,"reason":"new-book","expected_version":9}
ResetCounter {"prefix":"GLARGE","new_value":1,"reason":"again","force":true}
ClosePeriod {"prefix":"GA","period":"2026-01","mode":"soft","reason":"audited",${WHO}}
ClosePeriod {"prefix":"GA","period":"2025","mode":"hard","reason":"audited"}
! ClosePeriod {"prefix":"GA","period":"2025","mode":"open","reason":"late-invoice"}
! GetNext {"prefix":"GA","document_date":"2026-01-20"} ${CLIENT}
`;

const READS = `
GetStatus {"prefix":"GA"}
GetStatus {"prefix":"GB","consistency":"local"}
GetStatus {"prefix":"GC","site":"SIN"}
! GetStatus {"prefix":"NONE"}
FindDocument {"prefix":"GA","document_ref":"run-1"}
FindDocument {"prefix":"GA","document_ref":"nothing"}
! FindDocument {"prefix":"GA"}
ListClosings {"prefix":"GA"}
! ListClosings {"prefix":"NONE"}
ListGaps {"prefix":"GA","limit":1}
ListGaps {"prefix":"GA","after":"$next"}
ListGaps {"prefix":"GC","state":"skipped"}
ListGaps {"prefix":"GA","period":"2025"}
ListGaps {"prefix":"*:SALE"}
! ListGaps {"prefix":"GA","state":"nothing"}
ListUnconfirmed {"prefix":"GA","drawn_before":"2027-01-01T00:00:00Z","limit":1}
ListUnconfirmed {"prefix":"GA","drawn_before":"2027-01-01T00:00:00Z","after":"$next"}
ListUnconfirmed {"prefix":"*:SALE","drawn_before":"2027-01-01T00:00:00Z"}
ListUnconfirmed {"prefix":"GA","drawn_before":"2027-01-01T00:00:00Z","with_owned":true}
! ListUnconfirmed {"prefix":"GA"}
Validate {"prefix":"GA"}
Validate {"prefix":"NEW","issued_twice":true}
Validate {"limit":2}
Validate {"after":"$next"}
! Validate {"limit":0}
Audit {"prefix":"GA","limit":3}
Audit {"prefix":"GA","after":"$next"}
Audit {"kind":"voided","newest_first":true}
Audit {"document_ref":"bill-2","client_id":"till"}
Audit {"kind":"settingsChanged"}
! Audit {"kind":"nothing"}
Watch {"prefix":"GA","expand":true}
Watch {"prefix":"GA","kind":"voided"}
Watch {"kind":"settingsChanged"}
! Watch {"after":"nowhere"}
ExportRecords {"prefix":"GA"}
ExportRecords {"prefix":"GA","period":"2026-03"}
! ExportRecords {"prefix":"NONE"}
ListCheckpoints {"prefix":"GA"}
ListCheckpoints {"limit":2}
! ListCheckpoints {"limit":0}
Health {} x-api-key:
! Health {} ${BAD_REQUEST_ID}
HealthCheck {}
! HealthCheck {} ${BAD_REQUEST_ID}
`;

const TENANTS = `
AddTenant {"tenant":"tyrell",${WHO}}
AddTenant {"tenant":"tyrell"}
DeleteSequence {"prefix":"tyrell:GT","reason":"mistake"}
! AddTenant {"tenant":"tyrell"}
AddTenant {"tenant":"tyrell","restart_deleted":true}
! AddTenant {"tenant":"no/body"}
SuspendTenant {"tenant":"tyrell","reason":"unpaid",${WHO}}
SuspendTenant {"tenant":"tyrell","reason":"unpaid"}
SuspendTenant {"tenant":"unknown","reason":"unpaid"}
! SuspendTenant {"tenant":"tyrell"}
! SuspendTenant {"tenant":"tyrell","reason":"unpaid"} ${CLIENT}
ListTenants {"limit":2}
ListTenants {"after":"$next"}
ListTenants {"search":"tyr"}
! ListTenants {"limit":0}
ResumeTenant {"tenant":"tyrell","reason":"paid",${WHO}}
! ResumeTenant {"tenant":"tyrell"}
`;

/** For a key that may make one call a minute. Minutes count from the node's start, and these calls come within the first. */
const LIMITED = `
GetNext {"prefix":"GA"} x-api-key:$key
! GetNext {"prefix":"GA"} x-api-key:$key
StreamNext {"draws":[{"request_id":"a","request":{"prefix":"GA"}}]} x-api-key:$key
`;

const OLDER = `
UpdateConfig {"prefix":"GO","padding_length":4,"format_template":"%s%04d","reset_rule":"never","admin_user":"eva","create_if_not_exists":true}
UpdateConfig {"prefix":"GO","padding_length":5,"format_template":"%s%05d","admin_user":"eva"}
! UpdateConfig {"prefix":"NONE","padding_length":4,"admin_user":"eva"}
GetNext {"prefix":"GO",${WHO}}
! GetNext {}
GetNextBatch {"prefix":"GO","count":2,${WHO}}
! GetNextBatch {"prefix":"GO","count":0}
ResetCounter {"prefix":"GO","set_to":100,"reason":"new-book","admin_user":"eva"}
! ResetCounter {"prefix":"GO","set_to":1,"reason":"back","admin_user":"eva"}
GetStatus {"prefix":"GO"}
! GetStatus {}
GetConfig {"prefix":"GO"}
GetConfig {"prefix":"NONE"}
! GetConfig {}
HealthCheck {}
HealthCheck {"service":"nothing"}
! HealthCheck {} ${BAD_REQUEST_ID}
`;

const STOCK = `
CreateProducts {"products":[{"product_id":"nut","name":"Nut","available":10,"price":0.5},{"product_id":"bolt","name":"Bolt","available":5,"price":1}]}
CreateProducts {"products":[{"product_id":"nut","name":"Nut"}]}
! CreateProducts {"products":[{"product_id":"pin","name":"Pin"}]} ${CLIENT}
SetProducts {"products":[{"product_id":"nut","price":0.75},{"product_id":"none","available":1}]}
! SetProducts {}
ChangeStock {"change":{"product_id":"nut","delta":-2,"version":2,"idempotency_key":"s1"},"store_id":"north","number_sequence":"GSTOCK"}
! ChangeStock {"change":{"product_id":"nut","delta":-1,"version":1,"idempotency_key":"s2"},"store_id":"north"}
ChangeStockBatch {"changes":[{"product_id":"bolt","delta":-1,"version":1,"idempotency_key":"s3"},{"product_id":"nut","delta":-99,"version":3,"idempotency_key":"s4"}],"store_id":"north"}
! ChangeStockBatch {}
SetAllotments {"allotments":[{"store_id":"north","product_id":"nut","quantity":3}]}
! SetAllotments {}
ListAllotments {"store_id":"north"}
! ListAllotments {"store_id":"north"} ${CLIENT}
GetProduct {"product_id":"nut"}
! GetProduct {"product_id":"none"}
ListProducts {"offset":1,"limit":1}
! ListProducts {"offset":-1}
DeleteProducts {"product_ids":["bolt","none"]}
! DeleteProducts {}
WatchStock {}
! WatchStock {"offset":999}
`;

const HEALTH = `
Check {} x-api-key:
Check {"service":"${NUMBERING}"}
! Check {"service":"nothing"}
List {}
Watch {}
Watch {"service":"nothing"}
`;

/** The outcomes that no call can produce, and why. Every other public RPC of the release must both succeed and fail. */
export const UNREACHABLE: Readonly<Record<string, string>> = {
  "gRPC grpc.health.v1.Health/List never failed": "it takes no input and needs no key",
  "gRPC grpc.health.v1.Health/Watch never failed": "it reports an unknown service in a response",
};

const callsTo = (service: string, block: string) => block.trim().replace(/^(! )?(?=\w)/gm, `$1gRPC ${service}/`);

/** All calls of this file, in the line format of ../everyday.ts. */
export const RPC_LINES = [
  "folio tenants suspend wayne --reason unpaid -o json",
  ...[DEFINITIONS, DRAWS, STATES, READS, TENANTS, LISTS].map((block) => callsTo(NUMBERING, block)),
  "folio keys create slow --role drawer --calls-per-minute 1 --yes -o json",
  callsTo(NUMBERING, LIMITED),
  callsTo("sequential_id.SequentialIDService", OLDER),
  callsTo("stock.StockService", STOCK),
  callsTo("grpc.health.v1.Health", HEALTH),
].join("\n");
