import t, { type Test } from "tap";
import { openClient } from "../../../support/client.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { call, startTestServer } from "../harness/rest.js";

const ADMIN = { "x-api-key": "admin-key" };

async function startServer(t: Test) {
  const backend = await domainBackend(t);
  const { app } = await startTestServer(t, { backend });
  const define = async (prefix: string, payload: object) =>
    await call(app, { method: "POST", url: `/api/v1/config/${prefix}`, headers: ADMIN, payload });
  const draw = async (prefix: string) => (await call(app, { url: `/api/v1/next/${prefix}` })).body["full_number"];
  return { backend, define, draw };
}

t.test(
  "a definition that could produce the same numbers as another sequence is rejected unless the overlap is allowed",
  async (t) => {
    const { define, draw } = await startServer(t);
    t.equal((await define("C1", { format_template: "1{SEQ:8}" })).status, 200);
    t.equal(await draw("C1"), "100000001");
    const second = await define("C10", { format_template: "10{SEQ:7}" });
    t.match(second, {
      status: 409,
      body: {
        code: "CONFLICT",
        detail: /C10 and C1 could both produce numbers such as 10\d{7}:/,
        errors: [{ field: "format_template" }],
      },
    });
    t.equal((await define("C10", { format_template: "10{SEQ:7}", allow_overlap: true })).status, 200);
    t.equal(await draw("C10"), "100000001");
    t.equal((await define("C10", { description: "what looks as before is not asked again" })).status, 200);
  },
);

t.test(
  "the check for overlapping formats ignores counters that exceed their padded width, and never blocks a draw",
  async (t) => {
    const { define, draw } = await startServer(t);
    t.equal((await define("INV", {})).status, 200);
    t.equal((await define("INV2", {})).status, 200, "INV and INV2 only overlap once INV's counter exceeds its width");
    t.equal((await define("A", { format_template: "A{SEQ}" })).status, 200);
    t.match(
      await define("A1", { format_template: "A1{SEQ}" }),
      { status: 409 },
      "A's eleventh number would equal A1's first",
    );
    t.equal((await define("X", { format_template: "SG{SEQ:6}" })).status, 200);
    t.equal(await draw("SG"), "SG000001");
  },
);

t.test("an overlap error says whether it concerns an earlier format of the other sequence", async (t) => {
  const { define, draw } = await startServer(t);
  const detail = async (prefix: string, payload: object) => (await define(prefix, payload)).body["detail"];
  const earlier = /^B and an earlier format of A could both produce numbers such as RE-\d{4}:/;
  await define("A", { format_template: "RE-{SEQ:4}" });
  await draw("A");
  t.equal((await define("A", { format_template: "X-{SEQ:4}" })).status, 200);
  t.match(await detail("B", { format_template: "RE-{SEQ:4}" }), earlier);
  t.match(await detail("B", { format_template: "X-{SEQ:4}" }), /^B and A could both/);

  await define("acme:A", { format_template: "T-{SEQ:4}" });
  await draw("acme:A");
  const perTenant = { format_template: "T-{SEQ:4}", per_tenant: true, tenant_required: false };
  t.match(await detail("B", perTenant), /^B and acme:A could both/);
  t.equal((await define("acme:A", { format_template: "Y-{SEQ:4}" })).status, 200);
  t.match(await detail("B", perTenant), /^B and an earlier format of acme:A could both/);
});

t.test(
  "an overlap error doesn't call the current format an earlier one when its counter has outgrown its padding",
  async (t) => {
    const { define, draw } = await startServer(t);
    await define("A", { format_template: "X-{SEQ:2}" });
    t.equal((await define("A", { format_template: "X-0{SEQ:2}" })).status, 200);
    for (let count = 0; count < 100; count++) await draw("A");
    t.match((await define("B", { format_template: "X-{SEQ:4}" })).body["detail"], /^B and A could both/);
  },
);

t.test("definitions created over gRPC are checked for overlaps", async (t) => {
  const { backend, define } = await startServer(t);
  const { address } = await startGrpcTestServer(t, { backend });
  const client = openClient(t, { addresses: [address], apiKey: "admin-key" });
  await define("C1", { format_template: "1{SEQ:8}" });
  const change = { template: "10{SEQ:7}" };
  await t.rejects(client.updateConfig("C10", change), { code: "CONFLICT", field: "config.format" });
  t.match(await client.updateConfig("C10", change, { allowOverlap: true }), { version: 1 });
});
