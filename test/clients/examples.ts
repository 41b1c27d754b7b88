import t, { type Test } from "tap";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { ADMIN_KEY, DEFAULT_CREATION, realCluster } from "../cluster/harness/real-cluster.js";
import { fetch } from "../cluster/harness/wait.js";
import { openClient } from "../support/client.js";
import { buildExamples, type Example, type RunningExample } from "./example-programs.js";
import { adminOf, makeLeader, unreadyNode } from "./faults.js";
import { CLIENT_KEY } from "./run.js";

// Runs the programs that docs/any-language.md links to. Node 1 always fails, because they try it before the others.

/** Last year, so that a program that sends no date gets the wrong number. */
const YEAR = new Date().getUTCFullYear() - 1;
const DATE = `${YEAR}-12-31`;

t.test("the Java, C#, PHP and gRPC examples give each document one number", async (t) => {
  const cluster = await realCluster(t, { env: { ...DEFAULT_CREATION, API_KEYS: CLIENT_KEY } });
  const unready = await unreadyNode(t);
  const nodes = {
    bases: [unready.url, ...cluster.ids.map((id) => cluster.rest(id))],
    grpcAddresses: cluster.ids.map((id) => cluster.grpc(id)),
  };
  const examples = await buildExamples(t, nodes, process.env["FOLIO_TEST_ALL"] === "1");
  if (examples.length === 0) return;
  for (const { prefix } of examples) {
    // The quote and the backslash need a real JSON parser.
    const format_template = '{PREFIX}"\\{YYYY}-{SEQ:1}';
    const perSite = prefix === "GRPC" ? {} : { scope: "site", format_template: `{SITE}${format_template}` };
    await post(cluster, `/sequences/${prefix}`, { format_template, reset_rule: "yearly", ...perSite });
  }

  await t.test("without a fault", async (t) => {
    const programs = await startAll(t, cluster, examples);
    const restPrograms = programs.filter(({ prefix }) => prefix !== "GRPC");
    t.equal(unready.refusals, restPrograms.length, "after a 503, the next call starts at the node that answered");
    for (const { prefix, main } of programs) {
      t.match(await main(" ", DATE), "a retry needs the document's id", prefix);
      t.match(await main("x".repeat(1000), DATE), "document_ref must be", prefix);
      t.match(await main("a", DATE, "--discard"), "expected: INVOICE_UUID", prefix);
      t.notMatch(await main("a", `${YEAR}-02-30`), fullNumber(prefix, 2), prefix);
    }
  });

  await t.test("with a frozen leader", async (t) => {
    const programs = await startAll(t, cluster, examples);
    await whileFrozen(cluster, programs, async (program) => {
      await issue(t, program, 2, 2);
      // One of these calls meets the frozen node in gRPC's rotation.
      for (const _ of cluster.ids) {
        await issue(t, program, 2, 2);
      }
      await issue(t, program, 3, 10);
      t.notMatch(program.stderr(), "retrying GetNext", "hedging alone gets a gRPC draw past the frozen node");
    });
  });

  await t.test("with a leader that is killed during calls", async (t) => {
    const programs = await startAll(t, cluster, examples);
    const halfway = programs.map((program) => issue(t, program, 11, 15));
    const killed = Promise.race(halfway).then(() => cluster.kill(1));
    await Promise.all(
      programs.map(async (program, index) => {
        await halfway[index];
        await Promise.all([issue(t, program, 16, 25), killed]);
        await issue(t, program, 26, 30);
      }),
    );
    await cluster.restart(1);
    for (const { prefix } of programs) t.equal(await countDrawn(cluster, prefix), 30, `${prefix} drew nothing else`);
  });

  await t.test("with a node that thaws after the number was voided", (t) => thawsLate(t, cluster, examples));

  await t.test("after a crash before its write, a program gets the same number and date in the new year", async (t) => {
    for (const example of examples) {
      // The subtest's end kills the process.
      await t.test("the first process draws", (t) => issue(t, example.start(t), 33, 33));
      const { main, prefix } = example.start(t);
      const first = `${fullNumber(prefix, 33)} ${DATE}`;
      t.equal(await main(documentId(33), `${YEAR + 1}-01-01`), first);
      t.equal(await main(documentId(33)), first, "also without a date");
      t.match(await main(documentId(34)), /\\(\d{4})-1 \1-\d\d-\d\d$/, "Folio dates a new invoice in the current year");
    }
  });
});

async function thawsLate(t: Test, cluster: LocalCluster, examples: readonly Example[]): Promise<void> {
  const programs = await startAll(t, cluster, examples);
  const awake = openClient(t, { addresses: [cluster.grpc(2), cluster.grpc(3)], apiKey: ADMIN_KEY });
  const lateAttempts = await whileFrozen(cluster, programs, async ({ prefix, main }) => {
    // The program's own attempt is dropped if the node notices in time that it has disconnected. This copy stays
    // connected, as it might behind a proxy, so it always runs.
    const site = prefix === "GRPC" ? {} : { site: "Berlin" };
    const response = fetch(`${cluster.rest(1)}/api/v1/next`, {
      method: "POST",
      headers: { "content-type": "application/json", "x-api-key": ADMIN_KEY },
      body: JSON.stringify({ prefix, ...site, document_ref: "cancelled", document_date: DATE }),
    });
    t.equal(await main("cancelled", DATE), `${fullNumber(prefix, 31)} ${DATE}`);
    await awake.void({ prefix, fullNumber: fullNumber(prefix, 31) }, { reason: "the order was cancelled" });
    return { prefix, response };
  });
  for (const { prefix, response } of lateAttempts) {
    const full_number = fullNumber(prefix, 32);
    t.has(await (await response).json(), { full_number }, "the late attempt draws again");
    t.match(await awake.find(prefix, "cancelled"), { fullNumbers: [full_number] });
  }
}

/** Starts the programs, and has each connect by numbering the first invoice, or repeating that. */
async function startAll(t: Test, cluster: LocalCluster, examples: readonly Example[]) {
  const programs = examples.map((example) => example.start(t));
  await Promise.all(programs.map((program) => issue(t, program, 1, 1)));
  await makeLeader(cluster, 1);
  return programs;
}

async function whileFrozen<Result>(
  cluster: LocalCluster,
  programs: readonly RunningExample[],
  work: (program: RunningExample) => Promise<Result>,
): Promise<readonly Result[]> {
  await cluster.kill(1, "SIGSTOP");
  try {
    return await Promise.all(programs.map(work));
  } finally {
    await cluster.kill(1, "SIGCONT");
  }
}

/** Checks that the nth invoice gets the nth number. */
async function issue(t: Test, { prefix, main }: RunningExample, first: number, last: number): Promise<void> {
  for (let counter = first; counter <= last; counter++) {
    t.equal(await main(documentId(counter), DATE), `${fullNumber(prefix, counter)} ${DATE}`);
  }
}

function documentId(counter: number): string {
  return `é"\\${counter}`;
}

function fullNumber(prefix: string, counter: number): string {
  return `${prefix === "GRPC" ? "" : "Berlin"}${prefix}"\\${YEAR}-${counter}`;
}

function post(cluster: LocalCluster, path: string, body: Readonly<Record<string, unknown>>): Promise<unknown> {
  return adminOf(cluster).call({ method: "POST", path, body, repeatability: "read" });
}

/** The programs confirm nothing, so this list has all their numbers. */
async function countDrawn(cluster: LocalCluster, prefix: string): Promise<number> {
  const query = { drawn_before: `${YEAR + 3}-01-01T00:00:00Z` };
  const page = await adminOf(cluster).call({
    method: "GET",
    path: `/unconfirmed/${prefix}`,
    query,
    repeatability: "read",
  });
  return Object(page).numbers.length;
}
