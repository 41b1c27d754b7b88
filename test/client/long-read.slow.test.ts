import { setTimeout as sleep } from "node:timers/promises";
import fc from "fast-check";
import t, { type Test } from "tap";
import { FolioRestClient } from "../../src/client/rest/client.js";
import { sendForFile, sendJson } from "../../src/client/rest/core.js";
import { whileWorking } from "../../src/client/rest/long-read.js";
import { OperatingFailure } from "../../src/lib/errors.js";
import { fetch, WAIT_MS } from "../cluster/harness/wait.js";
import { draw, NumberingWorld } from "../sequence/world.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/rest.js";
import { failureOf } from "../support/client.js";

/** Copied instead of imported, because released clients and nodes depend on the type and on the frames' layout. */
const FRAMED = "application/vnd.folio.frames";
const HEARTBEAT = Buffer.alloc(5);
const data = (text: string) => Buffer.from([1, 0, 0, 0, Buffer.byteLength(text), ...Buffer.from(text)]);
const SUMMARY = { prefix: "INV", months: ["März"] };
const CALL = { path: "/summary/INV" };
const DEADLINE_MS = 20;

type Script = () => AsyncIterator<Uint8Array, undefined>;

function framed(script: Script): Response {
  const chunks = script();
  const body = new ReadableStream({
    pull: async (stream) => {
      const { value } = await chunks.next();
      if (value === undefined) stream.close();
      else stream.enqueue(value);
    },
  });
  return new Response(body, { headers: { "content-type": FRAMED } });
}

/** A client of two nodes, whose attempts get these responses in turn. */
function scripted(t: Test, ...scripts: Script[]) {
  const hosts: string[] = [];
  t.capture(globalThis, "fetch", async (url: string) => framed(scripts[hosts.push(new URL(url).host) - 1] ?? frozen));
  return { hosts, client: new FolioRestClient({ servers: ["127.0.0.1:1", "127.0.0.1:2"], deadlineMs: DEADLINE_MS }) };
}

const slow: Script = async function* () {
  yield HEARTBEAT;
  await sleep(3 * DEADLINE_MS);
  yield data(JSON.stringify(SUMMARY));
  return undefined;
};

const frozen: Script = async function* () {
  yield HEARTBEAT;
  return await new Promise<undefined>(() => undefined);
};

/** Lets the 30 s of silence pass quickly. */
function shortenSilence(t: Test): void {
  const { setTimeout: start } = globalThis;
  t.capture(globalThis, "setTimeout", (run: () => void, ms: number) => start(run, ms === 30_000 ? 1000 : ms));
}

t.test("a long read outlasts the default deadline, and isn't started again", async (t) => {
  const { client, hosts } = scripted(t, slow);
  t.strictSame((await client.longRead(CALL)).body, SUMMARY);
  t.equal(hosts.length, 1);
});

t.test("an explicit deadline ends a long read although the node is working", async (t) => {
  const { client } = scripted(t, slow, slow);
  t.match((await failureOf(t, client.longRead(CALL, DEADLINE_MS), "NOT_EXECUTED")).message, "in time");
});

t.test("a long read moves to another node if its node falls silent after the default deadline", async (t) => {
  shortenSilence(t);
  const { client, hosts } = scripted(t, frozen, slow);
  t.strictSame((await client.longRead(CALL)).body, SUMMARY);
  t.equal(new Set(hosts).size, 2);
});

t.test("a long read fails once every node has fallen silent", async (t) => {
  shortenSilence(t);
  const { client, hosts } = scripted(t);
  await failureOf(t, client.longRead(CALL), "NOT_EXECUTED");
  t.equal(hosts.length, 2);
});

t.test("frames are read wherever their chunks end, and a response that is cut off fails", async (t) => {
  const json = JSON.stringify(SUMMARY);
  const whole = Buffer.concat([HEARTBEAT, data(json.slice(0, 9)), HEARTBEAT, data(json.slice(9))]);
  const read = async (bytes: Buffer, size: number) => {
    const response = framed(async function* () {
      for (let start = 0; start < bytes.length; start += size) yield bytes.subarray(start, start + size);
      return undefined;
    });
    const request = whileWorking({ path: "api/v1/summary/INV", timeoutMs: WAIT_MS, fetch: async () => response });
    return JSON.stringify((await sendJson(new URL("http://127.0.0.1:1"), request)).body);
  };
  const lengths = fc.integer({ min: 1, max: whole.length });
  const property = fc.asyncProperty(lengths, lengths, async (size, lost) => {
    const cut = await read(whole.subarray(0, -lost), size).catch(() => "failed");
    return cut === "failed" && (await read(whole, size)) === json;
  });
  await t.resolves(fc.assert(property, { seed: 1 }));
});

t.test("a download in frames fails with the same message wherever it is cut", async (t) => {
  const whole = Buffer.concat([HEARTBEAT, data("a,b\n"), data("1,2\n")]);
  for (let length = 1; length <= whole.length; length++) {
    const response = new Response(whole.subarray(0, length), { headers: { "content-type": FRAMED } });
    const request = whileWorking({ path: "api/v1/export/INV", timeoutMs: WAIT_MS, fetch: async () => response });
    const saved = sendForFile(new URL("http://127.0.0.1:1"), request, (file) => file.text());
    t.match((await failureOf(t, saved, "NOT_EXECUTED")).message, /the download from .* ended early/);
  }
});

/** A node whose reads wait for `finish`. */
async function busyNode(t: Test) {
  const world = new NumberingWorld();
  world.apply(draw("INV"));
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  let finish: (failure?: Error) => void = () => undefined;
  const finished = new Promise<Error | undefined>((resolve) => {
    finish = resolve;
  });
  const query = backend.query.bind(backend);
  backend.query = async (...parameters) => {
    const failure = await finished;
    if (failure !== undefined) throw failure;
    return query(...parameters);
  };
  const origin = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  return { app, finish, base: new URL(origin), url: (path: string) => new URL(`/api/v1/${path}`, origin) };
}

t.test("a node sends heartbeats during a report, a summary and an export, and then the usual response", async (t) => {
  const { finish, base, url } = await busyNode(t);
  const heartbeats = [0, 0, 0];
  const request = (call: number, path: string) => {
    const onHeartbeat = () => {
      heartbeats[call] = Number(heartbeats[call]) + 1;
      if (heartbeats.every((count) => count >= 2)) finish();
    };
    return whileWorking({ path: `api/v1/${path}`, timeoutMs: WAIT_MS }, { onHeartbeat });
  };
  const [report, summary, exported] = await Promise.all([
    sendJson(base, request(0, "periods/INV/report?period=2026")),
    sendJson(base, request(1, "summary/INV")),
    sendForFile(base, request(2, "export/INV"), (file) => file.text()),
  ]);
  t.match(report.body, { total: 1, seal: String });
  t.strictSame(summary.body, await (await fetch(url("summary/INV"))).json());
  t.equal(exported, await (await fetch(url("export/INV"))).text());
});

t.test("an error after the first heartbeat reaches the client with its code and status", async (t) => {
  const { finish, base } = await busyNode(t);
  const onHeartbeat = () => finish(new OperatingFailure("NOT_EXECUTED", "The node is stopping."));
  const call = sendJson(base, whileWorking({ path: "api/v1/summary/INV", timeoutMs: WAIT_MS }, { onHeartbeat }));
  t.match(await failureOf(t, call, "NOT_EXECUTED"), { status: 503, message: "The node is stopping." });
});

t.test("a node doesn't close a plain caller's idle connection while it works on an export", async (t) => {
  const { app, finish, url } = await busyNode(t);
  app.server.once("request", ({ socket }) => socket.setTimeout(200, () => finish()));
  t.match(await (await fetch(url("export/INV"))).text(), /^\{"record":1,/);
});
