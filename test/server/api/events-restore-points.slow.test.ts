import { join } from "node:path";
import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { fetch } from "../../cluster/harness/wait.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { backUp, createDataDir, draw, endSkipping, soloNode } from "../../tools/cli/harness/single-node.js";

t.test("the rejection of a lost cursor lists the cursors that folio restore printed, newest first", async (t) => {
  const folder = temporaryFolder(t);
  await createDataDir(join(folder, "0"), { A: 2 });
  const printed: string[] = [];
  for (const round of [1, 2]) {
    const [file, dataDir] = [join(folder, `${round}.folio`), join(folder, String(round))];
    await backUp(join(folder, String(round - 1)), file);
    const options = ["--data-dir", dataDir, "--safety-distance", "10", "-o", "json"];
    const member = ["--node-id", "1", "--address", `127.0.0.1:${(await freePorts(1, "127.0.0.1"))(1).peer}`];
    const { code, stdout, stderr } = await folio(["restore", file, ...member, ...options]);
    t.equal(code, 0, stderr);
    printed.unshift(JSON.parse(stdout).last_event);
    const { node, restPort } = await soloNode(dataDir);
    try {
      await endSkipping(node);
      await draw(node, "A", 1);
      for (const after of ["3-0~00000000", "9999-0~00000000"]) {
        const problem = Object(await (await fetch(`http://127.0.0.1:${restPort}/api/v1/events?after=${after}`)).json());
        t.match(problem, { status: 400, code: "VALIDATION_ERROR", errors: [{ field: "after" }] });
        t.same(problem.detail.match(/\d+-\d+~\w{8}/g), printed, problem.detail);
      }
    } finally {
      await node.stop(1000);
    }
  }
});
