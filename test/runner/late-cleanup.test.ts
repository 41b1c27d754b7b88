import { existsSync } from "node:fs";
import t from "tap";

t.test("a test's folder is deleted after its teardowns, although it was created before them", async (t) => {
  let folder = "";
  let existed = false;
  await t.test("a test that stops something in a teardown", async (t) => {
    folder = t.testdir({ "node.log": "" });
    t.teardown(() => {
      existed = existsSync(folder);
    });
  });
  t.ok(existed, "the teardown finds the folder");
  t.notOk(existsSync(folder));
});
