import t, { type Test } from "tap";
import type { Delete } from "../../../../src/sequence/commands/delete.js";
import { configure, draw, fullNumbers, NOBODY, NumberingWorld, voided } from "../../../sequence/world.js";
import { openClient } from "../../../support/client.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

function deletion(prefix: string, more: Partial<Delete> = {}): Delete {
  return { kind: "delete", provenance: NOBODY, prefix, reason: "a typing error", force: false, ...more };
}

async function startServer(t: Test) {
  const backend = await domainBackend(t);
  const { app } = await startTestServer(t, { backend });
  const get = async (url: string) => await call(app, { url: `/api/v1${url}` });
  const remove = async (url: string) => await call(app, { method: "DELETE", url: `/api/v1${url}`, headers: ADMIN });
  return { backend, app, get, remove };
}

t.test("a sequence created by mistake is deleted, and its records stay readable", async (t) => {
  const { get, remove } = await startServer(t);
  await get("/next/INVV?document_ref=order-1");
  const careful = await remove("/sequences/INVV?reason=slip");
  t.equal(careful.status, 409, "a sequence that has issued a number isn't deleted without force");
  t.equal(careful.body.errors?.[0]?.field, "force");
  const { status, body } = await remove("/sequences/INVV?reason=slip&force=true&expected_version=1&client_id=erp");
  t.equal(status, 200);
  t.match(body, { version: 1, issued: 1, message: /^INVV was deleted/ });

  const gone = await get("/status/INVV");
  t.match(gone, { status: 404, body: { detail: "the sequence INVV was deleted" } });
  t.same((await get("/sequences")).body["sequences"], []);
  t.equal((await remove("/sequences/INVV?reason=slip")).status, 404);
  const repeated = await get("/next/INVV?document_ref=order-1");
  t.match(repeated, { headers: { "idempotency-replayed": "true" }, body: { full_number: "INVV000001" } });
  t.match((await get("/audit/INVV")).body["records"], [
    { kind: "drawn", first_full_number: "INVV000001" },
    { kind: "deleted", reason: "slip", force: true, version: 1, issued: 1, client_id: "erp" },
  ]);
});

t.test("gRPC, the client and the command line delete sequences the same way as REST", async (t) => {
  const { backend, app } = await startServer(t);
  const { address } = await startGrpcTestServer(t, { backend });
  const client = openClient(t, { addresses: [address], apiKey: "admin-key" });
  await client.updateConfig("A", {});
  await t.rejects(client.deleteSequence("A", { reason: "" }), { code: "VALIDATION_ERROR", field: "reason" });
  const stale = client.deleteSequence("A", { reason: "slip", expectedVersion: 2 });
  await t.rejects(stale, { code: "PRECONDITION_FAILED", field: "expected_version" });
  t.match(await client.deleteSequence("A", { reason: "slip" }), { version: 1, issued: 0 });
  t.equal(await client.getConfig("A"), undefined);

  t.match(await client.updateConfig("A", {}), { version: 2 });
  const server = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  const { code, stdout, stderr } = await folio(`config delete A --reason slip --api-key admin-key --server ${server}`);
  t.equal(code, 0, stderr);
  t.match(JSON.parse(stdout), { version: 2, issued: 0 });
});

t.test(
  "a sequence that is deleted and re-created restarts its numbering, with its version and epoch incremented",
  async (t) => {
    const world = new NumberingWorld();
    const yearly = { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly", start: 500 } as const;
    world.configured("INV", yearly);
    const first = world.drawn(draw("INV", { documentRef: "order-1" }));
    world.reset("INV", 700);
    world.drawn(draw("INV"));
    t.match(world.apply(deletion("INV", { force: true })), { kind: "deleted", version: 1, issued: 2 });
    await world.restart();
    t.match(world.drawn(draw("INV", { documentRef: "order-1" })), { messageId: first.messageId, replayed: true });

    // The new sequence isn't bound to the deleted one's template.
    const again = world.apply(configure("INV", { ...yearly, template: "{PREFIX}{YYYY}{SEQ:4}", start: 1 }));
    t.match(again, { kind: "configured", created: true, definition: { version: 2 } });
    const later = world.drawn(draw("INV"));
    t.same(fullNumbers(later), ["INV20260001"]);
    t.equal(later.epoch, 1);
    await world.restart();
    t.match(world.drawn(draw("INV")), { epoch: 1, ranges: [{ first: 2 }], definition: { version: 2 } });
    t.same(world.refused(configure("INV", {}, { expectedVersion: 1 })).code, "PRECONDITION_FAILED");

    world.apply(deletion("INV", { force: true }));
    t.match(
      world.drawn(draw("INV")),
      { created: true, definition: { version: 3, template: "" } },
      "a draw that re-creates the sequence also increments the version",
    );
    world.apply(deletion("INV", { force: true }));
    t.match(world.drawn(draw("INV")), { created: true, epoch: 1, ranges: [{ first: 1 }], definition: { version: 4 } });
  },
);

t.test(
  "after a sequence is deleted, drawing again for the same document returns its original number unless it was voided",
  async (t) => {
    const world = new NumberingWorld();
    for (const documentRef of ["kept", "voided"]) world.number("D", { documentRef });
    world.apply(voided("D", 2));
    world.apply(deletion("D", { force: true }));
    await world.restart();
    t.match(world.drawn(draw("D", { documentRef: "kept" })), { replayed: true, ranges: [{ first: 1 }] });
    t.match(world.drawn(draw("D", { documentRef: "voided" })), { replayed: false, created: true });
  },
);
