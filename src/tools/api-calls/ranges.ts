import { orShared } from "./audit-reader.js";
import type { Api } from "./calls.js";
import { CommandFailure, errorCode, unless } from "./errors.js";
import { exitCode } from "./exit-code.js";
import type { Definition } from "./responses.js";

export type Range = Definition["ranges"][number];

/** How often a change is tried. An attempt is only repeated if another client changed the definition in between. */
const ATTEMPTS_MAX = 20;

/**
 * A definition's granted ranges. If it lists none but has a maximum, its start, maximum and validity dates form a
 * single range.
 */
export function rangesOf({ ranges = [], start, maximum, valid_from, valid_until }: Definition): readonly Range[] {
  return ranges.length > 0 || maximum === Number.MAX_SAFE_INTEGER
    ? ranges
    : [{ start, maximum, valid_from, valid_until }];
}

/** Adds a range and keeps the others. Adding it again changes nothing. */
export function addRange(api: Api, prefix: string, added: Range, clientId?: string): Promise<Definition> {
  return changeRanges(api, prefix, clientId, (ranges) => withRange(ranges, added));
}

function withRange(ranges: readonly Range[], added: Range): readonly Range[] {
  const isAdded = (range: Range) => Object.entries(added).every(([name, value]) => Reflect.get(range, name) === value);
  return [...ranges.filter((range) => !isAdded(range)), added].sort((a, b) => a.start - b.start);
}

/** If adding the range would turn its numbers into gaps, returns a warning for the user to confirm first. */
export async function addedGapsWarning(api: Api, prefix: string, added: Range): Promise<string | undefined> {
  const ranges = withRange(rangesOf(await api.call("getDefinition", orShared(prefix))), added);
  const plan = api.call("planSequences", { sequences: [{ prefix, ranges }] }, { repeatability: "read" });
  // Ignore invalid values here. The real request will report them, with a clearer field name.
  const [planned] = (await unless(["VALIDATION_ERROR"], plan))?.sequences ?? [];
  return planned?.creates_gaps ? planned.warning : undefined;
}

/** Removes the range that begins at `start`, and keeps the others. */
export function removeRange(api: Api, prefix: string, start: number, clientId?: string): Promise<Definition> {
  return changeRanges(api, prefix, clientId, (ranges) => {
    const others = ranges.filter((range) => range.start !== start);
    if (others.length === ranges.length) {
      throw new CommandFailure(exitCode.notFound, `${prefix} has no range that starts at ${start}`);
    }
    // An empty list means "no ranges", so the sequence would keep drawing between its start and its maximum.
    if (others.length > 0) return others;
    throw new CommandFailure(exitCode.conflict, `this is the only range of ${prefix}: add the next one first`);
  });
}

/**
 * Edits the list of ranges. The API replaces the whole list, so the request is conditional on the version that was
 * read, and is retried if another client changed it.
 */
async function changeRanges(
  api: Api,
  prefix: string,
  clientId: string | undefined,
  change: (ranges: readonly Range[]) => readonly Range[],
): Promise<Definition> {
  for (let attempt = 1; ; attempt++) {
    const definition = await api.call("getDefinition", orShared(prefix));
    const { version } = definition;
    const headers: Record<string, string> = version === 0 ? { "if-none-match": "*" } : { "if-match": `"${version}"` };
    const request = { prefix, ranges: change(rangesOf(definition)), client_id: clientId };
    try {
      return await api.call("setDefinition", request, { headers });
    } catch (error) {
      if (errorCode(error) !== "PRECONDITION_FAILED" || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}
