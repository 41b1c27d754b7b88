// Looks up what happened to single counters, for a comparison that doesn't read the whole audit trail.

import { invariant } from "../../../lib/assert.js";
import { propertiesOf } from "../../../lib/properties.js";
import type { Api } from "../../api-calls/calls.js";
import { errorCode } from "../../api-calls/errors.js";
import type { AuditEntry, FoundNumbers } from "../../api-calls/responses.js";
import type { Issue } from "./findings.js";

const LOOKUPS_AT_ONCE = 16;
/** No number is this long, and a longer text might not fit into a URL. */
const TEXT_LENGTH_MAX = 1000;

export interface Slot extends Pick<Issue, "period" | "scopeKey" | "epoch"> {
  readonly counter: number;
}

/** One draw of a counter, and what happened until the counter was drawn again. */
export interface CounterUse extends Pick<FoundNumbers["numbers"][number], "full_number" | "counter" | "state"> {
  readonly draw: AuditEntry;
  readonly changes: readonly AuditEntry[];
}

/** Yields the uses of each slot, oldest first. A reused slot may have had another full number each time. */
export function readHistories(client: Api, prefix: string, slots: readonly Slot[]) {
  return lookUpEach(slots, async ({ period, scopeKey, epoch, counter }): Promise<readonly CounterUse[]> => {
    const found = await client.call("findNumbers", { prefix, period, scope_key: scopeKey, counter, with_draw: true });
    invariant("numbers" in found, "a lookup by counter must return numbers");
    return found.numbers
      .filter((use) => use.epoch === epoch)
      .map(({ draw, ...use }) => {
        invariant(draw !== undefined, "a lookup with with_draw must return the draws");
        return { ...use, draw };
      });
  });
}

/** Yields the slots in which each text was issued; none if it never was. */
export function findSlots(client: Api, prefix: string, texts: readonly string[]) {
  const possible = texts.filter((text) => text !== "" && text.length <= TEXT_LENGTH_MAX);
  return lookUpEach(possible, async (text): Promise<readonly Slot[]> => {
    try {
      const found = await client.call("findNumbers", { prefix, full_number: text });
      const uses = "numbers" in found ? found.numbers : [];
      return uses.map(({ period, scope_key: scopeKey, epoch, counter }) => ({ period, scopeKey, epoch, counter }));
    } catch (error) {
      // A node rejects a text that can't be a number, for example because of its check digits.
      if (errorCode(error) === "NOT_FOUND" || propertiesOf(error)["field"] === "full_number") return [];
      throw error;
    }
  });
}

/** Yields the records that confirmed these slots. */
export async function* readConfirmations(client: Api, prefix: string, slots: readonly Slot[]) {
  for await (const uses of readHistories(client, prefix, slots)) {
    yield* uses.flatMap(({ draw, changes }) => [draw, ...changes]).filter(({ kind }) => kind === "confirmed");
  }
}

async function* lookUpEach<Key, Found>(keys: readonly Key[], lookUp: (key: Key) => Promise<Found>) {
  for (let start = 0; start < keys.length; start += LOOKUPS_AT_ONCE) {
    yield* await Promise.all(keys.slice(start, start + LOOKUPS_AT_ONCE).map(lookUp));
  }
}
