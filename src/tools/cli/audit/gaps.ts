import { type Command, Option } from "@commander-js/extra-typings";
import { isPattern } from "../../../sequence/public/names.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { property } from "../../api-calls/json.js";
import { first, PAGE, pages } from "../../api-calls/pages.js";
import { seriesName } from "../../api-calls/period-report.js";
import { readToday } from "../../api-calls/today.js";
import { settlingAdvice } from "../../api-calls/unconfirmed.js";
import { addServerOptions, connect } from "../base/connection.js";
import { period as calendarPeriod, dayOrTime, isRelative, noteZone, resolveDates, withDates } from "../base/dates.js";
import { defineCommand, optionGroup } from "../base/define-command.js";
import { PATTERN_HELP } from "../base/many-sequences.js";
import { pageLimit, period } from "../base/option-values.js";
import { CHECK, LISTING } from "../effects.js";
import { SEQUENCE_READ_CODES } from "../exit-codes.js";
import { type Listing, writePages } from "../output/output.js";

const addPageOptions = optionGroup((command: Command, what: string) =>
  command
    .option("--limit <count>", `${what} per page, 1 to 1000; default: 100, or no limit for CSV output`, pageLimit)
    .option("--after <cursor>", "start after this cursor (the `next` value from the previous page)"),
);

export function gapsCommand() {
  const command = addPageOptions(
    defineCommand("gaps", {
      effect: LISTING,
      exitCodes: { ...SEQUENCE_READ_CODES, 0: "success, whether or not there are gaps" },
    }),
    "gaps",
  )
    .description("list gaps in the numbering, with who caused each one, when and why")
    .argument("<prefix>", PATTERN_HELP)
    .addOption(new Option("--state <state>", "filter by state").choices(["reserved", "released", "void", "skipped"]))
    .option(
      "--period <period>",
      "only read the series that share a day with this period, such as 2026-11 or yesterday",
      calendarPeriod,
    );
  return addServerOptions(command, [
    "folio gaps INV",
    "folio gaps INV --period 2026",
    "folio gaps INV --state void -o json",
    "folio gaps '*:INV' -o csv",
  ]).action(async (prefix, given) => {
    const options = await withDates(prefix, given);
    const request = { prefix, state: options.state, period: options.period };
    const listing = withSequence(prefix, GAPS);
    // New columns come last, even after a pattern's prefix, because scripts may count columns.
    const names = [...(listing.names ?? []), "first_counter_text", "last_counter_text"];
    await writePages(options, { ...listing, names }, (page) =>
      pages(connect(options), "listGaps", { ...request, ...page }),
    );
  });
}

/** Under a pattern, the sequence is a table's first column, and a CSV file's last. */
function withSequence(prefix: string, listing: Listing): Listing {
  const { columns, names = columns.map(([, name]) => name) } = listing;
  if (!isPattern(prefix)) return listing;
  return { ...listing, columns: [["SEQUENCE", "prefix"], ...columns], names: [...names, "prefix"] };
}

const GAPS: Listing = {
  list: "gaps",
  columns: [
    ["FROM", "first_full_number", (fullNumber, gap) => fullNumber ?? property(gap, "first_counter_text")],
    ["TO", "last_full_number", (fullNumber, gap) => fullNumber ?? property(gap, "last_counter_text")],
    ["COUNT", "count"],
    ["STATE", "state"],
    // A full number shows its site and period, but a skipped range only has counters.
    [
      "SERIES",
      "scope_key",
      (scopeKey, gap) =>
        property(gap, "first_full_number") ? "" : seriesName(String(scopeKey), String(property(gap, "period"))),
    ],
    ["SINCE", "since"],
    ["REASON", "reason"],
    ["BY", "generated_by"],
    ["DOCUMENT", "document_ref"],
  ],
  // biome-ignore format: several to a line
  names: [
    "first_full_number", "last_full_number", "first_counter", "last_counter", "count", "period", "scope_key",
    "state", "since", "reason", "document_ref", "principal", "client_id", "generated_by", "message_id", "declare_by",
  ],
};

export function unconfirmedCommand() {
  const command = addPageOptions(
    defineCommand("unconfirmed", {
      effect: LISTING,
      exitCodes: { ...SEQUENCE_READ_CODES, 0: "success, whether or not numbers are unconfirmed" },
    }),
    "draws",
  )
    .description("show numbers that were drawn but never confirmed, released or voided; they may be in use")
    .argument("<prefix>", PATTERN_HELP)
    .requiredOption(
      "--before <time>",
      "only show numbers drawn before this date or time, or older than a duration such as 30m, 24h or 7d",
      timeOrAge,
    )
    .option(
      "--since <time>",
      "ignore numbers drawn before this time, such as the day you started confirming numbers",
      timeOrAge,
    )
    .option("--with-owned", "also show the shop's invoices and credit notes, which need no confirmation")
    .option("--only-attempts", "only show numbers that were drawn in a transaction, with an attempt: id");
  const examples = [
    "folio unconfirmed INV --before 1h",
    "folio unconfirmed INV --before 2026-12-01T00:00:00Z -o csv",
    "folio unconfirmed '*:INV' --before 1h",
  ];
  return addServerOptions(command, examples).action(async (prefix, options) => {
    const { before, since } = options;
    const needsClock = [before, since].some((given = "") => typeof given === "number" || isRelative({ from: given }));
    const clock = needsClock ? await readToday(connect(options), prefix) : undefined;
    // Both options mean the start of a day, as --from does.
    const timeOf = (given: TimeOrAge) =>
      typeof given === "string"
        ? resolveDates({ from: given }, clock).from
        : new Date((clock?.now ?? 0) - given).toISOString();
    noteZone(...[before, since].filter((given) => typeof given === "string"));
    const request = {
      prefix,
      drawn_before: timeOf(before),
      drawn_since: since === undefined ? since : timeOf(since),
      with_owned: options.withOwned,
      only_attempts: options.onlyAttempts,
    };
    const listing = options.withOwned ? UNCONFIRMED_WITH_OWNER : UNCONFIRMED;
    let advice: readonly string[] = [];
    await writePages(options, withSequence(prefix, listing), async function* (position) {
      for await (const page of pages(connect(options), "listUnconfirmed", { ...request, ...position })) {
        advice = settlingAdvice(page.numbers);
        yield page;
      }
    });
    if (options.output === "table") for (const paragraph of advice) process.stderr.write(`${paragraph}\n`);
  });
}

/** A time as it was typed, or an age in milliseconds. */
type TimeOrAge = string | number;

function timeOrAge(text: string): TimeOrAge {
  return /^\d+[a-z]$/.test(text) ? period(text) : dayOrTime(text);
}

const UNCONFIRMED: Listing = {
  list: "numbers",
  columns: [
    ["FROM", "first_full_number"],
    ["TO", "last_full_number"],
    ["COUNT", "count"],
    ["DRAWN", "generated_at"],
    ["DOCUMENT", "document_ref"],
    ["BY", "generated_by"],
    ["MESSAGE ID", "message_id"],
  ],
};

const UNCONFIRMED_WITH_OWNER: Listing = { ...UNCONFIRMED, columns: [...UNCONFIRMED.columns, ["OWNER", "owner"]] };

export function validateCommand() {
  const command = addPageOptions(
    defineCommand("validate", {
      effect: CHECK,
      exitCodes: {
        ...SEQUENCE_READ_CODES,
        0: "no series has a problem",
        1: "a series has a problem, or the check itself failed",
      },
    }),
    "series",
  )
    .description("check that every number is accounted for and none was issued twice")
    .argument("[prefix]", "the sequence, or a pattern such as 'acme:*'; default: all")
    .option("--issued-twice", "only report series that issued a number twice without releasing it in between");
  return addServerOptions(command, ["folio validate INV", "folio validate --issued-twice"]).action(
    async (prefix, options) => {
      // Other formats print one page, which must be as full as it can be.
      const printsAll = options.output === "csv" && options.limit === undefined;
      const request = { prefix, issued_twice: options.issuedTwice, short_pages: printsAll || undefined };
      const list = (page: object) => pages(connect(options), "validateNumbers", { ...request, ...page });
      // The cursor of the first page that wasn't printed; null if there is none.
      let rest: string | null = null;
      await writePages(options, SERIES, async function* (start) {
        for await (const page of list(start)) {
          if (!page.valid) process.exitCode = exitCode.unexpected;
          rest = page.next;
          yield page;
        }
      });
      // Only the first page was printed, but the exit code must cover all series, unless the user chose a page.
      if (rest === null || (options.limit ?? options.after) !== undefined) return;
      const later = await first(list({ after: rest, limit: PAGE, short_pages: true }), ({ valid }) => !valid);
      const name = later?.series.find(({ problems }) => problems.length > 0)?.prefix;
      if (name === undefined) return;
      process.stderr.write(`${name} has a problem on a later page: run folio validate ${name} -o csv\n`);
      process.exitCode = exitCode.unexpected;
    },
  );
}

const SERIES: Listing = {
  list: "series",
  columns: [
    ["PREFIX", "prefix"],
    ["PERIOD", "period"],
    ["SCOPE", "scope_key"],
    ["FROM", "first_counter"],
    ["TO", "last_counter"],
    ["ISSUED", "issued"],
    ["RESERVED", "reserved"],
    ["CONFIRMED", "confirmed"],
    ["RELEASED", "released"],
    ["VOID", "void"],
    ["SKIPPED", "skipped"],
    ["PROBLEMS", "problems"],
  ],
};
