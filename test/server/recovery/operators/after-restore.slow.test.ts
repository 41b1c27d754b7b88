import t, { type Test } from "tap";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { endSkipping, finishRestore, importWhatFits, WRITE } from "./after-restore.js";
import { type Form, type Invoice, Office } from "./office.js";

// Follows the manual's advice for each kind of loss to the end. Most cases restore one backup several times, to show
// what happens without the advice too.

/** The number that a new invoice would get. It isn't saved, so it may be a repeat. */
function next(office: Office, fields: Partial<Invoice> = {}): Promise<string> {
  return office.draw({ id: "", site: "A", dated: office.day(), finalAt: office.now, ...fields });
}

t.test("a list by the time of the draw has backdated invoices and the backlog, which other lists lack", async (t) => {
  const office = await Office.open(t, "2026-11-30", { template: "INV-{YYYY}{MM}-{SEQ:4}", resetRule: "monthly" });
  office.finalise();
  office.passDays(33);
  await office.bill();
  const backupTime = office.now;
  await office.backUp();
  await office.numberWaiting();
  await office.bill({ dated: "2026-12-31" });
  await office.bill();
  const follow = async (isListed: (invoice: Invoice) => boolean) => {
    await office.restore(100);
    t.same(await finishRestore(office, { list: office.invoices.filter(isListed) }), [], "reconcile agrees");
    return [await next(office, { dated: "2026-11-30" }), await next(office, { dated: "2026-12-31" })];
  };
  t.same(await follow(({ dated }) => dated >= "2027-01-01"), ["INV-202611-0001", "INV-202612-0001"]);
  t.same(await follow(({ finalAt }) => finalAt >= backupTime), ["INV-202611-0001", "INV-202612-0102"]);
  t.same(await follow(({ drawnAt = 0 }) => drawnAt >= backupTime), ["INV-202611-0102", "INV-202612-0102"]);
});

/** The backup has INV-4800. The restore loses the change, and three numbers after it. */
async function lostRestart(t: Test, change: Form): Promise<Office> {
  const office = await Office.open(t, "2026-12-28", { template: "INV-{SEQ:4}" });
  await office.run("reset", "INV", "4799", "--reason", "taken over");
  await office.bill();
  await office.backUp();
  office.passDays(5);
  await office.change(change);
  for (let left = 3; left > 0; left--) await office.bill();
  await office.restore(1000);
  return office;
}

t.test("a lost format that restarts doesn't jump with a complete list, or if redone after the pause", async (t) => {
  const change: Form = { template: "INV{YYYY}-{SEQ:4}", resetRule: "yearly" };
  const office = await lostRestart(t, change);
  const loss = { list: office.invoices, changes: [change] };
  t.same(await finishRestore(office, loss), []);
  t.equal(await next(office), "INV2027-5801", "the usual order is safe, and jumps");

  await office.restore(1000);
  t.same(await finishRestore(office, { ...loss, isComplete: true }), []);
  t.equal(await next(office), "INV2027-0004");

  await office.restore(1000);
  t.same(await finishRestore(office, { ...loss, restartsLast: true }), []);
  await office.run("close", "INV", "2026-12", "--folder", temporaryFolder(t), "--yes");
  t.equal(await next(office), "INV2027-0004");

  await office.restore(1000);
  await finishRestore(office, loss);
  const goingBack = await office.folio("reset", "INV", "3", "--reason", "the last number of this format");
  t.match(goingBack, { code: 4, stderr: "pass force" }, "a reset can't take the jump back without force");

  await office.restore(1000);
  await endSkipping(office);
  await office.change(change);
  t.match(await office.folio("reconcile", "INV", office.export()), { code: 4 }, "reconcile notices a missing import");
  t.equal(await next(office), "INV2027-0001");
});

t.test("after a lost change to a new format for each site, a new site starts at 1", async (t) => {
  const change: Form = { template: "{SITE}/{SEQ:4}", scope: "site" };
  const office = await lostRestart(t, change);
  t.same(await finishRestore(office, { list: office.invoices, changes: [change], restartsLast: true }), []);
  t.same([await office.bill(), await office.bill({ site: "NEW" })], ["A/0004", "NEW/0001"]);
});

const SAME_FORMAT = [
  { change: { resetRule: "yearly" }, rejected: [] },
  { change: { scope: "site" }, rejected: ["B2027-0003"] },
] as const;

for (const { change, rejected } of SAME_FORMAT) {
  t.test(`a lost change of the ${Object.keys(change)} in the same format leaves one jump`, async (t) => {
    const template = "{SITE}{YYYY}-{SEQ:4}";
    const office = await Office.open(t, "2026-12-28", { template });
    await office.bill();
    await office.backUp();
    await office.bill();
    await office.change({ template, ...change });
    office.passDays(5);
    for (const site of ["A", "B"]) await office.bill({ site });
    await office.restore(1000);
    t.match(await office.folio("import", "INV", office.export(), ...WRITE), { code: 4, stderr: /the same counter/ });
    const left = await finishRestore(office, { list: office.invoices, changes: [{ template, ...change }] });
    t.same(
      left.map(({ number }) => number),
      rejected,
    );
    for (const invoice of office.invoices) {
      t.equal((await office.draw(invoice)) === invoice.number, !left.includes(invoice), `a retry of ${invoice.number}`);
    }
    t.match(await office.bill(), /^A2027-100\d$/);
  });
}

t.test("an import before and after each change protects a format that returns, and so does a new format", async (t) => {
  const first: Form = { template: "B{YYYY}{MM}-{SEQ:4}", resetRule: "monthly" };
  const second: Form = { template: "C{YYYY}{MM}-{SEQ:4}", resetRule: "monthly" };
  const office = await Office.open(t, "2026-12-28", { template: "A{YYYY}{MM}-{SEQ:4}", resetRule: "monthly" });
  const november = { dated: "2026-11-30" };
  await office.backUp();
  for (const form of [first, second]) {
    await office.change(form);
    await office.bill(form === first ? november : {});
  }

  await office.restore(100);
  for (const form of [first, second]) await office.change(form);
  await importWhatFits(office, office.invoices);
  await endSkipping(office);
  await office.change(first);
  t.equal(await next(office, november), "B202611-0001", "one import at the end leaves out the first format");

  await office.restore(100);
  t.same(await finishRestore(office, { list: office.invoices, changes: [first, second] }), []);
  await office.change(first);
  t.equal(await office.bill(november), "B202611-0102");

  await office.restore(100);
  await office.change({ template: "NEW{YYYY}-{SEQ:4}", resetRule: "yearly" });
  await endSkipping(office);
  t.match(await office.bill(november), /^NEW2026-/, "without a list");
});

t.test("a full list with rows from before an old change of the reset rule is imported in part", async (t) => {
  const template = "INV{YYYY}-{SEQ:4}";
  const office = await Office.open(t, "2026-12-28", { template });
  await office.bill();
  await office.change({ template, resetRule: "yearly" });
  await office.backUp();
  const lost = office.finalise({ site: "" });
  await office.numberWaiting();
  await office.restore(100);
  t.match(await office.folio("import", "INV", office.export(), ...WRITE), { code: 4 });
  await finishRestore(office, { list: office.invoices });
  await office.run("reconcile", "INV", office.export());
  t.equal(await office.draw(lost), "INV2026-0002");
});
