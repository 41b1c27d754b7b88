import t, { type Test } from "tap";
import { DAY_MS, draw, NumberingWorld } from "../../../sequence/world.js";
import { openClient } from "../../../support/client.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

async function startServer(t: Test) {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  const get = async (url: string) => await call(app, { url: `/api/v1${url}` });
  const post = async (url: string, payload?: object) =>
    await call(app, { method: "POST", url: `/api/v1${url}`, headers: ADMIN, ...(payload && { payload }) });
  return { world, backend, app, get, post };
}

t.test("numbers can be released with a reason, and the `reuse` gap policy reissues the lowest one first", async (t) => {
  const { get, post } = await startServer(t);
  t.match(await post("/config/INV", { gap_policy: "reuse" }), { status: 200, body: { gap_policy: "reuse" } });
  for (let counter = 1; counter <= 3; counter++) await post("/next", { prefix: "INV" });
  const released = await post("/release", { prefix: "INV", full_number: "INV000002", reason: "cancelled" });
  t.match(released, {
    status: 200,
    body: { state: "released", full_number: "INV000002", counter: 2, replayed: false },
  });
  t.match((await post("/release", { prefix: "INV", counter: 2, reason: "again" })).body, { replayed: true });
  t.match((await get("/status/INV")).body, { released: 1, reserved: 0 });
  t.match((await post("/next", { prefix: "INV" })).body, { full_number: "INV000002" });
  t.match((await post("/next", { prefix: "INV" })).body, { full_number: "INV000004" });
});

t.test("a reservation can be confirmed for a document, released, or left to expire", async (t) => {
  const { world, get, post } = await startServer(t);
  const { status, body } = await post("/reservations", { prefix: "INV", ttl_seconds: 60 });
  t.equal(status, 201);
  t.match(body, { full_number: "INV000001", counter: 1, binding: "early", expires_at: /^20.*Z$/ });
  t.match((await get("/status/INV")).body, { reserved: 1 });
  const id = String(body["reservation_id"]);
  const confirmed = await post(`/reservations/${id}/confirm`, { document_ref: "order-1" });
  t.match(confirmed, { status: 200, body: { state: "confirmed", full_number: "INV000001", replayed: false } });
  t.match((await post("/next", { prefix: "INV", document_ref: "order-1" })).body, { full_number: "INV000001" });
  t.match(await post(`/reservations/${id}/release`), { status: 409 });

  const other = await post("/reservations", { prefix: "INV", ttl_seconds: 60, count: 2 });
  const path = `/reservations/${other.body["reservation_id"]}`;
  t.match((await post(`${path}/confirm`, { full_number: "INV000003" })).body, { full_numbers: ["INV000003"] });
  t.match((await post(`${path}/release`)).body, { full_numbers: ["INV000002"], count: 1 });
  // With late binding, a reservation draws its number only when it is confirmed.
  const late = await post("/reservations", { prefix: "INV", ttl_seconds: 60, binding: "late" });
  t.match(late.body, { full_number: null, counter: null, full_numbers: [], binding: "late" });
  world.time += 60_000;
  const tooLate = await post(`/reservations/${late.body["reservation_id"]}/confirm`);
  t.match(tooLate, { status: 409, body: { errors: [{ field: "reservation_id" }] } });
});

t.test("a repeated release with a message_id doesn't affect a number that has since been reissued", async (t) => {
  const { post } = await startServer(t);
  await post("/config/INV", { gap_policy: "reuse" });
  const { body } = await post("/next", { prefix: "INV" });
  const mine = { prefix: "INV", counter: 1, message_id: body["message_id"], reason: "cancelled" };
  t.equal((await post("/release", mine)).status, 200);
  t.match((await post("/release", mine)).body, { replayed: true });
  await post("/next", { prefix: "INV" });
  t.match(await post("/release", mine), { status: 409, body: { errors: [{ field: "message_id" }] } });
});

t.test(
  "releasing a reissued number requires the matching message_id and, if a site is given, the matching site",
  async (t) => {
    const { post } = await startServer(t);
    await post("/config/INV", { gap_policy: "reuse" });
    const draw = async (site: string) => (await post("/next", { prefix: "INV", site })).body;
    const release = { prefix: "INV", full_number: "INV000001", reason: "cancelled" };
    await draw("s1");
    t.match(await post("/release", { ...release, site: "s9" }), { status: 409, body: { errors: [{ field: "site" }] } });
    t.match(await post("/release", release), { status: 200, body: { replayed: false } });
    t.match(await post("/release", release), { status: 200, body: { replayed: true } });
    const { message_id } = await draw("s2");
    const request = { status: 409, body: { errors: [{ field: "message_id", expected: message_id }] } };
    t.match(await post("/release", release), request, "a retried release can't release the reissued number");
    t.match(await draw("s3"), { full_number: "INV000002" }, "number 1 still belongs to s2");
    for (const call of ["/void", "/confirm"]) {
      const { reason, ...number } = { ...release, site: "s1" };
      const others = await post(call, call === "/void" ? { ...number, reason } : number);
      t.match(others, { status: 409, body: { errors: [{ field: "site", expected: "s2" }] } }, call);
    }
    t.match(
      await post("/release", { ...release, reason: "spoilt" }),
      { status: 200 },
      "a release with another reason isn't treated as a retry",
    );
    await draw("s2");
    t.match(await post("/release", { ...release, reason: "spoilt", message_id: "1-0" }), { status: 409 });
  },
);

t.test("every gap records its author, time and reason, and the number's previous holder", async (t) => {
  const { world, get, post } = await startServer(t);
  for (let order = 1; order <= 4; order++) await post("/next", { prefix: "INV", document_ref: `order-${order}` });
  await post("/release", { prefix: "INV", counter: 2, reason: "cancelled", generated_by: "maria" });
  await post("/void", { prefix: "INV", counter: 3, reason: "spoilt" });
  await post("/reservations", { prefix: "INV", ttl_seconds: 1 });
  await post("/reset", { prefix: "INV", new_value: 9, reason: "lost" });
  await post("/next", { prefix: "INV" });
  world.time += 5000;
  const all = (await get("/gaps/INV")).body;
  t.match(all, {
    gaps: [
      {
        state: "released",
        first_full_number: "INV000002",
        reason: "cancelled",
        generated_by: "maria",
        document_ref: "order-2",
      },
      { state: "void", first_counter: 3, count: 1, reason: "spoilt", document_ref: "order-3" },
      { state: "released", first_full_number: "INV000005", reason: "the reservation ran out" },
      { state: "skipped", first_counter: 6, last_counter: 9, count: 4, reason: "lost", first_full_number: null },
    ],
    next: null,
  });
  const paged: unknown[] = [];
  for (let after = ""; ; ) {
    const { body } = await get(`/gaps/INV?limit=2${after}`);
    paged.push(...(body["gaps"] as unknown[]));
    if (body["next"] === null) break;
    after = `&after=${encodeURIComponent(String(body["next"]))}`;
  }
  t.same(paged, all["gaps"]);
  t.match((await get("/gaps/INV?state=void")).body["gaps"], [{ first_counter: 3 }]);
  t.match((await get("/validate")).body, {
    valid: true,
    series: [{ first_counter: 1, last_counter: 10, issued: 3, released: 2, void: 1, skipped: 4, reserved: 0 }],
  });
  t.match(await get("/gaps/INV?after=x"), { status: 400, body: { errors: [{ field: "after" }] } });
  t.equal((await get("/gaps/PO")).status, 404);
});

t.test("validation reports a number that was issued twice without a release, whatever the cause", async (t) => {
  const { world, app, get, post } = await startServer(t);
  await post("/config/INV", { gap_policy: "reuse" });
  const draw = async (prefix: string, count = 1) => await post("/batch", { prefix, count });
  await draw("INV", 5);
  await post("/release", { prefix: "INV", counter: 2, reason: "cancelled" });
  await draw("INV");
  await post("/release", { prefix: "INV", counter: 4, reason: "cancelled" });
  t.match((await get("/validate")).body, { valid: true }, "a number that was released and reissued isn't a duplicate");
  await post("/reset", { prefix: "INV", new_value: 0, reason: "by mistake", force: true });
  t.match((await get("/validate")).body, { valid: true }, "a forced reset alone creates no duplicate");
  await draw("INV", 4);
  const duplicates = "INV000001, INV000002, INV000003 were issued twice without a release in between";
  t.match((await get("/validate?prefix=INV")).body, { valid: false, series: [{ problems: [duplicates] }] });
  await draw("PO", 3);
  t.match((await get("/validate?issued_twice=true")).body, { valid: false, series: [{ prefix: "INV" }], next: null });
  const server = `--server http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  t.match(await folio(`validate ${server}`), { code: 1, stdout: new RegExp(duplicates) });
  t.match(await folio(`doctor ${server}`), { code: 1, stdout: new RegExp(`sequence INV.*\\s.*${duplicates}`) });
  // The same counter on another day gives a different full number, so it isn't a duplicate.
  world.configured("DAY", { template: "{YYYY}{MM}{DD}-{SEQ:3}" });
  await draw("DAY", 2);
  await post("/reset", { prefix: "DAY", new_value: 0, reason: "by mistake", force: true });
  world.time += DAY_MS;
  await draw("DAY", 2);
  t.match((await get("/validate?prefix=DAY")).body, { valid: true });
});

t.test("validation finds a text that was issued again in another series or with another counter", async (t) => {
  const { world, app, get, post } = await startServer(t);
  const draw = async (prefix: string, count: number) => await post("/batch", { prefix, count });
  const remove = async (prefix: string) =>
    await call(app, { method: "DELETE", url: `/api/v1/sequences/${prefix}?reason=x&force=true`, headers: ADMIN });
  const problems = async (prefix: string) => {
    const { body } = await get(`/validate?issued_twice=true&prefix=${prefix}`);
    return (body as { series: { problems: string[] }[] }).series.flatMap((series) => series.problems);
  };
  const twice = "issued twice without a release in between";

  world.configured("A", { template: "A1{SEQ}", padding: 0 });
  await draw("A", 2);
  await remove("A");
  world.configured("A", { template: "A{SEQ}", padding: 0 });
  await draw("A", 10);
  t.strictSame(await problems("A"), []);
  await draw("A", 15);
  t.strictSame(await problems("A"), [`A11, A12 were ${twice}`], "the same text from another counter is reported");

  world.configured("B", { template: "B{YYYY}-{SEQ:4}" });
  await draw("B", 2);
  await post("/release", { prefix: "B", counter: 1, reason: "cancelled" });
  world.configured("B", { resetRule: "yearly" });
  await post("/reset", { prefix: "B", new_value: 0, reason: "by mistake", force: true });
  await draw("B", 3);
  t.strictSame(
    await problems("B"),
    [`B2026-0002 was ${twice}`],
    "a duplicate is reported after a rule change and a forced reset",
  );

  world.configured("C", { template: "C{YYYY}-{SEQ:4}", start: 1000 });
  await draw("C", 1);
  await remove("C");
  world.configured("C", { template: "C{YYYY}-{SEQ:4}", resetRule: "yearly" });
  await draw("C", 999);
  t.strictSame(await problems("C"), []);
  await draw("C", 1);
  t.strictSame(await problems("C"), [`C2026-1000 was ${twice}`]);
  for (let batches = 0; batches < 5; batches++) await draw("C", 999);
  t.strictSame(
    await problems("C"),
    [`C2026-1000 was ${twice}`],
    "the duplicate is still reported after many more draws",
  );

  // Validation checks only an evenly spaced sample of a deleted series' numbers. Here, that sample omits D2026-0002.
  world.configured("D", { template: "D{YYYY}-{SEQ:4}" });
  await draw("D", 1000);
  await remove("D");
  world.configured("D", { template: "D{YYYY}-{SEQ:4}", resetRule: "yearly", start: 2 });
  await draw("D", 1);
  t.strictSame(
    await problems("D"),
    [`D2026-0002 was ${twice}; there may be others`],
    "the newest number is checked even if it isn't in the sample",
  );

  world.configured("A", { template: "NEW{SEQ}" });
  t.match(await post("/reset", { prefix: "A", new_value: 0, reason: "a new name" }), { status: 200 });
  t.strictSame(
    await problems("A"),
    [`A11, A12 were ${twice}`],
    "the duplicates are still reported after a new series starts",
  );
});

t.test("the CLI indicates when a retried draw returns the number that was already issued", async (t) => {
  const { app } = await startServer(t);
  const server = `--server http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  const first = await folio(`next INV --document-ref invoice-1 ${server}`);
  t.notMatch(JSON.parse(first.stdout), { replayed: true });
  const again = await folio(`next INV --document-ref invoice-1 ${server}`);
  t.same(JSON.parse(again.stdout), { ...JSON.parse(first.stdout), replayed: true });
  t.match(await folio(`next INV --document-ref invoice-1 --plain ${server}`), {
    stdout: "INV000001\n",
    stderr: "not a new number: it was already issued for document invoice-1\n",
  });
  await folio(`batch PO 2 --idempotency-key k ${server}`);
  t.match(await folio(`batch PO 2 --idempotency-key k --plain ${server}`), {
    stderr: /^not a new number: it was already issued for this idempotency key/,
  });
});

t.test("a number's history lists every time it was drawn", async (t) => {
  const { get, post } = await startServer(t);
  await post("/config/INV", { gap_policy: "reuse" });
  await post("/next", { prefix: "INV", document_ref: "order-1" });
  await post("/release", { prefix: "INV", counter: 1, reason: "cancelled" });
  const { body } = await post("/reservations", { prefix: "INV", ttl_seconds: 60 });
  await post(`/reservations/${body["reservation_id"]}/confirm`, { document_ref: "order-2" });
  t.match((await get("/numbers?full_number=INV000001")).body["numbers"], [
    { document_ref: "order-1", state: "released", changes: [{ kind: "released", reason: "cancelled" }] },
    { document_ref: "order-2", state: "confirmed", changes: [{ kind: "confirmed" }] },
  ]);
});

t.test("errors for invalid confirm, release and void requests name the offending field", async (t) => {
  const { post } = await startServer(t);
  await post("/next", { prefix: "INV" });
  const wrong = [
    ["/release", { prefix: "INV", counter: 1 }, 400, "reason"],
    ["/release", { prefix: "INV", reason: "x" }, 400, "full_number"],
    ["/void", { prefix: "INV", counter: 2, full_number: "INV000001", reason: "x" }, 400, "counter"],
    ["/void", { prefix: "INV", full_number: "INV000007", reason: "x" }, 404, "full_number"],
    ["/void", { prefix: "INV", counter: 7, reason: "x" }, 404, "counter"],
    ["/confirm", { prefix: "INV", counter: 1, document_ref: "order-1" }, 400, "document_ref"],
    ["/reservations", { prefix: "INV" }, 400, "ttl_seconds"],
    ["/reservations", { prefix: "INV", ttl_seconds: 60, count: 10_001 }, 400, "count"],
    ["/reservations", { prefix: "INV", ttl_seconds: 60, document_date: "2026-02-30" }, 400, "document_date"],
    ["/reservations/7/confirm", {}, 400, "id"],
    ["/reservations/INV~9-0/confirm", {}, 404, "reservation_id"],
  ] as const;
  for (const [url, payload, status, field] of wrong) {
    t.match(await post(url, payload), { status, body: { errors: [{ field }] } }, `${url} ${JSON.stringify(payload)}`);
  }
});

t.test(
  "confirming, releasing and voiding numbers work the same over gRPC, the client and the CLI as over REST",
  async (t) => {
    const { backend, app } = await startServer(t);
    const { address } = await startGrpcTestServer(t, { backend });
    const client = openClient(t, { addresses: [address], apiKey: "admin-key" });
    const { reservationId, fullNumbers } = await client.reserve("INV", { ttlSeconds: 60, count: 2 });
    t.same(fullNumbers, ["INV000001", "INV000002"]);
    const one = await client.confirm(reservationId, { counter: 2, documentRef: "order-1" });
    t.match(one, { state: "confirmed", fullNumber: "INV000002", counter: 2, count: 1, replayed: false });
    t.match(await client.release(reservationId), { state: "released", fullNumbers: ["INV000001"] });
    t.match(await client.void({ prefix: "INV", fullNumber: "INV000002" }, { reason: "spoilt" }), { state: "void" });
    await t.rejects(client.release({ prefix: "INV", counter: 2 }, { reason: "x" }), { code: "CONFLICT" });
    await t.rejects(client.release({ prefix: "INV", counter: 2 }), { code: "VALIDATION_ERROR", field: "reason" });
    const ticket = await client.reserve("INV", { ttlSeconds: 60, binding: "late" });
    t.match(ticket, { fullNumber: undefined, counter: undefined, binding: "late" });
    t.match(await client.confirm(ticket.reservationId), { fullNumber: "INV000003" });

    t.match(await client.gaps("INV", { state: "void" }), {
      gaps: [{ firstFullNumber: "INV000002", reason: "spoilt" }],
    });
    t.match(await client.validate("INV"), { valid: true, series: [{ firstCounter: 1, lastCounter: 3, void: 1 }] });
    t.match(await client.status("INV"), { released: 1, reserved: 0 });
    t.match(await client.updateConfig("INV", { gapPolicy: "reuse" }), { gapPolicy: "reuse" });

    const server = `--server http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
    const ran = async (line: string) => {
      const { code, stdout, stderr } = await folio(`${line} ${server}`);
      t.equal(code, 0, stderr);
      return JSON.parse(stdout) as Record<string, unknown>;
    };
    const reserved = await ran("reserve INV --ttl 60");
    t.match(reserved, { full_number: "INV000004" });
    t.match(await ran(`confirm ${reserved["reservation_id"]}`), { state: "confirmed" });
    t.match(await ran("void INV INV000004 --reason spoilt"), { state: "void", full_number: "INV000004" });
    t.match(await ran("gaps INV --state void"), { gaps: [{ first_counter: 2 }, { first_counter: 4 }] });
    t.match(await ran("validate"), { valid: true });
    t.match(await ran("config set INV --gap-policy keep --api-key admin-key"), { gap_policy: "keep" });
    await ran("next INV");
    t.match(await ran("release INV --counter 5 --reason cancelled"), { state: "released", full_number: "INV000005" });
  },
);

t.test("with the Brazil profile, the list of unused numbers shows the deadline for declaring them", async (t) => {
  const { get, post } = await startServer(t);
  await post("/config/NFE", { profile: "brazil", format_template: "1/{SEQ}" });
  await post("/batch", { prefix: "NFE", count: 3 });
  await post("/release", { prefix: "NFE", counter: 2, reason: "the order was cancelled" });
  await post("/void", { prefix: "NFE", counter: 3, reason: "the invoice was cancelled" });
  t.match((await get("/gaps/NFE")).body["gaps"], [
    { state: "released", first_full_number: "1/2", declare_by: "2026-12-10" },
    { state: "void", declare_by: "" },
  ]);
});

t.test(
  "after a daily restart, a counter value means today's number, unless message_id names an earlier day's draw",
  async (t) => {
    const { world, post } = await startServer(t);
    await post("/config/D", { format_template: "D{YYYY}{MM}{DD}-{SEQ}", reset_rule: "daily", gap_policy: "reuse" });
    world.time = Date.UTC(2026, 11, 31, 23, 59, 55);
    const next = async () => (await post("/next", { prefix: "D" })).body;
    const settle = (action: string, { counter, message_id }: Record<string, unknown>) =>
      post(`/${action}`, { prefix: "D", counter, message_id, ...(action !== "confirm" && { reason: "cancelled" }) });
    const [first, second] = [await next(), await next()];
    world.entry([draw("D"), draw("D")]);
    const fourth = { counter: 4, message_id: `${world.index}-1` };
    world.time += 10_000;
    t.match(await settle("confirm", { counter: 1 }), {
      status: 404,
      body: { detail: /if you mean D20261231-1, send/ },
    });
    t.match(await settle("confirm", first), { status: 200, body: { full_number: "D20261231-1" } });

    for (let counter = 1; counter <= 4; counter++) await next();
    for (const replayed of [false, true])
      t.match(await settle("release", second), { status: 200, body: { full_number: "D20261231-2", replayed } });
    t.match(await settle("void", fourth), { status: 200, body: { full_number: "D20261231-4" } });
    t.match(await next(), { full_number: "D20270101-5" }, "none of today's numbers was freed");

    const reused = await post("/next", { prefix: "D", document_date: "2026-12-31" });
    t.match(reused.body, { full_number: "D20261231-2" });
    for (const other of [second, { ...first, counter: 3 }, { counter: 1, message_id: "9999999999999999-0" }])
      t.match(await settle("release", other), { status: 409 }, "a number of another draw is left alone");
    t.match(await settle("confirm", { counter: 1 }), { status: 200, body: { full_number: "D20270101-1" } });
  },
);
