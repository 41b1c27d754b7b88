import type { CommandUnknownOpts } from "@commander-js/extra-typings";

/** A command's name with that of its group, such as "config set". */
export function fullName(command: CommandUnknownOpts): string {
  const { parent } = command;
  return parent?.parent ? `${fullName(parent)} ${command.name()}` : command.name();
}

/** All commands below this one, at any depth. */
export function commandsBelow(command: CommandUnknownOpts): readonly CommandUnknownOpts[] {
  return command.commands.flatMap((one) => [one, ...commandsBelow(one)]);
}
