import { Command } from "commander";

/** A command that runs nodes or reads files: its code is loaded only where the command line names it. */
interface ProcessCommand {
  readonly name: string;
  readonly description: string;
  readonly load: (version: string) => Promise<Command>;
}

const processCommands: readonly ProcessCommand[] = [
  {
    name: "node",
    description: "run one node, configured by environment variables",
    load: async (version) => (await import("./serve/node.js")).nodeCommand(version),
  },
  {
    name: "cluster",
    description: "run a local cluster, one process per node, with sample sequences",
    load: async () => (await import("./serve/cluster.js")).clusterCommand(),
  },
  {
    name: "doctor",
    description: "check a cluster or a node's folder, and say what to do",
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
    description: "import the numbers of an old system",
    load: async () => (await import("./import/import.js")).importCommand(),
  },
  {
    name: "reconcile",
    description: "compare a list, for example from your ERP, with the issued numbers",
    load: async () => (await import("./import/reconcile.js")).reconcileCommand(),
  },
  {
    name: "backup",
    description: "back up the cluster to a file while it runs",
    load: async () => (await import("./backup/backup.js")).backupCommand(),
  },
  {
    name: "restore",
    description: "create a new cluster with one node from a backup",
    load: async () => (await import("./backup/restore.js")).restoreCommand(),
  },
  {
    name: "recover",
    description: "continue with one surviving node after losing the majority for good",
    load: async () => (await import("./backup/recover.js")).recoverCommand(),
  },
  {
    name: "repair",
    description: "replace a node's damaged or lost data",
    load: async () => (await import("./backup/repair.js")).repairCommand(),
  },
];

/** Those that the command line names, ready to run; of the others as much as `folio --help` shows. Completion needs them all. */
export function loadProcessCommands(parameters: readonly string[], version: string): Promise<readonly Command[]> {
  const isWhole = parameters[0] === "completion";
  return Promise.all(
    processCommands.map(({ name, description, load }) =>
      isWhole || parameters.includes(name) ? load(version) : new Command(name).description(description),
    ),
  );
}
