import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { COMPLETE_CONDITIONS, RESTORE_RULE } from "../../src/lib/restore-rule.js";
import { root } from "./page.js";

t.test("the manual has the rule that doctor and a restore print, in the same words", async (t) => {
  const page = readFileSync(join(root, "docs/operations/disasters.md"), "utf8");
  t.match(page.split("## After a restore or recovery")[1], RESTORE_RULE);
});

t.test("the manual has the conditions for --complete that finish-restore prints, in the same words", async (t) => {
  const page = readFileSync(join(root, "docs/operations/disasters.md"), "utf8");
  const withoutLinks = page.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1");
  t.match(withoutLinks, COMPLETE_CONDITIONS.map((condition) => `- ${condition}\n`).join(""));
});
