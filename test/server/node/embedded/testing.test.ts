import { mock } from "node:test";
import t from "tap";
import { TestFolio } from "../../../../src/server/node/embedded/testing.js";

t.test("a test can simulate the year rollover in one line", async (t) => {
  const folio = new TestFolio({ now: "2026-12-31T23:59:59Z" });
  await folio.updateConfig("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" });
  t.equal((await folio.next("INV")).fullNumber, "INV2026-0001");
  t.equal((await folio.next("INV", { documentRef: "invoice-2" })).fullNumber, "INV2026-0002");
  folio.now = "2027-01-01T00:00:00Z";
  t.equal((await folio.next("INV")).fullNumber, "INV2027-0001");
  const again = await folio.next("INV", { documentRef: "invoice-2" });
  t.match(again, { fullNumber: "INV2026-0002", replayed: true });
  t.throws(() => {
    folio.now = "2026-12-31";
  }, /can't go back/);
});

t.test("a draw is dated in its sequence's time zone, and a retry keeps that date", async (t) => {
  const folio = new TestFolio({ now: "2026-12-31T23:30:00Z" });
  const yearly = { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" } as const;
  await folio.updateConfig("DE", { ...yearly, timeZone: "Europe/Berlin" });
  await folio.updateConfig("US", { ...yearly, timeZone: "America/New_York" });
  const invoice = { documentRef: "invoice-1" };
  t.has(await folio.next("DE", invoice), { fullNumber: "DE2027-0001", dated: "2027-01-01" });
  t.has(await folio.next("US", invoice), { fullNumber: "US2026-0001", dated: "2026-12-31" });
  folio.now = "2027-01-05T12:00:00Z";
  await folio.updateConfig("DE", { timeZone: "Europe/London" });
  t.hasStrict(await folio.next("DE", invoice), { dated: "2027-01-01", documentDate: undefined });
  const listed = await folio.numberDocuments("US", [invoice, { documentRef: "invoice-2" }]);
  t.has(listed, [{ dated: "2026-12-31" }, { dated: "2027-01-05" }]);
});

t.test("every call to the test instance returns the same results and errors as a real cluster", async (t) => {
  const folio = new TestFolio({ now: "2026-11-20T08:00:00Z" });
  const batch = await folio.nextBatch("SG", 3);
  t.equal(batch.fullNumbers.length, 3);
  const held = await folio.reserve("SG", { ttlSeconds: 60 });
  await folio.release(held.reservationId, { reason: "not needed" });
  t.match(await folio.validate("SG"), { valid: true });
  await t.rejects(folio.next("S G"), { name: "FolioError", code: "VALIDATION_ERROR", field: "prefix" });
  await t.rejects(folio.status("NEVER"), { code: "NOT_FOUND" });
  const lines: string[] = [];
  for await (const line of folio.exportRecords("SG")) lines.push(line);
  t.ok(lines.length > 0);
  const seen: string[] = [];
  for await (const event of folio.events({ prefix: "SG" })) {
    seen.push(event.kind);
    if (seen.length === 2) break;
  }
  t.equal(seen.length, 2);
  t.match(await folio.checkpoints(), { checkpoints: [{ prefix: "SG" }] });
  t.match(await folio.health(), { serving: true });
  folio.close();
});

t.test("draws work in tests that use fake timers", async (t) => {
  mock.timers.enable();
  t.teardown(() => mock.timers.reset());
  const folio = new TestFolio({ now: "2026-11-20" });
  t.equal((await folio.next("INV")).counter, 1);
  t.match(await folio.gaps("INV"), { gaps: [] });
});

t.test("a soft close stops a program's draws, unless it asks for the administrator's role", async (t) => {
  const folio = new TestFolio({ now: "2026-11-20T08:00:00Z" });
  const drawer = folio.withRole("drawer");
  await folio.updateConfig("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" });
  await folio.closePeriod("INV", "2026-10", { mode: "soft", reason: "month end" });
  const late = { documentDate: "2026-10-31" };
  await t.rejects(drawer.next("INV", late), { code: "CONFLICT", message: /closed/ });
  await t.rejects(drawer.reset("INV", 9, { reason: "a test" }), { code: "FORBIDDEN" });
  t.match(await drawer.next("INV"), { counter: 1 });
  t.match(await drawer.health(), { serving: true });
  drawer.close();
  await t.rejects(folio.next("INV", late), { code: "CONFLICT", message: /closed/ });
  await t.rejects(folio.reserve("INV", { ...late, ttlSeconds: 60 }), { code: "CONFLICT", message: /closed/ });
  const document = { ...late, documentRef: "invoice-7" };
  t.match(await folio.withRole("administrator").next("INV", document), { counter: 2 });
  t.match(await folio.next("INV", document), { counter: 2 }, "a retry gets its number in any role");
  t.throws(() => folio.withRole("client" as never), { code: "VALIDATION_ERROR", field: "role" });
});
