import t from "tap";
import { variableNames } from "../../../src/node/config/config.js";

t.test("the names of all variables are known to those who check deployment files", (t) => {
  t.equal(variableNames.length, 94);
  t.ok(variableNames.includes("PEERS"));
  t.end();
});
