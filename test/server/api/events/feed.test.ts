import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import t from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { type EventPage, type EventSearch, readEvents } from "../../../../src/sequence/public/queries.js";
import { EventFeed } from "../../../../src/server/api/events/feed.js";
import { until } from "../../../cluster/harness/wait.js";
import { draw, NOBODY } from "../../../sequence/world.js";
import { garbageCollector } from "../../../support/garbage-collector.js";
import { call, ScriptedBackend, startTestServer } from "../harness/rest.js";

const query: EventSearch = { after: "", limit: 100, filter: {} };
const emptyPage = { records: [], isMore: false };
const asRead = (page: EventPage) => page;
/** Options for a subscriber that only gets an empty page after a minute without events. */
const followOptions = { quietMs: 60_000, signal: new AbortController().signal };

t.test("a subscriber on a partitioned node gets an error so that it can switch nodes", async (t) => {
  const backend = new ScriptedBackend();
  backend.world.number("SG");
  const pages = new EventFeed(backend).follow(query, { ...followOptions, quietMs: 1 }, asRead);
  t.match((await pages.next()).value, { records: [{ messageId: "1-0" }] });
  backend.beforeQuery = async () => {
    throw new OperatingFailure("NOT_EXECUTED", "no leader", 1000);
  };
  await t.rejects(pages.next(), { message: "no leader" });
  t.match(backend.queries, [
    { consistency: "linearizable" },
    { consistency: "linearizable", fields: { after: /^1-0/ } },
  ]);
});

t.test("a node limits the event subscribers per caller, and accepts a new one when another leaves", async (t) => {
  const backend = new ScriptedBackend();
  const feed = new EventFeed(backend);
  const followers = Array.from({ length: 250 }, () => feed.follow(query, followOptions, asRead));
  for (const follower of followers) await follower.next();
  await t.rejects(feed.follow(query, followOptions, asRead).next(), {
    code: "NOT_EXECUTED",
    message: /^too many event streams .*limit is 250 per caller/,
  });
  await followers[0]?.return();
  t.match((await feed.follow(query, followOptions, asRead).next()).value, emptyPage);
});

t.test("a page of events isn't kept in memory while the subscriber is stalled", async (t) => {
  const collect = garbageCollector();
  const backend = new ScriptedBackend();
  let held: WeakRef<object> | undefined;
  const pages = new EventFeed(backend).follow(query, followOptions, (page) => {
    held = new WeakRef(page);
    return page.next;
  });
  t.match(await pages.next(), { value: "0-0" });
  await until(() => {
    collect();
    return held !== undefined && held.deref() === undefined;
  });
  await pages.return();
});

t.test("the event feed applies backpressure when a subscriber stalls", async (t) => {
  const { app, backend } = await startTestServer(t);
  // 40 pages of a megabyte each.
  const large = draw("SG", { provenance: { ...NOBODY, clientId: "x".repeat(10_000) } });
  for (let page = 0; page < 40; page++) backend.world.entry(Array.from({ length: 100 }, () => large));
  const origin = await app.listen({ host: "127.0.0.1", port: 0 });
  const request = get(`${origin}/api/v1/events`, { headers: { accept: "text/event-stream" } });
  t.teardown(() => request.destroy());
  // A response whose body is never read.
  const [response] = (await once(request, "response")) as [IncomingMessage];
  t.equal(response.statusCode, 200);
  for (let other = 0; other < 300; other++) await call(app, { url: "/api/v1/status/SG" });
  const pages = backend.queries.filter(({ query }) => query === readEvents).length;
  t.ok(pages < 30, `${pages} pages were read ahead`);
});
