import { spawn } from "node:child_process";
import { mkdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { environmentOf, postgres, withoutPostgres } from "../../support/postgres.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { cliEntry } from "../harness/folio-cluster.js";
import { ADMIN_KEY, HOST, realClusterIn } from "../harness/real-cluster.js";
import { fetch, until } from "../harness/wait.js";
import { Applications } from "./applications.js";

// Nobody stops a client here, or takes its key away: only the pause keeps numbers from being drawn.

const CLIENT_KEY = "a-clients-key";
const SETTINGS = { AUTO_REJOIN: "true", API_KEYS: CLIENT_KEY, ORDERS_ENABLED: "true" };
const skip = withoutPostgres();

/** Starts three nodes, the applications and `folio number-rows`, and waits until all of them have numbers. */
async function startCompany(t: Test, settings: Readonly<Record<string, string>> = {}) {
  const { cluster, dataDir, ports } = await realClusterIn(t, { env: { ...SETTINGS, ...settings } });
  const rest = cluster.ids.map((id) => cluster.rest(id));
  const asAdministrator = (...words: string[]) => folio(words, { FOLIO_SERVER: rest.join(), FOLIO_API_KEY: ADMIN_KEY });
  const post = async (id: number, path: string, body: object) => {
    const headers = { "x-api-key": CLIENT_KEY, "content-type": "application/json" };
    const request = { method: "POST", headers, body: JSON.stringify(body) };
    const response = await fetch(`${cluster.rest(id)}/api/v1/${path}`, request);
    return { status: response.status, text: await response.text() };
  };
  for (const prefix of ["INV", "CN"]) {
    await asAdministrator("config", "set", prefix, "--template", "{PREFIX}{YYYY}-{SEQ:4}", "--reset-rule", "yearly");
  }
  await post(1, "users", { email: "ada@example.com", name: "Ada Lovelace", age: 36 });

  const database = await postgres(t);
  const grpc = cluster.ids.map((id) => cluster.grpc(id));
  const applications = await Applications.start(t, { rest, grpc, apiKey: CLIENT_KEY, deadlineMs: 4000 }, database);
  const env = { ...process.env, ...environmentOf(database), FOLIO_SERVER: rest.join(), FOLIO_API_KEY: CLIENT_KEY };
  const numberRows = spawn(process.execPath, [cliEntry, "number-rows", "invoices"], { env, stdio: "ignore" });
  t.teardown(() => numberRows.kill("SIGKILL"));
  await applications.sell("CN");
  await Promise.all([applications.allGoOn(), applications.untilNumbered("CN")]);

  return {
    cluster,
    ports,
    applications,
    asAdministrator,
    folderOf: (id: number) => join(dataDir, `node-${id}`),
    order: (id: number) => post(id, "orders", { user_id: 1, product_id: "LAMP", quantity: 1, total_price: 39.9 }),
  };
}

type Company = Awaited<ReturnType<typeof startCompany>>;

async function loseDisks({ cluster, folderOf }: Company, ids: readonly number[]): Promise<void> {
  await Promise.all(ids.map((id) => cluster.kill(id)));
  for (const id of ids) await rm(folderOf(id), { recursive: true });
}

/** Starts the nodes of the new cluster all at once, and takes the runbook's remaining steps. */
async function startAndFinish(t: Test, company: Company): Promise<void> {
  const { cluster, applications, asAdministrator, order } = company;
  const checkPause = await applications.expectPause();
  await applications.sell("CN");
  await Promise.all(cluster.ids.map((id) => cluster.restart(id)));
  t.match(await asAdministrator("members", "--wait", "--voters", "3", "--deadline", "120000"), { code: 0 });
  await checkPause("once the nodes are ready");
  for (const id of cluster.ids) {
    t.match(await order(id), { status: 503, text: /finish-restore/ }, `node ${id} takes no order`);
  }
  const lost = ["find", "INV", "--document-ref", [...applications.callers[0].saved.keys()].at(-1) ?? ""];
  t.match(await asAdministrator(...lost), { code: 3 }, "the new cluster lacks the last numbers");

  const folder = temporaryFolder(t);
  await applications.exportLists(folder);
  const finish = (...lists: string[]) =>
    asAdministrator("finish-restore", ...lists.map((list) => join(folder, list)), "--yes");
  t.match(await finish("billing.csv"), { code: 4 }, "one application's list isn't enough");
  await applications.untilNumbered("CN");
  await checkPause("from INV after that attempt, which only resumed CN", "INV");
  t.match(await finish("billing.csv", "callers.csv"), { code: 0 });

  await applications.allGoOn();
  t.pass("the callers and number-rows go on by themselves");
  const { status, text } = await order(2);
  t.equal(status, 201, "the shop takes orders again");
  await applications.stopAndCheck(JSON.parse(text).invoice_number);
}

t.test(
  "after all disks are lost, running applications get no number until the restore is finished",
  { skip },
  async (t) => {
    const folder = temporaryFolder(t);
    const [archive, away] = [join(folder, "archive"), join(folder, "unmounted")];
    await mkdir(archive);
    const company = await startCompany(t, { BACKUP_TO: archive });
    const { cluster, applications, asAdministrator, folderOf, ports } = company;
    const { applied_index: drawnAt } = JSON.parse((await asAdministrator("status", "CN")).stdout);
    const preview = async () => JSON.parse((await folio(["restore", archive, "--dry-run"])).stdout || "{}");
    await until(async () => (await preview()).last_index >= drawnAt);

    await rename(archive, away);
    await applications.allGoOn();
    await loseDisks(company, cluster.ids);
    await rename(away, archive);

    const place = ["--data-dir", folderOf(1), "--node-id", "1", "--address", `${HOST}:${ports(1).peer}`];
    const restore = ["restore", archive, ...place, "--safety-distance", "auto"];
    t.match(await folio(restore, { BACKUP_TO: archive }), { code: 0 });
    await startAndFinish(t, company);
  },
);

t.test(
  "after the majority is lost, running applications get no number until the recovery is finished",
  { skip },
  async (t) => {
    const company = await startCompany(t);
    const { cluster, applications, folderOf } = company;
    await cluster.kill(3, "SIGTERM");
    await applications.allGoOn();
    await loseDisks(company, [1, 2]);

    // The survivor has missed more numbers than this distance skips, so a single draw would repeat one.
    const recover = ["recover", "--new-cluster", "--data-dir", folderOf(3), "--node-id", "3", "--safety-distance", "1"];
    t.match(await folio([...recover, "--yes"]), { code: 0 });
    await startAndFinish(t, company);
  },
);
