import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pino } from "pino";
import t from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import { AccessProblems } from "../../../src/server/node/access-problems.js";
import { startNode } from "../../../src/server/node/node.js";
import { fetch, serves, until } from "../../cluster/harness/wait.js";
import { nodeConfig } from "../../support/node-config.js";
import { fatal } from "../../support/node-logger.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";

t.test("a running node follows its key files on every port", async (t) => {
  const folder = temporaryFolder(t);
  const [clients, monitors] = [join(folder, "clients"), join(folder, "monitors")];
  for (const file of [clients, monitors]) writeFileSync(file, "#production\nshop: old-key\n");
  const ports = await freePorts(2, "127.0.0.1");
  const config = nodeConfig({
    ...portVariables(ports(1)),
    INVENTORY_PORT: String(ports(2).rest),
    DATA_DIR: join(folder, "data"),
    API_KEYS_FILE: clients,
    MONITORING_KEYS_FILE: monitors,
    ADMIN_API_KEYS: "ops: , boss-key, ci: $(CI_KEY)",
  });
  const log: string[] = [];
  const logger = pino({}, { write: (line) => void log.push(line) });
  const node = await startNode({ config: { ...config, nodeId: 1 }, version: "test", logger, loneFounderMs: 0, fatal });
  t.teardown(() => node.stop(0));
  const rest = `http://127.0.0.1:${config.port}`;
  await until(() => serves(rest));
  const urls = [`${rest}/api/v1/sequences`, `http://127.0.0.1:${ports(2).rest}/v1/inventory`, `${rest}/health`];
  const statuses = (key: string) =>
    Promise.all(urls.map(async (url) => (await fetch(url, { headers: { "x-api-key": key } })).status));
  const [ACCEPTED, REJECTED] = [
    [200, 200, 200],
    [401, 401, 401],
  ];
  const write = (text: string) => {
    for (const file of [clients, monitors]) writeFileSync(file, text);
    node.rereadKeys();
  };
  const doctor = async () => (await folio(`doctor --server ${rest} --api-key boss-key -o table`)).stdout;

  t.same(await statuses("old-key"), ACCEPTED);
  for (const slip of ["ops:", "#production", "$(CI_KEY)"]) t.same(await statuses(slip), REJECTED, slip);
  for (const text of [log.join(), await doctor()]) {
    t.match(text, "key 1 of ADMIN_API_KEYS has a name but no secret");
    t.match(text, "key 3 of ADMIN_API_KEYS is an unresolved placeholder");
    t.notMatch(text, "CI_KEY");
  }

  write("# shop: old-key\nshop = typo-key\nshop: new-key\n#generated-key-123\n");
  t.same([await statuses("old-key"), await statuses("new-key")], [REJECTED, ACCEPTED]);
  t.same(await statuses("#generated-key-123"), REJECTED);
  for (const text of [log.join(), await doctor()]) {
    t.match(text, "line 2 of API_KEYS_FILE is invalid");
    t.notMatch(text, /(old|typo|new|generated)-key/);
  }

  rmSync(clients);
  writeFileSync(monitors, "other-key");
  node.rereadKeys();
  t.same(await statuses("new-key"), [200, 200, 401], "only the unreadable file keeps its keys");
  t.match(await doctor(), "the previous keys stay in effect: API_KEYS_FILE");

  for (const text of ["", "# shop: new-key", "shop:"]) {
    write(text);
    for (const key of ["", "new-key", "shop:", "demo"]) t.same(await statuses(key), REJECTED, `${text} rejects ${key}`);
  }
  t.match(await doctor(), "MONITORING_KEYS_FILE has no keys");

  write("shop: new-key");
  t.same(await statuses("new-key"), ACCEPTED);
  t.notMatch(await doctor(), "KEYS_FILE");
});

t.test("problems are logged at a bounded rate, and failed handshakes are limited and expire", async (t) => {
  let [now, lines] = [0, 0];
  const problems = new AccessProblems({ warn: () => void lines++ }, () => now);
  const found = (problem: string) => [{ cause: "provider_keys", problem, remedy: "" }] as const;
  for (; now < 300_000; now += 1000) problems.report("provider", found("the same"));
  t.equal(lines, 1);
  for (; now < 600_000; now += 1000) problems.report("provider", now % 2000 === 0 ? found(`at ${now}`) : []);
  t.equal(lines, 11);
  for (let id = 0; id < 1000; id++) problems.reportHandshake(`node ${id}`, found(`node ${id}`));
  t.same([lines, problems.list().length], [11 + 32, 32]);
  now += 61_000;
  t.same(problems.list(), []);
});
