import { PROGRAM_NAME } from "./base/program-name.js";
import { exitCodeHelp } from "./exit-codes.js";

/** The text of `folio --help`. It names every command, and fits in 40 lines of 80 columns (test/tools/cli/help.test.ts). */
export const overview = `Usage: folio COMMAND [options]

Sequential document numbers from a replicated cluster.

Everyday commands:
  next       draw the next number
  batch      draw many numbers at once
  status     show a sequence's next number
  find       look up a number or a document
  gaps       list the gaps in a sequence, with their reasons
  config     view and change sequence definitions
  cluster    run a local cluster with sample sequences
  members    show, add and remove nodes
  doctor     diagnose problems

More commands:
  Numbers    preview, reserve, confirm, release, void, unconfirmed
  Databases  number-rows, table
  Sequences  apply, tenants, reset, import, give-up-import, reconcile
  Closing    report, close, periods, summary, correct-date
  Auditing   audit, events, explain, validate, export, checkpoints, verify
  Nodes      node, keys, certs, clock, change-settings, repair, debug
  Backups    backup, archive, start-afresh
  Recovery   restore, recover, finish-restore, end-skipping
  Other      stock, demo, completion

Run folio COMMAND --help for details, and folio --version for the version.
Without a global install, type ${PROGRAM_NAME} instead of folio.
${exitCodeHelp()}
`;
