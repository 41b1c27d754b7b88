import type { JWTPayload } from "jose";
import { propertiesOf } from "../../../lib/properties.js";
import { isTenant } from "../../../sequence/public/names.js";
import { ROLES, type Role } from "./roles.js";

export interface TokenSettings {
  readonly issuer: string;
  readonly audience: string;
  /** Where the identity provider publishes its keys. */
  readonly keysUrl: string;
  /** The claim with the roles. If no claim has this exact name, dots select nested claims. */
  readonly rolesClaim: string;
  /** Maps the provider's names to roles, and no other name counts. */
  readonly roles: ReadonlyMap<string, Role>;
  /** The claim with the tenant that a token is restricted to, named like `rolesClaim`. Absent: tokens have no tenant. */
  readonly tenantClaim?: string;
}

export interface TokenCaller {
  readonly principal: string;
  readonly role: Role;
  readonly tenants?: readonly string[];
}

const SUBJECT_LENGTH_MAX = 200;
/** The claims whose text is a list with spaces between its names (RFC 6749 §3.3). */
const SCOPE_CLAIMS: readonly string[] = ["scope", "scp"];
/** Claims that only ID tokens have. Those identify a user but grant no access (RFC 8725 §3.11). */
const ID_TOKEN_CLAIMS = ["at_hash", "c_hash"];

/** Finds the caller of a token whose signature, issuer and expiry have been verified. */
export function callerOf(payload: JWTPayload, settings: TokenSettings): TokenCaller | { readonly fault: string } {
  const { audience, rolesClaim, tenantClaim } = settings;
  if (!audiencesOf(payload).includes(audience)) return { fault: `its "aud" claim doesn't contain JWT_AUDIENCE` };
  if (isIdToken(payload)) return { fault: "it is an ID token, not an access token" };
  const principal = principalOf(payload);
  if (principal === undefined) return { fault: "its subject is empty or too long" };
  const roles = rolesOf(payload, settings);
  const role = ROLES.findLast((one) => roles.includes(one));
  if (role === undefined) return { fault: `its ${rolesClaim} claim contains none of the names in JWT_ROLES` };
  if (tenantClaim === undefined) return { principal, role };
  const claimed = readClaim(payload, tenantClaim);
  // Only an administrator may omit the claim, so that a provider's mistake doesn't give access to every tenant.
  if (claimed === undefined && role === "administrator") return { principal, role };
  const tenants = tenantsOf(claimed);
  if (tenants !== undefined) return { principal, role, tenants };
  return { fault: `its ${tenantClaim} claim must be a tenant id of 1 to 64 characters (A-Z a-z 0-9 . _ -)` };
}

/** Cognito's access tokens have no audience, and name the application instead. */
function audiencesOf({ aud, client_id: client, token_use: use }: JWTPayload): readonly unknown[] {
  return aud === undefined && use === "access" ? [client] : [aud].flat();
}

/**
 * Detects an ID token by its claims. A nonce usually marks one, but older Keycloak versions also put a nonce in access
 * tokens. Those have `typ: "Bearer"` in the payload.
 */
function isIdToken(payload: JWTPayload): boolean {
  const { typ } = payload;
  return typ === "ID" || ("nonce" in payload && typ !== "Bearer") || ID_TOKEN_CLAIMS.some((claim) => claim in payload);
}

/**
 * A token that a program got for itself may have a client but no subject. The prefixes keep subjects, clients and the
 * owners of API keys from sharing a name, and with it their idempotency keys.
 */
function principalOf({ sub, client_id: client }: JWTPayload): string | undefined {
  const [prefix, id] = sub === undefined ? ["client", typeof client === "string" ? client : ""] : ["token", sub];
  const name = String(id ?? "");
  return name === "" || name.length > SUBJECT_LENGTH_MAX ? undefined : `${prefix}:${name}`;
}

function rolesOf(payload: JWTPayload, { rolesClaim, roles }: TokenSettings): readonly Role[] {
  const claimed = readClaim(payload, rolesClaim);
  const isSplit = typeof claimed === "string" && SCOPE_CLAIMS.includes(rolesClaim);
  const listed = isSplit ? claimed.split(" ") : [claimed].flat();
  const names = listed.flatMap((one) =>
    isObject(one) ? Object.keys(one).filter((name) => isGranted(one[name])) : [textOf(one)],
  );
  return names.flatMap((name) => roles.get(name) ?? []);
}

/** Some providers write every value as text, and .NET capitalizes it. */
function isGranted(value: unknown): boolean {
  return Boolean(value) && textOf(value).toLowerCase() !== "false";
}

/** @returns undefined if the claim names no tenant, or an invalid one */
function tenantsOf(claimed: unknown): readonly string[] | undefined {
  // Keycloak maps each organization to its attributes. In {"id": "acme"}, however, the key is no tenant.
  const isMap = isObject(claimed) && Object.values(claimed).every(isObject);
  const ids = isMap ? Object.keys(claimed) : [claimed].flat().map(textOf);
  return ids.length > 0 && ids.every((id) => isTenant(id)) ? ids : undefined;
}

/** A name or a numeric id as text. Anything else gives "", which is neither a mapped name nor a tenant. */
function textOf(value: unknown): string {
  return typeof value === "string" || Number.isSafeInteger(value) ? String(value) : "";
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function readClaim(payload: JWTPayload, claim: string): unknown {
  if (Object.hasOwn(payload, claim)) return payload[claim];
  return claim.split(".").reduce<unknown>((value, name) => propertiesOf(value)[name], payload);
}
