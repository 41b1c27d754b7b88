import t from "tap";
import { openClient } from "../support/client.js";
import { ADMIN_KEY, agreedLeader, realCluster } from "./harness/real-cluster.js";
import { fetch, until, WAIT_MS } from "./harness/wait.js";

const DAY_MS = 86_400_000;
const LENGTH = 1000;
const counters = (length: number) => Array.from({ length }, (_, index) => index + 1);

t.test("lists on a real cluster", async (t) => {
  const cluster = await realCluster(t);
  const addresses = cluster.ids.map((id) => cluster.grpc(id));
  const folio = openClient(t, { addresses, apiKey: ADMIN_KEY, deadlineMs: WAIT_MS });
  const leader = await agreedLeader(cluster);
  const follower = cluster.ids.find((id) => id !== leader) ?? leader;
  /** One attempt, so that no retry hides a failure. */
  const call = async (id: number, path: string, body?: object) => {
    const headers = { "content-type": "application/json", "x-api-key": ADMIN_KEY };
    const post = body && { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`${cluster.rest(id)}/api/v1/${path}`, { headers, ...post });
    if (!response.ok) throw new Error(await response.text());
    return Object(await response.json());
  };
  const number = async (id: number, prefix: string, documents: readonly object[]): Promise<number[]> =>
    (await call(id, "documents", { prefix, documents })).results.map(({ counter }: { counter: number }) => counter);

  await t.test("beside eight callers with lists, single draws succeed and no election starts", async (t) => {
    const { term } = await call(leader, "cluster");
    t.type(term, "number");
    const drawn: number[] = [];
    let callers = 8;
    const numberLists = async (caller: number) => {
      try {
        for (const round of [1, 2]) {
          const documents = counters(LENGTH).map((at) => ({ document_ref: `${caller}-${round}-${at}` }));
          drawn.push(...(await number(caller % 4 === 0 ? follower : leader, "RUN", documents)));
        }
      } finally {
        callers--;
      }
    };
    const drawSingles = async (id: number) => {
      while (callers > 0) drawn.push((await call(id, "next", { prefix: "RUN" })).counter);
    };
    await Promise.all([...counters(8).map(numberLists), drawSingles(leader), drawSingles(follower)]);
    t.ok(drawn.length > 16 * LENGTH + 2, "single draws got through while the lists ran");
    t.equal(drawn.sort((a, b) => a - b).join(), counters(drawn.length).join());
    t.has(await call(follower, "cluster"), { term, leader_id: leader });
  });

  await t.test("a leader that is killed in mid-list repeats no number, and the rerun leaves no gap", async (t) => {
    // Each date waits for the one before it, so the lists take long enough to be interrupted.
    const documents = counters(LENGTH).map((at) => ({
      document_ref: `invoice-${at}`,
      document_date: new Date(Date.now() - (300 - Math.ceil(at / 5)) * DAY_MS).toISOString().slice(0, 10),
    }));
    const issued = async (prefix: string) => (await folio.status(prefix)).totalGenerated;
    for (const prefix of ["L", "F"]) await folio.updateConfig(prefix, { chronological: true });
    const atLeader = t.rejects(number(leader, "L", documents), "the leader's caller loses its response");
    const atFollower = number(follower, "F", documents).catch(() => undefined);
    await until(async () => (await issued("L")) > 0 && (await issued("F")) > 0, { what: "the first numbers" });
    await cluster.kill(leader);
    await atLeader;
    t.ok((await issued("L")) < LENGTH, "the list was interrupted");
    const firstAnswer = await atFollower;
    for (const prefix of ["L", "F"]) {
      const listed = documents.map((one) => ({ documentRef: one.document_ref, documentDate: one.document_date }));
      const rerun = (await folio.numberDocuments(prefix, listed)).map(({ counter }) => counter);
      if (prefix === "F" && firstAnswer !== undefined) t.same(rerun, firstAnswer, "the rerun has the same numbers");
      t.same(
        rerun.toSorted((a, b) => a - b),
        counters(LENGTH),
        "each document has its own number",
      );
      const dateOfCounter = (counter: number) => Math.ceil(counter / 5);
      t.same(rerun.map(dateOfCounter), counters(LENGTH).map(dateOfCounter), "no dates were swapped");
      t.equal(await issued(prefix), LENGTH, "there is no other number");
    }
  });
});
