import { Registry } from "prom-client";
import t from "tap";
import { ApiKeys } from "../../../src/server/api/auth/api-keys.js";
import { loadConfig } from "../../../src/server/config/config.js";
import { PLUGINS } from "../../../src/server/node/plugins/registry.js";
import { securityWarnings } from "../../../src/server/node/security-warnings.js";
import { registerSafetyGauge } from "../../../src/server/node/telemetry/metrics/scraped.js";

function notesOf(env: NodeJS.ProcessEnv, hasBackup = true) {
  const config = loadConfig(env);
  const access = new ApiKeys({ clients: config.apiKeys, admins: config.adminApiKeys, keyless: config });
  return securityWarnings({
    config,
    access,
    plugins: PLUGINS,
    lastBackup: hasBackup ? { time: 1, index: 1, bytes: 1 } : undefined,
  });
}

/** Settings under which other machines can reach the node. */
const exposed = { HOST: "10.0.0.1" };
/** Settings under which they need no secret. */
const anonymous = { ...exposed, ALLOW_ANONYMOUS: "true" };
/** Settings that protect every port with keys and TLS. */
const secured = { API_KEYS: "a-key", ADMIN_API_KEYS: "another-key", TLS_DIR: "/tls", PEER_TLS_DIR: "/tls" };

t.test("security warnings say what is exposed, to whom, and which setting protects it", async (t) => {
  t.same(notesOf({ ...exposed, ...secured }), []);
  for (const [env, about, problem, remedy] of [
    [
      { API_KEYS: "" },
      "draws",
      /over the network can draw numbers and read everything without a key \(ALLOW_ANONYMOUS\)/,
      /API_KEYS/,
    ],
    [{ ADMIN_API_KEYS: "admin-demo" }, "administration", /change everything with .*admin-demo/, /ADMIN_API_KEYS/],
    [{ DEMO_ENABLED: "true" }, "demonstrations", /demo mode is on/, /DEMO_ENABLED=false/],
    [{ TLS_DIR: "" }, "callers", /unencrypted/, /TLS_DIR/],
    [{ PEER_TLS_DIR: "" }, "peers", /peer port 7070 has no TLS on 10\.0\.0\.1/, /PEER_TLS_DIR/],
    [{ ADMIN_API_KEYS: "ops: a-long-secret" }, "administration", /well-known key a-long-secret/, /ADMIN_API_KEYS/],
    [{ API_KEYS: "another-long-secret" }, "draws", /well-known key another-long-secret/, /API_KEYS/],
    [{ API_KEYS: "demo" }, "draws", /well-known key demo/, /API_KEYS/],
  ] as const) {
    t.match(notesOf({ ...anonymous, ...secured, ...env }), [{ about, problem, remedy, isExposed: true }], about);
  }
  const shop = { INVENTORY_PORT: "8081", USERS_PORT: "8091" };
  t.same(notesOf({ ...anonymous, ...secured, ...shop }), []);
  const noSecrets = { API_KEYS: "", ADMIN_API_KEYS: "admin-demo" };
  t.same(notesOf({ ...exposed, ...secured, ...shop, ...noSecrets }), [], "without ALLOW_ANONYMOUS, nothing is open");
  const withStock = notesOf({ ...anonymous, ...secured, ...shop, API_KEYS: "" });
  t.match(withStock[1], { about: "stock", problem: /built-in key demo/, remedy: "set API_KEYS" });
  t.match(withStock[2], { about: "orders", problem: /without a key/, remedy: "set API_KEYS" });
  t.match(notesOf({ ...exposed, ...secured }, false), [{ about: "backups", remedy: /folio backup/ }]);
});

t.test("loopback-only listeners cause no warning", async (t) => {
  const notes = notesOf({ ADMIN_API_KEYS: "admin-demo", DEMO_ENABLED: "true" }, false);
  t.match(
    notes.map(({ about }) => about),
    ["draws", "administration", "demonstrations", "backups"],
  );
  t.match(notes[0]?.problem, /^anyone on this machine can draw/);
  t.match(notes[1]?.remedy, /ADMIN_API_KEYS/);
  t.ok(notes.every(({ isExposed }) => !isExposed));
});

t.test("unprotected draw and peer ports that are exposed to the network are reported in a metric", async (t) => {
  const shown = async (env: NodeJS.ProcessEnv) => {
    const registry = new Registry();
    registerSafetyGauge(registry, () => notesOf(env));
    return (await registry.metrics()).split("\n").filter((line) => line.startsWith("unprotected_access"));
  };
  const to = (draws: number, peers: number) => [
    `unprotected_access{to="draws"} ${draws}`,
    `unprotected_access{to="peers"} ${peers}`,
  ];
  t.same(await shown(anonymous), to(1, 1));
  t.same(await shown(exposed), to(0, 1));
  t.same(await shown({ ...anonymous, API_KEYS: "a-key" }), to(0, 1));
  t.same(await shown({ ...anonymous, API_KEYS: "a-key", ADMIN_API_KEYS: "admin-demo" }), to(1, 1));
  t.same(await shown({}), to(0, 0));
});
