import fc from "fast-check";
import pg from "pg";
import t, { type Test } from "tap";
import { NEWEST_LEVEL } from "../../src/raft/state-machine/feature-levels.js";
import { type EventRecord, findNumber, readEvents } from "../../src/sequence/public/queries.js";
import { ApiKeys } from "../../src/server/api/auth/api-keys.js";
import type { Backend } from "../../src/server/api/backend.js";
import { until } from "../cluster/harness/wait.js";
import { type Life, lives, restore, type Step, step } from "../sequence/model/generator.js";
import { LifeRun } from "../sequence/model/life.js";
import { RestDriver } from "../sequence/model/rest.js";
import { confirm, NOBODY, NumberingWorld } from "../sequence/world.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/grpc.js";
import { postgres, withoutPostgres } from "../support/postgres.js";
import { exampleOf, programOf } from "./page.js";

const LIVES = 15;
/** The table's states that a lookup calls differently. */
const STATES: Readonly<Record<string, string>> = { drawn: "issued", takenOver: "issued", voided: "void" };

const steps = fc.array(
  step.filter(({ does }) => does !== "backUp" && does !== "restore" && does !== "read"),
  { minLength: 20, maxLength: 40 },
);
const disaster = fc
  .tuple(steps, steps, restore)
  .map(([kept, lost, last]): Step[] => [...kept, { does: "backUp" }, ...lost, last]);
const withTwoRestores = fc
  .tuple(lives([NEWEST_LEVEL]), disaster, disaster, steps)
  .map(([life, ...parts]): Life => ({ ...life, usesRest: false, skipped: [], steps: parts.flat() }));

/** Starts PostgreSQL, and a gRPC server that needs a key and answers from the world that is being copied. */
async function start(t: Test) {
  const server = await postgres(t);
  const db = new pg.Client(server);
  await db.connect();
  t.teardown(() => db.end());
  await db.query(exampleOf("copy-numbers.sql"));
  for (const [name, value] of Object.entries(server)) process.env[`PG${name.toUpperCase()}`] = String(value);
  process.env["FOLIO_API_KEY"] = "reader-key";
  let served = new NumberingWorld();
  const empty = await domainBackend(t, served);
  const backend: Backend = {
    ...empty,
    query: async (query, fields, consistency) => ({
      ...(await empty.query(query, fields, consistency)),
      answer: await served.query(query, fields),
    }),
  };
  const access = new ApiKeys({ clients: ["reader-key"], admins: [] });
  const { address } = await startTestServer(t, { backend, access });
  const program = await programOf(t, exampleOf("copy-numbers.mts"), [address, address, address]);
  const { copyNumbers } = program as { copyNumbers(signal: AbortSignal): Promise<void> };
  const rows = async (sql: string) => (await db.query(sql)).rows;
  /** Runs the recipe until it has the world's last event. */
  const copy = async (world: NumberingWorld) => {
    served = world;
    const last = (await eventsOf(world)).at(-1)?.cursor;
    const stopping = new AbortController();
    const copying = copyNumbers(stopping.signal).finally(() => stopping.abort());
    const newest = "SELECT cursor FROM numbers_cursors ORDER BY position DESC LIMIT 1";
    const caughtUp = until(async () => stopping.signal.aborted || (await rows(newest))[0]?.cursor === last);
    await Promise.all([copying, caughtUp.finally(() => stopping.abort())]);
  };
  return { rows, copy, clear: () => rows("TRUNCATE numbers, numbers_cursors, numbers_history, numbers_lost") };
}

async function eventsOf(world: NumberingWorld): Promise<readonly EventRecord[]> {
  return (await world.found(readEvents, { after: "", limit: 1000, filter: {} })).records;
}

/** Looks up the newest use of every number that the model knows, without using events. */
async function numbersOf({ world, books }: LifeRun): Promise<string[]> {
  const lines = new Map<string, string>();
  for (const prefix of books.sequences.keys()) {
    for (const { text, series, counter, drawId, state } of books.holdings(prefix)) {
      const { numbers } = await world.found(findNumber, { prefix, fullNumber: text });
      const found = numbers.find(({ draw }) => draw.messageId === drawId);
      const document = [found?.draw, ...(found?.changes ?? [])].find((record) => record?.documentRef)?.documentRef;
      const key = [prefix, series.period, series.scopeKey, series.epoch, counter].join();
      // The table leaves the expiry of reservations to its view, which events.slow.test.ts checks.
      lines.set(key, [key, found?.fullNumber, state === "reserved" ? state : found?.state, document].join());
    }
  }
  return [...lines.values()].sort();
}

t.test("the recipe for a copy in SQL", { skip: withoutPostgres() }, async (t) => {
  const { rows, copy, clear } = await start(t);
  const { warn } = console;
  console.warn = () => undefined;
  t.teardown(() => Object.assign(console, { warn }));
  const table = async () =>
    (await rows("SELECT * FROM numbers"))
      .map(({ prefix, period, scope, epoch, counter, full_number, state, document_ref }) =>
        [prefix, period, scope, epoch, counter, full_number, STATES[state] ?? state, document_ref].join(),
      )
      .sort();
  const changesIn = async (name: string) => {
    const columns = "prefix, period, scope, epoch, counter, full_number, state, document_ref, position";
    return (await rows(`SELECT (${columns})::text AS change FROM ${name}`)).map(({ change }) => String(change));
  };

  await t.test("equals Folio's numbers after random lives with two restores, and keeps what was lost", async (t) => {
    const lostStates = new Set<string>();
    for (const [index, life] of fc.sample(withTwoRestores, { seed: 1, numRuns: LIVES, unbiased: true }).entries()) {
      await clear();
      const run = new LifeRun(new RestDriver());
      const seen = new Set<string>();
      let stops = 0;
      const failure = await run.play(life, async () => {
        // In every third life, the recipe is down from before the first restore until after the second.
        if (++stops === 2 && index % 3 === 0) return;
        await copy(run.world);
        t.same(await table(), await numbersOf(run), `life ${index}, stop ${stops}`);
        for (const change of await changesIn("numbers_history")) seen.add(change);
      });
      t.same({ failure, stops }, { failure: undefined, stops: 3 });
      const kept = new Set([...(await changesIn("numbers_history")), ...(await changesIn("numbers_lost"))]);
      t.same([...kept].sort(), [...seen].sort(), "no change disappears");
      for (const { state } of await rows("SELECT DISTINCT state FROM numbers_lost")) lostStates.add(state);
    }
    t.same([...lostStates].sort(), ["confirmed", "drawn", "released", "reserved", "takenOver", "voided"]);
  });

  await t.test("rolls back even if nothing has happened since the restore", async (t) => {
    await clear();
    const [lost, restored] = [new NumberingWorld(), new NumberingWorld()];
    t.teardown(() => Promise.all([lost.state.close(), restored.state.close()]));
    lost.number("A");
    await restored.install(lost);
    lost.apply(confirm({ prefix: "A", counter: 1 }));
    await copy(lost);
    // Shortens the recipe's wait for an event.
    const { timeout } = AbortSignal;
    AbortSignal.timeout = () => timeout(500);
    t.teardown(() => Object.assign(AbortSignal, { timeout }));
    await copy(restored);
    t.same(await table(), ["A,,,0,1,A000001,issued,"]);
    t.same(await rows("SELECT full_number, state FROM numbers_lost"), [{ full_number: "A000001", state: "confirmed" }]);
  });

  await t.test("keeps a number's state when its date is corrected, and stops at another cluster", async (t) => {
    await clear();
    const [own, other] = [new NumberingWorld(), new NumberingWorld()];
    t.teardown(() => Promise.all([own.state.close(), other.state.close()]));
    const fullNumber = own.number("A", { documentRef: "order-1" });
    own.apply(confirm({ prefix: "A", counter: 1 }));
    const number = { prefix: "A", period: "", scopeKey: "", counter: 1, fullNumber, messageId: "", date: "2026-11-20" };
    const correction = { provenance: NOBODY, ...number, documentDate: "2026-11-19", reason: "typo" };
    t.equal(own.apply({ kind: "correctDate", ...correction }).kind, "dateCorrected");
    await copy(own);
    for (let entry = 0; entry < 5; entry++) other.number("A");
    await t.rejects(copy(other), { message: /knows none of the copied events/ });
    t.same(await table(), ["A,,,0,1,A000001,confirmed,order-1"]);
    t.same(await changesIn("numbers_lost"), []);
  });
});
