import { isFullZoneName, scopeTypos } from "../../sequence/public/advice.js";
import type { Api } from "../api-calls/calls.js";
import { errorCode, FORBIDDEN } from "../api-calls/errors.js";
import { items, pages } from "../api-calls/pages.js";
import { unchecked } from "./finding.js";

/** With more, `folio doctor` could run out of time. */
const SEQUENCES_MAX = 2000;
const SERIES_PAGES_MAX = 50;
const SHOWN_MAX = 20;

/** Notes about names that may not mean what their author did: a zone's abbreviation, or a site in two letter cases. */
export async function nameNotes(api: Api): Promise<readonly string[]> {
  const notes: string[] = [];
  const scoped: string[] = [];
  try {
    let count = 0;
    for await (const { prefix, time_zone: zone, scope } of items(api, "listSequences", {})) {
      if (++count > SEQUENCES_MAX) break;
      if (!isFullZoneName(zone)) notes.push(abbreviationNote(prefix, zone));
      if (scope !== "global") scoped.push(prefix);
    }
    for await (const note of scopeNotes(api, scoped)) notes.push(note);
  } catch (error) {
    // A key that can't read is reported by the check for numbers issued twice.
    if (!FORBIDDEN.includes(errorCode(error)))
      notes.push(unchecked("the names of time zones and sites", error).problem);
  }
  const more = notes.length - SHOWN_MAX;
  return more > 0
    ? [...notes.slice(0, SHOWN_MAX), `${more} more notes about time zones and sites are left out`]
    : notes;
}

function abbreviationNote(prefix: string, zone: string): string {
  const { timeZone: meaning } = new Intl.DateTimeFormat("en", { timeZone: zone }).resolvedOptions();
  return `${prefix} has the time zone ${zone}, which Folio reads as ${meaning}: set the full name of the zone that you mean, with folio config set ${prefix} --time-zone`;
}

async function* scopeNotes(api: Api, prefixes: readonly string[]): AsyncGenerator<string> {
  let pagesLeft = SERIES_PAGES_MAX;
  for (const prefix of prefixes) {
    if (pagesLeft === 0) return;
    const scopeKeys = new Set<string>();
    for await (const { series } of pages(api, "validateNumbers", { prefix, short_pages: true, limit: 1000 })) {
      for (const { scope_key } of series) scopeKeys.add(scope_key);
      if (--pagesLeft === 0) break;
    }
    yield* scopeTypos(prefix, scopeKeys);
  }
}
