import { Type } from "typebox";
import { changeDefinition, type Definition, type SharedNumber } from "../../../sequence/public/definitions.js";
import { findSharedNumbers, isAbsent, listOverlaps, readDefinition } from "../../../sequence/public/queries.js";
import { type Configure, type Configured, FORMAT_CHANGES_FIELD, isRefused } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { mayRead } from "../endpoint/restricted-keys.js";
import type { Caller } from "../schema/caller.js";
import { patternField } from "../schema/fields.js";
import { Problem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";

export const overlapField = withPurpose(
  Type.Boolean({
    description: "Accept the definition even if another sequence could produce the same numbers",
  }),
  "Accept the definition even if another sequence could produce the same numbers",
);

/**
 * Other formats can be defined between our overlap check and our proposal. Apply rejects the proposal if one of them
 * may overlap, or if there were hundreds of them. We then check and propose again, up to this many times in all.
 */
const ATTEMPTS_MAX = 20;

/**
 * Proposes a definition, unless it could produce the same number as another sequence.
 * @param fieldName translates a field of the command to the request's name for it
 * @throws Problem CONFLICT with a number that both would produce
 */
export async function proposeUnlessOverlap(
  command: Omit<Configure, "provenance">,
  { backend, caller, propose, writeOptions }: EndpointContext,
  fieldName: (field: string) => string,
): Promise<Configured> {
  const { prefix, change } = command;
  if (command.allowsOverlap === true) return propose(command, "configured", fieldName);
  for (let attempt = 1; ; attempt++) {
    const { answer } = await backend.query(readDefinition, { prefix }, "linearizable", writeOptions);
    // The definition as it would be after the change. A tenant's new sequence starts from a copy of the shared one.
    const next = changeDefinition(prefix, isAbsent(answer) ? answer.copy : answer.definition, change, 0);
    // An invalid definition skips the overlap check, because apply rejects it.
    const { messages, formatChanges } = await sharedNumbers(backend, isRefused(next) ? [] : [next], caller);
    const [message] = messages;
    if (message !== undefined) {
      throw new Problem("CONFLICT", message, {
        errors: [
          { field: fieldName("template"), expected: "a template that doesn't overlap another sequence", message },
        ],
      });
    }
    try {
      // `formatChanges` is how many formats had been defined at the check, so apply can tell which ones came later.
      return await propose({ ...command, formatChanges }, "configured", fieldName);
    } catch (error) {
      const hasRaced = error instanceof Problem && error.errors[0]?.field === fieldName(FORMAT_CHANGES_FIELD);
      if (!hasRaced || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}

/**
 * Checks many definitions for overlaps, in order. This is a local read, so make a linearizable one first.
 * @param caller learns about the other sequence only if it may read it
 * @param isOutsideOnly ignore the overlaps among these definitions
 * @returns for each definition, the overlap and its error message if another sequence could produce its numbers
 */
export async function sharedNumbers(
  backend: Backend,
  definitions: readonly Definition[],
  caller: Caller,
  isOutsideOnly?: true,
) {
  const query = { definitions, ...(isOutsideOnly && { isOutsideOnly }) } as const;
  const { shared, formatChanges } = (await backend.query(findSharedNumbers, query, "local")).answer;
  const overlaps = shared.map(
    (one) => one && (mayRead(caller, one.prefix) ? one : { ...one, prefix: "another sequence" }),
  );
  const messages = definitions.map(({ prefix }, index) => overlaps[index] && overlapMessage(prefix, overlaps[index]));
  return { overlaps, messages, formatChanges };
}

export function describeOverlap(prefix: string, shared: SharedNumber): string {
  const other = shared.isEarlierFormat === true ? `an earlier format of ${shared.prefix}` : shared.prefix;
  return `${prefix} and ${other} could both produce numbers such as ${shared.fullNumber}`;
}

export function overlapMessage(prefix: string, shared: SharedNumber): string {
  return `${describeOverlap(prefix, shared)}: choose a distinct template, or send allow_overlap if this is intended`;
}

const OVERLAPS_MAX = 100;

export const LIST_OVERLAPS = defineEndpoint({
  name: "listOverlaps",
  route: "GET /overlaps",
  access: "reader",
  tag: "sequences",
  summary: "List pairs of sequences that could produce the same number, except those defined with allow_overlap",
  request: { prefix: optional(patternField, "Only include overlaps of this sequence or pattern") },
  response: Type.Object({
    overlaps: Type.Array(
      Type.Object({
        prefixes: Type.Array(Type.String(), {
          description: "The two overlapping sequences, or just one if the caller isn't allowed to read the other",
        }),
        full_number: Type.String({ description: "An example of a number that both could produce" }),
      }),
    ),
    complete: Type.Boolean({ description: "False if there may be more overlaps than are listed" }),
  }),
  example: { response: { overlaps: [{ prefixes: ["INV", "OLD"], full_number: "INV111111" }], complete: true } },
  handler: async ({ prefix: pattern }, { backend, caller, readOptions }) => {
    const query = { limit: OVERLAPS_MAX, pattern } as const;
    const { overlaps, isComplete } = (await backend.query(listOverlaps, query, "linearizable", readOptions)).answer;
    return {
      overlaps: overlaps.map(({ prefixes, fullNumber }) => ({
        prefixes: prefixes.filter((prefix) => mayRead(caller, prefix)),
        full_number: fullNumber,
      })),
      complete: isComplete,
    };
  },
});
