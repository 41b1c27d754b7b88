import { spawn } from "node:child_process";
import { text } from "node:stream/consumers";
import t from "tap";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { once } from "../../../cluster/harness/wait.js";
import { WRITE } from "../harness/import-fixture.js";
import { commandEnvironment } from "../harness/in-process.js";
import { CUT_OFF } from "../harness/interrupted-import.js";
import { tenantOffice } from "../harness/tenant-office.js";

t.test("an import stopped by Ctrl-C says how to finish it, which works even after a draw for a document", async (t) => {
  const { app, backend, list, script, callRest } = await tenantOffice(t);
  const rows = [1, 3, 5].map((counter) => `INV2026-000${counter},2026-03-15,${7000 + counter}`);
  const words = ["import", "acme:INV", list("Invoice no.,Date,Delivery note", ...rows), ...WRITE];
  const env = commandEnvironment({ FOLIO_SERVER: app.listeningOrigin, FOLIO_API_KEY: "admin-key" });
  const child = spawn(process.execPath, [cliEntry, ...words], { env, stdio: ["ignore", "ignore", "pipe"] });
  t.teardown(() => child.kill("SIGKILL"));
  const [exited, stderr] = [once(child, "exit"), text(child.stderr)];
  // The import sends one `takeOver` command for each of 1, 3 and 5. Let the first through, and press Ctrl-C at the
  // second.
  const propose = backend.propose.bind(backend);
  backend.propose = async (command, options) => {
    if (command.kind !== "takeOver" || command.first === 1) return propose(command, options);
    if (command.first === 3) child.kill("SIGINT");
    await exited;
    throw CUT_OFF;
  };
  t.same(await exited, [null, "SIGINT"]);
  const [, option = ""] = /run the same command again, with (\S+)\.$/m.exec(await stderr) ?? [];
  t.equal(option, "--no-documents");
  backend.propose = propose;
  t.match((await callRest("POST", "/next", { prefix: "acme:INV", document_ref: "order-1" })).body, { counter: 6 });
  t.match(JSON.parse((await script([...words, option])).stdout), { taken_over: 2, repeated: 1 });
  const holes = [2, 4].map((counter) => ({ first_counter: counter, reason: WRITE.at(-1) }));
  t.match((await callRest("GET", "/gaps/acme:INV")).body["gaps"], holes, "the holes have the import's reason");
});
