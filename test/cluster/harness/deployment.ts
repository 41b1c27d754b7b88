import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { InProcessNode } from "./in-process-node.js";
import { ADMIN_KEY, getJson, HOST } from "./real-cluster.js";
import { fetch, sourceOf, until, within } from "./wait.js";

interface View {
  readonly cluster_id: string;
  readonly ready: boolean;
  readonly reason: string;
  readonly leader_id: number | null;
  readonly nodes: readonly {
    readonly id: number;
    readonly address: string;
    readonly kind: string;
    readonly role: string;
    readonly reachable: boolean;
  }[];
}

/** Up to six nodes that share one environment, like the pods of a StatefulSet. */
export async function deployment(t: Test, founders: readonly number[], shared: NodeJS.ProcessEnv = {}) {
  const root = temporaryFolder(t);
  const ports = await freePorts(6, HOST);
  const running = new Map<number, InProcessNode>();
  const peer = (slot: number) => `${HOST}:${ports(slot).peer}`;
  const origin = (slot: number) => `http://${HOST}:${ports(slot).rest}`;
  const folder = (slot: number) => join(root, String(slot));
  const headers = { "x-api-key": ADMIN_KEY, "content-type": "application/json" };
  const stop = async (...slots: number[]) => {
    for (const slot of slots) running.get(slot)?.signal("SIGTERM");
    await within(`nodes ${slots} to exit`, Promise.all(slots.map((slot) => running.get(slot)?.exited)));
  };
  t.teardown(() => stop(...running.keys()));
  const view = (slot: number) => getJson<View>(`${origin(slot)}/api/v1/cluster`);
  const untilView = (slot: number, holds: (view: View) => boolean) =>
    until(() => view(slot).then(holds, () => false), { what: `node ${slot} to report ${sourceOf(holds)}` });
  const start = async (slot: number, overrides: NodeJS.ProcessEnv = {}) => {
    const { rest, grpc, peer: peerPort } = ports(slot);
    const env = {
      NODE_ID: String(slot),
      PORT: String(rest),
      GRPC_PORT: String(grpc),
      PEER_PORT: String(peerPort),
      DATA_DIR: folder(slot),
      ADMIN_API_KEYS: ADMIN_KEY,
      AUTO_CREATE: "true",
      AUTO_REJOIN: "true",
      LEARNER_EXPIRY_MS: "3000",
      PEERS: founders.map((id) => `${id}=${peer(id)}`).join(),
      JOIN: [4, 5].map(peer).join(),
      ...shared,
      ...overrides,
    };
    running.set(slot, await InProcessNode.start({ id: slot, env, logPath: `${folder(slot)}.log` }));
  };
  return {
    origin,
    peer,
    folder,
    start,
    stop,
    view,
    until: untilView,
    up: async (...slots: number[]) => {
      for (const slot of slots) await start(slot);
      for (const slot of slots) await untilView(slot, ({ ready }) => ready);
    },
    wipe: (slot: number) => rm(folder(slot), { recursive: true }),
    log: (slot: number) => readFile(`${folder(slot)}.log`, "utf8"),
    logged: (slot: number, line: RegExp) => {
      const lines = () => running.get(slot)?.lastLines() ?? [];
      return until(() => lines().some((logged) => line.test(logged)), { what: `node ${slot} to log ${line}` });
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
