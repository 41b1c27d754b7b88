import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import t from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import type { AuditRecord } from "../../../../src/sequence/audit-trail.js";
import type { Found, Query } from "../../../../src/sequence/query.js";
import { EventFeed } from "../../../../src/server/api/events/feed.js";
import { until } from "../../../cluster/harness/wait.js";
import { garbageCollector } from "../../../support/garbage-collector.js";
import { call, ScriptedBackend, startTestServer } from "../harness/rest.js";

const query: Query<"events"> = { kind: "events", after: "", limit: 100, filter: {} };
const emptyPage: Found<"events"> = { kind: "events", records: [], next: "7-0", isMore: false, appliedIndex: 49 };
const asRead = (page: Found<"events">) => page;
/** Options for a subscriber that only gets an empty page after a minute without events. */
const followOptions = { quietMs: 60_000, signal: new AbortController().signal };

t.test("a subscriber on a partitioned node gets an error so that it can switch nodes", async (t) => {
  const backend = new ScriptedBackend();
  backend.answer = async () => emptyPage;
  const pages = new EventFeed(backend).follow(query, { ...followOptions, quietMs: 1 }, asRead);
  t.match((await pages.next()).value, emptyPage);
  backend.answer = async () => {
    throw new OperatingFailure("NOT_EXECUTED", "no leader", 1000);
  };
  await t.rejects(pages.next(), { message: "no leader" });
  t.match(backend.queries, [{ consistency: "linearizable" }, { consistency: "linearizable", query: { after: "7-0" } }]);
});

t.test("a node limits the event subscribers per caller, and accepts a new one when another leaves", async (t) => {
  const backend = new ScriptedBackend();
  backend.answer = async () => emptyPage;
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
  backend.answer = async () => {
    const answer = { ...emptyPage };
    held = new WeakRef(answer);
    return answer;
  };
  const pages = new EventFeed(backend).follow(query, followOptions, ({ next }) => next);
  t.match(await pages.next(), { value: "7-0" });
  await until(() => {
    collect();
    return held !== undefined && held.deref() === undefined;
  });
  await pages.return();
});

t.test("the event feed applies backpressure when a subscriber stalls", async (t) => {
  const { app, backend } = await startTestServer(t);
  const who = { principal: "", generatedBy: "", correlationId: "", requestId: "" };
  const clientId = "x".repeat(10_000);
  const large: AuditRecord = { messageId: "1-0", kind: "drawn", prefix: "SG", time: 0, ...who, clientId };
  const megabyte = Array.from({ length: 100 }, () => large);
  backend.answer = async ({ kind }) =>
    kind === "events" ? { ...emptyPage, records: megabyte, isMore: true } : { kind: "absent" };
  const origin = await app.listen({ host: "127.0.0.1", port: 0 });
  const request = get(`${origin}/api/v1/events`, { headers: { accept: "text/event-stream" } });
  t.teardown(() => request.destroy());
  // A response whose body is never read.
  const [response] = (await once(request, "response")) as [IncomingMessage];
  t.equal(response.statusCode, 200);
  for (let other = 0; other < 300; other++) await call(app, { url: "/api/v1/status/SG" });
  const pages = backend.queries.filter(({ query: { kind } }) => kind === "events").length;
  t.ok(pages < 30, `${pages} pages were read ahead`);
});
