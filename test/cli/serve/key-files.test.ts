import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { ApiKeys } from "../../../src/api/auth/api-keys.js";
import { KeyFiles } from "../../../src/cli/serve/node.js";
import { call, startTestServer } from "../../api/harness/rest.js";

t.test("API keys updated in a key file take effect at the next poll, without a restart", async (t) => {
  const file = join(t.testdir(), "keys");
  const write = (text: string) => writeFileSync(file, text);
  write("erp: first-key\n");
  const access = new ApiKeys({ clients: [{ name: "erp", key: "first-key" }], admins: [] });
  const { app } = await startTestServer(t, { access });
  const statuses = async () => {
    const asked = ["first-key", "second-key"].map((key) =>
      call(app, { url: "/api/v1/next/SG", headers: { "x-api-key": key } }),
    );
    return (await Promise.all(asked)).map(({ status }) => status);
  };
  const notices: string[] = [];
  const notice = (level: string, message: string) => notices.push(`${level}: ${message}`);
  const files = new KeyFiles({ API_KEYS_FILE: file }, { onKeys: (keys) => access.replace(keys), notice });
  files.reread();
  t.same([await statuses(), notices], [[200, 401], []], "rereading an unchanged file has no effect");
  write("erp: first-key\nerp: second-key\n");
  files.reread();
  t.same(await statuses(), [200, 200], "both keys are valid during a rotation");
  write("erp: second-key\n");
  files.reread();
  t.same(await statuses(), [401, 200]);
  notices.length = 0;
  write("");
  files.reread();
  files.reread();
  t.same(await statuses(), [401, 200], "an empty file leaves the previous keys in effect");
  t.match(notices, [/^warn: the previous keys stay in effect: API_KEYS_FILE .* is empty/]);
  t.equal(notices.length, 1, "the warning is logged once");
  t.notMatch(notices.join(), /second-key/);
});
