// Checks of a time zone's name. Apply never runs them, so a zone that is already stored keeps working.

/** The rule for a new zone's name, worded to complete "time_zone must be …". */
export const ZONE_EXPECTED =
  "UTC or a name with a slash, such as Europe/London. An abbreviation has several meanings: BST is also Bangladesh's time";

/** Whether the name says which place it means. ICU also accepts abbreviations, and picks one of their meanings. */
export function isFullZoneName(name: string): boolean {
  return name.includes("/") || name.toUpperCase() === "UTC";
}

/** Warns about a name such as Etc/GMT+8, whose sign is the opposite of the usual one; "" for any other. */
export function zoneSignWarning(name: string): string {
  const [, sign, hours] = /^Etc\/GMT([+-])([1-9]\d?)$/i.exec(name) ?? [];
  if (hours === undefined) return "";
  const meaning = sign === "+" ? `UTC-${hours}, west of Greenwich` : `UTC+${hours}, east of Greenwich`;
  return `the time zone ${name} is ${meaning}, because such names reverse the sign: prefer a city's zone, such as Asia/Singapore`;
}
