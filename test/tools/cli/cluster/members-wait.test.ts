import t, { type Test } from "tap";
import type { ClusterView, MemberView } from "../../../../src/server/api/backend.js";
import { folio, restNode } from "../harness/command-line.js";

function member(id: number, url: string): MemberView {
  const log = { term: 4, lastIndex: 50, commitIndex: 50, appliedIndex: 50, matchIndex: 50, lag: 0 };
  const addresses = { address: "", grpcAddress: "", restAddress: url.replace("http://", "") };
  return { id, kind: "voter", role: "follower", reachable: true, version: "", newestLevel: 2, ...log, ...addresses };
}

t.test("members --wait checks each member directly, even if the leader's list looks healthy", async (t) => {
  const [leader, follower] = [await restNode(t), await restNode(t)];
  let deadUrl = "";
  await t.test("setup: start and stop a third node to get an unreachable address", async (t) => {
    deadUrl = (await restNode(t)).url;
  });
  const nodes = [member(1, leader.url), member(2, follower.url)];
  const healthy = { ...leader.backend.view, leaderId: 1, appliedIndex: 50, nodes };
  const env = { FOLIO_SERVER: leader.url };
  // Runs the command with these changes to the nodes' healthy views. Returns its exit code and error message.
  const outcome = async (ofFollower: Partial<ClusterView>, ofLeader: Partial<ClusterView> = {}) => {
    leader.backend.view = { ...healthy, nodeId: 1, ...ofLeader };
    follower.backend.view = { ...healthy, nodeId: 2, ...ofFollower };
    const { code, stderr } = await folio("members --wait --deadline 1", env);
    return `${code} ${stderr.trim()}`;
  };
  t.equal(await outcome({}), "0 ");
  t.match(
    await outcome({}, { nodes: [...nodes, member(3, deadUrl)] }),
    /^6 .*ms: node 3 is unreachable at .*ECONNREFUSED/,
  );
  t.match(await outcome({}, { leaderId: undefined }), /^6 .*no leader is reachable/);
  t.match(await outcome({ clusterId: "other" }), /^6 .*ms: node 2 was expected at .*, but a different node responded/);
  t.match(await outcome({ ready: false, reason: "Starting." }), /^6 .*ms: node 2 is not ready: Starting/);
  t.match(await outcome({ isJoining: true }), /^6 .*ms: node 2 is about to become a voter/);
  t.match(await outcome({ appliedIndex: 7 }), /^6 .*ms: node 2 has applied 7 of 50/);
  t.match(await folio("members --wait --deadline 1", { FOLIO_SERVER: deadUrl }), { code: 6, stderr: /ECONNREFUSED/ });

  let appliedIndex = 47;
  follower.backend.cluster = () => ({ ...healthy, nodeId: 2, appliedIndex: ++appliedIndex });
  const { stdout } = await folio("members --wait -o json", env);
  t.match(JSON.parse(stdout), { leader_id: 1, nodes: [{ id: 1 }, { id: 2 }] });
  t.ok(appliedIndex >= 50, "the command waited for the follower to catch up");
});

/** A cluster of one voter, and a second node in --server that its leader doesn't list. */
async function withOutsider(t: Test) {
  const [leader, outsider] = [await restNode(t), await restNode(t)];
  const healthy = { ...leader.backend.view, nodeId: 1, leaderId: 1, appliedIndex: 50, nodes: [member(1, leader.url)] };
  leader.backend.view = healthy;
  const outside = { ...healthy, nodeId: 2, leaderId: undefined, ready: false, reason: "Starting.", nodes: [] };
  // Runs the command with these changes to the outsider's view. Returns its exit code and error message.
  const outcome = async (changes: Partial<ClusterView>, command = "--wait") => {
    outsider.backend.view = { ...outside, ...changes };
    const { code, stderr } = await folio(`members ${command} --deadline 1`, {
      FOLIO_SERVER: `${leader.url},${outsider.url}`,
    });
    return `${code} ${stderr.trim()}`;
  };
  return { leader, outsider, healthy, outcome };
}

t.test("members --wait waits for a node in --server that is joining, and for no other outsider", async (t) => {
  const { outcome } = await withOutsider(t);
  const waits = /^6 .*ms: the node at 127\S+ has not joined yet: Starting/;
  t.match(await outcome({ isJoining: true, clusterId: "" }), waits, "an empty node");
  t.match(await outcome({ isJoining: true }), waits, "a node that returns with its data");
  t.equal(await outcome({}), "0 ", "a removed node");
  t.equal(await outcome({ isJoining: true, clusterId: "other" }), "0 ", "a node of another cluster");
  t.equal(await outcome({ isJoining: true, clusterId: "", nodeId: 1 }), "0 ", "a second process with a member's id");
  t.equal(await outcome({ isJoining: true, clusterId: "" }, "resize 1"), "0 ", "resize doesn't wait for it");
});

t.test("members --wait notices a node that was added just after the leader responded", async (t) => {
  const { leader, outsider, healthy, outcome } = await withOutsider(t);
  const grown = { ...healthy, nodes: [...healthy.nodes, { ...member(2, outsider.url), kind: "learner" as const }] };
  const views = [healthy];
  leader.backend.cluster = () => views.shift() ?? grown;
  t.match(await outcome({}), /^6 .*ms: node 2 is not ready: Starting/);
});

t.test("members --voters waits for at least that many voters", async (t) => {
  const { leader, outsider, healthy, outcome } = await withOutsider(t);
  t.match(await outcome({}, "--wait --voters 2"), /^6 .*ms: the cluster has 1 of 2 voters/);
  t.match(await outcome({}, "--voters 2"), /^6 .*1 of 2 voters/, "it implies --wait");
  t.match(await outcome({}, "--voters 0"), /^2 .*--voters.*from 1 to 99/);
  const second = member(2, outsider.url);
  leader.backend.view = { ...healthy, nodes: [...healthy.nodes, { ...second, kind: "learner" }] };
  t.match(await outcome({ ready: true }, "--voters 2"), /^6 .*1 of 2 voters/, "a learner doesn't count");
  leader.backend.view = { ...healthy, nodes: [...healthy.nodes, second] };
  for (const count of [1, 2]) t.equal(await outcome({ ready: true }, `--voters ${count}`), "0 ");
});
