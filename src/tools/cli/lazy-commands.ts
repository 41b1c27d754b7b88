import { Command, type CommandUnknownOpts } from "@commander-js/extra-typings";

/** A command that runs nodes or reads files. Its code is loaded only if the command line names it. */
interface LazyCommand {
  readonly name: string;
  readonly load: (version: string) => Promise<CommandUnknownOpts>;
}

const lazyCommands: readonly LazyCommand[] = [
  {
    name: "node",
    load: async (version) => (await import("./serve/node.js")).nodeCommand(version),
  },
  {
    name: "cluster",
    load: async () => (await import("./launcher/command.js")).clusterCommand(),
  },
  {
    name: "doctor",
    load: async () => (await import("./doctor/doctor.js")).doctorCommand(),
  },
  {
    name: "debug",
    load: async (version) => (await import("./doctor/debug.js")).debugCommand(version),
  },
  {
    name: "certs",
    load: async () => (await import("./cluster/certs.js")).certsCommand(),
  },
  {
    name: "apply",
    load: async () => (await import("./sequences/apply.js")).applyCommand(),
  },
  {
    name: "import",
    load: async () => (await import("./import/list-commands.js")).listCommands.importCommand(),
  },
  {
    name: "reconcile",
    load: async () => (await import("./import/list-commands.js")).listCommands.reconcileCommand(),
  },
  {
    name: "number-rows",
    load: async () => (await import("./number-rows/command.js")).numberRowsCommand(),
  },
  {
    name: "table",
    load: async () => (await import("./number-rows/table-command.js")).tableCommand(),
  },
  {
    name: "backup",
    load: async () => (await import("./backup/backup.js")).backupCommand(),
  },
  {
    name: "restore",
    load: async () => (await import("./backup/restore.js")).restoreCommand(),
  },
  {
    name: "finish-restore",
    load: async () => (await import("./import/list-commands.js")).listCommands.finishRestoreCommand(),
  },
  {
    name: "archive",
    load: async () => (await import("./backup/archive.js")).archiveCommand(),
  },
  {
    name: "start-afresh",
    load: async () => (await import("./backup/archive.js")).startAfreshCommand(),
  },
  {
    name: "recover",
    load: async () => (await import("./backup/recover.js")).recoverCommand(),
  },
  {
    name: "repair",
    load: async () => (await import("./backup/repair.js")).repairCommand(),
  },
];

/** Loads the named commands; the rest are stubs, whose names can be suggested for a typo. Shell completion loads them all. */
export function loadLazyCommands(args: readonly string[], version: string): Promise<readonly CommandUnknownOpts[]> {
  const loadsAll = args[0] === "completion";
  // `-o table` names no command.
  const words = args.filter((_, position) => !["-o", "--output"].includes(args[position - 1] ?? ""));
  return Promise.all(
    lazyCommands.map(({ name, load }) => (loadsAll || words.includes(name) ? load(version) : new Command(name))),
  );
}
