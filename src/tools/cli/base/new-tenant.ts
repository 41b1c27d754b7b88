import { tenantOf } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { FORBIDDEN, unless } from "../../api-calls/errors.js";
import { readConfig } from "../../api-calls/format-history.js";
import { checkNewSequence } from "../../lists/target.js";

/** Errors that a check before a change ignores, because the change itself reports them more exactly. */
export const LEFT_TO_THE_CHANGE = ["NOT_FOUND", "VALIDATION_ERROR", ...FORBIDDEN];

/**
 * A reset, a close or a change of settings creates a tenant's sequence if it doesn't exist. Under a misspelt id, that
 * sequence would repeat the real tenant's numbers.
 * @returns a warning if the change brings back a deleted sequence
 * @throws CommandFailure if the tenant looks misspelt
 */
export async function checkTenant(client: Api, prefix: string): Promise<readonly string[]> {
  const config = tenantOf(prefix) === "" ? undefined : await unless(LEFT_TO_THE_CHANGE, readConfig(client, prefix));
  return config === undefined ? [] : checkNewSequence(client, config);
}
