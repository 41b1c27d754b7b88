import t, { type Test } from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { reset } from "../../../sequence/world.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

/**
 * Starts a server with the yearly sequence INV. `send` imports rows such as "2026-1 a": a number and, optionally, its
 * document. The request's `last_numbers` announces the list ends, which later requests will reach.
 */
async function startWithInvoices(t: Test, template = "{YYYY}-{SEQ}", settings: object = {}) {
  const node = await startServerWithKeys(t);
  node.world.configured("INV", { template, resetRule: "yearly", ...settings });
  const send = (texts: readonly string[], more: object = {}, key?: string) => {
    const numbers = texts
      .map((text) => text.split(" "))
      .map(([full_number, document_ref]) => ({ full_number, document_ref }));
    return node.callRest("POST", "/import/INV", { numbers, reason: "old", ...more }, key);
  };
  return { ...node, send };
}

t.test("after an import fails halfway, draws still skip past the list's end in each of its series", async (t) => {
  const { send, world, backend } = await startWithInvoices(t);
  const list = ["2025-1 a", "2025-2", "2025-9", "2026-1", "2026-4"];
  const propose = backend.propose.bind(backend);
  backend.propose = async (command) => {
    backend.propose = () => Promise.reject(new OperatingFailure("NOT_EXECUTED", "There is no leader."));
    return propose(command);
  };
  t.match(await send(list), { body: { code: "OUTCOME_UNKNOWN" } });
  backend.propose = propose;
  t.equal(world.number("INV"), "2026-5");
  t.equal(world.number("INV", { documentDate: "2025-12-31" }), "2025-10");
  t.match(await send(list), { body: { taken_over: 4, repeated: 1 } });
});

t.test("a call with a rejected row imports nothing, so a corrected list leaves no gap", async (t) => {
  const { send, world } = await startWithInvoices(t, undefined, { profile: "gapless", chronological: true });
  const rejected = { status: 409, body: { errors: [{ field: "numbers/1/document_ref" }] } };
  t.match(await send(["2026-1 a", "2026-2 a", "2026-900"]), rejected);
  t.match(await send(["2026-1 a", "2026-2 b"]), { body: { taken_over: 2 } });
  t.equal(world.number("INV"), "2026-3");
});

t.test("draws don't skip to an import's last number if the sequence's profile forbids that number", async (t) => {
  const { send, world } = await startWithInvoices(t, "ABCDEFGHIJ{YYYY}-{SEQ}", { profile: "italy" });
  const [first, tooLong] = ["ABCDEFGHIJ2026-1", "ABCDEFGHIJ2026-1000000"];
  t.match(await send([first, tooLong]), { status: 409 });
  t.match(await send([first], { last_numbers: [tooLong] }), { status: 200 });
  t.equal(world.number("INV"), "ABCDEFGHIJ2026-2");
});

t.test("a list end in a hard-closed period is ignored, because a reset couldn't undo it there", async (t) => {
  const { send, world, callRest } = await startWithInvoices(t);
  t.match(await callRest("POST", "/periods/INV/close", { period: "2025", mode: "hard", reason: "audited" }), {
    status: 200,
  });
  t.match(await send(["2026-1", "2025-900000"]), { status: 409 });
  t.match(await send(["2026-1"], { last_numbers: ["2025-900000"] }), { status: 200 });
  world.configured("INV", { maximum: 9999 });
  t.equal(world.number("INV"), "2026-2");
});

t.test("an import without concurrent draws leaves the same gaps, totals and response as at level 10", async (t) => {
  const play = async (level: number) => {
    const { send, world, callRest, backend } = await startWithInvoices(t);
    world.level = level;
    // Level 10's imports had no list ends.
    const { propose } = backend;
    backend.propose = (command) => {
      if (command.kind !== "takeOver" || level > 10) return propose(command);
      const { ends: _, ...older } = command;
      return propose(older);
    };
    const first = await send(["2025-3 a", "2025-7 b"], { last_numbers: ["2025-9", "2026-4"] });
    const second = await send(["2025-9", "2026-2 c", "2026-4"]);
    world.level = NEWEST_LEVEL;
    const reads = ["/gaps/INV", "/validate", "/summary/INV", "/status/INV"].map((path) => callRest("GET", path));
    const bodies = [first, second, ...(await Promise.all(reads))].map(({ body }) => body);
    // The stored list ends and series.
    const rows = [await world.scan("m1/listed/", "m1/listed0"), await world.scan("m1/s/", "m1/s0")];
    return JSON.stringify([bodies, rows], (name, value) => (name === "request_id" ? undefined : value));
  };
  t.equal(await play(NEWEST_LEVEL), await play(10));
});

t.test("a dry run, an invalid list, or a list that conflicts with drawn numbers moves no counter", async (t) => {
  const { send, world } = await startWithInvoices(t, undefined, { maximum: 900 });
  t.match(await send(["2026-1", "2026-500"], { dry_run: true, last_numbers: ["2026-600"] }), { status: 200 });
  for (const text of ["X", "2026-901"]) {
    t.match(await send(["2026-1"], { last_numbers: [text] }), { body: { errors: [{ field: "last_numbers/0" }] } });
  }
  t.equal(world.number("INV"), "2026-1");
  t.match(await send(["2026-1", "2025-1", "2025-500"]), { status: 409 });
  t.equal(world.number("INV", { documentDate: "2025-12-31" }), "2025-1");
  t.match(await send(["2024-1", "2024-901", "2026-500", "2062-7"]), { status: 400 });
  t.equal(world.number("INV"), "2026-2");
  t.equal(world.number("INV", { documentDate: "2024-12-31" }), "2024-1");
});

t.test("a key restricted to one site can't set a list end for another site", async (t) => {
  const { send, callRest, make } = await startWithInvoices(t, "{SITE}/{YYYY}-{SEQ}", { scope: "site" });
  const key = await make("shop", "operator", { sites: ["A"] });
  t.match(await send(["A/2026-1"], { last_numbers: ["A/2026-9", "B/2026-9"] }, key), { status: 200 });
  const next = async (site: string) => (await callRest("POST", "/next", { prefix: "INV", site })).body["full_number"];
  t.same([await next("A"), await next("B")], ["A/2026-10", "B/2026-1"]);
});

t.test(
  "a listed document that already has another number is accepted only if it drew that number during the import",
  async (t) => {
    const { send, world } = await startWithInvoices(t);
    world.number("INV", { documentRef: "before" });
    await send(["2025-1 imported"], { last_numbers: ["2025-9"] });
    world.number("INV", { documentRef: "during" });
    for (const text of ["2025-2 before", "2025-2 imported", "2025-10 during"])
      t.match(await send([text]), { status: 409 }, text);
    // The document keeps the number that it drew, and its listed number is imported without a document.
    const drawnMeanwhile = [{ document_ref: "during", listed_number: "2025-2", drawn_number: "2026-2" }];
    for (const run of [1, 2])
      t.match((await send(["2025-2 during", "2025-9"])).body, { drawn_meanwhile: drawnMeanwhile }, `run ${run}`);
  },
);

t.test("a reset below a list end needs force, and then abandons the unfinished import", async (t) => {
  const { send, world } = await startWithInvoices(t);
  await send(["2025-1"], { last_numbers: ["2026-9"] });
  t.match(world.refused(reset("INV", 4)), { code: "CONFLICT", detail: /unfinished import lists numbers up to 9/ });
  world.reset("INV", 20);
  t.match(world.refused(reset("INV", 4)), { code: "CONFLICT" });
  world.reset("INV", 4, { force: true });
  t.equal(world.number("INV"), "2026-5");
});

t.test("a list end still applies after the reset rule changes, but not after the sequence is deleted", async (t) => {
  const { send, world, callRest } = await startWithInvoices(t);
  await send(["2025-1"], { last_numbers: ["2026-9"] });
  world.configured("INV", { resetRule: "never" });
  t.equal(world.number("INV"), "2026-10");
  await callRest("DELETE", "/sequences/INV?force=true&reason=trial");
  world.configured("INV", { template: "{YYYY}-{SEQ}", resetRule: "yearly" });
  t.equal(world.number("INV"), "2026-1");
});

t.test("reservations also skip past a list end, and the gap gives the import as its reason", async (t) => {
  // An early reservation draws its number at once, and a late one only when it is confirmed.
  for (const binding of ["early", "late"]) {
    const { send, callRest } = await startWithInvoices(t);
    await send(["2026-1"], { last_numbers: ["2026-9"] });
    const { body } = await callRest("POST", "/reservations", { prefix: "INV", ttl_seconds: 60, binding });
    await callRest("POST", `/reservations/${body["reservation_id"]}/confirm`, {});
    const gap = { first_counter: 2, last_counter: 9, reason: /^unfinished import/ };
    t.match((await callRest("GET", "/gaps/INV")).body["gaps"], [gap], binding);
  }
});

t.test("a document that drew its own number can't be listed with a number imported for another document", async (t) => {
  const { send, world } = await startWithInvoices(t);
  await send(["2026-1 a"], { last_numbers: ["2026-3"] });
  for (const documentRef of ["b", "y"]) world.number("INV", { documentRef });
  t.match(await send(["2026-1 y"]), { status: 409 }, "during the import");
  const list = ["2026-1 a", "2026-2 b", "2026-3 c"];
  const drawnMeanwhile = { drawn_meanwhile: [{ document_ref: "b", listed_number: "2026-2" }] };
  t.match((await send(list)).body, drawnMeanwhile);
  world.number("INV", { documentRef: "z" });
  for (const text of ["2026-1 z", "2026-2 z", "2026-2 y", "2026-3 y", "2026-3 b"])
    t.match(await send([text]), { status: 409 }, text);
  t.match((await send(list)).body, drawnMeanwhile);
});

t.test("a list can be run again after the number that a document drew meanwhile was voided", async (t) => {
  const { send, world, callRest } = await startWithInvoices(t);
  const list = ["2026-1 a", "2026-2 b", "2026-3 c", "2026-4 d"];
  await send(list.slice(0, 1), { last_numbers: ["2026-4"] });
  t.equal(world.number("INV", { documentRef: "b" }), "2026-5");
  t.match(await send(list.slice(0, 2), { last_numbers: ["2026-4"] }), { body: { taken_over: 1 } });
  t.match(await callRest("POST", "/void", { prefix: "INV", full_number: "2026-5", reason: "unused" }), { status: 200 });
  t.match(await send(list), { body: { taken_over: 2, repeated: 2 } });
});

t.test(
  "numbers that a restore skips beyond an unfinished import keep the restore's reason, and a reset can't reuse them",
  async (t) => {
    const { send, world, callRest } = await startWithInvoices(t);
    await send(["2026-1"], { last_numbers: ["2026-3"] });
    // This is how a restore skips its safety distance: `mayBeIssued` makes the skipped numbers count as issued.
    world.reset("INV", 13, { mayBeIssued: true, reason: "restored" });
    t.match(await send(["2026-1", "2026-2", "2026-3"]), { body: { taken_over: 2 } });
    t.match(world.refused(reset("INV", 11)), { detail: /^numbers up to 13 were already issued or skipped:/ });
    t.equal(world.number("INV"), "2026-14");
    t.match((await callRest("GET", "/gaps/INV")).body["gaps"], [
      { first_counter: 4, last_counter: 13, reason: "restored" },
    ]);
  },
);

t.test(
  "a list end that isn't aligned with the step can still be imported after a draw has skipped past it",
  async (t) => {
    const { send, world } = await startWithInvoices(t, undefined, { step: 10 });
    await send(["2026-1", "2026-11"], { last_numbers: ["2026-15"] });
    t.equal(world.number("INV"), "2026-31");
    t.match(await send(["2026-1", "2026-11", "2026-15"]), { body: { taken_over: 1 } });
  },
);
