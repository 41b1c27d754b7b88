import t from "tap";
import type { Api } from "../../../../src/tools/api-calls/calls.js";
import { collect, items } from "../../../../src/tools/api-calls/pages.js";
import { connect } from "../../../../src/tools/cli/base/connection.js";
import { monthExport } from "../../../../src/tools/cli/import/list-options.js";
import { ApplicationLists } from "../../../../src/tools/lists/restoring/application-lists.js";
import type { Repair } from "../../../../src/tools/lists/restoring/repairs.js";
import { PART_ROWS, reviewSequence } from "../../../../src/tools/lists/restoring/review.js";
import { shareReads } from "../../../../src/tools/lists/restoring/shared-reads.js";
import { Spool } from "../../../../src/tools/lists/restoring/spool.js";
import { draw, importing, NOWHERE } from "../../../sequence/world.js";
import { invoices, restoredOffice } from "../../cli/harness/restored-office.js";

type Office = Awaited<ReturnType<typeof restoredOffice>>;

/** Each history changes the review of the list INV2026-0001 to INV2026-0003, in a way that a saved call could miss. */
const HISTORIES: Readonly<Record<string, (office: Office) => Promise<unknown>>> = {
  "a void": ({ folio }) => folio("void INV INV2026-0002 --reason spoilt"),
  "a release": ({ folio }) => folio("release INV INV2026-0004 --reason unused"),
  "a reservation": async ({ folio }) => {
    await folio("reserve INV --ttl 600 --document-date 2026-11-02");
    await folio("next INV --document-ref d6");
  },
  "a month that is closed for good": ({ callRest }) =>
    callRest("POST", "/periods/INV/close", { period: "2026-10", mode: "hard", reason: "audited" }),
  "an unfinished import": ({ callRest }) =>
    callRest("POST", "/import/INV", {
      numbers: [{ full_number: "INV2025-0001" }],
      last_numbers: ["INV2025-0500"],
      reason: "from the old system",
    }),
};

/** Reviews INV with every shortcut and with none, and lists the calls of the short way. */
async function reviewBothWays({ app, file }: Office) {
  const connection = connect({ server: app.listeningOrigin, apiKey: "admin-key", output: "json" });
  const calls: string[] = [];
  const counting = {
    call: (name: "listRecords", request: never) => {
      calls.push(name);
      return connection.call(name, request);
    },
  } as unknown as Api;
  // No trail fits into a page of one record.
  const paging = {
    call: (name: "listRecords", request: object) =>
      connection.call(name, (name === "listRecords" ? { ...request, limit: 1 } : request) as never),
  } as unknown as Api;
  const lists = new ApplicationLists({});
  await lists.add(file(ROWS.slice(0, 3)), "list");
  const review = async (client: Api) => {
    const exportMonth = monthExport(connection, "INV");
    const options = { lists, spool: new Spool<Repair>(), partRows: PART_ROWS, isExcepted: false, isPaused: false };
    const found = await reviewSequence(client, "INV", { ...options, exportMonth });
    const { repairs, differences, warnings } = found;
    return { counts: repairs.counts, kinds: differences.kinds, problems: differences.problems, warnings };
  };
  const known = (await collect(items(connection, "listSequences", {}))).entries;
  const reader = await shareReads(counting, known);
  calls.length = 0;
  return { short: await review(reader), long: await review(paging), calls };
}

const ROWS = invoices(1, 4, { date: "2026-10-02" });

t.test("a sequence with only draws is reviewed with two calls", async (t) => {
  const office = await restoredOffice(t);
  office.draw(ROWS);
  const { short, long, calls } = await reviewBothWays(office);
  t.same(calls, ["listRecords", "listUnfinishedImports"]);
  t.match(short.kinds, [{ kind: "absent", count: 1 }]);
  t.strictSame(short, long);
});

for (const [name, make] of Object.entries(HISTORIES)) {
  t.test(`saving calls doesn't change the review of a sequence with ${name}`, async (t) => {
    const office = await restoredOffice(t);
    office.draw(ROWS);
    const before = await reviewBothWays(office);
    await make(office);
    const { short, long, calls } = await reviewBothWays(office);
    t.strictNotSame(long, before.long, "the history matters");
    t.strictSame(short, long);
    // Both ways could skip the same call.
    t.ok(calls.length > 2, calls.join());
  });
}

t.test("an old unfinished import that left no record is reported, however many series the cluster has", async (t) => {
  const office = await restoredOffice(t);
  const { world } = office;
  office.draw(ROWS);
  // An import can't go on directly after a number that Folio has drawn.
  world.reset("INV", 10);
  // Below level 12, a list end has no index, and an import that adds no numbers has no record.
  const { level } = world;
  world.level = 11;
  const row = { documentRef: "d1", documentDate: "2026-10-02" };
  const ends = [{ counter: 500, scope: NOWHERE, documentDate: row.documentDate }];
  t.match(world.apply(importing("INV", 1, { ...row, ends })), { kind: "takenOver", repeated: true });
  world.level = level;
  t.match((await office.callRest("GET", "/imports")).body["imports"], [{ last_counter: 500 }]);
  // The cluster's list of unfinished imports only searches the last 2000 series.
  world.configured("TILL", { scope: "site", template: "{PREFIX}-{SITE}-{SEQ:4}" });
  world.entry(Array.from({ length: 2000 }, (_, site) => draw("TILL", { scope: { ...NOWHERE, site: `S${site}` } })));
  t.same((await office.callRest("GET", "/imports")).body["imports"], []);
  const { stdout } = await office.finish(ROWS, "--dry-run", "--except", "TILL");
  t.match(stdout, /an import up to INV2026-0500 is unfinished/);
});
