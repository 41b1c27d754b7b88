import type { Command } from "commander";
import { stockCommand } from "../shop/cli/stock-command.js";
import { auditCommand } from "./audit-command.js";
import { clockCommand } from "./clock-command.js";
import { closeCommand, reportCommand } from "./close-command.js";
import { completionCommand } from "./completion-command.js";
import { configCommand } from "./config-command.js";
import { demoCommand } from "./demo-command.js";
import { batchCommand, nextCommand, statusCommand } from "./draw-commands.js";
import { eventsCommand } from "./events-command.js";
import { checkpointsCommand, exportCommand, summaryCommand } from "./export-commands.js";
import { gapsCommand, validateCommand } from "./gap-commands.js";
import { keysCommand } from "./keys-command.js";
import { findCommand, previewCommand } from "./look-commands.js";
import { membersCommand } from "./members-command.js";
import { periodsCommand } from "./periods-command.js";
import { loadProcessCommands } from "./process-commands.js";
import { buildProgram, runProgram } from "./program.js";
import { resetCommand } from "./reset-command.js";
import { confirmCommand, releaseCommand, reserveCommand, voidCommand } from "./slot-commands.js";
import { verifyCommand } from "./verify-command.js";

/** Runs `folio` with these parameters. @returns the exit code */
export async function runFolio(version: string, parameters: readonly string[]): Promise<number> {
  return runProgram(await folioProgram(version, parameters), parameters);
}

/** All commands; of those that run nodes or read files only the ones are loaded that the parameters name. */
export async function folioProgram(version: string, parameters: readonly string[]): Promise<Command> {
  return buildProgram(version, [
    nextCommand(),
    batchCommand(),
    reserveCommand(),
    confirmCommand(),
    releaseCommand(),
    voidCommand(),
    gapsCommand(),
    validateCommand(),
    statusCommand(),
    previewCommand(),
    findCommand(),
    configCommand(),
    resetCommand(),
    reportCommand(),
    closeCommand(),
    periodsCommand(),
    auditCommand(),
    eventsCommand(),
    exportCommand(),
    checkpointsCommand(),
    summaryCommand(),
    verifyCommand(),
    stockCommand(),
    membersCommand(),
    keysCommand(),
    clockCommand(),
    demoCommand(),
    completionCommand(),
    ...(await loadProcessCommands(parameters, version)),
  ]);
}
