import { segment } from "../../client/rest/path-segment.js";
import { daysFromCivil, parseCivilDate } from "../../sequence/definition/civil-date.js";
import { auditRecords, gapsOf, namedEvents, type Reader } from "../audit-reader.js";
import { list, property } from "../json.js";
import { localDayReader } from "../number-lists/local-day.js";
import type { Ended, Finding, Issue, Reconciliation } from "./reconcile.js";

/** What is said of each kind of finding. */
export const FOUND: Readonly<Record<Finding["kind"], string>> = {
  absent: "absent in the list",
  unknown: "never handed out",
  ended: "given up, but in the list",
  twice: "for several documents in the list",
  document: "for another document",
  void: "void in the list, but not in Folio",
};

export async function timeZoneOf(client: Reader, prefix: string): Promise<string> {
  const config = await client.call({ method: "GET", path: `/config/${segment(prefix)}`, repeatability: "read" });
  return String(property(config, "time_zone"));
}

/** A document's date, which defaults to the day of the draw. */
type DayOf = (record: object) => number | undefined;

function dayReader(timeZone: string): DayOf {
  const localDay = localDayReader(timeZone);
  return (record) => {
    const text = String(property(record, "document_date") ?? "");
    const isOld = property(record, "kind") === "takenOver";
    const date = parseCivilDate(text || (isOld ? "" : localDay(Date.parse(String(property(record, "time"))))));
    return date && daysFromCivil(date);
  };
}

function issueOf(record: object): Issue {
  const text = (name: string) => String(property(record, name) ?? "");
  return {
    period: text("period"),
    scopeKey: text("scope_key"),
    ranges: list(record, "ranges").map((range) => ({
      first: Number(property(range, "first_counter")),
      last: Number(property(range, "last_counter")),
    })),
    firstFullNumber: text("first_full_number"),
    lastFullNumber: text("last_full_number"),
    count: Number(property(record, "count")),
    documentRef: text("document_ref"),
    time: text("time"),
  };
}

interface ReadingOptions {
  /** When the list was made, RFC 3339: what was handed out later need not be there. */
  readonly asOf?: string | undefined;
  /** Whether it matters on which day each number's document is dated. */
  readonly needsDays?: boolean;
}

/** Tells the reconciliation every number that the sequence has handed out, and those that were given up. */
export async function addIssuedNumbers(
  client: Reader,
  prefix: string,
  reconciliation: Reconciliation,
  { asOf, needsDays = false }: ReadingOptions = {},
): Promise<void> {
  const dayOf: DayOf = needsDays ? dayReader(await timeZoneOf(client, prefix)) : () => undefined;
  for await (const gap of gapsOf(client, prefix)) {
    const ended = endedOf(gap);
    const isLater = asOf !== undefined && Date.parse(ended.time) >= Date.parse(asOf);
    if (property(gap, "state") !== "skipped" && !isLater) reconciliation.end(ended);
  }
  for (const kind of ["reserved", "confirmed"]) {
    for await (const event of namedEvents(client, { prefix, kind, to: asOf })) {
      const day = dayOf(event);
      for (const number of list(event, "numbers")) {
        reconciliation.issue({ ...issueOfNumber(event, Object(number)), day });
      }
    }
  }
  for (const kind of ["drawn", "takenOver"]) {
    for await (const record of auditRecords(client, prefix, { kind, to: asOf })) {
      reconciliation.issue({ ...issueOf(record), day: dayOf(record) });
    }
  }
}

/** Records of reservations do not name their numbers, events do. */
function issueOfNumber(event: object, number: object): Issue {
  const counter = Number(property(number, "counter"));
  const fullNumber = String(property(number, "full_number"));
  const ranges = [{ first: counter, last: counter }];
  return { ...issueOf(event), ranges, firstFullNumber: fullNumber, lastFullNumber: fullNumber, count: 1 };
}

function endedOf(gap: object): Ended {
  const text = (name: string) => String(property(gap, name) ?? "");
  return {
    period: text("period"),
    scopeKey: text("scope_key"),
    first: Number(property(gap, "first_counter")),
    last: Number(property(gap, "last_counter")),
    reason: text("reason") || text("state"),
    time: text("since"),
  };
}
