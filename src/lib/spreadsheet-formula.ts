/** So people keep zeros from getting lost: ="0012". */
const TEXT = /^="([^"]*)"$/;
/** =HYPERLINK("https://…";"0012"), whatever the function is called in the spreadsheet's language. */
const LINK = /^=[\p{L}_.]+\("[^"]*[:/#][^"]*"\s*[,;]\s*"?([^"()]*)"?\)$/u;

/** What a spreadsheet shows of a formula, where the formula tells it; otherwise the formula. */
export function shownByFormula(text: string): string {
  if (!text.startsWith("=")) return text;
  return (TEXT.exec(text)?.[1] ?? LINK.exec(text)?.[1])?.trim() ?? text;
}
