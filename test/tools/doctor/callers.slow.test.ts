import { request } from "node:http";
import { json } from "node:stream/consumers";
import { pino } from "pino";
import { Registry } from "prom-client";
import t from "tap";
import { watchDocumentIds } from "../../../src/server/node/tasks/document-ids.js";
import { ADMIN_KEY, realCluster } from "../../cluster/harness/real-cluster.js";
import { within } from "../../cluster/harness/wait.js";
import { draw } from "../../sequence/world.js";
import { folio } from "../cli/harness/command-line.js";

/** Sends a GET request with a body, which `fetch` refuses to do. */
function get(url: string, body: string): Promise<unknown> {
  const headers = { "content-type": "application/json", "content-length": body.length };
  const sent = new Promise((resolve, reject) => {
    request(url, { headers, agent: false }, (response) => resolve(json(response)))
      .on("error", reject)
      .end(body);
  });
  return within("the response", sent);
}

t.test("the log names the first suspicious id of each kind in each sequence", async (t) => {
  const lines: unknown[] = [];
  const watch = watchDocumentIds(new Registry(), pino({}, { write: (line) => lines.push(JSON.parse(line)) }));
  for (const documentRef of ["invoice-7", "{{ id }}", "{{ key }}", "NULL"]) watch(draw("INV", { documentRef }));
  watch(draw("PO", { documentRef: "NULL" }));
  t.match(lines, [
    { prefix: "INV", document_ref: "{{ id }}", msg: /an unevaluated expression/ },
    { prefix: "INV", document_ref: "NULL", msg: /"no value"/ },
    { prefix: "PO" },
  ]);
});

t.test(
  "a node with workers accepts suspicious document ids and a GET with a body, and doctor notes both",
  async (t) => {
    const cluster = await realCluster(t, { nodes: 1, env: { FRONT_PROCESSES: "1" } });
    const env = { FOLIO_SERVER: cluster.rest(1), FOLIO_API_KEY: ADMIN_KEY };
    const run = async (line: string) => JSON.parse((await folio(line, env)).stdout);
    const url = `${cluster.rest(1)}/api/v1/next/INV`;
    t.match(await get(url, ""), { counter: 1 });
    t.same((await run("doctor")).notes, []);

    for (const counter of [2, 3]) t.match(await get(url, '{"document_ref":"a"}'), { counter });
    // Without the digit, the draw would be rejected.
    t.match(await run("next INV --document-ref {{$json.id2}}"), { counter: 4 });
    const { reservation_id: reservation } = await run("reserve INV --ttl 900");
    t.match(await run(`confirm ${reservation} --document-ref rechnung-`), { counter: 5 });
    const { notes, findings } = await run("doctor");
    t.match(notes, [
      /^sequence INV: a document_ref looks like an unevaluated expression/,
      /^sequence INV: a document_ref looks like a prefix with nothing after it/,
      /^GET \/api\/v1\/next\/:prefix came with a body/,
    ]);
    t.notMatch(JSON.stringify(findings), "document_ref", "they don't affect the exit code");
  },
);
