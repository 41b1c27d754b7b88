import { readdirSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import t, { type Test } from "tap";
import { FolioClient } from "../../src/client/folio-client.js";
import { newSigningKey } from "../server/api/harness/signer.js";
import { loneProcess } from "./harness/lone-process.js";
import { fetch, serves, until } from "./harness/wait.js";

const HOST = "127.0.0.1";
const KEYS = { API_KEYS: "erp: key-of-erp", ADMIN_API_KEYS: "ops: key-of-ops" };

/** Starts a single node with two worker processes. */
async function nodeWithWorkers(t: Test, env: NodeJS.ProcessEnv = {}) {
  const { node, folder, rest, grpc } = await loneProcess(t, {
    FRONT_PROCESSES: "2",
    LOG_REQUESTS: "true",
    ...KEYS,
    ...env,
  });
  const origin = `http://${HOST}:${rest}`;
  await until(() => serves(origin));
  const callRest = async (path: string, key = "key-of-erp", options: RequestInit = {}) => {
    const headers = { "x-api-key": key, ...(options.headers as Record<string, string>) };
    const response = await fetch(`${origin}${path}`, { ...options, headers });
    const told = await response.text();
    const body = told.startsWith("{") ? (JSON.parse(told) as Record<string, unknown>) : { text: told };
    return { status: response.status, headers: response.headers, body };
  };
  const lines = () =>
    readFileSync(join(folder, "node.log"), "utf8")
      .split("\n")
      .filter((line) => line !== "")
      .map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>);
  return { node, origin, grpcAddress: `${HOST}:${grpc}`, callRest, lines };
}

/** Sends raw bytes, and returns everything that the server sends until it closes the connection. */
async function sendRaw(origin: string, request: string): Promise<string> {
  const socket = connect(Number(new URL(origin).port), HOST);
  socket.write(request);
  return text(socket);
}

t.test(
  "a node with worker processes returns the same responses as a node without them, and shuts down cleanly",
  async (t) => {
    const { pem, publicKey } = newSigningKey();
    const signing = { SIGNING_KEY_FILE: join(t.testdir({ "key.pem": pem }), "key.pem") };
    const { node, origin, grpcAddress, callRest, lines } = await nodeWithWorkers(t, signing);
    await t.test("REST requests get the same responses through workers", async (t) => {
      t.match(await callRest("/api/v1/next/SG"), { status: 200, body: { full_number: "SG000001" } });
      const keyed = { headers: { "idempotency-key": "order-1" } };
      t.match(await callRest("/api/v1/next/SG", "key-of-erp", keyed), { body: { full_number: "SG000002" } });
      const again = await callRest("/api/v1/next/SG", "key-of-erp", keyed);
      t.match(again.body, { full_number: "SG000002" });
      t.equal(again.headers.get("idempotency-replayed"), "true");
      t.match(
        await callRest("/api/v1/next/SG", "key-of-ops", keyed),
        { body: { full_number: "SG000003" } },
        "idempotency keys are scoped to the caller",
      );
      t.has((await callRest("/api/v1/checkpoints?prefix=SG")).body, { checkpoints: [{ public_key: publicKey }] });
      const batch = {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: '{"prefix":"SG","count":3}',
      };
      t.match(await callRest("/api/v1/batch", "key-of-erp", batch), { body: { first_counter: 4, last_counter: 6 } });
      t.match(await callRest("/api/v1/next/SG", "made-up"), { status: 401, body: { code: "UNAUTHENTICATED" } });
      t.match(await callRest("/api/v1/next/SG", ""), { status: 401, body: { code: "UNAUTHENTICATED" } });
      t.match(await callRest("/api/v1/next/S%20G"), { status: 400, body: { errors: [{ field: "prefix" }] } });
      t.match(await callRest("/api/v1/next/SG", "key-of-erp", { method: "POST" }), { status: 405 });
      t.match(await callRest("/api/v1/status/SG"), { status: 200, body: { current_counter: 6 } });
      t.match(await callRest("/api/v1/audit/SG?limit=10"), {
        status: 200,
        body: { records: [{ principal: "erp" }, { principal: "erp" }, { principal: "ops" }, { principal: "erp" }] },
      });
      t.match(await callRest("/api/v1/config/SG", "key-of-erp", batch), { status: 403 });
      t.match((await callRest("/")).body["text"], /<!doctype html>/i);
    });
    await t.test("workers accept unusual HTTP requests, and reject cross-site draws from browsers", async (t) => {
      t.match(await sendRaw(origin, "GET /livez HTTP/1.0\r\n\r\n"), "HTTP/1.1 200 OK");
      const trailer = "GET /livez HTTP/1.1\r\nHost: localhost\r\nTrailer: x\r\nConnection: close\r\n\r\n";
      t.match(await sendRaw(origin, trailer), "HTTP/1.1 200 OK");
      const image =
        "GET /api/v1/next/SG HTTP/1.1\r\nHost: localhost\r\nReferer: http://elsewhere.example/\r\nConnection: close\r\n\r\n";
      t.match(await sendRaw(origin, image), "HTTP/1.1 403 Forbidden");
    });
    await t.test("gRPC calls get the same responses through workers", async (t) => {
      const client = new FolioClient({ addresses: [grpcAddress], apiKey: "key-of-erp" });
      t.equal((await client.next("SG")).fullNumber, "SG000007");
      const many = await Promise.all(Array.from({ length: 100 }, () => client.next("MANY")));
      t.equal(new Set(many.map(({ counter }) => counter)).size, 100);
      t.match(await client.status("MANY"), { currentCounter: 100 });
      await t.rejects(client.status("NONE"), { code: "NOT_FOUND" });
      for await (const event of client.events({ prefix: "MANY" })) {
        t.match(event, { prefix: "MANY" });
        break;
      }
      client.close();
    });
    await t.test(
      "calls through worker processes are counted in metrics and recorded with the caller's identity",
      async (t) => {
        const counted = async () => String((await callRest("/metrics")).body["text"]);
        await until(async () =>
          /http_requests_total\{method="GET",route="\/api\/v1\/next\/:prefix",status="200"\} 4/.test(await counted()),
        );
        const answered = (route: string) =>
          lines().find((line) => line["msg"] === "answered" && line["route"] === route);
        t.match(answered("/api/v1/status/:prefix"), { caller: HOST, pid: node.pid });
        t.match(answered("/api/v1/next/:prefix"), { caller: HOST });
      },
    );
    await t.test("a retry through workers returns the document date of the original draw", async (t) => {
      const client = new FolioClient({ addresses: [grpcAddress], apiKey: "key-of-erp" });
      t.teardown(() => client.close());
      await client.next("DATED", { documentRef: "7", documentDate: "2026-10-31" });
      const redated = await client.next("DATED", { documentRef: "7", documentDate: "2026-11-02" });
      const { body } = await callRest("/api/v1/next/DATED?document_ref=7&document_date=2026-11-02");
      t.same([redated.documentDate, body["document_date"]], ["2026-10-31", "2026-10-31"]);
      const undated = await client.next("DATED", { documentRef: "7" });
      t.strictSame([undated.dated, undated.documentDate, body["dated"]], ["2026-10-31", undefined, "2026-10-31"]);
    });
    await t.test("a worker process that exits is replaced, and clients keep working", async (t) => {
      const front = lines().find((line) => line["msg"] === "answered" && line["pid"] !== node.pid)?.["pid"];
      process.kill(Number(front), "SIGKILL");
      await until(() => lines().some((line) => String(line["msg"]).startsWith("a worker process exited")));
      // The worker's clients reconnect.
      await until(() => serves(origin));
      t.match(await callRest("/api/v1/next/SG"), { body: { full_number: "SG000008" } });
    });
    const events = await fetch(`${origin}/api/v1/events`, {
      headers: { accept: "text/event-stream", "x-api-key": "key-of-erp" },
    });
    const seen = events.text();
    const toldAt = performance.now();
    node.signal("SIGTERM");
    t.equal((await node.exited).code, 0);
    t.match(await seen, "id: ", "the event stream ends cleanly at shutdown");
    t.comment(`stopped after ${Math.round(performance.now() - toldAt)} ms`);
    await t.rejects(fetch(`${origin}/livez`));
  },
);

t.test("a node runs without workers if the path of its temporary folder is too long for a socket", async (t) => {
  const name = "long".repeat(27);
  const parent = t.testdir({ [name]: {} });
  const { callRest, lines } = await nodeWithWorkers(t, { TMPDIR: join(parent, name) });
  t.match(await callRest("/api/v1/next/SG"), { status: 200, body: { full_number: "SG000001" } });
  const logged = (text: string) => lines().find(({ msg }) => String(msg).includes(text));
  t.match(logged("no worker processes"), { level: "warn", msg: /shorter TMPDIR/ });
  t.has(logged("folio node listens"), { workers: 0 });
  t.same(readdirSync(join(parent, name)), []);
});
