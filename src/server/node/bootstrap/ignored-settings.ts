import { setTimeout as wait } from "node:timers/promises";
import type { Logger } from "pino";
import { shellWord } from "../../../lib/shell-word.js";
import { HOUR_MS, instantText } from "../../../lib/time.js";
import { RETENTION_MS_MAX, type Settings } from "../../../sequence/public/requests.js";
import type { Backend, IgnoredSetting } from "../../api/backend.js";
import type { Config, SeedVariable } from "../../config/config.js";
import type { Seeds } from "./seeder.js";

interface ClusterState {
  settings(): Settings | undefined;
  restore(): { readonly time: number } | undefined;
}

/** A variable's value in this node's environment (`given`), and the value that the cluster has stored (`used`). */
interface Comparison {
  readonly given: string | number | boolean;
  readonly used: string | number | boolean;
  readonly advice: string;
}

const ONLY_AT_CREATION = "The variable only applies when a cluster is created";
const HOURS_MAX = RETENTION_MS_MAX / HOUR_MS;

/**
 * Lists the environment variables that were set explicitly but have no effect. They only apply when a cluster is
 * created, and this cluster has stored different values.
 */
export function ignoredSettings(
  config: Seeds & Pick<Config, "explicitSeeds">,
  state: ClusterState,
): readonly IgnoredSetting[] {
  const settings = state.settings();
  if (settings === undefined || config.explicitSeeds.length === 0) return [];
  const advise = (option: string, changedAt?: number) => changeAdvice(option, changedAt, state.restore()?.time);
  const limit = config.idempotencyRetentionHours > HOURS_MAX ? `, and its limit is ${HOURS_MAX}` : "";
  const comparisons: Record<SeedVariable, Comparison> = {
    AUTO_CREATE: {
      given: config.autoCreate,
      used: settings.autoCreate,
      advice: advise(config.autoCreate ? "--auto-create" : "--no-auto-create", settings.autoCreateChangedAt),
    },
    IDEMPOTENCY_KEYS_MAX: {
      given: config.idempotencyKeysMax,
      used: settings.idempotencyKeysMax,
      advice: advise(`--idempotency-keys-max ${config.idempotencyKeysMax}`, settings.idempotencyKeysMaxChangedAt),
    },
    IDEMPOTENCY_RETENTION_HOURS: {
      given: config.idempotencyRetentionHours,
      used: settings.idempotencyRetentionMs / HOUR_MS,
      advice: `${ONLY_AT_CREATION}${limit}. Update it, and send a document_ref if a retry can come later`,
    },
    TIME_ZONE: {
      given: config.timeZone,
      used: settings.timeZone || "UTC",
      advice: advise(`--time-zone ${shellWord(config.timeZone)}`, settings.timeZoneChangedAt),
    },
  };
  return config.explicitSeeds.flatMap((variable) => {
    const { given, used, advice } = comparisons[variable];
    if (String(given).toLowerCase() === String(used).toLowerCase()) return [];
    return [{ variable, message: `${variable} is ${given}, but the cluster uses ${used}. ${advice}` }];
  });
}

/**
 * Tells the operator how to resolve the difference. If an administrator changed the cluster's value on purpose, it
 * advises updating the variable, because `folio change-settings` would undo that change.
 */
function changeAdvice(option: string, changedAt: number | undefined, restoredAt: number | undefined): string {
  const run = `run \`folio change-settings ${option} --reason <text>\``;
  if (changedAt === undefined) return `${ONLY_AT_CREATION}. To change the cluster, ${run}`;
  const update = `An administrator chose that on ${instantText(changedAt).slice(0, 10)}, so update the variable`;
  // If the cluster was restored after that change, the backup may lack a newer one that the variable reflects.
  const isRestored = restoredAt !== undefined && restoredAt >= changedAt;
  return isRestored ? `${update}. If the restore lost a later change, ${run} instead` : update;
}

const CHECK_MS = 1000;

/** Logs the cluster's time zone once the node knows it, and each ignored variable when it starts to differ. */
export async function logSettings(
  backend: Pick<Backend, "cluster">,
  logger: Logger,
  signal: AbortSignal,
): Promise<void> {
  let logged: readonly string[] | undefined;
  while (!signal.aborted) {
    const { ready, timeZone, ignoredSettings: ignored = [] } = backend.cluster();
    if (ready) {
      if (logged === undefined) logger.info(`the default time zone is ${timeZone || "UTC"}`);
      for (const { variable, message } of ignored) if (!logged?.includes(message)) logger.warn({ variable }, message);
      logged = ignored.map(({ message }) => message);
    }
    await wait(CHECK_MS, undefined, { ref: false, signal }).catch(() => undefined);
  }
}
