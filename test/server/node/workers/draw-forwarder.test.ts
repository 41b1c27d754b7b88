import fc from "fast-check";
import { pino } from "pino";
import t from "tap";
import type { Draw } from "../../../../src/sequence/command.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import type { DrawBackend } from "../../../../src/server/api/backend.js";
import { drawCommand } from "../../../../src/server/api/numbers/draw.js";
import { Admission } from "../../../../src/server/node/workers/admission.js";
import { SealedCredentials } from "../../../../src/server/node/workers/credentials.js";
import { DrawForwarder } from "../../../../src/server/node/workers/draw-forwarder.js";
import type { ToNode } from "../../../../src/server/node/workers/messages.js";
import { holds } from "../../../sequence/holds.js";

// A worker process parses draws and forwards them to its node, but can't check API keys. `SealedCredentials` therefore
// encrypts the caller's key or token and passes it on as the principal. The node's `Admission` then authenticates it.

const KEYS = { clients: [{ name: "erp", key: "key-1" }], admins: [{ name: "ops", key: "key-2" }] };
const TOKENS = {
  areNeeded: true,
  bearer: async (token: string) =>
    ({ principal: `token:${token}`, role: "drawer", ...(token === "acme" && { tenants: [token] }) }) as const,
};

/** Connects a forwarder to a recording backend. Messages are copied, as between processes. */
function connectForwarder() {
  const proposed: Draw[] = [];
  const backend: DrawBackend & { isLeader: boolean } = {
    isLeader: false,
    propose: async (command) => {
      if (command.kind === "draw") proposed.push(command);
      // The fake backend rejects every draw with "seen", which shows that the draw passed authentication.
      return { kind: "refused", code: "CONFLICT", field: "", detail: "seen" };
    },
  };
  const crash = (violation: Error) => {
    throw violation;
  };
  const access = new ApiKeys(KEYS, undefined, TOKENS);
  const admission = new Admission({ access, backend, logger: pino({ level: "silent" }), crash });
  const messages: ToNode[] = [];
  const credentials = new SealedCredentials(true);
  const draws: DrawForwarder = new DrawForwarder(credentials, (message) => {
    messages.push(message);
    const told = structuredClone(message);
    if (told.kind !== "calls") return;
    void Promise.all(told.draws.map((draw) => admission.draw(draw))).then((answers) =>
      draws.take(structuredClone(answers)),
    );
  });
  const propose = (principal: string) =>
    draws.propose(drawCommand({ prefix: "SG", client_id: "c" }, { principal, requestId: "r" }, "k"));
  return { backend, draws, credentials, proposed, messages, propose };
}

t.test("the node authenticates a forwarded draw, and the worker process holds no keys", async (t) => {
  const { credentials, proposed, messages, propose } = connectForwarder();
  const principalOf = async (key?: string, token?: string) => {
    const authorisation = credentials.authorise(
      key,
      "drawer",
      (token && (await credentials.tokens?.bearer(token))) || undefined,
    );
    return authorisation.ok ? authorisation.principal : "";
  };
  const results = await Promise.allSettled([
    propose(await principalOf("key-1")),
    propose(await principalOf("key-2")),
    propose(await principalOf("", "abc")),
    propose(await principalOf("wrong")),
    propose(await principalOf()),
  ]);
  t.match(results, [
    { value: { detail: "seen" } },
    { value: { detail: "seen" } },
    { value: { detail: "seen" } },
    { reason: { code: "UNAUTHENTICATED", principal: "anonymous" } },
    { reason: { code: "UNAUTHENTICATED" } },
  ]);
  t.match(proposed, [
    { provenance: { principal: "erp", clientId: "c", requestId: "r" }, earlierPrincipals: [/^key:/, "anonymous"] },
    { provenance: { principal: "ops", isAdministrator: true } },
    { provenance: { principal: "token:abc" } },
  ]);
  t.equal(proposed.length, 3);
  t.equal(messages.length, 1, "concurrent draws are forwarded in one message");
});

t.test("each response tells a worker process whether its node is the leader", async (t) => {
  const { backend, draws, credentials, propose } = connectForwarder();
  for (const isLeader of [true, false]) {
    backend.isLeader = isLeader;
    const authorisation = credentials.authorise("key-1", "drawer");
    await propose(authorisation.ok ? authorisation.principal : "");
    t.equal(draws.isLeader, isLeader);
  }
});

t.test("a caller's API key is encrypted before it is recorded as the caller's identity", (t) => {
  const credentials = new SealedCredentials(true);
  holds(
    t,
    fc.property(fc.string({ minLength: 8, unit: "binary" }), (key) => {
      const [one, two] = [1, 2].map(() => credentials.authorise(key, "drawer"));
      if (!one?.ok || !two?.ok) return false;
      const { principal } = one;
      return principal !== two.principal && !principal.includes(key) && credentials.open(principal).text === key;
    }),
  );
  t.end();
});

t.test("a forwarded draw is rejected if it targets a different tenant than its token allows", async (t) => {
  const { credentials, proposed, propose } = connectForwarder();
  const sealed = credentials.authorise(undefined, "drawer", await credentials.tokens?.bearer("acme"));
  await t.rejects(propose(sealed.ok ? sealed.principal : ""), { code: "FORBIDDEN" });
  t.same(proposed, []);
});

t.test("a forwarded draw keeps its deadline and its grace period", async (t) => {
  const { backend, draws, credentials } = connectForwarder();
  const proposals = t.capture(backend, "propose", backend.propose);
  const authorisation = credentials.authorise("key-1", "drawer");
  const caller = { principal: authorisation.ok ? authorisation.principal : "", requestId: "r" };
  await draws.propose(drawCommand({ prefix: "SG" }, caller, "k"), { deadlineMs: 500, graceMs: 275 });
  t.same(proposals()[0]?.args[1], { deadlineMs: 500, graceMs: 275 });
});
