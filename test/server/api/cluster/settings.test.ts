import t, { type Test } from "tap";
import { DAY_MS } from "../../../../src/lib/time.js";
import { levelOf } from "../../../../src/sequence/command.js";
import { changeSettings, draw as drawing, NumberingWorld, seed } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

async function start(t: Test, world = new NumberingWorld()) {
  // `seed` is the command that stores a new cluster's initial settings.
  world.apply(seed({ autoCreate: true, keysMax: 3, retentionMs: DAY_MS }));
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const post = (url: string, payload: object, headers = {}) =>
    call(app, { method: "POST", url: `/api/v1${url}`, headers: { ...ADMIN, ...headers }, payload });
  return {
    world,
    change: (settings: object) => post("/cluster/settings", { reason: "growth", ...settings }),
    draw: (prefix: string, key?: string) => post("/next", { prefix }, key && { "idempotency-key": key }),
    records: async () =>
      (await call(app, { method: "GET", url: "/api/v1/audit?kind=cluster", headers: ADMIN })).body["records"],
  };
}

t.test("AUTO_CREATE can be turned off and on, and each change has a record", async (t) => {
  const { change, draw, records } = await start(t);
  await draw("INV");
  t.match(await change({ auto_create: false }), { status: 200, body: { auto_create: false, idempotency_keys_max: 3 } });
  t.match(await draw("IVN"), { status: 404 });
  t.match(await draw("INV"), { body: { counter: 2 } }, "a sequence that a draw created keeps working");
  t.match(await change({ idempotency_keys_max: 9 }), { body: { auto_create: false, idempotency_keys_max: 9 } });
  t.match(await records(), [
    { kind: "settingsChanged", reason: "growth", change: { previous_auto_create: true, auto_create: false } },
    { change: { previous_idempotency_keys_max: 3, idempotency_keys_max: 9, auto_create: undefined } },
  ]);
  await change({ auto_create: true });
  t.match(await draw("PO"), { status: 200 });
});

t.test("IDEMPOTENCY_KEYS_MAX can be raised, and lowered to any value above the number of keys in use", async (t) => {
  const { world, change, draw } = await start(t);
  for (const key of ["a", "b", "c"]) await draw("INV", key);
  t.match(await draw("INV", "d"), { status: 503 });
  t.match(await change({ idempotency_keys_max: 3 }), { status: 200 }, "repeating the value is harmless");
  await change({ idempotency_keys_max: 100 });
  t.match(await draw("INV", "d"), { body: { counter: 4 } });
  t.match(await change({ idempotency_keys_max: 4, auto_create: false }), { status: 409, body: { detail: /is 4,/ } });
  t.match(await change({ idempotency_keys_max: 5 }), { status: 200, body: { auto_create: true } });
  t.match([await draw("INV", "e"), await draw("INV", "f")], [{ status: 200 }, { status: 503 }]);
  t.match(await draw("INV", "a"), { body: { counter: 1 } }, "a retry keeps its number");
  world.time += 2 * DAY_MS;
  t.match(await change({ idempotency_keys_max: 1 }), { status: 200 }, "expired keys don't count");
});

t.test("an invalid change names its field", async (t) => {
  const { change, records } = await start(t);
  for (const [settings, field] of [
    [{}, "auto_create"],
    [{ auto_create: "false" }, "auto_create"],
    [{ idempotency_keys_max: 0 }, "idempotency_keys_max"],
    [{ idempotency_keys_max: 1_000_000_001 }, "idempotency_keys_max"],
    [{ time_zone: "" }, "time_zone"],
    [{ time_zone: "BST" }, "time_zone"],
    [{ time_zone: "Europe/Atlantis" }, "time_zone"],
    [{ idempotency_retention_hours: 1 }, "idempotency_retention_hours"],
    [{ auto_create: false, reason: "" }, "reason"],
  ] as const) {
    t.match(await change(settings), { status: 400, body: { errors: [{ field }] } }, field);
  }
  t.same(await records(), []);
});

t.test(
  "settings can't be changed before they are initialized, and initializing them again doesn't undo a change",
  async (t) => {
    const world = new NumberingWorld();
    const early = world.apply(changeSettings({ autoCreate: false }));
    t.match(early, { code: "NOT_EXECUTED" });
    const { change, draw } = await start(t, world);
    await change({ auto_create: false });
    world.apply(seed({ autoCreate: true }));
    t.match(await draw("INV"), { status: 404 });
  },
);

t.test("a cluster's new time zone applies to new sequences only, and has a record", async (t) => {
  const { world, change, draw, records } = await start(t);
  world.time = Date.UTC(2026, 11, 31, 20);
  await draw("OLD");
  t.match(await change({ time_zone: "asia/tokyo" }), {
    status: 200,
    body: { time_zone: "Asia/Tokyo", auto_create: true, message: /Existing ones keep theirs/ },
  });
  await change({ idempotency_keys_max: 9 });
  await world.restart();
  t.match(world.drawn(drawing("NEW")), { date: { year: 2027 }, definition: { hasChosenZone: true } });
  t.match(world.configured("DEFINED", {}).definition, { timeZone: "Asia/Tokyo" });
  t.match(world.drawn(drawing("OLD")), { date: { year: 2026 } });
  t.match(world.configured("OLD", { description: "changed" }).definition, { timeZone: "UTC" });
  t.match(await records(), [{ change: { previous_time_zone: "UTC", time_zone: "Asia/Tokyo" } }, {}]);
});

t.test("a cluster's time zone can't be changed below level 18", async (t) => {
  const command = changeSettings({ zone: { timeZone: "Asia/Tokyo", zoneTransitions: [] } });
  t.equal(levelOf(command), 18);
  const world = new NumberingWorld();
  world.level = 17;
  const { change } = await start(t, world);
  t.match(await change({ auto_create: false }), { status: 200 });
  world.apply(command);
  t.equal(world.configured("NEW", {}).definition.timeZone, "UTC");
});
