import { Command } from "commander";

/** A command that runs nodes or reads files. Its code is loaded only if the command line names it. */
interface LazyCommand {
  readonly name: string;
  readonly description: string;
  readonly load: (version: string) => Promise<Command>;
}

const lazyCommands: readonly LazyCommand[] = [
  {
    name: "node",
    description: "run one node, configured by environment variables",
    load: async (version) => (await import("./serve/node.js")).nodeCommand(version),
  },
  {
    name: "cluster",
    description: "run a local cluster, one process per node, with sample sequences",
    load: async () => (await import("./launcher/command.js")).clusterCommand(),
  },
  {
    name: "doctor",
    description: "diagnose problems with a cluster or a node's data folder",
    load: async () => (await import("./doctor/doctor.js")).doctorCommand(),
  },
  {
    name: "debug",
    description: "collect information for a bug report",
    load: async (version) => (await import("./doctor/debug.js")).debugCommand(version),
  },
  {
    name: "certs",
    description: "create the certificates that nodes need for TLS",
    load: async () => (await import("./cluster/certs.js")).certsCommand(),
  },
  {
    name: "apply",
    description: "update a cluster's sequences from a file",
    load: async () => (await import("./sequences/apply.js")).applyCommand(),
  },
  {
    name: "import",
    description: "import numbers from a previous system",
    load: async () => (await import("./import/import.js")).importCommand(),
  },
  {
    name: "reconcile",
    description: "compare a list of document numbers, such as an ERP export, with the numbers that Folio issued",
    load: async () => (await import("./import/reconcile.js")).reconcileCommand(),
  },
  {
    name: "backup",
    description: "back up a running cluster to a file",
    load: async () => (await import("./backup/backup.js")).backupCommand(),
  },
  {
    name: "restore",
    description: "create a new single-node cluster from an archive or a backup",
    load: async () => (await import("./backup/restore.js")).restoreCommand(),
  },
  {
    name: "archive",
    description: "list the histories in an archive, and what can be restored",
    load: async () => (await import("./backup/archive.js")).archiveCommand(),
  },
  {
    name: "start-afresh",
    description: "give up the histories in an archive, so that a new cluster can start counting from 1",
    load: async () => (await import("./backup/archive.js")).startAfreshCommand(),
  },
  {
    name: "recover",
    description: "rebuild the cluster from one surviving node after permanently losing the majority",
    load: async () => (await import("./backup/recover.js")).recoverCommand(),
  },
  {
    name: "repair",
    description: "replace a node's damaged or lost data",
    load: async () => (await import("./backup/repair.js")).repairCommand(),
  },
];

/** Loads the named commands; the rest are stubs for `--help`. Shell completion loads them all. */
export function loadLazyCommands(args: readonly string[], version: string): Promise<readonly Command[]> {
  const loadsAll = args[0] === "completion";
  return Promise.all(
    lazyCommands.map(({ name, description, load }) =>
      loadsAll || args.includes(name) ? load(version) : new Command(name).description(description),
    ),
  );
}
