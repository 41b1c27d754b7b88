import { execFileSync } from "node:child_process";
import { chownSync, existsSync, readdirSync } from "node:fs";
import { delimiter, join } from "node:path";
import { ServerProcess } from "./server-process.js";

/** Debian installs each version's server programs in a subfolder of this one, which isn't on the PATH. */
const DEBIAN = "/usr/lib/postgresql";

/** Where the server's programs are; undefined without PostgreSQL. FOLIO_TEST_POSTGRESQL can name the folder. */
export function postgresqlPrograms(): string | undefined {
  const versions = existsSync(DEBIAN) ? readdirSync(DEBIAN).sort((one, other) => Number(other) - Number(one)) : [];
  const path = (process.env["PATH"] ?? "").split(delimiter);
  const chosen = process.env["FOLIO_TEST_POSTGRESQL"];
  const folders = chosen ? [chosen] : [...versions.map((version) => join(DEBIAN, version, "bin")), ...path];
  return folders.find((folder) => existsSync(join(folder, "initdb")) && existsSync(join(folder, "postgres")));
}

/** The server refuses to run as root. */
function unprivileged(): { readonly uid?: number; readonly gid?: number } {
  if (process.getuid?.() !== 0) return {};
  const idOf = (kind: string) => Number(execFileSync("id", [kind, "postgres"], { encoding: "utf8" }));
  return { uid: idOf("-u"), gid: idOf("-g") };
}

/** Clients connect through a Unix socket in the server's folder, so no other machine can. */
export interface PostgresqlAddress {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly database: string;
}

export interface PostgresqlServer {
  readonly address: PostgresqlAddress;
  readonly process: ServerProcess;
  /** Stops immediately, even with clients connected. */
  stop(): Promise<void>;
}

/**
 * A PostgreSQL with an empty database, or a standby of another one.
 *
 * @param folder an empty folder for this server alone
 * @param settings in addition to its defaults
 */
export async function startPostgresql(
  folder: string,
  settings: Readonly<Record<string, string>>,
  primary?: PostgresqlAddress,
): Promise<PostgresqlServer> {
  const programs = postgresqlPrograms();
  if (programs === undefined) throw new Error("PostgreSQL is not installed (Debian: postgresql)");
  const user = unprivileged();
  if (user.uid !== undefined && user.gid !== undefined) chownSync(folder, user.uid, user.gid);
  const data = join(folder, "data");
  const options = { ...user, cwd: folder };
  const [program, ...creation] =
    primary === undefined
      ? ["initdb", "--auth", "trust", "--encoding", "UTF8", "--no-locale"]
      : [
          "pg_basebackup",
          "--host",
          primary.host,
          "--port",
          String(primary.port),
          "--write-recovery-conf",
          "--checkpoint",
          "fast",
        ];
  const common = ["--pgdata", data, "--username", "folio", "--no-sync"];
  execFileSync(join(programs, program), [...creation, ...common], { ...options, stdio: "pipe" });

  const all = { listen_addresses: "", unix_socket_directories: folder, ...settings };
  const parameters = Object.entries(all).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
  const server = new ServerProcess(join(programs, "postgres"), ["-D", data, ...parameters], options);
  await server.waitForOutput(primary === undefined ? "ready to accept connections" : "started streaming WAL");
  const address = { host: folder, port: 5432, user: "folio", database: "postgres" };
  return { address, process: server, stop: () => server.stop("SIGINT") };
}
