import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { fetch } from "../../../cluster/harness/wait.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import { asAdministrator, getAsAdministrator, LOAD_PREFIX, post, send } from "../requests.js";
import type { Stored } from "./stored.js";

/** Settings that `folio change-settings` changed. From then on, a draw no longer creates its sequence. */
export const SETTINGS: Stored = { level: 13, create, check, use };

const KEYS_MAX = 9000;
const CHANGED = {
  reason: "all sequences are defined",
  change: {
    previous_auto_create: true,
    auto_create: false,
    previous_idempotency_keys_max: 5_000_000,
    idempotency_keys_max: KEYS_MAX,
  },
};

async function changeSettings(cluster: LocalCluster, reason: string, options: readonly string[]): Promise<void> {
  const { code, stderr } = await folio([
    "change-settings",
    ...options,
    "--reason",
    reason,
    ...asAdministrator(cluster),
  ]);
  if (code !== 0) throw new Error(`change-settings exited with ${code}: ${stderr}`);
}

function recordsAt(cluster: LocalCluster, id: number): Promise<object> {
  return getAsAdministrator(cluster, id, "audit?kind=settingsChanged");
}

async function create(cluster: LocalCluster): Promise<void> {
  await post(cluster, `sequences/${LOAD_PREFIX}`, {});
  await changeSettings(cluster, CHANGED.reason, ["--no-auto-create", "--idempotency-keys-max", `${KEYS_MAX}`]);
}

async function check(t: Test, cluster: LocalCluster): Promise<void> {
  for (const id of cluster.ids) {
    const unknown = await send(cluster.rest(id), "next", { prefix: "UNKNOWN" });
    const metrics = await (await fetch(`${cluster.rest(id)}/metrics`)).text();
    t.has(
      {
        unknown: await unknown.json(),
        keysMax: Number(/^idempotency_keys_max\S* (\d+)$/m.exec(metrics)?.[1]),
        trail: await recordsAt(cluster, id),
      },
      { unknown: { status: 404 }, keysMax: KEYS_MAX, trail: { records: [CHANGED] } },
      `node ${id} keeps the changed settings and their record`,
    );
  }
}

async function use(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  await changeSettings(cluster, "growth", ["--auto-create", "--idempotency-keys-max", `${2 * KEYS_MAX}`]);
  const change = { previous_auto_create: false, previous_idempotency_keys_max: KEYS_MAX };
  t.has(await recordsAt(cluster, 1), { records: [CHANGED, { change }] }, "the next change starts from those settings");
  t.has(await post(cluster, "next", { prefix: "UNKNOWN" }), { created: true, counter: 1 + skipped });
}
