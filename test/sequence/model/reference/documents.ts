/** Which ids name the same document (docs/reference/documents.md). */

const UUID_LEVEL = 12;
const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** The variants of a document id that a lookup tries, in order. From level 12 on, UUIDs ignore case. */
export function spellings(documentRef: string, level: number): readonly string[] {
  const id = documentRef.trim();
  return level >= UUID_LEVEL && UUID.test(id) ? [id, id.toLowerCase(), id.toUpperCase()] : [id];
}

export function isSameDocument(one: string, other: string, level: number): boolean {
  return spellings(one, level).some((id) => spellings(other, level).includes(id));
}

/** A UUID in mixed case is kept in lower case, where every lookup finds it. */
export function keptSpelling(documentRef: string, level: number): string {
  const [id = "", lower = id, upper = id] = spellings(documentRef, level);
  return id === upper ? id : lower;
}
