import { join } from "node:path";
import t from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import { DEFAULT_SETTINGS, type Settings } from "../../../src/sequence/state/settings.js";
import { ignoredSettings } from "../../../src/server/node/bootstrap/ignored-settings.js";
import { type RunningNode, startNode } from "../../../src/server/node/node.js";
import { createLogger } from "../../../src/server/node/telemetry/logger.js";
import { until } from "../../cluster/harness/wait.js";
import { nodeConfig } from "../../support/node-config.js";
import { fatal } from "../../support/node-logger.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";

/**
 * Some variables only set a new cluster's settings, and are ignored afterwards. Returns the warnings for a node whose
 * variables are `env`, in a cluster that has stored `settings`.
 */
function notes(env: NodeJS.ProcessEnv, settings: Partial<Settings> = {}, { restoredAt = 0 } = {}) {
  const restore = () => (restoredAt > 0 ? { time: restoredAt } : undefined);
  const state = { settings: () => ({ ...DEFAULT_SETTINGS, ...settings }), restore };
  return ignoredSettings(nodeConfig(env), state).map(({ message }) => message);
}

t.test("only a variable that was set and differs is reported", async (t) => {
  t.same(notes({ AUTO_CREATE: "" }, { autoCreate: false, idempotencyKeysMax: 7, timeZone: "Asia/Tokyo" }), []);
  t.same(notes({ AUTO_CREATE: "true", TIME_ZONE: "utc", IDEMPOTENCY_RETENTION_HOURS: "24" }), []);
  t.match(notes({ AUTO_CREATE: "true", TIME_ZONE: "Asia/Tokyo", IDEMPOTENCY_KEYS_MAX: "9" }, { autoCreate: false }), [
    /^AUTO_CREATE is true, but the cluster uses false.*change-settings --auto-create /,
    /^TIME_ZONE is Asia\/Tokyo, but the cluster uses UTC.*change-settings --time-zone Asia\/Tokyo /,
    /^IDEMPOTENCY_KEYS_MAX is 9, but the cluster uses 5000000.*change-settings --idempotency-keys-max 9 /,
  ]);
});

t.test("the advice depends on earlier changes of that setting, and on restores", async (t) => {
  const env = { AUTO_CREATE: "false" };
  t.match(notes(env, { idempotencyKeysMaxChangedAt: 5 }), [/To change the cluster, run/]);
  // The times are milliseconds: the setting was changed after a restore, and in the next case before one.
  t.match(notes(env, { autoCreateChangedAt: 5 }, { restoredAt: 4 }), [/on 1970-01-01, so update the variable$/]);
  t.match(notes(env, { autoCreateChangedAt: 5 }, { restoredAt: 6 }), [/If the restore lost a later change, run/]);
});

t.test("the log and doctor name an ignored variable, and the printed command puts it into effect", async (t) => {
  let node: RunningNode | undefined;
  const ports = (await freePorts(1, "127.0.0.1"))(1);
  const common = { ...portVariables(ports), HOST: "127.0.0.1", DATA_DIR: temporaryFolder(t), ADMIN_API_KEYS: "secret" };
  const folder = temporaryFolder(t);
  t.teardown(() => node?.stop(1000));
  const lines: string[] = [];
  const logger = createLogger({ level: "warn", nodeId: 1 }, { write: (line: string) => lines.push(line) });
  const restart = async (env: NodeJS.ProcessEnv) => {
    await node?.stop(1000);
    const config = { ...nodeConfig({ ...common, FRONT_PROCESSES: "0", ...env }), nodeId: 1 };
    node = await startNode({ loneFounderMs: 0, config, version: "test", logger, fatal });
    await until(() => node?.backend.cluster().ready === true);
  };
  const run = (line: string | readonly string[]) =>
    folio(line, { FOLIO_SERVER: `127.0.0.1:${ports.rest}`, FOLIO_API_KEY: "secret" });
  const doctor = async () =>
    JSON.parse((await run("doctor -o json")).stdout) as { notes: string[]; findings: object[] };
  const logged = (text: string) => until(() => lines.some((line) => line.includes(text)));

  await restart({ AUTO_CREATE: "true", IDEMPOTENCY_RETENTION_HOURS: "87600" });
  await logged("IDEMPOTENCY_RETENTION_HOURS is 87600, but the cluster uses 8784");
  await restart({});
  t.match(await run("next INV"), { code: 0 }, "a cluster keeps its value, whatever the default is");
  t.same((await doctor()).notes, [], "and nothing complains");
  t.notMatch(lines.join(), "AUTO_CREATE");
  await restart({ AUTO_CREATE: "false" });
  const before = await doctor();
  t.match(before.notes, [/^on node 1, AUTO_CREATE is false, but the cluster uses true/]);
  t.notMatch(JSON.stringify(before.findings), "AUTO_CREATE", "it doesn't affect the exit code");
  const [, command] = /`folio (.*)<text>`/.exec(before.notes.join()) ?? [];
  t.match(await run(`${command}typos`), { code: 0 });
  t.match(await run("change-settings --reason nothing"), { code: 2, stderr: /--no-auto-create/ });
  t.same((await doctor()).notes, []);

  await restart({ AUTO_CREATE: "true" });
  t.match(await run("next PO"), { stdout: "", stderr: /PO/ });
  t.match((await doctor()).notes, [/the cluster uses false.*so update the variable$/]);
  await logged("so update the variable");

  await t.test("the change's record is listed, and an export around it verifies", async (t) => {
    t.match((await run("audit --kind settingsChanged -o csv")).stdout, /settingsChanged.*typos.*auto_create/);
    await run("next INV");
    const file = join(folder, "invoices.ndjson");
    await run(["export", "INV", file]);
    t.match(await run(["verify", file]), { code: 0, stdout: /"valid": true/ });
  });

  await t.test("a restore keeps the change", async (t) => {
    const [backup, data] = [join(folder, "folio.backup"), join(folder, "restored")];
    await run(["backup", backup]);
    const target = ["--data-dir", data, "--node-id", "1", "--address", `127.0.0.1:${ports.peer}`];
    t.match(await run(["restore", backup, ...target, "--safety-distance", "10"]), { code: 0 });
    await restart({ AUTO_CREATE: "true", DATA_DIR: data });
    t.match((await doctor()).notes, [/the cluster uses false.*If the restore lost a later change/]);
  });
});
