import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { fetch } from "../../cluster/harness/wait.js";
import { root } from "../../docs/page.js";
import { folio as commandLine } from "../../tools/cli/harness/command-line.js";
import { archiveWorld } from "./archive/archived-node.js";

// Runs the commands under "Import a list by hand" in docs/reference/recovery.md, so that the page stays correct.

const DAY_MS = 86_400_000;
const TODAY = new Date().toISOString().slice(0, 10);
const LONG_AGO = new Date(Date.now() - 40 * DAY_MS).toISOString().slice(0, 10);
const FORMAT = ["--template", "INV-{SEQ:5}", "--reset-rule", "never"];

/** Extracts the page's commands as argument lists, replacing its example file with `file`, and ends the pause. */
async function finalSteps(file: string): Promise<readonly string[][]> {
  const page = await readFile(join(root, "docs/reference/recovery.md"), "utf8");
  const lines = page.split("## Import a list by hand")[1]?.match(/(?<=^folio ).+/gm) ?? [];
  return [...lines, "end-skipping --yes --reason imported"].map((line) =>
    [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? (word === "invoices.csv" ? file : word)),
  );
}

/** A node, and an application that remembers its invoices. */
async function office(t: Test) {
  const world = await archiveWorld(t);
  const env = { PORT: String((await freePorts(1, "127.0.0.1"))(1).rest) };
  const invoices: { prefix: string; counter: number; date: string; order: string }[] = [];
  let node = await world.start("old", env);
  return {
    invoices,
    folio: (...words: string[]) => node.folio(...words),
    draw: (prefix: string, documentRef = "") => node.drawUnlessPaused(prefix, { documentRef, documentDate: TODAY }),
    async bill(prefix: string, date = TODAY) {
      const order = `order-${invoices.length}`;
      const counter = await node.drawUnlessPaused(prefix, { documentRef: order, documentDate: date });
      invoices.push({ prefix, counter, date, order });
      return counter;
    },
    async stopArchiving() {
      await node.stop();
      node = await world.start("old", { ...env, BACKUP_TO: "" });
    },
    async restore(distance = "1000") {
      await node.stop();
      t.match(await world.restore(world.archive, "new", "--safety-distance", distance), { code: 0 });
      node = await world.start("new", env);
    },
    async file(content: string) {
      await writeFile(world.path("list.csv"), content);
      return world.path("list.csv");
    },
    /** Exports all invoices. @returns the page's commands for that file */
    async exportList() {
      const rows = invoices.map(({ prefix, counter, date, order }) =>
        [prefix.split(":")[0], `INV-${String(counter).padStart(5, "0")}`, date, order].join(),
      );
      await writeFile(world.path("invoices.csv"), ["Company,Invoice no.,Date,Order", ...rows].join("\n"));
      return finalSteps(world.path("invoices.csv"));
    },
  };
}

t.test("after a restore, one import returns the lost numbers to their documents, and the pause can end", async (t) => {
  const { folio, bill, draw, invoices, stopArchiving, restore, exportList } = await office(t);
  t.match(await folio("config", "set", "INV", ...FORMAT), { code: 0 });
  await bill("INV", LONG_AGO);
  await bill("INV");
  await stopArchiving();
  await bill("INV");
  await bill("INV");
  await restore();
  await t.rejects(bill("INV"), /Draws are paused/);

  const steps = await exportList();
  t.same(
    steps.map(([command]) => command),
    ["import", "reconcile", "end-skipping"],
  );
  for (const words of steps) {
    const plain = words.filter((word) => !["--tenant-column", "Company"].includes(word));
    t.match(await folio(...plain.map((word) => word.replace("*:", ""))), { code: 0 }, `${words[0]}`);
  }
  for (const { prefix, order, counter } of invoices.slice(1)) t.equal(await draw(prefix, order), counter, order);
  t.equal(await bill("INV"), 1005);
  t.equal(await draw("NEW"), 1, "a new sequence starts at 1 once the pause has ended");
});

t.test("one list covers all tenants, including one that was created in the lost data", async (t) => {
  const { folio, bill, draw, invoices, stopArchiving, restore, exportList } = await office(t);
  t.match(await folio("config", "set", "INV", ...FORMAT, "--per-tenant", "--no-tenant-required"), { code: 0 });
  for (const tenant of ["busy", "dormant"]) await bill(`${tenant}:INV`, LONG_AGO);
  await bill("busy:INV");
  await stopArchiving();
  for (const tenant of ["busy", "lost", "lost", "returned", "returned"]) await bill(`${tenant}:INV`);
  await restore();
  for (const tenant of ["busy", "returned"]) await t.rejects(bill(`${tenant}:INV`), /Draws are paused/);

  for (const words of await exportList()) t.match(await folio(...words), { code: 0 }, `${words[0]}`);
  for (const { prefix, order, counter } of invoices.slice(2)) t.equal(await draw(prefix, order), counter, order);
  const next: Record<string, number> = {};
  for (const tenant of ["busy", "dormant", "lost", "returned", "new"]) next[tenant] = await bill(`${tenant}:INV`);
  t.same(next, { busy: 1004, dormant: 1002, lost: 1003, returned: 1003, new: 1 });
  t.equal(new Set(invoices.map(({ prefix, counter }) => `${prefix} ${counter}`)).size, invoices.length);
});

t.test(
  "an import reports a granted range lost in a restore, even with --skip-others, and explains a released number",
  async (t) => {
    const { folio, bill, stopArchiving, restore, file } = await office(t);
    await folio("config", "set", "FE", "--template", "FE{SEQ}", "--maximum", "3");
    await folio("config", "set", "INV", ...FORMAT);
    for (const prefix of ["FE", "FE", "FE", "INV"]) await bill(prefix);
    t.match(await folio("release", "INV", "INV-00001", "--reason", "unused"), { code: 0 });
    await stopArchiving();
    await restore();

    // The restored data lacks the range 501 to 600. --skip-others may ignore CN1, which has another format, but must
    // not ignore FE501 and FE502.
    const list = ["FE", await file("Number\nFE1\nFE2\nFE3\nFE501\nFE502\nCN1"), "--skip-others"];
    const write = ["--write", "--reason", "lost"];
    t.match(await folio("import", ...list, ...write), { code: 2, stderr: /lost their range.*add-range/ });
    t.match(await folio("reconcile", ...list, "-o", "table"), { code: 4, stdout: /add-range.*2 never issued\./s });
    t.match(await folio("config", "add-range", "FE", "501", "600"), { code: 0 });
    t.match(await folio("import", ...list, ...write), { code: 0 });
    t.match(await folio("reconcile", ...list), { code: 0 });

    t.match(await folio("import", "INV", await file("Number,Order\nINV-00001,reused-1")), {
      code: 4,
      stderr: /void it.*keep that document.*an explanation.*Never draw for that document again/,
    });
    t.match(await folio("void", "INV", "INV-00001", "--reason", "lost"), { code: 0 });
    t.match(await folio("import", "INV", await file("Number,Order\nINV-00001,reused-1")), { stderr: /leave it out/ });

    t.match(await folio("end-skipping", "--yes", "--reason", "imported"), { code: 0 });
    await t.rejects(bill("FE"), /EXHAUSTED/, "the distance of 1000 uses up the range");
  },
);

t.test("if a client drew a lost number before the import, the reference's steps prevent further repeats", async (t) => {
  const { folio, draw, stopArchiving, restore, file } = await office(t);
  await folio("config", "set", "INV", ...FORMAT);
  await draw("INV", "order-1");
  await stopArchiving();
  for (const order of [2, 3, 4, 5]) await draw("INV", `order-${order}`);
  await restore("1");
  t.match(await folio("end-skipping", "--yes", "--reason", "too early"), { code: 0 });
  t.equal(await draw("INV", "too-early"), 3);
  const importOf = async (...orders: number[]) => {
    const list = await file(["Number,Order", ...orders.map((order) => `INV-0000${order},order-${order}`)].join("\n"));
    return folio("import", "INV", list, "--write", "--reason", "lost");
  };
  t.match(await importOf(1, 2, 3, 4, 5), { code: 4, stderr: /INV-00003 was already drawn from Folio/ });
  t.match(await folio("void", "INV", "INV-00003", "--reason", "issued twice"), { code: 0 });
  t.match(await importOf(1, 2, 4, 5), { code: 4, stderr: "reset the counter to the list's last number" });
  t.match(await folio("reset", "INV", "5", "--reason", "the last lost number"), { code: 0 });
  t.match(await importOf(2, 4, 5), { code: 0 });
  t.same([await draw("INV", "order-5"), await draw("INV", "too-early")], [5, 6]);
});

t.test("a client whose key is revoked, or whose port has moved, can't draw before the import", async (t) => {
  const world = await archiveWorld(t);
  const ports = await freePorts(2, "127.0.0.1");
  const [usual, other] = [{ PORT: String(ports(1).rest) }, { PORT: String(ports(2).rest) }];
  const settings = { BACKUP_TO: "", API_KEYS: "erp: key-from-the-settings" };
  const retry = (key: string) =>
    commandLine("next INV --document-ref order-1 --plain --deadline 5000", {
      FOLIO_SERVER: `127.0.0.1:${usual.PORT}`,
      FOLIO_API_KEY: key,
    });
  const keyIn = ({ stdout }: { readonly stdout: string }): string => JSON.parse(stdout).key;
  let node = await world.start("old", { ...settings, ...usual });
  await node.folio("config", "set", "INV", ...FORMAT);
  const key = keyIn(await node.folio("keys", "create", "shop", "--role", "drawer"));
  t.match(await node.folio("backup", world.path("folio.backup")), { code: 0 });
  t.match(await retry(key), { stdout: "INV-00001" });
  await node.stop();
  t.match(await world.restore(world.path("folio.backup"), "new", "--safety-distance", "100"), { code: 0 });

  node = await world.start("new", { ...settings, ...other });
  await t.rejects(fetch(`http://127.0.0.1:${usual.PORT}/ready`), "no client reaches the node");
  await writeFile(world.path("list.csv"), "Number,Order\nINV-00001,order-1");
  t.match(await node.folio("import", "INV", world.path("list.csv"), "--write", "--reason", "lost"), { code: 0 });
  t.match(await node.folio("end-skipping", "--yes", "--reason", "imported"), { code: 0 });
  await node.stop();

  node = await world.start("new", { ...settings, ...usual });
  t.match(await retry("key-from-the-settings"), { stdout: "INV-00001" });
  t.match(await retry(key), { code: 5 }, "the old key stays out");
  t.match(await retry(keyIn(await node.folio("keys", "rotate", "shop"))), { stdout: "INV-00001" });
});
