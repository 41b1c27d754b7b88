import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import t, { type Test } from "tap";
import { GET_STATUS } from "../../../../src/server/api/numbers/status.js";
import { openSheets } from "../../../../src/tools/lists/spreadsheet/open-sheets.js";
import { ADMIN_KEY, inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { fetch, once } from "../../../cluster/harness/wait.js";
import { startStockServer } from "../../../shop/api/inventory/stock-edge.js";
import { folio } from "../harness/command-line.js";
import { DEFINITION, DEFINITIONS, EXPORT, PRODUCTS, RECORD } from "../harness/csv-headers.js";

// Scripts and spreadsheets read columns by position. Only ever add to the end of these headers.
const DRAWN = "full_number,counter,prefix,period,generated_at,message_id";
const SETTLED = "state,prefix,period,count,counter,full_number,replayed";
const REPORT = "first_full_number,last_full_number,count,state,time,reason,document_ref,generated_by,principal,record";
const KEY = "name,role,prefixes,sites,calls_per_minute";

/** Each command with its expected CSV header. The order matters, because later commands use earlier ones' data. */
const HEADERS: readonly (readonly [string, string])[] = [
  ["config set CSV --template {PREFIX}-{SEQ}", `${DEFINITION},message,tenant_required,ranges`],
  ["config get CSV", `${DEFINITION},tenant_required,ranges`],
  ["config list", DEFINITIONS],
  ["config refresh-zones", "prefix,time_zone,version"],
  ["config set *:CSV --description any", "prefix,outcome,detail,notes"],
  ["apply sequences.yaml --dry-run", "prefix,outcome,setting,from,to,next_full_number"],
  ["next CSV --document-ref a", `${DRAWN},dated`],
  ["next CSV --document-ref a", `${DRAWN},replayed,dated`],
  ["next NEW", `${DRAWN},created,dated`],
  ["config set FEW --maximum 1", `${DEFINITION},message,tenant_required,ranges`],
  ["next FEW", `${DRAWN},remaining,dated`],
  ["batch CSV 2", "full_number"],
  ["batch CSV 10001", "first_full_number,last_full_number,first_counter,last_counter"],
  ["preview CSV", "full_number"],
  ["reserve CSV --ttl 900", "full_number"],
  ["reserve CSV --ttl 900 --late", "reservation_id,prefix,binding,count,counter,full_number,period,expires_at"],
  ["void CSV CSV-2 --reason typo", SETTLED],
  ["confirm CSV CSV-3", SETTLED],
  [
    "status CSV",
    "prefix,current_counter,next_counter,next_full_number,period,total_generated,released,reserved,remaining,is_active,last_generated,version,cluster_healthy,served_by,leader_id,applied_index,lag,redis_healthy,queue_healthy,database_healthy,last_audit_counter,refusal,refusal_code,paused",
  ],
  [
    "find CSV-1",
    "full_number,prefix,counter,period,generated_at,document_ref,document_date,generated_by,client_id,principal,correlation_id,request_id,message_id,count,state",
  ],
  ["import OLD old.csv", "period,scope_key,count,first_full_number,last_full_number,missing,twice,disputed"],
  [
    "reconcile OLD old.csv",
    "kind,first_full_number,last_full_number,count,lines,listed_documents,document_ref,time,reason,listed_dates,document_date",
  ],
  ["correct-date CSV CSV-1 TODAY --reason typo", "full_number,old_document_date,document_date,changed,warnings"],
  [
    "gaps CSV",
    "first_full_number,last_full_number,first_counter,last_counter,count,period,scope_key,state,since,reason,document_ref,principal,client_id,generated_by,message_id,declare_by,first_counter_text,last_counter_text",
  ],
  [
    "unconfirmed CSV --before 1h",
    "first_full_number,last_full_number,count,generated_at,document_ref,generated_by,message_id",
  ],
  [
    "validate CSV",
    "prefix,period,scope_key,first_counter,last_counter,issued,reserved,confirmed,released,void,skipped,problems",
  ],
  ["audit CSV", `time,kind,prefix,${RECORD}`],
  ["events CSV", `time,kind,prefix,${RECORD}`],
  ["export CSV", EXPORT],
  ["summary CSV", "month,period,scope_key,first_full_number,last_full_number,total,cancelled,reserved"],
  ["report CSV 2020-01", REPORT],
  ["periods close CSV 2020-01 --reason done", "message,period,mode,first_day,last_day"],
  ["periods list CSV", "first_day,last_day,mode"],
  ["checkpoints", "prefix,record,time,link,public_key"],
  ["reset CSV 20000 --reason skip", "success,message,old_value,new_value,reset_id,next_full_number"],
  ["explain CSV CSV-19999 --reason spoilt", "message_id"],
  ["config delete NEW --force --reason typo", "message,version,issued"],
  [
    "change-settings --auto-create --time-zone UTC --reason trial",
    "message,auto_create,idempotency_keys_max,time_zone",
  ],
  ["clock set-back --reason fast", "message,previous_time,time"],
  ["end-skipping --reason done", "message,was_skipping"],
  [
    "members list",
    "id,role,kind,reachable,term,last_index,commit_index,applied_index,match_index,lag,address,rest_address,grpc_address,version,newest_level",
  ],
  ["members transfer 1", "id,kind,address"],
  ["doctor", "about,problem,remedy"],
  ["backup folio.backup", "file,server,cluster_id,node_id,index,term,time,version,rows,bytes"],
  ["backup backups --keep 1", "file,server,cluster_id,node_id,index,term,time,version,rows,bytes,removed"],
  ["debug bundle bundle.zip", "file,bytes,nodes"],
  ["stock add A-1 5", "product_id,available,version,updated_at"],
  ["stock count A-1 3", "product_id,available,version,updated_at,pieces,held"],
  ["stock export", PRODUCTS],
  [
    "stock history",
    "id,time,product_id,kind,pieces,set_aside,available,by,generated_by,store_id,reference,reason,document_number,moved,from_store,to_store,sold,sold_at,missing",
  ],
  ["keys create shop --role drawer", `${KEY},key,warning`],
  ["keys change shop --role reader", KEY],
  ["keys list", "name,role,prefixes,sites,keys,changed_at,changed_by"],
];

const firstLine = (csv: string) => csv.replace(/^\ufeff/, "").split("\r\n")[0];

t.test("every CSV and workbook keeps its columns in place", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const { app } = await startStockServer(t);
  const stock = { FOLIO_STOCK_SERVER: `127.0.0.1:${await app.listenAt("127.0.0.1", 0)}` };
  const envOf = (line: string) =>
    line.startsWith("stock") ? stock : { FOLIO_SERVER: cluster.rest(1), FOLIO_API_KEY: ADMIN_KEY };
  const folder = t.testdir({ backups: {} });
  const inFolder = (word: string) => (/\.(csv|xlsx|yaml|zip|backup)$|^backups$/.test(word) ? join(folder, word) : word);
  const run = (line: string) =>
    folio(line.replace("TODAY", new Date().toISOString().slice(0, 10)).split(" ").map(inFolder), envOf(line));
  writeFileSync(inFolder("old.csv"), "Invoice\nOLD-1\n");
  writeFileSync(inFolder("products.csv"), "product_id,name,available,price\nA-1,Lamp,1,2\n");
  writeFileSync(inFolder("sequences.yaml"), "sequences:\n  CSV:\n    description: any\n");
  for (const line of [
    "config set OLD --template {PREFIX}-{SEQ}",
    "config set a:CSV --step 1",
    "stock import products.csv --api-key admin-demo",
  ]) {
    t.match(await run(line), { code: 0 }, line);
  }

  for (const [line, header] of HEADERS) {
    const { stdout, stderr } = await run(`${line} -o csv`);
    t.equal(firstLine(stdout), header, line, { stderr });
  }

  // The console downloads the same exports.
  const response = await fetch(`${cluster.rest(1)}/api/v1/export/CSV?format=csv`, {
    headers: { "x-api-key": ADMIN_KEY },
  });
  t.equal(firstLine(await response.text()), EXPORT);
  for (const [line, file, header] of [
    ["export CSV", "records.xlsx", EXPORT],
    ["stock export", "products.xlsx", PRODUCTS],
  ] as const) {
    await run(`${line} ${file}`);
    const rows: string[] = [];
    const { sheets } = await openSheets(readFileSync(inFolder(file)), {});
    sheets[0]?.each((cells) => void rows.push(cells.join()));
    t.equal(rows[0], header, file);
  }
});

/**
 * Starts a server that answers with `body`, and returns the environment for calling it.
 * @param onlyMethod requests with any other method get a 404
 */
async function serve(t: Test, body: object, onlyMethod?: string) {
  const server = createServer(({ method }, response) => {
    const isServed = (onlyMethod ?? method) === method;
    response.writeHead(isServed ? 200 : 404, { "content-type": "application/json" });
    response.end(JSON.stringify(isServed ? body : { code: "NOT_FOUND", detail: "no such sequence" }));
  }).listen(0, "127.0.0.1");
  t.teardown(() => void server.close().closeAllConnections());
  await once(server, "listening");
  return { FOLIO_SERVER: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

t.test("a response's order of fields doesn't move a column, and unknown fields come last", async (t) => {
  const body = { newer: 1, reset_id: "r", new_value: 5, old_value: 2, message: "done", success: true };
  const { stdout } = await folio("reset CSV 5 --reason skip -o csv", await serve(t, body, "POST"));
  t.equal(
    stdout,
    "\ufeffsuccess,message,old_value,new_value,reset_id,next_full_number,newer\r\ntrue,done,2,5,r,,1\r\n",
  );
});

t.test("every field of a sequence's status has a place in its CSV", async (t) => {
  // Unlisted fields keep the response's order, so they end up after `unknown`.
  const fields = ["unknown", ...Object.keys(GET_STATUS.response.properties)];
  const body = Object.fromEntries(fields.map((name) => [name, 1]));
  const { stdout } = await folio("status CSV -o csv", await serve(t, body));
  const columns = firstLine(stdout)?.split(",") ?? [];
  t.equal(columns.length, fields.length, "every field is written");
  t.strictSame(columns.slice(columns.indexOf("unknown") + 1), [], "no field is missing from STATUS_CSV");
});
