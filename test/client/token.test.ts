import { AsyncLocalStorage } from "node:async_hooks";
import { inspect } from "node:util";
import t from "tap";
import { FolioClient as FetchClient } from "../../src/client/fetch.js";
import { FolioClient } from "../../src/client/folio-client.js";
import { testTokens } from "../clients/tokens.js";
import { overRest, typescriptDriver } from "../clients/typescript.js";
import { scriptedNode } from "./scripted-node.js";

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
