import { randomUUID } from "node:crypto";
import { Option } from "@commander-js/extra-typings";
import { FolioError } from "../../../client/error.js";
import { rejectsKey } from "../../api-calls/errors.js";
import type { Request } from "../../api-calls/responses.js";
import { addServerOptions, connect } from "../base/connection.js";
import { day, period, withDates } from "../base/dates.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { count, seconds } from "../base/option-values.js";
import { addAuthorOptions, addScopeOptions, authorFields, scopeFields } from "../base/scope-options.js";
import { COUNTER_HELP, counterOrText, withTyped } from "../base/typed-counters.js";
import { remoteWrite } from "../effects.js";
import type { ExitCodes } from "../exit-codes.js";
import { DRAW_CODES, UNAVAILABLE, WRITE_CODES } from "../exit-codes.js";
import { addFileOptions, settleFile } from "../import/settle-file.js";
import { writeLine, writeNumbers, writeRecord } from "../output/output.js";
import { confirmNewPrefix, YES_OPTION } from "./confirm-new-prefix.js";
import { typedNumber, type WhichNumber } from "./typed-number.js";

// biome-ignore format: several to a line
const RESERVED_CSV = [
  "reservation_id", "prefix", "binding", "count", "counter", "full_number", "period", "expires_at",
  "created", "replayed",
];

function declareReserve() {
  const command = defineCommand("reserve", {
    effect: {
      ...remoteWrite(
        "Only run this again with the same --idempotency-key. If there is none, check with `folio audit PREFIX --newest-first`",
      ),
      ifUnsaved: "The reservation was made: `folio audit PREFIX --newest-first` shows it",
    },
    exitCodes: {
      ...DRAW_CODES,
      4: "the sequence is inactive, suspended or used up, its rules or a closed period forbid the reservation, or the key can't be used again",
    },
  })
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
  return addServerOptions(addAuthorOptions(addScopeOptions(command)), [
    "folio reserve INV --ttl 900",
    "folio reserve INV --ttl 86400 --late",
    "folio confirm INV~31-0 --document-ref 0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10",
  ]);
}

type ReserveOptions = OptionsOf<typeof declareReserve>;

export function reserveCommand() {
  return declareReserve().action(async (prefix, options) => {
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
    else writeRecord(options.output, body, RESERVED_CSV, ["full_numbers"]);
  });
}

/**
 * Reserves under a key, so that the user can retry after an unknown outcome. If the cluster remembers too many keys,
 * one that the user didn't ask for is left out.
 */
function reserve(options: ReserveOptions, request: Request<"reserve">) {
  const client = connect(options);
  const { idempotencyKey: given } = options;
  return client.call("reserve", request, { idempotencyKey: given ?? randomUUID() }).catch((error: unknown) => {
    if (given !== undefined || !rejectsKey(error)) throw error;
    return client.call("reserve", request);
  });
}

const NO_NUMBER = "no such sequence, number or reservation";
const SETTLE_CONFLICT =
  "the number's state or a closed period forbids it, it belongs to another draw or scope, or the counter is ambiguous";
const SETTLE_CODES = {
  ...WRITE_CODES,
  2: "invalid command, value or list, or not confirmed",
  6: `not executed: ${UNAVAILABLE}; safe to retry. With --file, some numbers may have changed`,
};
const IN_FILE = "; with --file, any number has a problem";

const SETTLE_EFFECT = remoteWrite(
  "With a reservation's id or --message-id, it is safe to run this again. " +
    "Otherwise check with `folio find NUMBER` first, because the number may now belong to another document",
);

type Verb = "confirm" | "release" | "void";

/** `folio confirm RESERVATION`, `folio confirm PREFIX NUMBER` */
function declareConfirm() {
  const command = declareSettle("confirm", "mark reserved or drawn numbers as used", {
    ...SETTLE_CODES,
    3: NO_NUMBER,
    4: `the reservation has expired or can't draw its numbers, the document has another number, ${SETTLE_CONFLICT}${IN_FILE}`,
  });
  return command.option("--document-ref <text>", "the document to assign the reserved numbers to");
}

export function confirmCommand() {
  return declareConfirm().action((subject, number, options) => settleNumbers("confirm", subject, number, options));
}

/** `folio release RESERVATION`, `folio release PREFIX NUMBER --reason …` */
function declareRelease() {
  const command = declareSettle("release", "release an unused number or a reservation", {
    ...SETTLE_CODES,
    3: NO_NUMBER,
    4: `a shop document uses the number, ${SETTLE_CONFLICT}${IN_FILE}`,
  });
  return command.option("--reason <text>", "the reason to record in the audit trail; required except for reservations");
}

export function releaseCommand() {
  return declareRelease().action((subject, number, options) => settleNumbers("release", subject, number, options));
}

function declareVoid() {
  const command = declareSettle("void", "void a number: it becomes a permanent gap", {
    ...SETTLE_CODES,
    3: "no such sequence or number",
    4: `${SETTLE_CONFLICT}${IN_FILE}`,
  });
  return command.requiredOption("--reason <text>", "the reason to record in the audit trail (required)");
}

export function voidCommand() {
  return declareVoid().action((subject, number, options) => settleNumbers("void", subject, number, options));
}

const SETTLED_CSV = ["state", "prefix", "period", "count", "counter", "full_number", "replayed", "note"];

function declareSettle(verb: Verb, description: string, exitCodes: ExitCodes) {
  const acceptsReservations = verb !== "void";
  const what = acceptsReservations ? "the sequence, or the id of a reservation" : "the sequence";
  const command = defineCommand(verb, { effect: SETTLE_EFFECT, exitCodes })
    .description(description)
    .argument(acceptsReservations ? "<prefix-or-reservation>" : "<prefix>", what)
    .argument("[number]", "the full number; omit it if you pass --counter or --file")
    .option("--counter <counter>", `the number's counter: ${COUNTER_HELP}`, counterOrText)
    .option("-y, --yes", "confirm digits with two readings; a script needs this for them")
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
    addFileOptions(addAuthorOptions(addScopeOptions(command)), verb),
    acceptsReservations ? [`folio ${verb} INV~31-0`, ...examples] : examples,
  );
}

type SettleOptions = OptionsOf<typeof declareConfirm> & OptionsOf<typeof declareRelease>;

async function settleNumbers(verb: Verb, subject: string, number: string | undefined, options: SettleOptions) {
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
    writeRecord(options.output, body, SETTLED_CSV, ["full_numbers"]);
  };
  if (counter === undefined) return settle({ full_number: number });
  await withTyped(typedNumber(client, subject.replace(/~.*/, ""), counter, number), options, settle);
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
