import type { Definition } from "../../../sequence/public/definitions.js";
import { withoutNull } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { FORBIDDEN, unless } from "../../api-calls/errors.js";
import { items } from "../../api-calls/pages.js";
import type { AuditEntry } from "../../api-calls/responses.js";
import { rendererAt } from "../match-numbers.js";
import { isRoundingOf } from "../spreadsheet/long-digits.js";
import type { ImportPlan } from "./plan.js";

/** A listed id that an earlier import of its number left out or rounded. An import can't add or correct it later. */
export interface LostId {
  readonly fullNumber: string;
  readonly listed: string;
  /** The rounded id; "" if the number has none. */
  readonly stored: string;
}

/**
 * Finds the listed numbers that were already imported without their exact ids. The import must send these without ids:
 * the node would see a different document for the number, and reject the whole list.
 */
export async function findLostIds(client: Api, definition: Definition, plan: ImportPlan): Promise<readonly LostId[]> {
  const withIds = plan.series.flatMap(({ numbers }) => numbers.filter(({ documentRef }) => documentRef !== ""));
  if (withIds.length === 0) return [];
  const bySlot = new Map(withIds.map((one) => [`${one.place.period}/${one.counter}/${one.place.scopeKey}`, one]));
  const read = async () => {
    const latest = new Map<string, LostId>();
    for await (const record of items(client, "listRecords", { prefix: definition.prefix, kind: "takenOver" })) {
      const firstCounter = record.ranges?.[0]?.first_counter ?? 0;
      for (const slot of slotsOf(record)) {
        const number = bySlot.get(slot);
        // A series in an earlier format may have had the same counters.
        if (number === undefined || rendererAt(definition, number.place)(firstCounter) !== record.first_full_number)
          continue;
        latest.set(slot, {
          fullNumber: number.fullNumber,
          listed: number.documentRef,
          stored: withoutNull(record.document_ref ?? ""),
        });
      }
    }
    return [...latest.values()];
  };
  const imported = (await unless([...FORBIDDEN, "NOT_FOUND"], read())) ?? [];
  return imported.filter(({ listed, stored }) => stored === "" || (stored !== listed && isRoundingOf(stored, listed)));
}

export function roundedIds(lostIds: readonly LostId[]): readonly LostId[] {
  return lostIds.filter(({ stored }) => stored !== "");
}

function* slotsOf({ period = "", scope_key: scopeKey = "", ranges = [], step = 1 }: AuditEntry): Iterable<string> {
  for (const { first_counter: first, last_counter: last } of ranges) {
    for (let counter = first; counter <= last; counter += step) yield `${period}/${counter}/${scopeKey}`;
  }
}
