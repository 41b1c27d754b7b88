import t, { type Test } from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { listRecords } from "../../../../src/sequence/public/queries.js";
import type { Backend } from "../../../../src/server/api/backend.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

const invoice = (counter: number) => ({ prefix: "INV", full_number: `INV${String(counter).padStart(6, "0")}` });
const invoices = (length: number) => Array.from({ length }, (_, index) => invoice(index + 1));

/** A server that has drawn 1000 invoices. */
async function startServer(t: Test, override: (real: Backend) => Partial<Backend> = () => ({})) {
  const world = new NumberingWorld();
  const real = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend: { ...real, ...override(real) } });
  const headers = { ...ADMIN, "x-request-id": "run" };
  const post = (url: string, payload: object) => call(app, { method: "POST", url: `/api/v1${url}`, headers, payload });
  await post("/batch/INV", { count: 1000 });
  const records = async () => (await world.found(listRecords, { after: "", limit: 100, filter: {} })).records;
  return { post, records };
}

t.test("a list gets the results and audit records of single confirms, and is safe to repeat", async (t) => {
  const [single, batch] = [await startServer(t), await startServer(t)];
  const numbers = [invoice(3), invoice(1), invoice(3)];
  const author = { client_id: "erp", generated_by: "ann", correlation_id: "may" };
  const results: object[] = [];
  for (const number of numbers) results.push((await single.post("/confirm", { ...number, ...author })).body);
  t.same((await batch.post("/confirm/batch", { numbers, ...author })).body, { results });
  const again = await batch.post("/confirm/batch", { numbers });
  t.same(again.body, { results: results.map((result) => ({ ...result, replayed: true })) });
  t.same(await batch.records(), await single.records());
});

t.test("a list has 1 to 1000 full numbers, and an invalid one confirms nothing", async (t) => {
  const { post } = await startServer(t);
  for (const numbers of [[], invoices(1001), "INV000001", [null], [invoice(1), { prefix: "INV", counter: 2 }]]) {
    t.match(await post("/confirm/batch", { numbers }), { status: 400, body: { detail: /numbers/ } });
  }
  const results = invoices(1000).map((number) => ({ ...number, replayed: false }));
  t.has((await post("/confirm/batch", { numbers: invoices(1000) })).body, { results });
});

t.test("if numbers are rejected, the call fails and names each, and the others are confirmed", async (t) => {
  const { post } = await startServer(t);
  await post("/void", { ...invoice(2), reason: "spoilt" });
  const numbers = [...invoices(150), invoice(5000), { ...invoice(200), message_id: "999-0" }, invoice(300)];
  const { status, body } = await post("/confirm/batch", { numbers });
  t.equal(status, 409);
  t.match(body, {
    detail: /^confirmed 150 of 153 numbers, and rejected numbers\/1: INV000002/,
    errors: [
      { field: "numbers/1", message: /void/ },
      { field: "numbers/150", message: /never drawn/ },
      { field: "numbers/151", message: /belongs to the draw/ },
    ],
  });
  t.match((await post("/confirm", invoice(300))).body, { replayed: true });
  t.match((await post("/confirm", invoice(200))).body, { replayed: false });
});

t.test("a call that the cluster fails is only NOT_EXECUTED if it has confirmed nothing", async (t) => {
  let confirmsLeft = 0;
  const { post } = await startServer(t, (real) => ({
    propose: (command) =>
      command.kind === "confirm" && confirmsLeft-- <= 0
        ? Promise.reject(new OperatingFailure("NOT_EXECUTED", "No leader."))
        : real.propose(command),
  }));
  const confirmAll = async () => (await post("/confirm/batch", { numbers: [invoice(5000), ...invoices(249)] })).body;
  t.match(await confirmAll(), { code: "NOT_EXECUTED" });
  confirmsLeft = 120;
  t.match(await confirmAll(), { code: "OUTCOME_UNKNOWN" });
});

t.test("a node that can't catch up doesn't judge a list by its own state", async (t) => {
  const { post } = await startServer(t, (real) => ({
    query: (query, fields, consistency) =>
      consistency === "linearizable"
        ? Promise.reject(new OperatingFailure("NOT_EXECUTED", "No leader."))
        : real.query(query, fields, consistency),
  }));
  t.match((await post("/confirm/batch", { numbers: [invoice(1001)] })).body, { code: "NOT_EXECUTED" });
});

t.test("a restricted key must cover every sequence of its list", async (t) => {
  const { callRest, make } = await startServerWithKeys(t);
  const key = await make("shop", "drawer", { prefixes: ["INV"] });
  await callRest("POST", "/next", { prefix: "INV" });
  const confirm = (...numbers: object[]) => callRest("POST", "/confirm/batch", { numbers }, key);
  t.match(await confirm(invoice(1), { prefix: "CN", full_number: "CN000001" }), { status: 403 });
  t.has((await confirm(invoice(1))).body, { results: [{ replayed: false }] });
});

for (const [action, done] of [
  ["release", "released"],
  ["void", "voided"],
] as const) {
  const reason = "the wrong prices";

  t.test(`a list of ${action}s gets the results and audit records of single ones`, async (t) => {
    const [single, batch] = [await startServer(t), await startServer(t)];
    const numbers = [invoice(3), invoice(1), invoice(3)];
    const fields = { reason, client_id: "erp", generated_by: "ann", correlation_id: "may" };
    const results: object[] = [];
    for (const number of numbers) results.push((await single.post(`/${action}`, { ...number, ...fields })).body);
    t.same((await batch.post(`/${action}/batch`, { numbers, ...fields })).body, { results });
    t.same(await batch.records(), await single.records());
    t.match((await batch.post(`/${action}/batch`, { numbers })).body, { status: 400, errors: [{ field: "reason" }] });
  });

  t.test(`a list of ${action}s leaves a number alone that belongs to another draw by now`, async (t) => {
    const { post } = await startServer(t);
    await post("/sequences/INV", { gap_policy: "reuse" });
    const { message_id } = (await post("/next", { prefix: "INV" })).body;
    await post("/release", { ...invoice(1001), reason });
    await post("/next", { prefix: "INV" });
    const numbers = [invoice(1), { ...invoice(1001), message_id }, invoice(5000)];
    t.match((await post(`/${action}/batch`, { numbers, reason })).body, {
      status: 409,
      detail: `${done} 1 of 3 numbers, and rejected numbers/1: INV001001 belongs to the draw`,
      errors: [{ field: "numbers/1" }, { field: "numbers/2" }],
    });
    t.match((await post("/confirm", invoice(1001))).body, { state: "confirmed" });
  });

  t.test(`a key's sequences and sites limit a list of ${action}s`, async (t) => {
    const { callRest, make } = await startServerWithKeys(t);
    await callRest("POST", "/sequences/INV", { format_template: "{SITE}-{SEQ}", scope: "site" });
    for (const site of ["A", "B"]) await callRest("POST", "/next", { prefix: "INV", site });
    const key = await make("till", "drawer", { prefixes: ["INV"], sites: ["A"] });
    const settle = async (prefix: string) => {
      const numbers = [
        { prefix: "INV", full_number: "A-1" },
        { prefix, full_number: "B-1" },
      ];
      return (await callRest("POST", `/${action}/batch`, { numbers, reason }, key)).body;
    };
    t.match(await settle("CN"), { status: 403, errors: [{ field: "prefix" }] });
    t.match(await settle("INV"), { status: 403, detail: `${done} 1 of 2`, errors: [{ field: "numbers/1" }] });
  });
}

t.test("a repeated list of releases doesn't take a number from the document that has reused it", async (t) => {
  const { post } = await startServer(t);
  await post("/sequences/INV", { gap_policy: "reuse" });
  const release = async () => (await post("/release/batch", { numbers: invoices(2), reason: "unused" })).body;
  await release();
  await post("/next", { prefix: "INV" });
  t.match(await release(), { status: 409, errors: [{ field: "numbers/0", message: /has since been drawn again/ }] });
});
