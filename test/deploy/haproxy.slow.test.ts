// Runs the shipped haproxy.cfg, without TLS, in front of one node's servers.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { credentials, Metadata } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { isInstalled } from "../../bench/lib/child.js";
import { ServerProcess } from "../../bench/systems/server-process.js";
import { freePorts } from "../../cluster/free-ports.js";
import { GetNextRequest, SequentialIDServiceClient } from "../../src/generated/sequentialid/sequential_id.js";
import { ApiKeys } from "../../src/server/api/auth/api-keys.js";
import { LOOPBACK_ONLY } from "../../src/server/api/auth/keyless.js";
import { TrustedProxies } from "../../src/server/api/auth/trusted-proxies.js";
import { fetch, serves, until } from "../cluster/harness/wait.js";
import { root } from "../docs/page.js";
import { responseOf, startTestServer as startGrpc } from "../server/api/harness/grpc.js";
import { startTestServer as startRest } from "../server/api/harness/rest.js";
import { skipUnless, withoutSecondLoopback } from "../support/probes.js";
import { temporaryFolder } from "../support/temporary-folder.js";

const CALLER = "127.0.0.1";
/** The proxy calls from its own address, so that the node can trust it without trusting the caller. */
const PROXY = "127.0.0.2";
const FORGED = "203.0.113.9";

/** Debian's /usr/sbin is only on root's PATH. */
const program = ["haproxy", "/usr/sbin/haproxy"].find(isInstalled);
const skip = skipUnless(program !== undefined, "needs HAProxy (Debian: haproxy)") || withoutSecondLoopback;

/** @param node the node's ports on loopback. @returns the proxy's addresses, as `host:port` */
async function haproxy(t: Test, node: { readonly rest: string; readonly grpc: number }) {
  const ports = (await freePorts(1, CALLER))(1);
  const proxy = { rest: `${CALLER}:${ports.rest}`, grpc: `${CALLER}:${ports.grpc}` };
  const path = join(temporaryFolder(t), "haproxy.cfg");
  const settings = readFileSync(join(root, "cluster/proxy/haproxy.cfg"), "utf8")
    .replace(/^ {2}server folio-[2-5] .*\n/gm, "")
    .replace(/folio-1:8080|folio-1:9090|port 8080|bind :8000|bind :9000/g, (text) => {
      if (text === "port 8080") return `port ${node.rest}`;
      if (text.startsWith("bind")) return `bind ${text.endsWith("8000") ? proxy.rest : proxy.grpc}`;
      return `127.0.0.1:${text.endsWith("8080") ? node.rest : node.grpc} source ${PROXY}`;
    });
  writeFileSync(path, settings);
  const server = new ServerProcess(program ?? "haproxy", ["-db", "-f", path]);
  t.teardown(() => server.stop("SIGKILL"));
  await server.waitUntil(() => serves(`http://${proxy.rest}`));
  return proxy;
}

t.test("behind HAProxy, a node sees each caller's address, and no caller can name another", { skip }, async (t) => {
  const access = new ApiKeys({ clients: [], admins: [], keyless: { ...LOOPBACK_ONLY, allowAnonymous: true } });
  const options = { access, proxies: new TrustedProxies([PROXY]), logRequests: true };
  const [rest, grpc] = [await startRest(t, options), await startGrpc(t, options)];
  const { port } = new URL(await rest.app.listen({ host: "127.0.0.1", port: 0 }));
  const proxy = await haproxy(t, { rest: port, grpc: grpc.port });
  const client = new SequentialIDServiceClient(proxy.grpc, credentials.createInsecure());
  t.teardown(() => client.close());

  for (const headers of [{}, { "x-forwarded-for": FORGED }]) {
    t.equal((await fetch(`http://${proxy.rest}/api/v1/next/SG`, { headers })).status, 200);
    const request = GetNextRequest.fromPartial({ prefix: "SG" });
    await responseOf((done) => client.getNext(request, Metadata.fromHttp2Headers(headers), done));
  }
  for (const [name, { log }] of Object.entries({ rest, grpc })) {
    const draws = () => log.filter((line) => line["msg"] === "answered" && /next/i.test(JSON.stringify(line)));
    await until(() => draws().length === 2);
    t.has(draws(), [{ caller: CALLER }, { caller: CALLER }], name);
  }
});
