import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type CommandUnknownOpts as Command, Help } from "@commander-js/extra-typings";
import t from "tap";
import { outcomesOf } from "../../src/tools/cli/base/define-command.js";
import { folioProgram } from "../../src/tools/cli/commands.js";
import { GENERAL_CODES } from "../../src/tools/cli/exit-codes.js";
import { fullName } from "../tools/cli/harness/command-tree.js";
import { root } from "./page.js";

// Generates the command line's reference from the commands themselves.

const PAGE = join(root, "docs/reference/command-line.md");
const REGENERATE = "FOLIO_WRITE_DOCS=1 npm test -- test/docs/command-line.test.ts";
const help = new Help();

type Row = readonly [term: string, description: string];

/** Escapes Markdown outside code spans, and the bars that would end a cell. */
function markdown(text: string): string {
  const escaped = text.replace(/`[^`]*`|[*<[\\]/g, (found) => (found.length > 1 ? found : `\\${found}`));
  return escaped.replaceAll("|", "\\|").replace(/\s+/g, " ");
}

function table(title: string, rows: readonly Row[]): string {
  const lines = rows.map(([term, description]) => `| ${term.replaceAll("|", "\\|")} | ${markdown(description)} |`);
  return rows.length === 0 ? "" : [`| ${title} | meaning |`, "|---|---|", ...lines].join("\n");
}

function optionsOf(command: Command): readonly Row[] {
  const options = [...command.options, ...command.createHelp().visibleGlobalOptions(command)];
  return options
    .filter(({ hidden }) => !hidden)
    .map((option) => [`\`${option.flags}\``, help.optionDescription(option)]);
}

/** The notes and examples that follow the options in a command's help. */
function notesOf(command: Command): string {
  const parts: string[] = [];
  command.configureOutput({ writeOut: (text) => parts.push(text) }).outputHelp();
  const notes = parts.slice(1, -1).join("").trim();
  return notes && `\`\`\`text\n${notes}\n\`\`\``;
}

function section(command: Command, shared: readonly Row[]): readonly string[] {
  const name = fullName(command);
  const isShared = (row: Row) => shared.some((other) => other.join() === row.join());
  const options = optionsOf(command);
  const inherited = options.filter(isShared).map(([flags]) => `\`${/--[\w-]+/.exec(flags)}\``);
  const positional = command.registeredArguments.map(
    (one): Row => [`\`${one.name()}\``, help.argumentDescription(one)],
  );
  const codes = Object.entries(outcomesOf(command)?.exitCodes ?? {});
  const own = codes.filter(([code, meaning]) => meaning !== Reflect.get(GENERAL_CODES, code));
  const general = codes.filter((row) => !own.includes(row)).map(([code]) => code);
  return [
    `${name.includes(" ") ? "###" : "##"} folio ${name}`,
    `\`${help.commandUsage(command)}\``,
    markdown(
      command
        .description()
        .replace(/^./, (first) => first.toUpperCase())
        .replace(/\.?$/, "."),
    ),
    table("argument or option", [...positional, ...options.filter((row) => !isShared(row))]),
    inherited.length === 0 ? "" : `[Common options](#common-options): ${inherited.join(", ")}.`,
    notesOf(command),
    table("exit code", own),
    general.length === 0 ? "" : `[General exit codes](#exit-codes): ${general.join(", ")}.`,
    ...subcommandsOf(command).flatMap((one) => section(one, shared)),
  ];
}

function subcommandsOf(command: Command): readonly Command[] {
  return help.visibleCommands(command).filter((one) => one.name() !== "help");
}

async function reference(): Promise<string> {
  const commands = subcommandsOf(await folioProgram("1.0.0", ["completion"])).toSorted((a, b) =>
    a.name() < b.name() ? -1 : 1,
  );
  const shared = commands
    .filter((command) => command.name() === "status")
    .flatMap(optionsOf)
    .filter(([flags]) => /--(server|api-key|token|ca|deadline|output) /.test(flags));
  const blocks = [
    "# The command line",
    `<!-- Generated from the commands' help: ${REGENERATE} -->`,
    "Without a global install, type `npx folio-numbers` instead of `folio`. `folio COMMAND --help` shows the same information.",
    table(
      "command",
      commands.map((one) => [`[${one.name()}](#folio-${one.name()})`, one.description()]),
    ),
    "## Common options",
    table("option", shared),
    "## Exit codes",
    "Each command lists the codes that it returns. A node that is too old for a command, or another server at its address, can also cause 2 or 3.",
    table("exit code", Object.entries(GENERAL_CODES)),
    ...commands.flatMap((command) => section(command, shared)),
  ];
  return `${blocks.filter((block) => block !== "").join("\n\n")}\n`;
}

t.test("the command line's reference matches the commands", async (t) => {
  const page = await reference();
  t.match(
    page,
    /### folio config set\n.*--reset-rule.*## folio restore\n.*--data-dir/s,
    "it has nested and lazy commands",
  );
  if (process.env["FOLIO_WRITE_DOCS"] === "1") writeFileSync(PAGE, page);
  else t.equal(readFileSync(PAGE, "utf8"), page, `the page is up to date; regenerate it with ${REGENERATE}`);
});
