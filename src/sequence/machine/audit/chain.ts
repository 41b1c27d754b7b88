import type { BinaryWriter } from "@bufbuild/protobuf/wire";
import { StoredAuditHead, StoredAuditLink } from "../../../generated/folio/sequence/v1/sequence.js";
import { WireWriter } from "../../../lib/protobuf-writer.js";
import { instantText } from "../../../lib/time.js";
import { type CommandContext, type StateStore, scanRows, Table } from "../../../raft/machine.js";
import { type AuditEntry, canonicalAuditLine } from "../../audit-line.js";
import type { ChainHead } from "../../checkpoint-text.js";
import { dayText } from "../../definition/closed-periods.js";
import { monthText } from "../../report/records.js";
import { auditHeadKey, auditHeadRange, auditKey, monthKey, prefixOfKey } from "../codec/row-keys.js";
import { nextLink } from "./hash-link.js";

/** The newest link of a sequence's chain, and the entry that added it. */
export interface AuditHead {
  readonly index: number;
  /** In hexadecimal. Thousands are in memory, where a buffer would take five times the space. */
  readonly link: string;
  /** The number of records in the chain. */
  readonly records: number;
  /** The month that the sequence's latest record affected (see `AuditChain`); "" if there is none yet. */
  readonly month: string;
  /**
   * If the newest record is a plain draw of new numbers, its day and scope key; otherwise "". Consecutive draws with
   * the same value form a run of draws.
   */
  readonly run: string;
}

/** The link that the current entry is adding to a sequence's chain. */
interface OpenLink {
  /** The previous link; "" for the first. */
  readonly previous: string;
  lines: string;
  records: number;
  /** The open month before this entry, the open month now, and any others that this entry opened in between. */
  readonly monthBefore: string;
  month: string;
  endedMonths: Set<string> | undefined;
  run: string;
  /** All of this entry's records so far continue the run of draws that the previous entry ended with. */
  continuesRun: boolean;
}

/** The month index lists an entry under this name if it may affect any month. It sorts after all months. */
export const EVERY_MONTH = "any";
/** The values of a month index row: the month is affected up to this entry, or from this entry on. */
const [ENDS, CONTINUES] = [new Uint8Array(0), Uint8Array.of(1)];
const UNKNOWN_DAY = [undefined];

/**
 * Links each sequence's records into its own hash chain, so that they can be proved without the records of others.
 * Every entry with records of the sequence adds one link, which is stored in its audit row.
 *
 * It also writes the month index, by which a report finds the entries that affect its months. Consecutive entries
 * mostly affect the same month, so the index only gets rows when the month changes. Until then that month is "open",
 * and all further entries count as part of it. Entries that only add draws for the same day and series are flagged, so
 * that a report can read just the last of them.
 */
export class AuditChain {
  /** The links that the last entry added, joined. */
  lastLinks = "";
  readonly #state: StateStore;
  readonly #heads: Table<AuditHead>;
  /** Reused for every row. */
  readonly #writer = new WireWriter();
  /**
   * The current entry's links, by prefix. Each entry gets a new map: a cleared one keeps its old tables chained
   * together until the next full garbage collection.
   */
  #openLinks = new Map<string, OpenLink>();
  #entry = { index: 0, level: 0, instant: "" };
  /** Caches the texts of the last day, since most draws are for the same day as the previous one. */
  #lastDay = describeDay(0);

  /** @param sequencesKept how many heads stay in memory */
  constructor(state: StateStore, sequencesKept: number) {
    this.#state = state;
    this.#heads = new Table({
      capacity: sequencesKept,
      load: (prefix) => {
        const bytes = state.get(auditHeadKey(prefix));
        return bytes && decodeHead(bytes);
      },
      store: (prefix, head) => state.put(auditHeadKey(prefix), encodeHead(head, this.#writer)),
    });
  }

  /** undefined: the prefix has no linked record yet. */
  head(prefix: string): AuditHead | undefined {
    return this.#heads.get(prefix);
  }

  /** Lists the heads of the prefixes after `after`, ascending, including those of deleted sequences. */
  async heads(after: string, limit: number): Promise<readonly ChainHead[]> {
    // The newest records only become rows when they are written back.
    this.writeBack();
    const rows = await scanRows(this.#state, { ...auditHeadRange(after), limit });
    return rows.map(({ key, value }) => chainHead(prefixOfKey(key), decodeHead(value)));
  }

  /** @param days whose slots the command changed; undefined: an unknown day */
  add(
    command: AuditEntry,
    { index, level, time }: Pick<CommandContext, "index" | "level" | "time">,
    days: readonly (number | undefined)[],
  ): void {
    if (this.#openLinks.size === 0) this.#entry = { index, level, instant: instantText(time) };
    const { prefix } = command;
    let open = this.#openLinks.get(prefix);
    if (open === undefined) {
      const { link = "", records = 0, month = "", run = "" } = this.#heads.get(prefix) ?? {};
      open = {
        previous: link,
        lines: "",
        records,
        monthBefore: month,
        month,
        endedMonths: undefined,
        run,
        continuesRun: true,
      };
      this.#openLinks.set(prefix, open);
    }
    open.records++;
    open.lines += `${canonicalAuditLine(command, { record: open.records, instant: this.#entry.instant })}\n`;
    this.#index(open, command, days);
  }

  /** Updates the open month and the run of draws for one more record. */
  #index(open: OpenLink, command: AuditEntry, days: readonly (number | undefined)[]): void {
    // A record without days, such as a closing or a change of settings, may matter to any month, so it is filed under
    // EVERY_MONTH. The exception is a late-binding reservation, which has no numbers yet and matters to no month.
    for (const day of days.length > 0 || command.kind === "reserved" ? days : UNKNOWN_DAY) {
      if (day !== undefined && day !== this.#lastDay.day) this.#lastDay = describeDay(day);
      const month = day === undefined ? EVERY_MONTH : this.#lastDay.month;
      if (month === open.month) continue;
      if (open.month !== "") open.endedMonths = (open.endedMonths ?? new Set()).add(open.month);
      open.month = month;
    }
    const { reused, notGranted, expired, scopeKey } = command.fields;
    // A run of draws must have consecutive numbers. Only reusing numbers or moving to the next granted range can break
    // that without another record in between.
    const isPlain = reused === undefined && notGranted === undefined && expired === undefined;
    const run = command.kind === "drawn" && isPlain ? this.#lastDay.text + scopeKey : "";
    open.continuesRun &&= run !== "" && run === open.run;
    open.run = run;
  }

  /** Called after the entry's last record. */
  endEntry(): void {
    this.lastLinks = "";
    if (this.#openLinks.size === 0) return;
    const { index, level } = this.#entry;
    for (const [prefix, open] of this.#openLinks) {
      const { previous, lines, records, monthBefore, month, endedMonths = [], run, continuesRun } = open;
      const link = nextLink(previous, lines);
      this.lastLinks += link;
      const row = StoredAuditLink.encode(
        { link: Buffer.from(link, "hex"), level, records, continuesRun },
        this.#writer,
      ).finish();
      this.#state.put(auditKey(prefix, index), row);
      this.#heads.put(prefix, { index, link, records, month, run });
      for (const ended of endedMonths) if (ended !== month) this.#state.put(monthKey(prefix, ended, index), ENDS);
      if (month !== monthBefore) this.#state.put(monthKey(prefix, month, index), CONTINUES);
    }
    this.#openLinks = new Map();
  }

  writeBack(): void {
    this.#heads.writeBack();
  }

  /** Forgets everything in memory, after the store's content was replaced. */
  reload(): void {
    this.#heads.clear();
    this.#openLinks = new Map();
  }
}

function describeDay(day: number) {
  return { day, month: monthText(day), text: dayText(day) };
}

export function chainHead(prefix: string, { link, records }: AuditHead): ChainHead {
  return { prefix, record: records, link };
}

function encodeHead({ index, link, records, month, run }: AuditHead, writer: BinaryWriter): Uint8Array {
  return StoredAuditHead.encode({ index, link: Buffer.from(link, "hex"), records, month, run }, writer).finish();
}

function decodeHead(bytes: Uint8Array): AuditHead {
  const { index, link, records, month, run } = StoredAuditHead.decode(bytes);
  return { index, link: Buffer.from(link.buffer, link.byteOffset, link.length).toString("hex"), records, month, run };
}
