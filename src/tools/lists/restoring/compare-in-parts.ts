// Compares a list of any size. A comparison holds its list in memory, so a long list is split into parts, and Folio's
// numbers are split in the same way. A number's text alone decides its part. Its rows and its records therefore always
// meet, whatever dates they have.

import type { Definition } from "../../../sequence/public/definitions.js";
import type { ListRows } from "../number-lists/number-list.js";
import { toFinding } from "../reconciling/collect-findings.js";
import type { Finding, Issue } from "../reconciling/findings.js";
import { deriveStep, IssueReader } from "../reconciling/issue-reader.js";
import type { Listed } from "../reconciling/list-index.js";
import type { IssuedNumbers } from "../reconciling/match-issues.js";
import { prepareList, type ReconciliationOptions } from "../reconciling/prepare-list.js";
import { type Reconciliation, reconcile } from "../reconciling/reconcile.js";
import { type ListRow, toListedNumber } from "./application-lists.js";
import { Spool } from "./spool.js";

export interface ComparedPart extends Pick<Reconciliation, "findings" | "absentSeries"> {
  readonly rows: readonly ListRow[];
}

export interface Comparison {
  readonly formats: readonly Definition[];
  readonly rows: Iterable<ListRow>;
  readonly issued: IssuedNumbers;
  readonly partCount: number;
  readonly options: ReconciliationOptions;
  /** Called with the count of each record's numbers, once it has been read. */
  readonly onRead?: ((count: number) => void) | undefined;
}

export function toList(rows: readonly ListRow[]): ListRows {
  return { hasCounters: false, each: (visit) => rows.forEach((row) => void visit(toListedNumber(row))) };
}

export async function* compareInParts(comparison: Comparison): AsyncGenerator<ComparedPart> {
  const { formats, issued, partCount, options, onRead } = comparison;
  const compare = async (rows: readonly ListRow[], issues: IssuedNumbers["issues"]): Promise<ComparedPart> => {
    const list = prepareList(formats, toList(rows), options);
    const { findings, absentSeries } = await reconcile(list, async () => ({ ...issued, issues }));
    return { rows, findings: [...findings, ...unvoided(list.index.numbers)], absentSeries };
  };
  if (partCount <= 1) return yield await compare([...comparison.rows], issued.issues);
  const [rows, numbers] = [new Spool<ListRow>(), new Spool<IssuedNumber>()];
  try {
    for (const row of comparison.rows) rows.add(partOf(row[0], partCount), row);
    const reader = new IssueReader(formats);
    for await (const issue of issued.issues) {
      for (const number of splitIssue(issue, reader)) numbers.add(partOf(number[0], partCount), number);
      onRead?.(issue.count);
    }
    for (const part of new Set([...rows.keys(), ...numbers.keys()])) {
      yield await compare([...rows.read(part)], toIssues(numbers.read(part)));
    }
  } finally {
    rows.close();
    numbers.close();
  }
}

/**
 * The void rows whose numbers are only released or reserved in Folio. `folio reconcile` accepts them, because no
 * document has them on either side. But a draw could still give them to one.
 */
function unvoided(numbers: readonly Listed[]): readonly Finding[] {
  return numbers
    .filter(({ isVoid, ended, inUse }) => isVoid && inUse === undefined && ended?.isVoid === false)
    .map((listed) => toFinding("void", listed));
}

/** FNV-1a. Its high bits are used, because they depend on all of the text. */
function partOf(fullNumber: string, partCount: number): string {
  let hash = 0x811c9dc5;
  for (let index = 0; index < fullNumber.length; index++)
    hash = Math.imul(hash ^ fullNumber.charCodeAt(index), 0x1000193);
  return String(Math.floor(((Math.imul(hash, 0x9e3779b1) >>> 0) / 2 ** 32) * partCount));
}

/** One number of an `Issue`, without the names of the fields, which would double the temporary file. */
type IssuedNumber = ReturnType<typeof pack>;

function* splitIssue(issue: Issue, reader: IssueReader): Generator<IssuedNumber> {
  const [step, textOf] = [deriveStep(issue), reader.createRenderer(issue)];
  for (const { first, last } of issue.ranges) {
    for (let counter = first; counter <= last; counter += step) yield pack(issue, counter, textOf(counter));
  }
}

function pack(issue: Issue, counter: number, fullNumber: string) {
  const { period, scopeKey, epoch, documentRef, time, messageId, date = "" } = issue;
  const flags = [
    Number(issue.isUndated === true),
    Number(issue.isImported === true),
    Number(issue.isConfirmation === true),
  ];
  return [fullNumber, counter, period, scopeKey, epoch, documentRef, time, messageId, date, flags] as const;
}

function* toIssues(numbers: Iterable<IssuedNumber>): Generator<Issue> {
  for (const [fullNumber, counter, period, scopeKey, epoch, documentRef, time, messageId, date, flags] of numbers) {
    yield {
      period,
      scopeKey,
      epoch,
      ranges: [{ first: counter, last: counter }],
      firstFullNumber: fullNumber,
      lastFullNumber: fullNumber,
      count: 1,
      documentRef,
      time,
      messageId,
      date,
      isUndated: flags[0] === 1,
      isImported: flags[1] === 1,
      isConfirmation: flags[2] === 1,
    };
  }
}
