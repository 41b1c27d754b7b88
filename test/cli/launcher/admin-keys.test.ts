import { join } from "node:path";
import t from "tap";
import { readAdminKeys } from "../../../src/cli/launcher/admin-keys.js";
import { readKeyLists } from "../../../src/config/key-lists.js";

const keysOfNodes = (env: NodeJS.ProcessEnv) => readKeyLists({ ...env, ...readAdminKeys(env).variables }).adminApiKeys;

t.test("a local cluster's nodes get admin-demo, and the user's own keys from a variable or a file", async (t) => {
  t.same(keysOfNodes({}), ["admin-demo"]);
  const all = ["admin-demo", { name: "ops", key: "first" }, "second"];
  t.same(keysOfNodes({ ADMIN_API_KEYS: "ops: first, second" }), all);
  const folder = t.testdir({ keys: "# Ours\nops: first\nsecond\n", empty: "" });
  t.same(keysOfNodes({ ADMIN_API_KEYS_FILE: join(folder, "keys") }), all);
  t.same(keysOfNodes({ ADMIN_API_KEYS_FILE: join(folder, "empty") }), ["admin-demo"]);
});

t.test("a local cluster reports an invalid list of keys, and starts with only admin-demo", async (t) => {
  const env = { ADMIN_API_KEYS: "valid, two words" };
  t.match(readAdminKeys(env).notices, [/^ADMIN_API_KEYS: key 2 of 2 .* Only admin-demo works/]);
  t.same(keysOfNodes(env), ["admin-demo"]);
});
