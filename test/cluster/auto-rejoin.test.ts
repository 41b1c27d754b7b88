import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import t, { type Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { folio } from "../cli/harness/command-line.js";
import { InProcessNode } from "./harness/in-process-node.js";
import { ADMIN_KEY, getJson, HOST } from "./harness/real-cluster.js";

interface View {
  readonly ready: boolean;
  readonly reason: string;
  readonly leader_id: number | null;
  readonly nodes: readonly {
    readonly id: number;
    readonly kind: string;
    readonly role: string;
    readonly reachable: boolean;
  }[];
}

/** Up to six nodes that share one environment, like the pods of a StatefulSet. */
async function deployment(t: Test, founders: readonly number[]) {
  const root = await mkdtemp(join(tmpdir(), "folio-test-"));
  const ports = await freePorts(6, HOST);
  const running = new Map<number, InProcessNode>();
  const peer = (slot: number) => `${HOST}:${ports(slot).peer}`;
  const origin = (slot: number) => `http://${HOST}:${ports(slot).rest}`;
  const folder = (slot: number) => join(root, String(slot));
  const headers = { "x-api-key": ADMIN_KEY, "content-type": "application/json" };
  const stop = async (...slots: number[]) => {
    for (const slot of slots) running.get(slot)?.signal("SIGTERM");
    await Promise.all(slots.map((slot) => running.get(slot)?.exited));
  };
  t.teardown(async () => {
    await stop(...running.keys());
    await rm(root, { recursive: true, force: true });
  });
  const view = (slot: number) => getJson<View>(`${origin(slot)}/api/v1/cluster`);
  const until = async (slot: number, holds: (view: View) => boolean) => {
    while (!(await view(slot).then(holds, () => false))) await pause(50);
  };
  const start = async (slot: number, overrides: NodeJS.ProcessEnv = {}) => {
    const { rest, grpc, peer: peerPort } = ports(slot);
    const env = {
      ...{ NODE_ID: String(slot), PORT: String(rest), GRPC_PORT: String(grpc), PEER_PORT: String(peerPort) },
      ...{ DATA_DIR: folder(slot), ADMIN_API_KEYS: ADMIN_KEY, AUTO_REJOIN: "true", LEARNER_EXPIRY_MS: "3000" },
      ...{ PEERS: founders.map((id) => `${id}=${peer(id)}`).join(), JOIN: [4, 5].map(peer).join(), ...overrides },
    };
    running.set(slot, await InProcessNode.start({ id: slot, env, logPath: `${folder(slot)}.log` }));
  };
  return {
    ...{ start, stop, view, until },
    up: async (...slots: number[]) => {
      for (const slot of slots) await start(slot);
      for (const slot of slots) await until(slot, ({ ready }) => ready);
    },
    wipe: (slot: number) => rm(folder(slot), { recursive: true }),
    logged: async (slot: number, line: RegExp) => {
      while (
        !running
          .get(slot)
          ?.lastLines()
          .some((logged) => line.test(logged))
      )
        await pause(50);
    },
    members: async (slot: number) => (await view(slot)).nodes.map(({ id, kind }) => `${id}${kind[0]}`).join(" "),
    folio: (line: string) => folio(line, { FOLIO_SERVER: origin(1), FOLIO_API_KEY: ADMIN_KEY }),
    draw: async (slot: number) => {
      const response = await fetch(`${origin(slot)}/api/v1/next`, {
        method: "POST",
        headers,
        body: '{"prefix":"INV"}',
      });
      return response.ok ? ((await response.json()) as { counter: number }).counter : `HTTP ${response.status}`;
    },
  };
}

t.test("a cluster grows, shrinks and replaces a lost volume with one setting", async (t) => {
  const nodes = await deployment(t, [1, 2, 3]);
  await nodes.up(1, 2, 3);
  t.equal(await nodes.draw(1), 1);
  await nodes.start(6, { NODE_ID: "auto", VOTER: "false" });
  await nodes.until(6, ({ ready }) => ready);
  await nodes.up(4, 5);
  t.match(await nodes.members(5), /^1v 2v 3v 4v 5v 10000l$/, "ready means voter, and the learner took no named id");

  t.match(await nodes.folio("members transfer 5"), { code: 0 });
  t.match(await nodes.folio("members resize 3"), { code: 0, stderr: "" });
  t.equal(await nodes.members(1), "1v 2v 3v 10000l");
  t.match(await nodes.folio("members resize 4 --deadline 500"), {
    code: 6,
    stderr: /1, 2, 3, expected 4: start 1 more/,
  });

  await nodes.stop(6);
  await nodes.until(1, (view) => view.nodes.length === 3);
  t.match(
    await nodes.view(4),
    { ready: false, reason: /removed.*rejoins at its next start/ },
    "it stayed out meanwhile",
  );
  await nodes.start(6, { NODE_ID: "auto", VOTER: "false", AUTO_REJOIN: "false", PEERS: "" });
  await nodes.until(6, ({ ready }) => ready);
  t.equal(await nodes.draw(6), 2, "an expired learner rejoins");
  await nodes.stop(4, 5, 6);

  await nodes.folio("members transfer 3");
  await nodes.stop(3);
  await nodes.wipe(3);
  await nodes.start(3);
  await nodes.logged(3, /silent for 10 s/);
  const { nodes: members } = await nodes.view(1);
  t.match(members[2], { id: 3, reachable: false }, "the empty node isn't mistaken for the member");
  t.equal(members.filter(({ role }) => role === "leader").length, 1);
  t.match(await nodes.folio("members resize 3 --deadline 300"), { code: 6, stderr: /node 3 / });
  await nodes.until(3, ({ ready }) => ready);
  t.equal(await nodes.draw(3), 3);

  await nodes.up(4, 5);
  t.equal(await nodes.members(5), "1v 2v 3v 4v 5v", "removed nodes rejoin at their next start");
  const { stdout: audit } = await nodes.folio("audit --kind cluster -o json");
  for (const action of ["add", "promote", "transfer", "remove", "expire", "replace"])
    t.match(audit, new RegExp(`"action": ?"${action}"`));

  await nodes.wipe(6);
  await nodes.start(6, { NODE_ID: "4" });
  await nodes.logged(6, /give this node its own NODE_ID/);
  await nodes.stop(1, 2, 3, 6);
  for (const id of [1, 2, 3]) await nodes.wipe(id);
  for (const id of [1, 2, 3]) await nodes.start(id);
  for (const id of [1, 2, 3]) await nodes.until(id, ({ reason }) => /cluster already exists/.test(reason));
  t.equal(await nodes.draw(1), "HTTP 503", "an empty majority doesn't count from 1 beside survivors");
});
