import t from "tap";
import { day, dayOrTime, period, resolveDates } from "../../../src/tools/cli/base/dates.js";

const from = (text: string) => resolveDates({ from: dayOrTime(text) }, undefined).from;
const until = (text: string) => resolveDates({ to: dayOrTime(text) }, undefined).to;

t.test("dates are parsed in all common notations", (t) => {
  for (const text of [
    "2026-12-18",
    "20261218",
    "2026/12/18",
    "18.12.2026",
    "18. 12. 2026",
    "18/12/2026",
    "12/18/2026",
    "18-12-2026",
    "18 Dec 2026",
    "18. December 2026",
    "Dec 18, 2026",
    " december 18 2026 ",
  ]) {
    t.equal(day(text), "2026-12-18", text);
  }
  t.equal(day("3.4.2026"), "2026-04-03", "in a date with dots, the day comes first");
  t.equal(day("04/04/2026"), "2026-04-04", "a date that is the same in both orders is accepted");
  t.end();
});

t.test("an ambiguous date is rejected with both interpretations, and an invalid date with the expected format", (t) => {
  t.throws(() => day("03/04/2026"), /ambiguous: use 2026-04-03 or 2026-03-04/);
  t.throws(() => day("3-4-2026"), /ambiguous: use 2026-04-03 or 2026-03-04/);
  for (const text of ["31.02.2026", "2026-02-29", "2026-13-01", "32/13/2026"]) {
    t.throws(() => day(text), /That date does not exist/, text);
  }
  for (const text of ["", "18.12.26", "soon", "2026-12", "18 Foo 2026", "2026-12/18", "1"]) {
    t.throws(() => day(text), /^Expected a date such as 2026-12-18/, text);
  }
  t.end();
});

t.test("today, yesterday and tomorrow are resolved in the given time zone, even across a DST change", async (t) => {
  const range = (now: string, timeZone: string, text: string) =>
    Object.values(resolveDates({ from: dayOrTime(text), to: dayOrTime(text) }, { now: Date.parse(now), timeZone }));
  const days = { documentDate: day("Today"), period: period("yesterday"), documentPeriod: period("tomorrow") };
  t.same(resolveDates(days, { now: Date.UTC(2026, 11, 31, 23), timeZone: "Europe/Berlin" }), {
    documentDate: "2027-01-01",
    period: "2026-12-31",
    documentPeriod: "2027-01-02",
  });
  for (const [now, zone, text, start, end = start] of [
    ["2026-03-30T12:00Z", "Europe/Berlin", "yesterday", "2026-03-28T23:00", "2026-03-29T22:00"],
    ["2026-03-29T12:00Z", "Europe/Berlin", "today 14:30", "2026-03-29T12:30"],
    // Havana skips the hour after midnight in March, and repeats it in November.
    ["2026-03-08T18:00Z", "America/Havana", "today", "2026-03-08T05:00", "2026-03-09T04:00"],
    ["2026-11-01T18:00Z", "America/Havana", "today", "2026-11-01T04:00", "2026-11-02T05:00"],
  ] as const) {
    t.same(range(now, zone, text), [`${start}:00.000Z`, `${end}:00.000Z`], `${text} in ${zone}`);
  }
});

t.test("a date range includes its last day; timestamps are used as given", (t) => {
  t.equal(from("18.12.2026"), new Date(2026, 11, 18).toISOString());
  t.equal(until("18.12.2026"), new Date(2026, 11, 19).toISOString());
  t.equal(until("31.12.2026"), new Date(2027, 0, 1).toISOString());
  for (const time of ["2026-12-18 14:30", "2026-12-18T14:30:00", "18.12.2026  14:30"]) {
    t.equal(from(time), new Date(2026, 11, 18, 14, 30).toISOString(), time);
    t.equal(until(time), from(time), "a timestamp isn't extended to the end of its day");
  }
  t.equal(until("2026-12-18T14:30:00.5+01:00"), "2026-12-18T14:30:00.5+01:00");
  t.throws(() => from("18.12.2026 24:30"), /Expected a time/);
  t.end();
});

t.test("a period can be given as a year, a month or a day", (t) => {
  for (const text of ["", "2026", "2026-12", "2026-12-18"]) t.equal(period(text), text);
  t.equal(period("12/2026"), "2026-12");
  t.equal(period("1.2026"), "2026-01");
  t.equal(period("18.12.2026"), "2026-12-18");
  t.equal(period("November 2026"), "2026-11");
  t.throws(() => period("november"), /Add the year, as in YYYY-11/);
  for (const text of ["13/2026", "autumn"]) t.throws(() => period(text), /Expected a period/);
  t.end();
});

t.test("a period name copied from a response is passed through unchanged", async (t) => {
  for (const text of ["", "2026", "2026-11", "2026-11-20", "2026-Q4", "2026-W47"]) t.equal(period(text), text);
});
