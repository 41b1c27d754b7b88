import { once } from "node:events";
import { createServer } from "node:net";
import { pino } from "pino";
import t from "tap";
import { ConnectionLimit } from "../../src/lib/net/connection-limit.js";
import { startTestServer } from "../api/harness/rest.js";
import { until } from "../cluster/harness/wait.js";
import { silentConnection, stayingConnections, takesTwoConnections } from "../support/silent-connection.js";

t.test(
  "at the connection limit, the connection that has been idle longest is closed, and the eviction is logged once",
  async (t) => {
    const { app, log } = await startTestServer(t, { connectionsMax: 2 });
    const url = await app.listen({ host: "127.0.0.1", port: 0 });
    const port = Number(new URL(url).port);
    await takesTwoConnections(t, port);
    t.match(
      log.filter(({ connections_max }) => connections_max !== undefined),
      [{ level: 40, connections_max: 2, dropped: 1 }],
    );
    t.equal((await fetch(`${url}/livez`)).status, 200, "a new caller is served");
  },
);

t.test("a connection isn't evicted until its request finishes", async (t) => {
  const { app } = await startTestServer(t, { connectionsMax: 1 });
  const port = await app.listenAt("127.0.0.1", 0);
  const busy = await silentConnection(t, port);
  busy.write("POST /api/v1/next HTTP/1.1\r\nhost: a\r\ncontent-type: application/json\r\ncontent-length: 2\r\n\r\n{");
  await once(app.server, "request");
  const refused = await silentConnection(t, port);
  await until(() => refused.closed);
  busy.write("}");
  t.match(String(await once(busy, "data")), /^HTTP\/1.1 400/);
  t.equal((await fetch(`http://127.0.0.1:${port}/livez`)).status, 200);
  await until(() => busy.closed);
});

t.test("all addresses of a host name share one connection limit", { timeout: 20_000 }, async (t) => {
  const { app } = await startTestServer(t, { connectionsMax: 2, lookup: async () => ["127.0.0.1", "127.0.0.2"] });
  const port = await app.listenAt("several.test", 0);
  t.equal(await stayingConnections(t, port, ["127.0.0.1", "127.0.0.2"]), 2);
});

/** A connection limit whose drops the test triggers by hand, with its log lines. */
function scriptedCap(logIntervalMs: number) {
  const told: unknown[] = [];
  const sink = { write: (line: string) => told.push((JSON.parse(line) as { dropped: unknown }).dropped) };
  const cap = new ConnectionLimit({ edge: "REST", connectionsMax: 2, logger: pino({}, sink), logIntervalMs });
  const server = createServer();
  cap.watch(server);
  return { cap, told, drop: () => server.emit("drop") };
}

t.test(
  "the first dropped connection is logged immediately, and later drops are logged in a periodic summary",
  async (t) => {
    const { cap, told, drop } = scriptedCap(20);
    for (let connection = 0; connection < 5; connection += 1) drop();
    t.strictSame(told, [1]);
    await until(() => told.length === 2);
    t.strictSame(told, [1, 4]);
    drop();
    await until(() => told.length === 3);
    t.strictSame(told, [1, 4, 1]);
    cap.close();
  },
);

t.test("dropped connections that haven't been logged yet are logged on close", async (t) => {
  const { cap, told, drop } = scriptedCap(3_600_000);
  for (let connection = 0; connection < 5; connection += 1) drop();
  cap.close();
  t.strictSame(told, [1, 4]);
  cap.close();
  t.strictSame(told, [1, 4]);
});
