/**
 * Formatters by time zone. They are cached, because creating one takes longer than planning a tenant's whole import.
 */
const dayFormats = new Map<string, Intl.DateTimeFormat>();

/** Returns a function from epoch milliseconds to the day in that time zone, as YYYY-MM-DD. */
export function localDayReader(timeZone: string): (time: number) => string {
  const fields = { timeZone, year: "numeric", month: "2-digit", day: "2-digit" } as const;
  const format = dayFormats.get(timeZone) ?? new Intl.DateTimeFormat("en-CA", fields);
  dayFormats.set(timeZone, format);
  return (time) => format.format(time);
}
