import t from "tap";
import { person } from "./person.js";

t.test("a terminal gets what a person needs, and pipes get everything", async (t) => {
  const { types, script } = await person(t);
  t.same(await types("next INV"), { code: 0, stdout: "INV2026-0001\n", stderr: "" });
  t.match((await types("next INV -o table")).stdout, /counter +│ 2/);
  t.match(JSON.parse((await script("next INV")).stdout), { counter: 3 });

  const { stdout: status } = await types("status INV");
  t.match(status, "INV2026-0004");
  t.notMatch(status, /redis|queue|database|last_audit/);
  t.match((await types("status INV -o json")).stdout, "redis_healthy");
  t.match((await script("status INV -o table")).stdout, "redis_healthy");

  const lists = ["gaps INV", "periods list INV", "keys list", "summary INV --period 2020"];
  t.same(
    (await Promise.all(lists.map((line) => types(line)))).map(({ stdout }) => stdout),
    ["No gaps.\n", "No closed periods.\n", "No keys.\n", "No numbers.\n"],
  );
  t.match((await script("gaps INV -o table")).stdout, "REASON");
  t.match(await types(["keys", "list", "--api-key", ""]), { code: 5, stderr: /set FOLIO_API_KEY/ });
});
