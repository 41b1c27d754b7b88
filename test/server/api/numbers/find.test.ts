import t from "tap";
import { draw, reset } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

t.test("looking up a document returns its numbers without drawing any", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const get = async (url: string) => await call(app, { url: `/api/v1${url}` });
  await get("/next/INV?document_ref=order-7&document_date=2026-11-10");
  await call(app, {
    method: "POST",
    url: "/api/v1/batch",
    payload: { prefix: "INV", count: 3, document_ref: "import" },
  });
  t.match(await get("/numbers?prefix=INV&document_ref=order-7"), {
    status: 200,
    body: { count: 1, first_counter: 1, full_numbers: ["INV000001"] },
  });
  t.match(await get("/numbers?prefix=INV&document_ref=import%20"), {
    body: { count: 3, full_numbers: ["INV000002", "INV000003", "INV000004"] },
  });
  const unknown = await get("/numbers?prefix=INV&document_ref=order-8");
  t.match(unknown, { status: 404, body: { detail: "the document order-8 has no number from INV" } });
  t.match(await get("/numbers?prefix=NEW&document_ref=order-8"), { status: 404 });
  t.match(await get("/numbers?prefix=INV"), { status: 400, body: { errors: [{ field: "document_ref" }] } });
  t.match((await get("/status/INV")).body, { current_counter: 4 });
});

t.test("looking up a full number shows who drew it, when and for which document", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const get = async (url: string) => await call(app, { url: `/api/v1${url}` });
  const drawn = await get("/next/INV?document_ref=order-7&generated_by=maria");
  const found = await get("/numbers?full_number=INV000001");
  t.match(found, {
    status: 200,
    body: {
      full_number: "INV000001",
      numbers: [{ prefix: "INV", counter: 1, document_ref: "order-7", generated_by: "maria", principal: "anonymous" }],
    },
  });
  const { message_id, generated_at } = drawn.body as Record<string, string>;
  t.match(found.body, { numbers: [{ message_id, generated_at }] });
  t.match(await get("/numbers?full_number=INV000001&prefix=INV"), { status: 200 });
  t.match(await get("/numbers?full_number=INV000002"), {
    status: 404,
    body: { detail: "the number INV000002 was never drawn" },
  });
  t.match(await get("/numbers?full_number=0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10"), {
    status: 404,
    body: { detail: /send it as document_ref/ },
  });
  t.match(await get("/numbers?full_number=INV000001&document_ref=order-7&prefix=INV"), {
    status: 400,
    body: { errors: [{ field: "document_ref" }] },
  });
  t.match(await get("/numbers?document_ref=order-7"), { status: 400, body: { errors: [{ field: "prefix" }] } });
  t.match(await get("/numbers?full_number="), { status: 400, body: { errors: [{ field: "full_number" }] } });
});

t.test("the 404 for a skipped number says why it was skipped", async (t) => {
  const { world, callRest, make } = await startServerWithKeys(t);
  world.configured("I", { template: "I-{SEQ}", perTenant: true });
  world.entry([draw("a:I"), reset("a:I", 9, { reason: "a new pad" }), draw("a:I"), draw("b:I")]);
  const find = async (query: string, key?: string) => (await callRest("GET", `/numbers?${query}`, undefined, key)).body;
  for (const query of ["full_number=I-2", "full_number=I-9&prefix=a:I", "counter=5&prefix=*:I"]) {
    t.match(await find(query), { status: 404, detail: /from a:I: it was skipped \(a new pad\)$/ }, query);
  }
  t.match(await find("full_number=I-11"), { status: 404, detail: /never drawn$/ });
  const key = await make("portal", "reader", { prefixes: ["b:*"] });
  t.match(await find("full_number=I-2&prefix=b:*", key), { detail: "the number I-2 was never drawn from b:*" });
});

t.test("looking up a document says whether its numbers are confirmed or imported", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const post = (route: string, payload: object) =>
    call(app, { method: "POST", url: `/api/v1/${route}`, payload, headers: ADMIN });
  const find = async (id: string, prefix = "INV") =>
    (await call(app, { url: `/api/v1/numbers?prefix=${prefix}&document_ref=${id}` })).body;
  await post("config/INV", { gap_policy: "reuse" });
  await post("import/INV", { reason: "old", numbers: [{ full_number: "INV000001", document_ref: "old" }] });
  await post("batch", { prefix: "INV", count: 3, document_ref: "three" });
  t.has(await find("old"), { state: "issued", imported: true });
  await post("confirm", { prefix: "INV", counter: 2 });
  await post("confirm", { prefix: "INV", counter: 3 });
  t.has(await find("three"), { state: "issued", imported: false });
  await post("release", { prefix: "INV", counter: 4, reason: "not needed" });
  t.has((await post("next", { prefix: "INV", document_ref: "other" })).body, { counter: 4 });
  t.has(await find("three"), { state: "confirmed" }, "a number that went to another document doesn't count");
  t.has(await find("other", "*"), { sequences: [{ state: "issued", imported: false }] });
  await post("release", { prefix: "INV", counter: 1, reason: "never sent" });
  t.has((await post("next", { prefix: "INV", document_ref: "new" })).body, { counter: 1 });
  t.has(
    await find("new"),
    { state: "issued", imported: false },
    "Folio drew this one, although it was imported before",
  );
});

t.test("looking up a document in many tenants lets the node do other work meanwhile", async (t) => {
  const { world, callRest } = await startServerWithKeys(t);
  world.configured("I", { template: "I-{SEQ}", perTenant: true });
  world.entry(Array.from({ length: 200 }, (_, tenant) => draw(`t${tenant}:I`, { documentRef: "order-7" })));
  const lookups = { inThisTurn: 0, most: 0 };
  const query = world.query.bind(world);
  world.query = (...asked) => {
    if (lookups.inThisTurn++ === 0) setImmediate(() => Object.assign(lookups, { inThisTurn: 0 }));
    lookups.most = Math.max(lookups.most, lookups.inThisTurn);
    return query(...asked);
  };
  const { body } = await callRest("GET", "/numbers?prefix=*:I&document_ref=order-7");
  t.equal(Object(body["sequences"]).length, 200);
  t.ok(lookups.most <= 50, `${lookups.most} lookups without a pause`);
});
