import { once } from "node:events";
import { type AddressInfo, connect, type Socket } from "node:net";
import t, { type Test } from "tap";
import type { RestApp } from "../../../../src/server/api/rest/types.js";
import { until } from "../../../cluster/harness/wait.js";
import { withoutSecondLoopback } from "../../../support/probes.js";
import { ADMIN, drawn, startTestServer } from "../harness/rest.js";
import type { ScriptedBackend } from "../harness/scripted-backend.js";

t.test(
  "shutdown completes after the last response, regardless of the keep-alive timeout",
  { timeout: 20_000 },
  async (t) => {
    const { app, backend } = await startTestServer(t);
    const url = await app.listen({ host: "127.0.0.1", port: 0 });
    const release = holdDraw(backend);
    const answered = fetch(`${url}/api/v1/next/SG`);
    await until(() => backend.commands.length === 1);
    const closed = app.close();
    // Let the shutdown begin while the draw is pending. Node closes only the connections that are idle at that moment.
    await new Promise((resolve) => app.server.getConnections(resolve));
    release();
    const response = await answered;
    t.equal(response.status, 200);
    t.match(await response.json(), { full_number: "SG000001" });
    await closed;
    t.equal(app.server.listening, false);
  },
);

t.test(
  "a pipelined request isn't executed if the previous response closes the connection",
  { timeout: 20_000 },
  async (t) => {
    const { app, backend } = await startTestServer(t);
    const release = holdDraw(backend);
    const socket = await connected(t, app);
    let requests = 0;
    app.server.on("request", () => {
      requests += 1;
    });
    socket.write(WHOLE);
    await until(() => backend.commands.length === 1);
    await app.endKeepAlive();
    socket.write(WHOLE);
    await until(() => requests === 2);
    release();
    let answer = "";
    for await (const chunk of socket) answer += String(chunk);
    t.match(answer, /^HTTP\/1\.1 200 /);
    t.match(answer, /^connection: close\r$/im);
    t.equal(answer.match(/HTTP\/1\.1/g)?.length, 1);
    t.equal(backend.commands.length, 1);
  },
);

t.test(
  "on shutdown, the server waits for a busy client and sends Connection: close in the next response",
  { timeout: 20_000 },
  async (t) => {
    const { app } = await startTestServer(t);
    const socket = await connected(t, app);
    // With the clock stopped, the client counts as busy however slow this machine is.
    const now = performance.now();
    const clock = t.capture(performance, "now", () => now);
    socket.write(WHOLE);
    await once(socket, "data");
    let hasStoppedWaiting = false;
    const keepAliveEnded = app.endKeepAlive().then(() => {
      hasStoppedWaiting = true;
    });
    // The server reads the clock each time it checks the connection.
    const reads = clock.calls.length;
    await until(() => hasStoppedWaiting || clock.calls.length >= reads + 3);
    t.notOk(hasStoppedWaiting, "the server is still waiting for the next request");
    socket.write(WHOLE);
    let answer = "";
    for await (const chunk of socket) answer += String(chunk);
    t.match(answer, /^HTTP\/1\.1 200 [\s\S]*^connection: close\r$/im);
    await keepAliveEnded;
  },
);

t.test("on shutdown, the server drops connections that never sent anything", { timeout: 20_000 }, async (t) => {
  const { app } = await startTestServer(t);
  const url = await app.listen({ host: "127.0.0.1", port: 0 });
  const socket = connect({ host: "127.0.0.1", port: Number(new URL(url).port) });
  t.teardown(() => socket.destroy());
  const closed = once(socket.resume(), "close");
  await once(app.server, "connection");
  await app.close();
  await closed;
  t.equal(app.server.listening, false);
});

const JSON_HEAD = ["POST /api/v1/next HTTP/1.1", "Host: localhost", "Content-Type: application/json"];
const BODY = '{"prefix":"SG"}';
/** The text of a complete draw request. */
const WHOLE = [...JSON_HEAD, `Content-Length: ${BODY.length}`, "", BODY].join("\r\n");
/** Requests that are cut off at different points, so that the server is still waiting for the rest. */
const PARTS = {
  "incomplete headers": JSON_HEAD.join("\r\n"),
  "headers but no body": [...JSON_HEAD, "Content-Length: 15", "", ""].join("\r\n"),
  "headers and five bytes of the body": WHOLE.slice(0, -10),
  "only the first chunk of the body": [...JSON_HEAD, "Transfer-Encoding: chunked", "", "5", BODY.slice(0, 5), ""].join(
    "\r\n",
  ),
} as const;

for (const [what, text] of Object.entries(PARTS)) {
  t.test(`on shutdown, the server drops a connection that has received ${what}`, { timeout: 20_000 }, async (t) => {
    const { app, backend } = await startTestServer(t);
    let read = () => 0;
    app.server.once("connection", (accepted) => {
      read = () => accepted.bytesRead;
    });
    const socket = await connected(t, app);
    socket.resume().write(text);
    const closed = once(socket, "close");
    await until(() => read() === text.length);
    await app.close();
    await closed;
    t.same(backend.commands, []);
  });
}

t.test(
  "on shutdown, the server responds to complete requests and doesn't wait for a partial request pipelined behind them",
  { timeout: 20_000 },
  async (t) => {
    const { app, backend } = await startTestServer(t);
    const release = holdDraw(backend);
    const socket = await connected(t, app);
    socket.write(WHOLE + PARTS["headers and five bytes of the body"]);
    await until(() => backend.commands.length === 1);
    const silent = await connected(t, app);
    const closed = app.close();
    // Once the silent connection is dropped, the shutdown has checked all connections, including the one with the draw.
    await once(silent.resume(), "close");
    release();
    let answer = "";
    for await (const chunk of socket) answer += String(chunk);
    t.match(answer, /^HTTP\/1\.1 200 /);
    t.match(answer, "SG000001");
    await closed;
    t.equal(backend.commands.length, 1);
  },
);

t.test(
  "a client that doesn't read its response delays shutdown only until the drain timeout",
  { timeout: 20_000 },
  async (t) => {
    const { app, administration } = await startTestServer(t, { drainMs: 1 });
    let given = 0;
    let isBackupClosed = false;
    administration.chunks = async function* () {
      try {
        for (;;) {
          given += 1;
          yield new Uint8Array(65_536);
        }
      } finally {
        isBackupClosed = true;
      }
    };
    const socket = await connected(t, app);
    const head = ["GET /api/v1/cluster/backup HTTP/1.1", "Host: localhost", `X-API-Key: ${ADMIN["x-api-key"]}`, "", ""];
    socket.pause().write(head.join("\r\n"));
    // The client isn't reading. Wait until the socket buffers are full and the server stops taking chunks.
    let before = -1;
    await until(() => {
      const isFull = given > 0 && given === before;
      before = given;
      return isFull;
    });
    await app.close();
    await until(() => isBackupClosed);
    t.equal(app.server.listening, false);
  },
);

t.test(
  "shutdown drains connections on every address that the host name resolves to",
  { timeout: 20_000, skip: withoutSecondLoopback },
  async (t) => {
    const { app, backend } = await startTestServer(t, { lookup: async () => ["192.0.2.1", "127.0.0.1", "127.0.0.2"] });
    const port = await app.listenAt("several.test", 0);
    const release = holdDraw(backend);
    const caller = await connected(t, app, "127.0.0.2");
    caller.write(WHOLE);
    await until(() => backend.commands.length === 1);
    const silent = await connected(t, app, "127.0.0.2");
    let isClosed = false;
    const closed = app.close().then(() => {
      isClosed = true;
    });
    await once(silent.resume(), "close");
    t.notOk(isClosed, "the server stays open while a request is pending");
    const refused = connect({ host: "127.0.0.2", port });
    const [error] = await once(refused, "error");
    t.match(error, { code: "ECONNREFUSED" });
    release();
    let answer = "";
    for await (const chunk of caller) answer += String(chunk);
    t.match(answer, /^HTTP\/1\.1 200 /);
    await closed;
  },
);

async function connected(t: Test, app: RestApp, host = "127.0.0.1"): Promise<Socket> {
  if (!app.server.listening) await app.listen({ host, port: 0 });
  const { port } = app.server.address() as AddressInfo;
  const socket = connect({ host, port });
  t.teardown(() => socket.destroy());
  await Promise.all([once(socket, "connect"), once(app.server, "connection")]);
  return socket;
}

/** Makes the backend hold every draw from now on. @returns a function that completes the most recent one */
function holdDraw(backend: ScriptedBackend): () => void {
  let release = () => {};
  backend.result = () =>
    new Promise((resolve) => {
      release = () => resolve(drawn);
    });
  return () => release();
}
