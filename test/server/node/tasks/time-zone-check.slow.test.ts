import { pino } from "pino";
import t, { type Test } from "tap";
import type { Backend } from "../../../../src/server/api/backend.js";
import { expandZone, expandZoneInSteps } from "../../../../src/server/api/sequences/zone-transitions.js";
import { compareZones } from "../../../../src/server/node/tasks/time-zone-check.js";
import { configure, NumberingWorld } from "../../../sequence/world.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import { domainBackend } from "../../api/harness/domain-backend.js";
import { startTestServer } from "../../api/harness/rest.js";

const BERLIN = expandZone("Europe/Berlin");
/** A definition from before a change of the zone's rules. */
const OUTDATED = { timeZone: "Europe/Berlin", zoneTransitions: BERLIN.zoneTransitions.slice(0, -20) };

/** Runs the startup check, and returns its findings and log lines. */
async function compared(backend: Backend) {
  const lines: string[] = [];
  const logger = pino({}, { write: (line: string) => lines.push(line) });
  const { signal } = new AbortController();
  return { found: await compareZones(backend, { logger, pause: () => Promise.resolve(), signal, delayMs: 0 }), lines };
}

async function clusterWith(t: Test): Promise<{ world: NumberingWorld; backend: Backend; server: string }> {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  for (let place = 100; place < 250; place++) world.apply(configure(`P${place}`, {}));
  world.apply(configure("NEW", BERLIN));
  world.apply(configure("OLD", { ...OUTDATED, template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" }));
  world.apply(configure("ELSEWHERE", { timeZone: "Not/Here", zoneTransitions: [{ from: 0, offsetSeconds: 60 }] }));
  return { world, backend, server: `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}` };
}

t.test("outdated time zone rules are reported, and one command updates them", async (t) => {
  const { world, backend, server } = await clusterWith(t);
  const before = await compared(backend);
  t.same(before.found, ["OLD"]);
  t.match(JSON.parse(before.lines[0] ?? ""), { sequences: ["OLD"], count: 1, msg: /folio config refresh-zones/ });

  world.apply({ ...configure("ELSEWHERE", { timeZone: "UTC" }) });
  const definitionOf = (prefix: string) => world.machine.tables.sequence(prefix)?.definition;
  const old = definitionOf("OLD");
  const { code, stdout, stderr } = await folio(`config refresh-zones --api-key admin-key --server ${server}`);
  t.equal(code, 0, stderr);
  t.match(JSON.parse(stdout), { renewed: [{ prefix: "OLD", version: 2 }] });
  const { zoneTransitions } = BERLIN;
  t.same(
    definitionOf("OLD"),
    { ...old, version: 2, zoneTransitions, updatedAt: world.time },
    "only the zone's transitions changed",
  );
  t.equal(definitionOf("NEW")?.version, 1);
  t.equal(definitionOf("P100")?.version, 1);

  t.same(await compared(backend), { found: [], lines: [] });
  const again = await folio(`config refresh-zones -o table --api-key admin-key --server ${server}`);
  t.match(again.stdout, /^all sequences already use/);
});

t.test("the check reads nothing while the node starts, and doesn't delay a stop", async (t) => {
  const query = t.captureFn(() => Promise.reject(new Error("too early")));
  const stopping = new AbortController();
  setImmediate(() => stopping.abort());
  const options = { logger: pino({ enabled: false }), pause: () => Promise.resolve(), signal: stopping.signal };
  t.same([await compareZones({ query }, options), query.calls], [[], []]);
});

t.test("the check pauses many times within one zone", async (t) => {
  const pause = t.captureFn(() => Promise.resolve());
  t.same(await expandZoneInSteps("Europe/Berlin", pause), BERLIN);
  t.ok(pause.calls.length > 20);
});
