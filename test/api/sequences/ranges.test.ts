import { Metadata } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { UpdateConfigRequest, type UpdateConfigResponse } from "../../../src/generated/sequentialid/sequential_id.js";
import { parseSequences } from "../../../src/node/bootstrap/sequences-file.js";
import { World } from "../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { responseOf, startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const FIRST = { start: 101, maximum: 102, valid_from: "", valid_until: "" };
const SECOND = { start: 501, maximum: 600, valid_from: "2020-01-01", valid_until: "2099-12-31" };

async function serve(t: Test) {
  const world = new World();
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  const send = async (path: string, payload?: object) => {
    const method = payload === undefined ? "GET" : "POST";
    return (await call(app, { method, url: `/api/v1${path}`, headers: ADMIN, ...(payload && { payload }) })).body;
  };
  return { world, backend, send };
}

t.test("ranges are set, planned and audited over REST under their public names", async (t) => {
  const { send } = await serve(t);
  const ranges = [FIRST, SECOND];
  t.match(await send("/config/FE", { ranges: [{ start: 101, maximum: 102 }, SECOND] }), {
    start: 101,
    maximum: 600,
    ranges,
  });
  t.match(await send("/config/FE", { start: 101, maximum: 600, valid_from: "", valid_until: "" }), {
    version: 1,
    ranges,
  });
  t.match(await send("/config/FE", { maximum: 700 }), { errors: [{ field: "maximum" }], detail: /change ranges/ });
  t.match(await send("/config/FE", { ranges: [{ start: 1 }] }), { errors: [{ field: "ranges.0.maximum" }] });
  t.match(await send("/sequences/plan", { sequences: [{ prefix: "FE", ranges }] }), { sequences: [{ changes: [] }] });
  t.match(await send("/batch", { prefix: "FE", count: 2 }), { last_counter: 102 });
  t.match(await send("/next", { prefix: "FE" }), { counter: 501 });
  const between = { first_counter: 103, last_counter: 500 };
  t.match(await send("/audit/FE"), {
    records: [{ change: { ranges } }, {}, { skipped: between, not_granted: [between] }],
  });
  t.match(await send("/gaps/FE"), { gaps: [] });
  t.match(await send("/status/FE"), { remaining: 99 });
  await send("/batch", { prefix: "FE", count: 95 });
  t.match(await send("/warnings"), { warnings: [{ remaining: 4, remedy: /folio config add-range FE FIRST LAST/ }] });
});

t.test("a used-up range gets a warning while the next one isn't valid yet", async (t) => {
  const { send } = await serve(t);
  const later = { start: 501, maximum: 600, valid_from: "2099-01-01" };
  await send("/config/FE", { ranges: [{ start: 101, maximum: 101 }, later] });
  await send("/next", { prefix: "FE" });
  t.match(await send("/next", { prefix: "FE" }), { code: "CONFLICT" });
  t.match(await send("/warnings"), { warnings: [{ remaining: 0, problem: /only valid from 2099-01-01, so draws/ }] });
  await send("/config/FE", { ranges: [{ start: 201, maximum: 300 }, later] });
  t.match(await send("/next", { prefix: "FE" }), { counter: 201 }, "the remedy works");
});

t.test("a definition with 1 000 ranges fits into one request", async (t) => {
  const { send } = await serve(t);
  const ranges = Array.from({ length: 1000 }, (_, index) => ({
    ...SECOND,
    start: 9e15 + index,
    maximum: 9e15 + index,
  }));
  t.match(await send("/config/FE", { ranges }), { maximum: 9e15 + 999 });
});

t.test("over gRPC, an absent list keeps the ranges and an empty one removes them", async (t) => {
  const { backend } = await serve(t);
  const { client } = await startGrpcTestServer(t, { backend });
  const metadata = new Metadata();
  metadata.set("x-api-key", "admin-key");
  const update = async (config: object) => {
    const request = UpdateConfigRequest.fromPartial({ config: { prefix: "FE", ...config } });
    return (await responseOf<UpdateConfigResponse>((done) => client.updateConfig(request, metadata, done))).config;
  };
  const ranges = { items: [{ start: 0n, maximum: 9n, validFrom: "", validUntil: "2099-12-31" }] };
  t.same((await update({ ranges }))?.ranges, ranges);
  t.same((await update({ initialValue: 0n, maxValue: 9n, description: "Invoices" }))?.ranges, ranges);
  t.equal((await update({ ranges: { items: [] } }))?.ranges, undefined);
});

t.test("before level 12, a caller can send back an empty list", async (t) => {
  const { world, send } = await serve(t);
  world.level = 11;
  t.match(await send("/config/FE", { ranges: [] }), { version: 1 });
});

t.test("a sequences file lists ranges, and an error in one names the list's line", async (t) => {
  const file = (range: string) => `sequences:\n  FE:\n    padding_length: 3\n    ranges:\n      - ${range}\n`;
  const [sequence] = parseSequences(file("{ start: 501, maximum: 600, valid_until: 2027-06-30 }")).sequences;
  t.same(sequence?.change.ranges, [{ start: 501, maximum: 600, validFrom: "", validUntil: "2027-06-30" }]);
  t.throws(() => parseSequences(file("{ start: 501, maximum: many }")), /^line 4: FE: ranges.0.maximum/);
});
