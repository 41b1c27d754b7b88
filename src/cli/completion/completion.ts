import { Argument, Command } from "commander";
import { collectWords } from "./command-tree.js";
import { COMPLETION_SCRIPTS } from "./scripts.js";

export function completionCommand(): Command {
  return new Command("completion")
    .description("print a script for your shell that completes commands with Tab")
    .addArgument(new Argument("<shell>").choices(Object.keys(COMPLETION_SCRIPTS)))
    .addHelpText(
      "after",
      `
To install it permanently:
  $ folio completion bash > ~/.local/share/bash-completion/completions/folio
  $ folio completion zsh > "\${fpath[1]}/_folio"
  $ folio completion fish > ~/.config/fish/completions/folio.fish
For this bash only:
  $ source <(folio completion bash)`,
    )
    .action((shell: keyof typeof COMPLETION_SCRIPTS, _options: object, command: Command) => {
      if (command.parent === null) throw new Error("it is a command of folio");
      process.stdout.write(COMPLETION_SCRIPTS[shell](collectWords(command.parent)));
    });
}
