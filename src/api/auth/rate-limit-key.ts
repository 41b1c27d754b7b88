import { normalizeIP } from "@fastify/rate-limit";
import { ANONYMOUS, type Authorisation } from "./api-keys.js";

const IPV6_SUBNET_BITS = 64;

/**
 * Whose budget a call spends: the key's if it carried a good one, else the address's. Wrong keys
 * spend the address's, so that guessing is limited.
 * @param address of the peer, without port; IPv6 addresses count by their /64
 */
export function budgetKey(authorisation: Authorisation, address: string): string {
  if (authorisation.ok && authorisation.principal !== ANONYMOUS) return authorisation.principal;
  return `address:${normalizeIP(address, IPV6_SUBNET_BITS)}`;
}
