import { once } from "node:events";
import { request } from "node:http";
import t from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const url = "/api/v1/cluster/backup";

t.test("a backup is streamed unchanged and marked as not cacheable", async (t) => {
  const { app } = await startTestServer(t);
  const answer = await call(app, { url, headers: ADMIN });
  t.equal(answer.status, 200);
  t.equal(answer.text, "backup");
  t.match(answer.headers, { "content-type": "application/octet-stream", "cache-control": "no-store" });
});

t.test("a backup that can't start returns an error response, not a partial file", async (t) => {
  const { app, administration } = await startTestServer(t);
  administration.chunks = () => failing(new OperatingFailure("NOT_EXECUTED", "two backups are under way", 5000));
  t.match(await call(app, { url, headers: ADMIN }), { status: 503, body: { code: "NOT_EXECUTED" } });
  administration.chunks = () => (async function* () {})();
  t.match(await call(app, { url, headers: ADMIN }), { status: 503, body: { code: "NOT_EXECUTED" } });
});

// biome-ignore lint/correctness/useYield: it fails before there is anything
async function* failing(failure: Error): AsyncIterable<Uint8Array> {
  throw failure;
}

t.test("a HEAD request doesn't start a backup", async (t) => {
  const { app, administration } = await startTestServer(t);
  administration.chunks = () => t.fail("a backup was started") as never;
  t.equal((await call(app, { method: "HEAD", url, headers: ADMIN })).status, 405);
});

t.test("the cluster records the time and log index of the last backup", async (t) => {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const noteBackup = (payload: object, headers: Readonly<Record<string, string>> = ADMIN) =>
    call(app, { method: "POST", url: "/api/v1/cluster/backups", headers, payload });
  await call(app, { method: "POST", url: "/api/v1/next", payload: { prefix: "SG" } });
  t.match(await noteBackup({ index: 1, bytes: 29_350 }), { status: 200, body: { time: "2026-11-20T08:30:00.000Z" } });
  t.same(world.machine.lastBackup, { time: world.time, index: 1, bytes: 29_350 });

  t.match(await noteBackup({ index: 99, bytes: 1 }), { status: 400, body: { errors: [{ field: "index" }] } });
  t.match(await noteBackup({ index: 1 }), { status: 400, body: { errors: [{ field: "bytes" }] } });
  t.match(await noteBackup({ index: 1, bytes: 1 }, {}), { status: 401 });
  t.match(world.machine.lastBackup, { bytes: 29_350 }, "rejected requests don't change the record");
});

t.test("GET /cluster reports the last backup, or null if there is none", async (t) => {
  const { app, backend } = await startTestServer(t);
  t.match((await call(app, { url: "/api/v1/cluster" })).body, { last_backup: null });
  backend.view = { ...backend.view, lastBackup: { time: 0, index: 4, bytes: 5 } };
  const expected = { last_backup: { time: "1970-01-01T00:00:00.000Z", index: 4, bytes: 5 } };
  t.match((await call(app, { url: "/api/v1/cluster" })).body, expected);
});

t.test("the backup route rejects unknown parameters", async (t) => {
  const { app } = await startTestServer(t);
  const answer = await call(app, { url: `${url}?from=2`, headers: ADMIN });
  t.match(answer, { status: 400, body: { code: "VALIDATION_ERROR" } });
});

function deferred() {
  let resolve: () => void = () => undefined;
  const promise = new Promise<void>((settle) => {
    resolve = settle;
  });
  return { promise, resolve };
}

/** An endless backup that counts the chunks read from it. `released` resolves when the server closes it. */
function endless() {
  const seen = { taken: 0 };
  const { promise: released, resolve: markReleased } = deferred();
  async function* chunks(): AsyncIterable<Uint8Array> {
    try {
      for (;;) {
        seen.taken++;
        yield Buffer.alloc(65_536);
      }
    } finally {
      markReleased();
    }
  }
  return { seen, released, chunks };
}

t.test(
  "a backup stream applies backpressure for a slow client, and frees its resources when the client disconnects",
  async (t) => {
    const { app, administration } = await startTestServer(t);
    const { seen, released, chunks } = endless();
    administration.chunks = chunks;
    const origin = await app.listen({ host: "127.0.0.1", port: 0 });
    const client = request(`${origin}${url}`, { headers: ADMIN });
    client.end();
    const [response] = await once(client, "response");
    // The client isn't reading. Wait until the socket buffers are full and the server stops taking chunks.
    let before = -1;
    while (before !== seen.taken) {
      before = seen.taken;
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
    t.ok(before < 1000, `${before} chunks were read ahead`);
    response.on("error", () => undefined);
    client.destroy();
    await released;
  },
);

t.test("a backup that fails midway aborts the connection", async (t) => {
  const { app, administration, log } = await startTestServer(t);
  administration.chunks = async function* () {
    yield Buffer.from("half");
    throw new Error("a row of the state is damaged");
  };
  const origin = await app.listen({ host: "127.0.0.1", port: 0 });
  const response = await fetch(`${origin}${url}`, { headers: ADMIN });
  t.equal(response.status, 200);
  await t.rejects(response.arrayBuffer(), { name: "TypeError" });
  t.match(
    log.find(({ msg }) => msg === "failed to finish sending a backup"),
    { err: { message: "a row of the state is damaged" } },
  );
});
