/** The audit trail, the event feed and the export have one record for each call that changed something (docs/audit.md). */

import { createHash } from "node:crypto";
import { listCheckpoints, listRecords, type RecordPage, readEvents } from "../../../../src/sequence/public/queries.js";
import { type Books, type Call, type Holding, same } from "./books.js";
import { countersBetween, textsOf } from "./numbers.js";
import { exportLines, type Folio, read } from "./reader.js";

/**
 * Whether the call must have an audit record. The result's flags can be trusted: the commands' checks verified them.
 */
function hasRecord({ result }: Call): boolean {
  if (result.kind === "sequenceResumed") return result.wasPaused;
  if (result.kind === "sequencePaused") return false;
  if (result.kind === "dateCorrected") return result.earlier.length > 0;
  if (result.kind === "takenOver" && result.notedEnds !== undefined) return true;
  const isRetry =
    "resendOf" in result || ("replayed" in result && result.replayed) || ("repeated" in result && result.repeated);
  return result.kind !== "refused" && !isRetry && !("changed" in result && result.changed === false);
}

function recordedCalls({ calls }: Books, prefix?: string): Call[] {
  const isOwn = ({ command }: Call) => "prefix" in command && (prefix === undefined || command.prefix === prefix);
  return calls.filter((call) => isOwn(call) && hasRecord(call));
}

function outline({ id, result, time, command }: Call): string {
  return [id, result.kind, time, command.provenance.principal].join(" ");
}

export async function judgeAudit(books: Books, folio: Folio): Promise<void> {
  for (const [index, prefix] of [...books.sequences.keys()].entries()) {
    const newestFirst = (books.calls.length + index) % 2 === 0;
    const found: string[] = [];
    for (let after: string | undefined = ""; after !== undefined; ) {
      const page: RecordPage = await read(folio, listRecords, {
        prefix,
        newestFirst,
        after,
        limit: 25,
        filter: {},
      });
      found.push(
        ...page.records.map((record) => [record.messageId, record.kind, record.time, record.principal].join(" ")),
      );
      after = page.next;
    }
    same(`audit trail of ${prefix}`, newestFirst ? found.reverse() : found, recordedCalls(books, prefix).map(outline));
  }
}

/** Checks the event feed's last twenty records, and the numbers that each of them issued. */
export async function judgeEvents(books: Books, folio: Folio): Promise<void> {
  const calls = recordedCalls(books);
  const holdings = [...books.sequences.keys()].flatMap((prefix) => books.holdings(prefix));
  const found: string[] = [];
  for (let [after, isMore] = [calls.at(-21)?.id ?? "", true]; isMore; ) {
    const page = await read(folio, readEvents, { after, limit: 12, filter: {}, expand: true });
    for (const { messageId, numbers = [] } of page.records) {
      found.push([messageId, ...numbers.map(({ fullNumber }) => fullNumber)].join(" "));
    }
    [after, isMore] = [page.next, page.isMore];
  }
  const expected = calls
    .slice(-20)
    .map(({ id }) => [id, ...textsOf(holdings.filter((holding) => holding.drawId === id))]);
  same(
    "events",
    found,
    expected.map((parts) => parts.join(" ")),
  );
  await judgeEventsWithDraws(books, folio, holdings);
}

/** The event that last changed a number names its text, and the document that it was drawn or confirmed for. */
async function judgeEventsWithDraws(books: Books, folio: Folio, holdings: readonly Holding[]): Promise<void> {
  const filter = { kinds: ["confirmed", "released", "voided"] } as const;
  const { records } = await read(folio, readEvents, { after: "", limit: 1000, filter, withDraw: true });
  for (const { messageId, ranges = [], firstFullNumber, lastFullNumber, documentRef = "" } of records) {
    for (const { counter, text, drawId } of holdings.filter(({ changedBy }) => changedBy.id === messageId)) {
      if (counter === ranges[0]?.first) same(`first number of ${messageId}`, firstFullNumber, text);
      if (counter === ranges.at(-1)?.last) same(`last number of ${messageId}`, lastFullNumber, text);
      const givesDocument = ({ id, command, numbers }: Call) =>
        id === drawId ||
        (command.kind === "confirm" &&
          command.reservation === drawId &&
          numbers.some((one) => one.counter === counter));
      const giver = books.calls.findLast((call) => givesDocument(call) && hasRecord(call));
      // An import leaves out a document that already has a number.
      const expected = Object(giver?.result).drawnNumber ? "" : (Object(giver?.command).documentRef ?? "");
      same(`document of ${messageId}`, documentRef, expected);
    }
  }
}

/** Recomputes an export's hash chain as the manual's "Verify without Folio" describes, and returns the last hash. */
function lastLink(lines: readonly string[]): string {
  let [link, text] = ["", ""];
  for (const line of lines) {
    const record = line.replace(/,"previous":"[0-9a-f]*","link":"[0-9a-f]*"}$/, "}");
    text += `${record}\n`;
    if (record === line) continue;
    link = createHash("sha256").update(`${link}\n${text}`).digest("hex");
    text = "";
    same("link", JSON.parse(line).link, link);
  }
  same("records after the last link", text, "");
  return link;
}

/** The export has every record and number, and `folio verify` accepts it and its second half. */
export async function judgeExport(books: Books, folio: Folio): Promise<void> {
  for (const prefix of books.sequences.keys()) {
    const lines = await exportLines(folio, prefix);
    const records = lines.map((line) => JSON.parse(line));
    same(
      `export of ${prefix}`,
      records.map((record) => [record.message_id, record.kind, Date.parse(record.time), record.principal].join(" ")),
      recordedCalls(books, prefix).map(outline),
    );
    const middle = lines.findIndex((line, index) => index >= lines.length / 2 && line.includes('"link"')) + 1;
    for (const from of new Set([0, middle % lines.length])) {
      same(`faults in the export from line ${from}`, folio.verify(lines.slice(from), from > 0), []);
    }
    const holdings = books.holdings(prefix);
    for (const { message_id: id, ranges = [], step } of records) {
      const issued = holdings.filter(({ drawId }) => drawId === id).map(({ counter }) => counter);
      const exported = (ranges as { first_counter: number; last_counter: number }[]).flatMap((range) =>
        countersBetween(range.first_counter, range.last_counter, step),
      );
      if (issued.length > 0) same(`exported numbers of ${id}`, exported, issued);
    }
  }
}

export async function judgeCheckpoints(books: Books, folio: Folio): Promise<void> {
  const expected: unknown[] = [];
  for (const prefix of [...books.sequences.keys()].sort()) {
    expected.push([prefix, recordedCalls(books, prefix).length, lastLink(await exportLines(folio, prefix))]);
  }
  const { heads } = await read(folio, listCheckpoints, { prefix: undefined, after: "", limit: 10 });
  const found = heads.map(({ prefix, record, link }) => [prefix, record, link]);
  same("checkpoints", found, expected);
}
