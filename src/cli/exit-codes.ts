import { Help } from "commander";
import type { ExitCode } from "../api-calls/exit-code.js";

type Meanings = { readonly [Code in ExitCode]?: string };

const UNAVAILABLE = "no node reachable, no leader, or too many requests";
/** For a command that makes several changes, one after another. */
const PARTLY_DONE = `${UNAVAILABLE}; some changes may have been made, so run it again to finish`;

const LOCAL = {
  0: "success",
  1: "unexpected error, or the output could not be saved",
  2: "invalid command, value, file or folder, or not confirmed",
} as const;
const CONNECTED = {
  ...LOCAL,
  5: "the API key is missing, invalid, or doesn't have the required role",
  6: `not executed: ${UNAVAILABLE}; safe to retry`,
} as const;
const READ = { ...CONNECTED, 3: "the node is too old for this command, or the server isn't Folio" } as const;
const WRITE = { ...READ, 7: "outcome unknown: the error message says how to go on safely" } as const;

/** What the codes mean in general: for `folio` itself, and for a group of commands. */
export const GENERAL_CODES: Meanings = {
  ...WRITE,
  3: "not found: no such sequence, number, member, key, product or endpoint",
  4: "conflict, or a check failed: each command's help has its own codes",
};

const NO_SEQUENCE = "no such sequence";
const NO_MATCH = "no such sequence, or none matches the pattern";
const NOT_SHARED = "no such sequence, or the pattern's sequence isn't shared with tenants";
const NO_NUMBER = "no such sequence, number or reservation";
const NO_MEMBER = "the node is not a member";
const NO_PRODUCT = "no such product, or the node doesn't serve the shop";
const NO_SHOP = "invalid command, value or file, or the node doesn't serve the shop";
const REST_PORT = "invalid command or value, or the address is a REST port instead of an inventory port";
const TOO_MANY_CLOSINGS = "the sequence would have too many separate closed periods";
const FILE_EXISTS = "the file already exists";
const TOO_NEW = "a sequence has settings that this version of folio doesn't know";

const SEQUENCE_READ = { ...READ, 3: NO_SEQUENCE };
const DRAW = {
  ...WRITE,
  3: "no such sequence, and a draw can't create it",
  4: "the sequence is inactive, suspended or used up, its rules or a closed period forbid the draw, or the key or document belongs to a different request or to numbers that were partly released or voided",
};
const SETTLE_CONFLICT =
  "the number's state or a closed period forbids it, it belongs to another draw or scope, or the counter is ambiguous";
const SETTLE = {
  ...WRITE,
  2: "invalid command, value or list, or not confirmed",
  6: `not executed: ${UNAVAILABLE}; safe to retry. With --file, some numbers may have changed`,
};
const IN_FILE = "; with --file, any number has a problem";
const STOCK_CHANGE = { ...WRITE, 3: NO_PRODUCT };
const SUSPENSION = { ...WRITE, 0: "success, even if the tenant has no sequences" };
const MEMBER_CHANGE = { ...WRITE, 3: NO_MEMBER, 4: "the cluster rejected the change; the message says why" };
const NEW_KEY = { ...WRITE, 4: "the name is taken, or there are too many callers" };
const KEY_CHANGE = { ...WRITE, 3: "no caller has this name" };
const LAUNCHER = { 0: LOCAL[0], 1: "failed; the message says why", 2: "invalid command or value" };

/**
 * The exit codes of every command. test/long/cli/every-command.test.ts fails if a command is missing, and
 * test/cli/harness/in-process.ts fails any test whose command returns a code that isn't listed here.
 */
export const EXIT_CODES: Readonly<Record<string, Meanings>> = {
  next: DRAW,
  batch: DRAW,
  reserve: {
    ...DRAW,
    4: "the sequence is inactive, suspended or used up, its rules or a closed period forbid the reservation, or the key can't be used again",
  },
  confirm: {
    ...SETTLE,
    3: NO_NUMBER,
    4: `the reservation has expired or can't draw its numbers, the document has another number, ${SETTLE_CONFLICT}${IN_FILE}`,
  },
  release: { ...SETTLE, 3: NO_NUMBER, 4: `a shop document uses the number, ${SETTLE_CONFLICT}${IN_FILE}` },
  void: { ...SETTLE, 3: "no such sequence or number", 4: `${SETTLE_CONFLICT}${IN_FILE}` },
  gaps: { ...SEQUENCE_READ, 0: "success, whether or not there are gaps" },
  unconfirmed: { ...SEQUENCE_READ, 0: "success, whether or not numbers are unconfirmed" },
  validate: { ...SEQUENCE_READ, 0: "no series has a problem", 1: "a series has a problem, or the check itself failed" },
  status: SEQUENCE_READ,
  preview: { ...SEQUENCE_READ, 0: "success, even if a draw would be refused" },
  find: { ...READ, 3: "no such sequence, number or document" },
  "config get": SEQUENCE_READ,
  "config set": {
    ...WRITE,
    3: "no sequence matches the pattern, or the sequence for --update-copies doesn't exist",
    4: "the change conflicts with issued numbers or another sequence, the version differs, or --keep-protections stopped it",
    6: `${UNAVAILABLE}; with a pattern or --update-copies, some sequences may have changed`,
  },
  "config add-range": {
    ...WRITE,
    2: "invalid command or value, the range overlaps another, or not confirmed",
    3: NO_SEQUENCE,
    4: "the range conflicts with the counter, or the definition kept changing",
  },
  "config remove-range": {
    ...WRITE,
    3: "no such sequence or range",
    4: "the range is in use or is the only one, or the definition kept changing",
  },
  "config export": {
    ...READ,
    2: "invalid command or value, or the definitions don't fit in one file",
    3: "there is no matching sequence to export",
    4: TOO_NEW,
  },
  "config list": READ,
  "config delete": {
    ...WRITE,
    3: NO_SEQUENCE,
    4: "it has issued numbers and needs --force, a profile or a permanent close forbids it, or the version differs",
  },
  "config refresh-zones": { ...WRITE, 4: "a definition was changed at the same time", 6: PARTLY_DONE },
  apply: {
    ...WRITE,
    2: "invalid command, file or definition, or not confirmed",
    4: "a definition conflicts with the cluster or changed meanwhile, --check found a difference, or --keep-protections stopped it",
    6: PARTLY_DONE,
  },
  "tenants list": READ,
  "tenants add": {
    ...WRITE,
    3: "there is no per-tenant definition to copy",
    4: "it would restart a deleted sequence",
    6: PARTLY_DONE,
  },
  "tenants suspend": SUSPENSION,
  "tenants resume": SUSPENSION,
  reset: {
    ...WRITE,
    3: NO_SEQUENCE,
    4: "it needs --force, a profile or a permanent close forbids it, the version differs, or the key was used for a different reset",
  },
  import: {
    ...WRITE,
    2: "invalid command, value or list, or not confirmed",
    3: NOT_SHARED,
    4: `the list conflicts with the sequence's numbers, documents or closed periods, the definition changed meanwhile, the tenant is suspended, or ${TOO_NEW}`,
    6: PARTLY_DONE,
  },
  "give-up-import": {
    ...WRITE,
    3: "no such sequence, or no unfinished import ends at this number",
    4: "a draw or a restore has already passed its end",
  },
  reconcile: {
    ...READ,
    0: "no differences were found; the output says what wasn't compared",
    2: "invalid command, value or list",
    3: NOT_SHARED,
    4: `the list differs from the issued numbers, nothing was compared because they are misspelt, or ${TOO_NEW}`,
  },
  report: SEQUENCE_READ,
  close: {
    ...WRITE,
    1: "unexpected error, or the report could not be saved; the period may already be closed",
    3: NO_MATCH,
    4: `two reports would have the same file name, or ${TOO_MANY_CLOSINGS}`,
    6: `${UNAVAILABLE}; the period may already be closed, but it is safe to retry`,
  },
  "correct-date": {
    ...WRITE,
    3: "no such sequence or number",
    4: "a closed period, the number's state or the sequence's rules forbid this date",
  },
  "periods list": SEQUENCE_READ,
  "periods close": { ...WRITE, 3: NO_SEQUENCE, 4: TOO_MANY_CLOSINGS },
  "periods open": { ...WRITE, 3: NO_SEQUENCE, 4: `the period is closed permanently, or ${TOO_MANY_CLOSINGS}` },
  audit: SEQUENCE_READ,
  events: { ...READ, 0: "success, even if the sequence doesn't exist" },
  export: {
    ...READ,
    0: "success; a pattern skips existing files unless you pass --force",
    3: NO_MATCH,
    4: `${FILE_EXISTS}, or two sequences would have the same file name`,
  },
  checkpoints: {
    ...READ,
    3: "no such sequence; with --keys, there are no records yet, or a node is in another cluster",
  },
  summary: SEQUENCE_READ,
  verify: {
    0: "every file is intact",
    1: "a file could not be read, or the output could not be saved",
    2: "invalid command or value, no public key in --key, a missing or unsupported file, a damaged backup or ZIP file, or a --checkpoint file that is invalid, has an untrusted key or is for another sequence",
    4: "a file was altered, is incomplete, or doesn't match its signature or checkpoint",
  },
  "stock add": { ...STOCK_CHANGE, 4: "the key was used for a different change" },
  "stock take": { ...STOCK_CHANGE, 4: "there is too little stock, or the key was used for a different change" },
  "stock count": {
    ...STOCK_CHANGE,
    4: "orders hold more than was counted, the stock kept changing, or the key was used for a different change",
  },
  "stock move": {
    ...STOCK_CHANGE,
    3: "no such product or store, or the node doesn't serve the shop",
    4: "there is too little stock, --from needs --force, or the key was used for a different change",
  },
  "stock history": {
    ...CONNECTED,
    0: "success, even if the product doesn't exist",
    2: NO_SHOP,
    3: "the server isn't Folio, so a day such as yesterday can't be resolved",
  },
  "stock import": {
    ...CONNECTED,
    0: "success, even if existing products or bad rows were skipped",
    2: NO_SHOP,
    4: "some products were rejected, or would be in a dry run",
    6: PARTLY_DONE,
    7: WRITE[7],
  },
  "stock export": { ...CONNECTED, 2: NO_SHOP, 4: FILE_EXISTS },
  "stock allotments": { ...READ, 2: REST_PORT, 3: "the server has no inventory API" },
  "stock allot": {
    ...WRITE,
    2: REST_PORT,
    3: "no such product, or the server has no inventory API",
    4: "there is too little stock, or a smaller allotment needs --force",
  },
  "members list": {
    ...READ,
    0: "success; without --wait, even if the cluster is unhealthy",
    6: "no node responded, or --wait timed out",
  },
  "members add": {
    ...WRITE,
    0: "success; even with --voter, the node stays a learner if it doesn't catch up in time",
    4: "the new node didn't respond, or the cluster rejected it; the message says why",
  },
  "members promote": MEMBER_CHANGE,
  "members remove": { ...MEMBER_CHANGE, 3: `${NO_MEMBER}, and --final wasn't given` },
  "members resize": { ...CONNECTED, 6: "no node responded, or the size wasn't reached in time; safe to retry" },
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
  demo: {
    ...WRITE,
    0: "the demo ran; its summary has the result",
    1: "a draw was rejected, an unexpected error occurred, or the output could not be saved",
    3: "the node doesn't serve demos",
    4: "the leader could not be stopped",
  },
  doctor: {
    ...LOCAL,
    0: "everything is fine",
    1: "the cluster has problems or is not safe, --data-dir has problems, or the check itself failed",
    6: "no node responded, or none accepted the API key",
  },
  "debug bundle": { ...LOCAL, 0: "success, even if no node responded", 4: FILE_EXISTS },
  completion: { ...LOCAL, 2: "invalid command or shell" },
  node: {
    0: "stopped gracefully by SIGTERM, SIGINT or (on a terminal) SIGHUP; a second signal exits immediately with 1",
    1: "failed to start, or hit a fatal error; see the last log line (stderr if LOG_LEVEL=silent)",
    2: "invalid command or configuration",
  },
  cluster: { ...LAUNCHER, 0: "the cluster was stopped by a signal", 2: "invalid command, value or data folder" },
  "cluster add": LAUNCHER,
  "cluster remove": { ...LAUNCHER, 2: "invalid command or value, or no such node" },
  certs: {
    ...LOCAL,
    1: "a file could not be read or written",
    2: "invalid command or value, or the folder's CA can't be used",
  },
  backup: { ...READ, 1: "the backup arrived damaged, or could not be saved", 4: FILE_EXISTS },
  restore: {
    ...LOCAL,
    1: "the archive or a data folder is damaged, or could not be read or written",
    2: "invalid command, value or folder, a missing or damaged backup file, a choice such as --safety-distance is needed, or not confirmed",
    4: "the folder is in use or not empty, or this restore isn't safe; the message says why",
  },
  archive: {
    ...LOCAL,
    0: "success, even if nothing can be restored",
    1: "the archive could not be read, or the output could not be saved",
  },
  "start-afresh": { ...LOCAL, 1: "the archive could not be read or written, or the output could not be saved" },
  recover: {
    ...LOCAL,
    1: "the data is damaged, or a file or the archive could not be read or written",
    4: "the folder is in use, is another node's, or can't be recovered safely; the message says why",
  },
  repair: {
    ...LOCAL,
    4: "the folder is in use or another node's, the node is still running or isn't a member, or the cluster rejected the removal",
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
