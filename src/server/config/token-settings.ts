import { type Static, Type } from "typebox";
import { isRole, ROLES, type Role } from "../api/auth/roles.js";
import type { TokenSettings } from "../api/auth/token-claims.js";
import { ConfigError, isPlaceholder, plainList, plainText, quoted } from "./parsers.js";
import { described } from "./variable-schemas.js";

const ROLES_EXPECTED = `name=role, comma-separated, such as folio-admins=administrator,billing=drawer, with the roles ${ROLES.join(", ")}`;

/** The schema of an optional variable with up to 500 printable ASCII characters, without spaces. */
const text = (what: string) => described(Type.String({ default: "", pattern: "^[\\x21-\\x7e]{0,500}$" }), what);

/** The variables for an identity provider whose tokens clients may send. */
export const tokenVariables = {
  JWT_ISSUER: text("the tokens' `iss` claim"),
  JWT_AUDIENCE: text("the tokens' `aud` claim"),
  JWT_KEYS_URL: described(
    Type.String({ default: "", pattern: "^(https?://[\\x21-\\x7e]+)?$" }),
    "the URL of a JSON Web Key Set",
  ),
  JWT_ROLES_CLAIM: described(
    Type.String({ default: "roles", pattern: "^[\\x21-\\x7e]{1,100}$" }),
    "the name of a claim",
  ),
  JWT_ROLES: described(Type.String({ default: "", maxLength: 65_536 }), ROLES_EXPECTED),
  JWT_TENANT_CLAIM: described(Type.String({ default: "", pattern: "^[\\x21-\\x7e]{0,100}$" }), "the name of a claim"),
  TOKEN_SECRET: described(
    Type.String({ default: "", pattern: "^(.{32,1000})?$" }),
    "a secret of 32 to 1000 characters, without line breaks",
  ),
};

const tokenSchema = Type.Object(tokenVariables);

/** @throws ConfigError if anyone who has seen the deployment's files could sign tokens */
export function tokenSecret({ TOKEN_SECRET: secret }: Static<typeof tokenSchema>): string {
  if (!isPlaceholder(secret)) return secret;
  throw new ConfigError("TOKEN_SECRET", "TOKEN_SECRET is an unresolved placeholder; expected the secret itself.");
}

/** undefined: no identity provider is configured. */
export function tokenConfig(variables: Static<typeof tokenSchema>): TokenSettings | undefined {
  const { JWT_ISSUER: issuer, JWT_AUDIENCE: audience, JWT_KEYS_URL: keysUrl, JWT_ROLES_CLAIM: rolesClaim } = variables;
  const needed = { JWT_ISSUER: issuer, JWT_AUDIENCE: audience, JWT_KEYS_URL: keysUrl };
  const absent = Object.entries(needed).flatMap(([name, value]) => (value === "" ? [name] : []));
  const [first] = absent;
  const { JWT_TENANT_CLAIM: tenantClaim } = variables;
  const roles = parseRoles(variables.JWT_ROLES);
  if (absent.length === Object.keys(needed).length) return undefined;
  if (first !== undefined) {
    throw new ConfigError(first, `${first} is empty; expected all of ${Object.keys(needed).join(", ")}, or none.`);
  }
  // A provider serves many applications, and another one's `administrator` must not administer Folio.
  if (roles.size === 0) {
    throw new ConfigError("JWT_ROLES", `JWT_ROLES is empty, but JWT_ISSUER is set; expected ${ROLES_EXPECTED}.`);
  }
  return { issuer, audience, keysUrl, rolesClaim, roles, ...(tenantClaim !== "" && { tenantClaim }) };
}

/** @throws ConfigError */
function parseRoles(value: string): ReadonlyMap<string, Role> {
  const roles = new Map<string, Role>();
  for (const pair of plainList(value)) {
    // The provider's name may itself contain an equals sign.
    const [name = "", role = ""] = pair.split(/=(?=[^=]*$)/).map(plainText);
    if (name === "" || !isRole(role)) {
      throw new ConfigError("JWT_ROLES", `JWT_ROLES contains ${quoted(pair)}; expected ${ROLES_EXPECTED}.`);
    }
    if (roles.has(name))
      throw new ConfigError("JWT_ROLES", `JWT_ROLES lists ${quoted(name)} twice; expected each name once.`);
    roles.set(name, role);
  }
  return roles;
}
