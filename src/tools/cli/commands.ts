import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { stockCommand } from "../../shop/cli/stock-command.js";
import { auditCommand } from "./audit/audit.js";
import { closeCommand, reportCommand } from "./audit/close.js";
import { correctDateCommand } from "./audit/correct-date.js";
import { eventsCommand } from "./audit/events.js";
import { explainCommand } from "./audit/explain.js";
import { checkpointsCommand, exportCommand, summaryCommand } from "./audit/export.js";
import { gapsCommand, unconfirmedCommand, validateCommand } from "./audit/gaps.js";
import { periodsCommand } from "./audit/periods.js";
import { verifyCommand } from "./audit/verify.js";
import { endSkippingCommand } from "./backup/end-skipping.js";
import { clockCommand } from "./cluster/clock.js";
import { keysCommand } from "./cluster/keys.js";
import { membersCommand } from "./cluster/members.js";
import { changeSettingsCommand } from "./cluster/settings.js";
import { completionCommand } from "./completion/completion.js";
import { giveUpImportCommand } from "./import/give-up.js";
import { loadLazyCommands } from "./lazy-commands.js";
import { demoCommand } from "./numbers/demo.js";
import { batchCommand, nextCommand } from "./numbers/draw.js";
import { findCommand, previewCommand } from "./numbers/find.js";
import { confirmCommand, releaseCommand, reserveCommand, voidCommand } from "./numbers/settle.js";
import { statusCommand } from "./numbers/status.js";
import { buildProgram, runProgram } from "./program.js";
import { configCommand } from "./sequences/config.js";
import { resetCommand } from "./sequences/reset.js";
import { tenantsCommand } from "./sequences/tenants.js";

/** Runs `folio` with these arguments. @returns the exit code */
export async function runFolio(version: string, args: readonly string[]): Promise<number> {
  return runProgram(await folioProgram(version, args), args);
}

/**
 * Builds the program with all commands. Those that run nodes or read files are loaded only if the arguments name them.
 */
export async function folioProgram(version: string, args: readonly string[]): Promise<CommandUnknownOpts> {
  return buildProgram(version, [
    nextCommand(),
    batchCommand(),
    reserveCommand(),
    confirmCommand(),
    releaseCommand(),
    voidCommand(),
    gapsCommand(),
    explainCommand(),
    unconfirmedCommand(),
    validateCommand(),
    statusCommand(),
    previewCommand(),
    findCommand(),
    configCommand(),
    tenantsCommand(),
    resetCommand(),
    giveUpImportCommand(),
    reportCommand(),
    closeCommand(),
    correctDateCommand(),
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
    changeSettingsCommand(),
    endSkippingCommand(),
    demoCommand(),
    completionCommand(),
    ...(await loadLazyCommands(args, version)),
  ]);
}
