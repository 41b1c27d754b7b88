import t, { type Test } from "tap";
import type { FolioError } from "../../../../src/client/error.js";
import { FolioClient } from "../../../../src/client/folio-client.js";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { listRecords } from "../../../../src/sequence/public/queries.js";
import type { Backend } from "../../../../src/server/api/backend.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

const UUID = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";
const documents = (length: number) => Array.from({ length }, (_, index) => ({ document_ref: `d${index}` }));
const dated = (...days: readonly string[]) =>
  days.map((day, index) => {
    const [document_date, site] = day.split(" ");
    return { document_ref: `d${index}`, document_date, site };
  });

async function startServer(t: Test, override: (real: Backend) => Partial<Backend> = () => ({})) {
  const world = new NumberingWorld();
  const real = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend: { ...real, ...override(real) } });
  const post = (url: string, payload: object, more = {}) =>
    call(app, { method: "POST", url: `/api/v1${url}`, headers: { ...ADMIN, "x-request-id": "run", ...more }, payload });
  const number = async (list: unknown, fields = {}) =>
    (await post("/documents", { prefix: "INV", documents: list, ...fields })).body;
  const records = async () => (await world.found(listRecords, { after: "", limit: 100, filter: {} })).records;
  const drawn = async () => (await records()).flatMap(({ kind, documentRef }) => (kind === "drawn" ? documentRef : []));
  return { post, number, records, drawn };
}

const CHRONOLOGICAL = {
  format_template: "{SITE}-{YYYY}-{SEQ}",
  scope: "site",
  reset_rule: "yearly",
  chronological: true,
};

t.test("a list gets the results and audit records of single draws, and is safe to repeat", async (t) => {
  const [single, listed] = [await startServer(t), await startServer(t)];
  const author = { client_id: "erp", generated_by: "ann", correlation_id: "may" };
  const list = [
    { document_ref: "b", document_date: "2026-11-19", site: "HQ", partition: "p", document_type: "bill" },
    { document_ref: "a", document_date: "2026-11-18", generated_by: "bob" },
  ];
  const results: object[] = [];
  for (const one of list) results.push((await single.post("/next", { prefix: "INV", ...author, ...one })).body);
  t.same(await listed.number(list, author), { results: results.map((one) => ({ ...one, replayed: false })) });
  t.same(await listed.number(list), { results: results.map((one) => ({ ...one, replayed: true })) });
  t.same(await listed.records(), await single.records());
  const redated = await listed.number([{ document_ref: "a", document_date: "2026-11-20" }]);
  t.has(redated, { results: [{ counter: 2, document_date: "2026-11-18" }] }, "a retry is told its number's date");
});

t.test("1000 documents are numbered in the order of the list", async (t) => {
  const { number } = await startServer(t);
  t.has(await number(documents(1000)), { results: documents(1000).map((_, index) => ({ counter: index + 1 })) });
});

t.test("a blank id, a repeated one or an impossible date rejects the whole list", async (t) => {
  const { number, drawn } = await startServer(t);
  const ids = (...texts: readonly string[]) => texts.map((document_ref) => ({ document_ref }));
  const lists: readonly (readonly [unknown, string])[] = [
    [[], "documents"],
    [documents(1001), "documents"],
    [[...ids("a"), {}], "documents.1.document_ref"],
    [ids("a", ""), "documents.1.document_ref"],
    [ids("a", " \u00a0\u3000"), "documents.1.document_ref"],
    [ids("a", "b", "a"), "documents.2.document_ref"],
    [ids("a b", " a\u00a0b "), "documents.1.document_ref"],
    [ids("caf\u00e9", "cafe\u0301"), "documents.1.document_ref"],
    [ids(UUID, UUID.toUpperCase()), "documents.1.document_ref"],
    [dated("2026-11-01", "2026-02-30"), "documents.1.document_date"],
    [[{ document_ref: "a", count: 2 }], "documents.0.count"],
  ];
  for (const [list, field] of lists) t.has(await number(list), { status: 400, errors: [{ field }] }, field);
  t.same(await drawn(), []);
  t.has(await number(ids("a", "A")), { results: [{ counter: 1 }, { counter: 2 }] }, "other ids differ by case");
});

t.test("if documents are rejected, the call fails and names each, and the others are numbered", async (t) => {
  const { number, drawn } = await startServer(t);
  await number([{ document_ref: "d3", site: "HQ" }]);
  t.match(await number(dated("2026-11-20", "1990-01-01", "2026-11-19", "2026-11-20")), {
    code: "VALIDATION_ERROR",
    detail: /^numbered 2 of 4 documents, and rejected documents\/1: /,
    errors: [
      { field: "documents/1", message: /1990-01-01/ },
      { field: "documents/3", message: /INV000001/ },
    ],
  });
  t.same(await drawn(), ["d3", "d0", "d2"]);
});

t.test("a call that the cluster fails draws nothing more, and is only NOT_EXECUTED if it drew nothing", async (t) => {
  let [drawsLeft, proposed] = [0, 0];
  const { number } = await startServer(t, (real) => ({
    propose: (command) => {
      proposed++;
      return drawsLeft-- > 0
        ? real.propose(command)
        : Promise.reject(new OperatingFailure("NOT_EXECUTED", "No leader."));
    },
  }));
  t.match(await number(documents(1000)), { code: "NOT_EXECUTED" });
  t.ok(proposed < 1000);
  drawsLeft = 300;
  t.match(await number(documents(1000)), { code: "OUTCOME_UNKNOWN" });
});

t.test("the caller's deadline is for the whole list", async (t) => {
  const deadlines: number[] = [];
  const { post } = await startServer(t, (real) => ({
    propose: (command, options) => {
      deadlines.push(Number(options?.deadlineMs));
      return real.propose(command);
    },
  }));
  await post("/documents", { prefix: "INV", documents: documents(300) }, { prefer: "wait=600" });
  t.ok(Number(deadlines.at(-1)) < Number(deadlines[0]) && Number(deadlines[0]) <= 600_000);
});

t.test("in a chronological series, a later date waits until the earlier date's draws have succeeded", async (t) => {
  // The draws that are in flight together are applied in reverse, as a failover may do.
  const waiting: (() => void)[] = [];
  const { post, number, drawn } = await startServer(t, (real) => ({
    propose: async (command) => {
      await new Promise<void>((resolve) => {
        waiting.push(resolve);
        setImmediate(() => waiting.pop()?.());
      });
      return real.propose(command);
    },
  }));
  await post("/sequences/INV", CHRONOLOGICAL);
  const answer = await number(dated("2026-11-18 A", "2026-11-19 B", "2026-11-19 A", "2026-11-19 A", " A"));
  t.has(answer, { results: [1, 1, 3, 2, 4].map((counter) => ({ counter })) });
  t.same(await drawn(), ["d1", "d0", "d3", "d2", "d4"]);
});

t.test("in a chronological sequence, a list whose dates go back within a series draws nothing", async (t) => {
  const { post, number, drawn } = await startServer(t);
  await post("/sequences/INV", { ...CHRONOLOGICAL, per_tenant: true, tenant_required: false });
  const error = { field: "documents.2.document_date", message: /2026-11-\d\d or later, the date of documents.0/ };
  for (const prefix of ["INV", "acme:INV"]) {
    for (const first of ["2026-11-19 A", " A"]) {
      const list = dated(first, "2026-11-01 B", "2026-11-18 A\u00a0");
      t.match(await number(list, { prefix }), { status: 400, errors: [error] }, `${prefix} after ${first}`);
    }
  }
  t.same(await drawn(), []);
  const answer = await number(dated("2026-11-19 A", "2026-11-01 B", "2025-12-31 A"));
  t.has(answer, { results: ["A-2026-1", "B-2026-1", "A-2025-1"].map((full_number) => ({ full_number })) });
});

t.test(
  "a rejection holds back the later dates of its series, so that the document can still be numbered",
  async (t) => {
    const { post, number, drawn } = await startServer(t);
    await post("/sequences/INV", CHRONOLOGICAL);
    await number([{ document_ref: "d0", document_date: "2026-11-01", site: "C" }]);
    const list = dated("2026-11-18 A", "2026-11-18 A", "2026-11-19 A", "2026-11-19 B", "2026-11-20 A");
    const heldBack =
      /held back, because documents\/0 has an earlier date.* wasn't tried, and may already have a number/;
    t.match(await number(list), {
      code: "IDEMPOTENCY_MISMATCH",
      errors: [
        { field: "documents/0" },
        { field: "documents/2", message: heldBack },
        { field: "documents/4", message: heldBack },
      ],
    });
    t.same(await drawn(), ["d0", "d1", "d3"]);
    const corrected = await number(list.map((one, index) => (index === 0 ? { ...one, document_ref: "new" } : one)));
    t.has(corrected, { results: [2, 1, 3, 1, 4].map((counter) => ({ counter })) });
  },
);

t.test("a key's restrictions hold for each document", async (t) => {
  const { callRest, make } = await startServerWithKeys(t);
  await callRest("POST", "/sequences/INV", CHRONOLOGICAL);
  const key = await make("till", "drawer", { prefixes: ["INV"], sites: ["A"] });
  const number = async (prefix: string) =>
    (await callRest("POST", "/documents", { prefix, documents: dated(" A", " B") }, key)).body;
  t.match(await number("CN"), { status: 403, errors: [{ field: "prefix" }] });
  t.match(await number("INV"), { status: 403, detail: /^numbered 1 of 2/, errors: [{ field: "documents/1" }] });
});

t.test("gRPC reports every rejected position, however long the messages are", async (t) => {
  const { address } = await startGrpcServer(t, { backend: await domainBackend(t) });
  const folio = new FolioClient({ addresses: [address], apiKey: "admin-key" });
  t.teardown(() => folio.close());
  const drawn = await folio.numberDocuments("INV", [{ documentRef: "a" }, { documentRef: "b" }]);
  t.has(drawn, [{ fullNumber: "INV000001", replayed: false }, { fullNumber: "INV000002" }]);
  // Two of every three is the pattern that takes the most room.
  const positions = Array.from({ length: 1000 }, (_, position) => position);
  const numbers = positions.map((at) => ({ prefix: "INV", fullNumber: at % 3 === 0 ? "INV000001" : "請".repeat(200) }));
  const error: FolioError = await folio.voidBatch(numbers, { reason: "spoilt" }).catch((thrown) => thrown);
  t.match(error, { code: "NOT_FOUND", field: "numbers/1", message: /^voided 334 of 1000 numbers/ });
  t.same(
    error.rejected,
    positions.filter((at) => at % 3 !== 0),
  );
  const { details, metadata } = Object(error.cause);
  const trailer: Buffer = metadata.get("grpc-status-details-bin")[0];
  t.ok(encodeURI(details).length + trailer.toString("base64").length < 7500, "they fit the usual limit of 8 KiB");
});

t.test("a rerun's held-back documents keep their numbers once the void invoice is left out", async (t) => {
  const { post, number } = await startServer(t);
  await post("/sequences/INV", CHRONOLOGICAL);
  const list = dated("2026-11-18 A", "2026-11-19 A");
  await number(list);
  await post("/void", { prefix: "INV", full_number: "A-2026-1", reason: "cancelled" });
  t.match(await number(list), { errors: [{ message: /is chronological/ }, { message: /keep it in the list/ }] });
  t.has(await number(list.slice(1)), { results: [{ full_number: "A-2026-2", replayed: true }] });
});

t.test("a list that fails has the cause partlyDone if some of its items took effect", async (t) => {
  const { post, number } = await startServer(t);
  const none = await number(dated("2062-11-20"));
  t.same([none["status"], none["cause"]], [400, undefined]);
  t.has(await number(dated("2026-11-19", "2062-11-20", "2026-11-20")), { status: 400, cause: "partlyDone" });
  const numbers = ["INV000001", "INV000009"].map((full_number) => ({ prefix: "INV", full_number }));
  t.has((await post("/confirm/batch", { numbers })).body, { status: 404, cause: "partlyDone" });
});

t.test("the errors about a list's form say what to send instead", async (t) => {
  const { post, number } = await startServer(t);
  t.has(await number({ document_ref: UUID }), { detail: "documents must be an array of 1 to 1000 documents" });
  const keyed = await post("/documents", { prefix: "INV", documents: documents(1) }, { "idempotency-key": "run" });
  t.match(keyed.body, { status: 400, detail: /document_ref or message_id makes it safe to repeat/ });
  for (const replayed of [false, true]) t.has(await number(documents(1)), { results: [{ counter: 1, replayed }] });
});
