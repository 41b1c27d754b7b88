import { portalOf } from "../../sequence/public/advice.js";
import type { Api } from "../api-calls/calls.js";
import { errorCode, FORBIDDEN } from "../api-calls/errors.js";
import { items } from "../api-calls/pages.js";
import { unchecked } from "./finding.js";

/** With more, `folio doctor` could run out of time. */
const SEQUENCES_MAX = 2000;
const SHOWN_MAX = 20;
const LIST_ALL = "GET /api/v1/sequences?with_notices=true lists all";

/** Notes about numbers that a profile allows, but its country's tax portal rejects or merges. */
export async function portalNotes(api: Api): Promise<readonly string[]> {
  const notices: string[] = [];
  const remarks: string[] = [];
  let count = 0;
  let hasPortal = false;
  try {
    for await (const sequence of items(api, "listSequences", { with_notices: true })) {
      hasPortal ||= portalOf(sequence) !== undefined;
      if (++count > SEQUENCES_MAX) break;
      if (sequence.notice && sequence.is_active) notices.push(sequence.notice);
    }
  } catch (error) {
    // A key that can't read is reported by the check for numbers issued twice.
    if (!FORBIDDEN.includes(errorCode(error))) remarks.push(unchecked("what tax portals accept", error).problem);
  }
  if (notices.length > SHOWN_MAX) {
    remarks.push(`${notices.length - SHOWN_MAX} more sequences have a warning about their tax portal: ${LIST_ALL}`);
  }
  if (count > SEQUENCES_MAX && hasPortal) {
    remarks.push(
      `only the first ${SEQUENCES_MAX} sequences were checked against their tax portal's rules: ${LIST_ALL}`,
    );
  }
  return [...notices.slice(0, SHOWN_MAX), ...remarks];
}
