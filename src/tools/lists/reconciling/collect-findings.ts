import type { Finding, Issue } from "./findings.js";
import { isLater } from "./later-events.js";
import type { Listed } from "./list-index.js";

interface Absent {
  readonly issue: Issue;
  readonly firstFullNumber: string;
  lastFullNumber: string;
  lastCounter: number;
  count: number;
}

/** How many issued numbers of one series a list lacks. */
export interface AbsentSeries extends Pick<Issue, "period" | "scopeKey"> {
  readonly count: number;
}

/** The issued numbers that the list lacks. Consecutive numbers of one document make one finding. */
export class AbsentNumbers {
  readonly #absent: Absent[] = [];
  readonly #series = new Map<string, AbsentSeries>();

  constructor(
    readonly step: number,
    readonly findingsMax = Number.POSITIVE_INFINITY,
  ) {}

  get series(): readonly AbsentSeries[] {
    return [...this.#series.values()];
  }

  add(issue: Issue, counter: number, fullNumber: string): void {
    const { period, scopeKey } = issue;
    const key = `${period}/${scopeKey}`;
    this.#series.set(key, { period, scopeKey, count: (this.#series.get(key)?.count ?? 0) + 1 });
    const last = this.#absent.at(-1);
    const isNext =
      last !== undefined &&
      last.lastCounter + this.step === counter &&
      last.issue.period === issue.period &&
      last.issue.scopeKey === issue.scopeKey &&
      last.issue.epoch === issue.epoch &&
      last.issue.documentRef === issue.documentRef;
    if (!isNext) {
      if (this.#absent.length === this.findingsMax) return;
      this.#absent.push({
        issue,
        firstFullNumber: fullNumber,
        lastFullNumber: fullNumber,
        lastCounter: counter,
        count: 1,
      });
      return;
    }
    last.lastFullNumber = fullNumber;
    last.lastCounter = counter;
    last.count += 1;
  }

  findings(): readonly Finding[] {
    return this.#absent.map(({ issue, firstFullNumber, lastFullNumber, count }): Finding => {
      const { documentRef, time } = issue;
      const range = { firstFullNumber, lastFullNumber, count };
      return {
        kind: "absent",
        ...range,
        lines: [],
        listedDocuments: [],
        listedDates: [],
        date: "",
        documentRef,
        time,
        reason: "",
      };
    });
  }
}

/** The findings about the numbers that the list has. */
export function listedFindings(
  numbers: readonly Listed[],
  hasOtherDocument: (listed: Listed) => boolean,
): readonly Finding[] {
  const isTwice = ({ documents, dates, isDoubted }: Listed) => dates.size > 1 || (!isDoubted && documents.size > 1);
  const isEnded = ({ ended, inUse }: Listed) =>
    ended !== undefined && (inUse === undefined || (inUse.fullNumber === ended.fullNumber && isLater(ended, inUse)));
  return [
    ...numbers.filter(({ isIssued }) => !isIssued).map((entry) => toFinding("unknown", entry)),
    ...numbers.filter((entry) => isEnded(entry) && !entry.isVoid).map((entry) => toFinding("ended", entry)),
    ...numbers
      .filter((entry) => entry.isVoid && entry.isIssued && !isEnded(entry))
      .map((entry) => toFinding("void", entry)),
    ...numbers.filter(isTwice).map((entry) => toFinding("twice", entry)),
    ...numbers.filter(hasOtherDocument).map((entry) => toFinding("document", entry)),
    ...numbers
      .filter(({ dates, dating }) => dates.size === 1 && dating !== undefined && !dates.has(dating.date))
      .map((entry) => toFinding("date", entry)),
    ...numbers
      .filter(({ expected, lines }) => (expected?.size ?? 0) > lines.length)
      .map((entry) => ({
        ...toFinding("ambiguous", entry),
        reason: `could be ${[...(entry.expected ?? [])].join(" or ")}: list full numbers instead`,
      })),
  ];
}

export function toFinding(kind: Finding["kind"], listed: Listed): Finding {
  const { fullNumber, lines, documents, dates, agreement, ended, dating } = listed;
  const other = listed.issuedFor.at(-1);
  const evidence = kind === "document" ? other : kind === "ended" ? ended : kind === "date" ? dating : undefined;
  return {
    kind,
    firstFullNumber: fullNumber,
    lastFullNumber: fullNumber,
    count: 1,
    lines,
    listedDocuments: [...documents.values()],
    listedDates: [...dates],
    ...(kind === "date" && { issue: dating?.issue }),
    ...(kind === "void" && dating && { issuedFor: dating.date }),
    ...(kind === "document" && (agreement === "uuid" || agreement === "rounded") && { respelling: agreement }),
    ...(kind === "unknown" && listed.isOtherFormat && { isOtherFormat: true }),
    date: kind === "date" ? (dating?.date ?? "") : "",
    documentRef: kind === "document" ? (other?.documentRef ?? "") : "",
    time: evidence?.time ?? "",
    reason: kind === "ended" ? (ended?.reason ?? "") : listed.reason,
  };
}
