import { constants } from "node:fs";
import { open, readdir, stat, writeFile } from "node:fs/promises";
import { arch, cpus, release, totalmem } from "node:os";
import { basename, dirname, join } from "node:path";
import { Command } from "@commander-js/extra-typings";
import { strToU8, zipSync } from "fflate";
import { errorText } from "../../../lib/thrown.js";
import { fileStamp } from "../../../lib/time.js";
import { ConfigError, plainList, plainText, secretsOf, withoutPrivateSeries } from "../../../server/public/basics.js";
import {
  addVariables,
  KEY_VARIABLES,
  readKeyList,
  readSettingsFile,
  secretVariables,
  variableNames,
  withSecretFiles,
} from "../../../server/public/settings.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { diagnose, formatFinding } from "../../doctor/diagnose.js";
import type { NodeReport } from "../../doctor/node-report.js";
import { addServerOptions } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { LOCAL_WRITE } from "../effects.js";
import { FILE_EXISTS, LOCAL_CODES } from "../exit-codes.js";
import { writeRecord } from "../output/output.js";
import { addMonitoringKeyOption, probeNodes } from "./probe-nodes.js";

export function debugCommand(version: string) {
  return new Command("debug")
    .description("collect information for a bug report")
    .addCommand(bundleCommand(version))
    .hook("preSubcommand", rejectUnknownCommand);
}

const BUNDLE_CSV = ["file", "bytes", "nodes"];

function bundleCommand(version: string) {
  const command = defineCommand("bundle", {
    effect: LOCAL_WRITE,
    exitCodes: { ...LOCAL_CODES, 0: "success, even if no node responded", 4: FILE_EXISTS },
  })
    .description(
      "collect node status, metrics, versions, settings and recent logs into a ZIP file. " +
        "It excludes keys and user names, but includes sequence, site and host names",
    )
    .argument("[file]", "default: folio-debug-TIME.zip")
    .option("--data-dir <folder>", "include the data folder's file names and sizes, and the last 2 MiB of each log")
    .option("--env <file>", "the node's settings file, as passed to `folio node --env`; default: the environment");
  return addServerOptions(addMonitoringKeyOption(command), [
    "folio debug bundle",
    "FOLIO_API_KEY=KEY folio debug bundle fault.zip --data-dir ./data/cluster",
  ]).action(async (file, { dataDir, env, ...options }) => {
    if (env !== undefined) readVariables(env);
    const now = new Date();
    const reports = await probeNodes(options);
    const secrets = [options.apiKey, options.token, options.monitoringKey].filter((key) => key !== undefined);
    const bytes = await debugBundle({ version, reports, env: process.env, secrets, dataDir, now });
    const path = file ?? `folio-debug-${fileStamp(now)}.zip`;
    await writeFile(path, bytes, { flag: "wx", mode: 0o600 }).catch((error: NodeJS.ErrnoException) => {
      const code = error.code === "EEXIST" ? exitCode.conflict : exitCode.usage;
      throw new CommandFailure(
        code,
        error.code === "EEXIST" ? `${path} already exists: choose another name` : error.message,
      );
    });
    writeRecord(
      options.output,
      {
        file: path,
        bytes: bytes.length,
        nodes: reports.filter(({ failure }) => failure === "").length,
      },
      BUNDLE_CSV,
    );
  });
}

function readVariables(file: string): void {
  try {
    addVariables(process.env, readSettingsFile(file));
  } catch (error) {
    throw new CommandFailure(exitCode.usage, `--env ${file} cannot be read: ${errorText(error)}`);
  }
}

export interface BundleParts {
  readonly version: string;
  readonly reports: readonly NodeReport[];
  readonly env: NodeJS.ProcessEnv;
  /** Secrets to hide in addition to those in `env`. */
  readonly secrets: readonly string[];
  /** If undefined, the bundle has no file list and no logs. */
  readonly dataDir: string | undefined;
  readonly now: Date;
}

const LOG_BYTES_MAX = 2 * 1024 * 1024;
const FILES_MAX = 10_000;

/** Builds a ZIP archive for a bug report, without secrets or people's names. */
async function debugBundle(parts: BundleParts): Promise<Uint8Array> {
  const { version, reports, secrets, dataDir, now } = parts;
  const env = withKnownSecrets(parts.env);
  const keys = [...secretVariables, "FOLIO_API_KEY", "FOLIO_TOKEN", "FOLIO_MONITORING_KEY"].flatMap((name) =>
    keysIn(env[name] ?? ""),
  );
  const hide = redactor([...secrets, ...keys]);
  const files: Record<string, string> = {
    "findings.txt": diagnose(reports, now.getTime()).map(formatFinding).join("\n"),
    "versions.json": json({ folio: version, node: process.version, ...machine(), made: now.toISOString() }),
    "configuration.json": json(folioSettings(env)),
    ...Object.assign({}, ...reports.map(nodeFiles)),
    ...(dataDir === undefined ? {} : await folderFiles(dataDir)),
  };
  return zipSync(Object.fromEntries(Object.entries(files).map(([name, text]) => [name, strToU8(`${hide(text)}\n`)])));
}

/** Adds the secrets that are kept in files, if those are readable. */
function withKnownSecrets(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  try {
    const inFiles = KEY_VARIABLES.filter((name) => env[`${name}_FILE`]);
    const keys = inFiles.map((name) => [name, secretsOf(readKeyList(name, env).keys).join()]);
    return { ...withSecretFiles(env), ...Object.fromEntries(keys) };
  } catch (error) {
    if (error instanceof ConfigError) return env;
    throw error;
  }
}

function json(body: unknown): string {
  return JSON.stringify(body, undefined, 2);
}

function machine(): object {
  return {
    platform: process.platform,
    release: release(),
    arch: arch(),
    processors: cpus().length,
    memory: totalmem(),
  };
}

/** Only Folio's variables: the rest of the environment may be private. */
function folioSettings(env: NodeJS.ProcessEnv): Readonly<Record<string, string>> {
  const given = variableNames.flatMap((name) => {
    const value = env[name];
    if (value === undefined || value === "") return [];
    return [[name, secretVariables.includes(name) ? HIDDEN : value] as const];
  });
  return Object.fromEntries(given);
}

function nodeFiles({ address, cluster, health, metrics, failure }: NodeReport): Readonly<Record<string, string>> {
  const id = cluster?.node_id;
  const folder = `nodes/${id === undefined ? address.replace(/[^\w.-]/g, "-") : `node-${id}`}`;
  if (failure !== "") return { [`${folder}/failure.txt`]: `${address}: ${failure}` };
  return {
    [`${folder}/cluster.json`]: json(cluster),
    [`${folder}/health.json`]: json(health),
    [`${folder}/metrics.txt`]: withoutPrivateSeries(metrics),
  };
}

/** Collects the names and sizes of all files and the end of each log, but none of the data. */
async function folderFiles(dataDir: string): Promise<Readonly<Record<string, string>>> {
  const names = await readdir(dataDir, { recursive: true }).catch((error: Error) => {
    throw new CommandFailure(exitCode.usage, `--data-dir ${dataDir}: ${error.message}`);
  });
  // LevelDB's write-ahead logs, with names like 000123.log, hold data and must stay out of the bundle. So must a
  // renamed copy of one, so we take no logs from LevelDB's folders, which we recognise by their file CURRENT.
  const stores = new Set(names.filter((name) => basename(name) === "CURRENT").map(dirname));
  const sizes: string[] = [];
  const logs: Record<string, string> = {};
  for (const name of names.sort().slice(0, FILES_MAX)) {
    // LevelDB may delete a file at any time.
    const found = await stat(join(dataDir, name)).catch(() => undefined);
    if (found?.isFile() !== true) continue;
    sizes.push(`${found.size}\t${name}`);
    if (/^(?!\.|\d+\.log$).+\.log$/.test(basename(name)) && !stores.has(dirname(name))) {
      logs[`logs/${name.replaceAll("\\", "/")}`] = await readTail(join(dataDir, name), found.size);
    }
  }
  return { "files.txt": sizes.join("\n"), ...logs };
}

async function readTail(path: string, size: number): Promise<string> {
  const file = await open(path, constants.O_RDONLY);
  try {
    const begin = Math.max(0, size - LOG_BYTES_MAX);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(size - begin), 0, size - begin, begin);
    const text = buffer.toString("utf8", 0, bytesRead);
    // Drop the partial first line: a truncated secret would no longer match its pattern.
    return begin === 0 ? text : text.slice(text.indexOf("\n") + 1);
  } finally {
    await file.close();
  }
}

const HIDDEN = "[hidden]";

/** A shorter secret would match ordinary text by chance. */
const SECRET_LENGTH_MIN = 4;

/** Patterns of people's names, and of secrets that other programs may have written. Folio's own log has no secrets. */
const SHAPES: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?(-----END [A-Z ]*PRIVATE KEY-----|$)/g, HIDDEN],
  [/\bfolio_[\w-]{20,}/g, HIDDEN],
  [/\b(Bearer|Basic)\s+[\w.~+/=-]+/gi, `$1 ${HIDDEN}`],
  [/((?:api[_-]?keys?|password|secret|token)["']?\s*[:=]\s*["']?)[^\s"',;&}[]+/gi, `$1${HIDDEN}`],
  [/(:\/\/)[^/\s@"']+@/g, `$1${HIDDEN}@`],
  // A caller's name may be a token's subject, such as an email address. The reason for a rejection may repeat it.
  [/("principal":.*"detail": ?")(?:\\.|[^"\\])*/g, `$1${HIDDEN}`],
  [/("principal": ?")(?:\\.|[^"\\])*/g, `$1${HIDDEN}`],
  // At its start, a node logs the names of its keys.
  [/(, with the names ).*?(, in \w*API_KEYS)/g, `$1${HIDDEN}$2`],
  // A query string may name a person. Only a space or an unescaped quote ends it, because callers can send any other
  // byte.
  [/(?<=\/[^ \t\r\n"?]*\?)(?:\\.|[^ \t\r\n"\\])+/g, HIDDEN],
];

/** Returns a function that hides secrets in text. @param secrets known values, hidden wherever they occur */
export function redactor(secrets: readonly string[]): (text: string) => string {
  const known = [...new Set(secrets)].filter(({ length }) => length >= SECRET_LENGTH_MIN);
  // Replace longer secrets first, since one may contain another.
  known.sort((left, right) => right.length - left.length);
  return (text) => {
    const without = known.reduce((rest, secret) => rest.replaceAll(secret, HIDDEN), text);
    return SHAPES.reduce((rest, [shape, replacement]) => rest.replace(shape, replacement), without);
  };
}

/** The keys in API_KEYS or ADMIN_API_KEYS, with and without the names before them. */
function keysIn(variable: string): readonly string[] {
  return plainList(variable).flatMap((part) => [part, plainText(part.replace(/^[^:]*:\s+/, ""))]);
}
