import t, { type Test } from "tap";
import { FolioClient } from "../../../../src/client/folio-client.js";
import { FolioTransactions } from "../../../../src/client/transactions/folio-transactions.js";
import { findNumber } from "../../../../src/sequence/public/queries.js";
import { NOBODY, NOWHERE, release } from "../../../sequence/world.js";
import { startTestServer as startGrpcServer } from "../harness/grpc.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

const STATES = { confirm: "confirmed", release: "released", void: "void" };
const invoice = (counter: number) => ({ prefix: "INV", full_number: `N${counter}` });

/** One counter for all sites. N1 is drawn for the key's site, N2 for another, and N3 for none. */
async function sharedCounter(t: Test) {
  const { world, backend, access, callRest, make } = await startServerWithKeys(t);
  world.configured("INV", { template: "N{SEQ}", gapPolicy: "reuse" });
  const key = await make("till", "drawer", { sites: ["Café"] });
  for (const site of ["Cafe\u0301 ", "B", ""]) await callRest("POST", "/next", { prefix: "INV", site });
  const asTill = async (path: string, body: object) => (await callRest("POST", path, body, key)).body;
  return { world, backend, access, key, callRest, asTill };
}

for (const [action, state] of Object.entries(STATES)) {
  const reason = action === "confirm" ? {} : { reason: "unused" };

  t.test(`a site's key can ${action} only its site's numbers of a shared counter`, async (t) => {
    const { asTill } = await sharedCounter(t);
    const settle = (number: object) => asTill(`/${action}`, { ...number, ...reason });
    t.match(await settle(invoice(2)), { status: 403, detail: /can't change site B/ });
    t.match(await settle({ ...invoice(2), site: "Café" }), { status: 409 });
    t.match(await settle({ ...invoice(3), site: "Café" }), { status: 403 }, "the request's site grants nothing");
    t.match(await settle({ prefix: "INV", counter: 1 }), { state });
    t.match(await asTill(`/${action}/batch`, { numbers: [1, 2, 3].map(invoice), ...reason }), {
      status: 403,
      errors: [{ field: "numbers/1" }, { field: "numbers/2" }],
    });
  });

  t.test(`a site's key can't ${action} a released number that another site has drawn`, async (t) => {
    const { world, asTill } = await sharedCounter(t);
    const apply = world.apply.bind(world);
    world.apply = (command) => {
      world.apply = apply;
      const provenance = { ...NOBODY, principal: "erp" };
      apply(release({ prefix: "INV", counter: 1, provenance }));
      t.equal(world.number("INV", { provenance, scope: { ...NOWHERE, site: "B" } }), "N1");
      return apply(command);
    };
    const settle = () => asTill(`/${action}`, { ...invoice(1), ...reason });
    t.match(await settle(), { status: 409, detail: /drawn again/ }, "between the lookup and the command");
    t.match(await settle(), { status: 403, detail: /can't change site B/ }, "before the lookup");
  });
}

t.test("a site's key can void the numbers of its reservations", async (t) => {
  const { asTill } = await sharedCounter(t);
  for (const binding of ["early", "late"]) {
    const reserved = await asTill("/reservations", { prefix: "INV", site: "Café", ttl_seconds: 60, binding });
    const { full_number } = await asTill(`/reservations/${reserved["reservation_id"]}/confirm`, {});
    t.match(await asTill("/void", { prefix: "INV", full_number, reason: "misprinted" }), { state: "void" }, binding);
  }
});

t.test("a site's key can release its number through the older service's route", async (t) => {
  const { asTill } = await sharedCounter(t);
  const place = { prefix: "INV", siteId: "Café", partitionId: "till" };
  await asTill("/next", { prefix: "INV", site: "Café", partition: "till" });
  t.match(await asTill("/sequence/release", { ...place, sequenceNumber: 4, reason: "unused" }), { success: true });
});

t.test("a transaction with a site's key releases and confirms its numbers over gRPC", async (t) => {
  const { world, backend, access, key } = await sharedCounter(t);
  const { address } = await startGrpcServer(t, { backend, access });
  const client = new FolioClient({ addresses: [address], apiKey: key });
  t.teardown(() => client.close());
  const problems: unknown[] = [];
  const transactions = new FolioTransactions(client, { clientId: "till", onProblem: (one) => problems.push(one) });
  const save = (fails: boolean) =>
    transactions.run((withDraws) =>
      withDraws(async (draws) => {
        await draws.next("INV", { site: "Café" });
        if (fails) throw new Error("rolled back");
      })(),
    );
  await t.rejects(save(true), /rolled back/);
  await save(false);
  t.same(problems, []);
  const { numbers } = await world.found(findNumber, { prefix: "INV", fullNumber: "N4" });
  t.match(numbers, [{ state: "released" }, { state: "confirmed" }]);
});
