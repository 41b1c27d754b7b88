import { propertiesOf } from "../../lib/properties.js";
import type { Change } from "./period-records.js";
import { type ExportedRecord, readRanges } from "./records.js";

// The sentences by which a period's report describes audit records, such as resets and changes after a close.

/**
 * Describes a change in a sentence.
 * @param fullNumbers looks up the first and the last full number of a record that has numbers
 */
export async function describeChange(
  { record = {}, settlesOpen = false }: Partial<Change>,
  fullNumbers: (record: ExportedRecord) => Promise<{ first_full_number: string; last_full_number: string }>,
): Promise<string> {
  const { kind, document_ref: document, first_full_number: number } = record;
  const forDocument = document === undefined ? "" : ` for ${document}`;
  if (kind === "periodClosed") return describeClosing(record);
  if (kind === "deleted") return "sequence deleted: its numbers can be issued twice";
  if (kind === "explained" && record["gap"] !== undefined) return describeGap(record);
  if (kind === "explained") return `explanation${number === undefined ? "" : ` of ${number}`}${forDocument}`;
  if (kind === "configured") return describeSettings(record);
  if (kind === "reset") return describeReset(record);
  if (kind === "dateCorrected") {
    return `date of ${record["first_full_number"]} corrected from ${record["old_document_date"]} to ${record["document_date"]}`;
  }
  const { first_full_number: first, last_full_number: last } = await fullNumbers(record);
  const verb = `${kind === "takenOver" ? "imported" : kind}${record["reused"] === undefined ? "" : " again"}`;
  const note = settlesOpen ? " (its reservation was open at the close)" : "";
  return `${first === last ? first : `${first} to ${last}`} ${verb}${forDocument}${note}`;
}

function describeGap(record: ExportedRecord): string {
  const [{ first = 0, last = 0 } = {}] = readRanges(record, "gap");
  const numbers = first === last ? `number ${first}` : `numbers ${first} to ${last}`;
  const series = [record["scope_key"], record["period"]].filter(Boolean).join(", ");
  return `explanation of the skipped ${numbers}${series === "" ? "" : ` of ${series}`}`;
}

function describeClosing({ period, mode, first_day: firstDay, hard_until: until }: ExportedRecord): string {
  if (mode === "open") return `${period} reopened`;
  if (mode === "soft" || String(until) < String(firstDay)) return `${period} closed`;
  return `${period} closed permanently${until === undefined ? "" : ` up to ${until}`}`;
}

function describeSettings({ version, change }: ExportedRecord): string {
  if (version === 1) return "sequence created";
  const settings = Object.entries(propertiesOf(change)).map(
    // A list of ranges can be too long for a line.
    ([name, value]) => `${name} ${Array.isArray(value) ? `(${value.length} listed)` : JSON.stringify(value)}`,
  );
  return `settings changed: ${settings.join(", ")}`;
}

function describeReset({ old_value: from, new_value: to, force, scope_key: scope }: ExportedRecord): string {
  const moved = `counter${scope === undefined ? "" : ` of ${scope}`} moved from ${from} to ${to}`;
  return force === true && Number(to) < Number(from) ? `${moved} by force: numbers can be issued twice` : moved;
}
