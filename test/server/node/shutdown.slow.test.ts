import { Agent, request } from "node:http";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import type { FolioError } from "../../../src/client/error.js";
import { GrpcTransport } from "../../../src/raft/transport/grpc/transport.js";
import type { PeerMessage } from "../../../src/raft/transport/transport.js";
import { type RunningNode, startNode } from "../../../src/server/node/node.js";
import { fetch, until, within } from "../../cluster/harness/wait.js";
import { draw as drawCommand } from "../../sequence/world.js";
import { openClient } from "../../support/client.js";
import { nodeConfig } from "../../support/node-config.js";
import { fatal, nodeLogger } from "../../support/node-logger.js";
import { temporaryFolder } from "../../support/temporary-folder.js";

// Tests how a node stops with requests in flight. A grace period of an hour means "unlimited": a test that used it up
// would time out.

const HOST = "127.0.0.1";
const IDS = [1, 2, 3] as const;
const HOUR_MS = 3_600_000;

interface Member {
  readonly node: RunningNode;
  readonly restUrl: string;
  readonly grpcAddress: string;
  readonly peerPort: number;
}

/** A cluster of three initial members, of which a test may start only some. */
class Trio {
  readonly members = new Map<number, Member>();

  static async start(t: Test, ids: readonly number[], env: NodeJS.ProcessEnv = {}): Promise<Trio> {
    const trio = new Trio();
    const dataDir = temporaryFolder(t);
    const portsOf = await freePorts(IDS.length, HOST);
    t.teardown(async () => {
      await Promise.all([...trio.members.values()].map(({ node }) => node.stop(0)));
    });
    const peers = IDS.map((id) => `${id}=${HOST}:${portsOf(id).peer}`);
    for (const id of ids) {
      const { rest, grpc, peer } = portsOf(id);
      const config = nodeConfig({
        NODE_ID: String(id),
        ...portVariables({ rest, grpc, peer }),
        PEERS: peers.join(","),
        DATA_DIR: join(dataDir, `node-${id}`),
        AUTO_CREATE: "true",
        ...env,
      });
      const node = await startNode({
        config: { ...config, nodeId: id },
        version: "test",
        logger: nodeLogger(id),
        fatal,
      });
      trio.members.set(id, { node, restUrl: `http://${HOST}:${rest}`, grpcAddress: `${HOST}:${grpc}`, peerPort: peer });
    }
    return trio;
  }

  member(id: number): Member {
    const member = this.members.get(id);
    if (member === undefined) throw new Error(`node ${id} does not run`);
    return member;
  }

  /** Waits until all nodes are ready and the leader knows that they have its whole log. Returns the leader. */
  async settledLeader(): Promise<number> {
    const leaderOf = () => {
      const views = [...this.members.values()].map(({ node }) => node.backend.cluster());
      const view = views.find(({ nodeId, leaderId }) => nodeId === leaderId);
      const lastIndex = view?.nodes.find(({ id }) => id === view.nodeId)?.lastIndex;
      const agree = views.every(({ ready, leaderId }) => ready && leaderId === view?.nodeId);
      const even = view?.nodes.every(({ matchIndex, reachable }) => reachable && matchIndex === lastIndex) === true;
      return agree && even ? view?.nodeId : undefined;
    };
    await until(() => leaderOf() !== undefined);
    const leader = leaderOf();
    if (leader === undefined) throw new Error("expected a leader");
    return leader;
  }

  /**
   * Drops messages from `from` to `to`, until the test ends. The other direction and the stream stay open. A proxy
   * can't do this reliably, because either node may open the connection, and may use the other's advertised address.
   * @param to a node id, or "successor" for the first node that `from` tries to hand its leadership to. That isn't
   * known in advance, because it depends on measured round-trip times
   * @returns the messages that have been dropped so far
   */
  block(t: Test, from: number, to: number | "successor"): readonly PeerMessage[] {
    const { peerPort } = this.member(from);
    const { send } = GrpcTransport.prototype;
    const dropped: PeerMessage[] = [];
    let blocked = to;
    GrpcTransport.prototype.send = function (this: GrpcTransport, receiver, messages) {
      if (blocked === "successor" && messages.some(({ type }) => type === "timeoutNow")) blocked = receiver;
      if (this.port === peerPort && receiver === blocked) dropped.push(...messages);
      else send.call(this, receiver, messages);
    };
    t.teardown(() => {
      GrpcTransport.prototype.send = send;
    });
    return dropped;
  }
}

function draw(url: string, headers: Readonly<Record<string, string>> = {}): Promise<Response> {
  const body = JSON.stringify({ prefix: "SG" });
  const post = { method: "POST", headers: { "content-type": "application/json", ...headers }, body };
  return fetch(`${url}/api/v1/next`, post);
}

t.test(
  "a failed leadership handover doesn't use up the grace period, and in-flight calls get responses",
  { timeout: 60_000 },
  async (t) => {
    const trio = await Trio.start(t, IDS, { ELECTION_TIMEOUT_MS: "500" });
    const leader = await trio.settledLeader();
    const { backend, stop } = trio.member(leader).node;
    const dropped = trio.block(t, leader, "successor");
    const stopped = stop(HOUR_MS);
    const underWay = backend.propose(drawCommand("SG"));
    t.match(await underWay, { kind: "drawn", ranges: [{ first: 1, last: 1 }] });
    t.equal(backend.cluster().leaderId, leader, "the leader hasn't changed");
    t.ok(
      dropped.some(({ type }) => type === "timeoutNow"),
      "the leader tried to hand over",
    );
    await stopped;
    t.pass("the node has stopped");
  },
);

t.test(
  "calls that outlast the grace period still receive their outcome, and open connections don't block shutdown",
  { timeout: 60_000 },
  async (t) => {
    // Only one of three nodes runs, so there is no leader, and calls wait for their deadline of an hour.
    const trio = await Trio.start(t, [1], { REQUEST_DEADLINE_MS: String(HOUR_MS) });
    const { node, restUrl } = trio.member(1);
    const underWay = [draw(restUrl), draw(restUrl), fetch(`${restUrl}/api/v1/status/SG`)];
    // A later request has been answered, so the earlier ones have arrived.
    t.equal((await draw(restUrl, { prefer: "wait=0.1" })).status, 503);
    await node.stop(0);
    for (const response of await Promise.all(underWay)) {
      t.equal(response.status, 503);
      t.match(await response.json(), { code: "NOT_EXECUTED", detail: "The node is shutting down." });
    }
  },
);

t.test(
  "an idle node shuts down immediately, even if it is still waiting for a leader to apply its initial settings",
  async (t) => {
    const trio = await Trio.start(t, [1], { REQUEST_DEADLINE_MS: String(HOUR_MS) });
    await trio.member(1).node.stop(HOUR_MS);
    t.pass("the node has stopped");
  },
);

t.test("on shutdown, a keep-alive client gets a response to every call before it is disconnected", async (t) => {
  const trio = await Trio.start(t, IDS);
  const leader = await trio.settledLeader();
  const follower = IDS.find((id) => id !== leader) ?? 0;
  const { node, restUrl } = trio.member(follower);
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  t.teardown(() => agent.destroy());
  const outcomes: string[] = [];
  const calling = (async () => {
    while (outcomes.at(-1) !== "ECONNREFUSED") outcomes.push(await outcomeOnce(restUrl, agent));
  })();
  await until(() => outcomes.length > 10);
  const before = outcomes.length;
  await node.stop(HOUR_MS);
  await within("the node to refuse connections", calling);
  t.same(new Set(outcomes.slice(0, before)), new Set(["200 keep-alive"]));
  const known = ["200 keep-alive", "200 close", "503 close", "ECONNREFUSED"];
  t.same(
    outcomes.filter((outcome) => !known.includes(outcome)),
    [],
  );
  const last = outcomes.find((outcome) => outcome !== "200 keep-alive");
  t.equal(last, "200 close", "the last response is successful and closes the connection");
  t.ok(outcomes.slice(before + 1).every((outcome) => outcome !== "200 keep-alive"));
});

t.test("gRPC clients are disconnected on shutdown, and no accepted call is rejected", async (t) => {
  const trio = await Trio.start(t, IDS);
  const leader = await trio.settledLeader();
  const { node, grpcAddress } = trio.member(leader);
  const client = openClient(t, { addresses: [grpcAddress], retry: { attemptsMax: 1 } });
  let drawn = 0;
  const failures: FolioError[] = [];
  const calling = async () => {
    while (!failures.some(({ isUnreached }) => isUnreached)) {
      await client.next("SG").then(
        () => {
          drawn += 1;
        },
        (failure: FolioError) => failures.push(failure),
      );
    }
  };
  const callers = Array.from({ length: 8 }, calling);
  await until(() => drawn > 100);
  await node.stop(HOUR_MS);
  await within("the node to become unreachable", Promise.all(callers));
  t.same(
    failures.filter(({ isUnreached }) => !isUnreached),
    [],
  );
});

/** A request's status and Connection header, or the system's error code. */
function outcomeOnce(url: string, agent: Agent): Promise<string> {
  return within(
    `a response from ${url}`,
    new Promise((resolve) => {
      const call = request(`${url}/api/v1/next/SG`, { agent }, (response) => {
        response.resume().once("end", () => resolve(`${response.statusCode} ${response.headers.connection}`));
      });
      call.once("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message)).end();
    }),
  );
}

t.test("during the drain period, a stopping node is not ready but still serves", async (t) => {
  const trio = await Trio.start(t, IDS, { SHUTDOWN_DRAIN_MS: "3000" });
  const { restUrl } = trio.member(await trio.settledLeader());
  const stopped = Promise.all([...trio.members.values()].map(({ node }) => node.stop(0)));
  trio.members.clear();
  const ready = await fetch(`${restUrl}/ready`);
  t.match([ready.status, await ready.json()], [503, { reason: "The node is shutting down." }]);
  const drawn = await draw(restUrl);
  t.same([drawn.status, drawn.headers.get("connection")], [200, "keep-alive"]);
  await stopped;
});

t.test(
  "followers stay ready during a leader's shutdown handover, so the load balancer always has a healthy backend",
  async (t) => {
    const trio = await Trio.start(t, IDS, { ELECTION_TIMEOUT_MS: "2000" });
    const leader = await trio.settledLeader();
    const views = () => IDS.filter((id) => id !== leader).map((id) => trio.member(id).node.backend.cluster());
    const reasons = new Set<string>();
    let hasSeenElection = false;
    const stopped = trio.member(leader).node.stop(HOUR_MS);
    const hasSuccessor = () => {
      if (views().every(({ leaderId }) => leaderId !== leader && leaderId !== undefined)) return true;
      for (const { reason, leaderId } of views()) {
        reasons.add(reason);
        hasSeenElection ||= leaderId === undefined;
      }
      return false;
    };
    await until(hasSuccessor, { what: "a new leader", pollMs: 0 });
    await stopped;
    t.ok(hasSeenElection);
    t.same([...reasons], [""]);
  },
);

/** Blocks messages from one follower to the other until the test ends. @returns the leader, once it has noticed */
async function breakFollowersLink(t: Test, trio: Trio) {
  const leader = await trio.settledLeader();
  const [one = 0, other = 0] = IDS.filter((id) => id !== leader);
  trio.block(t, one, other);
  const linksOf = () =>
    trio
      .member(leader)
      .node.backend.cluster()
      .nodes.find(({ id }) => id === other)?.links;
  await until(() => linksOf()?.find(({ nodeId }) => nodeId === one)?.isUp === false);
  return trio.member(leader);
}

t.test("a stopping voter serves until the others reach each other", async (t) => {
  const trio = await Trio.start(t, IDS, { ELECTION_TIMEOUT_MS: "2000", SHUTDOWN_WAIT_MS: String(HOUR_MS) });
  let stopped = Promise.resolve();
  await t.test("while their link is down", async (t) => {
    const { node, restUrl } = await breakFollowersLink(t, trio);
    stopped = node.stop(HOUR_MS);
    trio.members.delete(node.backend.cluster().nodeId);
    for (let draws = 0; draws < 5; draws++) t.equal((await draw(restUrl)).status, 200);
    t.equal((await fetch(`${restUrl}/ready`)).status, 200);
    const metrics = await (await fetch(`${restUrl}/metrics`)).text();
    // Three metrics for each of the two peers.
    t.equal(metrics.match(/^raft_peer_(up\S+ 1|round_trip_seconds\S+ |streams_replaced_total\S+ )/gm)?.length, 6);
  });
  await within("the stop", stopped);
  for (const { restUrl } of trio.members.values()) t.equal((await draw(restUrl)).status, 200);
});

t.test("a stopping voter waits at most SHUTDOWN_WAIT_MS for the others to reach each other", async (t) => {
  const trio = await Trio.start(t, IDS, { ELECTION_TIMEOUT_MS: "2000", SHUTDOWN_WAIT_MS: "100" });
  const { node } = await breakFollowersLink(t, trio);
  trio.members.delete(node.backend.cluster().nodeId);
  await t.resolves(within("the stop", node.stop(0)));
});
