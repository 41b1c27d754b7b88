import t, { type Test } from "tap";
import { WatchRequest } from "../../../src/generated/sequentialid/sequential_id.js";
import { readEvents } from "../../../src/sequence/public/queries.js";
import type { Backend } from "../../../src/server/api/backend.js";
import { EventFeed } from "../../../src/server/api/events/feed.js";
import { fetch, once, until } from "../../cluster/harness/wait.js";
import { draw, NumberingWorld } from "../../sequence/world.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { domainBackend } from "./harness/domain-backend.js";
import { startTestServer as startGrpcServer } from "./harness/grpc.js";
import { call, startTestServer } from "./harness/rest.js";

/** A journal whose only match for `t:*` lies beyond two pages of other records. Later pages wait for `resume`. */
async function longScan(t: Test) {
  const world = new NumberingWorld();
  const inner = await domainBackend(t, world);
  for (let entry = 0; entry < 1100; entry++) world.number("A");
  world.configured("t:INV", {});
  let resume = () => {};
  const resumed = new Promise<void>((resolve) => {
    resume = resolve;
  });
  t.teardown(resume);
  const starts: unknown[] = [];
  const backend: Backend = {
    ...inner,
    query: async (query, fields, ...rest) => {
      if (Object.is(query, readEvents) && starts.push(Object(fields).after) > 1) await resumed;
      return inner.query(query, fields, ...rest);
    },
  };
  return { backend, resume, starts };
}

t.test("Watch responds before its scan ends, with a cursor to resume from", async (t) => {
  const { backend, resume } = await longScan(t);
  const { client } = await startGrpcServer(t, { backend });
  const stream = client.watch(WatchRequest.create({ prefix: "t:*" })).on("error", () => undefined);
  t.match(await once(stream, "data"), [{ events: [], next: /^512-0~/ }]);
  resume();
  for await (const { events } of stream) {
    if (events.length === 0) continue;
    t.match(events, [{ messageId: "1101-0" }]);
    break;
  }
  stream.cancel();
});

t.test("server-sent events begin before their scan ends", async (t) => {
  const { backend, resume } = await longScan(t);
  const { app } = await startTestServer(t, { backend });
  const origin = await app.listen({ host: "127.0.0.1", port: 0 });
  const { body } = await fetch(`${origin}/api/v1/events?prefix=t:*`, { headers: { accept: "text/event-stream" } });
  let text = "";
  for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk;
    if (text.includes("id: 512-0")) resume();
    if (text.includes("data:")) break;
  }
  t.match(text, /id: 512-0~\w+\n\n.*id: 1101-0~\w+\ndata:/s);
});

t.test("a stream keeps reporting its position during a scan", async (t) => {
  const { backend, resume, starts } = await longScan(t);
  const query = { kind: "events", prefix: "t:*", after: "", limit: 100, filter: {} } as const;
  const options = { quietMs: 60_000, sendsProgress: true, signal: new AbortController().signal };
  const pages = new EventFeed(backend).follow(query, options, (page) => page);
  await pages.next();
  const second = pages.next();
  await until(() => starts.length === 2);
  setTimeout(resume, 1100);
  t.match((await second).value, { records: [], next: /^1023-0~/ });
  await pages.return();
});

t.test("a JSON page is only empty once the reader has caught up", async (t) => {
  const { backend, resume } = await longScan(t);
  const { app } = await startTestServer(t, { backend });
  resume();
  t.match((await call(app, { url: "/api/v1/events?prefix=t:*" })).body, { events: [{ message_id: "1101-0" }] });
  t.match((await call(app, { url: "/api/v1/events?prefix=u:*" })).body, { events: [], next: /^1101-0~/ });
});

t.test("a node that stops during a scan doesn't say that the reader has caught up", async (t) => {
  const { backend, resume, starts } = await longScan(t);
  const { app } = await startTestServer(t, { backend });
  const response = call(app, { url: "/api/v1/events?prefix=t:*" });
  await until(() => starts.length === 2);
  await app.close();
  resume();
  t.match(await response, { status: 503, body: { code: "NOT_EXECUTED" } });
});

t.test("folio events gets heartbeats during a long scan, and doesn't start over", async (t) => {
  const { backend, resume, starts } = await longScan(t);
  const { app } = await startTestServer(t, { backend });
  const origin = await app.listen({ host: "127.0.0.1", port: 0 });
  const request = once(app.server, "request");
  const printed = folio("events t:* -o json", { FOLIO_SERVER: origin });
  const [, response] = await request;
  await until(() => Object(response).headersSent);
  resume();
  t.match(await printed, { code: 0, stdout: /^{"message_id":"1101-0".*\n$/ });
  t.equal(starts.lastIndexOf(""), 0);
});

t.test("a page of events ends early among large entries, and always advances", async (t) => {
  const world = new NumberingWorld();
  t.teardown(() => world.state.close());
  for (const length of [8200, 1]) world.entry(Array.from({ length }, () => draw("A")));
  const page = (after: string) => world.found(readEvents, { after, limit: 100, filter: { site: "Lyon" } });
  t.match(await page(""), { records: [], next: /^1-8199~/, isMore: true });
  t.match(await page("1-8199"), { records: [], next: /^2-0~/, isMore: false });
});
