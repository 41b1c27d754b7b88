import t, { type Test } from "tap";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { agreedLeader, realCluster, statusOf } from "../cluster/harness/real-cluster.js";
import { fetch } from "../cluster/harness/wait.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { go } from "./go.js";
import type { Driver, Fields } from "./language.js";
import { python } from "./python.js";
import { typescriptDriver } from "./typescript.js";

const NUMBERS = 100_000;
const KEYS_MAX = 2000;
const CALLERS = 64;
const VICTIMS = ["leader", "follower", "leader", "leader"] as const;

t.test(
  `each client draws ${NUMBERS} numbers while nodes are killed and the cluster stores at most ${KEYS_MAX} idempotency keys`,
  async (t) => {
    const cluster = await realCluster(t, { env: { IDEMPOTENCY_KEYS_MAX: String(KEYS_MAX), LOG_REQUESTS: "false" } });
    await t.test("TypeScript", (t) => drawsAll(t, cluster, typescriptDriver(t), "TypeScript"));
    for (const language of [python, go]) {
      await t.test(language.name, async (t) => {
        const missing = language.missing();
        if (missing !== undefined) return void t.fail(missing);
        const { drivers } = await language.install(temporaryFolder(t));
        for (const [name, driver] of Object.entries(drivers)) {
          await t.test(`with ${name}`, (t) => drawsAll(t, cluster, driver(t), name));
        }
      });
    }
  },
);

async function drawsAll(t: Test, cluster: LocalCluster, driver: Driver, prefix: string): Promise<void> {
  await driver.run("client", { addresses: cluster.ids.map((id) => cluster.grpc(id)) });
  const answers: Fields[] = [];
  const errors: Fields[] = [];
  const share = NUMBERS / VICTIMS.length;
  for (const victim of VICTIMS) {
    const leader = await agreedLeader(cluster);
    const id = victim === "leader" ? leader : (leader % cluster.ids.length) + 1;
    let started = 0;
    let restarted: Promise<void> | undefined;
    const caller = async (): Promise<void> => {
      while (started++ < share) {
        if (started === share / 2) restarted = cluster.kill(id).then(() => cluster.restart(id));
        const outcome = await driver.run("next", { prefix });
        if ("error" in outcome) errors.push(outcome.error);
        else answers.push(outcome.answer as Fields);
      }
    };
    await Promise.all(Array.from({ length: CALLERS }, caller));
    t.ok(restarted, `the ${victim} was killed`);
    await restarted;
  }
  await driver.run("close", {});
  t.same(errors.slice(0, 3), [], "no draw failed");
  const counters = answers.map(({ counter }) => Number(counter)).sort((one, other) => one - other);
  t.equal(
    counters.filter((counter, place) => counter === place + 1).length,
    NUMBERS,
    "the numbers have no duplicates or gaps",
  );
  for (const id of cluster.ids) t.equal((await statusOf(cluster, id, prefix)).total_generated, NUMBERS);
  const metrics = await (await fetch(`${cluster.rest(1)}/metrics`)).text();
  t.match(metrics, new RegExp(`^idempotency_keys_max\\S* ${KEYS_MAX}$`, "m"));
  const keys = /^idempotency_keys\b\S* (\d+)$/m.exec(metrics)?.[1];
  t.comment(`${answers.filter(({ replayed }) => replayed).length} answers were replays; ${keys} keys are in use`);
}
