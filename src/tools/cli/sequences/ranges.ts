import { InvalidArgumentError } from "@commander-js/extra-typings";
import { addedGapsWarning, addRange, removeRange } from "../../api-calls/ranges.js";
import type { Definition } from "../../api-calls/responses.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { dayOrNone, withDates } from "../base/dates.js";
import { defineCommand } from "../base/define-command.js";
import { requireConsent } from "../base/prompt.js";
import { counterOrText, withTypedSettings, writeWarnings } from "../base/typed-counters.js";
import { DEFINITION_WRITE } from "../effects.js";
import { NO_SEQUENCE, WRITE_CODES } from "../exit-codes.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { writeRows } from "../output/tables.js";
import { readNextNumber } from "./next-number.js";

const CLIENT_ID = ["--client-id <text>", "the client id to record in the audit trail"] as const;

const RANGES: Listing = {
  list: "ranges",
  columns: [
    ["START", "start"],
    ["MAXIMUM", "maximum"],
    ["VALID FROM", "valid_from"],
    ["VALID UNTIL", "valid_until"],
  ],
};

export function addRangeCommand() {
  const command = defineCommand("add-range", {
    effect: DEFINITION_WRITE,
    exitCodes: {
      ...WRITE_CODES,
      2: "invalid command or value, the range overlaps another, or not confirmed",
      3: NO_SEQUENCE,
      4: "the range conflicts with the counter, or the definition kept changing",
    },
  })
    .description("add a granted range of numbers to a sequence, and keep its other ranges (operators)")
    .argument("<prefix>", "the sequence")
    .argument("<start>", "the range's first number, as a counter or in full", counterOrText)
    .argument("<maximum>", "the range's last number, as a counter or in full", counterOrText)
    .option("--valid-from <date>", "the first valid document date, such as 2027-01-01 or tomorrow", dayOrNone)
    .option("--valid-until <date>", "the last valid document date, such as 2027-06-30 or 30.06.2027", dayOrNone)
    .option("-y, --yes", "confirm a range below the counter, or digits with two readings; a script needs this for them")
    .option(...CLIENT_ID);
  return addServerOptions(command, ["folio config add-range FE 501 600 --valid-until 2027-06-30"]).action(
    async (prefix, start, maximum, options) => {
      const { validFrom = "", validUntil = "" } = await withDates(prefix, options);
      await withTypedSettings(prefix, { start, maximum }, options, async (ends) => {
        const range = {
          start: Number(ends["start"]),
          maximum: Number(ends["maximum"]),
          valid_from: validFrom,
          valid_until: validUntil,
        };
        if (!options.yes) await confirmGaps(await addedGapsWarning(connect(options), prefix, range));
        await writeRanges(options, await addRange(connect(options), prefix, range, options.clientId));
      });
    },
  );
}

export function removeRangeCommand() {
  const command = defineCommand("remove-range", {
    effect: DEFINITION_WRITE,
    exitCodes: {
      ...WRITE_CODES,
      3: "no such sequence or range",
      4: "the range is in use or is the only one, or the definition kept changing",
    },
  })
    .description("remove a range that is used up or was added by mistake (operators)")
    .argument("<prefix>", "the sequence")
    .argument("<start>", "the range's first number, as a counter or in full", counterOrText)
    .option("-y, --yes", "confirm digits with two readings; a script needs this for them")
    .option(...CLIENT_ID);
  return addServerOptions(command, ["folio config remove-range FE 101"]).action(async (prefix, start, options) => {
    await withTypedSettings(prefix, { start }, options, async (ends) => {
      await writeRanges(options, await removeRange(connect(options), prefix, Number(ends["start"]), options.clientId));
    });
  });
}

/** Asks for confirmation if a new range would create gaps, because removing the range again wouldn't undo them. */
async function confirmGaps(warning: string | undefined): Promise<void> {
  if (!warning) return;
  writeWarnings([`${warning}.`]);
  await requireConsent("Add it anyway?");
}

async function writeRanges(
  options: ConnectionOptions,
  config: Definition & { readonly notice?: string },
): Promise<void> {
  const { prefix, version, ranges, warning, notice } = config;
  const next = await readNextNumber(connect(options), prefix, {});
  writeListing(options.output, { prefix, version, ranges, warning, next_full_number: next }, RANGES, (rows) => {
    writeRows(rows, RANGES.columns);
    if (next !== null) writeLine(`The next number is ${next}.`);
  });
  writeWarnings([warning, notice].flatMap((text) => text || []));
}

/** Parses the value of --ranges. The node checks each entry. */
export function rangeList(text: string): readonly unknown[] {
  try {
    const list: unknown = JSON.parse(text);
    if (Array.isArray(list)) return list;
  } catch {
    // Reported below.
  }
  throw new InvalidArgumentError('expected a JSON list, such as [{"start":101,"maximum":200}]');
}
