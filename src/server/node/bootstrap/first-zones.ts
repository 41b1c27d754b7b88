import type { Logger } from "pino";
import { isFullZoneName, ZONE_EXPECTED, zoneSignWarning } from "../../../sequence/public/advice.js";
import type { Config } from "../../config/config.js";
import { ConfigError, quoted } from "../../config/parsers.js";
import type { InitialSequences } from "./initial-sequences.js";

const IF_DATA_IS_MISSING =
  "This node has no data, so it would create a cluster. If it has run before, check DATA_DIR, or set JOIN to rejoin its cluster.";

/**
 * Checks the time zones that an empty node would give a new cluster. With AUTO_REJOIN, the node may instead have lost
 * its disk, in a cluster that has had such a zone for years. So it isn't stopped, and only creates no cluster.
 * An existing cluster needs no TIME_ZONE, so a node without one isn't stopped either if PEERS lists other nodes.
 * @returns why the node must not create a cluster, as part of a sentence; "" if it may
 * @throws ConfigError
 */
export function checkFirstZones(
  { timeZone, missingZone, autoRejoin, peers }: Pick<Config, "timeZone" | "missingZone" | "autoRejoin" | "peers">,
  { definitions }: InitialSequences,
  logger: Logger,
): string {
  if (missingZone !== "") {
    if (autoRejoin || peers.length > 1) return missingZone;
    throw new ConfigError("TIME_ZONE", `${missingZone}. ${IF_DATA_IS_MISSING}`);
  }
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

/**
 * The zone on which the initial members must agree, because each of them proposes the first sequences and settings.
 * Aliases, such as Etc/UTC and UTC, give the same name.
 * @returns undefined if this node has no zone, or no other member to agree with
 */
export function zoneToAgreeOn(config: Pick<Config, "timeZone" | "missingZone" | "peers">): string | undefined {
  if (config.missingZone !== "" || config.peers.length < 2) return undefined;
  return new Intl.DateTimeFormat("en", { timeZone: config.timeZone || "UTC" }).resolvedOptions().timeZone;
}
