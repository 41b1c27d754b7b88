const WHOLE = /^[+-]?\d{1,15}$/;

/** Parses a query value; undefined if it is absent or not a whole number. */
export function wholeNumber(text: string | undefined): number | undefined {
  return text !== undefined && WHOLE.test(text) ? Number(text) : undefined;
}

/** Parses a query value. One that is out of bounds counts as absent. */
export function boundedNumber(
  text: string | undefined,
  { least, most, preset }: { readonly least: number; readonly most: number; readonly preset: number },
): number {
  const value = wholeNumber(text);
  return value === undefined || value < least || value > most ? preset : value;
}
