import type { Command } from "commander";

/** The words that can follow a command, derived from its definition. */
export interface CommandWords {
  /** The full command, such as `folio config set`. */
  readonly path: string;
  readonly commands: readonly Word[];
  readonly options: readonly OptionWords[];
  /** The allowed values of its arguments, if they are limited. */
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

/** Collects the words of a command and all its subcommands. */
export function collectWords(command: Command, above = ""): readonly CommandWords[] {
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
  return [words, ...command.commands.flatMap((each) => collectWords(each, path))];
}
