import { Command, CommanderError, type CommandUnknownOpts } from "@commander-js/extra-typings";
import { FolioError } from "../../client/error.js";
import { escapeInvisible } from "../../lib/escape-invisible.js";
import { installRaftWording } from "../../server/public/basics.js";
import { CommandFailure, errorCause } from "../api-calls/errors.js";
import { exitCode, exitCodeOf } from "../api-calls/exit-code.js";
import { outcomesOf } from "./base/define-command.js";
import { withHint, withoutUnsafeSuggestions } from "./base/unknown-command.js";
import type { Effect } from "./effects.js";
import { exitCodeHelp } from "./exit-codes.js";
import { overview } from "./help.js";
import { setOutputRole } from "./output/output-guard.js";

/** The `folio` command around the given subcommands. */
export function buildProgram(version: string, subcommands: readonly CommandUnknownOpts[]): CommandUnknownOpts {
  const program = new Command("folio")
    .version(version)
    .showHelpAfterError("(run folio --help for more)")
    .configureHelp({ formatHelp: () => overview });
  for (const subcommand of subcommands) program.addCommand(subcommand);
  for (const subcommand of subcommands) addExitCodes(subcommand);
  overrideExits(program);
  program.configureOutput({ outputError: (text, write) => write(withoutUnsafeSuggestions(withHint(text))) });
  return program;
}

function addExitCodes(command: CommandUnknownOpts): void {
  command.addHelpText("after", () => exitCodeHelp(outcomesOf(command)?.exitCodes));
  for (const subcommand of command.commands) addExitCodes(subcommand);
}

/** Stops Commander from exiting the process (with 1 for every usage error) and from suggesting destructive commands. */
function overrideExits(command: CommandUnknownOpts): void {
  command.exitOverride().configureOutput({ outputError: (text, write) => write(withoutUnsafeSuggestions(text)) });
  for (const subcommand of command.commands) overrideExits(subcommand);
}

/** Runs the command line, and prints any error to stderr as one line. @returns the exit code */
export async function runProgram(program: CommandUnknownOpts, args: readonly string[]): Promise<number> {
  installRaftWording();
  let effect: Effect | undefined;
  program.hook("preAction", (_program, command) => {
    effect = outcomesOf(command)?.effect;
    setOutputRole({ isListing: effect?.kind === "listing", ifUnsaved: effect?.ifUnsaved });
  });
  try {
    await program.parseAsync(args, { from: "user" });
    return exitCode.ok;
  } catch (error) {
    // Commander has already printed its message. --help and --version also end up here.
    if (error instanceof CommanderError) return error.exitCode === 0 ? exitCode.ok : exitCode.usage;
    if (error instanceof FolioError) return fail(exitCodeOf(error.code), formatError(error), effect);
    if (error instanceof CommandFailure) return fail(error.exitCode, `folio: ${oneLine(error.message)}`, effect);
    process.stderr.write(`folio: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
    return exitCode.unexpected;
  }
}

/** Prints a failure, and how to go on if its outcome is unknown. @returns the exit code */
function fail(code: number, message: string, effect: Effect | undefined): number {
  const advice = code === exitCode.outcomeUnknown ? effect?.ifUnknown : undefined;
  process.stderr.write(advice === undefined ? `${message}\n` : `${message.replace(/\.$/, "")}. ${advice}\n`);
  return code;
}

/**
 * Formats an error with its code, its field unless the message names it, and the request id to search the node's logs
 * for.
 */
function formatError(error: FolioError): string {
  const field = error.field === "" || error.message.includes(error.field) ? "" : `${error.field}: `;
  const sentence = `folio: ${error.code}: ${field}${oneLine(error.message)}${hintFor(error)}`;
  if (error.isUnreached) return `${sentence}; set the nodes' addresses with --server or FOLIO_SERVER`;
  return error.requestId === "" ? sentence : `${sentence} (request ${error.requestId})`;
}

function hintFor(error: FolioError): string {
  const cause = errorCause(error);
  if (cause === "tokenRejected") return "; set FOLIO_TOKEN to a valid one";
  if (error.code === "UNAUTHENTICATED") return "; set FOLIO_API_KEY to your key";
  return cause === "tlsRequired" ? " in --server or FOLIO_SERVER, and name ca.crt in --ca or FOLIO_CA" : "";
}

function oneLine(text: string): string {
  return escapeInvisible(text.replace(/\s+/g, " "));
}
