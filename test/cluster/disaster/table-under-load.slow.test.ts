import { writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { Books } from "../../docs/afterwards/books.js";
import { withFurtherCases } from "../../support/further-cases.js";
import { withoutPostgres } from "../../support/postgres.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { commitMany, startCopy, waitingIds } from "../../tools/cli/number-rows/harness.js";
import { realClusterIn } from "../harness/real-cluster.js";
import { until } from "../harness/wait.js";

// The majority is lost while number-rows works, so the survivor has draws that were never saved.

const SETTINGS = { AUTO_REJOIN: "true" };
/** Ends a test that would otherwise fill its database. */
const BATCHES_MAX = 2000;

/** Commits invoices until it is stopped. @returns a function that stops it */
function keepSelling(books: Books): () => Promise<void> {
  const stop = new AbortController();
  const selling = (async () => {
    for (let batch = 0; batch < BATCHES_MAX && !stop.signal.aborted; batch++) {
      await commitMany(books, 5);
      await books.db.query("SELECT pg_sleep(0.02)");
    }
  })();
  return () => {
    stop.abort();
    return selling;
  };
}

for (const round of withFurtherCases([1], [2, 3, 4, 5, 6, 7, 8, 9, 10])) {
  t.test(`recovery ${round} under load ends without an override`, { skip: withoutPostgres() }, async (t) => {
    const { cluster, dataDir } = await realClusterIn(t, { env: SETTINGS });
    const books = await Books.open(t, cluster);
    const folderOf = (id: number) => join(dataDir, `node-${id}`);
    const numbered = async () => (await books.invoices()).filter(({ number }) => number !== null);
    const copy = startCopy(t, books, {}, "--deadline", "3000");
    // Whatever the timing, this row has drawn a number that it couldn't save.
    const locked = await books.commitLocked(t);
    await copy.untilLogged("but is locked");
    const drawn = (await books.folio.find("INV", locked.id))?.fullNumbers[0];
    const stopSelling = keepSelling(books);
    t.teardown(stopSelling);
    await until(async () => (await numbered()).length > 30 * round);

    await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
    const survivor = 1 + (round % 3);
    for (const id of cluster.ids) if (id !== survivor) await rm(folderOf(id), { recursive: true });
    await copy.untilLogged("(retrying)");
    const place = ["--data-dir", folderOf(survivor), "--node-id", String(survivor)];
    t.has(await folio(["recover", "--new-cluster", ...place, "--safety-distance", "5000", "--yes"]), { code: 0 });
    await cluster.restart(survivor);
    await until(async () => (await books.command("status", "INV")).code === 0);

    const list = join(books.folder, "billing.csv");
    writeFileSync(list, (await books.command("table", "list", "invoices")).stdout);
    const before = await numbered();
    const stdout = /All lists agree with Folio\. \d+ numbers? w.* still waits?\. The pause has ended/;
    t.match(await books.command("finish-restore", list, "--yes", "-o", "table"), { code: 0, stdout });

    await Promise.all([stopSelling(), locked.unlock(), copy.stop()]);
    t.has(await books.numberOnce(), { code: 0 });
    t.same(await waitingIds(books), []);
    t.has(await books.invoice(locked.id), { number: drawn }, "the waiting row gets the number that it drew");
    const after = new Map((await numbered()).map(({ id, number }) => [id, number]));
    t.same(
      before.filter(({ id, number }) => after.get(id) !== number),
      [],
      "every invoice keeps its number",
    );
    t.has(await books.reconcile("INV"), { code: 0 }, "Folio has exactly the table's numbers");
  });
}
