import t, { type Test } from "tap";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

/**
 * Imports 250, 251 and 254 under a country profile. Brazil requires unused numbers to be declared by the 10th of the
 * next month. `gaps` returns each gap as "first-last state deadline".
 */
async function imported(t: Test, profile: string) {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const post = (url: string, payload: object) =>
    call(app, { method: "POST", url: `/api/v1${url}`, headers: ADMIN, payload });
  const gaps = async (query = "") => {
    const all = (await call(app, { url: `/api/v1/gaps/NFE${query}` })).body["gaps"] as Record<string, unknown>[];
    return all.map((gap) =>
      `${gap["first_counter"]}-${gap["last_counter"]} ${gap["state"]} ${gap["declare_by"]}`.trim(),
    );
  };
  await post("/config/NFE", { profile, format_template: "1/{SEQ}" });
  const numbers = [
    { full_number: "1/250", count: 2, document_date: "2026-08-28" },
    { full_number: "1/254", document_date: "2026-09-02" },
  ];
  await post("/import/NFE", { numbers, reason: "old" });
  return { post, gaps };
}

t.test(
  "with the Brazil country profile, the deadline for declaring gaps in an imported list is based on the list's dates",
  async (t) => {
    const { post, gaps } = await imported(t, "brazil");
    t.same(await gaps(), ["1-249 skipped", "252-253 skipped 2026-10-10"]);
    t.same(await gaps("?state=released"), ["252-253 skipped 2026-10-10"]);
    t.equal((await post("/void", { prefix: "NFE", counter: 253, reason: "cancelled" })).status, 200);
    t.equal((await post("/release", { prefix: "NFE", full_number: "1/252", reason: "unused" })).status, 200);
    for (const counter of [249, 255]) {
      t.equal((await post("/release", { prefix: "NFE", counter, reason: "unused" })).status, 404);
    }
    t.same(await gaps(), ["1-249 skipped", "252-252 released 2026-10-10", "253-253 void"]);
    t.equal((await post("/next", { prefix: "NFE" })).body["full_number"], "1/255");
  },
);

t.test("a list declares unused numbers as single calls do", async (t) => {
  const { post, gaps } = await imported(t, "brazil");
  const numbers = ["1/253", "1/249", "1/252"].map((full_number) => ({ prefix: "NFE", full_number }));
  const { body } = await post("/release/batch", { numbers, reason: "unused" });
  t.match(body, { detail: /^released 2 of 3/, errors: [{ field: "numbers/1" }] });
  t.same(await gaps(), ["1-249 skipped", "252-252 released 2026-10-10", "253-253 released 2026-10-10"]);
});

t.test("country profiles other than Brazil don't require unused numbers to be declared", async (t) => {
  const { post, gaps } = await imported(t, "free");
  t.same(await gaps("?state=released"), []);
  t.equal((await post("/void", { prefix: "NFE", counter: 253, reason: "cancelled" })).status, 404);
});

t.test(
  "a request to void a skipped number is rejected if its counter value and formatted number don't match",
  async (t) => {
    const { post, gaps } = await imported(t, "brazil");
    const mismatched = { prefix: "NFE", counter: 253, full_number: "1/252", reason: "cancelled" };
    t.match(await post("/void", mismatched), { status: 400, body: { errors: [{ field: "counter" }] } });
    t.same(await gaps(), ["1-249 skipped", "252-253 skipped 2026-10-10"]);
  },
);
