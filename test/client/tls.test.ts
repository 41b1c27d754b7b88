import { createSecureServer, type Http2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import { credentials, Metadata, status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { FolioClient } from "../../src/client/folio-client.js";
import { NodeConnection } from "../../src/client/grpc/connection.js";
import { channelSecurity } from "../../src/client/grpc/tls.js";
import type { FolioClientOptions } from "../../src/client/grpc/transport.js";
import { trustedFetch } from "../../src/client/rest/fetch.js";
import { once } from "../cluster/harness/wait.js";
import { certify, testAuthority } from "../lib/certificates.js";
import { withoutIpv6, withoutSecondLoopback } from "../support/probes.js";

const { authority, cert: ca } = await testAuthority();
const REACHED = { code: "NOT_FOUND" };
const REJECTED = { code: "NOT_EXECUTED", message: /A certificate was rejected/ };

/** A server that answers every call with NOT_FOUND, and records the server names that clients send. */
async function serve(t: Test, host: string, certified = host) {
  const { cert, key } = await certify(authority, certified);
  const server = createSecureServer({ cert, key, allowHTTP1: true }, (_request, response) => {
    response.addTrailers({ "grpc-status": status.NOT_FOUND });
    response.writeHead(200, { "content-type": "application/grpc" }).end();
  });
  const names: unknown[] = [];
  const sessions: Http2Session[] = [];
  server.on("secureConnection", (socket) => names.push(socket.servername));
  server.on("session", (session) => sessions.push(session));
  await once(server.listen(0, host), "listening");
  t.teardown(() => {
    for (const session of sessions) session.destroy();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  return { address: `${host.includes(":") ? `[${host}]` : host}:${port}`, names };
}

function call(addresses: string[], options: Partial<FolioClientOptions> = {}): Promise<unknown> {
  const client = new FolioClient({ addresses, tls: { ca }, retry: { waitsForNodes: false }, ...options });
  return client.status("INV").finally(() => client.close());
}

for (const [host, other, scheme, skip] of [
  ["127.0.0.1", "127.0.0.2", "ipv4:", false],
  ["::1", "::2", "ipv6:", withoutIpv6],
] as const) {
  t.test(`the client reaches ${host} without sending it as the server name`, { skip }, async (t) => {
    const { address, names } = await serve(t, host);
    for (const start of ["", "dns:", "dns:///", scheme]) await t.rejects(call([start + address]), REACHED, start);
    t.same([...new Set(names)], ["folio.invalid"]);
  });

  t.test(`a certificate for another address or for the placeholder is rejected at ${host}`, { skip }, async (t) => {
    for (const certified of [other, "folio.invalid"]) {
      await t.rejects(call([(await serve(t, host, certified)).address]), REJECTED, certified);
    }
    await t.rejects(call([(await serve(t, host)).address], { tls: true }), REJECTED, "an unknown authority");
  });

  t.test(`the command line's requests check the certificate against ${host}`, { skip }, async (t) => {
    const options = { headers: { connection: "close" }, signal: AbortSignal.timeout(20_000) };
    const get = ({ address }: { address: string }) => trustedFetch(ca)(`https://${address}/`, options);
    t.equal((await get(await serve(t, host))).status, 200);
    await t.rejects(get(await serve(t, host, other)), { code: "ERR_TLS_CERT_ALTNAME_INVALID" });
  });
}

t.test("each node's certificate is checked against its own address", { skip: withoutSecondLoopback }, async (t) => {
  const swapped = [await serve(t, "127.0.0.1", "127.0.0.2"), await serve(t, "127.0.0.2", "127.0.0.1")];
  await t.rejects(call(swapped.map(({ address }) => address)), REJECTED);
});

t.test("a host name is sent as the server name, also with custom credentials", async (t) => {
  const { address, names } = await serve(t, "localhost");
  await t.rejects(call([address]), REACHED);
  await t.rejects(call([address], { channelCredentials: credentials.createSsl(Buffer.from(ca)) }), REACHED);
  t.same([...new Set(names)], ["localhost"]);
});

t.test("a replaced connection to an IP address sends the placeholder too", async (t) => {
  const { address, names } = await serve(t, "127.0.0.1");
  const security = channelSecurity({ ca }, address);
  const connection = new NodeConnection({ address, ...security, metadata: () => new Metadata() });
  t.teardown(() => connection.close());
  connection.reconnect();
  t.error(await new Promise((resolve) => connection.channel.waitForReady(Date.now() + 20_000, resolve)));
  t.same(names, ["folio.invalid"]);
});
