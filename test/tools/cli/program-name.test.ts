import { readFileSync } from "node:fs";
import t from "tap";
import { PROGRAM_NAME } from "../../../src/tools/cli/base/program-name.js";

t.test("suggested commands invoke this package through npx, whether or not it is installed", async (t) => {
  const { name, bin } = JSON.parse(readFileSync(new URL("../../../../package.json", import.meta.url), "utf8"));
  t.equal(PROGRAM_NAME, `npx ${name}`);
  t.equal(bin[name], bin.folio, "in a checkout, npx looks for a command of that name");
});
