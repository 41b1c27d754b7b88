import { EarlierRecords, type Links, nextLink, withoutLinks } from "../../sequence/public/proofs.js";
import type { ExportedRecord } from "../../sequence/public/reports.js";
import { type SignedCheckpoint, signingKeysOf } from "./checkpoint.js";
import { type Account, CompletenessCheck } from "./completeness.js";

export interface Fault {
  readonly kind: "altered" | "missing" | "inserted" | "moved" | "checkpoint" | "figure";
  /** The line in the file; undefined if the fault has none. */
  readonly line: number | undefined;
  readonly detail: string;
}

export interface ExportReport {
  readonly prefix: string;
  /** How many records are part of the hash chain. */
  readonly records: number;
  readonly first: number | undefined;
  readonly last: number | undefined;
  /** How many records were written before Folio had hash chains, and aren't proved by a checkpoint. */
  readonly unproven: number;
  /** How many such records a checkpoint proves. */
  readonly earlier: number;
  /** Whether a checkpoint shows that no record from before the chain is missing. Older checkpoints don't cover them. */
  readonly isBeginningProven: boolean;
  /** The newest record that a checkpoint proves. */
  readonly provenTo: number | undefined;
  /** The keys of the checkpoints that the records were compared with. */
  readonly signingKeys: readonly string[];
  readonly faults: readonly Fault[];
  readonly accounts: readonly Account[];
}

interface Line {
  readonly line: number;
  readonly record: number;
  readonly text: string;
}

/** Limits the list of faults for a file that was changed throughout. */
const FAULTS_MAX = 100;

/** Checks an export line by line. Without a checkpoint, it can only find inconsistencies. */
export class ExportCheck {
  readonly #checkpoints: readonly SignedCheckpoint[];
  readonly #isPart: boolean;
  readonly #faults: Fault[] = [];
  readonly #accounts: CompletenessCheck;
  /** Records that were missing at their position, and may still appear later. */
  readonly #missing: { readonly first: number; readonly last: number; fault: Fault | undefined }[] = [];
  readonly #compared = new Set<SignedCheckpoint>();
  /** The lines since the last hash link. The records of one log entry share a link, which is on the last of them. */
  #entry: Line[] = [];
  #line = 0;
  #prefix = "";
  #records = 0;
  readonly #earlier = new EarlierRecords();
  /** The message id of the newest record from before the chain. */
  #earlierId: readonly number[] = [];
  #first: number | undefined;
  #next: number | undefined;
  #link: string | undefined;
  #provenTo: number | undefined;

  /**
   * @param checkpoints those of other sequences are ignored
   * @param isPart the file need not begin with the first record
   */
  constructor(checkpoints: readonly SignedCheckpoint[], isPart = false) {
    this.#checkpoints = checkpoints;
    this.#isPart = isPart;
    this.#accounts = new CompletenessCheck(isPart);
  }

  /** @returns the line's record; undefined if it isn't a record of this sequence */
  read(line: string): ExportedRecord | undefined {
    this.#line++;
    // Editors and shells add blank lines, which can neither hide nor add a record.
    if (line.trim() === "") return undefined;
    // Separates the record from its hash fields: its own hash (`link`) and that of the records before it (`previous`).
    const { record: text, links } = withoutLinks(line);
    const record = parseRecord(text);
    const number = record?.["record"];
    if (record === undefined || typeof number !== "number" || typeof record["prefix"] !== "string") {
      this.#fault("altered", this.#line, "this line is not a valid record");
      return undefined;
    }
    this.#prefix ||= record["prefix"];
    if (record["prefix"] !== this.#prefix) {
      this.#fault("inserted", this.#line, `this record belongs to ${record["prefix"]}, not ${this.#prefix}`);
      return undefined;
    }
    // Records that were written before Folio had hash chains all have the number 0.
    if (number === 0) {
      this.#readEarlier(record, text);
      return record;
    }
    if (this.#next === undefined && this.#entry.length === 0) this.#followEarlier(record);
    this.#accounts.read(record);
    this.#entry.push({ line: this.#line, record: number, text });
    if (links !== undefined) this.#endEntry(links);
    return record;
  }

  end(): ExportReport {
    const [open] = this.#entry;
    if (open !== undefined)
      this.#fault("missing", open.line, "the file is truncated: the records that follow this one are missing");
    const last = this.#next === undefined ? undefined : this.#next - 1;
    for (const checkpoint of this.#checkpoints) {
      if (checkpoint.prefix !== this.#prefix || this.#compared.has(checkpoint)) continue;
      const reach = last === undefined ? "no records" : `records ${this.#first} to ${last}`;
      const detail = `the checkpoint of ${checkpoint.time} refers to record ${checkpoint.record}, but the file has ${reach}`;
      this.#fault("checkpoint", undefined, detail);
    }
    const { records: earlier } = this.#earlier;
    const isEarlierProven = this.#compareEarlier();
    return {
      prefix: this.#prefix,
      records: this.#records,
      first: this.#first,
      last,
      unproven: isEarlierProven ? 0 : earlier,
      earlier: isEarlierProven ? earlier : 0,
      isBeginningProven: isEarlierProven,
      provenTo: this.#provenTo,
      signingKeys: signingKeysOf(this.#checkpoints.filter(({ prefix }) => prefix === this.#prefix)),
      faults: this.#faults,
      accounts: this.#accounts.report(),
    };
  }

  /** Reads a record from before the chain. All of those must precede the chain's first record. */
  #readEarlier(record: ExportedRecord, text: string): void {
    if (this.#next !== undefined || this.#entry.length > 0) {
      this.#fault(
        "inserted",
        this.#line,
        "this record has no hash link, although earlier records are part of the hash chain",
      );
      return;
    }
    this.#followEarlier(record);
    this.#earlier.add(text);
    this.#accounts.read(record);
  }

  /** Checks that message ids ascend, which exposes a record that was copied to the front. */
  #followEarlier(record: ExportedRecord): void {
    const id = String(record["message_id"]).split("-").map(Number);
    const [index = 0, ordinal = 0] = id;
    const [before = 0, ordinalBefore = -1] = this.#earlierId;
    if (index < before || (index === before && ordinal <= ordinalBefore)) {
      this.#fault("inserted", this.#line - 1, "this record was written later than the next one");
    }
    this.#earlierId = id;
  }

  /** @returns whether a checkpoint proves the records from before the chain */
  #compareEarlier(): boolean {
    const { records } = this.#earlier;
    const link = this.#earlier.link();
    let isProven = false;
    for (const { prefix, time, earlier: known } of this.#checkpoints) {
      if (prefix !== this.#prefix || known === undefined) continue;
      if (link === known.link) isProven = true;
      else if (records >= known.record || !this.#isPart) {
        const those = `${known.record} records that predate the hash chain`;
        const detail = `the checkpoint of ${time} covers ${those}; the file has ${records === known.record ? "different ones" : records}`;
        this.#fault(faultKind(records - known.record), undefined, detail);
      }
    }
    return isProven;
  }

  /** Checks the records of one log entry: their order, their hash, and that they follow the previous entry's hash. */
  #endEntry({ previous, link }: Links): void {
    const lines = this.#entry;
    this.#entry = [];
    const [begin] = lines;
    const end = lines.at(-1);
    if (begin === undefined || end === undefined) return;
    const positions = lines.map((line) => this.#checkOrder(line));
    // An inserted or moved record must not affect the checks of later ones.
    if (positions.includes("behind")) return;
    const isInOrder = !positions.includes("ahead");
    this.#records += lines.length;
    const text = lines.map((line) => `${line.text}\n`).join("");
    const isWhole = nextLink(previous, text) === link;
    const records = begin === end ? `record ${end.record}` : `one of the records from ${begin.record} to ${end.record}`;
    if (isInOrder && !isWhole) this.#fault("altered", begin.line, `${records} does not match its hash`);
    else if (isInOrder && this.#link !== undefined && previous !== this.#link) {
      this.#fault("altered", begin.line, `${records} does not follow the previous record: one of them was rewritten`);
    } else if (isInOrder && previous === "" && begin.record !== 1) {
      this.#fault("altered", begin.line, `${records} is wrongly marked as the start of the hash chain`);
    }
    this.#link = link;
    this.#compare(end, link);
  }

  /** Compares a record's number with the one that is expected next. */
  #checkOrder({ record, line }: Line): "next" | "ahead" | "behind" {
    const next = this.#next ?? (this.#isPart && this.#earlier.records === 0 ? record : 1);
    this.#first ??= record;
    if (record === next) {
      this.#next = record + 1;
      return "next";
    }
    if (record > next) {
      const last = record - 1;
      const missing = last === next ? `record ${next} is missing` : `the records from ${next} to ${last} are missing`;
      this.#missing.push({ first: next, last, fault: this.#fault("missing", line, `${missing} before this line`) });
      this.#next = record + 1;
      return "ahead";
    }
    const missed = this.#missing.find(({ first, last }) => first <= record && record <= last);
    if (missed === undefined) {
      this.#fault("inserted", line, `record ${record} is out of order after record ${next - 1}`);
      return "behind";
    }
    // The record was moved, so it no longer counts as missing.
    const index = missed.fault === undefined ? -1 : this.#faults.indexOf(missed.fault);
    if (index >= 0) this.#faults.splice(index, 1);
    missed.fault = undefined;
    this.#fault("moved", line, `record ${record} comes after record ${next - 1}: the records were reordered`);
    return "behind";
  }

  #compare({ record, line }: Line, link: string): void {
    for (const checkpoint of this.#checkpoints) {
      if (checkpoint.prefix !== this.#prefix || checkpoint.record !== record) continue;
      this.#compared.add(checkpoint);
      if (checkpoint.link === link) this.#provenTo = record;
      else {
        const detail = `the records up to ${record} do not match the checkpoint of ${checkpoint.time}`;
        this.#fault("checkpoint", line, detail);
      }
    }
  }

  #fault(kind: Fault["kind"], line: number | undefined, detail: string): Fault {
    const fault = { kind, line, detail };
    if (this.#faults.length < FAULTS_MAX) this.#faults.push(fault);
    return fault;
  }
}

function faultKind(surplus: number): Fault["kind"] {
  if (surplus === 0) return "altered";
  return surplus > 0 ? "inserted" : "missing";
}

function parseRecord(text: string): ExportedRecord | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null ? (value as ExportedRecord) : undefined;
  } catch {
    return undefined;
  }
}
