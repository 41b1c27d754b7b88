import type { Logger } from "pino";
import type { Config } from "../../config/config.js";
import { ConfigError, quoted } from "../../config/parsers.js";
import { isFullZoneName, ZONE_EXPECTED, zoneSignWarning } from "../../sequence/public/advice.js";
import type { InitialSequences } from "./initial-sequences.js";

/**
 * Checks the time zones that an empty node would give a new cluster. With AUTO_REJOIN, the node may instead have lost
 * its disk, in a cluster that has had such a zone for years. So it isn't stopped, and only creates no cluster.
 * @returns why the node must not create a cluster, as part of a sentence; "" if it may
 * @throws ConfigError
 */
export function checkFirstZones(
  { timeZone, autoRejoin }: Pick<Config, "timeZone" | "autoRejoin">,
  { definitions }: InitialSequences,
  logger: Logger,
): string {
  const zones = [
    { variable: "TIME_ZONE", subject: "TIME_ZONE", name: timeZone },
    ...definitions.map(({ prefix, change }) => ({
      variable: "SEQUENCES_FILE",
      subject: `the time_zone of ${prefix} in SEQUENCES_FILE`,
      name: change.timeZone ?? "",
    })),
  ];
  for (const warning of new Set(zones.map(({ name }) => zoneSignWarning(name)))) if (warning) logger.warn(warning);
  const unclear = zones.find(({ name }) => name !== "" && !isFullZoneName(name));
  if (unclear === undefined) return "";
  const problem = `${unclear.subject} is ${quoted(unclear.name)}; expected ${ZONE_EXPECTED}`;
  if (autoRejoin) return problem;
  throw new ConfigError(unclear.variable, `${problem}.`);
}
