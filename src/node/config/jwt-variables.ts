import { type Static, Type } from "typebox";
import type { TokenSettings } from "../../api/auth/jwt.js";
import { ConfigError } from "./parsers.js";
import { described } from "./variable-schemas.js";

const text = (what: string) => described(Type.String({ default: "", pattern: "^[\\x21-\\x7e]{0,500}$" }), what);

/** The variables for an identity provider whose tokens clients may send. */
export const tokenVariables = {
  JWT_ISSUER: text("what the tokens' `iss` says"),
  JWT_AUDIENCE: text("what the tokens' `aud` holds"),
  JWT_KEYS_URL: described(
    Type.String({ default: "", pattern: "^(https?://[\\x21-\\x7e]+)?$" }),
    "a URL of a JSON Web Key Set",
  ),
  JWT_ROLES_CLAIM: described(
    Type.String({ default: "roles", pattern: "^[\\x21-\\x7e]{1,100}$" }),
    "the name of a claim",
  ),
  TOKEN_SECRET: described(
    Type.String({ default: "", pattern: "^(.{32,1000})?$" }),
    "a secret of at least 32 characters",
  ),
};

const together = Type.Object(tokenVariables);

/** undefined: no identity provider is configured. */
export function tokenConfig(variables: Static<typeof together>): TokenSettings | undefined {
  const { JWT_ISSUER: issuer, JWT_AUDIENCE: audience, JWT_KEYS_URL: keysUrl, JWT_ROLES_CLAIM: rolesClaim } = variables;
  const needed = { JWT_ISSUER: issuer, JWT_AUDIENCE: audience, JWT_KEYS_URL: keysUrl };
  const absent = Object.entries(needed).flatMap(([name, value]) => (value === "" ? [name] : []));
  const [first] = absent;
  if (first === undefined) return { issuer, audience, keysUrl, rolesClaim };
  if (absent.length === Object.keys(needed).length) return undefined;
  throw new ConfigError(first, `${first} is empty; expected all of ${Object.keys(needed).join(", ")}, or none.`);
}
