import type { AddressInfo } from "node:net";
import t, { type Test } from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { EventTickets } from "../../../../src/server/api/auth/event-tickets.js";
import { until } from "../../../cluster/harness/wait.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { call, startTestServer } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

// An event's message id, such as "3-0", is its log index and its position in that entry. A cursor adds "~" and a
// checksum of the journal, by which a restored cluster recognizes cursors from the history that it lost.

interface Event {
  readonly message_id: string;
  readonly kind: string;
  readonly prefix: string;
}

/** A cursor without the journal's checksum. */
function messageIdOf(cursor: unknown): string {
  return String(cursor).replace(/~[0-9a-f]{8}$/, "");
}

/** Starts a REST server on the real state machine, without a cluster. */
async function eventServer(t: Test) {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  const draw = async (prefix: string, more: object = {}) => {
    const { status, body } = await call(app, { method: "POST", url: "/api/v1/next", payload: { prefix, ...more } });
    t.equal(status, 200, JSON.stringify(body));
  };
  const events = async (query: string) => {
    const { status, body } = await call(app, { url: `/api/v1/events?${query}` });
    t.equal(status, 200, JSON.stringify(body));
    return { ids: (body["events"] as Event[]).map(({ message_id: id }) => id), next: messageIdOf(body["next"]) };
  };
  return { app, draw, events, world };
}

t.test("every page of events includes the offset from which to fetch the next page", async (t) => {
  const { app, draw, events } = await eventServer(t);
  t.same(await events(""), { ids: [], next: "0-0" });
  await draw("A");
  await draw("B", { site: "HQ" });
  await draw("A");
  t.same(await events("limit=2"), { ids: ["1-0", "2-0"], next: "2-0" });
  t.same(await events("after=2-0"), { ids: ["3-0"], next: "3-0" });
  t.same(await events("after=3-0"), { ids: [], next: "3-0" });
  t.same(await events("after=latest"), { ids: [], next: "3-0" });
  t.same(await events("prefix=A"), { ids: ["1-0", "3-0"], next: "3-0" });
  t.same(await events("site=HQ"), { ids: ["2-0"], next: "3-0" });
  t.same(await events("kind=reset"), { ids: [], next: "3-0" });
  const { body } = await call(app, { url: "/api/v1/events?expand=true&after=2-0" });
  t.match(body["events"], [{ numbers: [{ counter: 2, full_number: "A000002" }] }]);
});

t.test("a long poll returns as soon as an event matches its filters", async (t) => {
  const { draw, events } = await eventServer(t);
  await draw("A");
  const waiting = events("after=1-0&wait_seconds=50&prefix=B");
  await draw("A");
  await draw("B");
  t.same(await waiting, { ids: ["3-0"], next: "3-0" });
  t.same(
    await events("after=3-0&wait_seconds=1"),
    { ids: [], next: "3-0" },
    "the poll returns no events when it times out",
  );
});

t.test("invalid long poll requests are rejected with an error that names the field", async (t) => {
  const { app, draw } = await eventServer(t);
  await draw("A");
  const wrong = [
    ["after", "after=x"],
    ["after", "after=9-0"],
    ["wait_seconds", "wait_seconds=51"],
    ["prefix", "prefix=.a"],
    ["limit", "limit=0"],
  ] as const;
  for (const [field, query] of wrong) {
    const { status, body } = await call(app, { url: `/api/v1/events?${query}` });
    t.equal(status, 400, query);
    t.equal(body.errors?.[0]?.field, field, body["detail"] as string);
  }
  const headers = { accept: "text/event-stream", "last-event-id": "x" };
  const { status, body } = await call(app, { url: "/api/v1/events", headers });
  t.equal(status, 400);
  t.equal(body.errors?.[0]?.field, "last-event-id");
});

/** Opens a stream of server-sent events, and collects its text. */
async function openStream(url: string, headers: Readonly<Record<string, string>> = {}) {
  const closing = new AbortController();
  const response = await fetch(url, { headers: { accept: "text/event-stream", ...headers }, signal: closing.signal });
  let text = "";
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  /** Reads until the text matches or the stream ends. @returns all text received so far */
  const until = async (pattern: RegExp): Promise<string> => {
    while (!pattern.test(text)) {
      const part = await reader?.read();
      if (part?.done !== false) return text;
      text += part.value;
    }
    return text;
  };
  return { response, until, close: () => closing.abort() };
}

t.test(
  "an event stream resumes after the last event the client received, and closes when the node stops",
  async (t) => {
    const { app, draw } = await eventServer(t);
    await app.listenAt("127.0.0.1", 0);
    const url = `http://127.0.0.1:${(app.server.address() as AddressInfo).port}/api/v1/events?prefix=A`;
    await draw("A");
    const first = await openStream(url);
    t.equal(first.response.headers.get("content-type"), "text/event-stream");
    await first.until(/id: 1-0~\w{8}\n\n/);
    await draw("B");
    await draw("A");
    const text = await first.until(/id: 3-0~\w{8}\ndata: .*\n\n/);
    const data = [...text.matchAll(/^data: (.*)$/gm)].map(([, json = ""]) => JSON.parse(json) as Event);
    t.same(
      data.map(({ message_id: id, kind, prefix }) => [id, kind, prefix]),
      [
        ["1-0", "drawn", "A"],
        ["3-0", "drawn", "A"],
      ],
    );
    first.close();
    const again = await openStream(url, { "last-event-id": "1-0" });
    const later = await again.until(/id: 3-0~\w{8}\n\n/);
    t.notMatch(later, "1-0");
    t.match(later, '"message_id":"3-0"');
    const closed = app.close();
    await again.until(/never/);
    await closed;
  },
);

t.test(
  "a restored cluster accepts event offsets from before the backup and rejects offsets lost in the restore",
  async (t) => {
    const lost = await eventServer(t);
    await lost.draw("A");
    const restored = await eventServer(t);
    // Copy the state, as a backup and a restore would. The next draw is then lost.
    await restored.world.install(lost.world);
    await lost.draw("A");
    const page = async (server: typeof lost, query = "", headers = {}) =>
      call(server.app, { url: `/api/v1/events?${query}`, headers });
    const { events, next } = (await page(lost)).body as { events: { cursor: string }[]; next: string };
    t.equal(events.at(-1)?.cursor, next);
    // The restored cluster's log grows past the reader's cursor, so the index alone can't show that the cursor is
    // stale.
    for (let count = 0; count < 3; count++) await restored.draw("A");
    const refused = await page(restored, `after=${next}`);
    t.match(refused, {
      status: 400,
      body: { errors: [{ field: "after", message: /lost in a restore.*folio restore/ }] },
    });
    const accept = "text/event-stream";
    t.match(await page(restored, "", { accept, "last-event-id": next }), { status: 400 });
    t.match((await page(restored, `after=${events[0]?.cursor}`)).body["events"], [
      { message_id: "2-0" },
      { message_id: "3-0" },
      { message_id: "4-0" },
    ]);
    t.same(
      (await restored.events("after=2-0")).ids,
      ["3-0", "4-0"],
      "offsets in the format of earlier versions are accepted",
    );
    t.match(
      await page(restored, "after=2-7"),
      { status: 400 },
      "the offset of an event that doesn't exist is rejected",
    );
  },
);

t.test(
  "when the event stream is unavailable, browsers are told when to reconnect and other clients get a 503",
  async (t) => {
    const { app, backend } = await startTestServer(t);
    backend.beforeQuery = async () => {
      throw new OperatingFailure("NOT_EXECUTED", "no leader is known", 3000);
    };
    const accept = "text/event-stream";
    const ask = (headers: Record<string, string>) => call(app, { url: "/api/v1/events", headers });
    for (const page of [{ "sec-fetch-site": "same-origin" }, { referer: "http://localhost:80/shop" }]) {
      const { status, headers, text } = await ask({ accept, ...page });
      t.match({ status, text }, { status: 200, text: "retry: 3000\n\n" });
      t.equal(headers["content-type"], accept);
    }
    t.match(await ask({ accept }), { status: 503, body: { code: "NOT_EXECUTED" } });
    t.match(
      await ask({ "sec-fetch-site": "same-origin" }),
      { status: 503 },
      "a browser request that isn't from an EventSource gets a 503",
    );
  },
);

t.test("a browser can subscribe to events with a ticket in the URL as long as its API key is valid", async (t) => {
  const { app, callRest: request, make } = await startServerWithKeys(t);
  const key = await make("shop", "reader", { prefixes: ["A"] });
  await request("POST", "/next", { prefix: "A" });
  await app.listenAt("127.0.0.1", 0);
  const origin = `http://127.0.0.1:${(app.server.address() as AddressInfo).port}/api/v1`;
  t.match(await call(app, { method: "POST", url: "/api/v1/events/ticket" }), { status: 401 });
  const { body } = await request("POST", "/events/ticket", undefined, key);
  t.match(body, { ticket: String, expires_in: 60 });
  t.notMatch(String(body["ticket"]), key);
  const urlOf = (query: string, ticket = String(body["ticket"])) => `${origin}/events?${query}&ticket=${ticket}`;
  const stream = await openStream(urlOf("prefix=A"));
  t.match(await stream.until(/"counter":1|first_counter/), /drawn/);
  t.equal(
    (await openStream(urlOf("prefix=B"))).response.status,
    403,
    "the ticket has the same restrictions as its key",
  );
  t.equal((await openStream(urlOf("prefix=A", "x"))).response.status, 401);
  const elsewhere = `${origin}/status/A?ticket=${body["ticket"]}`;
  t.equal((await fetch(elsewhere)).status, 401, "the ticket is only valid for events");
  await request("DELETE", "/keys/shop");
  await request("POST", "/next", { prefix: "A" });
  t.notMatch(await stream.until(/never/), /counter":2/);
  t.equal((await openStream(urlOf("prefix=A"))).response.status, 401);
  t.equal(
    await new EventTickets("").open(await new EventTickets("").issue({ key })),
    undefined,
    "without a shared secret, another node's ticket is rejected",
  );
  const now = { ms: Date.now() };
  const tickets = new EventTickets("a secret of all nodes", () => now.ms);
  const ticket = await tickets.issue({ key });
  t.match(await new EventTickets("a secret of all nodes").open(ticket), { key });
  now.ms += 61_000;
  t.equal(await tickets.open(ticket), undefined, "the ticket expires after a minute");
});

t.test("a long poll whose key is revoked while it waits gets a 401", async (t) => {
  const { backend, callRest: request, make } = await startServerWithKeys(t);
  const key = await make("shop", "reader");
  const { query } = backend;
  let isWaiting = false;
  backend.query = (...parameters) => {
    isWaiting = true;
    return query(...parameters);
  };
  const waiting = request("GET", "/events?wait_seconds=50", undefined, key);
  await until(() => isWaiting);
  await request("DELETE", "/keys/shop");
  await request("POST", "/next", { prefix: "A" });
  t.match(await waiting, { status: 401, body: { code: "UNAUTHENTICATED" } });
});
