import t from "tap";
import { call, startTestServer } from "../harness/rest.js";

t.test("a valid X-Request-ID is echoed back and recorded in the journal", async (t) => {
  const { app, backend } = await startTestServer(t);
  for (const id of ["a", "0b5ff0a1-6c3f-4f7e-9b0e-2f1c7d2f9f10", "x".repeat(128), "a/b:c~!"]) {
    const { headers } = await call(app, { url: "/api/v1/next/SG", headers: { "x-request-id": id } });
    t.equal(headers["x-request-id"], id);
    t.equal(backend.commands.at(-1)?.provenance.requestId, id);
  }
});

t.test("a request without X-Request-ID gets a generated id, which is recorded in the journal", async (t) => {
  const { app, backend } = await startTestServer(t);
  const ids = new Set<unknown>();
  for (let count = 0; count < 50; count++) {
    const { headers } = await call(app, { url: "/api/v1/next/SG" });
    ids.add(headers["x-request-id"]);
    t.equal(backend.commands.at(-1)?.provenance.requestId, headers["x-request-id"]);
  }
  t.equal(ids.size, 50);
});

t.test("an invalid X-Request-ID is rejected before the request runs", async (t) => {
  const { app, backend } = await startTestServer(t);
  for (const id of ["", "a b", "x".repeat(129), "a\tb", "é"]) {
    const { status, body, headers } = await call(app, { url: "/api/v1/next/SG", headers: { "x-request-id": id } });
    t.equal(status, 400);
    t.equal(body.errors?.[0]?.field, "X-Request-ID");
    t.match(headers["x-request-id"], /^[0-9a-f]{12}-[0-9a-z]+$/);
    t.equal(body["request_id"], headers["x-request-id"]);
  }
  t.same(backend.commands, []);
});

t.test("errors and unknown routes return a request id", async (t) => {
  const { app } = await startTestServer(t);
  const { headers } = await call(app, { url: "/nothing", headers: { "x-request-id": "mine" } });
  t.equal(headers["x-request-id"], "mine");
});
