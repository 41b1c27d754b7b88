// Some settings are all that keeps a sequence from issuing numbers that exist elsewhere, such as in an old system.
// This file says which of them a change removes, for plans and for real changes.

import { type Static, Type } from "typebox";
import { droppedRangeWarning } from "../../../sequence/public/advice.js";
import {
  DEFINITION_SETTINGS,
  type Definition,
  EMPTY_SCOPE,
  identityText,
  ungrantedParts,
} from "../../../sequence/public/definitions.js";
import { lettersOf, readNumber, shownCounter } from "../../../sequence/public/formats.js";
import { type ConfigureDryRun, isAbsent, readStatus } from "../../../sequence/public/queries.js";
import type { Backend } from "../backend.js";
import type { Caller } from "../schema/caller.js";
import { describeOverlap, sharedNumbers } from "./overlap-check.js";

const KINDS = ["start", "ranges", "inactive", "overlap"] as const;

export const protectionsField = Type.Array(
  Type.Object({
    kind: Type.Unsafe<(typeof KINDS)[number]>({
      type: "string",
      enum: KINDS,
      description: "A lower start, removed ranges, an inactive sequence that becomes active, or an allowed overlap",
    }),
    message: Type.String({ description: "What can happen without the protection" }),
  }),
  { description: "The protections against repeated or ungranted numbers that the change removes" },
);

/**
 * Call this before the change is made, since it reads the counter.
 * @param overlap from `outsideOverlaps`
 */
export async function removedProtections(
  backend: Backend,
  { before, result, nextNumbers }: ConfigureDryRun,
  overlap = "",
): Promise<Static<typeof protectionsField>> {
  if (result.kind === "refused") return [];
  const after = result.definition;
  const messages = {
    start: before && (await loweredStart(backend, before, after, nextNumbers[0])),
    ranges: before && (liftedRanges(before, after) || (await droppedRanges(backend, before, after))),
    inactive: before?.isActive === false && after.isActive && `this change makes ${after.prefix} active again`,
    overlap: overlap && `this change allows an overlap: ${overlap}`,
  };
  return KINDS.flatMap((kind) => (messages[kind] ? { kind, message: messages[kind] } : []));
}

/** Describes each definition's overlap with a sequence that isn't among them, by prefix. */
export async function outsideOverlaps(backend: Backend, definitions: readonly Definition[], caller: Caller) {
  const { overlaps } = await sharedNumbers(backend, definitions, caller, true);
  return new Map(
    definitions.map(({ prefix }, index) => [prefix, overlaps[index] && describeOverlap(prefix, overlaps[index])]),
  );
}

async function statusOf(backend: Backend, { prefix }: Definition) {
  const { answer } = await backend.query(readStatus, { prefix, scope: EMPTY_SCOPE }, "local");
  return isAbsent(answer) ? undefined : answer;
}

/**
 * Only the current period counts, because later ones have no old numbers to repeat.
 * @param nextNumber after the change. If each site has its own counter, it is that of a new site.
 */
async function loweredStart(backend: Backend, before: Definition, after: Definition, nextNumber = ""): Promise<string> {
  if (after.start >= before.start) return "";
  const [from, to] = [before, after].map((definition) => shownCounter(definition, definition.start));
  const warning = (who: string) =>
    `this change lowers the start of ${after.prefix} from ${from} to ${to}, so ${who} can issue numbers below ${from}`;
  if (after.perTenant) return warning("a tenant without a copy");
  const next = readNumber(after, nextNumber)?.counter ?? after.start;
  if (next >= before.start) return "";
  if (after.scope !== "global") return warning(`a ${after.scope.replace("_", " ")} without a counter`);
  const status = identityText(before) === identityText(after) ? await statusOf(backend, before) : undefined;
  const counter = status?.currentCounter ?? before.start - before.step;
  // A counter that exists and never restarts doesn't depend on `start`.
  const isIndependent = after.resetRule === "never" && counter !== before.start - before.step;
  return counter >= before.start || isIndependent ? "" : warning("it");
}

/** Without a list of ranges, a maximum marks the end of the only one. */
function liftedRanges(before: Definition, after: Definition): string {
  const { prefix, start, maximum, ranges } = after;
  if (ranges.length > 0) return "";
  if (ungrantedParts(before.ranges, { first: start, last: maximum }).length > 0) {
    return `this change removes the granted ranges of ${prefix}, so it can issue numbers outside them`;
  }
  const isLimited = (one: Definition) => one.maximum < (lettersOf(one)?.last ?? DEFINITION_SETTINGS.maximum.initial);
  if (!isLimited(before) || isLimited(after) || maximum <= before.maximum) return "";
  return `this change removes the maximum of ${prefix}, so it can issue numbers above ${shownCounter(before, before.maximum)}`;
}

/** Warns if a change removes granted numbers that could still be drawn; otherwise "". */
export async function droppedRanges(backend: Backend, before: Definition, after: Definition): Promise<string> {
  // Read the counter only if the change removes granted numbers at all. The counter -1 treats them all as unused.
  if (droppedRangeWarning(after, before, -1) === "") return "";
  const status = await statusOf(backend, after);
  // Before the first draw, the status reports the counter as just below the new first range. That would make removed
  // lower ranges look used up, so use -1.
  return droppedRangeWarning(after, before, status?.totalGenerated ? status.currentCounter : -1);
}

/** The protections' messages, except those that the change's warning already has. */
export function otherMessages(removed: Static<typeof protectionsField>, warning: string): readonly string[] {
  return removed.map(({ message }) => message).filter((message) => !warning.includes(message));
}
