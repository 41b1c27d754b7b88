import t, { type Test } from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { Backend } from "../../../src/server/api/backend.js";
import { configure, draw, NumberingWorld, reset } from "../../sequence/world.js";
import { openClient } from "../../support/client.js";
import { stopClock } from "../../support/clock.js";
import { domainBackend } from "./harness/domain-backend.js";
import { startTestServer as startGrpcServer } from "./harness/grpc.js";
import { ADMIN, call, startTestServer } from "./harness/rest.js";

// Tests how numbers, gaps and reports behave when a sequence's format, step or counter changes. A number is identified
// by its text, because OLD-0001 and NEW-0001 share a counter value. `restart` resets the counter, by default to 0.

/** Starts a server whose clock says 2026-11-20, and returns shortcuts for calls on the sequence INV. */
async function start(t: Test, wrap = (backend: Backend) => backend) {
  const world = new NumberingWorld();
  const backend = wrap(await domainBackend(t, world));
  const { app } = await startTestServer(t, { backend });
  const get = (url: string) => call(app, { url: `/api/v1${url}`, headers: ADMIN });
  const post = (url: string, payload: object) =>
    call(app, { method: "POST", url: `/api/v1${url}`, headers: ADMIN, payload });
  const next = async (more: object = {}): Promise<unknown> =>
    (await post("/next", { prefix: "INV", ...more })).body["full_number"];
  const define = (format_template: string, more: object = {}, prefix = "INV") =>
    post(`/sequences/${prefix}`, { format_template, ...more });
  const settle = (verb: string, number: object) => post(`/${verb}`, { prefix: "INV", reason: "test", ...number });
  const restart = (more: object = {}) => post("/reset/INV", { new_value: 0, reason: "renamed", ...more });
  const stateOf = async (text: string) =>
    Object((await get(`/numbers?full_number=${text}`)).body["numbers"]).at(-1).state;
  const importing = (numbers: readonly object[], more: object = {}) =>
    post("/import/INV", { numbers, reason: "old", ...more });
  const correct = (full_number: string, document_date: string, more: object = {}) =>
    post("/dates/INV", { full_number, document_date, reason: "typo", ...more });
  return { world, app, backend, get, post, next, define, settle, restart, stateOf, importing, correct };
}

// Feature level 9 lets a counter restart without force in a new format, and its commands name their number's epoch.
// Level 8 has neither, so the tests of forced resets also run with data from that level.
for (const level of [8, NEWEST_LEVEL]) {
  t.test(
    `feature level ${level}: numbers issued before and after a forced reset stay distinct even if they share a counter value`,
    async (t) => {
      const { world, post, next, define, settle, restart, stateOf, correct } = await start(t);
      world.level = level;
      await define("OLD-{SEQ:4}");
      await next();
      await define("NEW-{SEQ:4}");
      await next();
      await restart({ force: true });
      t.equal(await next({ document_ref: "new" }), "NEW-0001");
      world.level = NEWEST_LEVEL;
      await post("/periods/INV/close", { period: "2026-11", mode: "soft", reason: "done" });
      for (const verb of ["void", "release"]) {
        t.match(await settle(verb, { full_number: "OLD-0001" }), { status: 409, body: { detail: /force-reset/ } });
      }
      t.equal((await post("/confirm", { prefix: "INV", full_number: "OLD-0001" })).status, 409);
      t.equal((await correct("OLD-0001", "2026-10-01")).status, 409);
      t.equal((await settle("void", { counter: 2 })).status, 404);
      t.equal(await stateOf("NEW-0001"), "issued");
      t.equal(await next({ document_ref: "new" }), "NEW-0001");
    },
  );
}

t.test("a void request that races with a forced reset never voids the wrong number", async (t) => {
  const { next, define, settle, stateOf } = await start(t, (backend) => ({
    ...backend,
    propose: async (command) => {
      if (command.kind === "void") {
        await backend.propose(reset("INV", 0, { force: true }));
        await backend.propose(draw("INV"));
      }
      return backend.propose(command);
    },
  }));
  await define("A-{SEQ:4}");
  await next();
  t.equal((await settle("void", { full_number: "A-0001" })).status, 409);
  t.equal(await stateOf("A-0001"), "issued");
});

t.test("after a format change, the counter can be restarted at 1 without force", async (t) => {
  const { world, get, post, next, define, settle, restart, stateOf, correct } = await start(t);
  await define("OLD-{SEQ:4}", { gap_policy: "reuse" });
  await next({ document_ref: "october", document_date: "2026-10-05" });
  await next({ document_ref: "a" });
  await next({ document_ref: "b" });
  await next();
  const reservation = (await post("/reservations", { prefix: "INV", ttl_seconds: 60 })).body["reservation_id"];
  await settle("release", { full_number: "OLD-0004" });
  await post("/periods/INV/close", { period: "2026-10", mode: "hard", reason: "audited" });
  t.equal((await restart()).status, 409, "the counter can't restart while the format is unchanged");
  await define("NEW-{SEQ:4}");
  t.match((await restart()).body, { message: /a new series begins/ });
  await world.restart();
  t.same([await next({ document_ref: "c" }), await next(), await next()], ["NEW-0001", "NEW-0002", "NEW-0003"]);
  t.equal(await next({ document_ref: "a" }), "OLD-0002");
  t.match((await post(`/reservations/${reservation}/confirm`, {})).body, { full_number: "OLD-0005" });

  t.match(await settle("void", { full_number: "OLD-0001" }), { status: 409, body: { detail: /permanently closed/ } });
  t.match(await settle("void", { counter: 3 }), { status: 409, body: { detail: /OLD-0003 or NEW-0003/ } });
  t.match(await settle("release", { counter: 3, message_id: "999-0" }), {
    status: 409,
    body: { errors: [{ field: "message_id" }] },
  });
  t.equal((await settle("void", { full_number: "OLD-0003", counter: 2 })).status, 400);
  t.equal((await settle("void", { full_number: "OLD-0003", counter: 3 })).status, 200);
  t.match((await correct("OLD-0002", "2026-11-02")).body, { changed: true });
  t.same([await stateOf("OLD-0003"), await stateOf("NEW-0003")], ["void", "issued"]);
  t.equal(await next({ document_ref: "b" }), "NEW-0004", "a document whose number was voided gets a new one");
  await settle("void", { full_number: "NEW-0002" });

  const gaps: string[] = [];
  for (let after: unknown = ""; after !== null; ) {
    const { body } = await get(`/gaps/INV?limit=1${after && `&after=${after}`}`);
    for (const gap of Object(body["gaps"])) gaps.push(`${gap.epoch} ${gap.first_full_number} ${gap.state}`);
    after = body["next"];
  }
  // Each gap is its epoch, its number and its state.
  t.same(gaps, ["0 OLD-0003 void", "0 OLD-0004 released", "1 NEW-0002 void"]);
  t.match((await get("/validate?limit=1")).body, { valid: true, series: [{ void: 1, confirmed: 1 }, { issued: 3 }] });
  t.equal((await restart()).status, 409, "the counter can't restart once the new format has issued numbers");
  await define("OLD-{SEQ:4}");
  t.equal(await next(), "OLD-0006", "the old format continues above its numbers");
});

for (const level of [8, NEWEST_LEVEL]) {
  t.test(
    `feature level ${level}: after a format change and a forced reset, a counter value refers to the number in the new format`,
    async (t) => {
      const { world, next, define, settle, restart, stateOf } = await start(t);
      world.level = level;
      await define("OLD-{SEQ:4}");
      await next();
      await define("NEW-{SEQ:4}");
      await restart({ force: true });
      await next();
      await world.restart();
      t.match(await settle("void", { counter: 1 }), { status: 200, body: { full_number: "NEW-0001" } });
      t.same([await stateOf("OLD-0001"), await stateOf("NEW-0001")], ["issued", "void"]);

      world.level = NEWEST_LEVEL;
      await define("THIRD-{SEQ:4}");
      await restart();
      await next();
      t.match(await settle("void", { counter: 1 }), { status: 409, body: { detail: /be NEW-0001 or THIRD-0001/ } });
    },
  );
}

t.test("after a format change, each site can restart its numbering independently", async (t) => {
  const { world, next, define, restart } = await start(t);
  world.level = 8;
  world.configured("INV", { template: "{SITE}-OLD{SEQ:3}", scope: "site", profile: "ordered" });
  for (const site of ["A", "B", "C"]) await next({ site });
  world.level = NEWEST_LEVEL;
  await define("{SITE}-NEW{SEQ:3}");
  t.equal(await next({ site: "C" }), "C-NEW002");
  for (const site of ["A", "B"]) {
    await restart({ site });
    t.equal(await next({ site }), `${site}-NEW001`);
  }
  t.equal((await restart({ site: "C" })).status, 409);
});

t.test("an import distinguishes between different numbers that share a counter value", async (t) => {
  const { next, define, importing } = await start(t);
  await define("{PREFIX}{YYYY}-{SEQ:4}");
  const [old, current] = [{ full_number: "INV2025-0001" }, { full_number: "INV2026-0001" }];
  const conflict = { status: 409, body: { detail: /INV2026-0001 and INV2025-0001 .* reset_rule/ } };
  t.match(await importing([old, current]), conflict);
  t.match(await importing([current], { dry_run: true, behind: [old.full_number] }), conflict);
  t.match((await importing([{ ...old, count: 3 }])).body, { taken_over: 3 }, "the rejected list changed nothing");
  t.match(await importing([current]), conflict);
  t.match((await importing([{ ...old, count: 3 }])).body, { repeated: 3 });
  await define("{PREFIX}{YYYY}-{SEQ:4}", { reset_rule: "yearly" });
  t.match((await importing([current])).body, { taken_over: 1 });
  t.equal(await next(), "INV2026-0002");
});

t.test("an import conflict error says whether the two numbers differ in site or in format", async (t) => {
  const { define, importing } = await start(t);
  await define("{SITE}-{SEQ:2}");
  await importing([{ full_number: "A-01" }]);
  t.match(await importing([{ full_number: "B-01" }]), { status: 409, body: { detail: /set a scope/ } });
  await define("{SITE}-{SEQ:3}");
  t.match((await importing([{ full_number: "A-001" }])).body, { repeated: 1 });
  await define("NEW{SEQ:2}");
  t.match(await importing([{ full_number: "NEW01" }]), { status: 409, body: { detail: /reset the counter/ } });
});

t.test(
  "a new definition is checked for overlap with every format that other sequences have issued numbers in",
  async (t) => {
    const { world, post, next, define } = await start(t);
    await define("UNUSED-{SEQ:4}");
    await define("RE-{SEQ:4}");
    await next();
    const sequences = [
      { prefix: "INV", format_template: "RE-{YYYY}-{SEQ:4}" },
      { prefix: "B", format_template: "RE-{SEQ:4}" },
    ];
    t.match((await post("/sequences/plan", { sequences })).body, { sequences: [{ code: null }, { code: "CONFLICT" }] });
    await define("RE-{YYYY}-{SEQ:4}");
    t.match(await define("RE-{SEQ:4}", {}, "B"), {
      status: 409,
      body: { detail: /B and an earlier format of INV .* RE-/ },
    });
    world.machine.writeBack();
    world.machine.reload();
    t.equal(
      (await define("RE-{SEQ:4}", {}, "B")).status,
      409,
      "the overlap is still detected after the cache is reloaded",
    );
    t.equal((await define("UNUSED-{SEQ:4}", {}, "C")).status, 200);
    t.equal((await define("RE-{SEQ:4}", { allow_overlap: true }, "B")).status, 200);
  },
);

t.test("concurrent definitions are rejected only if they overlap", async (t) => {
  let open = () => {};
  let waiting = 0;
  const gate = new Promise<void>((resolve) => (open = resolve));
  const { define } = await start(t, (backend) => ({
    ...backend,
    propose: async (command) => {
      // Hold back all 302 definitions until the last one has been checked for overlaps.
      if (++waiting === 302) open();
      await gate;
      return backend.propose(command);
    },
  }));
  const others = Array.from({ length: 300 }, (_, index) => define("{PREFIX}/{SEQ}", {}, `T${index}`));
  const same = await Promise.all(["A", "B"].map((prefix) => define("RE-{SEQ:4}", {}, prefix)));
  t.same(same.map(({ status }) => status).sort(), [200, 409]);
  t.same(new Set((await Promise.all(others)).map(({ status }) => status)), new Set([200]));
});

t.test("sequences that can produce the same number are reported until the overlap is explicitly allowed", async (t) => {
  const { world, get, post, next, define } = await start(t);
  const overlaps = async () =>
    Object((await get("/overlaps")).body["overlaps"]).map((one: object) => Object(one).prefixes.join());
  world.level = 8;
  world.apply(configure("A", { template: "RE-{SEQ:4}" }));
  world.number("A");
  world.apply(configure("A", { template: "A-{SEQ:4}" }));
  world.apply(configure("B", { template: "RE-{SEQ:4}" }));
  world.level = NEWEST_LEVEL;
  await define("INV{SEQ:6}", { allow_overlap: true }, "OLD");
  await define("A-{SEQ:4}", { allow_overlap: true }, "COPY");
  t.equal(await next(), "INV000001", "an overlap doesn't block a draw");
  t.same((await overlaps()).sort(), ["A,B", "INV,OLD"]);
  await post("/sequences/B", { allow_overlap: true });
  await world.restart();
  t.same(await overlaps(), ["INV,OLD"]);
});

t.test(
  "a sequence that enforces date order accepts draws again once a mistyped date is corrected or its number is voided",
  async (t) => {
    const { world, post, next, define, settle, correct } = await start(t);
    await define("F-{SEQ:2}", { profile: "france", chronological: true });
    const statusOn = async (document_date: string) => (await post("/next", { prefix: "INV", document_date })).status;
    for (const document_date of ["2026-11-10", "2027-10-01", "2027-10-02"]) await next({ document_date });
    await correct("F-03", "2026-11-19");
    t.equal(await statusOn("2026-11-20"), 409, "F-02 still has a later date");
    await world.restart();
    await correct("F-02", "2026-11-18");
    t.same([await statusOn("2026-11-18"), await statusOn("2026-11-19")], [409, 200]);
    t.equal(await next({ document_date: "2027-10-01" }), "F-05");
    await settle("void", { full_number: "F-05" });
    t.equal(await next(), "F-06");
    await settle("void", { full_number: "F-06" });
    t.equal(await statusOn("2026-11-19"), 409, "a void number dated today still blocks earlier dates");
  },
);

t.test("a date that was mistyped before a cluster upgrade can still be corrected", async (t) => {
  const { world, next, define, correct } = await start(t);
  world.level = 8;
  await define("F-{SEQ:2}", { chronological: true });
  await next({ document_date: "2027-10-01" });
  world.level = NEWEST_LEVEL;
  await correct("F-01", "2026-11-19");
  t.equal(await next(), "F-02");
});

t.test(
  "a date correction is rejected if it is centuries in the past, and returns a warning if it looks wrong",
  async (t) => {
    const { backend, next, define, importing, correct } = await start(t);
    await define("{YYYY}{MM}-{SEQ:2}", { chronological: true });
    await importing([{ full_number: "202611-01", document_date: "2026-11-01" }]);
    for (const day of ["05", "10"]) await next({ document_date: `2026-11-${day}` });
    for (const [number, date] of [
      ["202611-01", "1026-11-05"],
      ["202611-02", "1026-11-05"],
      ["202611-02", "2006-11-05"],
    ]) {
      t.match(await correct(String(number), String(date)), {
        status: 400,
        body: { errors: [{ field: "document_date" }] },
      });
    }
    t.match(
      (await correct("202611-01", "2006-11-05")).body,
      { changed: true },
      "an old date is accepted, because imported numbers can have one",
    );
    t.same((await correct("202611-02", "2026-11-06")).body["warnings"], []);
    t.match((await correct("202611-02", "2026-11-12", { dry_run: true })).body, {
      warnings: [/after the next number, 202611-03 \(2026-11-10\)/],
    });
    const { address } = await startGrpcServer(t, { backend });
    const client = openClient(t, { addresses: [address], apiKey: ADMIN["x-api-key"] });
    t.match(await client.correctDate("INV", "2026-03-01", { fullNumber: "202611-03", reason: "typo" }), {
      warnings: [/would be 202603-03/, /before the previous number, 202611-02 \(2026-11-06\)/],
    });
  },
);

t.test(
  "a date correction must stay within the number's fiscal year, even if the sequence's year settings have changed",
  async (t) => {
    const { next, define, correct } = await start(t);
    await define("C{YYYY}-{SEQ}", { reset_rule: "yearly" });
    await next({ document_date: "2025-06-01" });
    await define("F{FY}-{SEQ}", { fiscal_year_start: 4 });
    t.equal(await next({ document_date: "2026-02-01" }), "F2026-1");
    await define("N{SEQ}", { reset_rule: "never" });
    t.equal((await correct("F2026-1", "2026-06-01")).status, 409);
    t.equal((await correct("F2026-1", "2025-12-01")).status, 200);
  },
);

t.test(
  "a report attributes skipped numbers to the reset that skipped them, even if they are adjacent to an imported number",
  async (t) => {
    const { get, next, define, restart, importing } = await start(t);
    await define("N{SEQ}");
    await restart({ new_value: 5 });
    await next();
    await importing([{ full_number: "N2", document_date: "2026-10-05" }]);
    await importing([{ full_number: "N4", document_date: "2026-09-05" }]);
    t.same((await get("/periods/INV/report?period=2026-11")).body["jumps"], []);
    await importing([{ full_number: "N5", document_date: "2026-10-06" }]);
    const { body } = await get("/periods/INV/report?period=2026-10");
    t.same(body["jumps"], []);
    t.match(body["other_periods"], [
      { first_counter: 3, state: "skipped" },
      { first_counter: 4, state: "drawn", dated: "earlier" },
    ]);
  },
);

t.test("a report doesn't mistake the normal step between numbers for a jump caused by a settings change", async (t) => {
  const { get, next, define, restart } = await start(t);
  await define("N{SEQ}", { step: 10 });
  await next();
  await restart({ new_value: 25 });
  t.equal(await next(), "N35");
  await restart({ new_value: 50 });
  await define("N{SEQ}", { step: 1 });
  t.equal(await next(), "N51");
  t.match((await get("/periods/INV/report?period=2026-11")).body, { skipped: 3 });
  t.same((await get("/periods/INV/report?period=2026-11")).body["jumps"], []);
});

for (const { step, imported, skipped } of [
  { step: 10, imported: 13, skipped: 0 },
  { step: 2, imported: 9, skipped: 5 },
  { step: 7, imported: 1, skipped: 2 },
]) {
  t.test(
    `a report shows no counter jump when numbers with step ${step} are imported below numbers with step 1`,
    async (t) => {
      const { get, next, define, importing } = await start(t);
      await define("N{SEQ}", { start: 20 });
      t.equal(await next(), "N20");
      await define("N{SEQ}", { step });
      await importing([{ full_number: `N${imported}`, document_date: "2026-11-05" }]);
      const { body } = await get("/periods/INV/report?period=2026-11");
      t.same([body["total"], body["skipped"], body["jumps"]], [2, skipped, []]);
    },
  );
}

t.test(
  "a gap that was removed by resetting the counter backwards doesn't reappear when the step is increased",
  async (t) => {
    const { get, next, define, restart } = await start(t);
    await define("N{SEQ}");
    await restart({ new_value: 4 });
    await restart();
    await define("N{SEQ}", { step: 2 });
    t.same((await get("/gaps/INV")).body["gaps"], []);
    t.equal(await next(), "N2");
    t.same((await get("/gaps/INV")).body["gaps"], [], "the next draw creates no gap either");
  },
);

t.test("lowering the `start` setting creates no gaps below the current counter", async (t) => {
  const { get, define, restart } = await start(t);
  await define("N{SEQ}");
  await restart({ new_value: 4 });
  await define("N{SEQ}", { start: 0 });
  await restart({ new_value: 10 });
  t.match((await get("/gaps/INV")).body["gaps"], [
    { first_counter: 1, last_counter: 4 },
    { first_counter: 5, last_counter: 10 },
  ]);
  t.match((await get("/periods/INV/report?period=2026-11")).body, { skipped: 10 });
});

t.test("a report shows no counter jump when a number is imported into a gap after the step was reduced", async (t) => {
  const { get, define, importing } = await start(t);
  const add = (full_number: string) => importing([{ full_number, document_date: "2026-11-05" }]);
  await define("N{SEQ}", { start: 50, step: 10 });
  for (const text of ["N50", "N75"]) await add(text);
  await define("N{SEQ}", { step: 2 });
  await add("N73");
  const { body } = await get("/periods/INV/report?period=2026-11");
  t.same([body["total"], body["skipped"], body["jumps"]], [3, 2, []]);
});

/** A number resets the counter to that value, a text such as "N9 x2" is imported, and an object changes the settings. */
type Step = "draw" | number | `N${string}` | { readonly start?: number; readonly step?: number };

/** Each case has a name, its steps, and the expected gaps. "11-19 x5" is five skipped numbers from 11 to 19. */
const GAP_CASES: readonly (readonly [after: string, steps: readonly Step[], gaps: readonly string[]])[] = [
  ["an unaligned import below the first number", [{ start: 20, step: 2 }, "draw", "N9"], ["11-19 x5"]],
  ["an import less than two steps below the first number", [{ start: 20, step: 10 }, "draw", "N5"], ["15-15 x1"]],
  ["two resets with a new step in between", [{ step: 2 }, 6, { step: 1 }, 9], ["1-5 x3", "7-9 x3"]],
  ["a reset between two steps, and a smaller step", [{ step: 10 }, "draw", 5, { step: 1 }, 8], ["6-8 x3"]],
  ["an unaligned import into a gap that a backward reset removed", [{ start: 20, step: 10 }, 40, 15, "N23"], []],
  [
    "an unaligned import into a gap that was removed two step changes ago",
    [{ step: 10 }, "N1", 41, 1, { step: 1 }, "N2", { step: 7 }, "N16"],
    ["9-9 x1"],
  ],
  [
    "an import above a lowered start",
    [{ start: 20 }, 21, { start: 10 }, 22, "N14"],
    ["15-19 x5", "20-21 x2", "22-22 x1"],
  ],
  ["one import with numbers below and above the counter", [{ step: 1 }, 12, { step: 10 }, "N9 x2"], ["1-8 x8"]],
  [
    "an import below the counter and one above it",
    [{ step: 1 }, 12, { step: 10 }, "N9", "N19"],
    ["1-8 x8", "10-12 x3"],
  ],
  ["two imports within a gap", [{ step: 1 }, 30, { step: 10 }, "N9", "N19 x2"], ["1-8 x8", "10-18 x9", "30-30 x1"]],
  ["an import that continues its run", [{ step: 10 }, "N1", { step: 1 }, 4, { step: 10 }, "N11"], ["2-4 x3"]],
];

for (const [after, steps, expected] of GAP_CASES) {
  t.test(`the gap list and the period report list the same skipped numbers after ${after}`, async (t) => {
    const { get, next, define, restart, importing } = await start(t);
    for (const step of steps) {
      if (step === "draw") await next();
      else if (typeof step === "number") await restart({ new_value: step });
      else if (typeof step === "string") {
        const [full_number, count = 1] = step.split(" x");
        await importing([{ full_number, count: Number(count), document_date: "2026-11-05" }]);
      } else await define("N{SEQ}", step);
    }
    for (const url of ["/gaps/INV", "/periods/INV/report?period=2026-11"]) {
      const gaps: Record<string, number>[] = Object((await get(url)).body["gaps"]);
      const ranges = gaps.map((gap) => `${gap["first_counter"]}-${gap["last_counter"]} x${gap["count"]}`);
      t.same(ranges, expected, url);
    }
  });
}

t.test("a later reset doesn't replace the reason for an earlier gap", async (t) => {
  const { get, define, restart } = await start(t);
  await define("N{SEQ}");
  await restart({ new_value: 4, reason: "first" });
  await restart({ new_value: 10, reason: "second" });
  t.match((await get("/gaps/INV")).body["gaps"], [
    { first_counter: 1, last_counter: 4, reason: "first" },
    { first_counter: 5, last_counter: 10, reason: "second" },
  ]);
});

t.test("validation finds duplicate numbers when the counter was force-reset with a step greater than 1", async (t) => {
  const { get, post, define, restart } = await start(t);
  await define("N{SEQ}", { step: 2 });
  await post("/batch", { prefix: "INV", count: 7 });
  for (const new_value of [1, 0]) {
    await restart({ new_value, force: true });
    await post("/batch", { prefix: "INV", count: 2 });
  }
  t.match((await get("/validate")).body, { valid: false, series: [{ problems: [/^N3, N5 were/] }] });
});

t.test("the gap list, the period report and the summary agree", async (t) => {
  const { world, get, post, next, define, restart } = await start(t);
  // The summary uses the machine's clock to tell whether a reservation has expired.
  stopClock(t, world.time);
  await define("N{SEQ}", { start: 5, step: 5 });
  await next();
  await restart({ new_value: 30 });
  await define("N{SEQ}", { step: 1 });
  for (const [new_value, skipped] of [
    [20, 3],
    [23, 6],
  ]) {
    await restart({ new_value });
    const gaps: { count: number }[] = Object((await get("/gaps/INV")).body["gaps"]);
    t.equal(
      gaps.reduce((sum, { count }) => sum + count, 0),
      skipped,
    );
    t.match((await get("/periods/INV/report?period=2026-11")).body, { skipped });
  }
  await post("/next", { prefix: "B" });
  await post("/reservations", { prefix: "B", ttl_seconds: 365 * 86_400 });
  await post("/next", { prefix: "B" });
  t.match((await get("/summary/B")).body, { months: [{ first_counter: 1, last_counter: 3, total: 3, reserved: 1 }] });
});

t.test("a reset back into a gap reports no new gap, and the remaining gap keeps its own reason", async (t) => {
  const { get, next, define, restart } = await start(t);
  await define("N{SEQ}", { start: 5, step: 5 });
  await next();
  await restart({ new_value: 30, reason: "too far" });
  await define("N{SEQ}", { step: 1 });
  t.match((await restart({ new_value: 20, reason: "back" })).body, { message: /from 30 to 20$/ });
  t.match((await get("/gaps/INV")).body, { gaps: [{ count: 3, reason: "too far" }] });
  t.match((await get("/periods/INV/report?period=2026-11")).body, { gaps: [{ count: 3, reason: "too far" }] });
  t.match((await restart({ new_value: 23 })).body, { message: /numbers after 20 up to 23 are recorded as skipped$/ });
});

t.test("a report shows no counter jump for the space that a reset with a larger step left", async (t) => {
  const { get, next, define, restart, importing } = await start(t);
  await define("N{SEQ}");
  await restart({ new_value: 3 });
  await importing([{ full_number: "N1", document_date: "2026-12-01" }]);
  await define("N{SEQ}", { step: 10 });
  await restart({ new_value: 33 });
  await define("N{SEQ}", { step: 2 });
  t.equal(await next({ document_date: "2026-12-02" }), "N35");
  t.same((await get("/periods/INV/report?period=2026-12")).body["jumps"], []);
});

t.test(
  // Below feature level 9, not every reset gets a row in the index that the gap list reads.
  "the gap list omits numbers that a backward reset at level 8 made available again, even within one log entry",
  async (t) => {
    const { world, get, define, importing } = await start(t);
    world.level = 8;
    await define("N{SEQ}", { start: 10, step: 10 });
    world.entry([reset("INV", 55), reset("INV", 25)]);
    await importing([{ full_number: "N45" }]);
    world.level = NEWEST_LEVEL;
    const gaps: Record<string, number>[] = Object((await get("/gaps/INV")).body["gaps"]);
    t.same(
      gaps.map((gap) => `${gap["first_counter"]}-${gap["last_counter"]}`),
      ["10-20", "35-35"],
    );
  },
);

t.test("a month's export includes a document whose date was corrected to fall in that month", async (t) => {
  const { app, get, post, next, correct } = await start(t);
  for (const month of ["09", "10", "11", "11"]) await next({ document_date: `2026-${month}-05` });
  await correct("INV000003", "2026-10-30");
  const { body: lines } = await app.inject({ url: "/api/v1/export/INV?document_period=2026-10", headers: ADMIN });
  t.same(
    lines
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line))
      .map((record) => `${record.kind} ${record.first_full_number}`),
    ["drawn INV000002", "drawn INV000003", "dateCorrected INV000003"],
  );
  const close = (mode: string) => post("/periods/INV/close", { period: "2026-10", mode, reason: "done" });
  await close("hard");
  t.match((await close("soft")).body, { mode: "hard" });
  t.match((await get("/periods/INV/report?period=2026-11")).body, { previous_open_month: "2026-09" });
});
