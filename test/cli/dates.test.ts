import t from "tap";
import { day, from, period, until } from "../../src/cli/base/dates.js";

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

t.test("`yesterday`, `today` and `tomorrow` are resolved using the local machine's date", (t) => {
  const now = new Date();
  const on = (days: number) => {
    const date = new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, 12);
    return `${date.getFullYear()}-${String(date.getMonth() + 1).padStart(2, "0")}-${String(date.getDate()).padStart(2, "0")}`;
  };
  const said = [day("yesterday"), day("Today"), day("tomorrow")];
  // The test may run over midnight.
  t.ok([0, 1].some((later) => said.join() === [on(later - 1), on(later), on(later + 1)].join()));
  t.end();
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
  t.throws(() => period("november"), /Add the year, as in \d{4}-11/);
  for (const text of ["13/2026", "autumn"]) t.throws(() => period(text), /Expected a period/);
  t.end();
});

t.test("a period name copied from a response is passed through unchanged", async (t) => {
  for (const text of ["", "2026", "2026-11", "2026-11-20", "2026-Q4", "2026-W47"]) t.equal(period(text), text);
});
