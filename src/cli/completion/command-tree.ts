import type { Command } from "commander";

/** What can follow on a command line, as the commands themselves are defined. */
export interface CommandWords {
  /** From `folio` on, such as `folio config set`. */
  readonly path: string;
  readonly commands: readonly Word[];
  readonly options: readonly OptionWords[];
  /** What an argument may be, where there is a choice. */
  readonly choices: readonly string[];
}

interface Word {
  readonly name: string;
  readonly description: string;
}

interface OptionWords {
  /** Such as `-o` and `--output`. */
  readonly names: readonly string[];
  readonly description: string;
  readonly takesValue: boolean;
  readonly choices: readonly string[];
}

/** Of a command and all below it. */
export function wordsOf(command: Command, above = ""): readonly CommandWords[] {
  const path = `${above} ${command.name()}`.trimStart();
  const help = command.createHelp();
  const commands = help.visibleCommands(command).filter((each) => each.name() !== "help" || above === "");
  const words: CommandWords = {
    path,
    commands: commands.map((each) => ({ name: each.name(), description: each.description() })),
    options: help.visibleOptions(command).map((option) => ({
      names: [option.short, option.long].filter((name) => name !== undefined),
      description: option.description,
      takesValue: option.required || option.optional,
      choices: option.argChoices ?? [],
    })),
    choices: command.registeredArguments.flatMap(({ argChoices }) => argChoices ?? []),
  };
  return [words, ...command.commands.flatMap((each) => wordsOf(each, path))];
}
