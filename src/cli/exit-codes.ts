import { Help } from "commander";
import type { ExitCode } from "../api-calls/exit-code.js";

type Meanings = { readonly [Code in ExitCode]?: string };

const LOCAL = {
  0: "success",
  1: "unexpected error, or the output could not be saved",
  2: "invalid command, value, file or folder, or not confirmed",
} as const;
const READ = {
  ...LOCAL,
  5: "the API key is missing, invalid, or doesn't have the required role",
  6: "not executed: no node reachable, no leader, or too many requests; safe to retry",
} as const;
const WRITE = { ...READ, 7: "outcome unknown: the error message says how to go on safely" } as const;

/** What the codes mean in general: for `folio` itself, and for a group of commands. */
export const GENERAL_CODES: Meanings = {
  ...WRITE,
  3: "not found: no such sequence, number, member, key or product",
  4: "conflict, or a check failed: each command's help has its own codes",
};

const NO_SEQUENCE = "no such sequence";
const NO_MATCH = "no such sequence, or none matches the pattern";
const NO_NUMBER = "no such sequence, number or reservation";
const NO_MEMBER = "the node is not a member";
const NO_PRODUCT = "no such product, or the node doesn't serve the shop";
const NO_SHOP = "the node doesn't serve the shop";
const FILE_EXISTS = "the file already exists";
const TOO_NEW = "a sequence has settings that this version of folio doesn't know";
const DAMAGED = "the data is damaged, or a file could not be read or written";

const SEQUENCE_READ = { ...READ, 3: NO_SEQUENCE };
const DRAW = {
  ...WRITE,
  3: "no such sequence, and a draw can't create it",
  4: "the sequence is inactive, suspended or used up, it doesn't allow this date, or the key or document was used for a different request",
};
const SETTLE = {
  ...WRITE,
  3: NO_NUMBER,
  4: "the number's state or a closed period forbids it, or the counter is ambiguous",
};
const STOCK_CHANGE = {
  ...WRITE,
  3: NO_PRODUCT,
  4: "the stock doesn't allow this change, or the key was used for a different one",
};
const MEMBER_CHANGE = { ...WRITE, 3: NO_MEMBER, 4: "the cluster rejected the change; the message says why" };
const NEW_KEY = { ...WRITE, 4: "the name is taken, or there are too many callers" };
const KEY_CHANGE = { ...WRITE, 3: "no caller has this name" };
const LAUNCHER = { 0: LOCAL[0], 1: "failed; the message says why", 2: "invalid command or value" };

/** The exit codes of every command. test/long/cli/every-command.test.ts fails if a command is missing. */
export const EXIT_CODES: Readonly<Record<string, Meanings>> = {
  next: DRAW,
  batch: DRAW,
  reserve: DRAW,
  confirm: {
    ...SETTLE,
    4: "the number's state or a closed period forbids it, the document has another number, or the counter is ambiguous",
  },
  release: SETTLE,
  void: SETTLE,
  gaps: { ...SEQUENCE_READ, 0: "success, whether or not there are gaps" },
  unconfirmed: { ...SEQUENCE_READ, 0: "success, whether or not numbers are unconfirmed" },
  validate: { ...SEQUENCE_READ, 0: "no series has a problem", 1: "a series has a problem, or the check itself failed" },
  status: SEQUENCE_READ,
  preview: { ...SEQUENCE_READ, 0: "success, even if a draw would be refused" },
  find: { ...READ, 3: "no number or document matches" },
  "config get": SEQUENCE_READ,
  "config set": {
    ...WRITE,
    3: "no sequence matches the pattern",
    4: "the change conflicts with issued numbers or another sequence, the version differs, or --keep-protections stopped it",
  },
  "config add-range": {
    ...WRITE,
    3: NO_SEQUENCE,
    4: "the range conflicts with the counter, or the definition kept changing",
  },
  "config remove-range": { ...WRITE, 3: "no such sequence or range", 4: "the range is in use, or is the only one" },
  "config export": { ...READ, 3: "there is no matching sequence to export", 4: TOO_NEW },
  "config list": READ,
  "config delete": {
    ...WRITE,
    3: NO_MATCH,
    4: "it has issued numbers, a profile or a permanent close forbids it, or the version differs",
  },
  "config refresh-zones": { ...WRITE, 4: "a definition was changed at the same time" },
  apply: {
    ...WRITE,
    4: "a definition was rejected or changed meanwhile, --check found a difference, or --keep-protections stopped it",
  },
  "tenants list": READ,
  "tenants add": { ...WRITE, 3: "there is no per-tenant definition to copy", 4: "it would restart a deleted sequence" },
  "tenants suspend": WRITE,
  "tenants resume": WRITE,
  reset: {
    ...WRITE,
    3: NO_SEQUENCE,
    4: "it needs --force, a profile or a permanent close forbids it, the version differs, or the key was used for a different reset",
  },
  import: {
    ...WRITE,
    2: "invalid command, value or list, or not confirmed",
    3: NO_SEQUENCE,
    4: "the list conflicts with the sequence's numbers, documents or closed periods",
  },
  "give-up-import": {
    ...WRITE,
    3: "no unfinished import ends at this number",
    4: "a draw or a restore has already passed its end",
  },
  reconcile: {
    ...SEQUENCE_READ,
    0: "the list matches the issued numbers",
    4: "the list differs from the issued numbers",
  },
  report: { ...READ, 3: NO_MATCH, 4: FILE_EXISTS },
  close: { ...WRITE, 3: NO_MATCH, 4: "the report's file already exists" },
  "correct-date": {
    ...WRITE,
    3: "no such sequence, number or document",
    4: "a closed period, the number's state or the sequence's rules forbid this date",
  },
  "periods list": SEQUENCE_READ,
  "periods close": { ...WRITE, 3: NO_SEQUENCE },
  "periods open": { ...WRITE, 3: NO_SEQUENCE, 4: "the period is closed permanently" },
  audit: SEQUENCE_READ,
  events: READ,
  export: { ...READ, 3: NO_MATCH, 4: FILE_EXISTS },
  checkpoints: {
    ...READ,
    3: "no such sequence; with --keys, there are no records yet, or a node is in another cluster",
  },
  summary: { ...READ, 3: NO_MATCH },
  verify: {
    0: "every file is intact",
    1: "a file could not be read, or the output could not be saved",
    2: "invalid command or value, or a file is missing or not of a kind that can be verified",
    4: "a file was altered, is incomplete, or doesn't match its signature or checkpoint",
  },
  "stock add": STOCK_CHANGE,
  "stock take": STOCK_CHANGE,
  "stock count": STOCK_CHANGE,
  "stock move": STOCK_CHANGE,
  "stock history": { ...READ, 3: NO_PRODUCT },
  "stock import": { ...WRITE, 3: NO_SHOP, 4: "some products were rejected" },
  "stock export": { ...READ, 3: NO_SHOP, 4: FILE_EXISTS },
  "stock allotments": { ...READ, 3: "no such product, or the address isn't an inventory API" },
  "stock allot": { ...WRITE, 3: "no such product", 4: "the stock doesn't allow this allotment" },
  "members list": { ...READ, 6: "no node responded, or --wait timed out" },
  "members add": { ...WRITE, 4: MEMBER_CHANGE[4] },
  "members promote": MEMBER_CHANGE,
  "members remove": MEMBER_CHANGE,
  "members resize": { ...WRITE, 6: "no node responded, or the size wasn't reached in time; safe to retry" },
  "members transfer": MEMBER_CHANGE,
  "members dismiss": { ...WRITE, 4: MEMBER_CHANGE[4] },
  "members trust": { ...MEMBER_CHANGE, 4: "the node's state isn't disputed, or can't be trusted" },
  "keys list": READ,
  "keys create": NEW_KEY,
  "keys make": NEW_KEY,
  "keys rotate": { ...KEY_CHANGE, 4: "the caller has too many keys" },
  "keys change": { ...KEY_CHANGE, 4: "the new name is taken" },
  "keys revoke": KEY_CHANGE,
  "keys end": KEY_CHANGE,
  "clock set-back": WRITE,
  "change-settings": { ...WRITE, 4: "the idempotency keys in use don't fit below the new maximum" },
  "end-skipping": WRITE,
  demo: { ...WRITE, 3: "the node doesn't serve demos", 4: "the leader could not be stopped, or a draw was rejected" },
  doctor: { ...LOCAL, 0: "everything is fine", 1: "the cluster has problems or is not safe", 6: "no node responded" },
  "debug bundle": { ...LOCAL, 0: "success, even if no node responded", 4: FILE_EXISTS },
  completion: LOCAL,
  node: {
    0: "stopped gracefully by SIGTERM, SIGINT or (on a terminal) SIGHUP; a second signal exits immediately with 1",
    1: "failed to start, or hit a fatal error; see the last log line (stderr if LOG_LEVEL=silent)",
    2: "invalid configuration",
  },
  cluster: { ...LAUNCHER, 0: "success, or the cluster was stopped by a signal" },
  "cluster add": LAUNCHER,
  "cluster remove": { ...LAUNCHER, 2: "invalid command or value, or no such node" },
  certs: { ...LAUNCHER, 1: "a file could not be written" },
  backup: { ...READ, 1: "the backup arrived damaged, or could not be saved", 4: FILE_EXISTS },
  restore: {
    ...LOCAL,
    1: DAMAGED,
    4: "the folder is in use or not empty, or this restore isn't safe; the message says why",
  },
  archive: { ...LOCAL, 1: DAMAGED },
  "start-afresh": { ...LOCAL, 1: DAMAGED },
  recover: { ...LOCAL, 1: DAMAGED, 4: "the folder is in use, or can't be recovered safely; the message says why" },
  repair: {
    ...LOCAL,
    4: "the folder is in use or another node's, or the cluster rejected the removal",
    6: "no leader could be reached; safe to retry",
    7: WRITE[7],
  },
};

const MEANING_WIDTH = 75;

/** The last section of a help text. */
export function exitCodeHelp(meanings = GENERAL_CODES): string {
  const lines = Object.entries(meanings).map(
    ([code, meaning]) => `  ${code}  ${new Help().boxWrap(meaning, MEANING_WIDTH).replaceAll("\n", "\n     ")}`,
  );
  return `\nExit codes:\n${lines.join("\n")}`;
}
