/**
 * Warns about the sites, partitions or document types of a sequence that differ only in letter case.
 * @param scopeKeys such as "site=BER", in any order, and perhaps repeated
 */
export function scopeTypos(prefix: string, scopeKeys: Iterable<string>): readonly string[] {
  const spellings = new Map<string, string>();
  return [...new Set(scopeKeys)].flatMap((key) => {
    const other = spellings.get(key.toLowerCase());
    if (other !== undefined) {
      return `${other} and ${key} of ${prefix} differ only in letter case, and count separately: if that is a mistake, fix the caller`;
    }
    spellings.set(key.toLowerCase(), key);
    return [];
  });
}
