import t from "tap";
import { deployment } from "./harness/deployment.js";
import { until } from "./harness/wait.js";

// `deployment` runs up to six nodes with the same environment, of which 1 to 3 are the founders. `nodes.members` lists
// each member as its id and kind: "2v" is voter 2, and "10000l" is learner 10000.

t.test("a cluster grows, shrinks and replaces a lost volume using a single configuration", async (t) => {
  const nodes = await deployment(t, [1, 2, 3]);
  // A leader gives a transfer up after one election timeout, which a busy machine can exceed.
  const transferTo = (id: number) => until(async () => (await nodes.folio(`members transfer ${id}`)).code === 0);
  await nodes.up(1, 2, 3);
  t.equal(await nodes.draw(1), 1);
  await nodes.start(6, { NODE_ID: "auto", VOTER: "false" });
  await nodes.until(6, ({ ready }) => ready);
  await nodes.up(4, 5);
  t.match(
    await nodes.members(5),
    /^1v 2v 3v 4v 5v 10000l$/,
    "ready nodes are voters, and the learner's id is outside their range",
  );

  await transferTo(5);
  t.match(await nodes.folio("members resize 3"), { code: 0, stderr: "" });
  t.equal(await nodes.members(1), "1v 2v 3v 10000l");
  t.match(await nodes.folio("members resize 4 --deadline 4000"), {
    code: 6,
    stderr: /1, 2, 3, expected 4: start 1 more/,
  });

  await nodes.stop(6);
  await nodes.until(1, (view) => view.nodes.length === 3);
  t.match(
    await nodes.view(4),
    { ready: false, reason: /removed.*rejoins the next time it starts/ },
    "a removed node doesn't rejoin while it keeps running",
  );
  await nodes.start(6, { NODE_ID: "auto", VOTER: "false", AUTO_REJOIN: "false", PEERS: "" });
  await nodes.until(6, ({ ready }) => ready);
  t.equal(await nodes.draw(6), 2, "an expired learner rejoins");
  await nodes.stop(4, 5, 6);

  await transferTo(3);
  await nodes.stop(3);
  await nodes.wipe(3);
  await nodes.until(1, (view) => view.nodes[2]?.reachable === false);
  t.match(
    (await nodes.folio("doctor")).stdout,
    /#why-a-node-stopped.*with the same address, NODE_ID=3, AUTO_REJOIN=true and an empty data folder/s,
    "doctor says where to read why the node stopped, and then advises the replacement that follows",
  );
  await nodes.start(3);
  await nodes.logged(3, /unreachable for 10 s/);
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
  t.equal(await nodes.draw(1), "HTTP 503", "a wiped majority doesn't restart at 1 while other members survive");
});
