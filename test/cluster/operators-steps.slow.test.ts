import { rm } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import type { NodePorts } from "../../src/tools/cli/launcher/ports.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { InProcessNode } from "./harness/in-process-node.js";
import { endPause } from "./harness/pause.js";
import { ADMIN_KEY, HOST as host } from "./harness/real-cluster.js";
import { exitOf, fetch, until } from "./harness/wait.js";

// Follows the steps of docs/operations.md, with in-process nodes instead of containers. As in containers, PEERS stays
// in every initial member's environment.

type PortsOf = (place: number) => NodePorts;

/**
 * Numbered machines that each have ports and a data folder. A machine's number, `place`, is also its default node id.
 */
class Machines {
  readonly #running = new Map<number, InProcessNode>();
  readonly #folder: string;
  portsOf: PortsOf;

  private constructor(folder: string, portsOf: PortsOf) {
    this.#folder = folder;
    this.portsOf = portsOf;
  }

  static async of(t: Test, places: number): Promise<Machines> {
    const folder = temporaryFolder(t);
    const machines = new Machines(folder, await freePorts(places, host));
    t.teardown(async () => {
      for (const place of [...machines.#running.keys()]) await machines.stop(place);
    });
    return machines;
  }

  address(place: number): string {
    return `${host}:${this.portsOf(place).peer}`;
  }

  peers(...places: readonly number[]): string {
    return places.map((place) => `${place}=${this.address(place)}`).join(",");
  }

  dataDir(place: number): string {
    return join(this.#folder, `node-${place}`);
  }

  async start(place: number, env: NodeJS.ProcessEnv): Promise<void> {
    const ports = portVariables(this.portsOf(place));
    const node = await InProcessNode.start({
      id: place,
      env: {
        NODE_ID: String(place),
        ...ports,
        DATA_DIR: this.dataDir(place),
        AUTO_CREATE: "true",
        FRONT_PROCESSES: "0",
        ADMIN_API_KEYS: ADMIN_KEY,
        ...env,
      },
      logPath: `${this.dataDir(place)}.log`,
    });
    this.#running.set(place, node);
    await this.#answers(place, "/livez", [200]);
  }

  async stop(place: number): Promise<void> {
    const node = this.#running.get(place);
    node?.signal("SIGTERM");
    if (node !== undefined) await exitOf(node);
    this.#running.delete(place);
  }

  async ready(...places: readonly number[]): Promise<void> {
    for (const place of places) await this.#answers(place, "/ready", [200]);
  }

  members(line: string, at = 1) {
    return folio(`members ${line}`, { FOLIO_SERVER: this.#origin(at), FOLIO_API_KEY: ADMIN_KEY });
  }

  /** The id, kind and address of every reachable member. */
  async reached(at = 1): Promise<readonly string[]> {
    const response = await fetch(`${this.#origin(at)}/api/v1/cluster`);
    const { nodes } = (await response.json()) as {
      readonly nodes: readonly { id: number; kind: string; address: string; reachable: boolean }[];
    };
    return nodes.filter(({ reachable }) => reachable).map(({ id, kind, address }) => `${id} ${kind} ${address}`);
  }

  async draw(at: number): Promise<number> {
    const response = await fetch(`${this.#origin(at)}/api/v1/next/SG`);
    return ((await response.json()) as { readonly counter: number }).counter;
  }

  #origin(place: number): string {
    return `http://${host}:${this.portsOf(place).rest}`;
  }

  async #answers(place: number, path: string, statuses: readonly number[]): Promise<void> {
    await until(async () => {
      const node = this.#running.get(place);
      if (node?.running !== true) throw new Error(`node ${place} ended:\n${node?.lastLines().join("\n")}`);
      const response = await fetch(`${this.#origin(place)}${path}`).catch(() => undefined);
      return response !== undefined && statuses.includes(response.status);
    });
  }
}

t.test("a three-node Compose cluster with a learner grows to five by adding two nodes manually", async (t) => {
  const machines = await Machines.of(t, 6);
  const three = machines.peers(1, 2, 3);
  for (const place of [1, 2, 3]) await machines.start(place, { PEERS: three });
  await machines.ready(1, 2, 3);
  const joining = [1, 2, 3].map((place) => machines.address(place)).join(",");
  const learner = { NODE_ID: "auto", JOIN: joining, VOTER: "false", LEAVE: "true" };
  await machines.start(6, learner);
  await machines.ready(6);
  t.ok(
    (await machines.reached(6)).includes(`10000 learner ${machines.address(6)}`),
    "the learner's id is outside the range of configured ids",
  );

  const five = machines.peers(1, 2, 3, 4, 5);
  for (const place of [4, 5]) await machines.start(place, { PEERS: five });
  await machines.stop(6);
  for (const place of [4, 5]) {
    const added = await machines.members(`add ${place} ${machines.address(place)} --voter`);
    t.equal(added.code, 0, added.stderr);
    await machines.ready(place);
  }
  for (const place of [1, 2, 3]) {
    await machines.stop(place);
    await machines.start(place, { PEERS: five });
    await machines.ready(place);
  }
  await until(async () => (await machines.reached()).length === 5);
  t.same(
    await machines.reached(),
    [1, 2, 3, 4, 5].map((place) => `${place} voter ${machines.address(place)}`),
  );
  await machines.start(6, learner);
  await machines.ready(6);
  t.equal(await machines.draw(6), 1);
});

t.test("when all addresses change at once, members that joined later find each other through PEERS", async (t) => {
  const machines = await Machines.of(t, 3);
  await machines.start(1, { PEERS: machines.peers(1) });
  await machines.ready(1);
  for (const place of [2, 3]) await machines.start(place, { JOIN: machines.address(1) });
  await machines.ready(2, 3);
  await until(async () => (await machines.reached()).filter((member) => member.includes("voter")).length === 3);
  t.equal(await machines.draw(2), 1);
  await Promise.all([1, 2, 3].map((place) => machines.stop(place)));

  machines.portsOf = await freePorts(3, host);
  const all = machines.peers(1, 2, 3);
  for (const place of [1, 2, 3]) await machines.start(place, { PEERS: all });
  await machines.ready(1, 2, 3);
  t.equal(await machines.draw(3), 2);
  const moved = [1, 2, 3].map((place) => `${place} voter ${machines.address(place)}`);
  await until(async () => (await machines.reached()).join() === moved.join());
});

t.test("empty nodes can be added manually to a cluster created by restore or recover", async (t) => {
  const machines = await Machines.of(t, 3);
  await machines.start(1, { PEERS: machines.peers(1) });
  await machines.ready(1);
  t.equal(await machines.draw(1), 1);
  const { rest } = machines.portsOf(1);
  const file = machines.dataDir(9);
  const saved = await folio(["backup", file, "--server", `${host}:${rest}`, "--api-key", ADMIN_KEY]);
  t.equal(saved.code, 0, saved.stderr);
  await machines.stop(1);
  await rm(machines.dataDir(1), { recursive: true });
  const place = ["--data-dir", machines.dataDir(1), "--node-id", "1", "--address", machines.address(1)];
  const restored = await folio(["restore", file, ...place, "--safety-distance", "100"]);
  t.equal(restored.code, 0, restored.stderr);

  const PEERS = machines.peers(1, 2, 3);
  for (const id of [1, 2, 3]) await machines.start(id, { PEERS });
  await machines.ready(1);
  await endPause(`http://${host}:${machines.portsOf(1).rest}`);
  t.equal(await machines.draw(1), 102, "node 1 serves alone until the others are added");
  for (const id of [2, 3]) {
    const added = await machines.members(`add ${id} ${machines.address(id)} --voter`);
    t.equal(added.code, 0, added.stderr);
    await machines.ready(id);
  }
  // Draw at node 2, which the test recovers from below. Its response proves that it has this draw, which another
  // follower may still lack.
  t.equal(await machines.draw(2), 103);

  await Promise.all([1, 2, 3].map((id) => machines.stop(id)));
  const survivor = ["--data-dir", machines.dataDir(2), "--node-id", "2", "--safety-distance", "1000", "--yes"];
  const recovered = await folio(["recover", "--new-cluster", ...survivor]);
  t.equal(recovered.code, 0, recovered.stderr);
  t.match(recovered.stderr, /the other nodes committed after entry \d+/);
  t.match(recovered.stderr, /Members 1 \(127\.0\.0\.1:\d+\), 3 \(127\.0\.0\.1:\d+\) are permanently removed/);
  for (const id of [1, 3]) await rm(machines.dataDir(id), { recursive: true });
  for (const id of [1, 2, 3]) await machines.start(id, { PEERS });
  await machines.ready(2);
  for (const id of [1, 3]) {
    const added = await machines.members(`add ${id} ${machines.address(id)} --voter`, 2);
    t.equal(added.code, 0, added.stderr);
    await machines.ready(id);
  }
  await endPause(`http://${host}:${machines.portsOf(1).rest}`);
  t.equal(await machines.draw(1), 1104);
});
