import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { ADMIN_KEY, DEFAULT_CREATION, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { ROOT } from "../runner/files.js";
import { postgres } from "../support/postgres.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { outputOf, succeeds } from "./language.js";

// Runs Debian's Tryton on PostgreSQL with the module in docs/examples/tryton. This takes minutes, so only
// `.ci/run --all` does it.

/** Only Debian's Python sees the packages that apt installs. */
const PYTHON = "/usr/bin/python3";
const PACKAGES =
  "tryton-server tryton-modules-account-invoice tryton-proteus python3-psycopg2 python3-grpcio python3-protobuf python3-pip python3-wheel python3-venv";
const TESTS = join(ROOT, "test/clients/tryton");
const TESTS_MS = 900_000;
/** PostgreSQL would spend most of a scenario's time compiling Tryton's queries for access rights. */
const PGOPTIONS = "-c jit=off";
/**
 * Tryton creates its tables in long transactions, and reads their constraints after each change. PostgreSQL has no
 * statistics for those yet, and chooses nested loops that take 60 times as long.
 */
const ACTIVATION_OPTIONS = `${PGOPTIONS} -c enable_nestloop=off`;

/** Installs the client and the module as the manual says, but offline. Returns the environment's Python. */
async function install(folder: string): Promise<string> {
  const program = join(folder, "venv/bin/python");
  // The environment sees Debian's pip, so it needn't install its own.
  const options = ["--system-site-packages", "--without-pip"];
  await outputOf({ program: PYTHON, parameters: ["-m", "venv", ...options, join(folder, "venv")] });
  for (const source of ["clients/python", "docs/examples/tryton"]) {
    // Build from a copy, because pip leaves build files next to the sources.
    await cp(join(ROOT, source), join(folder, source), { recursive: true });
    const offline = ["--no-index", "--no-deps", "--no-build-isolation"];
    await outputOf({ program, parameters: ["-m", "pip", "install", "--quiet", ...offline, join(folder, source)] });
  }
  return program;
}

t.test("Tryton takes its invoice numbers from Folio", async (t) => {
  if (!succeeds(`${PYTHON} -c 'import trytond, proteus, psycopg2, grpc'`)) {
    return void t.fail(`Tryton isn't installed (Debian: ${PACKAGES})`);
  }
  const folder = temporaryFolder(t);
  const [cluster, server, program] = await Promise.all([
    inProcessCluster(t, { nodes: 1, env: DEFAULT_CREATION }),
    postgres(t),
    install(folder),
  ]);
  const settings = `[database]\nuri = postgresql://\npath = ${folder}\n[folio]\naddresses = ${cluster.grpc(1)}\nclient_id = erp\n`;
  await writeFile(join(folder, "trytond.conf"), settings);
  const env = {
    ...Object.fromEntries(Object.entries(server).map(([name, value]) => [`PG${name.toUpperCase()}`, String(value)])),
    PGOPTIONS,
    TRYTOND_CONFIG: join(folder, "trytond.conf"),
    FOLIO_SERVER: cluster.rest(1),
    FOLIO_API_KEY: ADMIN_KEY,
    FOLIO_COMMAND: JSON.stringify([process.execPath, join(ROOT, "dist/bin/folio/main.js")]),
    TZ: "UTC",
  };
  const run = (name: string, more = {}) =>
    outputOf(
      { program, parameters: ["-B", join(TESTS, `${name}.py`)], env: { ...env, DB_NAME: name, ...more } },
      TESTS_MS,
    );
  await run("databases", { PGOPTIONS: ACTIVATION_OPTIONS });

  // Each program has its own databases and sequences, so they can run at the same time.
  t.jobs = 2;
  await Promise.all([
    t.test("its own invoice scenarios pass", async (t) => {
      t.match(await run("scenarios"), /^Ran 12 tests .*\n\nOK$/m);
    }),
    t.test("failed, repeated and interrupted postings leave the books right", async (t) => {
      t.match(await run("cases"), /^Ran \d\d tests .*\n\nOK$/m);
    }),
  ]);
});
