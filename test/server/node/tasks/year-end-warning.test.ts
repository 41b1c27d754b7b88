import { pino } from "pino";
import t from "tap";
import type { DefinitionChange } from "../../../../src/sequence/definition/definition.js";
import { zoneWarning } from "../../../../src/sequence/definition/warnings.js";
import { expandZone } from "../../../../src/server/api/sequences/zone-transitions.js";
import { warnOfYearEnd } from "../../../../src/server/node/tasks/warnings.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../../api/harness/domain-backend.js";
import { call, startTestServer } from "../../api/harness/rest.js";

const YEARLY = { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly" } as const;

t.test("a yearly sequence in the default time zone triggers a warning one month before its year ends", async (t) => {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const definitions: Readonly<Record<string, DefinitionChange>> = {
    YEARLY,
    DATED: { template: "{YY}-{SEQ}" },
    APRIL: { ...YEARLY, template: "{FY}-{SEQ}", fiscalYearStart: 4 },
    PLAIN: {},
    MEANT: { ...YEARLY, timeZone: "UTC" },
    ELSEWHERE: { ...YEARLY, ...expandZone("Europe/Berlin") },
  };
  for (const [prefix, change] of Object.entries(definitions)) world.configured(prefix, change);
  const lines: string[] = [];
  const logger = pino({}, { write: (line: string) => lines.push(line) });
  // Returns the sequences that are warned about on this day of 2026, because nobody chose their time zone.
  const warnedOn = (month: number, day: number) => warnOfYearEnd(backend, logger, Date.UTC(2026, month - 1, day));
  t.same(await warnedOn(11, 30), []);
  t.same(lines, []);
  t.same(await warnedOn(12, 1), ["DATED", "YEARLY"]);
  t.match(JSON.parse(lines[0] ?? ""), { level: 40, count: 2, sequences: ["DATED", "YEARLY"], msg: /time_zone/ });
  t.same(await warnedOn(3, 31), ["APRIL"]);

  world.time = Date.UTC(2026, 11, 31);
  t.match(
    zoneWarning(world.configured("YEARLY", { step: 2 }).definition, world.time),
    /its year 2026 ends at midnight UTC/,
  );
  const chosen = world.configured("YEARLY", { timeZone: "UTC" }).definition;
  t.match(chosen, { hasChosenZone: true, version: 3 });
  t.equal(zoneWarning(chosen, world.time), "");
});

t.test("a number range triggers a warning one month before it expires", async (t) => {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const lines: string[] = [];
  const logger = pino({}, { write: (line: string) => lines.push(line) });
  world.configured("GRANTED", { start: 501, maximum: 1500, validUntil: "2026-09-30" });
  world.configured("OFF", { validUntil: "2026-09-30", isActive: false });
  t.same(await warnOfYearEnd(backend, logger, Date.UTC(2026, 7, 30)), []);
  t.same(await warnOfYearEnd(backend, logger, Date.UTC(2026, 7, 31)), ["GRANTED"]);
  t.match(JSON.parse(lines[0] ?? ""), { level: 40, sequences: ["GRANTED"], msg: /valid_until/ });
  const { app } = await startTestServer(t, { backend });
  world.configured("PAST", { validUntil: "2020-12-31" });
  const { body } = await call(app, { url: "/api/v1/config/PAST" });
  t.match(body, { warning: /^PAST was only valid until 2020-12-31/ });
});
