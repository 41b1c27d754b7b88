import { propertiesOf } from "../../lib/properties.js";
import {
  CheckpointFault,
  parseCheckpoints,
  type SignedCheckpoint,
  signingKeysOf,
  type TrustedKeys,
} from "./checkpoint.js";
import { ExportCheck, type ExportReport, type Fault } from "./export.js";
import { ReportCheck, type SavedReport } from "./report.js";
import { type Bytes, parseReportFile } from "./report-file.js";

interface Trust {
  /** Checkpoints that the auditor got elsewhere. */
  readonly others: readonly SignedCheckpoint[];
  readonly trustedKeys: TrustedKeys;
}

/**
 * Verifies the file that `folio close` saves: its signatures, the chain of its records, and every figure.
 * @param open reads the file from its start
 * @returns the report without its records, and the findings; undefined if the file isn't valid JSON
 */
export async function verifyAuditorFile(
  open: () => Bytes,
  trust: Trust,
): Promise<{ readonly body: SavedReport; readonly report: ExportReport } | undefined> {
  let check: FileCheck | undefined;
  const file = await parseReportFile(open(), (record, fieldsSoFar) => {
    check ??= new FileCheck({ ...fieldsSoFar, records: [] }, trust);
    check.read(record);
  });
  if (file === undefined) return undefined;
  const { body, hasRepeatedField } = file;
  check ??= new FileCheck(body, trust);
  // `folio close` writes the records last. If other fields follow them, the check began with an incomplete report.
  if (JSON.stringify(check.report) !== JSON.stringify(body)) {
    const again = new FileCheck(body, trust);
    if ((await parseReportFile(open(), (record) => again.read(record))) === undefined) return undefined;
    check = again;
  }
  return { body, report: check.end(hasRepeatedField) };
}

class FileCheck {
  readonly report: SavedReport;
  readonly #others: readonly SignedCheckpoint[];
  readonly #faults: Fault[] = [];
  readonly #signed: SignedCheckpoint | undefined;
  readonly #figures: ReportCheck;
  /** The hash chain, and the numbers of its first and last record; undefined before the first. */
  #records: { readonly chain: ExportCheck; readonly first: unknown; last?: unknown } | undefined;

  constructor(report: SavedReport, { others, trustedKeys }: Trust) {
    this.report = report;
    this.#others = others;
    try {
      [this.#signed] = parseCheckpoints(report, trustedKeys);
      if (this.#signed === undefined) this.#add("figure", "the report has no checkpoint");
    } catch (error) {
      if (!(error instanceof CheckpointFault)) throw error;
      this.#add("checkpoint", error.message);
    }
    // The last argument looks up a time zone, which this file doesn't need: its report carries the zone's offsets.
    this.#figures = new ReportCheck(report, this.#signed, () => []);
  }

  read(parsed: unknown): void {
    const line = JSON.stringify(parsed);
    // The figures keep some records. They get a copy, because each of the parser's strings holds on to a whole chunk.
    const record = propertiesOf(JSON.parse(line));
    this.#records ??= { chain: this.#startChain(this.#signed), first: record["record"] };
    this.#records.last = record["record"];
    this.#records.chain.read(line);
    this.#figures.read(record);
  }

  end(hasRepeatedField: boolean): ExportReport {
    const records = this.#records;
    if (hasRepeatedField) this.#faults.unshift({ kind: "inserted", line: undefined, detail: "a field appears twice" });
    const found = (records?.chain ?? this.#startChain()).end();
    const { first_record: first, record: last, prefix } = this.report;
    const expected = Number(first) > Number(last) ? "none" : `${first} to ${last}`;
    const present = records === undefined ? "none" : `${records.first} to ${records.last}`;
    if (present !== expected || !Array.isArray(this.report["records"]))
      this.#add("missing", `records needed by the report: ${expected}; records in the file: ${present}`);
    if (records !== undefined && found.prefix !== prefix)
      this.#add("altered", `the records belong to ${found.prefix}, not ${prefix}`);
    // A first record of 0 means that the report also counts records that were written before Folio had hash chains.
    if (this.#signed !== undefined && this.#figures.firstRecord === 0 && !found.isBeginningProven)
      this.#add("altered", "the checkpoint doesn't cover the records that predate the hash chain");
    for (const detail of this.#figures.end()) this.#add("figure", detail);
    // The chain check's line numbers don't correspond to lines in this file.
    const inChain = found.faults.map((fault) => ({ ...fault, line: undefined }));
    // Other checkpoints cover only the records, so they can't stand in for a signature of the report that was rejected.
    const keys = this.#signed === undefined ? [] : [...signingKeysOf([this.#signed]), ...found.signingKeys];
    return { ...found, prefix: String(prefix), signingKeys: [...new Set(keys)], faults: [...this.#faults, ...inChain] };
  }

  #startChain(own?: SignedCheckpoint): ExportCheck {
    return new ExportCheck(own === undefined ? this.#others : [own, ...this.#others], this.#figures.firstRecord > 1);
  }

  #add(kind: Fault["kind"], detail: string): void {
    this.#faults.push({ kind, line: undefined, detail });
  }
}
