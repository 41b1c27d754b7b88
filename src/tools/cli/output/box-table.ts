import stringWidth from "string-width";

const PRINTABLE_ASCII = /^[ -~]*$/;

/** The width of the text in terminal columns. */
export function widthOf(text: string): number {
  return PRINTABLE_ASCII.test(text) ? text.length : stringWidth(text);
}

export interface TableParts {
  /** The width of each column. Longer cells are truncated. */
  readonly widths: readonly number[];
  readonly headings?: readonly string[];
  /** Highlights the headings, or each row's first cell if there are none. Must not change the width. */
  readonly emphasized: (text: string) => string;
}

/** Yields a table line by line, since it may have hundreds of thousands of rows. */
export function* tableLines(
  rows: readonly (readonly string[])[],
  { widths, headings, emphasized }: TableParts,
): Generator<string, void, undefined> {
  const border = (left: string, middle: string, right: string) =>
    left + widths.map((width) => "─".repeat(width + 2)).join(middle) + right;
  const line = (cells: readonly string[], isBold: (index: number) => boolean) => {
    const shown = widths.map((width, index) => {
      const text = truncate(cells[index] ?? "", width);
      return `${isBold(index) ? emphasized(text) : text}${" ".repeat(width - widthOf(text))}`;
    });
    return `│ ${shown.join(" │ ")} │`;
  };
  yield border("┌", "┬", "┐");
  if (headings !== undefined) yield line(headings, () => true);
  if (headings !== undefined && rows.length > 0) yield border("├", "┼", "┤");
  for (const row of rows) yield line(row, (index) => headings === undefined && index === 0);
  yield border("└", "┴", "┘");
}

function truncate(text: string, width: number): string {
  return widthOf(text) <= width ? text : `${beginning(text, width - 1)}…`;
}

/** Splits text into lines of at most this width, which must fit at least one character. */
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
