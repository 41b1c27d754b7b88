import { isOneEditAway } from "../../lib/similar-names.js";
import { SERVICE_ADDRESS } from "./parsers.js";

/** An unknown variable, and the one that was probably meant. */
export interface Misspelt {
  readonly given: string;
  readonly meant: string;
}

/**
 * Folio's container image accepts FOLIO_TIME_ZONE for TIME_ZONE, and so on. Elsewhere such a name has no effect, so it
 * is reported as misspelt.
 */
const PREFIX = "FOLIO_";
/** One letter from NODE_ID, but commonly set in containers. */
const UNRELATED: readonly string[] = ["NODE_IP"];

/**
 * Finds variables that nearly match one that isn't set: by one added, missing, changed or swapped letter, by case, or
 * by the prefix. It also finds the names that older services used.
 * @param formerNames maps such a name to Folio's variable, which may be followed by a space and advice
 */
export function findMisspelt(
  env: NodeJS.ProcessEnv,
  known: readonly string[],
  formerNames: Readonly<Record<string, string>>,
): readonly Misspelt[] {
  const missing = known.filter((name) => !env[name] && !env[`${name}_FILE`]);
  return Object.entries(env).flatMap(([given, value = ""]) => {
    if (value === "" || SERVICE_ADDRESS.test(value) || known.includes(given) || UNRELATED.includes(given)) return [];
    // For a service named user, Kubernetes sets USER_SERVICE_HOST and USER_SERVICE_PORT. The latter is also a former
    // name, but the operator didn't set it, so it deserves no warning.
    const isOfService = given.endsWith("PORT") && env[given.replace(/PORT$/, "HOST")] !== undefined;
    const former = isOfService || !Object.hasOwn(formerNames, given) ? undefined : formerNames[given];
    if (former !== undefined && missing.includes(former.replace(/ .*/, ""))) return [{ given, meant: former }];
    const meant = missing.find((name) => isMeant(given.toUpperCase(), name));
    return meant === undefined ? [] : [{ given, meant }];
  });
}

function isMeant(given: string, name: string): boolean {
  return given === `${PREFIX}${name}` || isOneEditAway(given, name);
}
