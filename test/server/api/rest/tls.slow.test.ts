import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { get } from "node:https";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { credentials } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { FolioRestClient } from "../../../../src/client/rest/client.js";
import { GetNextRequest, SequentialIDServiceClient } from "../../../../src/generated/sequentialid/sequential_id.js";
import { fetch, once } from "../../../cluster/harness/wait.js";
import { certifyNode, testAuthority, watched } from "../../../lib/certificates.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import { responseOf, startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { startTestServer } from "../harness/rest.js";

const { authority, cert: ca } = await testAuthority();

async function secured(t: Test, allowsPlain: boolean) {
  const { watch } = await watched(t, "node", await certifyNode(authority, 1), ca);
  return { certificates: watch, allowsPlain };
}

async function listening(t: Test, allowsPlain = false) {
  const server = await startTestServer(t, { tls: await secured(t, allowsPlain) });
  return { ...server, port: await server.app.listenAt("127.0.0.1", 0) };
}

function draw(server: string, trusted?: string): Promise<unknown> {
  const client = new FolioRestClient({
    servers: [server],
    ...(trusted === undefined ? {} : { ca: trusted }),
    deadlineMs: 3000,
  });
  return client.call({ method: "POST", path: "/next", body: { prefix: "SG" }, repeatability: "once" });
}

/** Resolves when the other side has ended the connection, in whatever way. */
function closed(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    socket.on("error", () => undefined).on("close", () => resolve());
    socket.resume();
  });
}

t.test("clients that trust the CA can draw over TLS; plaintext clients get an error", async (t) => {
  const { port } = await listening(t);
  t.match(await draw(`https://127.0.0.1:${port}`, ca), { full_number: "SG000001" });
  await t.rejects(draw(`https://127.0.0.1:${port}`), {
    code: "NOT_EXECUTED",
    message: /certificate .* is not trusted/,
  });
  const answer = await fetch(`http://127.0.0.1:${port}/livez`);
  t.equal(answer.status, 400);
  t.match(await answer.text(), /https:\/\//);
  await t.rejects(draw(`http://127.0.0.1:${port}`), { message: /This port requires TLS: use https:/ });
  const { stderr } = await folio(["next", "SG", "--server", `127.0.0.1:${port}`]);
  t.match(stderr, /requires TLS: use https:.* in --server or FOLIO_SERVER, and name ca.crt in --ca/);
});

t.test("the Kubernetes and Docker health probes pass with or without TLS", async (t) => {
  const { port } = await listening(t);
  for (const path of ["/livez", "/ready"]) {
    const request = get({ port, path, rejectUnauthorized: false, agent: false });
    const [answer] = (await once(request, "response")) as [{ readonly statusCode: number; resume(): void }];
    answer.resume();
    t.equal(answer.statusCode, 200, path);
  }
  const dockerfile = readFileSync(new URL("../../../../../Dockerfile", import.meta.url), "utf8");
  const [, command = ""] = /^HEALTHCHECK .*\\\n +CMD (.+)$/m.exec(dockerfile) ?? [];
  const [, ...parameters] = JSON.parse(command) as readonly string[];
  const { app } = await startTestServer(t);
  const plain = await app.listenAt("127.0.0.1", 0);
  for (const env of [{ PORT: String(port), TLS_DIR: "/tls" }, { PORT: String(plain) }]) {
    t.same(await once(spawn(process.execPath, parameters, { env, stdio: "inherit" }), "exit"), [0, null], "", env);
  }
});

t.test("during a migration, the port accepts both TLS and plaintext", async (t) => {
  const { port } = await listening(t, true);
  t.match(await draw(`https://127.0.0.1:${port}`, ca), { full_number: "SG000001" });
  t.match(await draw(`http://127.0.0.1:${port}`), { full_number: "SG000002" });
});

t.test("a node that is shutting down completes an in-flight TLS request", async (t) => {
  const { app, backend, port } = await listening(t);
  const usual = backend.result;
  let begun: () => void = () => undefined;
  const hasBegun = new Promise<void>((resolve) => {
    begun = resolve;
  });
  let go: () => void = () => undefined;
  const mayGo = new Promise<void>((resolve) => {
    go = resolve;
  });
  backend.result = async (command) => {
    begun();
    await mayGo;
    return usual(command);
  };
  const drawn = draw(`https://127.0.0.1:${port}`, ca);
  await hasBegun;
  const closed = app.close();
  go();
  t.match(await drawn, { full_number: "SG000001" });
  await closed;
});

t.test("a client that connects and stays silent, or stalls in the TLS handshake, doesn't block shutdown", async (t) => {
  const { app, port } = await listening(t);
  const silent = connect(port, "127.0.0.1");
  const halting = connect(port, "127.0.0.1");
  await Promise.all([once(silent, "connect"), once(halting, "connect")]);
  // The first three bytes of a TLS handshake.
  halting.write(Buffer.from([0x16, 0x03, 0x01]));
  const ended = [silent, halting].map(closed);
  await app.close();
  await Promise.all(ended);
});

t.test("gRPC works over TLS for clients that negotiate HTTP/2", async (t) => {
  const server = await startGrpcTestServer(t, { tls: await secured(t, false) });
  const client = new SequentialIDServiceClient(`localhost:${server.port}`, credentials.createSsl(Buffer.from(ca)));
  t.teardown(() => client.close());
  const request = GetNextRequest.fromPartial({ prefix: "SG" });
  t.match(await responseOf((done) => client.getNext(request, done)), { fullNumber: "SG000001" });
  const socket = connectTls({ host: "127.0.0.1", port: server.port, ca, ALPNProtocols: ["http/1.1"] });
  await closed(socket);
});
