import t from "tap";
import { loadConfig, misspeltVariables, variableNotices } from "../../../src/server/config/config.js";

t.test("misspelt variable names are reported, and common environment variables aren't", (t) => {
  const misspelt = (env: NodeJS.ProcessEnv) => misspeltVariables(env).map(({ given, meant }) => `${given}: ${meant}`);
  const wrong: Record<string, string> = {
    PEER: "PEERS",
    PEERS_: "PEERS",
    PERES: "PEERS",
    JOINS: "JOIN",
    NODEID: "NODE_ID",
    Node_Id: "NODE_ID",
    NODE_IDS: "NODE_ID",
    FOLIO_PEERS: "PEERS",
    FOLIO_NODE_ID: "NODE_ID",
    API_KEY: "API_KEYS",
    ADMIN_API_KEY: "ADMIN_API_KEYS",
    API_KEY_FILE: "API_KEYS_FILE",
    ADMIN_API_KEYS_FILES: "ADMIN_API_KEYS_FILE",
    FOLIO_API_KEYS_FILE: "API_KEYS_FILE",
    TOKEN_SECRETS_FILE: "TOKEN_SECRET_FILE",
    DATADIR: "DATA_DIR",
    ADVERTISED_ADDRESS: "ADVERTISE_ADDRESS",
    ADVERTIZE_ADDRESS: "ADVERTISE_ADDRESS",
    LOG_LEVLE: "LOG_LEVEL",
    USER_SERVICE_PORT: "USERS_PORT",
    ORDER_SERVICE_PORT: "ORDERS_PORT",
    AUDIT_LOG_SERVICE_PORT: "AUDIT_LOGS_PORT",
  };
  for (const [given, meant] of Object.entries(wrong)) t.strictSame(misspelt({ [given]: "x" }), [`${given}: ${meant}`]);
  t.strictSame(
    misspelt({ PEER: "x", PEERS: "1=a:1", API_KEYS: "y", API_KEY: "z", PORTS: "" }),
    [],
    "a misspelling isn't reported if it is empty or the correct variable is set",
  );
  t.strictSame(misspelt({ API_KEYS_FILE: "x", ADMIN_API_KEYS_FILE: "y", SIGNING_KEY_FILE: "z" }), []);
  // biome-ignore format: several to a line
  const common = [
    "HOME", "HOSTNAME", "HOSTTYPE", "LANG", "LANGUAGE", "LOGNAME", "MAIL", "OLDPWD", "PATH", "PWD", "SHELL", "SHLVL",
    "TERM", "TMPDIR", "TZ", "USER", "EDITOR", "DISPLAY", "XDG_DATA_DIRS", "XDG_DATA_HOME", "SSH_AUTH_SOCK", "_",
    "NODE", "NODE_ENV", "NODE_IP", "NODE_NAME", "NODE_OPTIONS", "NODE_PATH", "NODE_VERSION", "YARN_VERSION",
    "INIT_CWD", "npm_config_host", "npm_config_port", "npm_lifecycle_event", "npm_node_execpath", "NPM_TOKEN",
    "COLOR", "DEBUG", "CI", "GITHUB_TOKEN", "RUNNER_OS", "JOB_ID", "BUILD_ID", "PGHOST", "PGPORT", "DB_HOST",
    "DB_PORT", "REDIS_PORT", "POST", "COST", "SORT", "COIN", "VOTES", "LEASE", "KUBERNETES_PORT",
    "KUBERNETES_SERVICE_HOST", "POD_IP", "HOST_IP", "HTTP_PROXY", "http_proxy", "NO_PROXY", "GRPC_VERBOSITY",
    "GRPC_TRACE", "LOG_FORMAT", "SERVICE_NAME", "INVOCATION_ID", "FOLIO_SERVER", "FOLIO_API_KEY",
  ];
  t.strictSame(misspelt(Object.fromEntries(common.map((name) => [name, "x"]))), []);
  const links = {
    FOLIO_PORT: "tcp://10.0.0.1:8080",
    FOLIO_PEER_PORT: "tcp://10.0.0.1:7070",
    PEERS_PORT: "tcp://10.0.0.1:1",
    USER_SERVICE_HOST: "10.0.0.1",
    USER_SERVICE_PORT: "8081",
  };
  t.strictSame(misspelt(links), [], "the variables that Kubernetes sets for services aren't reported");
  t.end();
});

t.test("setting a legacy inventory variable without its replacement produces a hint", async (t) => {
  const store = { CENTRAL_API_URL: "http://inventory:8081", PORT: "8083" };
  t.match(misspeltVariables(store), [{ given: "CENTRAL_API_URL", meant: /STORE_ID.*STORE_PORT.*JOIN/ }]);
  t.equal(loadConfig(store).port, 8083, "the node still starts");
  t.same(misspeltVariables({ ...store, STORE_ID: "s1" }), []);
  t.same(misspeltVariables({ DATA_PATH: "data/inventory.json" }), [{ given: "DATA_PATH", meant: "DATA_DIR" }]);
});

t.test("a legacy inventory variable that has no replacement is reported as having no effect", async (t) => {
  const env = { INVENTORY_WORKER_COUNT: "4", CENTRAL_API_KEY: "a-secret", SYNC_INTERVAL_SECONDS: "30" };
  const notices = variableNotices({ ...env, EVENT_BATCH_LIMIT: "" });
  t.match(
    notices,
    Object.keys(env).map((variable) => ({ variable, message: `${variable} is set, but has no effect` })),
  );
  t.notMatch(JSON.stringify(notices), /did you mean|a-secret/);
});
