/** @returns the day in that time zone, as YYYY-MM-DD, of a time in ms since the epoch */
export function localDayReader(timeZone: string): (time: number) => string {
  const format = new Intl.DateTimeFormat("en-CA", { timeZone, year: "numeric", month: "2-digit", day: "2-digit" });
  return (time) => format.format(time);
}
