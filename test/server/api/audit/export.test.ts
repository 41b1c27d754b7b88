import { createPublicKey, verify } from "node:crypto";
import t from "tap";
import type { ExportOptions } from "../../../../src/client/index.js";
import type { ExportRecordsResponse } from "../../../../src/generated/sequentialid/sequential_id.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { configure, draw, NOBODY, NumberingWorld } from "../../../sequence/world.js";
import { openClient } from "../../../support/client.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { startTestServer } from "../harness/rest.js";

t.test("an export contains only the requested sequence's records, in both NDJSON and table formats", async (t) => {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const get = (url: string) => app.inject({ method: "GET", url: `/api/v1${url}` });
  // Records are only numbered and chained from level 3. An earlier one is exported as record 0.
  world.level = 2;
  world.apply(draw("INV"));
  world.level = NEWEST_LEVEL;
  const provenance = { ...NOBODY, clientId: "=1+1", generatedBy: 'Ann "Lee", B' };
  world.entry([{ ...draw("INV", { documentRef: "-5" }), provenance }, draw("PO"), configure("INV", { padding: 7 })]);

  const exported = await get("/export/INV");
  t.match(exported.headers, {
    "content-type": "application/x-ndjson",
    "content-disposition": 'attachment; filename="INV.ndjson"',
  });
  const records = exported.body
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  t.match(records, [
    { record: 0, kind: "drawn", first_full_number: "INV000001" },
    { record: 1, kind: "drawn", client_id: "=1+1" },
    { record: 2, kind: "configured", previous: "", link: /^[0-9a-f]{64}$/ },
  ]);
  t.equal(records.length, 3);

  const table = await get("/export/INV?format=csv");
  t.equal(table.headers["content-type"], "text/csv; charset=utf-8");
  const rows = table.body.split("\r\n");
  t.match(rows[0], /^\ufeffrecord,time,kind,first_full_number,/);
  t.match(rows[2], /^1,2026-11-20T08:30:00.000Z,drawn,INV000002,INV000002,1,'-5,,anonymous,'=1\+1,"Ann ""Lee"", B",/);
  t.equal(rows.length, 5);

  const none = await get("/export/INV?to=2020-01-01T00:00:00Z");
  t.same([none.statusCode, none.body], [200, ""]);
  const times = async (query: string) =>
    (await get(`/export/INV?${query}`)).body.split("\n").flatMap((line) => (line === "" ? [] : JSON.parse(line).time));
  const [day] = await times("period=2026-11-20");
  t.equal(day, "2026-11-20T08:30:00.000Z");
  t.same(await times("period=2026-11-19"), []);
  world.apply(configure("INV", { timeZone: "Etc/GMT-14", zoneTransitions: [{ from: 0, offsetSeconds: 50_400 }] }));
  world.time = Date.UTC(2026, 10, 30, 10);
  world.apply(draw("INV"));
  t.same(
    await times("period=2026-12-01"),
    ["2026-11-30T10:00:00.000Z"],
    "the period filter uses the sequence's time zone",
  );
  t.match((await get("/export/INV?period=2026-13")).json(), { errors: [{ field: "period" }] });
  t.match((await get("/export/INV?period=2026&to=2026-11-20T00:00:00Z")).json(), { errors: [{ field: "period" }] });
  t.match((await get("/export/NONE")).json(), { code: "NOT_FOUND" });
  t.match((await get("/export/INV?format=pdf")).json(), {
    code: "VALIDATION_ERROR",
    errors: [{ field: "format", expected: "one of ndjson, csv" }],
  });
  t.match((await get("/export/INV?from=yesterday")).json(), { errors: [{ field: "from" }] });
});

t.test("the gRPC client exports the same records and resumes an interrupted stream", async (t) => {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  const { address, client: raw } = await startGrpcTestServer(t, { backend });
  const client = openClient(t, { addresses: [address] });
  for (let count = 0; count < 150; count++) world.apply(draw("INV", { documentRef: `order-${count}` }));
  const lines = async (options?: ExportOptions) => {
    const all: string[] = [];
    for await (const record of client.exportRecords("INV", options)) all.push(record);
    return all;
  };
  const exported = (await app.inject({ method: "GET", url: "/api/v1/export/INV" })).body;
  t.equal(`${(await lines()).join("\n")}\n`, exported);
  const streamed = async (after: string) => {
    const request = { prefix: "INV", fromTime: "", toTime: "", period: "", after };
    return (await raw.exportRecords(request).toArray()) as ExportRecordsResponse[];
  };
  const pages = await streamed("");
  t.ok(pages.length > 1);
  world.apply(draw("INV"));
  t.same(
    await streamed(pages[0]?.next ?? ""),
    pages.slice(1),
    "the resumed stream ends where the first one would have ended",
  );
  t.equal((await lines({ period: "2026-11" })).length, 151);
  t.same(await lines({ toTime: "2020-01-01T00:00:00Z" }), []);
  await t.rejects(lines({ period: "2026", toTime: "2026-11-20T00:00:00Z" }), {
    code: "VALIDATION_ERROR",
    field: "period",
  });
  await t.rejects(lines({ toTime: "2026-02-30T00:00:00Z" }), { code: "VALIDATION_ERROR", field: "to_time" });
  await t.rejects(streamed("5"), /after must be the `next` value of a previous response/);
});

t.test("checkpoints are signed and paginated", async (t) => {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  const get = async (url: string) => (await app.inject({ method: "GET", url: `/api/v1${url}` })).json();
  t.same(await get("/checkpoints"), { checkpoints: [], journal: null, next: null });
  world.entry([draw("A"), draw("B"), draw("A"), draw("C")]);
  const page = await get("/checkpoints?limit=2");
  t.match(page, {
    checkpoints: [
      { prefix: "A", record: 2 },
      { prefix: "B", record: 1 },
    ],
    next: "B",
    journal: { prefix: "", record: 1 },
  });
  t.match(await get("/checkpoints?after=B"), { checkpoints: [{ prefix: "C" }], next: null, journal: null });
  t.match(await get("/checkpoints?prefix=NONE"), { code: "NOT_FOUND" });
  const { public_key, signature, ...signed } = page.checkpoints[0];
  const key = createPublicKey({ key: Buffer.from(public_key, "base64"), format: "der", type: "spki" });
  t.ok(verify(null, Buffer.from(JSON.stringify(signed)), key, Buffer.from(signature, "base64")));

  const { address } = await startGrpcTestServer(t, { backend });
  const client = openClient(t, { addresses: [address] });
  const { checkpoints, journal, next } = await client.checkpoints({ limit: 2 });
  t.match([checkpoints, journal, next], [[{ prefix: "A", record: 2, link: signed.link }, { prefix: "B" }], {}, "B"]);
  t.match(await client.checkpoints({ prefix: "C" }), { journal: undefined, next: undefined, checkpoints: [{}] });
  await t.rejects(client.checkpoints({ prefix: "NONE" }), { code: "NOT_FOUND" });
});
