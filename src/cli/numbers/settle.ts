import { randomUUID } from "node:crypto";
import { Command, Option } from "commander";
import { rejectsKey } from "../../api-calls/errors.js";
import type { Request } from "../../api-calls/responses.js";
import { FolioError } from "../../client/error.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { day, period, withDates } from "../base/dates.js";
import { count, seconds } from "../base/option-values.js";
import {
  type AuthorOptions,
  addScopeOptions,
  authorFields,
  type ScopeOptions,
  scopeFields,
} from "../base/scope-options.js";
import { COUNTER_HELP, counterOrText, withTyped } from "../base/typed-counters.js";
import { addFileOptions, type FileOptions, settleFile } from "../import/settle-file.js";
import { CSV_COLUMNS } from "../output/csv-columns.js";
import { writeLine, writeNumbers, writeRecord } from "../output/output.js";
import { confirmNewPrefix, YES_OPTION } from "./confirm-new-prefix.js";
import { typedNumber, type WhichNumber } from "./typed-number.js";

interface ReserveOptions extends ConnectionOptions, AuthorOptions, ScopeOptions {
  readonly ttl: number;
  readonly count?: number;
  readonly late?: true;
  readonly documentDate?: string;
  readonly idempotencyKey?: string;
  readonly plain?: true;
}

interface SettleOptions extends FileOptions, ScopeOptions {
  readonly counter?: string;
  readonly yes?: true;
  readonly period?: string;
  readonly messageId?: string;
  readonly documentRef?: string;
}

function addAuditOptions(command: Command): Command {
  return addScopeOptions(command)
    .option("--client-id <text>", "the client id to record in the audit trail")
    .option("--generated-by <text>", "the user name to record in the audit trail")
    .option("--correlation-id <text>", "your transaction's id, for the audit trail");
}

export function reserveCommand(): Command {
  const command = new Command("reserve")
    .description("reserve numbers for a limited time; they are released unless you confirm them in time")
    .argument("<prefix>", "the sequence")
    .requiredOption("--ttl <seconds>", "how long to hold the numbers (required)", seconds)
    .option("--count <count>", "how many numbers to reserve, up to 10000", count)
    .option("--late", "create the reservation now, but draw its numbers only when you confirm it")
    .option(
      "--document-date <date>",
      "the document's date, such as 2026-12-18 or 18.12.2026; determines the period; default: today",
      day,
    )
    .option("--idempotency-key <key>", "a retry with the same key gets the same reservation; generated if omitted")
    .option(...YES_OPTION)
    .addOption(new Option("--plain", "print only the numbers, one per line").conflicts("output"));
  return addServerOptions(addAuditOptions(command), [
    "folio reserve INV --ttl 900",
    "folio reserve INV --ttl 86400 --late",
    "folio confirm INV~31-0 --document-ref 0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10",
  ]).action(async (prefix: string, options: ReserveOptions) => {
    await confirmNewPrefix(prefix, options);
    const body = await reserve(options, {
      prefix,
      ttl_seconds: options.ttl,
      count: options.count,
      binding: options.late ? "late" : undefined,
      document_date: (await withDates(prefix, options)).documentDate,
      ...scopeFields(options),
      ...authorFields(options),
    });
    if (body.replayed) process.stderr.write("not a new reservation: it was already made for this idempotency key\n");
    if (options.plain) for (const number of body.full_numbers) writeLine(number);
    else if (options.output === "csv" && !options.late) writeNumbers(body.full_numbers);
    else writeRecord(options.output, body, CSV_COLUMNS.reserved, ["full_numbers"]);
  });
}

/**
 * Reserves under a key, so that the user can retry after an unknown outcome. The command doesn't retry by itself,
 * because an older node may ignore the key. If a node rejects a key that the user didn't ask for, it is left out.
 */
function reserve(options: ReserveOptions, request: Request<"reserve">) {
  const client = connect(options);
  const { idempotencyKey: given } = options;
  return client.call("reserve", request, { idempotencyKey: given ?? randomUUID() }).catch((error: unknown) => {
    if (given !== undefined || !rejectsKey(error)) throw error;
    return client.call("reserve", request);
  });
}

/** `folio confirm RESERVATION`, `folio confirm PREFIX NUMBER` */
export function confirmCommand(): Command {
  const command = settleCommand("confirm", "mark reserved or drawn numbers as used");
  return command.option("--document-ref <text>", "the document to assign the reserved numbers to");
}

/** `folio release RESERVATION`, `folio release PREFIX NUMBER --reason …` */
export function releaseCommand(): Command {
  const command = settleCommand("release", "release an unused number or a reservation");
  return command.option("--reason <text>", "the reason to record in the audit trail; required except for reservations");
}

export function voidCommand(): Command {
  const command = settleCommand("void", "void a number: it becomes a permanent gap");
  return command.requiredOption("--reason <text>", "the reason to record in the audit trail (required)");
}

function settleCommand(verb: "confirm" | "release" | "void", description: string): Command {
  const acceptsReservations = verb !== "void";
  const what = acceptsReservations ? "the sequence, or the id of a reservation" : "the sequence";
  const command = new Command(verb)
    .description(description)
    .argument(acceptsReservations ? "<prefix-or-reservation>" : "<prefix>", what)
    .argument("[number]", "the full number; omit it if you pass --counter or --file")
    .option("--counter <counter>", `the number's counter: ${COUNTER_HELP}`, counterOrText)
    .option("-y, --yes", "skip the confirmation prompt for digits with two readings")
    .option(
      "--period <period>",
      "the counter's period, such as 2026 or 2026-11; default: that of --message-id, or the current one",
      period,
    )
    .option("--message-id <id>", "fail unless the number still belongs to this draw");
  const reason = verb === "confirm" ? "" : " --reason 'the order was cancelled'";
  const examples = [
    `folio ${verb} INV INV2026-0003${reason}`,
    `folio ${verb} INV --counter 3 --period 2026${reason}`,
    `folio ${verb} INV --file run.csv${reason} --write`,
  ];
  return addServerOptions(
    addFileOptions(addAuditOptions(command), verb),
    acceptsReservations ? [`folio ${verb} INV~31-0`, ...examples] : examples,
  ).action(async (subject: string, number: string | undefined, options: SettleOptions) => {
    if (options.file !== undefined) {
      requireWholeFile(subject, number, options);
      return settleFile(verb, subject, options);
    }
    const { reason, documentRef, counter, messageId } = options;
    const audit = { reason, document_ref: documentRef, ...authorFields(options) };
    // A reservation's id looks like INV~31-0, and no prefix contains a tilde.
    const isReservation = verb !== "void" && subject.includes("~");
    if (!isReservation && (counter === undefined) === (number === undefined)) {
      throw new FolioError("VALIDATION_ERROR", "specify either the full number or --counter", { field: "number" });
    }
    const client = connect(options);
    const { period } = isReservation ? options : await withDates(subject, options);
    const settle = async (which: WhichNumber) => {
      const inSequence = {
        prefix: subject,
        ...which,
        period,
        message_id: messageId,
        ...scopeFields(options),
        ...audit,
      };
      // A retry is safe if a reservation or message id names the draw. Without one, a retry
      // could settle a number that was released and has since been drawn for another document.
      const body = isReservation
        ? await client.call(`${verb}Reservation`, { id: subject, ...which, ...audit }, { repeatability: "idempotent" })
        : await client.call(verb, inSequence, { repeatability: messageId === undefined ? "once" : "idempotent" });
      writeRecord(options.output, body, CSV_COLUMNS.settled, ["full_numbers"]);
    };
    if (counter === undefined) return settle({ full_number: number });
    await withTyped(typedNumber(client, subject.replace(/~.*/, ""), counter, number), options, settle);
  });
}

/** Rejects what names a single number or a reservation, which --file would ignore. */
function requireWholeFile(subject: string, number: string | undefined, options: SettleOptions): void {
  const { counter, period, messageId, documentRef, site, partition, documentType } = options;
  const single = {
    "a reservation": subject.includes("~") ? subject : undefined,
    "a number": number,
    "--counter": counter,
    "--period": period,
    "--message-id": messageId,
    "--document-ref": documentRef,
    "--site": site,
    "--partition": partition,
    "--document-type": documentType,
  };
  const [given] = Object.entries(single).find(([, value]) => value !== undefined) ?? [];
  if (given === undefined) return;
  const message = `--file can't be combined with ${given}: to select some of its rows, use --only or --skip`;
  throw new FolioError("VALIDATION_ERROR", message, { field: "file" });
}
