import t from "tap";
import type { ClusterView, MemberView } from "../../../src/api/backend.js";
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
  t.match(await outcome({ appliedIndex: 7 }), /^6 .*ms: node 2 has applied 7 of 50/);
  t.match(await folio("members --wait --deadline 1", { FOLIO_SERVER: deadUrl }), { code: 6, stderr: /ECONNREFUSED/ });

  let appliedIndex = 47;
  follower.backend.cluster = () => ({ ...healthy, nodeId: 2, appliedIndex: ++appliedIndex });
  const { stdout } = await folio("members --wait -o json", env);
  t.match(JSON.parse(stdout), { leader_id: 1, nodes: [{ id: 1 }, { id: 2 }] });
  t.ok(appliedIndex >= 50, "the command waited for the follower to catch up");
});
