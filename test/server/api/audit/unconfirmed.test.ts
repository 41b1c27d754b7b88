import t from "tap";
import {
  batch,
  closePeriod,
  confirm,
  DAY_MS,
  draw,
  NOBODY,
  NumberingWorld,
  release,
  reserve,
  voided,
} from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { call, startTestServer } from "../harness/rest.js";

t.test("numbers that were drawn but never confirmed are listed", async (t) => {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const get = (path: string) => call(app, { url: `/api/v1${path}` });
  /** Reads all pages, and returns their entries as "first..last document". */
  const listed = async (query: string) => {
    const entries: string[] = [];
    for (let after = ""; after !== "null"; ) {
      const { body } = await get(`/unconfirmed/I?limit=2&${query}${after && `&after=${after}`}`);
      for (const one of body["numbers"] as readonly Record<string, string>[]) {
        entries.push(`${one["first_full_number"]}..${one["last_full_number"]} ${one["document_ref"]}`.trim());
      }
      after = String(body["next"]);
    }
    return entries;
  };
  const counted = async (period: string) => (await get(`/periods/I/report?period=${period}`)).body["unconfirmed"];

  world.time = Date.UTC(2020, 9, 20);
  world.configured("I", { template: "I-{SEQ}", gapPolicy: "reuse" });
  world.entry([draw("I"), draw("I")]);
  world.time = Date.UTC(2020, 10, 20);
  world.entry(["a", "b", "c", "d"].map((documentRef) => draw("I", { documentRef })));
  world.entry([batch("I", 5), reserve("I", 100 * DAY_MS)]);
  world.entry([3, 9].map((counter) => confirm({ prefix: "I", counter })));
  world.entry([voided("I", 5), release({ prefix: "I", counter: 6 })]);
  world.time += DAY_MS;
  world.entry([draw("I", { documentRef: "reused" }), draw("I", { documentRef: "late" })]);

  const november = ["I-4..I-4 b", "I-7..I-8", "I-10..I-11"];
  t.same(await listed("drawn_before=2020-11-21T00:00:00Z"), ["I-1..I-1", "I-2..I-2", ...november]);
  t.same(await listed("drawn_since=2020-11-01T00:00:00Z&drawn_before=2020-11-21T00:00:00Z"), november);
  t.same(await listed("drawn_since=2020-11-21T00:00:00Z&drawn_before=2021-01-01T00:00:00Z"), [
    "I-6..I-6 reused",
    "I-13..I-13 late",
  ]);
  t.match(await get("/unconfirmed/I"), { status: 400, body: { errors: [{ field: "drawn_before" }] } });
  t.match(await get("/unconfirmed/NONE?drawn_before=2020-11-21T00:00:00Z"), { status: 404 });

  t.equal(await counted("2020-10"), null, "a month without confirmations has no count");
  t.equal(await counted("2020-11"), 7);
  world.apply(confirm({ prefix: "I", counter: 4 }));
  t.equal(await counted("2020-11"), 6);
  world.time = Date.UTC(2021, 5, 1);
  t.match(world.apply(closePeriod("I", "2020-11", "hard")), { kind: "periodClosed" });
  world.apply(confirm({ prefix: "I", counter: 7 }));
  t.equal(await counted("2020-11"), 6, "a confirmation after a hard close doesn't change the count");
});

t.test("an unconfirmed number drawn while the clocks ran fast is still listed after later draws", async (t) => {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  world.time = Date.UTC(2020, 9, 22);
  // The cluster's time is two days ahead of the real time, until the clock is set back below.
  world.aheadMs = 2 * DAY_MS;
  const early = world.number("I");
  world.apply({ kind: "setClockBack", provenance: NOBODY, reason: "the clocks ran fast" });
  world.number("I");
  // The first draw is dated 22 October. The second is dated 20 October, before `drawn_since`, but must not hide the
  // first.
  const url = "/api/v1/unconfirmed/I?drawn_since=2020-10-21T00:00:00Z&drawn_before=2021-01-01T00:00:00Z";
  t.match((await call(app, { url })).body["numbers"], [{ first_full_number: early, last_full_number: early }]);
});

t.test("a sequence with a step lists only the numbers that it drew", async (t) => {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  world.time = Date.UTC(2020, 9, 22);
  world.configured("I", { template: "I-{SEQ}", step: 10 });
  const drawn = [world.number("I"), world.number("I"), world.number("I")];
  const { body } = await call(app, { url: "/api/v1/unconfirmed/I?drawn_before=2021-01-01T00:00:00Z" });
  const listed = body["numbers"] as readonly Record<string, string>[];
  t.same(
    listed.map((one) => [one["first_full_number"], one["last_full_number"]]),
    drawn.map((number) => [number, number]),
  );
});
