import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import t from "tap";
import { StartupServer } from "../../../../src/server/node/join/startup-server.js";
import { certify, testAuthority, watched } from "../../../lib/certificates.js";

t.test("closing the startup server frees its port, even during a TLS handshake", async (t) => {
  const { authority, cert } = await testAuthority();
  const { watch } = await watched(t, "certs", await certify(authority, "127.0.0.1"), cert);
  const at = { host: "127.0.0.1", port: await freePort() };
  const startupServer = await StartupServer.open(at, { certificates: watch, allowsPlain: false });
  const caller = connect(at);
  const ended = once(caller, "close");
  await once(caller, "connect");
  // Once the node responds on the second connection, it has accepted the first.
  const plain = connect(at);
  plain.end("GET /livez HTTP/1.1\r\n\r\n");
  const [answer] = (await once(plain, "data")) as [Buffer];
  t.match(answer.toString(), "HTTP/1.1 400");
  await startupServer.close();
  await ended;
  const next = await StartupServer.open(at, undefined);
  t.equal((await fetch(`http://${at.host}:${at.port}/livez`)).status, 200);
  await next.close();
});

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, "close");
  return port;
}
