import { AsyncLocalStorage } from "node:async_hooks";
import { inspect } from "node:util";
import t from "tap";
import { FolioClient as FetchClient } from "../../src/client/fetch.js";
import { FolioClient } from "../../src/client/folio-client.js";
import { nodeWithTokens, testTokens } from "../clients/tokens.js";
import { overRest, typescriptDriver } from "../clients/typescript.js";
import { fetch } from "../cluster/harness/wait.js";
import { scriptedNode } from "./scripted-node.js";

// `testTokens` has the token tests that need an identity provider. A driver runs their steps with one client.

t.test("tokens work over gRPC", (t) => testTokens(t, typescriptDriver(t), false));
t.test("tokens work over REST", (t) => testTokens(t, typescriptDriver(t, overRest), true));

t.test("nothing is sent if the token function throws, hangs or returns no token", async (t) => {
  const node = await scriptedNode(["answer"]);
  t.teardown(() => node.stop());
  const fetch = () => Promise.reject(new Error("sent"));
  const cases: readonly (readonly [() => unknown, string])[] = [
    [() => JSON.parse("{"), "NOT_EXECUTED"],
    [() => new Promise(() => undefined), "NOT_EXECUTED"],
    [() => undefined, "VALIDATION_ERROR"],
    [() => ({ access_token: "hidden" }), "VALIDATION_ERROR"],
    [() => "hidden\nhidden", "VALIDATION_ERROR"],
  ];
  for (const [token, code] of cases) {
    const options = { addresses: [node.address], deadlineMs: 50, token: token as () => string };
    for (const folio of [new FolioClient(options), new FetchClient({ ...options, fetch })]) {
      const error = await folio.next("INV").catch((failure: unknown) => failure);
      t.match(error, { code, field: "token" }, String(token));
      t.notMatch(inspect(error), "hidden");
      folio.close();
    }
  }
  t.same(node.draws, []);
});

t.test("the token function runs in its caller's context", async (t) => {
  const tenant = new AsyncLocalStorage<string>();
  const folio = new FetchClient({
    addresses: ["127.0.0.1:1"],
    token: async () => String(tenant.getStore()),
    fetch: async (_url, init) => Response.json({ full_number: new Headers(init?.headers).get("authorization") }),
  });
  const drawn = await Promise.all(["a", "b"].map((id) => tenant.run(id, () => folio.next("INV"))));
  t.match(drawn, [{ fullNumber: "Bearer a" }, { fullNumber: "Bearer b" }]);
});

t.test("fetch clients with different tokens use separate idempotency lanes", async (t) => {
  const { cluster, sign, storedKeys } = await nodeWithTokens(t);
  const statuses = new Set<number>();
  const recording: typeof globalThis.fetch = async (url, init) => {
    const response = await fetch(String(url), init);
    statuses.add(response.status);
    return response;
  };
  for (let round = 0; round < 5; round++) {
    for (const tenant of ["acme", "globex"]) {
      const token = round % 2 === 0 ? await sign(tenant) : () => sign(tenant);
      await new FetchClient({ addresses: [cluster.rest(1)], token, fetch: recording }).next(`${tenant}:A`);
    }
  }
  t.same([...statuses], [200]);
  t.equal(await storedKeys(), 2);
});

t.test("fetch clients share a lane only if their addresses, API key and subject are the same", async (t) => {
  const fetch: typeof globalThis.fetch = async (_url, init) =>
    Response.json({ full_number: new Headers(init?.headers).get("idempotency-key") });
  const jwt = (claims: unknown) => `e30.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.signature`;
  const callers = [
    {},
    { addresses: ["https://lanes/other"] },
    { apiKey: "a" },
    { apiKey: "b" },
    { token: "opaque-a" },
    { token: "opaque-b" },
    { token: "not.a.jwt" },
    { token: jwt(null) },
    { token: jwt({ tenant: "a" }) },
    { token: jwt({ tenant: "b" }) },
    { token: jwt({ sub: "ü???>>>" }) },
    { token: jwt({ sub: "ö???>>>" }) },
  ];
  const turnOf = async (options: object) => {
    const { fullNumber } = await new FetchClient({ addresses: ["https://lanes"], fetch, ...options }).next("INV");
    // The fake server echoes the idempotency key, ~lane~turn~nonce. A caller with its own lane starts at turn 1.
    return fullNumber.split("~")[2];
  };
  for (const turn of ["1", "2"]) {
    for (const options of callers) t.equal(await turnOf(options), turn, JSON.stringify(options));
  }
  t.equal(await turnOf({ token: jwt({ sub: "ü???>>>", exp: 1 }) }), "3", "a renewed token continues its lane");
});
