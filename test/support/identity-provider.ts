import { createServer, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import type { Test } from "tap";
import type { Issued } from "../../src/lib/tls/issue-certificates.js";
import { ROLES } from "../../src/server/api/auth/roles.js";
import { once } from "../cluster/harness/wait.js";

const ISSUER = "https://login.example";

/** A value of JWT_ROLES for a provider whose tokens have Folio's own names for the roles. */
export const OWN_ROLE_NAMES = ROLES.map((role) => `${role}=${role}`).join();

/** Entra ID lists up to 200 groups in a token. With its other claims, that makes about 12 000 characters. */
export const MANY_GROUPS = {
  groups: Array.from({ length: 200 }, (_, id) => `00000000-0000-4000-8000-${String(id).padStart(12, "0")}`),
  aio: "a".repeat(1200),
};

/** A mock of an identity provider. `env` makes a node trust it, and `sign` issues a token with these further claims. */
export async function mockProvider(t: Test, alg = "ES256", tls?: Issued) {
  const { privateKey, publicKey } = await generateKeyPair(alg);
  const keys = JSON.stringify({ keys: [await exportJWK(publicKey)] });
  const state = { isDown: false };
  const server: Server = tls === undefined ? createServer() : createSecureServer(tls);
  server.on("request", (_request, response) =>
    response.writeHead(state.isDown ? 503 : 200, { connection: "close" }).end(keys),
  );
  t.teardown(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const env = {
    JWT_ISSUER: ISSUER,
    JWT_AUDIENCE: "folio",
    JWT_ROLES: OWN_ROLE_NAMES,
    JWT_KEYS_URL: `${tls === undefined ? "http" : "https"}://127.0.0.1:${(server.address() as AddressInfo).port}/keys`,
  };
  const sign = (claims: object, expires = "1h") =>
    new SignJWT({ iss: ISSUER, aud: "folio", sub: "shop", ...claims })
      .setProtectedHeader({ alg })
      .setExpirationTime(expires)
      .sign(privateKey);
  return { env, sign, state };
}
