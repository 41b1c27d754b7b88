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

t.test("an invalid key is reported by its position in the user's own list", async (t) => {
  t.throws(() => readAdminKeys({ ADMIN_API_KEYS: "two words" }), { message: /ADMIN_API_KEYS: key 1 of 1/ });
});
