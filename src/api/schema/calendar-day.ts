/** The domain supports no later year, since a fiscal year may be named after the next one. */
const YEAR_MAX = "9998";

/** Whether a YYYY-MM-DD text is a real date, unlike 30 February. */
export function isDay(text: string): boolean {
  const time = Date.parse(`${text}T00:00:00Z`);
  if (Number.isNaN(time)) return false;
  return new Date(time).toISOString().slice(0, 10) === text && text.slice(0, 4) <= YEAR_MAX;
}
