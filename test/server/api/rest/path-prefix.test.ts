import t from "tap";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const POSTS: readonly (readonly [string, object])[] = [
  ["/api/v1/batch/SG", { count: 2 }],
  ["/api/v1/reset/SG", { new_value: 7, reason: "x" }],
  ["/api/v1/config/SG", { step: 2 }],
];

t.test("a request may repeat the prefix from its path in the body, or in the query string of a draw", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  for (const [url, fields] of POSTS) {
    const payload = { prefix: "SG", ...fields };
    const { status, text } = await call(app, { method: "POST", url, headers: ADMIN, payload });
    t.equal(status, 200, `${url}: ${text}`);
  }
  t.match(await call(app, { url: "/api/v1/next/SG?prefix=SG" }), { status: 200, body: { prefix: "SG" } });
});

t.test("conflicting prefixes in one request are rejected, and neither sequence changes", async (t) => {
  const { app, backend } = await startTestServer(t);
  const wrong = (answer: { readonly status: number; readonly body: unknown }, what: string) =>
    t.match(
      answer,
      {
        status: 400,
        body: { errors: [{ field: "prefix", expected: "omitted or match the prefix in the path (SG)" }] },
      },
      what,
    );
  for (const [url, fields] of POSTS) {
    wrong(await call(app, { method: "POST", url, headers: ADMIN, payload: { prefix: "SGX", ...fields } }), url);
    const payload = { prefix: "", ...fields };
    const empty = await call(app, { method: "POST", url, headers: ADMIN, payload });
    t.match(empty, { status: 400, body: { errors: [{ field: "prefix" }] } }, url);
  }
  wrong(await call(app, { url: "/api/v1/next/SG?prefix=sg" }), "next");
  t.same(backend.commands, []);
});
