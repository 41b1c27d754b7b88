import t from "tap";
import type { AuditRecord } from "../../../src/sequence/audit-trail.js";
import {
  type EventPage,
  type EventSearch,
  listRecords,
  type RecordPage,
  type RecordSearch,
  readEvents,
} from "../../../src/sequence/public/queries.js";
import type { Draw } from "../../../src/sequence/state/draw-request.js";
import {
  batch,
  configure,
  confirm,
  DAY_MS,
  draw,
  fullNumbers,
  NOBODY,
  NOWHERE,
  NumberingWorld,
  release,
  reserve,
  reset,
  voided,
} from "../world.js";

// A message id such as "3-1" names a command: log entry 3, position 1. It also serves as a cursor. When the event feed
// splits a large batch, it adds a third part: "3-0-300" ends after the batch's first 300 numbers.

type Asked = Partial<RecordSearch>;

function page(world: NumberingWorld, asked: Asked): Promise<RecordPage> {
  return world.found(listRecords, { after: "", limit: 100, filter: {}, ...asked });
}

/** All pages, one after the other. */
async function all(world: NumberingWorld, asked: Asked): Promise<{ records: AuditRecord[]; pages: number }> {
  const records: AuditRecord[] = [];
  let pages = 0;
  for (let after: string | undefined = asked.after ?? ""; after !== undefined; pages++) {
    const { records: more, next }: RecordPage = await page(world, { ...asked, after });
    records.push(...more);
    after = next;
  }
  return { records, pages };
}

function events(world: NumberingWorld, asked: Partial<EventSearch> = {}): Promise<EventPage> {
  return world.found(readEvents, { after: "", limit: 100, filter: {}, ...asked });
}

const idsOf = (records: readonly AuditRecord[]) => records.map(({ messageId }) => messageId);
const prefixOf = (place: number) => ["A", "B", "C"][place % 3] ?? "";

/** 150 entries of up to four draws each, of three sequences, with a restart in between. */
async function busyWorld(): Promise<NumberingWorld> {
  const world = new NumberingWorld();
  for (let entry = 0; entry < 150; entry++) {
    world.time += DAY_MS;
    if (entry % 20 === 7) {
      // Simulate an entry without commands, such as a term's first. It uses an index, but has no journal block.
      world.index++;
      continue;
    }
    world.entry(Array.from({ length: 1 + (entry % 4) }, (_, index) => draw(prefixOf(entry + index))));
    if (entry === 70) await world.restart();
  }
  return world;
}

t.test(
  "audit pagination returns each record exactly once in either sort order, for one sequence or all of them",
  async (t) => {
    const world = await busyWorld();
    const { records: everything } = await all(world, { limit: 1000 });
    t.equal(everything.length, 341);
    for (const prefix of [undefined, "A", "C"]) {
      const expected = idsOf(everything.filter((record) => prefix === undefined || record.prefix === prefix));
      const of = prefix === undefined ? {} : { prefix };
      for (const limit of [1, 7, expected.length, 1000]) {
        const ascending = await all(world, { ...of, limit });
        const descending = await all(world, { ...of, limit, newestFirst: true });
        t.same(idsOf(ascending.records), expected);
        t.same(idsOf(descending.records), expected.toReversed());
        const min = Math.ceil(expected.length / limit);
        t.same([ascending.pages, descending.pages], [min, min], "no empty page follows the last one");
      }
    }
    t.same(await world.query(listRecords, { prefix: "NONE", after: "", limit: 1, filter: {} }), { kind: "absent" });
  },
);

t.test("time range filters work in both sort orders, even if the cluster clock was set back", async (t) => {
  const world = new NumberingWorld();
  const start = world.time;
  const at = (hours: number) => start + hours * 3_600_000;
  for (let hour = 0; hour < 100; hour++) {
    world.time = at(hour);
    world.number("A");
  }
  // For 100 hours, the cluster's clock is about a year ahead.
  for (let hour = 0; hour < 100; hour++) {
    world.time = at(9000 + hour);
    world.number("A");
  }
  // The leader's clock is corrected to hour 100, and an operator sets the cluster's time back to it.
  world.aheadMs = world.time - at(100);
  world.apply({ kind: "setClockBack", provenance: NOBODY, reason: "a wrong time server" });
  for (let hour = 101; hour < 300; hour++) {
    world.time = at(hour);
    world.number("A");
  }
  const { records: everything } = await all(world, { limit: 1000 });
  t.equal(everything.length, 399);
  const bounds = [
    [0, 10],
    [95, 110],
    [250, 260],
    [250, 20_000],
    [9050, 9060],
    [9050, 20_000],
    [290, 290],
  ] as const;
  for (const [first, last] of bounds) {
    const filter = { from: at(first), to: at(last) };
    const expected = idsOf(everything.filter(({ time }) => time >= filter.from && time < filter.to));
    for (const of of [{}, { prefix: "A" }]) {
      const ascending = await all(world, { ...of, filter, limit: 10 });
      const descending = await all(world, { ...of, filter, limit: 10, newestFirst: true });
      t.same(idsOf(ascending.records), expected, `${first} to ${last}`);
      t.same(idsOf(descending.records), expected.toReversed(), `${first} to ${last}, newest first`);
    }
  }
});

t.test("filtering a long journal by time doesn't require a full scan", async (t) => {
  const world = new NumberingWorld();
  const start = world.time;
  for (let entry = 0; entry < 3000; entry++) {
    world.time = start + entry;
    world.number("A");
  }
  for (const of of [{}, { prefix: "A" }]) {
    const late = await page(world, { ...of, limit: 2, filter: { from: start + 2900 } });
    t.same(idsOf(late.records), ["2901-0", "2902-0"]);
    const early = await page(world, { ...of, limit: 2, newestFirst: true, filter: { to: start + 50 } });
    t.same(idsOf(early.records), ["50-0", "49-0"]);
  }
});

t.test("filtering a long journal by document doesn't require a full scan, with or without a prefix", async (t) => {
  const world = new NumberingWorld();
  world.number("A", { documentRef: "order-1" });
  world.number("B", { documentRef: "order-1" });
  world.drawn(batch("A", 5, { documentRef: "Ärger\u00a07" }));
  for (let entry = 0; entry < 1200; entry++) world.number("A");
  const one = { documentRef: "order-1" };
  t.same(idsOf((await page(world, { prefix: "A", filter: one })).records), ["1-0"]);
  t.same(idsOf((await page(world, { filter: one })).records), ["1-0", "2-0"]);
  t.same(idsOf((await page(world, { filter: one, newestFirst: true })).records), ["2-0", "1-0"]);
  t.same(await page(world, { filter: { documentRef: "order-2" } }), { records: [], next: undefined });
  const composedOtherwise = " A\u0308rger 7";
  t.same(idsOf((await page(world, { filter: { documentRef: composedOtherwise } })).records), ["3-0"]);
  t.same((await page(world, { filter: { ...one, kinds: ["reset"] } })).records, []);
  // An "explain" command adds a note about a document to the audit trail.
  const about = { kind: "explain", provenance: NOBODY, prefix: "A", reason: "damaged in the post" } as const;
  const explained = [one.documentRef, "order-2"].map((documentRef) => world.apply({ ...about, documentRef }));
  const [first = "", second = ""] = explained.map((result) => (result.kind === "explained" ? result.messageId : ""));
  t.same(idsOf((await page(world, { filter: one })).records), ["1-0", "2-0", first]);
  t.same(idsOf((await page(world, { prefix: "A", filter: { documentRef: "order-2" } })).records), [second]);
  const reserved = world.apply(reserve("A", 60_000));
  if (reserved.kind !== "reserved") throw new Error(JSON.stringify(reserved));
  for (let entry = 0; entry < 600; entry++) world.number("A");
  const confirmation = confirm({ prefix: "A", reservation: reserved.messageId, documentRef: "order-3" });
  t.match(world.apply(confirmation), { kind: "confirmed" });
  await world.restart();
  const confirmed = await page(world, { filter: { documentRef: "order-3" } });
  t.match(confirmed, { records: [{ kind: "confirmed", messageId: `${world.index}-0` }], next: undefined });
});

t.test("newest first, a document's latest draw is on the first page, even if a number was voided", async (t) => {
  const world = new NumberingWorld();
  world.number("A", { documentRef: "order-1" });
  world.apply(release({ prefix: "A", counter: 1 }));
  // These ids contain the wanted one, so a scan has to decode their entries, and they fill a page.
  const drawOther = () => world.number("A", { documentRef: `order-1${world.index}` });
  for (let entry = 0; entry < 600; entry++) drawOther();
  world.number("A", { documentRef: "order-1" });
  const latest = `${world.index}-0`;
  for (let entry = 0; entry < 1200; entry++) drawOther();
  t.match(world.apply(voided("A", 5)), { kind: "voided" });
  const filter = { documentRef: "order-1" };
  for (const asked of [{ filter }, { filter, prefix: "A" }, { filter, prefix: "*" }]) {
    t.same(idsOf((await page(world, { ...asked, newestFirst: true })).records), [latest]);
    t.same(idsOf((await all(world, { ...asked, newestFirst: true })).records), [latest, "1-0"]);
    t.same(idsOf((await all(world, asked)).records), ["1-0", latest]);
  }
});

t.test("newest first, a tenant's records are found without reading other tenants'", async (t) => {
  const world = new NumberingWorld();
  for (const name of ["A", "B", "C"]) world.configured(name, { perTenant: true });
  for (let entry = 0; entry < 90; entry++) {
    world.entry([draw(`acme:${entry < 40 ? "A" : prefixOf(entry)}`), draw(entry % 5 === 0 ? "acme:B" : "globex:A")]);
  }
  world.apply({ kind: "delete", provenance: NOBODY, prefix: "acme:C", reason: "a mistake", force: true });
  for (let entry = 0; entry < 1200; entry++) world.number("globex:A");
  const scanned = idsOf((await all(world, { prefix: "acme:*" })).records).reverse();
  t.equal(scanned.length, 109);
  const found = await all(world, { prefix: "acme:*", newestFirst: true });
  // 109 records need two pages. Reading globex's 1200 entries would add more, because a page also ends at a scan limit.
  t.same([idsOf(found.records), found.pages], [scanned, 2]);
});

t.test(
  "if a document is renumbered after a forced reset or a sequence deletion, its audit trail shows both draws",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("S", { template: "{SITE}-{SEQ}", scope: "site" });
    const site = (name: string) => ({ documentRef: "order-1", scope: { ...NOWHERE, site: name } });
    world.number("S", site("HQ"));
    world.apply(reset("S", 0, { force: true, reason: "slip", scope: { ...NOWHERE, site: "HQ" } }));
    t.equal(world.number("S", site("BR")), "BR-1", "the document draws again in a series that was never reset");
    world.number("D", { documentRef: "order-1" });
    world.apply({ kind: "delete", provenance: NOBODY, prefix: "D", reason: "slip", force: true });
    world.configured("D", {});
    world.number("D", { documentRef: "order-1" });
    const filter = { documentRef: "order-1" };
    t.same(idsOf((await page(world, { prefix: "S", filter })).records), ["2-0", "4-0"]);
    t.same(idsOf((await page(world, { prefix: "D", filter })).records), ["5-0", "8-0"]);
    t.same(idsOf((await page(world, { filter })).records), ["2-0", "4-0", "5-0", "8-0"]);
  },
);

t.test(
  "a document's audit trail includes its confirmations and all its draws, even those later released",
  async (t) => {
    const world = new NumberingWorld();
    world.number("A", { documentRef: "order-1" });
    world.apply(release({ prefix: "A", counter: 1 }));
    world.number("A", { documentRef: "order-1" });
    world.apply(reserve("B", 1000));
    world.apply(confirm({ prefix: "B", reservation: "4-0", documentRef: "order-1" }));
    const filter = { documentRef: "order-1" };
    for (let entry = 0; entry < 600; entry++) world.number("C");
    t.same(idsOf((await all(world, { prefix: "A", filter })).records), ["1-0", "3-0"]);
    t.same(idsOf((await all(world, { filter, newestFirst: true })).records), ["5-0", "3-0", "1-0"]);
  },
);

t.test("a client that tails the journal gets each record once, and always gets an offset to resume from", async (t) => {
  const world = new NumberingWorld();
  t.match(await events(world), { records: [], next: "0-0", isMore: false, appliedIndex: 0 });
  t.match(await events(world, { after: "latest" }), { records: [], next: "0-0" });
  world.entry([draw("A"), draw("B"), draw("A")]);
  t.match(await events(world, { limit: 2 }), { records: [{ messageId: "1-0" }, {}], next: "1-1", isMore: true });
  t.match(await events(world, { after: "1-1" }), { records: [{ messageId: "1-2" }], next: "1-2", isMore: false });
  t.match(await events(world, { after: "latest" }), { records: [], next: "1-2", isMore: false });
  world.entry([draw("B"), configure("B", {})]);
  t.match(
    await events(world, { after: "1-2", prefix: "A" }),
    { records: [], next: "2-1" },
    "the offset advances past records that the filter skips",
  );
  t.match(await events(world, { after: "2-1", prefix: "LATER" }), { records: [], next: "2-1", appliedIndex: 2 });
  t.match(
    await events(world, { after: "7-3" }),
    { records: [], next: "7-3" },
    "an offset that this node hasn't reached yet is returned unchanged",
  );
  world.number("LATER");
  t.match(await events(world, { after: "2-1", prefix: "LATER" }), { records: [{ messageId: "3-0" }], next: "3-0" });
});

t.test("a journal reader's offset stays valid after a snapshot install and a restart", async (t) => {
  const [behind, ahead] = [new NumberingWorld(), new NumberingWorld()];
  for (let entry = 0; entry < 200; entry++) {
    const commands = [draw("A"), draw("B")];
    if (entry < 20) behind.entry(commands);
    ahead.entry(commands);
  }
  const seen: string[] = [];
  let after = "";
  const follow = async (world: NumberingWorld) => {
    for (let isMore = true; isMore; ) {
      const response = await events(world, { after, limit: 30 });
      seen.push(...idsOf(response.records));
      ({ next: after, isMore } = response);
    }
  };
  await follow(behind);
  t.equal(seen.length, 40);
  await behind.install(ahead);
  await follow(behind);
  t.equal(seen.length, 400);
  await ahead.restart();
  ahead.number("A");
  await follow(ahead);
  t.same(seen, idsOf((await all(ahead, { limit: 1000 })).records));
});

t.test("the event feed reports every issued number exactly once, from any resume offset", async (t) => {
  const world = new NumberingWorld();
  world.configured("S", { template: "{PREFIX}{YYYY}-{SEQ}{CHECK:luhn}", step: 5, gapPolicy: "reuse" });
  const expected: string[] = [];
  const give = (...commands: readonly Draw[]) => {
    for (const result of world.entry(commands).results)
      if (result.kind === "drawn") expected.push(...fullNumbers(result));
  };
  give(batch("S", 700));
  give(batch("S", 2500));
  give(draw("S"), draw("S"));
  for (const counter of [6, 21]) world.apply(release({ prefix: "S", counter }));
  give(batch("S", 3, { contiguous: false }));
  t.equal(expected.length, 3205);
  const late = world.apply(reserve("S", 1000, { late: true }));
  if (late.kind !== "reserved") throw new Error(JSON.stringify(late));
  const confirmed = world.apply(confirm({ prefix: "S", reservation: late.messageId }));
  t.match(confirmed, { kind: "confirmed", drawn: true });
  for (const limit of [1, 3, 100]) {
    const numbers: string[] = [];
    const ids: string[] = [];
    for (let after = "", isMore = true; isMore; ) {
      const response = await events(world, { after, limit, expand: true });
      const named = response.records.flatMap((record) => record.numbers ?? []);
      t.ok(named.length <= 1000);
      numbers.push(...named.map(({ fullNumber }) => fullNumber));
      ids.push(...idsOf(response.records));
      // Resume from the last event's id instead of the page's cursor, as some clients do.
      after = response.records.at(-1)?.messageId ?? response.next;
      ({ isMore } = response);
    }
    const last = numbers.pop();
    t.same(numbers, expected);
    t.match(last, /^S/, "a number that was drawn on confirmation is reported last");
    t.equal(new Set(ids).size, ids.length);
    const parts = limit === 1 ? ["3-0-1000", "3-0-2000", "3-0"] : ["3-0-300", "3-0-1300", "3-0-2300"];
    t.same(ids.slice(0, 5), ["1-0", "2-0", ...parts]);
  }
  t.match(
    await events(world, { after: "3-0-300", limit: 1 }),
    { records: [{ messageId: "4-0" }] },
    "without splitting, the feed resumes at the next whole event",
  );
});
