import { readFile } from "node:fs/promises";
import type { Test } from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import type { RELEASES } from "../../cluster/harness/earlier-version.js";
import { until, within } from "../../cluster/harness/wait.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { clusterOfRelease, skipWithout } from "./release-cluster.js";
import { asAdministrator, getAsAdministrator, LOAD_PREFIX, levelAt, send } from "./requests.js";

const CALLERS_PER_NODE = 2;
const DRAWS_BEFORE_KILL = 120;
/** Ends a caller if the nodes are never killed. */
const DRAWS_PER_CALLER_MAX = 2000;

/** A draw that can be retried, by either its document or its idempotency key. */
interface Draw {
  readonly name: string;
  readonly by: "document" | "key";
  /** The number in the response; undefined if none arrived. */
  number?: string;
}

interface DrawRecord {
  readonly message_id: string;
  readonly time: string;
  readonly kind: string;
  readonly first_full_number?: string;
  readonly document_ref?: string;
  readonly idempotency_key?: string;
}

async function numberOf(origin: string, { name, by }: Draw): Promise<string> {
  const body = { prefix: LOAD_PREFIX, ...(by === "document" && { document_ref: name }) };
  const response = await send(origin, "next", body, by === "key" ? name : undefined);
  if (!response.ok) throw new Error(`the draw ${name} answered ${response.status}: ${await response.text()}`);
  return ((await response.json()) as { full_number: string }).full_number;
}

/** The audit records of the draws, oldest first, with the fields that every release has. */
async function drawRecords(cluster: LocalCluster, id: number): Promise<DrawRecord[]> {
  const found: DrawRecord[] = [];
  for (let after: string | null = ""; after !== null; ) {
    const path: string = `audit/${LOAD_PREFIX}?limit=100${after && `&after=${encodeURIComponent(after)}`}`;
    const page = await getAsAdministrator<{ records: DrawRecord[]; next: string | null }>(cluster, id, path);
    found.push(...page.records.filter((record) => record.first_full_number !== undefined));
    after = page.next;
  }
  return found;
}

const nameIn = (record: DrawRecord) => record.document_ref || record.idempotency_key;
const lineOf = (record: DrawRecord) =>
  [record.message_id, record.time, record.kind, nameIn(record), record.first_full_number].join(" ");

/**
 * Draws at all nodes without a pause, and kills them all at once. So their logs end with entries that no state has
 * flushed, and with draws whose callers got no response.
 * @returns every draw that was sent, and the audit records that the release showed shortly before its end
 */
async function killUnderLoad(cluster: LocalCluster) {
  const draws: Draw[] = [];
  let isKilled = false;
  const call = async (id: number) => {
    for (let count = 0; count < DRAWS_PER_CALLER_MAX && !isKilled; count++) {
      const draw: Draw = { name: `draw-${draws.length}`, by: count % 2 === 0 ? "document" : "key" };
      draws.push(draw);
      try {
        draw.number = await numberOf(cluster.rest(id), draw);
      } catch {
        // The draw may still have taken effect. The upgraded cluster gets its retry.
      }
    }
  };
  const untilMoreAcknowledged = (count: number) => {
    const acknowledged = () => draws.filter(({ number }) => number !== undefined).length;
    const goal = acknowledged() + count;
    return until(() => acknowledged() >= goal, { what: `${goal} acknowledged draws` });
  };
  const callers = cluster.ids.flatMap((id) => Array.from({ length: CALLERS_PER_NODE }, () => call(id)));
  try {
    await untilMoreAcknowledged(DRAWS_BEFORE_KILL / 2);
    const records = await drawRecords(cluster, 1);
    await untilMoreAcknowledged(DRAWS_BEFORE_KILL / 2);
    return { draws, records };
  } finally {
    isKilled = true;
    await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
    await within("the callers to end", Promise.all(callers));
  }
}

async function checkUpgraded(t: Test, cluster: LocalCluster, before: Awaited<ReturnType<typeof killUnderLoad>>) {
  const acknowledged = before.draws.filter(({ number }) => number !== undefined);
  // Read the trail first. Otherwise a retry could draw a lost number again, and hide the loss.
  for (const id of cluster.ids) {
    t.equal(await levelAt(cluster, id), NEWEST_LEVEL, `node ${id} serves at the newest level`);
    const records = await drawRecords(cluster, id);
    const recorded = new Map(records.map((record) => [nameIn(record), record.first_full_number]));
    const lost = acknowledged.filter(({ name, number }) => recorded.get(name) !== number);
    t.same(lost, [], `node ${id} has an audit record for each of the ${acknowledged.length} acknowledged numbers`);
    const first = records.slice(0, before.records.length);
    t.same(first.map(lineOf), before.records.map(lineOf), `node ${id} shows the records that the release showed`);
  }

  const retried: string[] = [];
  for (const [place, draw] of before.draws.entries()) retried.push(await numberOf(cluster.rest(1 + (place % 3)), draw));
  const changed = before.draws.filter(({ number }, place) => number !== undefined && number !== retried[place]);
  t.same(changed, [], "every retry gets the number that was acknowledged");
  const next = await numberOf(cluster.rest(1), { name: "after the upgrade", by: "document" });
  const gapless = Array.from({ length: retried.length + 1 }, (_, at) => LOAD_PREFIX + `${at + 1}`.padStart(6, "0"));
  t.same(
    [...retried.toSorted(), next],
    gapless,
    "each draw has its own number, and the next one follows without a gap",
  );

  t.has(await folio(["validate", LOAD_PREFIX, ...asAdministrator(cluster)]), { code: 0 });
  for (const id of cluster.ids) {
    t.notMatch(await readFile(cluster.logPath(id), "utf8"), /ALARM|no majority has/, `node ${id} raised no alarm`);
  }
}

/** Adds a test for each release. */
export function testKilledClusters(t: Test, releases: typeof RELEASES): void {
  for (const { commit, level } of releases) {
    t.test(
      `three nodes of ${commit} (level ${level}) are killed under load, and this version keeps every acknowledged draw`,
      { skip: skipWithout(commit) },
      async (t) => {
        const { cluster, restartAll } = await clusterOfRelease(t, commit);
        const before = await killUnderLoad(cluster);
        t.ok(before.records.length >= DRAWS_BEFORE_KILL / 2, "the release showed the records of its first draws");
        await restartAll(nodeCommand());
        await checkUpgraded(t, cluster, before);
      },
    );
  }
}
