import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { dayText } from "../../src/sequence/definition/closed-periods.js";
import { monthText } from "../../src/sequence/report/records.js";
import { type Api, callWith } from "../../src/tools/api-calls/calls.js";
import { first, PAGE, pages } from "../../src/tools/api-calls/pages.js";
import { readUnconfirmedOf, readUnsettled, SHOWN } from "../../src/tools/api-calls/unconfirmed.js";
import { runProgram } from "../lib/child.js";
import { BOOK, type BookedNumber } from "./book-builder.js";
import { getJson } from "./rest-calls.js";
import { ADMIN_KEY } from "./run-scenario.js";

const COMMAND_MS = 3_600_000;

export interface Reading {
  readonly name: string;
  /** Its cost must not depend on the length of the history. */
  readonly isOfPeriod?: true;
  readonly run: () => Promise<unknown>;
}

interface Reader {
  /** The file of the command line. */
  readonly program: string;
  readonly origin: string;
  readonly folder: string;
}

/** The reading commands with their default deadlines, and the calls of the console's pages, about a book's last month. */
export async function bookReadings(
  { program, origin, folder }: Reader,
  lastDay: number,
  numbers: readonly BookedNumber[],
): Promise<readonly Reading[]> {
  const month = monthText(lastDay);
  const listed = numbers.filter(({ date }) => date.startsWith(month));
  const { fullNumber = "", documentRef = "" } = listed.at(-1) ?? {};
  const rows = listed.map((one) => `${one.fullNumber},${one.date},${one.documentRef}\n`);
  await writeFile(join(folder, "month.csv"), `number,document_date,document_ref\n${rows.join("")}`);
  const env = { ...process.env, FOLIO_API_KEY: ADMIN_KEY, FOLIO_SERVER: origin };
  const folio = (line: string) => () =>
    runProgram(process.execPath, [program, ...line.split(" ")], COMMAND_MS, { env, cwd: folder });
  const unconfirmed = `unconfirmed ${BOOK} -o csv --before ${dayText(lastDay + 1)}T00:00:00Z`;
  const documents = `export ${BOOK} documents.ndjson --force --document-period ${month}`;
  return [
    { name: "status", run: folio(`status ${BOOK}`) },
    { name: "periods list", run: folio(`periods list ${BOOK}`) },
    { name: "checkpoints", run: folio(`checkpoints ${BOOK}`) },
    { name: "find", run: folio(`find ${fullNumber}`) },
    { name: "report", isOfPeriod: true, run: folio(`report ${BOOK} ${month}`) },
    { name: "summary --period", isOfPeriod: true, run: folio(`summary ${BOOK} --period ${month}`) },
    { name: "export --period", isOfPeriod: true, run: folio(`export ${BOOK} month.ndjson --force --period ${month}`) },
    { name: "export --document-period", isOfPeriod: true, run: folio(documents) },
    {
      name: "unconfirmed --since",
      isOfPeriod: true,
      run: folio(`${unconfirmed} --since ${dayText(lastDay)}T00:00:00Z`),
    },
    { name: "unconfirmed", run: folio(unconfirmed) },
    { name: "gaps -o csv", run: folio(`gaps ${BOOK} -o csv`) },
    { name: "validate", run: folio(`validate ${BOOK}`) },
    { name: "doctor", run: () => requireChecked(folio("doctor")()) },
    { name: "audit --kind reset", run: folio(`audit ${BOOK} --kind reset --all`) },
    { name: "audit --document-ref", run: folio(`audit ${BOOK} --document-ref ${documentRef} --all`) },
    { name: "reconcile --period", run: folio(`reconcile ${BOOK} month.csv --period ${month}`) },
    {
      name: "reconcile --period-only",
      isOfPeriod: true,
      run: folio(`reconcile ${BOOK} month.csv --period ${month} --period-only`),
    },
    { name: "summary", run: folio(`summary ${BOOK}`) },
    { name: "export", run: folio(`export ${BOOK} all.ndjson --force`) },
    ...consolePages(origin, month, documentRef),
  ];
}

/** `doctor` may find fault with a single node that has no backup. It only must not give up a check. */
async function requireChecked(doctor: Promise<string>): Promise<void> {
  const output = await doctor.catch(String);
  if (/couldn't check|ended with (?!1:)/.test(output)) throw new Error(output);
}

function consolePages(origin: string, period: string, documentRef: string): readonly Reading[] {
  const api: Api = {
    call: callWith(({ path, query }) => {
      const given = Object.entries(query).filter(([, value]) => value !== undefined);
      const search = new URLSearchParams(given.map(([name, value]): [string, string] => [name, String(value)]));
      return getJson(`${origin}/api/v1${path}?${search}`);
    }),
  };
  const prefix = BOOK;
  const report = (month: string) => api.call("reportPeriod", { prefix, period: month });
  const sequencePage = async () => {
    const { scope } = await api.call("getDefinition", { prefix });
    await api.call("listRecords", { prefix, order: "desc" });
    await first(pages(api, "listGaps", { prefix, limit: 20 }));
    if (scope !== "global") await api.call("validateNumbers", { prefix, limit: PAGE });
    await readUnsettled(api, prefix, report);
  };
  return [
    { name: "console: sequence", run: sequencePage },
    { name: "console: report", run: async () => readUnconfirmedOf(api, await report(period), { most: SHOWN }) },
    {
      name: "console: document",
      run: () => first(pages(api, "listAllRecords", { document_ref: documentRef, order: "desc" })),
    },
  ];
}
