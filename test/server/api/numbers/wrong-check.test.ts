import t from "tap";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

t.test("find, void and import report that a number's check digits are wrong", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const get = (url: string) => call(app, { url: `/api/v1${url}` });
  const post = (url: string, payload: object) =>
    call(app, { method: "POST", url: `/api/v1${url}`, payload, headers: ADMIN });
  await post("/sequences/PAY", { format_template: "RF{CHECK:rf}{SEQ:8}" });
  t.match(await post("/import/PAY", { numbers: [{ full_number: "RF7400000001" }], reason: "old" }), { status: 200 });
  t.match((await get("/next/PAY")).body, { full_number: "RF4700000002" });
  t.match(await get("/numbers?full_number=RF7400000001"), { status: 200, body: { numbers: [{ counter: 1 }] } });

  const typo = "RF7400000002";
  const wrongCheck = { status: 404, body: { detail: /never drawn from PAY: its check digits are wrong/ } };
  t.match(await get(`/numbers?full_number=${typo}`), wrongCheck);
  t.match(await get(`/numbers?full_number=${typo}&prefix=PAY`), wrongCheck);
  t.match(await post("/void", { prefix: "PAY", full_number: typo, reason: "cancelled" }), wrongCheck);
  t.match(await post("/import/PAY", { numbers: [{ full_number: typo }], reason: "old" }), {
    status: 400,
    body: { detail: /whose check digits are wrong/ },
  });
  t.match(
    // This number was never drawn either, but its check digits are correct, so the error doesn't mention them.
    (await get("/numbers?full_number=RF2000000003")).body,
    { detail: /was never drawn$/ },
    "a valid number isn't",
  );
});

t.test("formats that could produce the same number overlap, even with different check digit algorithms", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const define = async (prefix: string, template: string) => {
    const payload = { format_template: template };
    return (await call(app, { method: "POST", url: `/api/v1/sequences/${prefix}`, payload, headers: ADMIN })).status;
  };
  t.ok((await define("A", "590{SEQ:4}{CHECK:gs1}")) < 300);
  t.equal(await define("B", "590{SEQ:3}{CHECK:ogm}"), 409);
  t.ok((await define("C", "590{SEQ:4}{CHECK:ogm}")) < 300, "one digit longer");
});
