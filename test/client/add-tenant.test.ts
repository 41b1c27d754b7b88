import t from "tap";
import { FolioClient } from "../../src/client/fetch.js";
import { startServerWithKeys } from "../server/api/harness/rest-with-keys.js";

t.test("adding a tenant is retried if its response is lost", async (t) => {
  const { app, callRest, make } = await startServerWithKeys(t);
  const origin = await app.listen({ host: "127.0.0.1", port: 0 });
  await callRest("POST", "/config/INV", { per_tenant: true });
  let attempts = 0;
  const losesFirst = async (...request: Parameters<typeof fetch>) => {
    const response = await fetch(...request);
    if (++attempts > 1) return response;
    await response.text();
    throw new TypeError("the connection was cut");
  };
  const folio = new FolioClient({ addresses: [origin], apiKey: await make("signup", "operator"), fetch: losesFirst });
  t.teardown(() => folio.close());
  t.has(await folio.addTenant("acme"), { created: [], existing: ["acme:INV"] });
  t.equal(attempts, 2);
});
