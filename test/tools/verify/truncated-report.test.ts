import t from "tap";
import { daysFromCivil } from "../../../src/sequence/definition/civil-date.js";
import { defaultDefinition } from "../../../src/sequence/definition/definition.js";
import { RecordDays, toCalendar } from "../../../src/sequence/report/calendar.js";
import { LISTED_MAX, PeriodRecords } from "../../../src/sequence/report/period-records.js";
import { type ReportLookups, writeReport } from "../../../src/sequence/report/report.js";
import { ReportCheck } from "../../../src/tools/verify/report.js";

// The reports come from the node's own writer, with fake lookups because thousands of real ones are slow. They have no
// signature, so only the comparison with the records can catch an edit.

const DATE = "2026-11-20";
const DAY = daysFromCivil({ year: 2026, month: 11, day: 20 });
const TIME = `${DATE}T08:00:00.000Z`;
const LISTS = ["other_periods", "jumps", "not_granted"] as const;
const single = (counter: number) => ({ first: counter, last: counter, step: 1 });

/** Reports a day on which only odd counters were drawn. The `count` even ones between them belong in `list`. */
async function reportWith(list: (typeof LISTS)[number], count: number) {
  const odd = Array.from({ length: count + 1 }, (_, index) => 2 * index + 1);
  const ranges = odd.map((counter) => ({ first_counter: counter, last_counter: counter, step: 1 }));
  const head = { prefix: "A", record: 1, time: TIME };
  const drawn = { ...head, kind: "drawn", message_id: "1-0", period: "", scope_key: "", epoch: 0, ranges };
  const calendars = [toCalendar(defaultDefinition("A", 0), "0-0")];
  const records = new PeriodRecords(new RecordDays(calendars), { first: DAY, last: DAY });
  records.read(drawn);
  const runs = list === "other_periods" ? [{ first: 1, last: 2 * count + 1, step: 1 }] : odd.map(single);
  const passed = list === "not_granted" ? [{ first: 2, last: 2 * count, step: 1, isUngranted: true }] : [];
  const lookups: ReportLookups = {
    number: async () => undefined,
    runs: async () => runs,
    skipped: async () => [],
    passed: () => passed,
    shortestJump: 1,
  };
  const report = await writeReport({ records, lookups }, Date.parse(TIME));
  const faults = (edit = {}) => {
    const saved = { ...head, first_day: DATE, last_day: DATE, first_record: 1, calendars, ...report, ...edit };
    const check = new ReportCheck(saved, undefined, () => []);
    check.read(drawn);
    return check.end();
  };
  return { report, faults };
}

for (const list of LISTS) {
  t.test(`a report may omit entries of ${list}, but only if that list is full`, async (t) => {
    const { report, faults } = await reportWith(list, LISTED_MAX + 2);
    t.same([report[list].length, report.omitted], [LISTED_MAX, 2]);
    t.same(faults(), []);
    t.same(faults({ [list]: report[list].slice(1) }), ["omitted is 2, but the records show 0"]);
    t.same(faults({ omitted: -1 }), ["omitted is -1, but the records show 0"]);
    t.same(faults({ omitted: undefined }), ["omitted is missing, but the records show 0"]);
    t.same(faults({ total: 1 }), [`total is 1, but the records show ${report.total}`]);
  });
}
