import { join } from "node:path";
import t from "tap";
import { readKeyLists } from "../../../../src/server/config/key-lists.js";
import { readAdminKeys } from "../../../../src/tools/cli/launcher/admin-keys.js";

const keysOfNodes = (env: NodeJS.ProcessEnv) => readKeyLists({ ...env, ...readAdminKeys(env).variables }).adminApiKeys;

t.test(
  "a local cluster's nodes get the user's own keys from a variable or a file, and only otherwise admin-demo",
  async (t) => {
    t.same(keysOfNodes({}), ["admin-demo"]);
    const own = [{ name: "ops", key: "first" }, "second"];
    t.same(keysOfNodes({ ADMIN_API_KEYS: "ops: first, second" }), own);
    const folder = t.testdir({ keys: "# Ours\nops: first\nsecond\n" });
    t.same(keysOfNodes({ ADMIN_API_KEYS_FILE: join(folder, "keys") }), own);
    t.match(readAdminKeys({ ADMIN_API_KEYS: "ops: first" }), { secret: "first", description: /^(?!.*(first|demo))/ });
  },
);

t.test("a local cluster doesn't fall back to admin-demo if its list is invalid or has no key", async (t) => {
  t.throws(() => readAdminKeys({ ADMIN_API_KEYS: "valid, two words" }), { message: /^ADMIN_API_KEYS: key 2 of 2/ });
  t.throws(() => readAdminKeys({ ADMIN_API_KEYS: "$(OPS_KEY)" }), { message: /placeholder.* has no keys/ });
  const empty = join(t.testdir({ empty: "" }), "empty");
  t.throws(() => readAdminKeys({ ADMIN_API_KEYS_FILE: empty }), { message: /^ADMIN_API_KEYS_FILE has no keys/ });
});
