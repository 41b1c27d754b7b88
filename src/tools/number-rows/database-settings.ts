// Reads the database's address as psql does. pg's own reading differs: it verifies certificates for `sslmode=require`,
// never tries TLS by default, and ignores PGSSLROOTCERT.

import { existsSync, readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import type { ConnectionOptions } from "node:tls";
import type { ClientConfig } from "pg";
import { errorText } from "../../lib/thrown.js";
import { CommandFailure } from "../api-calls/errors.js";
import { exitCode } from "../api-calls/exit-code.js";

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
  channel_binding: "PGCHANNELBINDING",
  connect_timeout: "PGCONNECT_TIMEOUT",
} as const;
const PARAMETERS = [...Object.keys(VARIABLES), "ssl", "target_session_attrs"];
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

const CHANNEL_BINDINGS = ["disable", "prefer", "require"];
/** The command writes, so it looks for the writable server with any of these. */
const SESSION_ATTRIBUTES = ["any", "read-write", "primary", "prefer-standby"];
const CONNECT_SECONDS = { usual: 10, min: 2, max: 60 };

export interface Attempt extends ClientConfig {
  readonly requiresChannelBinding: boolean;
}

/** For each host, the ways to connect, with and without TLS. Both are in the order in which to try them. */
export type DatabaseSettings = readonly (readonly Attempt[])[];

/** A fault of the settings or the table, which waiting doesn't cure. */
export const setupFailure = (message: string) => new CommandFailure(exitCode.usage, message);

/**
 * Also reads the files of the certificates.
 * @throws CommandFailure, which never quotes the URL, because any part of a malformed one may be the password
 */
export function readDatabaseSettings(env: NodeJS.ProcessEnv): DatabaseSettings {
  const inUrl = env["DATABASE_URL"] ? withSslMode(parseUrl(env["DATABASE_URL"]), env["PGSSLMODE"]) : {};
  const given: Parameters = Object.fromEntries(
    Object.entries(VARIABLES).map(([name, variable]) => [name, inUrl[name] || env[variable] || undefined]),
  );
  const { password, application_name = "folio number-rows", channel_binding = "disable" } = given;
  checkChoice("channel_binding", channel_binding, CHANNEL_BINDINGS);
  checkChoice("target_session_attrs", inUrl["target_session_attrs"] || "any", SESSION_ATTRIBUTES);
  const askForPassword = () =>
    Promise.reject(setupFailure("the database asks for a password: put it in DATABASE_URL or PGPASSWORD"));
  const config = {
    user: given["user"] ?? (env["USER"] || processUser()),
    database: given["dbname"],
    password: password ?? askForPassword,
    options: given["options"],
    application_name,
    connectionTimeoutMillis: 1000 * connectSeconds(given["connect_timeout"]),
    requiresChannelBinding: channel_binding === "require",
  };
  return addressesOf(given).map(({ host, port }) => {
    // Like psql, never use TLS on a Unix socket.
    const attempts = host.startsWith("/") ? [false as const] : tlsAttempts(given, env["HOME"]);
    const allowed = attempts.filter((ssl) => ssl !== false || !config.requiresChannelBinding);
    if (allowed.length === 0) {
      throw setupFailure(
        "channel_binding=require needs TLS, so it can't be used with sslmode=disable or a Unix socket",
      );
    }
    return allowed.map((ssl) => {
      return { ...config, host, port, ssl, enableChannelBinding: ssl !== false && channel_binding !== "disable" };
    });
  });
}

/** Containers and cron often don't set USER. */
function processUser(): string {
  try {
    return userInfo().username;
  } catch {
    throw setupFailure("this process's user has no name, so put the database's user in DATABASE_URL or PGUSER");
  }
}

function checkChoice(name: string, value: string, choices: readonly string[]): void {
  if (!choices.includes(value)) throw setupFailure(`${name} must be one of ${choices.join(", ")}`);
}

/** To psql, 0 means no limit. But a silent host must not hold up the others for good. */
function connectSeconds(text = "0"): number {
  if (!/^-?\d+$/.test(text)) throw setupFailure("connect_timeout must be a whole number of seconds");
  const { usual, min, max } = CONNECT_SECONDS;
  return Number(text) <= 0 ? usual : Math.min(Math.max(Number(text), min), max);
}

function addressesOf({ host = "", port = "" }: Parameters) {
  const [hosts, ports] = [host.split(","), port.split(",")];
  if (ports.length !== 1 && ports.length !== hosts.length) {
    throw setupFailure("the database needs one port for all its hosts, or one for each");
  }
  return hosts.map((name, position) => {
    const digits = ports[ports.length === 1 ? 0 : position] || "5432";
    if (!/^[1-9]\d{0,4}$/.test(digits) || Number(digits) > 65_535) {
      throw setupFailure("the database's port must be a number from 1 to 65535");
    }
    return { host: name || "localhost", port: Number(digits) };
  });
}

const invalidUrl = () =>
  setupFailure(
    "DATABASE_URL must look like postgres://user:password@host:5432/database. " +
      "In a password, write / as %2F, ? as %3F, # as %23, & as %26 and % as %25",
  );

function parseUrl(text: string): Parameters {
  // URL rejects several hosts, and a user without a host, as in postgres://folio@/shop?host=/run/postgresql.
  const match = /^postgres(?:ql)?:\/\/(?:([^:/?#]*)(?::([^/?#]*))?@)?([^@/?#]*)(?:\/([^@?#]*))?(?:\?([^#]*))?$/.exec(
    text.trim(),
  );
  if (match === null) throw invalidUrl();
  const [, user, password, addresses = "", dbname, query = ""] = match;
  const parts = Object.entries({ user, password, ...parseAddresses(addresses), dbname });
  const pairs = parseQuery(query);
  try {
    const decoded = [...parts, ...pairs].map(([name, value = ""]) => [name, decodeURIComponent(value)]);
    return Object.fromEntries(decoded);
  } catch (error) {
    throw error instanceof URIError ? invalidUrl() : error;
  }
}

/** Turns `one:5432,[::1]:5433` into the lists that the parameters host and port take. */
function parseAddresses(text: string) {
  const addresses = text.split(",").map((address) => {
    const match = /^(?:\[(.*)\]|([^:]*))(?::(\d*))?$/.exec(address);
    if (match === null) throw invalidUrl();
    return { host: match[1] ?? match[2], port: match[3] };
  });
  return { host: addresses.map(({ host }) => host).join(), port: addresses.map(({ port }) => port).join() };
}

function parseQuery(query: string): string[][] {
  const pairs = query.split("&").flatMap((pair) => (pair === "" ? [] : [pair.split(/=(.*)/s, 2)]));
  const unknown = pairs.find(([name = ""]) => !PARAMETERS.includes(name));
  if (unknown === undefined) return pairs;
  // What follows an unencoded ? or & in a password isn't a parameter.
  if (query.includes("password=") || query.includes("@")) throw invalidUrl();
  throw setupFailure(
    `DATABASE_URL has the unknown parameter ${unknown[0]}. The valid ones are ${PARAMETERS.join(", ")}`,
  );
}

/** `ssl=true` means `sslmode=require`, but never weakens a mode that checks the certificate. */
function withSslMode({ ssl, ...others }: Parameters, modeInEnv: string | undefined): Parameters {
  if (ssl === undefined) return others;
  if (ssl !== "true") throw setupFailure("ssl must be true; use sslmode for anything else");
  return (others["sslmode"] || modeInEnv)?.startsWith("verify-") ? others : { ...others, sslmode: "require" };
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
