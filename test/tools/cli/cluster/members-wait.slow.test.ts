import t from "tap";
import { deployment } from "../../../cluster/harness/deployment.js";
import { ADMIN_KEY } from "../../../cluster/harness/real-cluster.js";
import { fetch, until } from "../../../cluster/harness/wait.js";
import { folio } from "../harness/command-line.js";

// Real nodes decide whether they are joining. Node 1 is the cluster, and node 2 comes and goes.

t.test("members --wait waits for a real node while it asks to be added, but not once it is removed", async (t) => {
  const nodes = await deployment(t, [1]);
  const env = { FOLIO_SERVER: [1, 2].map(nodes.origin).join(), FOLIO_API_KEY: ADMIN_KEY };
  const wait = (deadlineMs: number) => folio(`members --wait --deadline ${deadlineMs} -o json`, env);
  const voters = async () => {
    const { code, stdout, stderr } = await wait(30_000);
    t.equal(code, 0, stderr);
    return (JSON.parse(stdout).nodes as { id: number; kind: string }[]).map(({ id, kind }) => `${id} ${kind}`);
  };
  const withJoin = { AUTO_REJOIN: "false", PEERS: "", JOIN: nodes.peer(1) };
  const listens = () =>
    until(() =>
      fetch(`${nodes.origin(2)}/livez`).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
  await nodes.up(1);

  await nodes.start(2, { ...withJoin, JOIN: nodes.peer(3) });
  await listens();
  t.match(await wait(1), { code: 6, stderr: /has not joined yet/ }, "its JOIN doesn't respond");
  await nodes.stop(2);

  await nodes.start(2, withJoin);
  await listens();
  t.same(await voters(), ["1 voter", "2 voter"], "an empty node with JOIN");
  t.match(await nodes.folio("members remove 2"), { code: 0 });
  await nodes.stop(2);
  await nodes.wipe(2);

  await nodes.start(2);
  await listens();
  t.same(await voters(), ["1 voter", "2 voter"], "an empty node with AUTO_REJOIN");

  t.match(await nodes.folio("members remove 2"), { code: 0 });
  t.same(await voters(), ["1 voter"], "it was removed, and keeps running");
  await nodes.stop(2);
  await nodes.start(2);
  await listens();
  t.same(await voters(), ["1 voter", "2 voter"], "it restarts with its data");

  t.match(await nodes.folio("members remove 2 --final"), { code: 0 });
  for (const [what, settings, isEmpty] of [
    ["with its data", {}, false],
    ["empty", {}, true],
    ["empty, with JOIN", withJoin, true],
  ] as const) {
    await nodes.stop(2);
    if (isEmpty) await nodes.wipe(2);
    await nodes.start(2, settings);
    await listens();
    t.same(await voters(), ["1 voter"], `it was removed permanently, and restarts ${what}`);
  }
});
