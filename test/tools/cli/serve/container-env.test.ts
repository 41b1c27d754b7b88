import { join } from "node:path";
import t from "tap";
import { loadConfig, misspeltVariables } from "../../../../src/server/config/config.js";
import { adaptToContainer } from "../../../../src/tools/cli/serve/container-env.js";

/** The environment after the container image has translated the variables that the user wrote. */
function adapted(written: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const env = { ...written };
  adaptToContainer(env);
  return env;
}

t.test(
  "a setting can be given with or without the FOLIO_ prefix, and an empty variable doesn't override the other spelling",
  async (t) => {
    const env = adapted({
      FOLIO_TIME_ZONE: "Europe/Berlin",
      AUTO_CREATE: "true",
      FOLIO_OTEL_SERVICE_NAME: "numbers",
      API_KEYS: "",
      FOLIO_API_KEYS: "one",
      ADMIN_API_KEYS: "two",
      FOLIO_ADMIN_API_KEYS: '""',
      LOG_LEVEL: "info",
      FOLIO_LOG_LEVEL: "warn",
    });
    t.match(loadConfig(env), {
      timeZone: "Europe/Berlin",
      autoCreate: true,
      apiKeys: ["one"],
      adminApiKeys: ["two"],
      logLevel: "warn",
    });
    t.equal(env["OTEL_SERVICE_NAME"], "numbers");
    t.same(misspeltVariables(env), []);
  },
);

t.test(
  "a container's node id and peers from the Compose file take precedence over FOLIO_-prefixed variables",
  async (t) => {
    const env = adapted({ NODE_ID: "2", FOLIO_NODE_ID: "1", PEERS: "", FOLIO_PEERS: "1=a:7070", FOLIO_JOIN: "a:7070" });
    t.match(loadConfig(env), { nodeId: 2, peers: { length: 0 }, join: ["a:7070"] });
  },
);

t.test("Kubernetes variables for other services aren't treated as settings", async (t) => {
  const address = "tcp://10.96.0.7:80";
  const names = ["ORDERS_PORT", "STORE_PORT", "GRPC_PORT", "FOLIO_PORT", "FOLIO_USERS_PORT"];
  const env = { ...Object.fromEntries(names.map((name) => [name, address])), USERS_PORT: "8081" };
  t.same(loadConfig(env), loadConfig({ USERS_PORT: "8081" }));
  t.same(loadConfig(adapted(env)), loadConfig({ USERS_PORT: "8081" }));
});

t.test("commands connect to the container's own node by default", async (t) => {
  const folder = t.testdir({
    "ca.crt": "PEM",
    public: { "ca.crt": "" },
    keys: "#old\nops:\noperations: first\nsecond\n",
  });
  t.notOk(adapted({ TLS_DIR: join(folder, "public") })["FOLIO_CA"], "an empty ca.crt is no authority");
  t.has(adapted({ FOLIO_TLS_DIR: folder, PORT: "8443", ADMIN_API_KEYS_FILE: join(folder, "keys"), API_KEYS: "erp" }), {
    FOLIO_SERVER: "https://127.0.0.1:8443",
    FOLIO_CA: join(folder, "ca.crt"),
    FOLIO_API_KEY: "first",
  });
  t.has(adapted({ FOLIO_SERVER: "a:8080,https://b", FOLIO_API_KEY: "own", ADMIN_API_KEYS: "first" }), {
    FOLIO_SERVER: "http://a:8080,https://b",
    FOLIO_API_KEY: "own",
  });
  t.same(adapted({ API_KEYS: "has blanks" }), { API_KEYS: "has blanks" });
});
