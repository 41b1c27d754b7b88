import t, { type Test } from "tap";
import { exportRecords } from "../../../src/sequence/public/queries.js";
import { fetch, until } from "../../cluster/harness/wait.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { draw, soloNode } from "../../tools/cli/harness/single-node.js";

const HOUR_MS = 3_600_000;
const EXPORT = { prefix: "INV", after: 0, until: 0 } as const;
const STOPPED = { name: "OperatingFailure", code: "OUTCOME_UNKNOWN", message: "The node is shutting down." };

async function nodeWithHistory(t: Test) {
  const started = await soloNode(temporaryFolder(t));
  await draw(started.node, "INV", 3);
  return started;
}

t.test("a read that outlives its caller and the stores fails without a fatal error", async (t) => {
  const { node } = await nodeWithHistory(t);
  const readForEver = async () => {
    for (;;) await node.backend.query(exportRecords, EXPORT, "local");
  };
  await Promise.all([t.rejects(readForEver(), STOPPED), node.stop(HOUR_MS)]);
});

/** Stops a node during a REST call whose read is repeated for as long as `goesOn`. @returns the call's response */
async function stopDuringRead(t: Test, graceMs: number, goesOn: (readsWhileStopping: number) => boolean) {
  const { node, restPort } = await nodeWithHistory(t);
  const { backend } = node;
  const query = backend.query.bind(backend);
  let isReading = false;
  backend.query = async (asked, fields, _consistency, options) => {
    isReading = true;
    for (let reads = 0; goesOn(reads); reads += backend.cluster().ready ? 0 : 1)
      await query(exportRecords, EXPORT, "local");
    return query(asked, fields, "local", options);
  };
  const response = fetch(`http://127.0.0.1:${restPort}/api/v1/status/INV`);
  await until(() => isReading);
  await node.stop(graceMs);
  return response;
}

t.test("a stop lets a read finish within the grace period, and ends it afterwards", async (t) => {
  t.equal((await stopDuringRead(t, HOUR_MS, (reads) => reads < 20)).status, 200);
  const ended = await stopDuringRead(t, 50, () => true);
  t.match(await ended.json(), { code: STOPPED.code, detail: STOPPED.message });
});
