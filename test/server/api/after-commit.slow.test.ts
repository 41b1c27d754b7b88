import t from "tap";
import { FolioClient } from "../../../src/client/fetch.js";
import { OperatingFailure } from "../../../src/lib/errors.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { post } from "../../released/upgrade/requests.js";
import { centralNodeWith, openStore } from "../../shop/backend/lone-store.js";

t.test("a store's batch that fails after its first sale doesn't claim that nothing changed", async (t) => {
  const store = await openStore(t, await centralNodeWith(5), t.testdir());
  t.match(await store.sell(1, 2, "online"), { status: 200 });
  store.line.cut();
  const add = store.journal.add.bind(store.journal);
  const full = new OperatingFailure("NOT_EXECUTED", "The journal is full.");
  store.journal.add = (...sale) => (store.backend.unsettledSales === 0 ? add(...sale) : Promise.reject(full));
  const updates = [3, 4].map((version) => ({ productId: "A", delta: -1, version, idempotencyKey: `at-${version}` }));
  const { body } = await store.call("POST", "/v1/store/inventory/batch-updates", { updates });
  t.match(JSON.stringify(body), "some updates may have been applied");
  t.equal(store.backend.unsettledSales, 1);
  await store.stop();
});

t.test("lookups after a commit don't count as long reads", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const folio = new FolioClient({ addresses: [cluster.rest(1)], apiKey: ADMIN_KEY, deadlineMs: 60_000 });
  const atOnce = <Result>(length: number, send: (name: string) => Promise<Result>) =>
    Promise.all(Array.from({ length }, (_, index) => send(`N${index}X`)));

  await folio.next("INV");
  const reserve = (idempotencyKey: string) => folio.reserve("INV", { ttlSeconds: 600, idempotencyKey });
  const expected = (await atOnce(500, reserve)).map((first) => ({ ...first, replayed: true }));
  t.strictSame(await atOnce(500, reserve), expected, "500 retried reservations get their numbers");

  await atOnce(150, (prefix) => folio.next(prefix));
  await atOnce(150, (prefix) => folio.deleteSequence(prefix, { reason: "test", force: true }));
  const defined = await atOnce(150, (prefix) => post(cluster, `sequences/${prefix}`, {}));
  const warned = defined.filter(({ notice }) => String(notice).includes("can repeat its earlier numbers"));
  t.equal(warned.length, 150, "150 deleted sequences are defined again, each with its notice");
});
