import pg from "pg";
import t, { type Test } from "tap";
import { FolioError } from "../../src/client/error.js";
import type { FolioClient } from "../../src/client/folio-client.js";
import { startClientLoad } from "../cluster/harness/client-load.js";
import {
  ADMIN_KEY,
  agreedLeader,
  DEFAULT_CREATION,
  defineSequences,
  inProcessCluster,
} from "../cluster/harness/real-cluster.js";
import { fetch, until } from "../cluster/harness/wait.js";
import { openClient } from "../support/client.js";
import { yearsAgo } from "../support/clock.js";
import { postgres, withoutPostgres } from "../support/postgres.js";
import { exampleOf, programOf } from "./page.js";

type CopyNumbers = (signal: AbortSignal) => Promise<void>;

/**
 * Reserves two numbers briefly, confirms the first and returns its counter. If the reservation expires too early on a
 * busy machine, it tries again with twice the time.
 */
async function confirmOneOfTwo(t: Test, folio: FolioClient, ttlSeconds = 1): Promise<number> {
  const { reservationId, counter } = await folio.reserve("HELD", { count: 2, ttlSeconds });
  try {
    const kept = await folio.confirm(reservationId, { counter: Number(counter) });
    t.equal(kept.state, "confirmed");
    return Number(counter);
  } catch (error) {
    const hasExpired = error instanceof FolioError && error.code === "CONFLICT" && error.field === "reservation_id";
    if (!hasExpired || ttlSeconds >= 32) throw error;
    return confirmOneOfTwo(t, folio, ttlSeconds * 2);
  }
}

t.test(
  "every number reaches the user's PostgreSQL exactly once, despite failures",
  { skip: withoutPostgres() },
  async (t) => {
    const [cluster, server] = await Promise.all([inProcessCluster(t, { env: DEFAULT_CREATION }), postgres(t)]);
    await defineSequences(cluster, "HELD", "LOAD");
    const addresses = cluster.ids.map((id) => cluster.grpc(id));
    const folio = openClient(t, { addresses, apiKey: ADMIN_KEY });
    const db = new pg.Client(server);
    await db.connect();
    t.teardown(() => db.end());
    await db.query(exampleOf("copy-numbers.sql"));
    for (const [name, value] of Object.entries(server)) process.env[`PG${name.toUpperCase()}`] = String(value);
    const source = exampleOf("copy-numbers.mts");
    const { copyNumbers } = (await programOf(t, source, addresses)) as { readonly copyNumbers: CopyNumbers };

    const stopping = new AbortController();
    const errors: unknown[] = [];
    const copying = (async () => {
      while (!stopping.signal.aborted) await copyNumbers(stopping.signal).catch((error: unknown) => errors.push(error));
    })();
    const copied = async (): Promise<number> => Number((await db.query("SELECT count(*) FROM numbers")).rows[0]?.count);

    await folio.updateConfig("YEAR", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly", step: 3 });
    const batch = await folio.nextBatch("YEAR", 2500, {
      documentDate: `${yearsAgo(1)}-05-04`,
      documentRef: "import-1",
    });
    for (const [call, full_number] of [
      ["release", batch.fullNumbers[1]],
      ["void", batch.fullNumbers[2]],
    ]) {
      const response = await fetch(`${cluster.rest(1)}/api/v1/${call}`, {
        method: "POST",
        headers: { "content-type": "application/json", "x-api-key": ADMIN_KEY },
        body: JSON.stringify({ prefix: "YEAR", full_number, reason: "spoilt" }),
      });
      t.equal(response.status, 200, await response.text());
    }
    const confirmed = await confirmOneOfTwo(t, folio);
    const load = startClientLoad("LOAD", addresses);
    await until(async () => (await copied()) > 2530);
    // The copying program loses its database midway, and then the cluster loses its leader.
    const others =
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND usename = 'folio'";
    for (let round = 0; round < 3; round++) {
      const before = errors.length;
      await until(async () => {
        await db.query(others);
        return errors.length > before;
      });
    }
    const leader = await agreedLeader(cluster);
    await cluster.kill(leader, "SIGTERM");
    const drawn = load.drawn;
    await until(() => load.drawn > drawn + 30);
    await cluster.restart(leader);
    await load.stop();
    const { currentCounter, totalGenerated } = await folio.status("LOAD");
    // Wait for the batch's 2500 numbers, the load's, and the reserved ones, which end one after the confirmed counter.
    await until(async () => (await copied()) >= 2500 + confirmed + 1 + totalGenerated);
    stopping.abort();
    await copying;

    const numbersOf = async (prefix: string) =>
      (await db.query("SELECT full_number FROM numbers WHERE prefix = $1 ORDER BY counter", [prefix])).rows.map(
        (row: { readonly full_number: string }) => row.full_number,
      );
    t.same(await numbersOf("YEAR"), batch.fullNumbers);
    const expected = Array.from({ length: currentCounter }, (_, place) => `LOAD${String(place + 1).padStart(6, "0")}`);
    t.same(await numbersOf("LOAD"), expected);
    const stateNow = async () =>
      (await db.query("SELECT state_now FROM numbers_now WHERE prefix = 'HELD' ORDER BY counter")).rows.map(
        (row: { readonly state_now: string }) => row.state_now,
      );
    await until(async () => (await stateNow())[confirmed] === "released");
    const tooLate = Array.from({ length: confirmed - 1 }, () => "released");
    t.same(await stateNow(), [...tooLate, "confirmed", "released"], "the expired reservation was released");
    const states = await db.query(
      "SELECT period, document_ref, state, count(*)::integer FROM numbers WHERE prefix = 'YEAR' GROUP BY 1, 2, 3 ORDER BY 3",
    );
    const inBatch = { period: String(yearsAgo(1)), document_ref: "import-1" };
    t.same(states.rows, [
      { ...inBatch, state: "drawn", count: 2498 },
      { ...inBatch, state: "released", count: 1 },
      { ...inBatch, state: "voided", count: 1 },
    ]);
  },
);
