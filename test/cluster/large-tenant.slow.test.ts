import { readdir, readFile } from "node:fs/promises";
import { type ClientRequest, get, type IncomingMessage } from "node:http";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { type ClientReadableStream, credentials, Metadata, status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { FolioRestClient } from "../../src/client/rest/client.js";
import {
  AuditRequest,
  ExportRecordsRequest,
  SequentialIDServiceClient,
  WatchRequest,
} from "../../src/generated/sequentialid/sequential_id.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { openClient } from "../support/client.js";
import { withFurtherCases } from "../support/further-cases.js";
import { nginx, withoutNginx } from "../support/nginx.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { ADMIN_KEY, HOST, realCluster } from "./harness/real-cluster.js";
import { fetch, once, until, WAIT_MS, within } from "./harness/wait.js";

/** With their long reasons, these records don't fit into the sockets' buffers, so an unread export stays open. */
const BIG_RECORDS = 10_000;

interface Tenants {
  readonly cluster: LocalCluster;
  /** Each tenant's restricted key. */
  readonly big: string;
  readonly small: string;
}

async function twoTenants(t: Test, workers: string): Promise<Tenants> {
  const cluster = await realCluster(t, { nodes: 1, env: { FRONT_PROCESSES: workers } });
  const admin = new FolioRestClient({ servers: [cluster.rest(1)], apiKey: ADMIN_KEY, deadlineMs: WAIT_MS });
  const post = (path: string, body: Record<string, unknown>) =>
    admin.call({ method: "POST", path, body, repeatability: "once" });
  await post("/next", { prefix: "small:INV" });
  await post("/config/big:INV", { format_template: "INV{SEQ:5}" });
  for (let first = 1; first <= BIG_RECORDS; first += 500) {
    const numbers = Array.from({ length: 500 }, (_, index) => ({
      full_number: `INV${String(first + index).padStart(5, "0")}`,
    }));
    await post("/import/big:INV", { numbers, reason: "r".repeat(500) });
  }
  const keyOf = async (name: string): Promise<string> =>
    Object(await post("/keys", { name, role: "reader", prefixes: [`${name}:*`] })).key;
  return { cluster, big: await keyOf("big"), small: await keyOf("small") };
}

/** The large tenant's calls. Each resolves to whether the node admitted it. Streams are then left open and unread. */
interface Load {
  search(): Promise<boolean>;
  download(): Promise<boolean>;
  follow(): Promise<boolean>;
  stop(): void;
}

function restLoad({ cluster, big }: Tenants): Load {
  const requests: ClientRequest[] = [];
  const open = (path: string, accept = "*/*") =>
    new Promise<boolean>((resolve) => {
      const options = { headers: { "x-api-key": big, accept }, agent: false };
      const request = get(`${cluster.rest(1)}/api/v1/${path}`, options, ({ statusCode }: IncomingMessage) =>
        resolve(statusCode === 200),
      );
      requests.push(request.on("error", () => undefined));
    });
  return {
    search: () => open("audit/big:INV?correlation_id=none"),
    download: () => open("export/big:INV"),
    follow: () => open("events?prefix=big:INV&after=latest", "text/event-stream"),
    stop: () => {
      for (const request of requests) request.destroy();
    },
  };
}

function grpcLoad({ cluster, big }: Tenants): Load {
  const client = new SequentialIDServiceClient(cluster.grpc(1), credentials.createInsecure());
  const key = new Metadata();
  key.set("x-api-key", big);
  const prefix = "big:INV";
  const calls: { cancel(): void }[] = [];
  const open = (stream: ClientReadableStream<unknown>) => {
    calls.push(stream);
    return new Promise<boolean>((resolve) => {
      stream.once("readable", () => stream.readableLength > 0 && resolve(true));
      stream.on("error", () => resolve(false));
    });
  };
  return {
    search: () =>
      new Promise((resolve) => {
        const request = AuditRequest.fromPartial({ prefix, correlationId: "none" });
        calls.push(client.audit(request, key, (error) => resolve(error?.code !== status.UNAVAILABLE)));
      }),
    download: () => open(client.exportRecords(ExportRecordsRequest.fromPartial({ prefix }), key)),
    follow: () => open(client.watch(WatchRequest.fromPartial({ prefix, after: "latest" }), key)),
    stop: () => {
      for (const call of calls) call.cancel();
      client.close();
    },
  };
}

async function admitted(count: number, call: () => Promise<boolean>): Promise<number> {
  return (await within(`${count} responses`, Promise.all(Array.from({ length: count }, call)))).filter(Boolean).length;
}

/** Reads as the small tenant over both protocols, without retries. */
async function readAsSmallTenant(t: Test, { cluster, small }: Tenants): Promise<void> {
  const month = new Date().toISOString().slice(0, 7);
  const paths = [
    "audit/small:INV?limit=10",
    "gaps/small:INV",
    `periods/small:INV/report?period=${month}`,
    "export/small:INV",
  ];
  for (const path of [...paths, "events?prefix=small:INV&limit=1"]) {
    const response = await fetch(`${cluster.rest(1)}/api/v1/${path}`, { headers: { "x-api-key": small } });
    t.equal(response.status, 200, path, { body: await response.text() });
  }
  const retry = { attemptsMax: 1 };
  const client = openClient(t, { addresses: [cluster.grpc(1)], apiKey: small, retry, deadlineMs: WAIT_MS });
  t.equal((await client.audit({ prefix: "small:INV" })).records.length, 1);
  for (const stream of [client.exportRecords("small:INV"), client.events({ prefix: "small:INV" })]) {
    t.match(await stream.next(), { done: false });
    await stream.return();
  }
}

/**
 * A TCP proxy to the node. After `hold(action)`, it pauses the next large response after 200 kB, runs `action`, and
 * then continues.
 */
async function slowLink(t: Test, node: URL) {
  let midway: (() => Promise<void>) | undefined;
  const server = createServer((gateway) => {
    const upstream = connect(Number(node.port), node.hostname);
    const passOn = async function* (chunks: AsyncIterable<Buffer>) {
      for await (const chunk of chunks) {
        yield chunk;
        if (upstream.bytesRead < 200_000) continue;
        await midway?.();
        midway = undefined;
      }
    };
    gateway.pipe(upstream);
    pipeline(upstream, passOn, gateway).catch(() => undefined);
  });
  t.teardown(() => server.close());
  await once(server.listen(0, HOST), "listening");
  const hold = (action: () => Promise<void>) => {
    midway = action;
  };
  return { address: `${HOST}:${(server.address() as AddressInfo).port}`, hold };
}

/** Exports twice through nginx: once completely, and once while the node is killed halfway. The node stays down. */
async function exportThroughNginx(t: Test, { cluster, big }: Tenants): Promise<void> {
  const link = await slowLink(t, new URL(cluster.rest(1)));
  const { rest } = await nginx(
    t,
    ({ rest }) => `server { listen ${rest}; location / { proxy_pass http://${link.address}; } }`,
  );
  const folder = temporaryFolder(t);
  const save = (name: string) =>
    folio(["export", "big:INV", join(folder, name), "--server", rest], { FOLIO_API_KEY: big });

  t.match(await save("whole.ndjson"), { code: 0 });
  const lines = (await readFile(join(folder, "whole.ndjson"), "utf8")).split("\n");
  t.same(
    [lines.length, lines.at(-1)],
    [BIG_RECORDS + 2, ""],
    "the definition and every number, and nothing after them",
  );

  link.hold(() => cluster.kill(1));
  t.match(await save("half.ndjson"), { code: 6, stderr: /ended early/ });
  t.same(await readdir(folder), ["whole.ndjson"]);
}

for (const workers of withFurtherCases(["0"], ["1"])) {
  t.test(`a node with ${workers} worker processes and a large tenant`, async (t) => {
    const tenants = await twoTenants(t, workers);

    for (const [protocol, loadOf] of Object.entries({ REST: restLoad, gRPC: grpcLoad })) {
      await t.test(`a small tenant can still read while the large one is at its limits over ${protocol}`, async (t) => {
        const load = loadOf(tenants);
        t.teardown(load.stop);
        t.equal(await admitted(300, load.follow), 250, "streams");
        t.equal(await admitted(17, load.download), 16, "downloads");
        const searches: boolean[] = [];
        for (let count = 0; count < 80; count++) void load.search().then((isAdmitted) => searches.push(isAdmitted));
        await until(() => searches.includes(false), { pollMs: 1 });
        await readAsSmallTenant(t, tenants);
        t.ok(searches.length < 80, "the large tenant's searches are still waiting");
      });
    }

    await t.test("behind nginx's defaults, an export is whole or leaves no file", { skip: withoutNginx() }, (t) =>
      exportThroughNginx(t, tenants),
    );
  });
}
