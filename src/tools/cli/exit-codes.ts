import { Help } from "@commander-js/extra-typings";
import type { ExitCode } from "../api-calls/exit-code.js";

/** What each exit code of a command means. Commands start from the sets below, and add their own meanings. */
export type ExitCodes = { readonly [Code in ExitCode]?: string };

export const UNAVAILABLE = "no node reachable, no leader, or too many requests";
/** For a command that makes several changes, one after another. */
export const PARTLY_DONE = `${UNAVAILABLE}; some changes may have been made, so run it again to finish`;

export const LOCAL_CODES = {
  0: "success",
  1: "unexpected error, or the output could not be saved",
  2: "invalid command, value, file or folder, or not confirmed",
} as const;
export const CONNECTED_CODES = {
  ...LOCAL_CODES,
  5: "the API key is missing, invalid, or doesn't have the required role",
  6: `not executed: ${UNAVAILABLE}; safe to retry`,
} as const;
export const READ_CODES = {
  ...CONNECTED_CODES,
  3: "the node is too old for this command, or the server isn't Folio",
} as const;
export const WRITE_CODES = { ...READ_CODES, 7: "outcome unknown: the error message says how to go on safely" } as const;

/** What the codes mean in general: for `folio` itself, and for a group of commands. */
export const GENERAL_CODES: ExitCodes = {
  ...WRITE_CODES,
  3: "not found: no such sequence, number, member, key, product or endpoint",
  4: "conflict, or a check failed: each command's help has its own codes",
};

export const NO_SEQUENCE = "no such sequence";
export const NO_MATCH = "no such sequence, or none matches the pattern";
export const NOT_SHARED = "no such sequence, or the pattern's sequence isn't shared with tenants";
export const NO_SHOP = "invalid command, value or file, or the node doesn't serve the shop";
export const TOO_MANY_CLOSINGS = "the sequence would have too many separate closed periods";
export const FILE_EXISTS = "the file already exists";
export const TOO_NEW = "a sequence has settings that this version of folio doesn't know";

export const SEQUENCE_READ_CODES = { ...READ_CODES, 3: NO_SEQUENCE };
export const DRAW_CODES = {
  ...WRITE_CODES,
  3: "no such sequence, and a draw can't create it",
  4: "the sequence is inactive, suspended or used up, its rules or a closed period forbid the draw, or the key or document belongs to a different request or to numbers that were partly released or voided",
};

const MEANING_WIDTH = 75;

/** The last section of a help text. */
export function exitCodeHelp(meanings = GENERAL_CODES): string {
  const lines = Object.entries(meanings).map(
    ([code, meaning]) => `  ${code}  ${new Help().boxWrap(meaning, MEANING_WIDTH).replaceAll("\n", "\n     ")}`,
  );
  return `\nExit codes:\n${lines.join("\n")}`;
}
