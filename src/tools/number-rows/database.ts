import pg from "pg";
import { propertiesOf } from "../../lib/properties.js";
import { errorText } from "../../lib/thrown.js";
import { CommandFailure } from "../api-calls/errors.js";
import { exitCode } from "../api-calls/exit-code.js";
import { connectWithBinding } from "./channel-binding.js";
import { type Attempt, type DatabaseSettings, setupFailure } from "./database-settings.js";

/** Runs a statement, or several without values. @returns the rows of the last one */
export type Query = <Row>(sql: string, values?: readonly unknown[]) => Promise<Row[]>;

const STATEMENT_MS = 10_000;
/** For reading a whole table, which may not have its indexes yet. */
export const WHOLE_TABLE_STATEMENT_MS = 600_000;
/** The server ends a slow statement itself, so a connection that is silent for this much longer is dead. */
const SILENCE_MARGIN_MS = 5000;
const READ_ONLY = "SELECT current_setting('transaction_read_only') <> 'off' AS \"isReadOnly\"";

/** The SQLSTATEs of a lost connection, a read-only server, a conflict, a lack of resources, a lock and a timeout. */
const PASSING_STATES = /^(08|25|40|53|55P03|57|58|XX)/;
/** The SQLSTATEs of a wrong user, password or database. */
const WRONG_LOGIN = /^(28|3D|42501)/;
/** PgBouncer has one SQLSTATE for these and for its outages. */
const WRONG_AT_PGBOUNCER = /authentication failed|no such (database|user)|unsupported startup parameter/;
const WRONG_CERTIFICATE = /^(UNABLE_TO_|CERT_|DEPTH_ZERO_|SELF_SIGNED_|ERR_TLS_CERT_|ERR_OSSL_)/;
/** pg gives this error no code. */
const NO_TLS = "The server does not support SSL connections";

export const outage = (message: string) => new CommandFailure(exitCode.notExecuted, message);

interface Connection {
  readonly query: Query;
  close(): void;
}

/** One connection to PostgreSQL, which is replaced after any error. */
export class Database {
  readonly #readSettings: () => DatabaseSettings;
  readonly #idleMs: number;
  readonly #statementMs: number;
  #connection: Connection | undefined;

  /**
   * @param readSettings is called for each connection, so that renewed certificates are used
   * @param idleMs how long a transaction may wait for Folio. The server then ends it, so a frozen copy loses the lock
   */
  constructor(readSettings: () => DatabaseSettings, idleMs: number, statementMs = STATEMENT_MS) {
    this.#readSettings = readSettings;
    this.#idleMs = idleMs;
    this.#statementMs = statementMs;
  }

  /**
   * Every setting is local to the transaction, so this works behind PgBouncer in transaction mode.
   * @param access only READ ONLY accepts a standby, and only if the settings have no other host
   * @throws CommandFailure for an error of the database: an `outage`, or a `setupFailure`
   */
  async transaction<Result>(body: (query: Query) => Promise<Result>, access: "READ ONLY" | "" = ""): Promise<Result> {
    this.#connection ??= await connectToWritable(this.#readSettings(), this.#statementMs + SILENCE_MARGIN_MS);
    const { query } = this.#connection;
    try {
      // With row_security off, a policy causes an error instead of hiding rows.
      const [server] = await query<{ isReadOnly: boolean }>(`BEGIN ISOLATION LEVEL READ COMMITTED ${access};
        SET LOCAL row_security = off; SET LOCAL jit = off; SET LOCAL lock_timeout = '1s';
        SET LOCAL statement_timeout = ${this.#statementMs}; SET LOCAL idle_in_transaction_session_timeout = ${this.#idleMs};
        ${READ_ONLY}`);
      if (access === "" && server?.isReadOnly !== false) throw outage("the database is read-only");
      const result = await body(query);
      await query("COMMIT");
      return result;
    } catch (error) {
      this.close();
      if (!(error instanceof pg.DatabaseError)) throw error;
      const failure = PASSING_STATES.test(error.code ?? "") ? outage : setupFailure;
      throw failure(`the database reports: ${error.message}`);
    }
  }

  /** Also rolls an open transaction back. */
  close(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }
}

/** Takes the first host that isn't read-only. A single host is only checked by each transaction. */
async function connectToWritable(hosts: DatabaseSettings, silenceMs: number): Promise<Connection> {
  const failures: CommandFailure[] = [];
  for (const attempts of hosts) {
    let connection: Connection | undefined;
    const address = `${attempts[0]?.host}:${attempts[0]?.port}`;
    try {
      connection = wrap(await connect(attempts, silenceMs));
      if (hosts.length === 1) return connection;
      const [server] = await connection.query<{ isReadOnly: boolean }>(READ_ONLY);
      if (server?.isReadOnly === false) return connection;
      failures.push(outage(`the database at ${address} is read-only`));
    } catch (error) {
      failures.push(error instanceof CommandFailure ? error : outage(`${address} reports: ${errorText(error)}`));
    }
    connection?.close();
  }
  const isOutage = failures.every((failure) => failure.exitCode === exitCode.notExecuted);
  throw (isOutage ? outage : setupFailure)([...new Set(failures.map(({ message }) => message))].join("; "));
}

async function connect(
  [config, ...others]: readonly Attempt[],
  silenceMs: number,
  refusal?: unknown,
): Promise<pg.Client> {
  const client = new pg.Client({ ...config, query_timeout: silenceMs }).on("error", () => undefined);
  try {
    return await (config?.requiresChannelBinding ? connectWithBinding(client) : client.connect());
  } catch (error) {
    close(client);
    if (error instanceof CommandFailure) throw error;
    const code = String(propertiesOf(error)["code"]);
    const lacksTls = errorText(error) === NO_TLS;
    // 28000: pg_hba.conf may only allow the other kind of connection.
    if ((lacksTls || code === "28000") && others.length > 0)
      return connect(others, silenceMs, lacksTls ? undefined : error);
    const failure = lacksTls || isWrongSetting(code, errorText(error)) ? setupFailure : outage;
    // If a name has several addresses, Node's error has only a code.
    const reasons = new Set([...(refusal === undefined ? [] : [errorText(refusal)]), errorText(error) || code]);
    throw failure(`can't connect to the database at ${client.host}:${client.port}: ${[...reasons].join("; ")}`);
  }
}

function isWrongSetting(code: string, message: string): boolean {
  return (
    WRONG_LOGIN.test(code) || WRONG_CERTIFICATE.test(code) || (code === "08P01" && WRONG_AT_PGBOUNCER.test(message))
  );
}

function wrap(client: pg.Client): Connection {
  // An error between two statements says why the connection ended. The next statement's own error wouldn't.
  let ended: unknown;
  client.on("error", (error) => {
    ended ??= error;
  });
  const query: Query = async (sql, values = []) => {
    try {
      return [await client.query(sql, [...values])].flat().at(-1)?.rows ?? [];
    } catch (error) {
      if (error instanceof pg.DatabaseError) throw error;
      throw outage(`the connection to the database was lost: ${errorText(ended ?? error)}`);
    }
  };
  return { query, close: () => close(client) };
}

/** Doesn't wait for the server, which may never answer. */
function close(client: pg.Client): void {
  void client.end();
  client.connection.stream.destroy();
}
