import t, { type Test } from "tap";
import { FolioRestClient, type RestCall } from "../../src/client/rest/client.js";
import { OperatingFailure } from "../../src/lib/errors.js";
import { failureOf } from "../support/client.js";
import { type RestNode, restNode } from "../tools/cli/harness/command-line.js";

/** Tests the client against the real REST server, with a scripted backend. */
async function startClient(t: Test): Promise<RestNode & { readonly client: FolioRestClient }> {
  const node = await restNode(t);
  const retry = { attemptsMax: 2, backoffFirstMs: 1, backoffMaxMs: 1 };
  return { ...node, client: new FolioRestClient({ servers: [node.url], apiKey: "admin-key", retry }) };
}

const draw: RestCall = { method: "POST", path: "/next", body: { prefix: "SG" }, repeatability: "keyed" };

t.test(
  "a call with an unknown outcome reports the idempotency key to retry with, whether supplied or generated",
  async (t) => {
    const { client, backend } = await startClient(t);
    backend.result = () => Promise.reject(new OperatingFailure("OUTCOME_UNKNOWN", "the deadline passed"));
    const given = await failureOf(t, client.call({ ...draw, idempotencyKey: "order-1" }), "OUTCOME_UNKNOWN");
    t.equal(given.idempotencyKey, "order-1");
    t.equal(given.message, "the deadline passed; to find out, repeat it with the idempotency key order-1");
    t.match(given.requestId, /^[0-9a-f-]{36}$/);

    const generated = await failureOf(t, client.call(draw), "OUTCOME_UNKNOWN");
    const { idempotencyKey = "" } = generated;
    t.match(idempotencyKey, /^[0-9a-f-]{36}$/);
    t.match(generated.message, idempotencyKey);
    t.match(
      backend.commands.slice(-2),
      [{ idempotencyKey }, { idempotencyKey }],
      "every attempt used the reported key",
    );
  },
);

t.test("no idempotency key is reported if the outcome is known or the call didn't use one", async (t) => {
  const { client, backend } = await startClient(t);
  backend.result = () => Promise.reject(new OperatingFailure("NOT_EXECUTED", "there is no leader", 1000));
  const refused = await failureOf(t, client.call({ ...draw, idempotencyKey: "order-1" }), "NOT_EXECUTED");
  t.equal(refused.idempotencyKey, undefined);
  t.equal(refused.message, "there is no leader");

  backend.result = () => Promise.reject(new OperatingFailure("OUTCOME_UNKNOWN", "the deadline passed"));
  const body = { new_value: 1, reason: "moved" };
  const reset: RestCall = { method: "POST", path: "/reset/SG", body, repeatability: "once" };
  const once = await failureOf(t, client.call(reset), "OUTCOME_UNKNOWN");
  t.equal(once.idempotencyKey, undefined);
  t.equal(once.message, "the deadline passed");
});

t.test("a draw with a document reference is retried even without an idempotency key", async (t) => {
  const { client, backend } = await startClient(t);
  backend.result = () => Promise.reject(new OperatingFailure("OUTCOME_UNKNOWN", "the deadline passed"));
  const error = await failureOf(
    t,
    client.call({ ...draw, body: { prefix: "SG", document_ref: "a" } }),
    "OUTCOME_UNKNOWN",
  );
  t.match(error.message, /repeat it with the same document_ref$/);
  t.match(backend.commands, [{ idempotencyKey: /^$/ }, { idempotencyKey: /^$/ }]);
});
