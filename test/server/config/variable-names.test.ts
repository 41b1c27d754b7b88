import t from "tap";
import { variableNames } from "../../../src/server/config/config.js";

t.test("variableNames, which the deployment tests rely on, lists all 99 environment variables", (t) => {
  t.equal(variableNames.length, 99);
  t.ok(variableNames.includes("PEERS"));
  t.end();
});
