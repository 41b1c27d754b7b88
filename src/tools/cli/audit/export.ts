import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { Option } from "@commander-js/extra-typings";
import { fileStem, isPattern } from "../../../sequence/public/names.js";
import { trailOf } from "../../api-calls/audit-reader.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { collect, first, items, pages } from "../../api-calls/pages.js";
import type { Request } from "../../api-calls/responses.js";
import { BackupTarget, requireWritablePath } from "../base/backup-target.js";
import { addServerOptions, connect } from "../base/connection.js";
import { dayOrTime, noteZone, period, withDates } from "../base/dates.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { asCommandFailure } from "../base/file-errors.js";
import { addDryRun, forEach, listSequences, PATTERN_HELP, previewOne, requireMatch } from "../base/many-sequences.js";
import { pageLimit } from "../base/option-values.js";
import { CHECK, LISTING, LOCAL_WRITE } from "../effects.js";
import { FILE_EXISTS, NO_MATCH, READ_CODES, SEQUENCE_READ_CODES } from "../exit-codes.js";
import { counted, withActivity } from "../output/activity.js";
import { type Listing, writeJson, writeListing, writePages } from "../output/output.js";
import { setOutputRole } from "../output/output-guard.js";
import { listSigningKeys } from "./signing-keys.js";

type Format = NonNullable<Request<"exportRecords">["format"]>;

function declareExport() {
  const command = defineCommand("export", {
    // An export to stdout makes itself a listing.
    effect: LOCAL_WRITE,
    exitCodes: {
      ...READ_CODES,
      0: "success; a pattern skips existing files unless you pass --force",
      3: NO_MATCH,
      4: `${FILE_EXISTS}, or two sequences would have the same file name`,
    },
  })
    .description("export all records of a sequence, either for `folio verify` or as a spreadsheet")
    .argument("<prefix>", PATTERN_HELP)
    .argument("[file]", "the output file, or a folder if the prefix is a pattern; default: standard output")
    .option("--from <time>", "start date or time, such as 2026-12-01, yesterday or 2026-12-01T08:00:00Z", dayOrTime)
    .option("--to <time>", "end date (inclusive) or time (exclusive)", dayOrTime)
    .option(
      "--period <period>",
      "a year, quarter, month, week or day, such as 2026-11, instead of --from and --to",
      period,
    )
    .option(
      "--document-period <period>",
      "only include numbers for documents dated in this period, regardless of when they were drawn",
      period,
    )
    .addOption(
      new Option(
        "--format <format>",
        "ndjson for `folio verify`, csv or xlsx for a spreadsheet; default: from the file extension, otherwise ndjson",
      ).choices(["ndjson", "csv", "xlsx"]),
    )
    .option("--force", "replace an existing file");
  return addServerOptions(addDryRun(command), [
    "folio export INV invoices.ndjson",
    "folio export INV 2026.xlsx --period 2026",
    "folio export 'acme:*' exports --period 2026",
  ]);
}

type ExportOptions = OptionsOf<typeof declareExport>;

export function exportCommand() {
  return declareExport().action(async (prefix, path, options) => {
    const { format = options.output === "csv" ? "csv" : formatFromPath(path) } = options;
    noteZone(options.from, options.to);
    if (isPattern(prefix)) return exportMany(prefix, path, { ...options, format });
    if (options.dryRun) return previewExport(prefix, options, path);
    if (path === undefined || path === "-") return print(prefix, { ...options, format });
    await save(prefix, path, { ...options, format });
    for (const line of formatNotes(format)) process.stderr.write(`${line}\n`);
  });
}

function previewExport(prefix: string, options: ExportOptions, path = "-"): Promise<void> {
  return previewOne(prefix, options, async () => {
    if (path !== "-") await requireWritablePath(path, options.force === true);
    // Fails as the export would, if the sequence is unknown or the key can't read it.
    await first(pages(connect(options), "listRecords", { prefix, limit: 1 }));
    return { detail: path === "-" ? "standard output" : path, isDone: false };
  });
}

function formatNotes(format: string | undefined): readonly string[] {
  if (format === "ndjson") return [];
  return ["This is a spreadsheet export. `folio verify` only accepts NDJSON: export again with --format ndjson."];
}

/** Resolves the dates. @returns a function that starts the download */
async function prepare(prefix: string, options: ExportOptions): Promise<() => Promise<AsyncIterable<Uint8Array>>> {
  const { from, to, period, documentPeriod: document_period, format } = await withDates(prefix, options);
  const request = { prefix, from, to, period, document_period, format };
  return async () => (await connect(options).download("exportRecords", request)).chunks;
}

/** Shows its activity only until the first record, which may be printed to the same terminal. */
async function print(prefix: string, options: ExportOptions): Promise<void> {
  setOutputRole({ isListing: true });
  for await (const chunk of await withActivity(`Exporting ${prefix}`, await prepare(prefix, options))) {
    if (!process.stdout.write(chunk)) await once(process.stdout, "drain");
  }
}

async function save(prefix: string, path: string, options: ExportOptions): Promise<void> {
  const target = await BackupTarget.open(path, options.force === true);
  try {
    const download = await prepare(prefix, options);
    await withActivity(`Exporting ${prefix}`, async (show) => {
      for await (const chunk of counted(await download(), show)) await target.file.writeFile(chunk);
    });
    await target.keep();
  } catch (error) {
    await target.discard();
    throw asCommandFailure(error);
  }
}

/** Saves one file for each sequence. A file only appears once it is complete, so a rerun skips those that exist. */
async function exportMany(pattern: string, folder: string | undefined, options: ExportOptions): Promise<void> {
  if (folder === undefined || folder === "-") {
    throw new CommandFailure(
      exitCode.usage,
      "exporting a pattern requires an output folder, with one file per sequence",
    );
  }
  // Each sequence's dates are resolved once, so that a file's name and contents agree even across midnight.
  const dated = new Map<string, ExportOptions>();
  const pathFor = (prefix: string) => join(folder, fileName(prefix, dated.get(prefix) ?? options));
  const prefixes = new Set((await listSequences(pattern, options)).map(({ prefix }) => prefix));
  // A deleted sequence keeps its records.
  for await (const { prefix } of items(connect(options), trailOf(pattern), { prefix: pattern, kind: "deleted" }))
    prefixes.add(prefix);
  const sequences = [...prefixes].map((prefix) => ({ prefix }));
  return forEach(requireMatch(pattern, sequences), options, {
    folder,
    preview: async ({ prefix }) => {
      dated.set(prefix, await withDates(prefix, options));
      const isDone = !options.force && existsSync(pathFor(prefix));
      return { detail: isDone ? `${pathFor(prefix)} exists; --force replaces it` : pathFor(prefix), isDone };
    },
    run: async ({ prefix }, note) => {
      await save(prefix, pathFor(prefix), dated.get(prefix) ?? options);
      note(formatNotes(options.format));
      return pathFor(prefix);
    },
  });
}

/** The name says what a file covers, so that the export of another period isn't mistaken for this one. */
function fileName(prefix: string, { period, from, to, documentPeriod, format }: ExportOptions): string {
  const range = Object.entries({ "": period, "from-": from, "to-": to, "documents-": documentPeriod })
    .map(([label, value]) => (value === undefined ? "" : `-${label}${value.replaceAll(":", "")}`))
    .join("");
  return `${fileStem(prefix)}${range}.${format}`;
}

function formatFromPath(path = ""): Format {
  return (["csv", "xlsx"] as const).find((format) => path.toLowerCase().endsWith(`.${format}`)) ?? "ndjson";
}

export function summaryCommand() {
  const command = defineCommand("summary", { effect: LISTING, exitCodes: SEQUENCE_READ_CODES })
    .description("show each month's first and last number, total count and cancelled count")
    .argument("<prefix>", "the sequence")
    .option(
      "--period <period>",
      "only include documents dated in this year, quarter, month, week or day, such as 2026-11",
      period,
    );
  return addServerOptions(command, ["folio summary INV --period 2026", "folio summary INV -o csv > 2026.csv"]).action(
    async (prefix, options) => {
      const { period } = await withDates(prefix, options);
      const report = await withActivity(`Summarizing ${prefix}`, () =>
        connect(options).call("summariseNumbers", { prefix, period }),
      );
      writeListing(options.output, report, MONTHS);
    },
  );
}

const MONTHS: Listing = {
  list: "months",
  what: "numbers",
  columns: [
    ["MONTH", "month"],
    ["PERIOD", "period"],
    ["SCOPE", "scope_key"],
    ["FIRST", "first_full_number"],
    ["LAST", "last_full_number"],
    ["TOTAL", "total"],
    ["CANCELLED", "cancelled"],
    ["RESERVED", "reserved"],
  ],
};

export function checkpointsCommand() {
  const command = defineCommand("checkpoints", {
    // With --keys, the exit code says whether every node responded.
    effect: CHECK,
    exitCodes: {
      ...READ_CODES,
      3: "no such sequence; with --keys, there are no records yet, or a node is in another cluster",
    },
  })
    .description("print signed checkpoints; store them outside the cluster for later use with `folio verify`")
    .argument("[prefix]", "the sequence; default: all")
    .option("--limit <count>", "sequences per page, 1 to 1000; default: all, or 100 in a table", pageLimit)
    .option("--after <prefix>", "start after this sequence (the `next` value from the previous page)")
    .addOption(
      new Option("--keys", "list each node's public key instead, for `folio verify --key`").conflicts([
        "limit",
        "after",
      ]),
    );
  return addServerOptions(command, [
    "folio checkpoints INV -o json > INV-checkpoint.json",
    "folio checkpoints --keys",
  ]).action(async (prefix, options) => {
    if (options.keys) return listSigningKeys(prefix, options);
    const client = connect(options);
    const { output, limit, after } = options;
    if (output === "json" && limit === undefined) return writeJson(await allCheckpoints(client, { prefix, after }));
    await writePages(options, CHECKPOINTS, (page) => pages(client, "listCheckpoints", { prefix, ...page }));
  });
}

/** Joins all pages into one response, which `folio verify` can read. Only the first has the journal's checkpoint. */
async function allCheckpoints(client: Api, request: Request<"listCheckpoints">) {
  const { entries } = await collect(pages(client, "listCheckpoints", request));
  const earlier = entries.flatMap((page) => page.earlier ?? []);
  const checkpoints = entries.flatMap((page) => page.checkpoints);
  return { ...entries[0], checkpoints, ...(earlier.length > 0 && { earlier }), next: null };
}

const CHECKPOINTS: Listing = {
  list: "checkpoints",
  columns: [
    ["PREFIX", "prefix"],
    ["RECORD", "record"],
    ["TIME", "time"],
    ["LINK", "link"],
    ["KEY", "public_key"],
  ],
};
