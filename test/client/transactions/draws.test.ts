import t from "tap";
import { FolioError, FolioTransactions, ReplayError } from "../../../src/client/index.js";
import { ANY_TIME, desk, down } from "./desk.js";

t.test("a number without a document is confirmed after the commit, and released after a rollback", async (t) => {
  const { folio, transactions, states, problems } = await desk();
  const failed = transactions.begin();
  await Promise.all([failed.next("N"), failed.next("N")]);
  const ids = (await folio.unconfirmed("N", ANY_TIME)).numbers;
  const own = { clientId: "billing", documentRef: /^attempt:[\da-f-]{36}$/ };
  t.match(ids, [own, own]);
  await failed.rolledBack();
  t.same(await states(), ["released", "released"]);

  const saved = transactions.begin();
  t.equal((await saved.next("N")).fullNumber, "N1");
  saved.committing();
  await saved.committed();
  await saved.rolledBack();
  t.same([await states(), problems], [["confirmed", "released"], []], "a hook after the end does nothing");
  await t.rejects(saved.next("N"), { code: "VALIDATION_ERROR", message: /has ended/ });
});

t.test("a failed commit leaves the numbers alone, unless the database rejected it", async (t) => {
  const { transactions, states, problems } = await desk();
  for (const hook of ["rolledBack", "commitRejected"] as const) {
    const draws = transactions.begin();
    await draws.next("N");
    draws.committing();
    await draws[hook]();
  }
  t.same(await states(), ["issued", "released"]);
  t.match(problems, [{ kind: "unsettled", prefix: "N", fullNumber: "N1", message: /may have happened/ }]);
});

t.test("a stored id keeps its number through a rollback", async (t) => {
  const { transactions, states } = await desk();
  for (const hook of ["rolledBack", "commitRejected", "committed"] as const) {
    const draws = transactions.begin();
    t.equal((await draws.next("N", { documentRef: "a" })).fullNumber, "N1");
    await draws[hook]();
    t.same(await states(), [hook === "committed" ? "confirmed" : "issued"]);
  }
});

t.test("a doubtful replay stops with its cause, unless it is accepted", async (t) => {
  const { folio, transactions, states } = await desk();
  await folio.importNumbers("N", [{ fullNumber: "N1", documentRef: "imported" }], { reason: "the old system" });
  await folio.confirm(await folio.next("N", { documentRef: "copied" }));
  await folio.next("N", { documentRef: "redated", documentDate: "2026-05-01" });
  const draws = transactions.begin();
  const id = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";
  await draws.next("N", { documentRef: id });
  const cases = [
    ["imported", "confirmed", "N1"],
    ["copied", "confirmed", "N2"],
    ["redated", "other_date", "N3"],
    [` ${id.toUpperCase()}`, "repeated", "N4"],
  ] as const;
  for (const [documentRef, reason, fullNumber] of cases) {
    const options = { documentRef, documentDate: "2026-05-04" };
    const error = await draws.next("N", options).catch((thrown: unknown) => thrown);
    t.ok(error instanceof ReplayError && error instanceof FolioError);
    t.match(error, { code: "CONFLICT", field: "document_ref", reason, number: { fullNumber }, message: fullNumber });
    t.match(await draws.next("N", { ...options, accept: [reason, "other_date"] }), { fullNumber });
  }
  await draws.committed();
  t.same(await states(), ["confirmed", "confirmed", "confirmed", "confirmed"]);
});

t.test("a stopped replay isn't confirmed, and one of two concurrent draws for an id is stopped", async (t) => {
  const { folio, transactions, states } = await desk();
  await folio.next("N", { documentRef: "redated", documentDate: "2026-05-01" });
  await folio.next("N", { documentRef: "twice" });
  const draws = transactions.begin();
  await t.rejects(draws.next("N", { documentRef: "redated", documentDate: "2026-05-02" }), { message: /2026-05-01/ });
  const outcomes = await Promise.allSettled([1, 2].map(() => draws.next("N", { documentRef: "twice" })));
  t.match(outcomes, [{ status: "fulfilled" }, { reason: { reason: "repeated" } }]);
  await draws.committed();
  t.same(await states(), ["issued", "confirmed"]);
});

t.test("a replay that is voided before its state is read isn't handed out", async (t) => {
  const { folio, transactions, faults } = await desk();
  const drawn = await folio.next("N", { documentRef: "a" });
  faults.find = (send) => folio.void(drawn, { reason: "cancelled" }).then(send);
  await t.rejects(transactions.begin().next("N", { documentRef: "a" }), { code: "CONFLICT", message: /try again/ });
});

t.test("what could make two attempts share a number is rejected before anything is sent", async (t) => {
  const { folio, transactions, calls } = await desk();
  const cases: readonly (readonly [string, object])[] = [
    ["idempotency_key", { idempotencyKey: "k" }],
    ["idempotency_key", { idempotencyKey: "", documentRef: "a" }],
    ["document_ref", { documentRef: "" }],
    ["document_ref", { documentRef: " \t" }],
    ["document_ref", { documentRef: null }],
    ["document_ref", { documentRef: " attempt:1" }],
    ["documentref", { documentref: "a" }],
    ["client_id", { clientId: "other" }],
    ["accept", { accept: ["everything"] }],
    ["accept", { accept: "confirmed" }],
  ];
  for (const [field, options] of cases) {
    await t.rejects(transactions.begin().next("N", options), { code: "VALIDATION_ERROR", field });
  }
  t.same(calls, []);
  for (const clientId of ["", " ", "billing ", undefined]) {
    t.throws(() => new FolioTransactions(folio, Object({ clientId })), {
      code: "VALIDATION_ERROR",
      field: "client_id",
    });
  }
  t.throws(() => new FolioTransactions(Object(Promise.resolve(folio)), { clientId: "a" }), { message: /await/ });
});

t.test("the number of a rolled-back savepoint isn't confirmed with the rest", async (t) => {
  const { transactions, states } = await desk();
  const draws = transactions.begin();
  const [own, stored] = [await draws.next("N"), await draws.next("N", { documentRef: "a" })];
  await draws.discard(own);
  await draws.discard(stored);
  t.same(await states(), ["released", "issued"]);
  t.equal((await draws.next("N")).fullNumber, "N1");
  await t.rejects(draws.discard(own), { code: "VALIDATION_ERROR" }, "a second discard can't release the new draw");
  await draws.committed();
  t.same(await states(), ["confirmed", "issued"]);
});

t.test("a draw that arrives after its transaction has ended is released, not handed out", async (t) => {
  for (const hook of ["rolledBack", "committed"] as const) {
    const { transactions, states } = await desk();
    const draws = transactions.begin();
    const late = t.rejects(draws.next("N"), { message: /has ended/ });
    await draws[hook]();
    t.same(await states(), ["released"]);
    await late;
  }
});

t.test("an outage after the commit costs one call, and each number is reported", async (t) => {
  const { transactions, faults, calls, problems } = await desk();
  const draws = transactions.begin();
  await Promise.all([draws.next("N"), draws.next("N")]);
  faults.confirmBatch = down;
  await draws.committed();
  t.same(calls, ["next", "next", "confirmBatch"]);
  const problem = { kind: "unsettled", cause: { code: "NOT_EXECUTED" } };
  t.match(problems, [problem, problem]);
});

t.test("a saved number that is void or released is reported, and the others are confirmed", async (t) => {
  const { folio, transactions, faults, problems, states } = await desk();
  const draws = transactions.begin();
  const drawn = [await draws.next("N"), await draws.next("N"), await draws.next("N")] as const;
  await folio.void(drawn[0], { reason: "a mistake" });
  await folio.release(drawn[1], { reason: "a mistake" });
  // This is how a client reports a rejection that follows an attempt with an unknown outcome.
  faults.confirmBatch = (send) =>
    send().catch((cause: unknown) => Promise.reject(new FolioError("OUTCOME_UNKNOWN", "timed out", { cause })));
  await draws.committed();
  t.match(problems, [
    { kind: "conflict", fullNumber: "N1", message: /void/ },
    { kind: "conflict", fullNumber: "N2", message: /released/ },
  ]);
  t.same(await states(), ["void", "released", "confirmed"]);
});

t.test("a commit that was first reported as a rollback is reported as a conflict", async (t) => {
  const { transactions, problems } = await desk();
  const draws = transactions.begin();
  await draws.next("N");
  await draws.rolledBack();
  await draws.committed();
  t.match(problems, [{ kind: "conflict", fullNumber: "N1" }]);
});

t.test("a transaction can confirm more numbers than one call takes", async (t) => {
  const { folio, transactions, calls } = await desk();
  const draws = transactions.begin();
  await Promise.all(Array.from({ length: 1001 }, () => draws.next("N")));
  await draws.committed();
  t.same(calls.slice(1001), ["confirmBatch", "confirmBatch"]);
  t.match((await folio.validate("N")).series, [{ confirmed: 1001 }]);
});

t.test("problems go to the console if there is no onProblem, or if it fails", async (t) => {
  const { folio } = await desk();
  const logged = t.capture(console, "warn", () => undefined);
  const fail = () => Promise.reject(new Error("the pager is broken"));
  for (const onProblem of [undefined, fail]) {
    const draws = new FolioTransactions(folio, { clientId: "billing", onProblem }).begin();
    await draws.next("N");
    draws.committing();
    await draws.rolledBack();
  }
  await folio.health();
  t.match(logged.args(), [
    ["%s", /^folio-numbers: N1 of N is left/],
    ["%s", /N2/, { message: "the pager is broken" }],
  ]);
});
