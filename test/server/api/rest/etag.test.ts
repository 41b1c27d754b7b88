import t from "tap";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const URL = "/api/v1/config/INV";

t.test("If-None-Match: * creates a definition only if none exists", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const make = (payload: object, condition: Record<string, string>) =>
    call(app, { method: "POST", url: URL, payload, headers: { ...ADMIN, ...condition } });
  const made = await make({ description: "first" }, { "if-none-match": "*" });
  t.equal(made.status, 200);
  t.equal(made.headers["etag"], '"1"');
  const late = await make({ description: "second" }, { "if-none-match": "*" });
  t.equal(late.status, 412);
  t.match(late.body, { code: "PRECONDITION_FAILED", errors: [{ field: "If-None-Match" }] });
  t.match((await call(app, { url: URL })).body, { version: 1, description: "first" });
});

t.test("an auto-created sequence counts as an existing definition", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  await call(app, { url: "/api/v1/next/INV" });
  const headers = { ...ADMIN, "if-none-match": "*" };
  t.equal((await call(app, { method: "POST", url: URL, headers, payload: { step: 5 } })).status, 412);
});

t.test("invalid precondition headers are rejected with an error that names the header", async (t) => {
  const { app, backend } = await startTestServer(t);
  const wrong: readonly (readonly [Record<string, string>, string])[] = [
    [{ "if-none-match": '"3"' }, "If-None-Match"],
    [{ "if-none-match": "" }, "If-None-Match"],
    [{ "if-none-match": "*", "if-match": '"3"' }, "If-None-Match"],
    [{ "if-match": '"2" "3"' }, "If-Match"],
    [{ "if-match": "2, 3" }, "If-Match"],
    [{ "if-match": '*, "3"' }, "If-Match"],
    [{ "if-match": " , " }, "If-Match"],
    [{ "if-match": "" }, "If-Match"],
    [{ "if-match": '"3' }, "If-Match"],
  ];
  for (const [condition, field] of wrong) {
    const headers = { ...ADMIN, ...condition };
    const { status, body } = await call(app, { method: "POST", url: URL, headers, payload: { step: 2 } });
    t.equal(status, 400, JSON.stringify(condition));
    t.equal(body.errors?.[0]?.field, field, JSON.stringify(condition));
  }
  t.same(backend.commands, []);
});

t.test("a version mismatch names the conditional header that failed", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const headers = { ...ADMIN, "if-match": '"7"' };
  const { status, body } = await call(app, { method: "POST", url: URL, headers, payload: { step: 2 } });
  t.equal(status, 412);
  t.match(body, { errors: [{ field: "If-Match" }] });
});

t.test("a conditional GET for the current version returns no body", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  await call(app, { method: "POST", url: URL, headers: ADMIN, payload: {} });
  const get = (tag: string) => call(app, { url: URL, headers: { "if-none-match": tag } });
  for (const tag of ['"1"', 'W/"1"', '"7", "1"', "*"]) {
    const { status, text, headers } = await get(tag);
    t.equal(status, 304, tag);
    t.equal(text, "");
    t.equal(headers["etag"], '"1"');
  }
  for (const tag of ['"2"', "1", '"10"', ""]) t.equal((await get(tag)).status, 200, tag);
});

t.test("a GET with an outdated If-Match version returns 412", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  await call(app, { method: "POST", url: URL, headers: ADMIN, payload: {} });
  const get = (headers: Record<string, string>) => call(app, { url: URL, headers });
  for (const wanted of ['"1"', '"7", "1"', "1", "*"]) t.equal((await get({ "if-match": wanted })).status, 200, wanted);
  for (const wanted of ['"2"', 'W/"1"', '"2", "3"']) {
    const { status, body } = await get({ "if-match": wanted, "if-none-match": '"1"' });
    t.equal(status, 412, wanted);
    t.match(body, { code: "PRECONDITION_FAILED", errors: [{ field: "If-Match" }] }, wanted);
  }
  t.equal((await get({ "if-match": "version 1" })).status, 400);
  t.equal((await get({ "if-match": '"1"', "if-none-match": '"1"' })).status, 304);
});

t.test("If-Match accepts a list that includes the current version, or * (RFC 9110 §13.1.1)", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const change = (ifMatch: string) =>
    call(app, { method: "POST", url: URL, headers: { ...ADMIN, "if-match": ifMatch }, payload: { step: 1 } });
  const failed = async (ifMatch: string) => {
    const { status, body } = await change(ifMatch);
    t.equal(status, 412, ifMatch);
    t.match(body, { code: "PRECONDITION_FAILED", errors: [{ field: "If-Match" }] }, ifMatch);
  };
  for (const none of ["*", '"1", "2"', '"1"', '"0"', '"0", "1"']) await failed(none);
  t.equal((await call(app, { url: URL })).status, 404, "the sequence wasn't created");
  await call(app, { method: "POST", url: URL, headers: ADMIN, payload: {} });
  // Weak tags (W/) never match. Quoted text that isn't a version, such as "x,y", is a valid tag and gets 412, not 400.
  for (const other of ['"2", "3"', 'W/"1"', 'W/"1", "2"', '"x,y"', '"99999999999999999"', '""']) await failed(other);
  for (const tag of ['"7", "1"', ' ,"1" ,, W/"2"', "*", '"x,y","1"']) {
    const { status, headers } = await change(tag);
    t.equal(status, 200, tag);
    t.equal(headers["etag"], '"1"', "a change to the same values keeps the version");
  }
});
