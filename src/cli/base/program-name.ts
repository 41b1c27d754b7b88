/** How to run this program again. Outside a project, `npx folio` would fetch an unrelated package. */
export const PROGRAM_NAME = "npx folio-numbers";

/** A text as one word of a command line. On Windows only double quotes hold one together. */
export function quotedWord(text: string, platform: NodeJS.Platform = process.platform): string {
  return platform === "win32" ? `"${text.replaceAll('"', '\\"')}"` : `'${text}'`;
}
