import { Argument, type CommandUnknownOpts } from "@commander-js/extra-typings";
import { defineCommand } from "../base/define-command.js";
import { LISTING } from "../effects.js";
import { LOCAL_CODES } from "../exit-codes.js";

export function completionCommand() {
  return defineCommand("completion", { effect: LISTING, exitCodes: { ...LOCAL_CODES, 2: "invalid command or shell" } })
    .description("print a shell completion script")
    .addArgument(
      new Argument("<shell>").choices(Object.keys(COMPLETION_SCRIPTS) as (keyof typeof COMPLETION_SCRIPTS)[]),
    )
    .addHelpText(
      "after",
      `
To install it permanently:
  $ folio completion bash > ~/.local/share/bash-completion/completions/folio
  $ folio completion zsh > "\${fpath[1]}/_folio"
  $ folio completion fish > ~/.config/fish/completions/folio.fish
For the current bash session only:
  $ source <(folio completion bash)`,
    )
    .action((shell, _options, command) => {
      if (command.parent === null) throw new Error("the completion command has no parent command");
      process.stdout.write(COMPLETION_SCRIPTS[shell](collectWords(command.parent)));
    });
}

/** Each script embeds all commands and options, so that pressing Tab doesn't have to start `folio`. */

const COMPLETION_SCRIPTS = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;

type Words = readonly CommandWords[];

/** A `case` pattern that matches every subcommand. */
function paths(words: Words): string {
  return words
    .filter(({ path }) => path.includes(" "))
    .map(({ path }) => quoted(path))
    .join(" | ");
}

/** The choices of each option that has any, with a `case` pattern such as `folio next --output`. */
function choices(words: Words): readonly (readonly [patterns: string, choices: readonly string[]])[] {
  return words.flatMap(({ path, options }) =>
    options
      .filter((option) => option.choices.length > 0)
      .map(
        (option) => [option.names.map((name) => quoted(`${path} ${name}`)).join(" | "), shown(option.choices)] as const,
      ),
  );
}

/** Drops the empty choice, which a shell can't display. */
function shown(values: readonly string[]): readonly string[] {
  return values.filter((value) => value !== "");
}

/** If nothing matches, bash falls back to file names. */
function bashScript(words: Words): string {
  const all = words.map(({ path, commands, options, choices }) => {
    const names = [
      ...commands.map(({ name }) => name),
      ...shown(choices),
      ...options.flatMap((option) => option.names),
    ];
    return `    ${quoted(path)}) words=${quoted(names.join(" "))} ;;`;
  });
  return `# bash completion for folio
_folio() {
  local word words= command=folio
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$command $word" in
    ${paths(words)}) command="$command $word" ;;
    esac
  done
  case "$command" in
${all.join("\n")}
  esac
  case "$command \${COMP_WORDS[COMP_CWORD-1]}" in
${choices(words)
  .map(([patterns, values]) => `    ${patterns}) words=${quoted(values.join(" "))} ;;`)
  .join("\n")}
  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _folio folio
`;
}

function zshScript(words: Words): string {
  const all = words.map(({ path, commands, options, choices }) => {
    const described = [
      ...commands.map(({ name, description }) => [name, description] as const),
      ...shown(choices).map((name) => [name, ""] as const),
      ...options.flatMap(({ names, description }) => names.map((name) => [name, description] as const)),
    ];
    const entries = described.map(([name, description]) => quoted(`${name}:${description}`));
    return `    ${quoted(path)}) words_of=(${entries.join(" ")}) ;;`;
  });
  return `#compdef folio
_folio() {
  local word command=folio
  local -a words_of
  for word in "\${(@)words[2,CURRENT-1]}"; do
    case "$command $word" in
    ${paths(words)}) command="$command $word" ;;
    esac
  done
  case "$command" in
${all.join("\n")}
  esac
  case "$command \${words[CURRENT-1]}" in
${choices(words)
  .map(([patterns, values]) => `    ${patterns}) words_of=(${values.map(quoted).join(" ")}) ;;`)
  .join("\n")}
  esac
  _describe folio words_of || _files
}
if [[ "\${funcstack[1]}" == _folio ]]; then _folio "$@"; else compdef _folio folio; fi
`;
}

function fishScript(words: Words): string {
  const lines = words.flatMap(({ path, commands, options, choices }) => {
    const here = `complete -c folio -n 'test (__folio_command) = "${path}"'`;
    return [
      ...commands.map(
        ({ name, description }) => `${here} -f -a ${quotedForFish(name)} -d ${quotedForFish(description)}`,
      ),
      ...shown(choices).map((name) => `${here} -f -a ${quotedForFish(name)}`),
      ...options.map(({ names, description, takesValue, choices: values }) => {
        const flags = names.map((name) => (name.startsWith("--") ? `-l ${name.slice(2)}` : `-s ${name.slice(1)}`));
        const value = values.length > 0 ? ` -x -a ${quotedForFish(shown(values).join(" "))}` : takesValue ? " -r" : "";
        return `${here} ${flags.join(" ")}${value} -d ${quotedForFish(description)}`;
      }),
    ];
  });
  return `# fish completion for folio
function __folio_command
  set -l command folio
  for word in (commandline -opc)[2..-1]
    if contains -- "$command $word" ${paths(words).replaceAll(" | ", " ")}
      set command "$command $word"
    end
  end
  echo $command
end
${lines.join("\n")}
`;
}

/** Quotes text for a POSIX shell. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Quotes text for fish, where a backslash also escapes inside single quotes. */
function quotedForFish(text: string): string {
  return `'${text.replace(/[\\']/g, "\\$&")}'`;
}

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
function collectWords(command: CommandUnknownOpts, above = ""): readonly CommandWords[] {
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
