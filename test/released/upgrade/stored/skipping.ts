import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { getJson } from "../../../cluster/harness/real-cluster.js";
import { SAFETY_DISTANCE } from "../../../cluster/harness/restore.js";
import { getAsAdministrator, post, send } from "../requests.js";

/**
 * The state that a cluster keeps between a restore and `folio end-skipping`. The sequences CHQ and CARD get a new range
 * after the restore, and with it a skip point. CARD's lost numbers are then imported, so only CHQ is still reported as
 * at risk of repeating numbers. The sequence LOST draws, and then imports a higher number, which is only allowed while
 * skipping.
 */
export const SKIPPING = { level: 13, create, changeAfterRestore, check, use, checkEnded };

const WITH_RANGES = ["CHQ", "CARD"];
/** Each sequence draws once before the restore, which then skips up to this counter. */
const RESTORED = 1 + SAFETY_DISTANCE;
/** The restore leaves one number of the first range. */
const FIRST_RANGE = { start: 1, maximum: RESTORED + 1 };
const ADDED_RANGE = { start: 5001, maximum: 9999 };
const IMPORTED = RESTORED + 50;

async function create(cluster: LocalCluster): Promise<void> {
  for (const prefix of [...WITH_RANGES, "LOST"]) {
    const ranges = WITH_RANGES.includes(prefix) ? { ranges: [FIRST_RANGE] } : {};
    await post(cluster, `sequences/${prefix}`, { format_template: "{PREFIX}-{SEQ}", ...ranges });
    await post(cluster, "next", { prefix });
  }
}

function listOf(fullNumber: string): object {
  return { numbers: [{ full_number: fullNumber }], reason: "lost" };
}

async function changeAfterRestore(cluster: LocalCluster, isPaused: boolean): Promise<void> {
  for (const prefix of WITH_RANGES) await post(cluster, `sequences/${prefix}`, { ranges: [FIRST_RANGE, ADDED_RANGE] });
  await post(cluster, "import/CARD", listOf("CARD-2"));
  if (!isPaused) await post(cluster, "next", { prefix: "LOST" });
  await post(cluster, "import/LOST", listOf(`LOST-${IMPORTED}`));
}

async function pendingAt(cluster: LocalCluster, id: number) {
  type Pending = { skipping: boolean; counters: { prefix: string }[] };
  const { skipping, counters } = await getAsAdministrator<Pending>(cluster, id, "cluster/skipping");
  return { skipping, prefixes: counters.map(({ prefix }) => prefix).filter((prefix) => WITH_RANGES.includes(prefix)) };
}

async function check(t: Test, cluster: LocalCluster): Promise<void> {
  for (const id of cluster.ids) {
    t.has(
      {
        pending: await pendingAt(cluster, id),
        preview: await getJson(`${cluster.rest(id)}/api/v1/preview/CHQ?count=3`),
        lost: await getJson(`${cluster.rest(id)}/api/v1/status/LOST`),
      },
      {
        pending: { skipping: true, prefixes: ["CHQ"] },
        preview: { full_numbers: [`CHQ-${FIRST_RANGE.maximum}`] },
        lost: { next_counter: IMPORTED + 1 },
      },
      `node ${id} knows where CHQ skips again, and keeps the imports since the restore`,
    );
  }
}

async function drawTwice(cluster: LocalCluster, prefix: string): Promise<unknown[]> {
  const draw = async () => (await post(cluster, "next", { prefix }))["counter"];
  return [await draw(), await draw()];
}

/** Draws from LOST, then imports a number above that draw. @returns the import's HTTP status */
async function importBeyondDraw(cluster: LocalCluster): Promise<number> {
  const { counter } = await post(cluster, "next", { prefix: "LOST" });
  const response = await send(cluster.rest(1), "import/LOST", listOf(`LOST-${Number(counter) + 10}`));
  await response.text();
  return response.status;
}

async function use(t: Test, cluster: LocalCluster): Promise<void> {
  const expected = [FIRST_RANGE.maximum, ADDED_RANGE.start + SAFETY_DISTANCE];
  t.same(await drawTwice(cluster, "CHQ"), expected, "CHQ skips again in the range that was added before the upgrade");
  t.equal(await importBeyondDraw(cluster), 200, "an import can still go beyond Folio's own draws");
}

/** Call it after `folio end-skipping`. */
async function checkEnded(t: Test, cluster: LocalCluster): Promise<void> {
  for (const id of cluster.ids) t.same(await pendingAt(cluster, id), { skipping: false, prefixes: [] });
  t.same(await drawTwice(cluster, "CARD"), [FIRST_RANGE.maximum, ADDED_RANGE.start], "CARD no longer skips");
  t.equal(await importBeyondDraw(cluster), 409, "an import can no longer go beyond Folio's own draws");
}
