import t, { type Test } from "tap";
import { ADMIN_KEY, DEFAULT_CREATION } from "../../cluster/harness/real-cluster.js";
import { fetch } from "../../cluster/harness/wait.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { commandEnvironment, runHere } from "../../tools/cli/harness/in-process.js";
import { soloNode } from "../../tools/cli/harness/single-node.js";

const SITE = "siteId=site-1&partitionId=partition-a&invoiceType=on-cycle";

/** A new node with the default of AUTO_CREATE. It doesn't wait until the node has stored its settings. */
async function newNode(t: Test, settings: NodeJS.ProcessEnv = {}) {
  const env = { ...DEFAULT_CREATION, DEMO_ENABLED: "true", ORDERS_ENABLED: "true", ...settings };
  const { node, restPort } = await soloNode(temporaryFolder(t), 1, ADMIN_KEY, env);
  t.teardown(() => node.stop(1000));
  const origin = `http://127.0.0.1:${restPort}`;
  const call = async (path: string, body?: object) => {
    const headers = { "x-api-key": ADMIN_KEY, "content-type": "application/json" };
    const request = body && { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`${origin}/api/v1/${path}`, { headers, ...request });
    return { status: response.status, body: Object(await response.json()) };
  };
  const shell = commandEnvironment({ FOLIO_SERVER: origin, FOLIO_API_KEY: ADMIN_KEY, NO_COLOR: "1" });
  return {
    call,
    prefixes: async () => (await call("sequences")).body.sequences.map(({ prefix }: { prefix: string }) => prefix),
    /** With an answer, it runs at a terminal. */
    run: (line: string, answer?: string) => runHere(line.split(" "), shell, answer),
  };
}

t.test("by default, no kind of draw creates a sequence", async (t) => {
  const { call, prefixes } = await newNode(t);
  t.has(await call("next", { prefix: "INVOCE" }), { status: 404 }, "not even the cluster's first call");
  await call("sequences/SALES", { format_template: "SO{SEQ:6}" });
  t.has(await call("next/SALES"), { body: { full_number: "SO000001" } });
  for (const path of ["next/SO", "next/favicon.ico", "next/acme:SO"]) t.has(await call(path), { status: 404 }, path);
  t.has(await call("batch", { prefix: "SO", count: 2 }), { status: 404 });
  t.has(await call("reservations", { prefix: "SO", ttl_seconds: 60 }), { status: 404 });
  const listed = await call("documents", { prefix: "SO", documents: [{ document_ref: "order-1" }] });
  t.match(JSON.stringify(listed.body), "there is no sequence SO");
  t.same(await prefixes(), ["SALES"]);
});

t.test("the error for an unknown prefix has the command that defines it", async (t) => {
  const { call, run } = await newNode(t);
  for (const [path, prefix] of [
    ["next", "DN"],
    ["preview", "CN"],
  ]) {
    const [, command = ""] = /folio (config set .*?) FORMAT/.exec((await call(`${path}/${prefix}`)).body.detail) ?? [];
    t.has(await run(`${command} {PREFIX}-{SEQ}`), { code: 0 }, command);
    t.has(await call(`next/${prefix}`), { body: { full_number: `${prefix}-1` } });
  }
});

t.test("a terminal isn't asked whether to create a sequence that a draw can't create", async (t) => {
  const { run } = await newNode(t);
  await run("config set SALE --per-tenant");
  t.match(await run("next DN", "y\n"), { code: 3, stderr: /^folio: .*folio config set DN/ });
  t.match(await run("next Acme:SALE", "y\n"), { code: 3, stderr: /^folio: .*folio tenants add Acme/ });
});

t.test("the sites' routes, the demos and the shop create no sequence either", async (t) => {
  // The calls arrive before the first election, so they are ahead of the cluster's settings.
  const { call, prefixes, run } = await newNode(t, { ELECTION_TIMEOUT_MS: "300" });
  const remedy = /folio (config set INVOICE --gap-policy reuse)$/;
  const [site, demo] = await Promise.all([call(`sequence/next?${SITE}`), call("demo/basic", {})]);
  t.match(site, { status: 400, body: { success: false, error: remedy } });
  t.match(demo, { status: 404, body: { detail: remedy } });

  await call("users", { email: "ada@example.com", name: "Ada", age: 36 });
  await call("products", { product_id: "LAMP", name: "Lamp", available: 5, price: 1 });
  const order = await call("orders", { user_id: 1, currency: "EUR", lines: [{ product_id: "LAMP", quantity: 1 }] });
  t.match(JSON.stringify(order.body), "there is no sequence INV");
  t.same(await prefixes(), []);

  await run(remedy.exec(site.body.error)?.[1] ?? "");
  t.has(await call(`sequence/next?${SITE}`), { body: { sequenceNumbers: [1] } });
  t.has(await call("demo/gaps", {}), { body: { success: true } });
});
