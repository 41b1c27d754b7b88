import { Command, CommanderError } from "commander";
import { CommandFailure } from "../admin/errors.js";
import { exitCode, exitCodeHelp, exitCodeOf } from "../admin/exit-code.js";
import { FolioError } from "../client/error.js";
import { visibleText } from "../lib/escape-invisible.js";
import { PROGRAM_NAME } from "./base/program-name.js";
import { withHint, withoutDanger } from "./base/unknown-command.js";

/** The `folio` command around the given subcommands. */
export function buildProgram(version: string, subcommands: readonly Command[]): Command {
  const program = new Command("folio")
    .description("sequential document numbers from a replicated cluster")
    .version(version)
    .showHelpAfterError("(run folio --help for more)")
    .addHelpText("after", `\nWithout a global install, type ${PROGRAM_NAME} wherever help and messages say folio.`)
    .addHelpText("after", exitCodeHelp);
  for (const subcommand of subcommands) program.addCommand(subcommand);
  settle(program);
  program.configureOutput({ outputError: (text, write) => write(withoutDanger(withHint(text))) });
  return program;
}

/** Commander would end the process itself, with 1 for every error of usage, and suggest any command. */
function settle(command: Command): void {
  command.exitOverride().configureOutput({ outputError: (text, write) => write(withoutDanger(text)) });
  for (const subcommand of command.commands) settle(subcommand);
}

/** Runs the command line. @returns the exit code; what went wrong is on stderr, in one sentence */
export async function runProgram(program: Command, parameters: readonly string[]): Promise<number> {
  try {
    await program.parseAsync(parameters, { from: "user" });
    return exitCode.ok;
  } catch (error) {
    // Commander has written its message already; --help and --version come here, too.
    if (error instanceof CommanderError) return error.exitCode === 0 ? exitCode.ok : exitCode.usage;
    if (error instanceof FolioError) {
      process.stderr.write(`${sentenceOf(error)}\n`);
      return exitCodeOf(error.code);
    }
    if (error instanceof CommandFailure) {
      process.stderr.write(`folio: ${oneLine(error.message)}\n`);
      return error.exitCode;
    }
    process.stderr.write(`folio: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
    return exitCode.unexpected;
  }
}

/** Names the code, the field where the sentence does not, and the request id to search for in the node's logs. */
function sentenceOf(error: FolioError): string {
  const field = error.field === "" || error.message.includes(error.field) ? "" : `${error.field}: `;
  const hint = error.code === "UNAUTHENTICATED" ? "; set FOLIO_API_KEY to your key" : "";
  const sentence = `folio: ${error.code}: ${field}${oneLine(error.message)}${hint}`;
  if (error.isUnreached) return `${sentence}; set the nodes' addresses with --server or FOLIO_SERVER`;
  return error.requestId === "" ? sentence : `${sentence} (request ${error.requestId})`;
}

function oneLine(text: string): string {
  return visibleText(text.replace(/\s+/g, " "));
}
