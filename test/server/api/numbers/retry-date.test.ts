import { once } from "node:events";
import t, { type Test } from "tap";
import { FolioClient } from "../../../../src/client/folio-client.js";
import { StreamNextRequest, type StreamNextResponse } from "../../../../src/generated/sequentialid/sequential_id.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpc } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

async function startWithInvoices(t: Test) {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  world.configured("INV", { template: "{PREFIX}{YYYY}-{SEQ}", resetRule: "yearly" });
  const { app } = await startTestServer(t, { backend });
  const post = async (path: string, payload: object, headers = {}) => {
    const { status, body } = await call(app, {
      method: "POST",
      url: `/api/v1/${path}`,
      payload,
      headers: { ...ADMIN, ...headers },
    });
    if (status >= 300) throw new Error(JSON.stringify(body));
    return body;
  };
  const correct = (full_number: string, document_date: string) =>
    post("dates/INV", { full_number, document_date, reason: "typo" });
  return { world, backend, post, correct };
}

t.test("a retry returns the number's current document date only if the request names a different one", async (t) => {
  const { post, correct } = await startWithInvoices(t);
  const next = (document_date?: string) => post("next", { prefix: "INV", document_ref: "7", document_date });
  const first = await next("2026-12-31");
  t.notOk("document_date" in first);
  t.strictSame(await next("2026-12-31"), first);
  t.strictSame(await next(), first);
  t.strictSame(await next("2027-01-02"), { ...first, document_date: "2026-12-31" });
  await correct("INV2026-1", "2026-12-30");
  const corrected = { ...first, dated: "2026-12-30" };
  t.strictSame(await next(), corrected);
  t.strictSame(await next("2026-12-30"), corrected);
  t.strictSame(await next("2026-12-31"), { ...corrected, document_date: "2026-12-30" });
  await post("void", { prefix: "INV", full_number: "INV2026-1", reason: "redated" });
  const again = await next("2027-01-02");
  t.same([again["full_number"], "document_date" in again], ["INV2027-1", false]);
  t.same([first["dated"], again["dated"]], ["2026-12-31", "2027-01-02"]);
});

t.test("a retry with only an idempotency key is dated as its number is, counting corrections", async (t) => {
  const { post, correct } = await startWithInvoices(t);
  const next = () => post("next", { prefix: "INV" }, { "idempotency-key": "k" });
  const first = await next();
  t.equal(first["dated"], "2026-11-20");
  await correct("INV2026-1", "2026-11-03");
  t.strictSame(await next(), { ...first, dated: "2026-11-03" });
});

t.test("each document of a list has its own date, whether it is new, corrected, reserved or imported", async (t) => {
  const { post, correct } = await startWithInvoices(t);
  const numbers = [
    { full_number: "INV2025-1", document_ref: "imported", document_date: "2025-03-04" },
    { full_number: "INV2025-2", document_ref: "imported without a date" },
  ];
  await post("import/INV", { numbers, reason: "old" });
  await post("next", { prefix: "INV", document_ref: "corrected" });
  await correct("INV2026-1", "2026-11-03");
  const reserved = await post("reservations", { prefix: "INV", ttl_seconds: 60, document_date: "2026-11-05" });
  await post(`reservations/${reserved["reservation_id"]}/confirm`, { document_ref: "reserved" });
  const known = ["imported", "imported without a date", "corrected", "reserved"];
  const documents = [
    ...known.map((document_ref) => ({ document_ref })),
    { document_ref: "new" },
    { document_ref: "new with a date", document_date: "2026-11-07" },
  ];
  const results = (await post("documents", { prefix: "INV", documents }))["results"] as Record<string, unknown>[];
  t.same(
    results.map(({ dated }) => dated),
    ["2025-03-04", "2025-12-31", "2026-11-03", "2026-11-05", "2026-11-20", "2026-11-07"],
  );
  t.notOk(results.some((result) => "document_date" in result));
});

t.test("a reused number has the date of its new document, not the corrected date of the old one", async (t) => {
  const { world, post, correct } = await startWithInvoices(t);
  world.configured("INV", { gapPolicy: "reuse" });
  await post("next", { prefix: "INV", document_ref: "old" });
  await correct("INV2026-1", "2026-11-03");
  await post("release", { prefix: "INV", full_number: "INV2026-1", reason: "not needed" });
  const next = () => post("next", { prefix: "INV", document_ref: "new" });
  const reused = { full_number: "INV2026-1", dated: "2026-11-20" };
  t.has([await next(), await next()], [reused, reused]);
});

t.test("only a retry looks up its date, and a batch has none", async (t) => {
  const { backend, post } = await startWithInvoices(t);
  const batch = () => post("batch", { prefix: "INV", count: 1, document_ref: "batch" });
  const next = () => post("next", { prefix: "INV", document_ref: "7" });
  const lookups = t.capture(backend, "query", backend.query);
  t.notOk("dated" in (await batch()) || "dated" in (await batch()));
  await next();
  t.equal(lookups().length, 0);
  await next();
  t.equal(lookups().length, 1);
});

t.test(
  "a number that was drawn without a date has the day of its draw, even if it was drawn at an older level",
  async (t) => {
    const { world, post } = await startWithInvoices(t);
    world.level = 11;
    world.number("INV", { documentRef: "7" });
    world.level = NEWEST_LEVEL;
    const next = (document_date: string) => post("next", { prefix: "INV", document_ref: "7", document_date });
    t.equal((await next("2026-11-20"))["document_date"], undefined);
    t.equal((await next("2026-11-21"))["document_date"], "2026-11-20");
  },
);

t.test("a retry with an idempotency key returns the corrected document date", async (t) => {
  const { post, correct } = await startWithInvoices(t);
  const next = () => post("next", { prefix: "INV", document_date: "2026-11-02" }, { "idempotency-key": "k" });
  const first = await next();
  await correct("INV2026-1", "2026-11-03");
  t.strictSame(await next(), { ...first, dated: "2026-11-03", document_date: "2026-11-03" });
});

t.test("a retried batch returns the first of its numbers' dates that differs from the requested one", async (t) => {
  const { post, correct } = await startWithInvoices(t);
  const request = { prefix: "INV", count: 2500, expand: false, document_ref: "7" };
  const returnedDate = async (document_date: string) =>
    (await post("batch", { ...request, document_date }))["document_date"];
  t.same(
    [await returnedDate("2026-11-02"), await returnedDate("2026-11-02"), await returnedDate("2026-11-03")],
    [undefined, undefined, "2026-11-02"],
  );
  await correct("INV2026-2500", "2026-11-03");
  t.same([await returnedDate("2026-11-02"), await returnedDate("2026-11-03")], ["2026-11-03", "2026-11-02"]);
});

t.test("a retry over gRPC returns the differing date, both in unary calls and on the draw stream", async (t) => {
  const server = await startGrpc(t, { backend: (await startWithInvoices(t)).backend });
  const client = new FolioClient({ addresses: [server.address] });
  t.teardown(() => client.close());
  const [first, later] = ["2026-11-02", "2026-11-03"].map((documentDate) => ({ documentRef: "7", documentDate }));
  t.hasStrict(await client.next("INV", first), { dated: "2026-11-02", documentDate: undefined });
  t.hasStrict(await client.next("INV", later), { dated: "2026-11-02", documentDate: "2026-11-02" });
  t.equal((await client.nextBatch("INV", 1, later)).documentDate, "2026-11-02");
  const stream = server.client.streamNext();
  stream.end(StreamNextRequest.fromPartial({ draws: [{ requestId: "r", request: { prefix: "INV", ...later } }] }));
  const [{ answers }] = (await once(stream, "data")) as [StreamNextResponse];
  t.has(answers[0]?.number, { dated: "2026-11-02", documentDate: "2026-11-02" });
});

t.test("a retry over gRPC is dated as its number is after a correction", async (t) => {
  const { backend, correct } = await startWithInvoices(t);
  const client = new FolioClient({ addresses: [(await startGrpc(t, { backend })).address] });
  t.teardown(() => client.close());
  const next = () => client.next("INV", { documentRef: "7" });
  t.equal((await next()).dated, "2026-11-20");
  await correct("INV2026-1", "2026-11-03");
  t.equal((await next()).dated, "2026-11-03");
});
