import t from "tap";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

t.test("GET /cluster tells callers their role and their restrictions", async (t) => {
  const { callRest, make } = await startServerWithKeys(t);
  const permissions = async (key?: string) => (await callRest("GET", "/cluster", undefined, key)).body["permissions"];
  const unrestricted = { prefixes: [], sites: [] };
  t.same(
    await permissions(""),
    { role: "drawer", ...unrestricted },
    "an anonymous caller is a drawer until keys are mandatory",
  );
  t.same(await permissions(), { role: "administrator", ...unrestricted });
  for (const [role, limits] of [
    ["reader", {}],
    ["drawer", { sites: ["LYON"] }],
    ["operator", { prefixes: ["acme:*"] }],
  ] as const) {
    t.same(await permissions(await make(role, role, limits)), { role, ...unrestricted, ...limits }, role);
  }
});
