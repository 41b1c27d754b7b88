import { Command, type CommandUnknownOpts, type OptionValues } from "@commander-js/extra-typings";
import type { Effect } from "../effects.js";
import type { ExitCodes } from "../exit-codes.js";

/** What the program must know about a command besides its options. */
export interface Outcomes {
  readonly effect: Effect;
  /** test/tools/cli/harness/in-process.ts fails any test whose command returns a code that isn't listed here. */
  readonly exitCodes: ExitCodes;
}

const declared = new WeakMap<object, Outcomes>();

/** Starts a command's declaration. A command that only groups others is a plain `Command`. */
export function defineCommand(name: string, outcomes: Outcomes): Command {
  const command = new Command(name);
  declared.set(command, outcomes);
  return command;
}

/** @returns undefined for a command that only groups others, or that isn't loaded */
export function outcomesOf(command: CommandUnknownOpts): Outcomes | undefined {
  return declared.get(command);
}

/** The parsed options of an option group, or of a function that declares a command. */
export type OptionsOf<Declare extends (...parameters: never[]) => { opts(): unknown }> = Readonly<
  ReturnType<ReturnType<Declare>["opts"]>
>;

/**
 * Declares options that several commands share. It returns `add` itself, with a type that also keeps the arguments and
 * options that a command already has. The plain signature comes last, because `OptionsOf` reads the last one.
 */
export function optionGroup<Rest extends unknown[], AddedArguments extends unknown[], Added extends OptionValues>(
  add: (command: Command, ...rest: Rest) => Command<AddedArguments, Added>,
) {
  type AddToAny = <Arguments extends unknown[], Options extends OptionValues>(
    command: Command<Arguments, Options>,
    ...rest: Rest
  ) => Command<[...Arguments, ...AddedArguments], Options & Added>;
  return add as AddToAny & typeof add;
}
