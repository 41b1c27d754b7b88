import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { FolioClient } from "../../src/client/index.js";
import { FolioRestClient } from "../../src/client/rest/client.js";
import { certify, testAuthority } from "../lib/certificates.js";
import { MANY_GROUPS, mockProvider } from "../support/identity-provider.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { ADMIN_KEY, inProcessCluster, realCluster } from "./harness/real-cluster.js";
import { fetch, until } from "./harness/wait.js";

t.test("a cluster with an identity provider", async (t) => {
  const { env, sign, state } = await mockProvider(t);
  const settings = { JWT_ROLES: "admins=administrator,billing=drawer", JWT_TENANT_CLAIM: "organization" };
  const cluster = await inProcessCluster(t, { env: { ...env, ...settings } });
  const servers = cluster.ids.map((id) => cluster.rest(id));
  const token = await sign({ roles: ["admins"], ...MANY_GROUPS });
  const run = (line: string, more = {}) =>
    folio(line, { FOLIO_SERVER: servers.join(), FOLIO_API_KEY: ADMIN_KEY, ...more });
  const doctor = async () => JSON.parse((await run("doctor -o json")).stdout);
  const call = async (path: string, headers: Record<string, string>, method = "GET") =>
    Object(await (await fetch(`${cluster.rest(1)}/api/v1/${path}`, { headers, method })).json());
  const authorization = `Bearer ${token}`;

  await t.test("the command line sends a token instead of the key", async (t) => {
    const FOLIO_TOKEN = await sign({ roles: ["billing"], organization: "acme" });
    t.match((await run("keys list", { FOLIO_TOKEN })).stderr, /token:shop has the drawer role/);
    t.equal((await run(`keys list --api-key ${ADMIN_KEY}`, { FOLIO_TOKEN })).code, 0, "an option beats a variable");
    t.equal((await run("keys list", { FOLIO_TOKEN: "" })).code, 0);
    t.equal((await run("keys list", { FOLIO_TOKEN: authorization })).code, 2);
    const { stdout } = await run(`doctor -o json --token ${token}`, { FOLIO_API_KEY: "" });
    t.equal(JSON.parse(stdout).answered.length, 3);
  });

  await t.test("a large token works in both headers, and as a ticket", async (t) => {
    t.has(await call("cluster", { authorization, "x-api-key": token }), { caller: { principal: "token:shop" } });
    const { ticket } = await call("events/ticket", { authorization }, "POST");
    const response = await fetch(`${cluster.rest(1)}/api/v1/events?ticket=${ticket}`);
    t.equal(response.status, 200);
    await response.body?.cancel();
  });

  await t.test("a key beside a proxy's token is rejected with advice", async (t) => {
    const headers = { authorization: `Bearer ${await sign({ aud: "proxy" })}`, "x-api-key": ADMIN_KEY };
    t.match(await call("cluster", headers), { code: "UNAUTHENTICATED", detail: /send only one/ });
  });

  await t.test("the log and doctor warn about a tenant's administrator", async (t) => {
    const warning = /both the administrator role and a tenant/;
    t.notMatch((await doctor()).notes.join(), warning);
    await call("cluster", { authorization: `Bearer ${await sign({ roles: ["admins"], organization: ["acme"] })}` });
    t.match((await doctor()).notes.join(), warning);
    t.match(readFileSync(cluster.logPath(1), "utf8"), warning);
  });

  await t.test("clients lose no draw when the leader has restarted during the provider's outage", async (t) => {
    const lead = () =>
      until(async () => {
        await run("members transfer 1");
        return (await call("cluster", { "x-api-key": ADMIN_KEY })).leader_id === 1;
      });
    const connect = () => {
      const client = new FolioClient({ addresses: cluster.ids.map((id) => cluster.grpc(id)), token });
      t.teardown(() => client.close());
      return client;
    };
    const counters: number[] = [];
    const drawMany = (client: FolioClient) =>
      Promise.all(Array.from({ length: 20 }, async () => counters.push((await client.next("INV")).counter)));
    await lead();
    const early = connect();
    await drawMany(early);
    state.isDown = true;
    await cluster.kill(1, "SIGTERM");
    await cluster.restart(1);
    await lead();
    t.has(await call("cluster", { authorization }), { code: "NOT_EXECUTED" });
    for (const client of [early, connect(), early]) await drawMany(client);
    const draw = { method: "POST", path: "/next", body: { prefix: "INV" }, repeatability: "keyed" } as const;
    counters.push(Object(await new FolioRestClient({ servers, token }).call(draw)).counter);
    t.same(
      counters.toSorted((a, b) => a - b),
      Array.from({ length: 81 }, (_, index) => index + 1),
    );
    const cause = /keys could not be fetched.*HTTP 503/;
    t.match((await doctor()).findings[0], { about: /^node 1 /, problem: cause });
    t.match(readFileSync(cluster.logPath(1), "utf8"), cause);
    state.isDown = false;
    await until(async () => (await call("cluster", { authorization })).access_problems?.length === 0);
  });
});

t.test("a provider with a private authority", async (t) => {
  const { authority, cert } = await testAuthority();
  const { env, sign } = await mockProvider(t, "ES256", await certify(authority, "127.0.0.1"));

  await t.test("the log names its certificate as the cause", async (t) => {
    const cluster = await inProcessCluster(t, { nodes: 1, env });
    const log = () => readFileSync(cluster.logPath(1), "utf8");
    await until(() => log().includes("provider_keys"));
    t.match(log(), /unable to verify the first certificate.*NODE_EXTRA_CA_CERTS/);
  });

  await t.test(
    "NODE_EXTRA_CA_CERTS makes it work, and a worker process judges credentials as its node does",
    async (t) => {
      const NODE_EXTRA_CA_CERTS = join(t.testdir({ "ca.crt": cert }), "ca.crt");
      const cluster = await realCluster(t, { nodes: 1, env: { ...env, NODE_EXTRA_CA_CERTS, FRONT_PROCESSES: "1" } });
      const draw = async (bearer: string, key: string) => {
        const headers = { authorization: `Bearer ${bearer}`, "x-api-key": key };
        return Object(await (await fetch(`${cluster.rest(1)}/api/v1/next/INV`, { headers })).json());
      };
      const token = await sign({ roles: ["drawer"], ...MANY_GROUPS });
      await until(async () => (await draw(token, token)).code !== "NOT_EXECUTED");
      t.has(await draw(ADMIN_KEY, ADMIN_KEY), { counter: 2 });
      t.match(await draw(await sign({ aud: "proxy" }), ADMIN_KEY), { detail: /send only one/ });
    },
  );
});
