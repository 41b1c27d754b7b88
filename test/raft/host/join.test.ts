import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join as pathOf } from "node:path";
import { pino } from "pino";
import t, { type Test } from "tap";
import { clearDirectory, readClaim, writeClaim } from "../../../src/raft/data-dir/identity.js";
import { closeStores, openStores } from "../../../src/raft/data-dir/open-stores.js";
import {
  becomeVoter,
  Interrupted,
  isIdentityKnown,
  type Joining,
  join,
  leave,
  requestIdentity,
} from "../../../src/raft/host/join.js";
import { OwnMembership, type OwnMembershipOptions } from "../../../src/raft/host/own-membership.js";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import {
  type ChangeMembersReply,
  type ChangeMembersRequest,
  PeerCallFailure,
} from "../../../src/raft/transport/transport.js";
import { loadConfig } from "../../../src/server/config/config.js";
import { until } from "../../cluster/harness/wait.js";

// A node with NODE_ID=auto keeps its node id and store id in an identity file, the "claim". Its stage is "claimed"
// until the store has been created, then "opened", and "leaving" once the node has decided to leave the cluster. In a
// request, node id 0 asks the leader to assign an id of at least `leastId`.

const STORE = "0123456789abcdef0123456789abcdef";

function reply(outcome: ChangeMembersReply["outcome"], extra: Partial<ChangeMembersReply> = {}): ChangeMembersReply {
  const configuration = { clusterId: "c", members: [] };
  return { outcome, reason: "", leaderAddress: "", nodeId: 0, configuration, ...extra };
}

/** Answers requests to join and leave as a leader would. Each node id belongs to at most one store. */
class FakeLeader {
  readonly asked: ChangeMembersRequest[] = [];
  readonly members = new Map<number, string>();
  /** Addresses that are unreachable. */
  readonly gone = new Set<string>();
  answer: (request: ChangeMembersRequest) => ChangeMembersReply = (request) => this.#decide(request);

  #decide(request: ChangeMembersRequest): ChangeMembersReply {
    if (request.kind === "remove") {
      if (this.members.get(request.nodeId) === request.storeId) this.members.delete(request.nodeId);
      return reply("done");
    }
    if (request.kind !== "add") return reply("done");
    const { nodeId, storeId } = request;
    const known = [...this.members].find(([, holder]) => holder === storeId)?.[0];
    const id = nodeId === 0 ? (known ?? 4 + this.members.size) : nodeId;
    const holder = this.members.get(id) ?? storeId;
    if (holder !== storeId) return reply("refused", { reason: `the id ${id} is taken` });
    this.members.set(id, storeId);
    return reply("done", { nodeId: id });
  }
}

/** The options with which a node joins, connected to a fake leader. `notices` collects what the node logs. */
function joiner(t: Test, cluster = new FakeLeader(), dataDir = t.testdir()) {
  const notices: string[] = [];
  const joining: Joining = {
    ask: async (address, request) => {
      if (cluster.gone.has(address)) throw new PeerCallFailure("unreachable", `${address} cannot be reached`);
      cluster.asked.push(request);
      return cluster.answer(request);
    },
    addresses: ["10.0.0.1:7070"],
    address: "10.0.0.4:7070",
    dataDir,
    randomId: () => STORE,
    notice: (message) => notices.push(message),
  };
  return { cluster, dataDir, joining, notices };
}

t.test("a node with an explicit id needs no identity file", async (t) => {
  const { cluster, dataDir, joining } = joiner(t);
  t.equal(await isIdentityKnown(dataDir, 4), true);
  t.same(await requestIdentity(joining, 4), { nodeId: 4, store: undefined });
  t.same(cluster.asked, []);
  t.equal(await readClaim(dataDir), undefined);
});

t.test(
  "with NODE_ID=auto, the leader assigns the node id once, and the node saves it along with its storage id",
  async (t) => {
    const { cluster, dataDir, joining } = joiner(t);
    t.equal(await isIdentityKnown(dataDir, "auto"), false);
    t.same(await requestIdentity(joining, "auto"), { nodeId: 4, store: { id: STORE, exists: false } });
    t.equal(await isIdentityKnown(dataDir, "auto"), true);
    t.same(cluster.asked, [
      { kind: "add", nodeId: 0, storeId: STORE, address: "10.0.0.4:7070", level: NEWEST_LEVEL, leastId: 10_000 },
    ]);
    t.same(await readClaim(dataDir), { nodeId: 4, storeId: STORE, stage: "claimed" });
    t.same(
      await requestIdentity(joining, "auto"),
      { nodeId: 4, store: { id: STORE, exists: false } },
      "a restart reuses the saved id",
    );
    t.equal(cluster.asked.length, 1);
    await writeClaim(dataDir, { nodeId: 4, storeId: STORE, stage: "opened" });
    t.same(await requestIdentity(joining, "auto"), { nodeId: 4, store: { id: STORE, exists: true } });
    await writeClaim(dataDir, { nodeId: 4, storeId: STORE, stage: "leaving" });
    t.equal(await isIdentityKnown(dataDir, 4), false, "a node that was leaving doesn't trust its saved id");
  },
);

t.test("a node that loses its storage never reuses its old storage id", async (t) => {
  const dataDir = t.testdir();
  const notice = () => undefined;
  const fresh = { dataDir, nodeId: 4, store: { id: STORE, exists: false }, notice };
  const stores = await openStores(fresh);
  t.equal(stores.log.storeId, STORE);
  await closeStores(stores);
  const known = { ...fresh, store: { id: STORE, exists: true } };
  await closeStores(await openStores(known));
  await t.rejects(openStores({ ...known, store: { id: "f".repeat(32), exists: true } }), { code: "FOREIGN" });
  rmSync(pathOf(dataDir, "log"), { recursive: true });
  await t.rejects(openStores(known), { code: "DAMAGED", message: /existed before, but is now missing.*--rejoin/ });
});

t.test("a node that crashes before saving the join response retries and gets the same node id", async (t) => {
  const { cluster, dataDir, joining } = joiner(t);
  await writeClaim(dataDir, { storeId: STORE, nodeId: undefined, stage: "claimed" });
  cluster.members.set(7, STORE);
  const another = { ...joining, randomId: () => "f".repeat(32) };
  t.same(await requestIdentity(another, "auto"), { nodeId: 7, store: { id: STORE, exists: false } });
});

t.test("a rejected join request is logged once, and the node retries until it is admitted", async (t) => {
  const { cluster, joining, notices } = joiner(t);
  let refusals = 3;
  const decide = cluster.answer;
  cluster.answer = (request) =>
    refusals-- > 0 ? reply("refused", { reason: "a change is under way" }) : decide(request);
  const configuration = await join(joining, { nodeId: 4, storeId: STORE });
  t.same(configuration, { clusterId: "c", members: [] });
  t.equal(cluster.asked.length, 4);
  t.same(notices, ["Not a member yet, retrying: the cluster rejected the request: a change is under way"]);
});

t.test("a stopping node doesn't retry its join request", async (t) => {
  const stopping = new AbortController();
  const { cluster, joining, dataDir } = joiner(t);
  cluster.answer = () => {
    stopping.abort();
    return reply("notLeader");
  };
  const told = { ...joining, addresses: ["10.0.0.1:7070", "10.0.0.2:7070"], stopping: stopping.signal };
  await t.rejects(requestIdentity(told, "auto"), Interrupted);
  t.equal(cluster.asked.length, 1);
  t.same(
    await readClaim(dataDir),
    { nodeId: undefined, storeId: STORE, stage: "claimed" },
    "the claim is kept, so the node can resume joining",
  );
});

t.test("a node id assigned during shutdown is saved, and the node doesn't continue joining", async (t) => {
  const stopping = new AbortController();
  const { cluster, joining, dataDir } = joiner(t);
  const decide = cluster.answer;
  cluster.answer = (request) => {
    stopping.abort();
    return decide(request);
  };
  const told = { ...joining, stopping: stopping.signal };
  const { nodeId } = await requestIdentity(told, "auto");
  t.equal((await readClaim(dataDir))?.nodeId, nodeId);
  await t.rejects(join(told, { nodeId, storeId: STORE }), Interrupted);
  t.equal(cluster.asked.length, 1);
  const last = new AbortController();
  cluster.answer = (request) => {
    last.abort();
    return decide(request);
  };
  await t.rejects(join({ ...joining, stopping: last.signal }, { nodeId, storeId: STORE }), Interrupted);
});

t.test("a learner that crashes while leaving finishes leaving, and its directory is reset", async (t) => {
  // On the leader, id 4 belongs to this node's store, to no store, or to another one.
  for (const holder of [STORE, undefined, "f".repeat(32)]) {
    const cluster = new FakeLeader();
    if (holder !== undefined) cluster.members.set(4, holder);
    const dataDir = t.testdir();
    await writeClaim(dataDir, { storeId: STORE, nodeId: 4, stage: "leaving" });
    for (const name of ["log", "state", "state-12", "statement"]) mkdirSync(pathOf(dataDir, name));
    const { joining } = joiner(t, cluster, dataDir);
    const fresh = { ...joining, randomId: () => "a".repeat(32) };
    const claimed = await requestIdentity(fresh, "auto");
    t.equal(claimed.store?.id, "a".repeat(32));
    t.equal(
      cluster.members.get(4) === holder,
      holder === "f".repeat(32),
      "another store that holds the id isn't removed",
    );
    t.notOk([...cluster.members.values()].includes(STORE), "the old store is no longer a member");
    for (const name of ["log", "state", "state-12"]) t.notOk(existsSync(pathOf(dataDir, name)), name);
    t.ok(existsSync(pathOf(dataDir, "statement")), "unrelated files are kept");
  }
});

t.test("a leaving node keeps its data directory and retries until its removal is confirmed", async (t) => {
  const { cluster, dataDir, joining, notices } = joiner(t);
  cluster.members.set(4, STORE);
  await writeClaim(dataDir, { storeId: STORE, nodeId: 4, stage: "leaving" });
  mkdirSync(pathOf(dataDir, "log"));
  const decide = cluster.answer;
  const passing = [
    reply("refused", { reason: "Another membership change is in progress." }),
    reply("refused", { reason: "The node is shutting down." }),
  ];
  cluster.answer = (request) => {
    t.ok(existsSync(pathOf(dataDir, "log")));
    return passing.shift() ?? decide(request);
  };
  t.same(await requestIdentity(joining, 5), { nodeId: 5, store: undefined });
  t.same([...cluster.members], [], "the old id is free");
  t.same(
    cluster.asked,
    Array.from({ length: 3 }, () => ({ kind: "remove", nodeId: 4, storeId: STORE })),
  );
  t.match(notices, [/still leaving.* is in progress/i, /still leaving.*shutting down/i, /previously left the cluster/]);
  t.notOk(existsSync(pathOf(dataDir, "log")));
});

t.test(
  "a node saves its intent to leave before asking the leader, and finishes leaving only after the leader confirms",
  async (t) => {
    const store = { nodeId: 4, storeId: STORE };
    const { cluster, dataDir, joining } = joiner(t);
    const decide = cluster.answer;
    cluster.answer = () => reply("refused", { reason: "Another membership change is in progress." });
    t.equal(await leave(joining, store, 1000), "Another membership change is in progress.");
    t.same(await readClaim(dataDir), { ...store, stage: "leaving" });
    cluster.answer = decide;
    for (const holder of [STORE, undefined, "f".repeat(32)]) {
      if (holder !== undefined) cluster.members.set(4, holder);
      t.equal(
        await leave(joining, store, 1000),
        undefined,
        "leaving succeeds whether the id is this store's, unused or another store's",
      );
    }
    t.same([...cluster.members], [[4, "f".repeat(32)]], "another store that holds the id isn't removed");
  },
);

t.test("clearing the data directory is idempotent, and removes the identity file", async (t) => {
  const dataDir = t.testdir({ log: { CURRENT: "x" }, "other.txt": "x" });
  await writeClaim(dataDir, { storeId: STORE, nodeId: 4, stage: "leaving" });
  await clearDirectory(dataDir);
  await clearDirectory(dataDir);
  t.equal(await readClaim(dataDir), undefined);
  t.ok(existsSync(pathOf(dataDir, "other.txt")));
});

t.test("a damaged identity file fails startup with instructions", async (t) => {
  const { dataDir, joining } = joiner(t);
  await writeClaim(dataDir, { storeId: STORE, nodeId: 65_535, stage: "claimed" });
  const path = pathOf(dataDir, "claim");
  const sound = readFileSync(path, "latin1");
  for (const text of ["", sound.slice(0, -1), sound.replace("65535", "0"), sound.replace("store=0", "store=")]) {
    writeFileSync(path, text);
    const refused = {
      name: "StorageFailure",
      code: "DAMAGED",
      message: /node's identity file is damaged.*claim\).*folio repair --rejoin/,
    };
    await t.rejects(requestIdentity(joining, "auto"), refused, text);
    await t.rejects(
      requestIdentity(joining, "auto"),
      { message: JSON.stringify(text) },
      "the error quotes the file's contents",
    );
  }
});

t.test("a learner keeps requesting promotion until it becomes a voter", async (t) => {
  const { cluster, joining, notices } = joiner(t);
  let refusals = 2;
  cluster.answer = () => (refusals-- > 0 ? reply("refused", { reason: "it has not caught up" }) : reply("done"));
  let kind: "voter" | "learner" | undefined;
  void becomeVoter(asking(joining), 4, () => kind);
  await until(() => notices.length === 0);
  t.same(cluster.asked, [], "a node that isn't a member doesn't request promotion");
  kind = "learner";
  await until(() => cluster.asked.length === 3);
  kind = "voter";
  t.same(notices, ["Not a voter yet: it has not caught up"]);
  t.match(cluster.asked[2], { kind: "promote", nodeId: 4 });
});

interface KnownMember {
  readonly id: number;
  readonly kind: "voter" | "learner";
  readonly address: string;
}

/** The component that manages node 4's own promotion and departure, with a fake replica that lists these members. */
function membershipOf({ joining }: { readonly joining: Joining }, leaves: boolean, members: readonly KnownMember[]) {
  const config = loadConfig({ NODE_ID: "4", JOIN: joining.addresses.join(), VOTER: `${!leaves}`, LEAVE: `${leaves}` });
  const replica = { view: () => ({ members }), describe: () => ({ storeId: STORE }) };
  return new OwnMembership({
    config: { ...config, nodeId: 4 },
    replica: replica as unknown as OwnMembershipOptions["replica"],
    calls: { describe: () => Promise.reject(new Error("a node that doesn't rejoin probes no address")) },
    joining,
    logger: pino({ level: "silent" }),
    hasJustJoined: true,
  });
}

const other = { id: 7, kind: "voter", address: "10.0.0.7:7070" } as const;

t.test(
  "if every node listed in JOIN has been replaced, a learner requests promotion from the members it knows",
  async (t) => {
    const node = joiner(t);
    node.cluster.gone.add("10.0.0.1:7070");
    const membership = membershipOf(node, false, [{ id: 4, kind: "learner", address: "10.0.0.4:7070" }, other]);
    membership.start();
    await until(() => node.cluster.asked.length === 1);
    membership.stop();
    t.same(node.cluster.asked, [{ kind: "promote", nodeId: 4 }]);
  },
);

t.test("LEAVE removes a learner from the cluster, but not a voter", async (t) => {
  const own = (kind: "voter" | "learner") => [{ id: 4, kind, address: "10.0.0.4:7070" }, other] as const;
  const removal = { kind: "remove", nodeId: 4, storeId: STORE };
  for (const members of [own("learner"), [other], []]) {
    const node = joiner(t);
    t.equal(await membershipOf(node, true, members).leave(), true);
    t.same(node.cluster.asked, [removal]);
  }
  const voter = joiner(t);
  t.equal(await membershipOf(voter, true, own("voter")).leave(), false);
  t.equal(await membershipOf(voter, false, own("learner")).leave(), false, "without LEAVE, a learner stays a member");
  t.same(voter.cluster.asked, []);
  t.equal(await readClaim(voter.dataDir), undefined);
});

t.test("a voter doesn't request promotion, and a node that is shutting down stops requesting it", async (t) => {
  const { cluster, joining } = joiner(t);
  void becomeVoter(asking(joining), 4, () => "voter");
  cluster.answer = () => reply("refused", { reason: "not caught up" });
  const stopping = new AbortController();
  const promotion = becomeVoter(asking({ ...joining, stopping: stopping.signal }), 4, () => "learner");
  await until(() => cluster.asked.length === 1);
  stopping.abort();
  const { length } = cluster.asked;
  await Promise.all([promotion, new Promise((resolve) => setTimeout(resolve, 500))]);
  t.equal(cluster.asked.length, length);
});

/** Converts the options for `becomeVoter`, which takes the addresses as a function because the members can change. */
function asking({ addresses, ...joining }: Joining) {
  return { ...joining, addresses: () => addresses };
}
