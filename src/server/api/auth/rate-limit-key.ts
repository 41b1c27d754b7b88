import { normalizeIP } from "@fastify/rate-limit";
import { ANONYMOUS, type Authorisation } from "./api-keys.js";
import { callerKey } from "./caller-key.js";

const IPV6_SUBNET_BITS = 64;

/**
 * The budget that a call counts against: its key's if that is valid, otherwise its address's, so that guessing keys is
 * limited.
 * @param address without the port. IPv6 addresses are grouped by /64.
 */
export function budgetKey(authorisation: Authorisation, address: string): string {
  if (!authorisation.ok || authorisation.principal === ANONYMOUS) {
    return `address:${normalizeIP(address, IPV6_SUBNET_BITS)}`;
  }
  return callerKey(authorisation);
}
