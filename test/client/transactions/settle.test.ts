import t from "tap";
import { FolioTransactions, type NumberFate, type UnsettledNumber } from "../../../src/client/index.js";
import { ANY_TIME, desk, down } from "./desk.js";

/** Leaves N1 to N3 unconfirmed, as a crash would. N3 was drawn for a stored id. */
async function afterCrash() {
  const made = await desk();
  const draws = made.transactions.begin();
  await draws.next("N");
  await draws.next("N");
  await draws.next("N", { documentRef: "draft" });
  return { ...made, draws };
}

const FATES: Readonly<Record<string, NumberFate>> = { N1: "saved", N2: "abandoned", N3: "pending" };
const lookUp = ({ fullNumber }: UnsettledNumber) => FATES[fullNumber] ?? "abandoned";

t.test("the job confirms, voids or leaves each of its own numbers, and a dry run only says so", async (t) => {
  const { folio, transactions, states } = await afterCrash();
  await new FolioTransactions(folio, { clientId: "billing-2" }).begin().next("N");
  await folio.next("N", { documentRef: "no client id" });
  const expected = {
    confirmed: [{ prefix: "N", fullNumber: "N1", documentRef: undefined, documentDate: "2026-05-04" }],
    voided: [{ fullNumber: "N2" }],
    pending: [{ fullNumber: "N3", documentRef: "draft" }],
    problems: [],
  };
  t.match(await transactions.settle("N", lookUp, { ...ANY_TIME, dryRun: true }), expected);
  t.same(await states(), ["issued", "issued", "issued", "issued", "issued"]);
  t.match(await transactions.settle("*", lookUp, ANY_TIME), expected);
  t.same(await states(), ["confirmed", "void", "issued", "issued", "issued"]);
});

t.test("the job leaves the last hour's numbers alone by default", async (t) => {
  const { folio, transactions } = await afterCrash();
  const now = t.intercept(Date, "now", { value: () => folio.now.getTime() + 3_600_000 });
  t.match(await transactions.settle("N", lookUp), { confirmed: [], voided: [], pending: [] });
  now.restore();
  t.intercept(Date, "now", { value: () => folio.now.getTime() + 3_600_001 });
  t.match(await transactions.settle("N", lookUp), { confirmed: [{ fullNumber: "N1" }] });
});

t.test("a number is left alone if its lookup fails, or if no transaction drew it", async (t) => {
  const { folio, transactions, states } = await afterCrash();
  await folio.updateConfig("N", { documentRequired: false });
  await folio.next("N", { clientId: "billing" });
  await folio.nextBatch("N", 2, { clientId: "billing", documentRef: "two" });
  const broken = ({ fullNumber }: UnsettledNumber) => {
    if (fullNumber === "N1") throw new Error("the database is down");
    return (fullNumber === "N2" ? false : "saved") as NumberFate;
  };
  t.match((await transactions.settle("N", broken, ANY_TIME)).problems, [
    { kind: "conflict", fullNumber: "N4" },
    { kind: "conflict", fullNumber: "N5" },
    { kind: "unsettled", fullNumber: "N1", message: /the database is down/ },
    { kind: "unsettled", fullNumber: "N2", message: /must return "saved", "abandoned" or "pending", not false/ },
  ]);
  t.same(await states(), ["issued", "issued", "confirmed", "issued", "issued", "issued"]);
  await t.rejects(transactions.settle("N", lookUp, Object({ dryrun: true })), { message: /Did you mean dryRun/ });
});

t.test("a transaction that outlasts the job is reported, whichever comes first", async (t) => {
  const late = await afterCrash();
  await late.transactions.settle("N", lookUp, ANY_TIME);
  await late.draws.committed();
  t.match(late.problems, [{ kind: "conflict", fullNumber: "N2" }]);

  const { transactions, draws, faults, problems } = await afterCrash();
  let isCommitted = false;
  faults.void = async (send) => {
    isCommitted = true;
    await draws.committed();
    return send();
  };
  const settled = await transactions.settle("N", (number) => (isCommitted ? "saved" : lookUp(number)), ANY_TIME);
  t.match(
    [problems, settled.problems],
    [[], [{ kind: "conflict", fullNumber: "N2", message: /is void, but was saved/ }]],
  );
});

t.test("the job can't void a number that was released and drawn again after it was listed", async (t) => {
  const { folio, transactions, draws, states } = await afterCrash();
  const overtaken = async ({ fullNumber }: UnsettledNumber): Promise<NumberFate> => {
    if (fullNumber !== "N1") return "pending";
    await draws.rolledBack();
    await folio.next("N", { documentRef: "another system's" });
    return "abandoned";
  };
  t.match(await transactions.settle("N", overtaken, ANY_TIME), { voided: [] });
  t.same(await states(), ["issued", "released", "issued"]);
});

t.test("the job stops calling Folio after an outage, and lists nothing as done", async (t) => {
  const { transactions, faults, calls } = await afterCrash();
  faults.void = down;
  const fate = ({ fullNumber }: UnsettledNumber) => (fullNumber === "N1" ? "saved" : "abandoned");
  const unsettled = { kind: "unsettled" };
  t.match(await transactions.settle("N", fate, ANY_TIME), {
    confirmed: [],
    voided: [],
    problems: [unsettled, unsettled, unsettled],
  });
  t.same(calls.slice(3), ["unconfirmed", "void"]);
});
