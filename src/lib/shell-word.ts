/** Quotes text so that it stays text if it is pasted into a shell. */
export function shellWord(text: string): string {
  if (/^[\p{L}\p{N}=.,:_/-]+$/u.test(text)) return text;
  return /["$`\\!]/.test(text) ? `'${text.replaceAll("'", "'\\''")}'` : `"${text}"`;
}
