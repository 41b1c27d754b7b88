import { connect } from "node:http2";
import { status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { type EventsOptions, FolioClient, type FolioEvent } from "../../../../src/client/index.js";
import {
  ExportRecordsRequest,
  SequentialIDServiceService,
  WatchRequest,
} from "../../../../src/generated/sequentialid/sequential_id.js";
import { readEvents } from "../../../../src/sequence/public/queries.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { until } from "../../../cluster/harness/wait.js";
import { draw, NOBODY, NumberingWorld } from "../../../sequence/world.js";
import { openClient } from "../../../support/client.js";
import { domainBackend } from "../harness/domain-backend.js";
import { detailsOf, responseOf, startTestServer } from "../harness/grpc.js";

/** Starts two gRPC servers on the same state machine, and a client that knows both. */
async function nodesOf(t: Test) {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const [one, other] = [await startTestServer(t, { backend }), await startTestServer(t, { backend })];
  const folio = openClient(t, { addresses: [one.address, other.address], deadlineMs: 5000 });
  return { one, folio, world };
}

async function take(events: AsyncIterable<FolioEvent>, count: number): Promise<FolioEvent[]> {
  const taken: FolioEvent[] = [];
  for await (const event of events) if (taken.push(event) === count) break;
  return taken;
}

t.test("the client's event stream resumes on another node when one shuts down", async (t) => {
  const { one, folio, world } = await nodesOf(t);
  world.number("A", { documentRef: "order-1" });
  const events = folio.events({ prefix: "A" });
  t.match((await events.next()).value, { messageId: "1-0", kind: "drawn", firstFullNumber: "A000001", count: 1 });
  const next = events.next();
  await one.server.drain();
  world.number("B");
  world.number("A");
  t.match((await next).value, { messageId: "3-0", ranges: [{ firstCounter: 2, lastCounter: 2 }] });
  await events.return();
});

t.test("an event stream closes when its API key is no longer valid", async (t) => {
  const world = new NumberingWorld();
  const limits = { prefixes: [], sites: [], callsPerMinute: 0 };
  const holder = { name: "erp", role: "reader", formerNames: [], limits };
  let hasEnded = false;
  const find = (digest: string) => (hasEnded ? undefined : { id: digest.slice(0, 16), holder, key: { digest } });
  // A fake store of cluster keys, which accepts any key until `hasEnded`. `isClosed` makes keys mandatory.
  const access = new ApiKeys(
    { clients: [], admins: [] },
    { roles: new Set(["reader"]), isClosed: true, find, findById: find },
  );
  const { address } = await startTestServer(t, { backend: await domainBackend(t, world), access });
  const folio = openClient(t, { addresses: [address], apiKey: "erp-key" });
  world.number("A");
  const events = folio.events();
  t.match((await events.next()).value, { messageId: "1-0" });
  const next = events.next();
  hasEnded = true;
  world.number("A");
  await t.rejects(next, { code: "UNAUTHENTICATED" });
});

t.test("a restricted key can't read or watch other sequences", async (t) => {
  const world = new NumberingWorld();
  const limits = { prefixes: ["A"], sites: [], callsPerMinute: 0 };
  const holder = { name: "erp", role: "reader", formerNames: [], limits };
  const find = (digest: string) => ({ id: digest.slice(0, 16), holder, key: { digest } });
  const access = new ApiKeys(
    { clients: [], admins: [] },
    { roles: new Set(["reader"]), isClosed: true, find, findById: find },
  );
  const { address } = await startTestServer(t, { backend: await domainBackend(t, world), access });
  const folio = openClient(t, { addresses: [address], apiKey: "erp-key" });
  for (const prefix of ["A", "B"]) world.number(prefix);
  t.match((await folio.events({ prefix: "A" }).next()).value, { messageId: "1-0" });
  t.match(await folio.status("A"), { totalGenerated: 1 });
  const refused = { code: "FORBIDDEN", message: /restricted to A/ };
  await t.rejects(folio.events().next(), refused);
  await t.rejects(folio.events({ prefix: "B" }).next(), refused);
  await t.rejects(folio.status("B"), refused);
});

t.test("cluster-level audit records require an administrator key", async (t) => {
  const access = new ApiKeys({ clients: ["client-key"], admins: ["admin-key"] });
  const { address } = await startTestServer(t, { backend: await domainBackend(t, new NumberingWorld()), access });
  const as = (apiKey: string) => new FolioClient({ addresses: [address], apiKey });
  const [reader, administrator] = [as("client-key"), as("admin-key")] as const;
  t.teardown(() => [reader, administrator].map((folio) => folio.close()));
  for (const kind of ["cluster", "memberChanged"]) {
    const refused = { code: "FORBIDDEN", message: /administrator key/ };
    await t.rejects(reader.audit({ kind }), refused);
    await t.rejects(reader.events({ kind }).next(), refused);
    t.match(await administrator.audit({ kind }), { records: [] });
  }
});

t.test("event filters are passed to the journal query, and events return their extra fields as details", async (t) => {
  const { folio, world } = await nodesOf(t);
  world.configured("S", { template: "{SITE}-{SEQ}", scope: "site", padding: 3 });
  world.number("S", { scope: { site: "HQ", partition: "", documentType: "" }, documentRef: "order-1" });
  world.number("S", { scope: { site: "BR", partition: "", documentType: "" } });
  const filters: readonly (readonly [EventsOptions, string])[] = [
    [{ kind: "configured" }, "1-0"],
    [{ site: "BR" }, "3-0"],
    [{ documentRef: "order-1" }, "2-0"],
    [{ after: "2-0", expand: true }, "3-0"],
  ];
  for (const [options, id] of filters) {
    const [event] = await take(folio.events(options), 1);
    t.equal(event?.messageId, id, JSON.stringify(options));
  }
  const [drawn] = await take(folio.events({ after: "2-0", expand: true }), 1);
  t.same(drawn?.numbers, [{ counter: 1, fullNumber: "BR-001" }]);
  const [configured] = await take(folio.events({ kind: "configured" }), 1);
  t.match(configured, { details: { version: "1" } });
  t.match(JSON.parse(configured?.details["change"] ?? ""), { padding_length: 3, scope: "site" });
});

t.test("an abort signal stops the event iterator, even while it is waiting for events", async (t) => {
  const { folio } = await nodesOf(t);
  const ending = new AbortController();
  const events = folio.events({ after: "latest", signal: ending.signal });
  const next = events.next();
  ending.abort();
  t.match(await next, { done: true });
});

t.test("the event iterator throws an error that names the field when the request is invalid", async (t) => {
  const { folio } = await nodesOf(t);
  for (const [field, options] of Object.entries({
    after: { after: "x" },
    kind: { kind: "x" },
    prefix: { prefix: ".x" },
  })) {
    await t.rejects(folio.events(options).next(), { code: "VALIDATION_ERROR", field });
  }
  await t.rejects(folio.events({ after: "9-0" }).next(), { code: "VALIDATION_ERROR", field: "after" });
});

t.test("a node that shuts down tells its callers to resume on another node", async (t) => {
  const { one } = await nodesOf(t);
  const call = one.client.watch(WatchRequest.fromPartial({ after: "latest" }));
  const ended = new Promise<unknown>((resolve) => call.once("error", resolve));
  await new Promise((resolve) => call.once("data", resolve));
  await one.server.drain();
  const error = (await ended) as Parameters<typeof detailsOf>[0] & { readonly code: number };
  t.equal(error.code, status.UNAVAILABLE);
  t.equal(detailsOf(error).reason, "NOT_EXECUTED");
});

t.test("the gRPC event stream applies backpressure when the client stalls", async (t) => {
  const { backend, client, address } = await startTestServer(t);
  // 10 pages of a megabyte each.
  const large = draw("SG", { provenance: { ...NOBODY, clientId: "x".repeat(10_000) } });
  for (let page = 0; page < 10; page++) backend.world.entry(Array.from({ length: 100 }, () => large));
  const session = connect(`http://${address}`);
  t.teardown(() => session.destroy());
  const { path } = SequentialIDServiceService.watch;
  const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers" };
  // An empty request, and the response is never read.
  session.request(headers).end(Buffer.alloc(5));
  await until(() => backend.queries.length > 0);
  for (let other = 0; other < 300; other++) await responseOf((done) => client.health({}, done));
  const pages = backend.queries.filter(({ query }) => query === readEvents).length;
  t.ok(pages < 4, `${pages} pages were read`);
});

t.test(
  "an export stops counting towards its caller's stream limit if it is cancelled during a page read",
  async (t) => {
    const { backend, client } = await startTestServer(t);
    // More entries than fit on one page.
    for (let entry = 0; entry < 100; entry++) backend.world.number("SG");
    const request = ExportRecordsRequest.create({ prefix: "SG" });
    // A caller may run 16 exports at once. If these cancelled ones still counted, no further export would be served.
    for (let exports = 0; exports < 16; exports++) {
      const call = client.exportRecords(request).on("error", () => undefined);
      const hasLeft = new Promise<void>((resolve) => {
        backend.beforeQuery = async (_, options) => {
          call.cancel();
          await until(() => options?.isAborted?.() === true);
          resolve();
        };
      });
      call.resume();
      await hasLeft;
    }
    backend.beforeQuery = async () => {};
    const isServed = () =>
      new Promise<boolean>((resolve) => {
        const call = client.exportRecords(request);
        const end = (answer: boolean) => {
          resolve(answer);
          call.cancel();
        };
        call.on("error", () => end(false)).on("data", () => end(true));
      });
    await until(isServed);
  },
);
