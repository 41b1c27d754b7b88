const number = new Intl.NumberFormat("en");
/** The Canadian locale writes dates as 2026-12-18. */
const day = new Intl.DateTimeFormat("en-CA", { year: "numeric", month: "2-digit", day: "2-digit" });
const TIME = { hour: "2-digit", minute: "2-digit", second: "2-digit" } as const;
const time = new Intl.DateTimeFormat("en-GB", TIME);
const zonedTime = new Intl.DateTimeFormat("en-GB", { ...TIME, timeZoneName: "short" });

export function count(value: number): string {
  return number.format(value);
}

/** Formats a count with its noun: "1 number", "2 numbers". */
export function pluralize(value: number, one: string, many = `${one}s`): string {
  return `${count(value)} ${value === 1 ? one : many}`;
}

/** Formats a timestamp as 2026-12-18 07:05:24 CET, in the browser's time zone. */
export function instant(text: string): string {
  const date = new Date(text);
  return Number.isNaN(date.getTime()) ? text : `${day.format(date)} ${zonedClock(date)}`;
}

/** Like `instant`, but without the date if `now` has the same one. */
export function recentInstant(text: string, now: string | undefined): string {
  return now === undefined ? instant(text) : instant(text).replace(`${day.format(new Date(now))} `, "");
}

export function zonedClock(date: Date): string {
  return zonedTime.format(date);
}

export function clock(date: Date): string {
  return time.format(date);
}

export function capitalised(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}

/** Capitalises the text and adds a full stop. */
export function sentence(text: string): string {
  return `${capitalised(text)}.`;
}

const UNITS = [
  { unit: "day", seconds: 86_400 },
  { unit: "hour", seconds: 3600 },
  { unit: "minute", seconds: 60 },
] as const;

/** Formats seconds in the largest whole unit: 900 is "15 minutes". */
export function span(seconds: number): string {
  const fitting = UNITS.find((unit) => seconds >= unit.seconds && seconds % unit.seconds === 0);
  return fitting === undefined ? pluralize(seconds, "second") : pluralize(seconds / fitting.seconds, fitting.unit);
}

/** Turns a field name into words: document_type is "document type". */
export function fieldLabel(name: string): string {
  return name.replaceAll("_", " ");
}

interface Caller {
  readonly generated_by: string;
  readonly principal: string;
  readonly client_id?: string;
}

/** Names the caller of an audit record. Any caller can send any client id, so it never replaces the name. */
export function callerName({ generated_by: person, principal, client_id: client }: Caller): string {
  const name = person || principalName(principal);
  return client && client !== name ? `${name} (${client})` : name;
}

/** The API identifies an unnamed key by part of its hash. */
function principalName(principal: string): string {
  if (principal === "anonymous") return "an anonymous client";
  if (principal.startsWith("key:")) return "an unnamed key";
  return principal.replace(/^token:/, "");
}
