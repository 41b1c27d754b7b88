import type { AuditKind, AuditRecord } from "../../../audit-trail.js";
import type { DrawLookup } from "../../audit/reader.js";
import type { Reading } from "../../reading.js";
import { SlotHistory } from "../slots/slot-history.js";

/** The records of these kinds name counters, but may lack their text, document or site. */
const INCOMPLETE_KINDS: readonly AuditKind[] = ["reserved", "confirmed", "released", "voided", "dateCorrected"];

/**
 * Completes events from the draws of their numbers. It only looks back, so an event reads the same at any later time,
 * even after its number has gone to another document.
 */
export function drawLookup(reading: Reading): DrawLookup {
  const history = new SlotHistory(reading);
  return async (event) => {
    const [first, last] = [event.ranges?.[0]?.first, event.ranges?.at(-1)?.last];
    if (!INCOMPLETE_KINDS.includes(event.kind) || first === undefined || last === undefined) return undefined;
    // An event with several numbers is about one reservation, so the first number stands for all.
    const use = await history.useUpTo(event, first);
    if (use === undefined) return undefined;
    const { draw, changes } = use;
    // A late-binding reservation names the site, but its confirmation draws the numbers.
    const reservation = draw.reservation ? await history.recordOf(draw.reservation) : undefined;
    const { site, partition, documentType } = reservation ?? draw;
    // Reserved numbers get their document when they are confirmed.
    const documentRef = [draw, ...changes].find((record) => record.documentRef)?.documentRef;
    const render = reading.renderer(use);
    const completed: AuditRecord = {
      ...event,
      firstFullNumber: render(first),
      lastFullNumber: render(last),
      ...(documentRef !== undefined && { documentRef }),
      ...(site !== undefined && { site }),
      ...(partition !== undefined && { partition }),
      ...(documentType !== undefined && { documentType }),
    };
    return { completed, draws: reservation === undefined ? [draw] : [draw, reservation] };
  };
}
