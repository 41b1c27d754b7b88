import fs, { readFileSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { dirname, join } from "node:path";
import t, { type Test } from "tap";
import type { FolioClient } from "../../src/client/folio-client.js";
import { outputOf } from "../clients/language.js";
import { ADMIN_KEY, DEFAULT_CREATION, defineSequences, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { fetch } from "../cluster/harness/wait.js";
import { openClient } from "../support/client.js";
import { withoutUnixProgram } from "../support/probes.js";
import { blocksOf, exampleOf, programOf, root } from "./page.js";

const PAGE = "docs/recipes.md";

interface TillNumbers {
  refill(count: number): Promise<void>;
  take(): string;
}

/** Records the folders that are synced from now on. */
function foldersSynced(t: Test): readonly string[] {
  const { openSync, fsyncSync } = fs;
  const opened = new Map<number, string>();
  const synced: string[] = [];
  fs.openSync = (path, ...how) => {
    const fd = openSync(path, ...how);
    opened.set(fd, String(path));
    return fd;
  };
  fs.fsyncSync = (fd) => {
    if (fs.fstatSync(fd).isDirectory()) synced.push(opened.get(fd) ?? "");
    fsyncSync(fd);
  };
  syncBuiltinESMExports();
  t.teardown(() => {
    Object.assign(fs, { openSync, fsyncSync });
    syncBuiltinESMExports();
  });
  return synced;
}

/** The exports of till.mts. */
interface Till {
  readonly folio: FolioClient;
  readonly TillNumbers: new (site: string, path: string) => TillNumbers;
}

/** Finds the page's command that starts with these words after `folio`. */
function commandOf(name: string): string {
  const page = readFileSync(join(root, PAGE), "utf8");
  const [, command] = new RegExp(`^\\$ (?:FOLIO_API_KEY=\\S+ )?npx folio-numbers (${name} .*)$`, "m").exec(page) ?? [];
  if (command === undefined) throw new Error(`${PAGE} has no command ${name}`);
  return command;
}

t.test("the recipes page matches the example source code exactly", async (t) => {
  t.strictSame(
    blocksOf(PAGE, "ts").map((block) => exampleOf("billing-run.mts").includes(block)),
    [true],
  );
});

t.test("the documented recipes work", { skip: withoutUnixProgram("sh") }, async (t) => {
  const cluster = await inProcessCluster(t, { env: DEFAULT_CREATION });
  await defineSequences(cluster, "INV");
  const addresses = cluster.ids.map((id) => cluster.grpc(id));
  const admin = openClient(t, { addresses, apiKey: ADMIN_KEY });
  process.env["FOLIO_API_KEY"] = ADMIN_KEY;
  /** Runs a command of the page in a shell. */
  const run = (name: string): Promise<string> => {
    const folio = `"${process.execPath}" "${join(root, "dist/bin/folio/main.js")}"`;
    const env = { FOLIO_SERVER: cluster.rest(1), FOLIO_API_KEY: ADMIN_KEY };
    return outputOf({ program: "sh", parameters: ["-c", `${folio} ${commandOf(name)}`], cwd: root, env });
  };

  await t.test("a number whose draft was deleted is listed as unconfirmed", async (t) => {
    await admin.next("INV", { documentRef: "deleted" });
    await admin.confirm(await admin.next("INV", { documentRef: "saved" }));
    const { numbers } = await admin.unconfirmed("INV", { drawnBefore: "2999-01-01T00:00:00Z" });
    t.same(
      numbers.map(({ documentRef }) => documentRef),
      ["deleted"],
    );
    t.match(
      JSON.parse(await run("unconfirmed")),
      { numbers: { length: 0 } },
      "no unconfirmed number is older than an hour",
    );
  });

  await t.test("a point-of-sale terminal keeps working while offline", async (t) => {
    await run("config set TILL");
    const { folio, TillNumbers } = (await programOf(t, exampleOf("till.mts"), addresses)) as Till;
    t.teardown(() => folio.close());
    const path = join(t.testdir(), "till.json");
    const till = new TillNumbers("7", path);
    t.throws(() => till.take(), { message: "till 7 has no numbers left: it must go online" });
    await till.refill(3);
    const synced = foldersSynced(t);
    t.equal(till.take(), "TILL-7-000001");
    t.same(synced, [dirname(path)], "the folder is synced, so a power cut can't bring the number back");
    const restarted = new TillNumbers("7", path);
    t.equal(restarted.take(), "TILL-7-000002");
    const refills = Promise.all([restarted.refill(2), restarted.refill(2)]);
    t.equal(restarted.take(), "TILL-7-000003", "a number can be taken during a refill");
    await refills;

    const interrupted = readFileSync(path, "utf8");
    await restarted.refill(2);
    writeFileSync(path, interrupted);
    const again = new TillNumbers("7", path);
    await again.refill(2);
    const numbers = Array.from({ length: 4 }, () => again.take());
    t.strictSame(
      numbers,
      ["TILL-7-000004", "TILL-7-000005", "TILL-7-000006", "TILL-7-000007"],
      "no number is repeated or lost",
    );
    t.throws(() => again.take());
    await new TillNumbers("8", join(t.testdir(), "other.json")).refill(1);
    t.equal((await admin.status("TILL", { site: "8" })).currentCounter, 1, "each till has its own counter");

    await again.refill(3);
    const today = new Date();
    const firstOf = (months: number) =>
      new Date(Date.UTC(today.getUTCFullYear(), today.getUTCMonth() + months)).toISOString().slice(0, 10);
    await admin.correctDate("TILL", firstOf(1), { fullNumber: again.take(), reason: "printed a month later" });
    for (const fullNumber of [again.take(), again.take()]) {
      await admin.release({ prefix: "TILL", fullNumber }, { reason: "left over at the month's end" });
    }
    const month = firstOf(0).slice(0, 7);
    await admin.closePeriod("TILL", month, { mode: "hard", reason: "month's end" });
    const summary = await fetch(`${cluster.rest(1)}/api/v1/summary/TILL?period=${month}`, {
      headers: { "x-api-key": ADMIN_KEY },
    });
    t.match(await summary.json(), { months: [{ scope_key: "site=7", total: 9, cancelled: 2 }, { total: 1 }] });
  });
});
