import { once } from "node:events";
import { createServer, Socket } from "node:net";
import { connect } from "node:tls";
import { pino } from "pino";
import t from "tap";
import { ConnectionBudget, ConnectionLimit } from "../../src/lib/net/connection-limit.js";
import { until } from "../cluster/harness/wait.js";
import { startTestServer } from "../server/api/harness/rest.js";
import { withoutSecondLoopback } from "../support/probes.js";
import { silentConnection, stayingConnections, takesTwoConnections } from "../support/silent-connection.js";
import { certifyNode, testAuthority, watched } from "./certificates.js";

t.test(
  "at the connection limit, the connection that has been idle longest is closed, and the eviction is logged once",
  async (t) => {
    const { app, log } = await startTestServer(t, { connectionsMax: 2 });
    const url = await app.listen({ host: "127.0.0.1", port: 0 });
    const port = Number(new URL(url).port);
    // Opens five idle connections, and checks that the server keeps only the newest two.
    await takesTwoConnections(t, port);
    t.match(
      log.filter(({ connections_max }) => connections_max !== undefined),
      // 40 is pino's level for warnings.
      [{ level: 40, connections_max: 2, dropped: 1 }],
    );
    t.equal((await fetch(`${url}/livez`)).status, 200, "a new caller is served");
  },
);

t.test("a connection isn't evicted until its request finishes", async (t) => {
  const { app } = await startTestServer(t, { connectionsMax: 1 });
  const port = await app.listenAt("127.0.0.1", 0);
  const busy = await silentConnection(t, port);
  busy.write(
    "POST /api/v1/next HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 2\r\n\r\n{",
  );
  await once(app.server, "request");
  const refused = await silentConnection(t, port);
  await until(() => refused.closed);
  busy.write("}");
  t.match(String(await once(busy, "data")), /^HTTP\/1.1 400/);
  t.equal((await fetch(`http://127.0.0.1:${port}/livez`)).status, 200);
  await until(() => busy.closed);
});

t.test(
  "all addresses of a host name share one connection limit",
  { timeout: 20_000, skip: withoutSecondLoopback },
  async (t) => {
    const { app } = await startTestServer(t, { connectionsMax: 2, lookup: async () => ["127.0.0.1", "127.0.0.2"] });
    const port = await app.listenAt("several.test", 0);
    t.equal(await stayingConnections(t, port, ["127.0.0.1", "127.0.0.2"]), 2);
  },
);

/**
 * A connection limit for which the test reports drops itself. `loggedCounts` collects the count in each line that is logged.
 */
function scriptedLimit(logIntervalMs: number) {
  const loggedCounts: unknown[] = [];
  const sink = { write: (line: string) => loggedCounts.push((JSON.parse(line) as { dropped: unknown }).dropped) };
  const cap = new ConnectionLimit({ edge: "REST", connectionsMax: 2, logger: pino({}, sink), logIntervalMs });
  const server = createServer();
  cap.watch(server);
  return { cap, loggedCounts, drop: () => server.emit("drop") };
}

t.test(
  "the first dropped connection is logged immediately, and later drops are logged in a periodic summary",
  async (t) => {
    const { cap, loggedCounts, drop } = scriptedLimit(20);
    for (let connection = 0; connection < 5; connection += 1) drop();
    t.strictSame(loggedCounts, [1]);
    await until(() => loggedCounts.length === 2);
    t.strictSame(loggedCounts, [1, 4]);
    drop();
    await until(() => loggedCounts.length === 3);
    t.strictSame(loggedCounts, [1, 4, 1]);
    cap.close();
  },
);

t.test("dropped connections that haven't been logged yet are logged on close", async (t) => {
  const { cap, loggedCounts, drop } = scriptedLimit(3_600_000);
  for (let connection = 0; connection < 5; connection += 1) drop();
  cap.close();
  t.strictSame(loggedCounts, [1, 4]);
  cap.close();
  t.strictSame(loggedCounts, [1, 4]);
});

/**
 * Offers a new connection to the limit, which may destroy it or an older one.
 * @param idleSince when the connection became idle; undefined for a busy one
 */
function offer(limit: ConnectionLimit, idleSince?: number): Socket {
  const socket = new Socket();
  limit.admits(socket, () => idleSince);
  return socket;
}

const QUIET = { edge: "REST", connectionsMax: 2, logger: pino({ level: "silent" }) };

t.test("ports with a shared budget evict each other's idle connections, but no busy ones", async (t) => {
  const shared = { ...QUIET, budget: new ConnectionBudget(3) };
  const [one, other] = [new ConnectionLimit(shared), new ConnectionLimit(shared)];
  const busy = offer(other);
  const sockets = [busy, offer(one, 1), offer(one), offer(other), offer(one)];
  t.same(
    sockets.map(({ destroyed }) => destroyed),
    [false, true, false, false, true],
  );
  await once(busy.destroy(), "close");
  t.notOk(offer(one).destroyed, "a closed connection makes room at any port");
});

t.test("a limit for idle connections admits new ones however many are busy", async (t) => {
  const limit = new ConnectionLimit({ ...QUIET, countsOnlyIdle: true });
  const sockets = [undefined, undefined, undefined, 1, 2, 3].map((idleSince) => offer(limit, idleSince));
  t.same(
    sockets.map(({ destroyed }) => destroyed),
    [false, false, false, true, false, false],
  );
});

t.test(
  "with TLS, a connection counts once, and is evicted during its handshake but not during a request",
  async (t) => {
    const { authority, cert } = await testAuthority();
    const { watch } = await watched(t, "one", await certifyNode(authority, 1), cert);
    const { app } = await startTestServer(t, { connectionsMax: 3, tls: { certificates: watch, allowsPlain: false } });
    const port = await app.listenAt("127.0.0.1", 0);
    const busy = connect({ host: "127.0.0.1", port, ca: cert, servername: "node-1.folio" });
    t.teardown(() => busy.destroy());
    busy.write(
      "POST /api/v1/next HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 2\r\n\r\n{",
    );
    await once(app.server, "request");
    await takesTwoConnections(t, port);
    busy.write("}");
    t.match(String(await once(busy, "data")), /^HTTP\/1.1 400/);
  },
);
