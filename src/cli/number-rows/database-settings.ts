// Reads the database's address as psql does. pg's own reading differs: it verifies certificates for `sslmode=require`,
// never tries TLS by default, and ignores PGSSLROOTCERT.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ConnectionOptions } from "node:tls";
import type { ClientConfig } from "pg";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { errorText } from "../../lib/thrown.js";

/** The parameters of DATABASE_URL, and the variable that each falls back to. */
const VARIABLES = {
  host: "PGHOST",
  port: "PGPORT",
  dbname: "PGDATABASE",
  user: "PGUSER",
  password: "PGPASSWORD",
  sslmode: "PGSSLMODE",
  sslrootcert: "PGSSLROOTCERT",
  sslcert: "PGSSLCERT",
  sslkey: "PGSSLKEY",
  options: "PGOPTIONS",
  application_name: "PGAPPNAME",
} as const;
type Parameters = Readonly<Record<string, string | undefined>>;

/** Whether each mode's attempts to connect use TLS, in their order. */
const SSL_MODES: Readonly<Record<string, readonly boolean[]>> = {
  disable: [false],
  allow: [false, true],
  prefer: [true, false],
  require: [true],
  "verify-ca": [true],
  "verify-full": [true],
};

/** A fault of the settings or the table, which waiting doesn't cure. */
export const setupFailure = (message: string) => new CommandFailure(exitCode.usage, message);

/**
 * @returns the ways to connect, with and without TLS, in the order in which to try them
 * @throws CommandFailure, which never quotes the URL, because any part of a malformed one may be the password
 */
export function readDatabaseSettings(env: NodeJS.ProcessEnv): readonly ClientConfig[] {
  const inUrl = env["DATABASE_URL"] ? parseUrl(env["DATABASE_URL"]) : {};
  const given: Parameters = Object.fromEntries(
    Object.entries(VARIABLES).map(([name, variable]) => [name, inUrl[name] || env[variable] || undefined]),
  );
  const { host = "localhost", port = "5432", password, application_name = "folio number-rows" } = given;
  if (host.includes(",")) throw setupFailure("the database's host must be a single name, address or folder");
  if (!/^[1-9]\d{0,4}$/.test(port) || Number(port) > 65_535) {
    throw setupFailure("the database's port must be a number from 1 to 65535");
  }
  const askForPassword = () =>
    Promise.reject(setupFailure("the database asks for a password: put it in DATABASE_URL or PGPASSWORD"));
  const config = {
    host,
    port: Number(port),
    user: given["user"],
    database: given["dbname"],
    password: password ?? askForPassword,
    options: given["options"],
    application_name,
  };
  // Like psql, never use TLS on a Unix socket.
  const attempts = host.startsWith("/") ? [false as const] : tlsAttempts(given, env["HOME"]);
  return attempts.map((ssl) => ({ ...config, ssl }));
}

function parseUrl(text: string): Parameters {
  const invalid = setupFailure(
    "DATABASE_URL must look like postgres://user:password@host:5432/database, with one host. " +
      "In a password, write / as %2F, ? as %3F, # as %23, & as %26 and % as %25",
  );
  // URL rejects a user without a host, as in postgres://folio@/shop?host=/run/postgresql.
  const match =
    /^postgres(?:ql)?:\/\/(?:([^:/?#]*)(?::([^/?#]*))?@)?(\[.*?\]|[^@:/?#]*)(?::(\d*))?(?:\/([^@?#]*))?(?:\?([^@#]*))?$/.exec(
      text.trim(),
    );
  if (match === null) throw invalid;
  const [, user, password, host = "", port, dbname, query = ""] = match;
  const pairs = query.split("&").flatMap((pair) => (pair === "" ? [] : [pair.split(/=(.*)/s, 2)]));
  const unknown = pairs.find(([name = ""]) => !Object.hasOwn(VARIABLES, name));
  if (unknown !== undefined) {
    // What follows an unencoded & in a password isn't a parameter.
    if (query.includes("password=")) throw invalid;
    const known = Object.keys(VARIABLES).join(", ");
    throw setupFailure(`DATABASE_URL has the unknown parameter ${unknown[0]}; remove it. The valid ones are ${known}`);
  }
  const parts = Object.entries({ user, password, host: host.replace(/^\[(.*)\]$/, "$1"), port, dbname });
  try {
    return Object.fromEntries([...parts, ...pairs].map(([name, value = ""]) => [name, decodeURIComponent(value)]));
  } catch {
    throw invalid;
  }
}

function tlsAttempts(given: Parameters, home = ""): readonly (ConnectionOptions | false)[] {
  const usual = join(home, ".postgresql/root.crt");
  const { sslrootcert = existsSync(usual) ? usual : undefined } = given;
  const { sslmode = sslrootcert === "system" ? "verify-full" : "prefer" } = given;
  const attempts = Object.hasOwn(SSL_MODES, sslmode) ? SSL_MODES[sslmode] : undefined;
  if (attempts === undefined) throw setupFailure(`sslmode must be one of ${Object.keys(SSL_MODES).join(", ")}`);
  if (sslmode === "disable") return [false];
  const ca = readPem("sslrootcert", sslrootcert === "system" ? undefined : sslrootcert);
  // A public authority signs certificates for anyone, so trusting one is only safe if the name is checked too.
  if (ca === undefined && sslmode !== "verify-full" && (sslmode === "verify-ca" || sslrootcert === "system")) {
    throw setupFailure(
      `sslmode=${sslmode} needs your authority's file in sslrootcert. For a public one, use verify-full`,
    );
  }
  const tls: ConnectionOptions = {
    ca,
    cert: readPem("sslcert", given["sslcert"]),
    key: readPem("sslkey", given["sslkey"]),
    rejectUnauthorized: ca !== undefined || sslmode === "verify-full",
    ...(sslmode !== "verify-full" && { checkServerIdentity: () => undefined }),
  };
  return attempts.map((usesTls) => usesTls && tls);
}

function readPem(name: string, path: string | undefined): string | undefined {
  try {
    return path === undefined ? undefined : readFileSync(path, "utf8");
  } catch (error) {
    throw setupFailure(`${name}: ${errorText(error)}`);
  }
}
