import t from "tap";
import { FolioClient } from "../../../../src/client/fetch.js";
import { FolioRestClient } from "../../../../src/client/rest/client.js";
import { inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { call, startTestServer } from "../harness/rest.js";

function reservation(fields: object = {}) {
  const payload = { prefix: "INV", ttl_seconds: 600, ...fields };
  return { method: "POST", url: "/api/v1/reservations", headers: { "idempotency-key": "cart-17" }, payload } as const;
}

t.test("a retry gets its reservation with the original expiry, even if it asks for more time", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const folio = new FolioClient({ addresses: [cluster.rest(1)] });
  // Concurrent calls share log entries, in which each retry must find its own record.
  const reserveAll = (ttlSeconds: number) =>
    Promise.all(
      (["early", "late", "early", "early", "late"] as const).map((binding, index) =>
        folio.reserve("INV", { ttlSeconds: ttlSeconds + index, binding, idempotencyKey: `cart-${index}` }),
      ),
    );
  await folio.next("INV");
  const expected = (await reserveAll(600)).map((first) => ({ ...first, replayed: true }));
  t.strictSame(await reserveAll(9000), expected);
  t.match(await folio.status("INV"), { reserved: 3 });
});

t.test("over REST, a reservation's key is a header, and is free again once the reservation expires", async (t) => {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  t.match(await call(app, reservation()), { status: 201, body: { counter: 1 } });
  t.match(await call(app, reservation()), { body: { counter: 1 }, headers: { "idempotency-replayed": "true" } });
  t.match((await call(app, reservation({ count: 2 }))).body, { status: 422, errors: [{ field: "idempotency-key" }] });
  t.match((await call(app, reservation({ idempotency_key: "a" }))).body, { detail: /header Idempotency-Key/ });
  world.time += 600_000;
  t.match((await call(app, reservation())).body, { counter: 2 });
});

t.test("the client doesn't retry a reservation with a key by itself", async (t) => {
  const fetch = t.captureFn(() => Promise.reject(new Error("connection reset")));
  const folio = new FolioClient({ addresses: ["127.0.0.1:1", "127.0.0.1:2"], fetch });
  await t.rejects(folio.reserve("INV", { ttlSeconds: 60, idempotencyKey: "cart-17" }), { code: "OUTCOME_UNKNOWN" });
  t.equal(fetch.calls.length, 1);
});

t.test("a REST caller that passes a key with every call can still use the routes that reject one", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const client = new FolioRestClient({ servers: [cluster.rest(1)] });
  const post = (path: string, body: Record<string, unknown>) =>
    client.call({ method: "POST", path, body, repeatability: "once", idempotencyKey: "cart-17" });
  const reserve = () => post("/reservations", { prefix: "INV", ttl_seconds: 600 });
  const { reservation_id: id } = (await reserve()) as { readonly reservation_id: string };
  t.match(await reserve(), { reservation_id: id, replayed: true });
  t.match(await post(`/reservations/${id}/confirm`, {}), { state: "confirmed" });
});
