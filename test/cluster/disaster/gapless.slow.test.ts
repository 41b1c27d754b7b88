import { writeFileSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import t, { type Test } from "tap";
import type { FolioClient } from "../../../src/client/folio-client.js";
import type { Cluster } from "../../../src/tools/api-calls/responses.js";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { openClient } from "../../support/client.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { HEADER } from "../../tools/cli/harness/restored-office.js";
import { ADMIN_KEY, getJson, realClusterIn } from "../harness/real-cluster.js";
import { restoreFirstNode, SAFETY_DISTANCE } from "../harness/restore.js";
import { fetch, until } from "../harness/wait.js";

// Three nodes lose their disks under load, while companies number this year's and last year's invoices at several sites.

const THIS_YEAR = new Date().getUTCFullYear();
const DATES = [`${THIS_YEAR}-01-01`, `${THIS_YEAR - 1}-12-30`];
const TEMPLATE = "{SITE}{YYYY}-{SEQ}";

interface Counter {
  readonly tenant: string;
  readonly site: string;
  readonly date: string;
}

interface Invoice extends Counter {
  readonly id: string;
  /** undefined while it waits. */
  number?: string | undefined;
}

const countersOf = (tenants: readonly string[], sites: readonly string[]): readonly Counter[] =>
  tenants.flatMap((tenant) => sites.flatMap((site) => DATES.map((date) => ({ tenant, site, date }))));

/** The site MUC and the tenant initech only begin after the archive ends. */
const COUNTERS = countersOf(["acme", "globex", "initech"], ["BER", "HAM", "MUC"]);
/** How many of each counter's last numbers a cut-off list lacks. */
const CUT_ROWS = 2;

const isOf = ({ tenant, site, date }: Counter, invoice: Invoice) =>
  invoice.tenant === tenant && invoice.site === site && invoice.date === date;

/** 0 if the invoice waits. */
const counterOf = ({ number }: Pick<Invoice, "number">) => Number(number?.split("-")[1] ?? 0);

/** The applications' database, which survives. */
class Books {
  readonly invoices: Invoice[] = [];

  constructor(readonly client: FolioClient) {}

  async sell(counter: Counter): Promise<string | undefined> {
    const invoice = { ...counter, id: `invoice-${this.invoices.length}` };
    this.invoices.push(invoice);
    return this.number(invoice);
  }

  async number(invoice: Invoice): Promise<string | undefined> {
    const { tenant, site, date, id } = invoice;
    const request = { site, documentDate: date, documentRef: id };
    invoice.number = (await this.client.next(`${tenant}:INV`, request).catch(() => undefined))?.fullNumber;
    return invoice.number;
  }

  /** The counters that the invoices of this series have, ascending. */
  countersIn(counter: Counter): readonly number[] {
    const own = this.invoices.filter((invoice) => isOf(counter, invoice) && invoice.number !== undefined);
    return own.map(counterOf).sort((a, b) => a - b);
  }

  export(folder: string, invoices: readonly Invoice[]): string {
    const rows = invoices.map(({ number, date, id, tenant }) =>
      [number ?? "", date, id, number === undefined ? "waiting" : "valid", "INV", tenant].join(","),
    );
    writeFileSync(join(folder, "billing.csv"), `${[HEADER, ...rows].join("\n")}\n`);
    return join(folder, "billing.csv");
  }
}

/** @returns the restored cluster, which is paused, and lacks the last numbers of every counter */
async function loseDisks(t: Test) {
  const [folder, archive] = [temporaryFolder(t), temporaryFolder(t)];
  const env = { BACKUP_TO: archive, TIME_ZONE: "UTC", AUTO_REJOIN: "true" };
  const { cluster, dataDir, ports } = await realClusterIn(t, { env });
  const run = (...words: readonly string[]) =>
    folio(words, { FOLIO_SERVER: cluster.rest(2), FOLIO_API_KEY: ADMIN_KEY });
  const format = ["--template", TEMPLATE, "--reset-rule", "yearly", "--scope", "site", "--per-tenant"];
  t.has(await run("config", "set", "INV", ...format), { code: 0 });
  t.has(await run("tenants", "add", "acme", "globex"), { code: 0 });
  const addresses = cluster.ids.map((id) => cluster.grpc(id));
  const books = new Books(openClient(t, { addresses, apiKey: ADMIN_KEY }));

  let counters = countersOf(["acme", "globex"], ["BER", "HAM"]);
  let isSelling = true;
  const sellers = [0, 1, 2, 3].map(async (seller) => {
    for (let turn = seller; isSelling; turn += 5) {
      await books.sell(counters[turn % counters.length] as Counter);
      await pause(5);
    }
  });
  const sell = (count: number) => {
    const enough = books.invoices.length + count;
    return until(() => books.invoices.length >= enough);
  };
  await sell(100);
  const { applied_index: index } = await getJson<Cluster>(`${cluster.rest(1)}/api/v1/cluster`);
  await until(async () => {
    const views = await Promise.all(cluster.ids.map((id) => getJson<Cluster>(`${cluster.rest(id)}/api/v1/cluster`)));
    return views.some(({ archive }) => (archive?.last_index ?? 0) >= index);
  });
  // The archive's objects never change, so deleting the later ones shows what it would have had after an outage.
  const archived = new Set(await readdir(archive, { recursive: true }));
  t.has(await run("tenants", "add", "initech"), { code: 0 });
  counters = COUNTERS;
  await until(() => COUNTERS.every((counter) => books.countersIn(counter).length >= 2 * CUT_ROWS));
  await sell(COUNTERS.length * CUT_ROWS * 2);
  await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
  isSelling = false;
  await Promise.all(sellers);
  for (const name of await readdir(archive, { recursive: true })) {
    if (!archived.has(name)) await rm(join(archive, name), { recursive: true, force: true });
  }

  await restoreFirstNode(nodeCommand(), archive, { dataDir, ports });
  for (const id of [2, 3]) await rm(join(dataDir, `node-${id}`), { recursive: true });
  await Promise.all(cluster.ids.map((id) => cluster.restart(id)));
  t.has(await run("members", "--wait", "--voters", "3", "--deadline", "120000"), { code: 0 });
  const finish = (invoices: readonly Invoice[], ...options: readonly string[]) =>
    run("finish-restore", books.export(folder, invoices), "--yes", "-o", "table", ...options);
  return { books, cluster, finish, run };
}

t.test("after three nodes lost their disks, complete lists leave no gap and repeat no number", async (t) => {
  const { books, cluster, finish, run } = await loseDisks(t);
  t.match((await run("doctor", "-o", "table")).stdout, /paused since .*, in .*acme:INV and globex:INV/);
  t.match(await (await fetch(`${cluster.rest(3)}/metrics`)).text(), 'sequence_paused{prefix="INV"} 1');

  // One row of globex is missing at first, which must not keep the other companies paused.
  const missing = books.invoices.find(({ tenant, number }) => tenant === "globex" && number !== undefined);
  const others = books.invoices.filter((invoice) => invoice !== missing);
  t.match(await finish(others, "--complete", "*:INV"), { code: 4, stderr: "in globex:INV, so that sequence stays" });
  for (const id of cluster.ids) {
    const draw = (tenant: string) =>
      run("next", `${tenant}:INV`, "--site", `NEW${id}`, "--server", cluster.rest(id), "--deadline", "1500");
    t.match(await draw("globex"), { stderr: "Draws are paused" }, `node ${id} draws nothing for globex`);
    t.match(await draw("acme"), { code: 0, stdout: `NEW${id}${THIS_YEAR}-1"` }, `node ${id} draws for acme`);
  }
  t.match((await run("doctor", "-o", "table")).stdout, /paused since .*, in globex:INV\b(?!,| and)/);
  t.match(await finish(books.invoices, "--complete", "*:INV"), {
    code: 0,
    stdout: /Resumed already.*The pause has ended/s,
  });

  for (const invoice of books.invoices.filter(({ number }) => number === undefined)) await books.number(invoice);
  for (const counter of COUNTERS) {
    await books.sell(counter);
    const drawn = books.countersIn(counter);
    t.same(
      drawn,
      Array.from(drawn, (_, index) => index + 1),
      `${JSON.stringify(counter)} counts from 1 to ${drawn.length}`,
    );
  }
  t.same(
    books.invoices.filter(({ number }) => number === undefined),
    [],
    "every invoice has a number",
  );
  t.same(JSON.parse((await run("gaps", "*:INV")).stdout).gaps, []);
});

t.test("after three nodes lost their disks, no known counter repeats a number that its list lacks", async (t) => {
  const { books, finish, run } = await loseDisks(t);
  const highest = new Map(COUNTERS.map((counter) => [counter, books.countersIn(counter).at(-1) ?? 0]));
  const isCut = (invoice: Invoice) => {
    const counter = COUNTERS.find((one) => isOf(one, invoice));
    return counterOf(invoice) > (highest.get(counter as Counter) ?? 0) - CUT_ROWS;
  };
  const result = await finish(books.invoices.filter((invoice) => !isCut(invoice)));
  t.match(result, { code: 0, stdout: `each counter skips up to ${SAFETY_DISTANCE} numbers` });
  const gaps = async () => JSON.parse((await run("gaps", "*:INV")).stdout).gaps as readonly { period: string }[];
  const holes = await gaps();

  for (const date of DATES) {
    for (const counter of COUNTERS.filter((one) => one.date === date)) {
      const next = counterOf({ number: await books.sell(counter) });
      t.ok(next > (highest.get(counter) ?? 0), `${JSON.stringify(counter)} continues at ${next}`);
    }
    if (date !== DATES[0]) continue;
    const ofLastYear = (all: typeof holes) => all.filter(({ period }) => period === `${THIS_YEAR - 1}`);
    t.same(ofLastYear(await gaps()), ofLastYear(holes), "last year gets no gap until someone draws in it");
  }
  t.equal(await books.sell({ tenant: "acme", site: "KIE", date: DATES[0] as string }), `KIE${THIS_YEAR}-1`);
  t.has(await run("tenants", "add", "hooli"), { code: 0 });
  t.equal(await books.sell({ tenant: "hooli", site: "BER", date: DATES[0] as string }), `BER${THIS_YEAR}-1`);
});
