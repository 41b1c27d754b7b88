import type { BinaryWriter } from "@bufbuild/protobuf/wire";
import { StoredAuditHead, StoredAuditLink } from "../../../generated/folio/sequence/v1/sequence.js";
import { WireWriter } from "../../../raft/state-machine/protobuf-writer.js";
import { scanRows } from "../../../raft/state-machine/row-scan.js";
import { Table } from "../../../raft/state-machine/table.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import type { CommandContext } from "../../apply-context.js";
import { type AuditEntry, canonicalAuditLine, instantText } from "../../audit-line.js";
import type { ChainHead } from "../../query.js";
import { auditHeadKey, auditHeadRange, auditKey, prefixOfKey } from "../codec/row-keys.js";
import { nextLink } from "./hash-link.js";

/** The newest link of a prefix, and the entry that it stands for. */
export interface AuditHead {
  readonly index: number;
  /** In hexadecimal digits: thousands are in memory, and bytes would take five times as much there. */
  readonly link: string;
  /** How many the chain has. */
  readonly records: number;
}

/** What an entry tells of a prefix. */
interface OpenLink {
  /** "": before the first link. */
  readonly previous: string;
  lines: string;
  records: number;
}

/** From this level on there are chains. */
export const CHAIN_LEVEL = 3;

/**
 * Links the audit trail of every prefix to a chain of its own, so that it can be proved without the records of others: one link for
 * each entry that tells something of it, which stands in its audit row.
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

  add(command: AuditEntry, { index, level, time }: Pick<CommandContext, "index" | "level" | "time">): void {
    if (this.#openLinks.size === 0) this.#entry = { index, level, instant: instantText(time) };
    const { prefix } = command;
    let open = this.#openLinks.get(prefix);
    if (open === undefined) {
      const { link = "", records = 0 } = this.#heads.get(prefix) ?? {};
      open = { previous: link, lines: "", records };
      this.#openLinks.set(prefix, open);
    }
    open.records++;
    open.lines += `${canonicalAuditLine(command, { record: open.records, instant: this.#entry.instant })}\n`;
  }

  /** Called after the entry's last record. */
  endEntry(): void {
    if (this.#openLinks.size === 0) return;
    const { index, level } = this.#entry;
    for (const [prefix, { previous, lines, records }] of this.#openLinks) {
      const link = nextLink(previous, lines);
      const row = StoredAuditLink.encode({ link: Buffer.from(link, "hex"), level, records }, this.#writer).finish();
      this.#state.put(auditKey(prefix, index), row);
      this.#heads.put(prefix, { index, link, records });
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

function encodeHead({ index, link, records }: AuditHead, writer: BinaryWriter): Uint8Array {
  return StoredAuditHead.encode({ index, link: Buffer.from(link, "hex"), records }, writer).finish();
}

function decodeHead(bytes: Uint8Array): AuditHead {
  const { index, link, records } = StoredAuditHead.decode(bytes);
  return { index, link: Buffer.from(link.buffer, link.byteOffset, link.length).toString("hex"), records };
}
