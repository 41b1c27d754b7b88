import t from "tap";
import { deployment } from "./harness/deployment.js";

t.test(
  "a cluster re-created without data stops serving when it detects a surviving member of the original cluster",
  async (t) => {
    // Node 1 founds the cluster, and nodes 4 and 5 join. Then node 1 loses its data and founds a second cluster.
    const nodes = await deployment(t, [1]);
    await nodes.up(1, 4, 5);
    t.equal(await nodes.draw(1), 1);
    const { cluster_id: originalId } = await nodes.view(1);
    await nodes.stop(1, 4, 5);
    await nodes.wipe(1);
    await nodes.up(1);
    t.equal(await nodes.draw(1), 1, "the new cluster serves until it detects a survivor");
    const { key } = JSON.parse((await nodes.folio("keys create ops --role administrator -o json")).stdout);

    await nodes.start(4);
    await nodes.until(1, ({ ready }) => !ready);
    t.equal(await nodes.draw(1), "HTTP 503");
    await nodes.stop(4, 1);
    await nodes.start(1);
    await nodes.until(1, ({ reason }) => reason.includes(`folio members dismiss ${originalId}`));
    t.match((await nodes.folio("doctor")).stdout, /started empty.*decide which data to keep/s);

    t.match(await nodes.folio("members dismiss 12"), { stderr: /cluster_id.*32 hexadecimal digits/ });
    t.match(await nodes.folio(`members dismiss ${"0".repeat(32)}`), { stderr: `Blocking clusters: ${originalId}` });
    // A key of the cluster must do too, although the node has to check it while its gate is closed.
    const dismissal = await nodes.folio(`members dismiss ${originalId} --api-key ${key}`);
    t.match(dismissal, { code: 0, stdout: /no longer stops this cluster/ });
    await nodes.until(1, ({ ready }) => ready);
    t.equal(await nodes.draw(1), 2);
    t.match((await nodes.folio("audit --kind cluster -o json")).stdout, /"action": ?"dismiss"/);
  },
);

t.test(
  "a cloned node doesn't disrupt the original member, and a decommissioned machine can't vote again",
  async (t) => {
    const nodes = await deployment(t, [1, 2, 3]);
    await nodes.up(1, 2, 3, 4);
    await nodes.start(6, { NODE_ID: "3" });
    await nodes.logged(6, /the other one is the registered member/);
    await nodes.logged(6, /give this node its own NODE_ID/);
    await nodes.stop(2);
    t.equal(await nodes.draw(3), 1, "the real node 3 still counts toward the majority");
    await nodes.stop(6);

    t.match(await nodes.folio("members remove 2 --final"), { code: 0, stdout: /can't rejoin automatically/ });
    await nodes.start(2);
    await nodes.logged(2, /Node 2 was removed permanently/);
    // Each member is listed as its id, followed by "v" for a voter.
    t.equal(await nodes.members(1), "1v 3v 4v");
  },
);
