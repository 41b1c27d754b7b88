import type { CommandUnknownOpts as Command } from "@commander-js/extra-typings";
import { folioProgram } from "../../src/tools/cli/commands.js";
import type { Surface, Trait } from "./surface.js";

/** The commands of `folio`, with their arguments and options. */
export async function commandLineSurface(): Promise<Surface> {
  const surface = new Map<string, readonly Trait[]>();
  // Completion needs every command, so it loads them all.
  addCommand(surface, "", await folioProgram("0.0.0", ["completion"]));
  return surface;
}

function addCommand(surface: Map<string, readonly Trait[]>, parent: string, command: Command): void {
  const name = `${parent} ${command.name()}`.trim();
  surface.set(name, []);
  for (const [at, argument] of command.registeredArguments.entries()) {
    const traits: Trait[] = [`many=${argument.variadic}`, ...choicesOf(argument.argChoices)];
    surface.set(`${name} argument:${at}`, argument.required ? [...traits, "required"] : traits);
  }
  for (const { long, short, required, optional, variadic, mandatory, argChoices } of command.options) {
    const takes = [required ? "a value" : optional ? "a value if any" : "no value", ...(variadic ? ["many"] : [])];
    const traits: Trait[] = [`value=${takes.join(", ")}`, ...choicesOf(argChoices)];
    if (short !== undefined) surface.set(`${name} ${short}`, [`same=${long}`]);
    if (long !== undefined) surface.set(`${name} ${long}`, mandatory ? [...traits, "required"] : traits);
  }
  for (const subcommand of command.commands) addCommand(surface, name, subcommand);
}

function choicesOf(choices: readonly string[] | undefined): Trait[] {
  return choices === undefined ? [] : [`oneOf=${choices.join(" | ")}`];
}
