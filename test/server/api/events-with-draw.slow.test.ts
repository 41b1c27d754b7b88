import t, { type Test } from "tap";
import { confirm, NOBODY, NOWHERE, NumberingWorld, release, reserve, voided } from "../../sequence/world.js";
import { openClient } from "../../support/client.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { domainBackend } from "./harness/domain-backend.js";
import { startTestServer as startGrpcServer } from "./harness/grpc.js";
import { call, startTestServer } from "./harness/rest.js";

const AT_TILL = {
  scope: { ...NOWHERE, site: "Lyon" },
  provenance: { ...NOBODY, clientId: "till", generatedBy: "anna", correlationId: "sale-1" },
};

async function start(t: Test) {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  const events = async (query: string) => {
    const { body } = await call(app, { url: `/api/v1/events?${query}` });
    return (body["events"] as Record<string, string>[]).map((event) =>
      [event["kind"], event["first_full_number"], event["document_ref"]].join(" ").trim(),
    );
  };
  return { world, backend, app, events };
}

t.test("with its draw, a change has its number and document, and matches the draw's filters", async (t) => {
  const { world, backend, app, events } = await start(t);
  world.number("A", { documentRef: "order-1", ...AT_TILL });
  // Far from the journal's end, a plain filter by document reads only the entries that its index names.
  for (let entry = 0; entry < 600; entry++) world.number("A");
  world.apply(confirm({ prefix: "A", counter: 1 }));
  world.apply(voided("A", 2));
  world.apply(voided("A", 1, { provenance: { ...NOBODY, clientId: "office" } }));
  const life = ["drawn", "confirmed", "voided"].map((kind) => `${kind} A000001 order-1`);
  for (const filter of [
    "document_ref=order-1",
    "site=Lyon",
    "client_id=till",
    "generated_by=anna",
    "correlation_id=sale-1",
  ]) {
    t.same(await events(`${filter}&with_draw=true&after=1-0`), life.slice(1), filter);
    t.same(await events(`${filter}&after=1-0`), [], `${filter} without the option`);
  }
  t.same(await events("client_id=office&with_draw=true"), life.slice(2), "a change still matches its own caller");
  t.same(await events("kind=voided&site=Lyon&with_draw=true"), life.slice(2));
  t.same(await events("kind=voided"), ["voided", "voided"]);

  const env = { FOLIO_SERVER: await app.listen({ host: "127.0.0.1", port: 0 }) };
  const { stdout } = await folio("events --document-ref order-1 --with-draw -o table", env);
  t.match(stdout, /drawn.*\n.*confirmed.*\n.*voided +A000001 +A000001 +order-1\n$/);
  const client = openClient(t, { addresses: [(await startGrpcServer(t, { backend })).address] });
  const stream = client.events({ documentRef: "order-1", kind: "voided", withDraw: true });
  t.match((await stream.next()).value, { firstFullNumber: "A000001", site: "Lyon", clientId: "office" });
  await stream.return();
});

t.test("the changes of a reused number belong to the document that had it at the time", async (t) => {
  const { world, events } = await start(t);
  world.configured("A", { gapPolicy: "reuse" });
  world.number("A", { documentRef: "first" });
  world.apply(release({ prefix: "A", counter: 1 }));
  world.number("A", { documentRef: "second" });
  world.apply(voided("A", 1));
  t.same(await events("document_ref=first&with_draw=true"), ["drawn A000001 first", "released A000001 first"]);
  t.same(await events("document_ref=second&with_draw=true"), ["drawn A000001 second", "voided A000001 second"]);
});

t.test("a reserved number has its reservation's site and caller, and its confirmation's document", async (t) => {
  for (const late of [false, true]) {
    const { world, events } = await start(t);
    world.apply(reserve("A", 60_000, { late, ...AT_TILL }));
    world.apply(confirm({ prefix: "A", reservation: "1-0", documentRef: "order-1" }));
    world.apply(voided("A", 1));
    t.same(await events("site=Lyon&client_id=till&with_draw=true"), [
      late ? "reserved" : "reserved A000001",
      "confirmed A000001 order-1",
      "voided A000001 order-1",
    ]);
  }
});
