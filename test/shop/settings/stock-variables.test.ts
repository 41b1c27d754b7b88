import t from "tap";
import { loadConfig } from "../../../src/server/config/config.js";
import { fault } from "../../server/config/config-fault.js";

t.test("the stock port's rate limits are configured with the legacy environment variables", async (t) => {
  const preset = {
    port: 8081,
    metricsPort: undefined,
    calls: 100,
    administratorCalls: 50,
    type: "ip",
    windowMinutes: 1,
  };
  t.strictSame(loadConfig({ INVENTORY_PORT: "8081" }).stock, preset);
  const { stock } = loadConfig({
    INVENTORY_PORT: "0",
    INVENTORY_METRICS_PORT: "9080",
    RATE_LIMIT_TYPE: "both",
    RATE_LIMIT_REQUESTS_PER_MINUTE: "20",
    RATE_LIMIT_ADMIN_REQUESTS_PER_MINUTE: "10",
    RATE_LIMIT_WINDOW_MINUTES: "5",
  });
  t.strictSame(stock, {
    port: 0,
    metricsPort: 9080,
    calls: 20,
    administratorCalls: 10,
    type: "both",
    windowMinutes: 5,
  });
});

t.test("a store has a default API port, and serves a web UI only if STORE_PAGE_PORT is set", async (t) => {
  t.strictSame(loadConfig({ STORE_ID: "s1" }).store, { id: "s1", port: 8083, pagePort: undefined });
  const { store } = loadConfig({ STORE_ID: "s2", STORE_PORT: "8084", STORE_PAGE_PORT: "3011" });
  t.strictSame(store, { id: "s2", port: 8084, pagePort: 3011 });
  t.equal(fault({ STORE_ID: "s1", STORE_PORT: "8080" }).variable, "STORE_PORT");
  t.equal(fault({ STORE_ID: "a store" }).variable, "STORE_ID");
});

t.test("the error for an invalid value or a port conflict names the environment variable", async (t) => {
  for (const [name, value] of [
    ["INVENTORY_PORT", "x"],
    ["INVENTORY_PORT", "65536"],
    ["INVENTORY_PORT", "8080"],
    ["RATE_LIMIT_TYPE", "user"],
    ["RATE_LIMIT_REQUESTS_PER_MINUTE", "0"],
    ["RATE_LIMIT_ADMIN_REQUESTS_PER_MINUTE", "0"],
    ["RATE_LIMIT_WINDOW_MINUTES", "0"],
  ] as const) {
    t.equal(fault({ [name]: value }).variable, name, `${name}=${value}`);
  }
});
