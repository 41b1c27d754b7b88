import t from "tap";
import { variableNames } from "../../../src/node/config/config.js";

t.test("the checks for deployment files recognise every environment variable name", (t) => {
  t.equal(variableNames.length, 95);
  t.ok(variableNames.includes("PEERS"));
  t.end();
});
