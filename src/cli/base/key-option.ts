import { createInterface } from "node:readline";
import { Writable } from "node:stream";
import { type Command, Option } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { plainText } from "../../node/config/unquote.js";

/** Stands for a key that is asked for, or comes from a file: `--api-key - < key.txt`. */
const ASKED = "-";
const HELP =
  "sent as X-API-Key; better set FOLIO_API_KEY, or give - to be asked: others on this machine can see a command's options";

/** @param preset the key, unless one is given */
export function takesKey(command: Command, preset?: string): Command {
  const option = new Option("--api-key <key>", HELP).env("FOLIO_API_KEY").argParser(plainText);
  return command
    .addOption(preset === undefined ? option : option.default(preset))
    .hook("preAction", async (_command, action) => {
      if (action.opts()["apiKey"] === ASKED) action.setOptionValue("apiKey", await askedKey());
    });
}

/** Without showing it. @throws CommandFailure where none comes */
async function askedKey(): Promise<string> {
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
    throw new CommandFailure(exitCode.usage, "--api-key - reads the key from standard input, and none came");
  return key;
}
