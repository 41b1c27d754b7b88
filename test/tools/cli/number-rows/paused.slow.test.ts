import { writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { realClusterIn } from "../../../cluster/harness/real-cluster.js";
import { until } from "../../../cluster/harness/wait.js";
import { Books, FORMAT } from "../../../docs/afterwards/books.js";
import { withoutPostgres } from "../../../support/postgres.js";
import { folio } from "../harness/command-line.js";
import { commitMany, startCopy, waitingIds } from "./harness.js";

t.test("number-rows waits for each paused sequence, and needs no restart", { skip: withoutPostgres() }, async (t) => {
  const { cluster, dataDir, ports } = await realClusterIn(t, { nodes: 1 });
  const books = await Books.open(t, cluster);
  const [backup, list] = [join(books.folder, "folio.backup"), join(books.folder, "billing.csv")];
  await books.folio.updateConfig("CN", FORMAT);
  await books.folio.updateConfig("DN", FORMAT);
  for (const prefix of ["INV", "CN", "DN"]) await commitMany(books, 2, prefix);
  t.has(await books.numberOnce(), { code: 0 });
  t.has(await books.command("backup", backup), { code: 0 });
  // The restore loses the latest numbers of INV and DN, and all of LOST, so their checks fail. That of CN passes.
  for (const prefix of ["INV", "DN", "LOST"]) await commitMany(books, 2, prefix);
  t.has(await books.numberOnce(), { code: 0 });
  await cluster.kill(1);
  await rm(join(dataDir, "node-1"), { recursive: true });
  const place = ["--data-dir", join(dataDir, "node-1"), "--node-id", "1", "--address", `127.0.0.1:${ports(1).peer}`];
  t.has(await folio(["restore", backup, ...place, "--safety-distance", "100"]), { code: 0 });
  await cluster.restart(1);

  const [credit = "", invoice = "", delivery = "", lost = ""] = [
    await books.commit("CN"),
    await books.commit("INV"),
    await books.commit("DN"),
    await books.commit("LOST"),
  ];
  const copy = startCopy(t, books, {}, "--deadline", "1000");
  for (const prefix of ["CN", "INV", "DN", "LOST"]) await copy.untilLogged(`${prefix} is paused after a restore`);
  t.match((await books.command("number-rows", "invoices", "--dry-run")).stdout, "it is paused after a restore");

  // The list lacks a number that Folio has of CN, so only that sequence stays paused. DN resumes without its lost numbers.
  await books.folio.updateConfig("LOST", {});
  const rows = (await books.command("table", "list", "invoices")).stdout.split("\n");
  writeFileSync(list, rows.filter((row) => !/^(CN\d+-0001|DN\d+-000[34])/.test(row)).join("\n"));
  t.has(await books.command("finish-restore", list, "--complete", "INV", "--yes"), { code: 4 });
  await until(async () => (await waitingIds(books)).length === 2);
  t.match(await books.invoice(invoice), { number: /-0005$/ });
  t.match(await books.invoice(lost), { number: /103$/ });
  await copy.untilLogged("DN draws nothing until this command is restarted");

  t.has(await books.command("end-skipping", "--reason", "explained"), { code: 0 });
  await until(async () => (await waitingIds(books)).length === 1);
  t.match(await books.invoice(credit), { number: /-0103$/ });
  t.same(await waitingIds(books), [delivery], "a check that fails after the pause still stops its sequence");
});
