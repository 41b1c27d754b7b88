import { writeFile } from "node:fs/promises";
import { Command } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode, exitCodeHelp } from "../../admin/exit-code.js";
import { fileStamp } from "../../node/data-dir/markers.js";
import { addServerOptions } from "../base/connection.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { writeRecord } from "../output/output.js";
import { debugBundle } from "./debug-bundle.js";
import { addMonitoringKeyOption, type ProbeOptions, probeNodes } from "./probe-nodes.js";

interface BundleOptions extends ProbeOptions {
  readonly dataDir?: string;
  readonly env?: string;
}

export function debugCommand(version: string): Command {
  return new Command("debug")
    .description("collect information for a bug report")
    .addCommand(bundleCommand(version))
    .hook("preSubcommand", rejectUnknownCommand)
    .addHelpText("after", exitCodeHelp);
}

function bundleCommand(version: string): Command {
  const command = new Command("bundle")
    .description(
      "pack the status and metrics of all nodes, versions, settings and the end of the logs into one ZIP file. " +
        "It has no keys or people's names, but does name sequences, sites and machines",
    )
    .argument("[file]", "default: folio-debug-TIME.zip")
    .option("--data-dir <folder>", "include its file names and sizes, and the last 2 MiB of each log")
    .option("--env <file>", "the node's settings, as `folio node --env` reads them; default: the environment");
  return addServerOptions(addMonitoringKeyOption(command), [
    "folio debug bundle",
    "FOLIO_API_KEY=KEY folio debug bundle fault.zip --data-dir ./data/cluster",
  ]).action(async (file: string | undefined, { dataDir, env, ...options }: BundleOptions) => {
    if (env !== undefined) readVariables(env);
    const now = new Date();
    const reports = await probeNodes(options);
    const secrets = [options.apiKey, options.monitoringKey].filter((key) => key !== undefined);
    const bytes = await debugBundle({ version, reports, env: process.env, secrets, dataDir, now });
    const path = file ?? `folio-debug-${fileStamp(now)}.zip`;
    await writeFile(path, bytes, { flag: "wx", mode: 0o600 }).catch((error: NodeJS.ErrnoException) => {
      const code = error.code === "EEXIST" ? exitCode.conflict : exitCode.usage;
      throw new CommandFailure(code, error.code === "EEXIST" ? `${path} exists: choose another name` : error.message);
    });
    writeRecord(options.output, {
      file: path,
      bytes: bytes.length,
      nodes: reports.filter(({ failure }) => failure === "").length,
    });
  });
}

function readVariables(file: string): void {
  try {
    process.loadEnvFile(file);
  } catch (error) {
    throw new CommandFailure(exitCode.usage, `--env ${file} cannot be read: ${(error as Error).message}`);
  }
}
