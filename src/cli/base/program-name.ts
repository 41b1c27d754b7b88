/** How to run this program again. Outside a project, `npx folio` would fetch an unrelated package. */
export const PROGRAM_NAME = "npx folio-numbers";

/** Quotes text as one shell word. Windows only understands double quotes. */
export function shellQuote(text: string, platform: NodeJS.Platform = process.platform): string {
  return platform === "win32" ? `"${text.replaceAll('"', '\\"')}"` : `'${text}'`;
}
