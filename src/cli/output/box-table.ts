import stringWidth from "string-width";

const PRINTABLE_ASCII = /^[ -~]*$/;

/** In characters of a terminal. */
export function widthOf(text: string): number {
  return PRINTABLE_ASCII.test(text) ? text.length : stringWidth(text);
}

export interface TableParts {
  /** Wide enough for what is not to be cut. */
  readonly widths: readonly number[];
  readonly headings?: readonly string[];
  /** How headings, or the first cell where there are none, are shown: it adds no width. */
  readonly emphasized: (text: string) => string;
}

/** A line at a time: there may be hundreds of thousands. */
export function* tableLines(
  rows: readonly (readonly string[])[],
  { widths, headings, emphasized }: TableParts,
): Generator<string, void, undefined> {
  const border = (left: string, middle: string, right: string) =>
    left + widths.map((width) => "─".repeat(width + 2)).join(middle) + right;
  const line = (cells: readonly string[], isBold: (place: number) => boolean) => {
    const shown = widths.map((width, place) => {
      const text = cut(cells[place] ?? "", width);
      return `${isBold(place) ? emphasized(text) : text}${" ".repeat(width - widthOf(text))}`;
    });
    return `│ ${shown.join(" │ ")} │`;
  };
  yield border("┌", "┬", "┐");
  if (headings !== undefined) yield line(headings, () => true);
  if (headings !== undefined && rows.length > 0) yield border("├", "┼", "┤");
  for (const row of rows) yield line(row, (place) => headings === undefined && place === 0);
  yield border("└", "┴", "┘");
}

function cut(text: string, width: number): string {
  return widthOf(text) <= width ? text : `${beginning(text, width - 1)}…`;
}

/** @param width for at least one character @returns pieces that are no wider */
export function wrapped(text: string, width: number): readonly string[] {
  if (widthOf(text) <= width) return [text];
  const pieces: string[] = [];
  for (let rest = text; rest !== ""; ) {
    const piece = beginning(rest, width);
    pieces.push(piece);
    rest = rest.slice(piece.length);
  }
  return pieces;
}

function beginning(text: string, width: number): string {
  let [length, used] = [0, 0];
  for (const character of text) {
    used += widthOf(character);
    if (used > width) break;
    length += character.length;
  }
  return text.slice(0, length);
}
