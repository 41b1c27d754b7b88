const WHOLE = /^[+-]?\d{1,15}$/;

/** undefined: there is none, or it is no whole number. */
export function wholeNumber(text: string | undefined): number | undefined {
  return text !== undefined && WHOLE.test(text) ? Number(text) : undefined;
}

/** What is not within bounds counts as absent. */
export function within(
  text: string | undefined,
  { least, most, preset }: { readonly least: number; readonly most: number; readonly preset: number },
): number {
  const value = wholeNumber(text);
  return value === undefined || value < least || value > most ? preset : value;
}
