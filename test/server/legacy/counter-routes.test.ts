import t, { type Test } from "tap";
import type { Command } from "../../../src/sequence/command.js";
import { domainBackend } from "../api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../api/harness/rest.js";

/** Tests the REST routes and fields that exist for clients of the legacy counter service. */

/** Starts a server on the real state machine, and records the commands that it proposes. */
async function journallingServer(t: Test) {
  const backend = await domainBackend(t);
  const commands: Command[] = [];
  const propose: typeof backend.propose = (command) => {
    commands.push(command);
    return backend.propose(command);
  };
  const { app } = await startTestServer(t, { backend: { ...backend, propose } });
  return { app, commands };
}

t.test("the legacy admin_user field is recorded as the author when a definition is created or updated", async (t) => {
  const { app, commands } = await journallingServer(t);
  const configure = (payload: object) =>
    call(app, { method: "POST", url: "/api/v1/config/SG", headers: ADMIN, payload: { admin_user: "ada", ...payload } });
  const missing = await configure({ padding_length: 4, create_if_not_exists: false });
  t.equal(missing.status, 404);
  t.match(missing.body, { code: "NOT_FOUND", errors: [{ field: "create_if_not_exists" }] });
  const made = await configure({ padding_length: 4, format_template: "%s%04d", create_if_not_exists: true });
  t.equal(made.status, 200);
  t.equal(made.body["message"], "SG was created");
  const changed = await configure({ format_template: "%s%06d", create_if_not_exists: false });
  t.equal(changed.body["message"], "SG is now at version 2");
  t.match(commands, [{ provenance: { generatedBy: "ada" } }, { provenance: { generatedBy: "ada" } }]);
});

t.test("the legacy admin_user field is recorded in the journal as the author of a reset", async (t) => {
  const { app, commands } = await journallingServer(t);
  await call(app, { url: "/api/v1/next/SG?client_id=erp&generated_by=bob" });
  const reset = (payload: object) =>
    call(app, {
      method: "POST",
      url: "/api/v1/reset/SG",
      headers: ADMIN,
      payload: { set_to: 10, reason: "x", ...payload },
    });
  const done = await reset({ admin_user: "ada" });
  t.match(done, { status: 200, body: { success: true, old_value: 1, new_value: 10 } });
  t.match(commands[1]?.provenance, { generatedBy: "ada", requestId: done.body["reset_id"] });
  t.equal((await reset({ admin_user: "ada", generated_by: "ada", set_to: 11 })).status, 200);
  const conflicting = await reset({ admin_user: "ada", generated_by: "bob" });
  t.match(conflicting, { status: 400, body: { errors: [{ field: "admin_user" }] } });
});

t.test("the status reports the health of the legacy service's components", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  await call(app, { url: "/api/v1/next/SG" });
  const { body } = await call(app, { url: "/api/v1/status/SG" });
  const healthy = { redis_healthy: true, queue_healthy: true, database_healthy: true };
  t.match(body, { current_counter: 1, next_counter: 2, last_audit_counter: 1, ...healthy });
});

t.test("/sequences/:prefix creates, reads and deletes the same definitions that /config/:prefix returns", async (t) => {
  const { app } = await journallingServer(t);
  const url = "/api/v1/sequences/SG";
  const define = (headers: object) =>
    call(app, { method: "POST", url, headers: { ...ADMIN, ...headers }, payload: { step: 5 } });
  t.match(await define({}), { status: 200, body: { message: "SG was created" } });
  t.match(await define({ "if-none-match": "*" }), { status: 412 });
  const read = await call(app, { url });
  t.match(read, { headers: { etag: '"1"' }, body: { step: 5 } });
  t.same((await call(app, { url: "/api/v1/config/SG" })).body, read.body);
  const remove = (headers: object) =>
    call(app, { method: "DELETE", url: `${url}?reason=typo`, headers: { ...ADMIN, ...headers } });
  t.match(await remove({ "if-match": '"7"' }), { status: 400 }, "If-Match is rejected instead of ignored");
  t.match(await remove({}), { status: 200 });
  t.match(await call(app, { url }), { status: 404 });
});

t.test("the OpenAPI document marks legacy paths and fields as deprecated, but not their replacements", async (t) => {
  const { app } = await journallingServer(t);
  const marked = new Set<string>();
  JSON.parse((await call(app, { url: "/openapi.json" })).text, (name, value) => {
    if (value?.deprecated === true) marked.add(value.operationId ?? name);
    return value;
  });
  const paths = ["getDefinition", "setDefinition", "drawNumberByGet", "getHealthLive", "getHealthReady"];
  const requests = [...paths, "admin_user", "create_if_not_exists", "set_to"];
  const responses = ["redis_healthy", "queue_healthy", "database_healthy", "last_audit_counter"];
  t.same(marked, new Set([...requests, ...responses]));
});
