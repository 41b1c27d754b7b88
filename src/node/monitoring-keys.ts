import { ApiKeys } from "../api/auth/api-keys.js";
import type { Config } from "./config/config.js";

/** Who may read metrics and details of health; undefined: any caller. */
export function monitorsOf({ monitoringKeys }: Pick<Config, "monitoringKeys">): ApiKeys | undefined {
  return monitoringKeys.length === 0 ? undefined : new ApiKeys({ clients: monitoringKeys, admins: [] });
}
