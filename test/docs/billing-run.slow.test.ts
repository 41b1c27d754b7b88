import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import type { FolioClient } from "../../src/client/folio-client.js";
import { succeeds } from "../clients/language.js";
import { ADMIN_KEY, agreedLeader, DEFAULT_CREATION, realCluster } from "../cluster/harness/real-cluster.js";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { openClient } from "../support/client.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { exampleOf, programOf } from "./page.js";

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

function withoutPhp(): string | false {
  const isNeeded = process.env["FOLIO_TEST_ALL"] === "1";
  return !isNeeded && !succeeds("php --ri curl") && "left out: PHP is not installed (Debian: php-cli php-curl)";
}

t.test(
  "the billing run of the recipes numbers every invoice by date, through a killed leader and a rerun",
  async (t) => {
    const { billingRun } = (await programOf(t, exampleOf("billing-run.mts"), [])) as Recipe;
    const cluster = await realCluster(t, { env: DEFAULT_CREATION });
    const addresses = cluster.ids.map((id) => cluster.grpc(id));
    const folio = openClient(t, { addresses, apiKey: ADMIN_KEY, deadlineMs: WAIT_MS });
    await folio.updateConfig("INV", { template: "{SEQ:6}", chronological: true });
    const now = Date.now();
    const invoices = Array.from({ length: 1500 }, (_, at) => ({
      id: `invoice-${at + 1}`,
      date: new Date(now - (2 + (at % 5)) * DAY_MS).toISOString().slice(0, 10),
    }));
    const leader = await agreedLeader(cluster);
    const confirmations = async () => (await folio.audit({ prefix: "INV", kind: "confirmed" })).records;
    const saved = new Map<Invoice, number>();
    const changed: Invoice[] = [];
    let saves = 0;
    const save: Save = async (invoice, number) => {
      if ((saved.get(invoice) ?? Number(number)) !== Number(number)) changed.push(invoice);
      saved.set(invoice, Number(number));
      // The first list is numbered but not yet saved, and the second is still to come.
      if (++saves === 301) await cluster.kill(leader);
      else if (saves === 1200) throw new Error("the database is down");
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
    t.same(await confirmations(), [], "the month won't need work");

    await t.test("a rerun gives a voided invoice a new number, unless a later date has been numbered", async (t) => {
      const [[early], [late]] = [byNumber[0], byNumber[1499]] as [[Invoice, number], [Invoice, number]];
      const numbers = ["000001", "001500"].map((fullNumber) => ({ prefix: "INV", fullNumber }));
      await folio.voidBatch(numbers, { reason: "the wrong prices" });
      await t.rejects(billingRun(folio, [early, late], save), { code: "CONFLICT", rejected: [0, 1] });
      await billingRun(folio, [late], save);
      t.same([changed, saved.get(late)], [[late], 1501]);
    });

    await t.test("the PHP program does the same, while a node is down", { skip: withoutPhp() }, async (t) => {
      const program = join(temporaryFolder(t), "billing-run.php");
      const nodes = [leader, ...cluster.ids.filter((id) => id !== leader)].map((id) => cluster.rest(id));
      const source = exampleOf("billing-run.php");
      writeFileSync(
        program,
        source.replace(/http:\/\/127\.0\.0\.1:808(\d)/g, (_, at: string) => String(nodes[Number(at)])),
      );
      const day = (ago: number) => new Date(now - ago * DAY_MS).toISOString().slice(0, 10);
      const run = (input: string) =>
        execFileSync("php", [program], {
          input,
          encoding: "utf8",
          env: { ...process.env, FOLIO_API_KEY: ADMIN_KEY },
          timeout: WAIT_MS,
        });
      for (const round of ["a run", "its rerun"]) {
        t.equal(run(`b,${day(0)}\r\na,${day(1)}\n`), "a,001502\nb,001503\n", round);
      }
      t.same(await confirmations(), []);
    });
  },
);
