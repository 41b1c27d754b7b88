import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import { OperatingFailure } from "../../../src/lib/errors.js";
import type { Draw } from "../../../src/sequence/command.js";
import { readDefinition } from "../../../src/sequence/public/queries.js";
import type { CommandResult } from "../../../src/sequence/result.js";
import type { NodeConfig } from "../../../src/server/config/config.js";
import { type RunningNode, startNode } from "../../../src/server/node/node.js";
import { fetch, until } from "../../cluster/harness/wait.js";
import { draw as drawCommand } from "../../sequence/world.js";
import { nodeConfig } from "../../support/node-config.js";
import { fatal, nodeLogger } from "../../support/node-logger.js";
import { temporaryFolder } from "../../support/temporary-folder.js";

const HOST = "127.0.0.1";
const DRAW: Draw = drawCommand("INV");

async function configOf(t: Test, content: string, env: NodeJS.ProcessEnv = {}): Promise<NodeConfig> {
  const folder = temporaryFolder(t);
  const file = join(folder, "sequences.yaml");
  await writeFile(file, content);
  const { rest, grpc, peer } = (await freePorts(1, HOST))(1);
  const config = nodeConfig({
    PEERS: `1=${HOST}:${peer}`,
    ...portVariables({ rest, grpc, peer }),
    DATA_DIR: join(folder, "data"),
    ELECTION_TIMEOUT_MS: "50",
    HEARTBEAT_MS: "10",
    SEQUENCES_FILE: file,
    ...env,
  });
  return { ...config, nodeId: Number(config.nodeId) };
}

function start(config: NodeConfig): Promise<RunningNode> {
  return startNode({ loneFounderMs: 0, config, version: "test", logger: nodeLogger(), fatal });
}

/** Starts drawing as soon as the node exists, and retries every millisecond until a draw is executed. */
async function drawEagerly({ backend }: RunningNode): Promise<CommandResult> {
  for (;;) {
    try {
      return await backend.propose(DRAW);
    } catch (error) {
      if (!(error instanceof OperatingFailure && error.code === "NOT_EXECUTED")) throw error;
      await pause(1);
    }
  }
}

const YEARLY = `sequences:\n  INV:\n    format_template: "{PREFIX}{YYYY}-{SEQ:4}"\n    reset_rule: yearly\n`;
const RESETS = { definition: { resetRule: "yearly", version: 1, explicit: true } };

t.test("a new cluster creates the sequences in SEQUENCES_FILE before the first draw", async (t) => {
  // `any_date` needs a higher feature level than a new cluster starts with.
  const file = `${YEARLY}    any_date: true\n`;
  // The retention is above the maximum that apply accepts. The sequences must be created despite both settings.
  const node = await start(await configOf(t, file, { IDEMPOTENCY_RETENTION_HOURS: "87840" }));
  t.match(await drawEagerly(node), { kind: "drawn", period: /^\d{4}$/, ranges: [{ first: 1, last: 1 }] });
  const { answer } = await node.backend.query(readDefinition, { prefix: "INV" }, "linearizable");
  t.match(answer, { definition: { ...RESETS.definition, anyDate: true } });
  await node.stop(1000);
});

t.test("the sequences file doesn't change an existing cluster or block startup", async (t) => {
  const config = await configOf(t, YEARLY);
  const first = await start(config);
  await drawEagerly(first);
  await first.stop(1000);
  await writeFile(config.sequencesFile, "half a fi");
  const second = await start(config);
  t.match(await drawEagerly(second), { kind: "drawn", ranges: [{ first: 2, last: 2 }] });
  const { answer } = await second.backend.query(readDefinition, { prefix: "INV" }, "linearizable");
  t.match(answer, RESETS);
  await second.stop(1000);
});

t.test("an initial member that starts after the cluster was created doesn't apply its sequences file", async (t) => {
  const first = await configOf(t, YEARLY, { ADMIN_API_KEYS: "boss" });
  const oldest = await start(first);
  await drawEagerly(oldest);
  const others = "sequences:\n  QUO:\n";
  const peer = (await freePorts(1, HOST))(1).peer;
  const peers = { PEERS: `1=${HOST}:${first.peerPort},2=${HOST}:${peer}`, NODE_ID: "2", PEER_PORT: String(peer) };
  const late = await start(await configOf(t, others, peers));
  const added = await fetch(`http://${HOST}:${first.port}/api/v1/cluster/members`, {
    method: "POST",
    headers: { "x-api-key": "boss", "content-type": "application/json" },
    body: JSON.stringify({ id: 2, address: `${HOST}:${peer}`, voter: true }),
  });
  t.equal(added.status, 200, await added.text());
  t.match(await drawEagerly(late), { kind: "drawn", ranges: [{ first: 2, last: 2 }] });
  // Anything that the node proposed at startup is in the log before this draw, so QUO would exist by now.
  const { answer } = await late.backend.query(readDefinition, { prefix: "QUO" }, "linearizable");
  t.match(answer, { kind: "absent" });
  await late.stop(1000);
  await oldest.stop(1000);
});

t.test("a new cluster takes its time zone from the configuration, and keeps it afterwards", async (t) => {
  const config = await configOf(t, YEARLY, { TIME_ZONE: "Asia/Singapore", AUTO_CREATE: "true" });
  const node = await start(config);
  await drawEagerly(node);
  t.match(await node.backend.propose({ ...DRAW, prefix: "NEW" }), { kind: "drawn", created: true });
  for (const prefix of ["INV", "NEW"]) {
    const { answer } = await node.backend.query(readDefinition, { prefix }, "linearizable");
    t.match(answer, { definition: { timeZone: "Asia/Singapore", hasChosenZone: true } }, prefix);
  }
  t.equal(node.backend.cluster().timeZone, "Asia/Singapore");
  await node.stop(1000);
  const later = await start({ ...config, timeZone: "Mars/Olympus" });
  await drawEagerly(later);
  t.equal(later.backend.cluster().timeZone, "Asia/Singapore", "changing the configured time zone later has no effect");
  await later.stop(1000);
  const unknown = await configOf(t, YEARLY, { TIME_ZONE: "Mars/Olympus" });
  await t.rejects(start({ ...unknown, sequencesFile: "" }), { name: "ConfigError", variable: "TIME_ZONE" });
});

t.test("a zone's abbreviation only stops a node that is about to create the cluster", async (t) => {
  const config = await configOf(t, YEARLY, { TIME_ZONE: "BST" });
  for (const attempt of ["first", "second"]) {
    await t.rejects(start(config), { variable: "TIME_ZONE", message: /"BST"; expected UTC or a name/ }, attempt);
  }
  await t.rejects(start(await configOf(t, "sequences:\n  UK:\n    time_zone: BST\n")), {
    variable: "SEQUENCES_FILE",
    message: /time_zone of UK/,
  });

  const mayRejoin = await start({ ...config, autoRejoin: true });
  await until(() => mayRejoin.backend.cluster().reason.includes('TIME_ZONE is "BST"'));
  await mayRejoin.stop(0);

  for (const timeZone of ["Europe/London", "BST"]) {
    const node = await start({ ...config, timeZone });
    await drawEagerly(node);
    t.equal(node.backend.cluster().timeZone, "Europe/London", `started with ${timeZone}`);
    await node.stop(1000);
  }
});

for (const [content, message] of [
  ["sequences:\n  INV:\n    start: -1\n", /line 3: INV: start must be an integer/],
  ["sequences:\n  SG:\n  INV:\n    reset_rule: yearly\n", /line 3: INV: .*\./],
  ["sequences:\n  INV:\n    time_zone: Mars/Olympus\n", /line 3: INV: time_zone must be the name of an IANA time zone/],
  [
    'sequences:\n  C1:\n    format_template: "1{SEQ:8}"\n  C10:\n    format_template: "10{SEQ:7}"\n',
    /line 4: C10 and C1 could both produce numbers such as 10\d{7}/,
  ],
] as const) {
  t.test(`a new node doesn't start with an invalid sequences file: ${message.source}`, async (t) => {
    const config = await configOf(t, content);
    const expected = { name: "ConfigError", variable: "SEQUENCES_FILE", message };
    await t.rejects(start(config), expected);
    await writeFile(config.sequencesFile, YEARLY);
    await (await start(config)).stop(1000);
  });
}
