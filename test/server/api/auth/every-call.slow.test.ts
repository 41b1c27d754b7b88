import { request } from "node:http";
import { Client, credentials } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { realCluster } from "../../../cluster/harness/real-cluster.js";
import { fetch, within } from "../../../cluster/harness/wait.js";
import { mockProvider } from "../../../support/identity-provider.js";
import { type Call, type CallHeaders, callRpc, nodeWithEveryPort } from "./every-call.js";

/** The only calls that need no key. Any other route or RPC that a node registers must reject strangers. */
const OPEN = [
  // Health checks and metrics.
  /^\w+ (GET|HEAD) \/(health|metrics)$/,
  /^PORT (GET|HEAD) \/(livez|ready|readyz|health\/live|health\/ready)$/,
  /^GRPC_PORT \/(grpc\.health\.v1\.Health\/\w+|sequential_?id\.SequentialIDService\/Health(Check)?)$/,
  // API descriptions.
  /^\w+ (GET|HEAD) \/(openapi\.json|swagger(\/.*)?)$/,
  /^GRPC_PORT \/grpc\.reflection\./,
  // Logins, which check the credentials in their body.
  /^(PORT POST \/api\/v1\/token|USERS_PORT POST \/api\/v1\/auth\/token)$/,
  // The pages' files, and the preflights of browsers.
  /^\w+ (GET|HEAD) \/$/,
  /^PORT (GET|HEAD) \/(console(\/([\w-]+\.(js|css))?)?|dashboard|ha-dashboard)$/,
  /^STORE_PAGE_PORT (GET|HEAD) \/store\.(js|css)$/,
  /^\w+ OPTIONS \*$/,
];
/** These are on the peer port, which has certificates instead of keys. */
const PEER_RPCS = /^GRPC_PORT \/folio\.peer\./;

const NO_SECRETS = [undefined, "made-up", "demo", "admin-demo"];
const LOCAL = { host: "localhost:8080" };
const FOREIGN = { host: "rebound.example:8080" };
/** A web page can set X-Forwarded-Host too, so it must not replace Host. */
const DISGUISED = { ...FOREIGN, "x-forwarded-host": "localhost" };
const PROXIED = { ...LOCAL, "x-forwarded-for": "203.0.113.1" };
const EXPOSED = { HOST: "0.0.0.0" };
const ANONYMOUS = { ...EXPOSED, ALLOW_ANONYMOUS: "true" };
const LOGIN = { AUTH_JWT_SECRET: "fedcba9876543210fedcba9876543210", AUTH_CLIENT_SECRET: "own-login" };
const OWN_KEYS = ["own-client", "own-admin"];

async function start(t: Test, settings: NodeJS.ProcessEnv) {
  const node = await nodeWithEveryPort(t, { ADMIN_API_KEYS: "admin-demo", ...settings });
  const isOpen = ({ name }: Call) => OPEN.some((pattern) => pattern.test(name));
  const all = [...node.routes, ...node.rpcs.filter(({ name }) => !PEER_RPCS.test(name))];
  const guarded = all.filter((call) => !isOpen(call));
  const routes = node.routes.filter((call) => !isOpen(call));
  return { ...node, open: all.filter(isOpen), guarded, routes };
}

/** Lists the calls that answer one of the keys with another status. 405 comes from a stub for a path's other methods. */
async function notRejected(
  calls: readonly Call[],
  keys: readonly (string | undefined)[],
  headers: CallHeaders,
  statuses = [401],
) {
  const found: string[] = [];
  for (const call of calls) {
    const answers = await Promise.all(keys.map((key) => call.send(key, headers)));
    if (answers.some((status) => ![...statuses, 405].includes(status))) found.push(`${call.name}: ${answers}`);
  }
  return found;
}

/** Lists the calls that reject all of the keys. */
async function rejected(calls: readonly Call[], keys: readonly (string | undefined)[], headers: CallHeaders) {
  const found: string[] = [];
  for (const call of calls) {
    const answers = await Promise.all(keys.map((key) => call.send(key, headers)));
    if (answers.every((status) => status === 401 || status === 403)) found.push(`${call.name}: ${answers}`);
  }
  return found;
}

/** The calls that a node without client keys serves without any key, as a sample of each port. */
function keyless(calls: readonly Call[]): readonly Call[] {
  const names =
    /^(PORT GET \/api\/v1\/next\/:prefix|\w+S_PORT GET \/api\/v1\/[\w-]+|STORE_PAGE_PORT GET \/api\/inventory|GRPC_PORT .*\/GetNext)$/;
  return calls.filter(({ name }) => names.test(name));
}

t.test("a node on loopback serves callers without a secret, but not a foreign Host or a proxy", async (t) => {
  const { guarded, routes, ports } = await start(t, { TRUSTED_PROXIES: "127.0.0.1", AUTO_CREATE: "true" });
  const guardedPorts = new Set(guarded.map(({ name }) => name.split(" ")[0]));
  t.same(
    Object.keys(ports).filter((name) => !guardedPorts.has(name)),
    ["PEER_PORT", "INVENTORY_METRICS_PORT"],
  );
  t.same(await rejected(guarded, NO_SECRETS, LOCAL), []);
  t.equal(keyless(guarded).length, 7);
  for (const key of [undefined, "made-up"]) {
    const sample = keyless(guarded).filter(({ name }) => key === undefined || !name.startsWith("STORE"));
    t.same(await rejected(sample, [key], LOCAL), []);
  }
  t.same(await notRejected(routes, NO_SECRETS, FOREIGN), []);
  t.same(await notRejected(guarded, NO_SECRETS, PROXIED), []);
  t.has(await fetch(`http://127.0.0.1:${ports["PORT"]}/api/v1/next/INV?generated_by=ann@example.com`), { status: 200 });
  for (const port of ["PORT", "INVENTORY_METRICS_PORT"]) {
    const scrape = async (headers: Record<string, string>) =>
      (await fetch(`http://127.0.0.1:${ports[port]}/metrics`, { headers })).text();
    t.match(await scrape({}), 'person="ann@example.com"', port);
    t.notMatch(await scrape({ via: "1.1 proxy" }), "ann@example.com", port);
  }
});

t.test("a node that other machines can reach rejects callers without a secret, and logs the cures", async (t) => {
  const { guarded, open, ports, log } = await start(t, EXPOSED);
  t.same(await rejected(open, [undefined], FOREIGN), []);
  const cures = /other machines can reach this node: .*API_KEYS.* ALLOW_ANONYMOUS=true/;
  t.match(log(), cures);
  for (const [port, path] of [
    ["PORT", "/api/v1/next/INV"],
    ["USERS_PORT", "/api/v1/users"],
    ["INVENTORY_PORT", "/v1/inventory"],
    ["STORE_PORT", "/v1/store/inventory"],
  ] as const) {
    t.match(await (await fetch(`http://127.0.0.1:${ports[port]}${path}`)).text(), cures, port);
  }
  t.same(await notRejected(guarded, NO_SECRETS, LOCAL), []);
});

t.test("beyond loopback, configured well-known keys grant nothing, and real keys work under any Host", async (t) => {
  const keys = { API_KEYS: "demo,own-client", ADMIN_API_KEYS: "admin-demo,own-admin" };
  const { guarded } = await start(t, { ...EXPOSED, ...LOGIN, ...keys });
  t.same(await notRejected(guarded, [undefined, "demo", "admin-demo"], LOCAL), []);
  // The older inventory system answers a wrong administrator's key with 403.
  t.same(await notRejected(guarded, ["made-up"], LOCAL, [401, 403]), []);
  t.same(await rejected(guarded, OWN_KEYS, FOREIGN), []);
});

t.test("ALLOW_ANONYMOUS admits callers without a secret, except under a public domain name", async (t) => {
  const { guarded, routes } = await start(t, ANONYMOUS);
  t.same(await rejected(guarded, ["demo", "admin-demo"], { host: "10.0.0.1:8080" }), []);
  t.same(await rejected(keyless(guarded), [undefined], { ...PROXIED, host: "folio-1:8080" }), []);
  t.same(await notRejected(routes, NO_SECRETS, DISGUISED), []);
});

t.test("ALLOW_ANONYMOUS never weakens keys that are set", async (t) => {
  const { guarded } = await start(t, { ...ANONYMOUS, API_KEYS: "own-client", ADMIN_API_KEYS: "own-admin" });
  t.same(await notRejected(guarded, NO_SECRETS, LOCAL, [401, 403]), []);
});

t.test("with an identity provider, no port accepts the built-in key demo", async (t) => {
  const { env } = await mockProvider(t);
  const { guarded } = await start(t, { ...ANONYMOUS, ...env, ADMIN_API_KEYS: "own-admin" });
  t.same(await notRejected(guarded, [undefined, "demo"], LOCAL, [401, 403]), []);
});

t.test("API_KEYS=demo makes a key mandatory on loopback", async (t) => {
  const { guarded } = await start(t, { API_KEYS: "demo" });
  // The store's page stands for a till, and sends demo if it has no other key.
  const others = guarded.filter(({ name }) => !/^STORE_PAGE_PORT \w+ \/api\//.test(name));
  t.same(await notRejected(others, [undefined, "made-up"], LOCAL, [401, 403]), []);
  t.same(await rejected(keyless(guarded), ["demo"], LOCAL), []);
});

t.test("front processes pass on Host and a proxy's traces, and don't count as a proxy themselves", async (t) => {
  const env = { FRONT_PROCESSES: "2", AUTO_CREATE: "true", ADMIN_API_KEYS: "own-admin,admin-demo" };
  const cluster = await realCluster(t, { nodes: 1, env });
  const client = new Client(cluster.grpc(1), credentials.createInsecure());
  t.teardown(() => client.close());
  const route = (path: string): Call => ({
    name: path,
    send: (key, sent) => {
      const options = { headers: { ...sent, ...(key !== undefined && { "x-api-key": key }) }, agent: false };
      const answered = new Promise<number>((resolve, reject) => {
        request(`${cluster.rest(1)}/api/v1${path}`, options, (response) => resolve(response.resume().statusCode ?? 0))
          .on("error", reject)
          .end();
      });
      return within(`the response to ${path}`, answered);
    },
  });
  const rpc = (name: string, message?: Uint8Array): Call => ({
    name,
    send: (key, sent) => callRpc(client, `/sequentialid.SequentialIDService/${name}`, key, sent, message),
  });
  // Workers serve the first of each pair, and pass the second on. They check a draw's fields before its key.
  const routes = [route("/next/INV"), route("/cluster")];
  const calls = [...routes, rpc("GetNext", Buffer.from("\n\x03INV")), rpc("GetStatus")];
  const keys = [...NO_SECRETS, "own-admin"];
  const statuses = (call: Call, headers: CallHeaders) => Promise.all(keys.map((key) => call.send(key, headers)));
  const rejecting = [401, 401, 401, 401, 200];
  for (const call of routes) t.same(await statuses(call, FOREIGN), rejecting, call.name);
  for (const call of calls) {
    t.same(await statuses(call, LOCAL), [200, 200, 200, 200, 200], call.name);
    for (const name of ["x-forwarded-for", "x-forwarded-host", "forwarded"]) {
      t.same(await statuses(call, { ...LOCAL, [name]: "127.0.0.1" }), rejecting, `${call.name} with ${name}`);
    }
  }
});
