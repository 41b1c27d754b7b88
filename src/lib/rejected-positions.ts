// A call that takes a list says which of its items were rejected. Positions count from 0.

/** The positions that a problem's `errors` name as a whole, as in numbers/3 or documents/3. */
export function rejectedPositions(errors: unknown): number[] {
  if (!Array.isArray(errors)) return [];
  return errors.flatMap((error) => /^(?:numbers|documents)\/(\d+)$/.exec(error?.field)?.[1] ?? []).map(Number);
}

/** Writes ascending positions compactly, for gRPC's small trailers: "1,5-9". */
export function formatPositions(positions: readonly number[]): string {
  const runs: { first: number; last: number }[] = [];
  for (const position of positions) {
    const run = runs.at(-1);
    if (run?.last === position - 1) run.last = position;
    else runs.push({ first: position, last: position });
  }
  return runs.map(({ first, last }) => (first === last ? first : `${first}-${last}`)).join(",");
}

/** The inverse of `formatPositions`. A list has at most 1000 items, so a position has at most three digits. */
export function parsePositions(text: string): number[] {
  return text.split(",").flatMap((run) => {
    const [, first, last = first] = /^(\d{1,3})(?:-(\d{1,3}))?$/.exec(run) ?? [];
    if (first === undefined) return [];
    return Array.from({ length: Number(last) - Number(first) + 1 }, (_, offset) => Number(first) + offset);
  });
}
