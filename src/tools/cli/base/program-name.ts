import { shellWord } from "../../../lib/shell-word.js";

/** The command name to use in suggestions. Outside a project, `npx folio` would fetch an unrelated package. */
export const PROGRAM_NAME = "npx folio-numbers";

/** Quotes text as one shell word. Windows only understands double quotes. */
export function shellQuote(text: string, platform: NodeJS.Platform = process.platform): string {
  return platform === "win32" ? `"${text.replaceAll('"', '\\"')}"` : `'${text}'`;
}

/** Quotes a path for a suggested command, if it needs quotes. On Windows, a backslash doesn't. */
export function shellPath(path: string, platform: NodeJS.Platform = process.platform): string {
  if (platform !== "win32") return shellWord(path);
  return /^[\p{L}\p{N}.:_/\\-]+$/u.test(path) ? path : shellQuote(path, platform);
}
