/** A cell's text, or "" if it is a database's way of writing "no value". */
export function withoutNull(text = ""): string {
  return /^null$/i.test(text) || text === "\\N" ? "" : text;
}
