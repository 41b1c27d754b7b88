/** Removes case and accents, so that Soren finds Søren. */
export function searchText(text: string): string {
  const letters = text.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");
  return letters.replaceAll("ß", "ss").replace(/[łøđæœı]/g, (letter) => PLAIN_LETTERS[letter] ?? letter);
}

/** Letters that Unicode doesn't decompose into a base letter and an accent. */
const PLAIN_LETTERS: Readonly<Record<string, string>> = { ł: "l", ø: "o", đ: "d", æ: "ae", œ: "oe", ı: "i" };
