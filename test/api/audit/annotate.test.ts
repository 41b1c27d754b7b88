import t from "tap";
import { FolioClient } from "../../../src/client/folio-client.js";
import { draw, NOBODY, World } from "../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { call, startTestServer } from "../harness/rest.js";

t.test("an explanation appears in the audit records of both its sequence and its document", async (t) => {
  const backend = await domainBackend(t);
  const { app } = await startTestServer(t, { backend });
  await call(app, { url: "/api/v1/next/INV?document_ref=invoice-1" });
  const explain = (prefix: string, payload: object) =>
    call(app, { method: "POST", url: `/api/v1/audit/${prefix}`, payload });
  const told = await explain("INV", { reason: "printed twice", document_ref: "invoice-1", generated_by: "maria" });
  t.match(told, { status: 200, body: { message_id: /^\d+-\d+$/ } });
  const { body } = await call(app, { url: "/api/v1/audit/INV?document_ref=invoice-1" });
  t.match(body["records"], [
    { kind: "drawn", document_ref: "invoice-1" },
    { kind: "explained", reason: "printed twice", generated_by: "maria", message_id: told.body["message_id"] },
  ]);
  t.match(await explain("INV", {}), { status: 400, body: { errors: [{ field: "reason" }] } });
  t.match(await explain("NONE", { reason: "x" }), { status: 404 });

  const { address } = await startGrpcTestServer(t, { backend });
  const client = new FolioClient({ addresses: [address], apiKey: "admin-key" });
  t.teardown(() => client.close());
  const { messageId } = await client.explain("INV", { reason: "the year was audited" });
  t.match(await client.audit({ prefix: "INV", newestFirst: true }), {
    records: [{ kind: "explained", messageId, documentRef: "", details: { reason: "the year was audited" } }, {}, {}],
  });
});

t.test("adding an explanation is rejected until all cluster members support the feature", (t) => {
  const world = new World();
  world.drawn(draw("INV"));
  const command = { kind: "explain", provenance: NOBODY, prefix: "INV", reason: "x", documentRef: "" } as const;
  world.level = 4;
  t.match(world.apply(command), { kind: "refused", code: "NOT_EXECUTED" });
  world.level = 5;
  t.match(world.apply(command), { kind: "explained" });
  t.end();
});
