import type { BinaryWriter } from "@bufbuild/protobuf/wire";
import { StoredAuditHead, StoredAuditLink } from "../../../generated/folio/sequence/v1/sequence.js";
import { WireWriter } from "../../../raft/state-machine/protobuf-writer.js";
import { scanRows } from "../../../raft/state-machine/row-scan.js";
import { Table } from "../../../raft/state-machine/table.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import type { CommandContext } from "../../apply-context.js";
import { type AuditEntry, canonicalAuditLine, instantText } from "../../audit-line.js";
import { FREEZE_LEVEL } from "../../definition/closed-periods.js";
import type { ChainHead } from "../../query.js";
import { monthText } from "../../report/records.js";
import { auditHeadKey, auditHeadRange, auditKey, monthKey, prefixOfKey } from "../codec/row-keys.js";
import { nextLink } from "./hash-link.js";

/** The newest link of a prefix, and the entry that it stands for. */
export interface AuditHead {
  readonly index: number;
  /** In hexadecimal digits: thousands are in memory, and bytes would take five times as much there. */
  readonly link: string;
  /** How many the chain has. */
  readonly records: number;
  /** The open month of the month index; "" if there is none yet. */
  readonly month: string;
}

/** What an entry tells of a prefix. */
interface OpenLink {
  /** "": before the first link. */
  readonly previous: string;
  lines: string;
  records: number;
  /** The open month before the entry, the one that the entry affected last, and the others that were open in between. */
  readonly monthBefore: string;
  month: string;
  endedMonths: Set<string> | undefined;
}

/** The month index lists an entry under this name if it may affect any month. It sorts after all months. */
export const EVERY_MONTH = "any";
const [ENDS, CONTINUES] = [new Uint8Array(0), Uint8Array.of(1)];
const UNKNOWN_DAY = [undefined];

/** From this level on there are chains. */
export const CHAIN_LEVEL = 3;

/**
 * Links each sequence's records into its own hash chain, so that they can be proved without the records of others. Every entry with
 * records of the sequence adds one link, which is stored in its audit row.
 *
 * It also writes the month index, by which a report finds its entries. Consecutive entries mostly affect the same month, so that month
 * stays open, and rows are only written when it changes.
 */
export class AuditChain {
  readonly #state: StateStore;
  readonly #heads: Table<AuditHead>;
  /** Used again and again: empty between two rows. */
  readonly #writer = new WireWriter();
  /**
   * What the entry that is being applied tells of each prefix. Another map for each entry: a cleared one leaves its old tables
   * to the garbage collector as a chain that holds all that came later, until the next whole collection.
   */
  #openLinks = new Map<string, OpenLink>();
  #entry = { index: 0, level: 0, instant: "" };
  /** Most draws are for the same day as the previous one. */
  #lastDay = { day: 0, month: monthText(0) };

  /** @param sequencesKept of so many the heads stay in memory */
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

  /** By prefix, ascending, those after it; also of sequences that were deleted. */
  async heads(after: string, limit: number): Promise<readonly ChainHead[]> {
    // The newest records only become rows when they are flushed.
    this.flush();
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
      const { link = "", records = 0, month = "" } = this.#heads.get(prefix) ?? {};
      open = { previous: link, lines: "", records, monthBefore: month, month, endedMonths: undefined };
      this.#openLinks.set(prefix, open);
    }
    open.records++;
    open.lines += `${canonicalAuditLine(command, { record: open.records, instant: this.#entry.instant })}\n`;
    if (level < FREEZE_LEVEL) return;
    // Resets, closings and settings change no dated slot, but may matter to any month. A late reservation matters to none.
    for (const day of days.length > 0 || command.kind === "reserved" ? days : UNKNOWN_DAY) {
      if (day !== undefined && day !== this.#lastDay.day) this.#lastDay = { day, month: monthText(day) };
      const month = day === undefined ? EVERY_MONTH : this.#lastDay.month;
      if (month === open.month) continue;
      if (open.month !== "") open.endedMonths = (open.endedMonths ?? new Set()).add(open.month);
      open.month = month;
    }
  }

  /** Called after the entry's last record. */
  endEntry(): void {
    if (this.#openLinks.size === 0) return;
    const { index, level } = this.#entry;
    for (const [prefix, { previous, lines, records, monthBefore, month, endedMonths = [] }] of this.#openLinks) {
      const link = nextLink(previous, lines);
      const row = StoredAuditLink.encode({ link: Buffer.from(link, "hex"), level, records }, this.#writer).finish();
      this.#state.put(auditKey(prefix, index), row);
      this.#heads.put(prefix, { index, link, records, month });
      for (const ended of endedMonths) if (ended !== month) this.#state.put(monthKey(prefix, ended, index), ENDS);
      if (month !== monthBefore) this.#state.put(monthKey(prefix, month, index), CONTINUES);
    }
    this.#openLinks = new Map();
  }

  flush(): void {
    this.#heads.flush();
  }

  /** The store's content was replaced. */
  reload(): void {
    this.#heads.clear();
    this.#openLinks = new Map();
  }
}

export function chainHead(prefix: string, { link, records }: AuditHead): ChainHead {
  return { prefix, record: records, link };
}

function encodeHead({ index, link, records, month }: AuditHead, writer: BinaryWriter): Uint8Array {
  return StoredAuditHead.encode({ index, link: Buffer.from(link, "hex"), records, month }, writer).finish();
}

function decodeHead(bytes: Uint8Array): AuditHead {
  const { index, link, records, month } = StoredAuditHead.decode(bytes);
  return { index, link: Buffer.from(link.buffer, link.byteOffset, link.length).toString("hex"), records, month };
}
