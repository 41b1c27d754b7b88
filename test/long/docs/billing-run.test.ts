import t from "tap";
import type { FolioClient } from "../../../src/client/folio-client.js";
import { ADMIN_KEY, agreedLeader, realCluster } from "../../cluster/harness/real-cluster.js";
import { WAIT_MS } from "../../cluster/harness/wait.js";
import { exampleOf, programOf } from "../../docs/page.js";
import { openClient } from "../../support/client.js";

interface Invoice {
  readonly id: string;
  readonly date: string;
}

type Save = (invoice: Invoice, number: string) => Promise<void>;

/** The exports of billing-run.mts. */
interface Recipe {
  billingRun(folio: FolioClient, invoices: readonly Invoice[], save: Save): Promise<void>;
}

const DAY_MS = 86_400_000;

t.test(
  "the billing run of the recipes numbers every invoice by date, through a killed leader and a rerun",
  async (t) => {
    const { billingRun } = (await programOf(t, exampleOf("billing-run.mts"), [])) as Recipe;
    const cluster = await realCluster(t);
    const addresses = cluster.ids.map((id) => cluster.grpc(id));
    const folio = openClient(t, { addresses, apiKey: ADMIN_KEY, deadlineMs: WAIT_MS });
    await folio.updateConfig("INV", { template: "{SEQ:6}", chronological: true });
    const now = Date.now();
    const invoices = Array.from({ length: 1500 }, (_, at) => ({
      id: `invoice-${at + 1}`,
      date: new Date(now - (2 + (at % 5)) * DAY_MS).toISOString().slice(0, 10),
    }));
    const leader = await agreedLeader(cluster);
    const saved = new Map<Invoice, number>();
    const changed: Invoice[] = [];
    let saves = 0;
    const save: Save = async (invoice, number) => {
      if ((saved.get(invoice) ?? Number(number)) !== Number(number)) changed.push(invoice);
      saved.set(invoice, Number(number));
      // This is the first number of the second date, so others are still in flight.
      if (++saves === 301) await cluster.kill(leader);
      else if (saves === 1000) throw new Error("the database is down");
    };
    await t.rejects(billingRun(folio, invoices, save), { message: "the database is down" });
    await billingRun(folio, invoices, save);

    const byNumber = [...saved].sort(([, one], [, other]) => one - other);
    const dates = invoices.map(({ date }) => date).sort();
    t.same(
      byNumber.map(([{ date }, number]) => `${number} ${date}`),
      dates.map((date, at) => `${at + 1} ${date}`),
    );
    t.same(changed, [], "the rerun returned the same numbers");
    const unconfirmed = await folio.unconfirmed("INV", { drawnBefore: "2999-01-01T00:00:00Z" });
    t.same(unconfirmed.numbers, []);
  },
);
