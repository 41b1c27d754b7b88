import { isNearly } from "../../lib/similar-names.js";

/** An unknown variable, and the one that was probably meant. */
export interface Misspelt {
  readonly given: string;
  readonly meant: string;
}

/** The prefix of the Compose file's own variables. A node doesn't read them. */
const PREFIX = "FOLIO_";
/** One letter from NODE_ID, but commonly set in containers. */
const OF_OTHERS: readonly string[] = ["NODE_IP"];
/** Kubernetes sets such for every service: one that is named folio gives FOLIO_PORT. */
const ADDRESS_OF_A_SERVICE = /^(tcp|udp|sctp):\/\//;

/**
 * What is nearly the name of a variable that is not set: by a letter too many, too few, changed or swapped, by case, or by
 * the prefix.
 */
export function misspeltAmong(
  env: NodeJS.ProcessEnv,
  known: readonly string[],
  formerNames: Readonly<Record<string, string>>,
): readonly Misspelt[] {
  const missing = known.filter((name) => (env[name] ?? "") === "");
  return Object.entries(env).flatMap(([given, value = ""]) => {
    if (value === "" || ADDRESS_OF_A_SERVICE.test(value) || known.includes(given) || OF_OTHERS.includes(given))
      return [];
    // Kubernetes sets X_SERVICE_PORT for a service named x, together with its host.
    const isOfService = given.endsWith("PORT") && env[given.replace(/PORT$/, "HOST")] !== undefined;
    const former = isOfService || !Object.hasOwn(formerNames, given) ? undefined : formerNames[given];
    if (former !== undefined && missing.includes(former.replace(/ .*/, ""))) return [{ given, meant: former }];
    const meant = missing.find((name) => isMeant(given.toUpperCase(), name));
    return meant === undefined ? [] : [{ given, meant }];
  });
}

function isMeant(given: string, name: string): boolean {
  return given === `${PREFIX}${name}` || isNearly(given, name);
}
