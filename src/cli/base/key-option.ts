import { createInterface } from "node:readline";
import { Writable } from "node:stream";
import { type Command, Option } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { plainText } from "../../node/config/unquote.js";

/** The value that makes the command prompt for the key, or read it from stdin: `--api-key - < key.txt`. */
const FROM_STDIN = "-";
const HELP = "sent as X-API-Key; other users can see a command's options, so prefer FOLIO_API_KEY, or - to be prompted";

/** Adds --api-key. @param preset the default key */
export function addKeyOption(command: Command, preset?: string): Command {
  const option = new Option("--api-key <key>", HELP).env("FOLIO_API_KEY").argParser(plainText);
  return command
    .addOption(preset === undefined ? option : option.default(preset))
    .hook("preAction", async (_command, action) => {
      if (action.opts()["apiKey"] === FROM_STDIN) action.setOptionValue("apiKey", await promptForKey());
    });
}

/** Reads the key from stdin without echoing it. @throws CommandFailure if it is empty */
async function promptForKey(): Promise<string> {
  const { stdin, stderr } = process;
  const isTerminal = stdin.isTTY === true;
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const reader = createInterface({ input: stdin, output: nowhere, terminal: isTerminal });
  if (isTerminal) stderr.write("API key: ");
  const line = await new Promise<string>((resolve) => {
    reader.once("line", resolve).once("close", () => resolve(""));
  });
  reader.close();
  if (isTerminal) stderr.write("\n");
  const key = plainText(line);
  if (key === "")
    throw new CommandFailure(exitCode.usage, "--api-key - reads the key from standard input, which was empty");
  return key;
}
