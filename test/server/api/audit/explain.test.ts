import t from "tap";
import { positionOf } from "../../../../src/sequence/report/records.js";
import { batch, draw, NOBODY, NumberingWorld, release } from "../../../sequence/world.js";
import { openClient } from "../../../support/client.js";
import { domainBackend } from "../harness/domain-backend.js";
import { startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { call, startTestServer } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

t.test("an explanation appears in the audit records of both its sequence and its document", async (t) => {
  const backend = await domainBackend(t);
  const { app } = await startTestServer(t, { backend });
  await call(app, { url: "/api/v1/next/INV?document_ref=invoice-1" });
  const explain = (prefix: string, payload: object) =>
    call(app, { method: "POST", url: `/api/v1/audit/${prefix}`, payload });
  const explained = await explain("INV", { reason: "printed twice", document_ref: "invoice-1", generated_by: "maria" });
  t.match(explained, { status: 200, body: { message_id: /^\d+-\d+$/ } });
  const { body } = await call(app, { url: "/api/v1/audit/INV?document_ref=invoice-1" });
  t.match(body["records"], [
    { kind: "drawn", document_ref: "invoice-1" },
    { kind: "explained", reason: "printed twice", generated_by: "maria", message_id: explained.body["message_id"] },
  ]);
  t.match(await explain("INV", {}), { status: 400, body: { errors: [{ field: "reason" }] } });
  t.match(await explain("NONE", { reason: "x" }), { status: 404 });

  const { address } = await startGrpcTestServer(t, { backend });
  const client = openClient(t, { addresses: [address], apiKey: "admin-key" });
  const { messageId } = await client.explain("INV", { reason: "the year was audited" });
  t.match(await client.audit({ prefix: "INV", newestFirst: true }), {
    records: [{ kind: "explained", messageId, documentRef: "", details: { reason: "the year was audited" } }, {}, {}],
  });
});

t.test("an explanation stays with its number, and appears in the report of its month", async (t) => {
  const { world, callRest } = await startServerWithKeys(t);
  world.configured("I", { template: "I-{SEQ}", gapPolicy: "reuse" });
  world.entry([batch("I", 2, { documentDate: "2026-05-04" }), draw("I", { documentRef: "bill" })]);
  const explain = async (body: object) => (await callRest("POST", "/audit/I", { reason: "why", ...body })).body;
  const usesOf = async (text: string) =>
    (await callRest("GET", `/numbers?full_number=${text}`)).body["numbers"] as {
      message_id: string;
      explanations: { reason: string }[];
    }[];
  const reasons = async (text: string) =>
    (await usesOf(text)).map((use) => use.explanations.map(({ reason }) => reason));

  await explain({ full_number: "I-1", reason: "on paper" });
  await explain({ document_ref: "bill", reason: "by document" });
  await explain({ full_number: "I-3", reason: "by number" });
  await explain({ reason: "the whole sequence" });
  t.same(await Promise.all(["I-1", "I-2", "I-3"].map(reasons)), [[["on paper"]], [[]], [["by document", "by number"]]]);
  t.match((await callRest("GET", "/periods/I/report?period=2026-05")).body, {
    in_use: 2,
    changes: [{ description: "explanation of I-1", reason: "on paper" }],
  });
  t.match((await callRest("GET", "/audit/I?document_ref=bill&kind=explained")).body, { records: { length: 2 } });

  world.entry([release({ prefix: "I", counter: 1 }), draw("I")]);
  await explain({ full_number: "I-1", message_id: (await usesOf("I-1"))[0]?.message_id, reason: "earlier" });
  await explain({ full_number: "I-1", reason: "latest" });
  t.same(await reasons("I-1"), [["on paper", "earlier"], ["latest"]]);

  t.match(await explain({ full_number: "I-9" }), { status: 404, errors: [{ field: "full_number" }] });
  t.match(await explain({ full_number: "I-1", message_id: "999-0" }), {
    status: 404,
    errors: [{ field: "message_id" }],
  });
  t.match(await explain({ full_number: "I-3", document_ref: "bill" }), {
    status: 400,
    errors: [{ field: "document_ref" }],
  });
  t.match(await explain({ message_id: "2-0" }), { status: 400, errors: [{ field: "full_number" }] });
});

t.test("apply rejects the explanation of a number whose date is invalid", async (t) => {
  const world = new NumberingWorld();
  const { messageId } = world.drawn(draw("INV", { documentRef: "bill" }));
  const number = { fullNumber: "INV000001", counter: 1, date: "2026-05-04", ...positionOf(messageId) };
  const command = { kind: "explain", provenance: NOBODY, prefix: "INV", reason: "x", documentRef: "", number } as const;
  t.match(world.apply({ ...command, number: { ...number, date: "May" } }), { code: "VALIDATION_ERROR" });
});
