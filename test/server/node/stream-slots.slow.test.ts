import t, { type Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import type { FolioCalls } from "../../../src/client/folio-calls.js";
import { FolioClient } from "../../../src/client/index.js";
import type { Backend } from "../../../src/server/api/backend.js";
import { startNode } from "../../../src/server/node/embedded/start-node.js";
import { TestFolio } from "../../../src/server/node/embedded/testing.js";
import { fetch, once, within } from "../../cluster/harness/wait.js";
import { withFurtherCases } from "../../support/further-cases.js";
import { domainBackend } from "../api/harness/domain-backend.js";
import { call, startTestServer } from "../api/harness/rest.js";

/** More than one caller may have open. */
const TIMES = { exports: 20, events: 260 };
const EVENT_STREAM = { accept: "text/event-stream" };

type Open = (signal: AbortSignal) => Promise<AsyncIterable<unknown>> | AsyncIterable<unknown>;
type Ending = (stream: AsyncIterator<unknown>, reader: AbortController) => unknown;

/** The ways to leave a stream after its first item. */
const ENDINGS = {
  finishing: async (stream) => {
    while (!(await stream.next()).done);
  },
  break: (stream) => stream.return?.(),
  abort: (_stream, reader) => reader.abort(),
  "abort during a read": async (stream, reader) => {
    const reading = stream.next();
    await new Promise(setImmediate);
    reader.abort();
    await reading.catch((error: Error) => error.name === "AbortError" || Promise.reject(error));
  },
} satisfies Record<string, Ending>;

const EARLY = ["break", "abort", "abort during a read"] as const;
/** With fetch, each early ending closes the connection, so the node sees no difference between them. */
const EARLY_WITH_FETCH = withFurtherCases<keyof typeof ENDINGS>(["abort"], ["break", "abort during a read"]);
const AT_ONCE = 5;

async function reopen(t: Test, title: string, times: number, endings: readonly (keyof typeof ENDINGS)[], open: Open) {
  for (const ending of endings) {
    const use = async () => {
      const reader = new AbortController();
      const stream = (await open(reader.signal))[Symbol.asyncIterator]();
      if ((await stream.next()).done) throw new Error(`${title} is empty`);
      await ENDINGS[ending](stream, reader);
    };
    const repeat = async () => {
      for (let used = 0; used < times; used += AT_ONCE) await within(title, use());
    };
    await t.resolves(Promise.all(Array.from({ length: AT_ONCE }, repeat)), `${title}, ended by ${ending}`);
  }
}

/** ONE has a single event, so its readers wait. MANY has several pages of records. */
async function fill(folio: FolioCalls): Promise<void> {
  for (const prefix of ["ONE", "MANY"]) await folio.updateConfig(prefix, {});
  await folio.next("ONE");
  for (let round = 0; round < 12; round++) await Promise.all(Array.from({ length: 100 }, () => folio.next("MANY")));
}

async function reopenCalls(t: Test, folio: FolioCalls): Promise<void> {
  // An export takes no signal, and events never finish.
  await reopen(t, "an export", TIMES.exports, ["finishing"], () => folio.exportRecords("ONE"));
  await reopen(t, "an export", TIMES.exports, ["break"], () => folio.exportRecords("MANY"));
  await reopen(t, "events", TIMES.events, EARLY, (signal) => folio.events({ prefix: "ONE", kind: "drawn", signal }));
}

async function reopenRequests(t: Test, port: number): Promise<void> {
  const get =
    (path: string, headers = {}): Open =>
    async (signal) => {
      const response = await fetch(`http://127.0.0.1:${port}/api/v1/${path}`, { headers, signal });
      if (!response.ok || response.body === null) throw new Error(await response.text());
      return response.body;
    };
  for (const accept of ["*/*", "application/vnd.folio.download", "application/vnd.folio.frames"]) {
    await reopen(t, `an export as ${accept}`, TIMES.exports, ["finishing"], get("export/ONE", { accept }));
    await reopen(t, `an export as ${accept}`, TIMES.exports, EARLY_WITH_FETCH, get("export/MANY", { accept }));
  }
  await reopen(t, "server-sent events", TIMES.events, EARLY_WITH_FETCH, get("events?prefix=ONE", EVENT_STREAM));
  await reopen(t, "a page of events", TIMES.events, ["finishing"], get("events?prefix=ONE"));
}

t.test("a node's streams free their slots, however they end", async (t) => {
  const { rest, grpc } = (await freePorts(1, "127.0.0.1"))(1);
  const node = await startNode({ dataDir: t.testdir(), settings: { PORT: rest, GRPC_PORT: grpc } });
  const client = new FolioClient({ addresses: [`127.0.0.1:${grpc}`] });
  t.teardown(async () => {
    client.close();
    await node.close();
  });
  await fill(node);
  await t.test("embedded", (t) => reopenCalls(t, node));
  await t.test("over gRPC", (t) => reopenCalls(t, client));
  await t.test("with fetch", (t) => reopenRequests(t, rest));
});

t.test("TestFolio's streams free their slots, however they end", async (t) => {
  const folio = new TestFolio();
  await fill(folio);
  await reopenCalls(t, folio);
});

t.test("a REST client that leaves before the first page frees its slot", async (t) => {
  const domain = await domainBackend(t);
  let beforeRead = async (): Promise<void> => undefined;
  const backend: Backend = { ...domain, query: (...query) => beforeRead().then(() => domain.query(...query)) };
  const { app } = await startTestServer(t, { backend });
  const origin = await app.listen({ host: "127.0.0.1", port: 0 });
  await call(app, { url: "/api/v1/next/INV" });
  let closed: Promise<unknown> | undefined;
  app.server.prependListener("request", (_request, response) => {
    closed = once(response, "close");
  });
  const kinds = [
    ["events", EVENT_STREAM, TIMES.events],
    ["events?after=latest&wait_seconds=30", {}, TIMES.events],
    ["export/INV", {}, TIMES.exports],
  ] as const;
  for (const [path, headers, times] of kinds) {
    let admitted = 0;
    for (let time = 0; time < times; time++) {
      const reader = new AbortController();
      beforeRead = async () => {
        reader.abort();
        await closed;
      };
      await fetch(`${origin}/api/v1/${path}`, { headers, signal: reader.signal }).catch(() => closed);
      if (reader.signal.aborted) admitted++;
    }
    t.equal(admitted, times, path);
  }
});
