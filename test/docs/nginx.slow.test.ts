// Runs the manual's nginx example in front of three nodes.
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import t, { type Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { FolioClient } from "../../src/client/index.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { THINK_MS } from "../cluster/harness/load.js";
import {
  ADMIN_KEY,
  DEFAULT_CREATION,
  defineSequences,
  getJson,
  HOST,
  inProcessCluster,
} from "../cluster/harness/real-cluster.js";
import { fetch, WAIT_MS, within } from "../cluster/harness/wait.js";
import { MANY_GROUPS, mockProvider } from "../support/identity-provider.js";
import { type NginxAddresses, nginx, withoutNginx } from "../support/nginx.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { soloNode } from "../tools/cli/harness/single-node.js";
import { blocksOf } from "./page.js";

const [EXAMPLE = "", TLS_LINES = ""] = blocksOf("docs/operations/planning.md", "nginx");

function gatewayTo(t: Test, cluster: Pick<LocalCluster, "rest" | "grpc">, example = EXAMPLE) {
  return nginx(t, ({ rest, grpc }) =>
    example
      .replace("listen 80;", `listen ${rest};`)
      .replace("listen 9090 ", `listen ${grpc} `)
      .replace(/10\.0\.0\.(\d):8080/g, (_, id) => new URL(cluster.rest(Number(id))).host)
      .replace(/10\.0\.0\.(\d):9090/g, (_, id) => cluster.grpc(Number(id))),
  );
}

t.test("a token with 200 groups passes nginx", { skip: withoutNginx() }, async (t) => {
  const { env, sign } = await mockProvider(t);
  const cluster = await inProcessCluster(t, { env: { ...DEFAULT_CREATION, ...env } });
  await defineSequences(cluster, "INV");
  const gateway = await gatewayTo(t, cluster);
  const token = await sign({ roles: ["drawer"], ...MANY_GROUPS });
  const client = new FolioClient({ addresses: [gateway.grpc], token });
  t.teardown(() => client.close());
  t.has(await client.next("INV"), { counter: 1 });
  const { stdout } = await folio(`next INV -o json --server http://${gateway.rest}/folio`, { FOLIO_TOKEN: token });
  t.match(stdout, '"counter": 2');
});

t.test("with the page's changes, nginx reaches a node that requires TLS", { skip: withoutNginx() }, async (t) => {
  const folder = temporaryFolder(t);
  const certs = join(folder, "certs");
  t.has(await folio(["certs", certs, "--hosts", "folio.example"]), { code: 0 });
  const ports = (await freePorts(1, HOST))(1);
  const settings = { TLS_DIR: join(certs, "node-1"), GRPC_PORT: String(ports.grpc), ALLOW_ANONYMOUS: "true" };
  const { node, restPort } = await soloNode(join(folder, "data"), 1, "", settings);
  t.teardown(() => node.stop(1000));
  const addresses = { rest: () => `https://${HOST}:${restPort}`, grpc: () => `${HOST}:${ports.grpc}` };
  const secure = (EXAMPLE + TLS_LINES)
    .replace("http://folio_rest/", "https://folio_rest/")
    .replace("grpc://folio_grpc", "grpcs://folio_grpc")
    .replaceAll("/etc/nginx/folio-ca.crt", join(certs, "ca.crt"));
  const statusOf = async ({ rest }: NginxAddresses) => (await fetch(`http://${rest}/folio/api/v1/sequences`)).status;

  t.equal(await statusOf(await gatewayTo(t, addresses)), 400, "the plain example is rejected");
  const otherName = secure.replaceAll("folio.example", "other.example");
  t.equal(await statusOf(await gatewayTo(t, addresses, otherName)), 502, "nginx checks the certificate's name");
  const gateway = await gatewayTo(t, addresses, secure);
  t.equal(await statusOf(gateway), 200);
  const client = new FolioClient({ addresses: [gateway.grpc] });
  t.teardown(() => client.close());
  t.has(await client.next("INV"), { counter: 1 });
});

t.test("Folio behind nginx", { skip: withoutNginx() }, async (t) => {
  const cluster = await inProcessCluster(t, {
    env: { ...DEFAULT_CREATION, TRUSTED_PROXIES: HOST, ALLOW_ANONYMOUS: "true" },
  });
  await defineSequences(cluster, "INV", "RPC", "CLI", "ROLLING");
  const gateway = await gatewayTo(t, cluster);
  const base = `http://${gateway.rest}/folio`;
  const draw = (headers: Record<string, string> = {}) =>
    fetch(`${base}/api/v1/next`, {
      method: "POST",
      headers: { "content-type": "application/json", ...headers },
      body: JSON.stringify({ prefix: "INV" }),
    });

  await t.test("the console's origin may draw, and no other", async (t) => {
    t.equal((await draw({ origin: `http://${gateway.rest}` })).status, 200);
    t.equal((await draw({ origin: "http://other.test" })).status, 403);
  });

  await t.test("openapi.json names the gateway and its path", async (t) => {
    t.has(await getJson(`${base}/openapi.json`), { servers: [{ url: base }] });
  });

  await t.test("an event arrives while its stream is open", async (t) => {
    const headers = { accept: "text/event-stream" };
    const { body } = await fetch(`${base}/api/v1/events?prefix=INV&after=latest`, { headers });
    const { full_number: number } = (await (await draw()).json()) as { full_number: string };
    let text = "";
    for await (const chunk of body as AsyncIterable<Uint8Array>) {
      text += Buffer.from(chunk).toString();
      if (text.includes(number)) break;
    }
    t.match(text, number);
  });

  await t.test("gRPC draws, and streams events", async (t) => {
    const client = new FolioClient({ addresses: [gateway.grpc] });
    t.teardown(() => client.close());
    const { fullNumber } = await client.next("RPC", { documentRef: "order-1" });
    const events = client.events({ prefix: "RPC" });
    const next = async () => (await within("an event", events.next())).value;
    let event = await next();
    while (event !== undefined && event.kind !== "drawn") event = await next();
    t.has(event, { firstFullNumber: fullNumber });
    await events.return();
  });

  await t.test("commands keep the path of --server", async (t) => {
    const folder = temporaryFolder(t);
    const commands = [
      [["next", "CLI", "-o", "json"], '"counter": 1'],
      [["export", "CLI", "--format", "csv"], "CLI"],
      [["backup", join(folder, "folio.backup")], "folio.backup"],
      [["members", "--wait"], "healthy"],
      [["checkpoints", "--keys", "-o", "json"], '"public_key": "'],
      [["doctor", "-o", "json"], `${gateway.rest}/folio`],
    ] as const;
    for (const [words, expected] of commands) {
      const { code, stdout, stderr } = await folio([...words, "--server", base], { FOLIO_API_KEY: ADMIN_KEY });
      t.equal(code, 0, `${words[0]}: ${stderr}`);
      t.match(stdout + stderr, expected, words[0]);
    }
  });

  await t.test("doctor tells apart nodes that differ only in their paths", async (t) => {
    const locations = cluster.ids.map((id) => `location /${id}/ { proxy_pass ${cluster.rest(id)}/; }`);
    const { rest } = await nginx(t, ({ rest }) => `server { listen ${rest}; ${locations.join(" ")} }`);
    const servers = cluster.ids.map((id) => `${rest}/${id}`);
    const { code, stdout } = await folio(["doctor", "-o", "json", "--server", servers.join()], {
      FOLIO_API_KEY: ADMIN_KEY,
    });
    t.equal(code, 0, stdout);
    for (const server of servers) t.match(stdout, `"${server}"`);
  });

  await t.test("no call fails during a quick rolling restart", async (t) => {
    // This client and `draw` never retry, so only nginx can get them past a node that is down.
    const client = new FolioClient({ addresses: [gateway.grpc], retry: { attemptsMax: 1 } });
    t.teardown(() => client.close());
    const failures: string[] = [];
    // nginx takes the nodes in turn, so one of these calls tries the stopped node first.
    const callEachNode = async (when: string) => {
      for (const _ of cluster.ids) {
        const response = await draw();
        const body = await response.text();
        if (!response.ok) failures.push(`REST ${when}: ${body}`);
        await client.next("INV").catch((error: Error) => failures.push(`gRPC ${when}: ${error.message}`));
      }
    };
    const restartEach = async () => {
      for (const id of cluster.ids) {
        await cluster.kill(id, "SIGTERM");
        await callEachNode(`while node ${id} is down`);
        await cluster.restart(id);
        await callEachNode(`after node ${id} is back`);
      }
    };
    // This one also calls while a node stops or starts. It retries, because such a node may ask it to.
    const application = new FolioClient({ addresses: [gateway.grpc], deadlineMs: WAIT_MS });
    t.teardown(() => application.close());
    const counters: number[] = [];
    let isDone = false;
    const keepDrawing = async () => {
      while (!isDone) {
        counters.push((await application.next("ROLLING")).counter);
        await pause(THINK_MS);
      }
    };
    await Promise.all([
      keepDrawing(),
      restartEach().finally(() => {
        isDone = true;
      }),
    ]);
    t.same(failures, []);
    t.equal(counters.at(-1), counters.length, "no number is lost");
  });
});
