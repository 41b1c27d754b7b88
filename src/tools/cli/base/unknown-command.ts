import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { PROGRAM_NAME } from "./program-name.js";

/**
 * Reports an unknown subcommand, which Commander would pass to the default command and reject as "too many arguments".
 */
export function rejectUnknownCommand(group: CommandUnknownOpts): void {
  const [name] = group.args;
  const names = group.commands.map((command) => command.name());
  if (name === undefined || name.startsWith("-") || names.includes(name)) return;
  const shown = group
    .createHelp()
    .visibleCommands(group)
    .map((command) => command.name())
    .filter((other) => other !== "help");
  const sentence = `error: unknown command '${group.name()} ${name}'; available commands: ${shown.join(", ")}`;
  group.error(sentence, { code: "commander.unknownCommand" });
}

const LIST = ["to list all sequences", "config list"] as const;
const DRAW = ["to draw a number", "next PREFIX"] as const;
const DEFINE = ["to define a sequence", "config set --help"] as const;
const START = ["to start three nodes on this machine", "cluster"] as const;
const HISTORY = ["to see who drew what, and when", "audit PREFIX"] as const;
/** Command names that users guess, with the real command for each. */
const GUESSES: Readonly<Record<string, readonly [purpose: string, command: string]>> = {
  list: LIST,
  ls: LIST,
  sequences: LIST,
  sequence: LIST,
  prefixes: LIST,
  draw: DRAW,
  get: DRAW,
  number: DRAW,
  generate: DRAW,
  issue: DRAW,
  take: DRAW,
  new: DEFINE,
  create: DEFINE,
  add: DEFINE,
  define: DEFINE,
  set: DEFINE,
  init: DEFINE,
  start: START,
  up: START,
  run: START,
  serve: START,
  server: START,
  history: HISTORY,
  log: HISTORY,
  logs: HISTORY,
  show: ["to see a sequence's next number", "status PREFIX"],
  nodes: ["to see the nodes", "members"],
  version: ["to see the version", "--version"],
};

/** Suggests the command that the user meant, instead of one that is only spelled similarly. */
export function withHint(message: string): string {
  const [, name = ""] = /^error: unknown command '(.*?)'/.exec(message) ?? [];
  if (!Object.hasOwn(GUESSES, name)) return message;
  const [purpose, command] = GUESSES[name] ?? [];
  return `error: unknown command '${name}'; ${purpose}: ${PROGRAM_NAME} ${command}\n`;
}

/** Commands that are safe to run by mistake. New commands count as unsafe until they are added here. */
// biome-ignore format: several to a line
const HARMLESS: ReadonlySet<string> = new Set([
  "next", "batch", "preview", "status", "find", "gaps", "validate", "audit", "events", "export", "checkpoints",
  "verify", "reconcile", "config", "members", "periods", "node", "cluster", "backup", "list", "get", "set",
  "completion", "report", "tenants",
]);
// biome-ignore format: several to a line
const DANGEROUS_OPTIONS: ReadonlySet<string> = new Set([
  "--force", "--hard", "--write", "--yes", "--allow-overlap", "--skip-others", "--no-documents", "--no-active",
  "--close", "--new-cluster", "--rejoin", "--safety-distance", "--void", "--no-tenant-column", "--no-word-check",
  "--skip-bad-rows",
]);
const SUGGESTION = /\n\(Did you mean (?:one of )?(.*)\?\)/;

/** Users copy suggestions, so never suggest a destructive command for a typo. */
export function withoutUnsafeSuggestions(message: string): string {
  return message.replace(SUGGESTION, (_, names: string) => {
    const kept = names
      .split(", ")
      .filter((name) => (name.startsWith("-") ? !DANGEROUS_OPTIONS.has(name) : HARMLESS.has(name)));
    if (kept.length === 0) return "";
    return `\n(Did you mean ${kept.length > 1 ? "one of " : ""}${kept.join(", ")}?)`;
  });
}
