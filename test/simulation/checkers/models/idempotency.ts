import type { DiskRow } from "../../../../src/raft/storage/disk.js";
import { rowValue } from "../../../../src/raft/storage/row-checksum.js";
import type { Draw } from "../../../../src/sequence/command.js";
import { keyedDrawKey } from "../../../../src/sequence/machine/codec/row-keys.js";
import { decodeIdempotencyRecord } from "../../../../src/sequence/machine/codec/rows.js";
import type { CommandResult, Drawn } from "../../../../src/sequence/result.js";
import { isLiving } from "../../operations/prefixes.js";
import type { Effect } from "../effect.js";
import { SteadyClock } from "../steady-clock.js";
import type { ReportViolation } from "../violation.js";

/** The storage key prefix of the rows that hold idempotency keys. */
export const KEY_ROWS = "m1/k/";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

interface Memo {
  readonly asked: string;
  readonly draw: Draw;
  readonly drawn: Drawn;
  readonly expiresAt: number;
}

/**
 * A simple model of repeated draws. A key keeps its range until it expires by entry time, a document keeps its range
 * forever, and the number of keys is limited. A reset that starts a new epoch forgets earlier ones. Single
 * draws and batches share their keys. Expired rows that are still stored must make no difference.
 */
export class MemoModel {
  readonly #report: ReportViolation;
  readonly #keys = new Map<string, Memo>();
  readonly #documents = new Map<string, Memo>();
  #settings = { idempotencyRetentionMs: DAY_MS, idempotencyKeysMax: 5_000_000 };
  #isSeeded = false;
  /** When each key that was ever remembered expires. */
  #expiries: number[] = [];
  /** The newest epoch of each series, taken from the results of resets. */
  readonly #epochs = new Map<string, number>();
  /** The steady time of the last command. */
  #time = 0;
  readonly #clock = new SteadyClock();

  constructor(report: ReportViolation) {
    this.#report = report;
  }

  applied({ command, result, attempt, index, time }: Effect): void {
    this.#time = this.#clock.at({ index, time, result });
    if (result.kind === "reset") this.#epochs.set(`${result.prefix} ${result.period}`, result.epoch);
    if (command.kind === "seedSettings" && result.kind === "seeded" && !this.#isSeeded) {
      this.#isSeeded = true;
      this.#settings = command;
    }
    if (command.kind !== "draw" || isLiving(command.prefix)) return;
    const fault = this.#faultOf(command, result);
    if (fault !== undefined) this.#report("one key, one range", `${attempt} on ${command.prefix} ${fault}`);
  }

  #faultOf(draw: Draw, result: CommandResult): string | undefined {
    if (result.kind === "refused" && result.code === "VALIDATION_ERROR") return undefined;
    const key = rowOfKey(draw);
    const keyed = this.#keys.get(key);
    if (keyed !== undefined && keyed.expiresAt > this.#time && !this.#isForgotten(keyed))
      return faultOfRepeat(keyed, askedUnderKey(draw), result);
    const document = draw.documentRef === "" ? "" : `${draw.prefix} ${draw.documentRef}`;
    const documented = this.#documents.get(document);
    if (documented !== undefined && !this.#isForgotten(documented)) {
      // A retry for the same document may have a different date.
      const { documentDate } = documented.draw;
      const asked = askedForDocument({ ...draw, documentDate });
      const fault = faultOfRepeat(documented, asked, result);
      if (fault === undefined && result.kind === "drawn") this.#remember(key, draw, documented.drawn);
      return fault;
    }
    if (result.kind === "refused" && result.code === "IDEMPOTENCY_MISMATCH")
      return "was mistaken for a retry of another request";
    const isFull = key !== "" && this.#liveCount >= this.#settings.idempotencyKeysMax;
    if (result.kind === "refused" && result.field === "idempotencyKey" && !isFull)
      return "was rejected because the key table was full";
    if (result.kind !== "drawn") return undefined;
    if (result.replayed) return "was replayed, but there was no earlier draw";
    if (isFull) return "drew with a new key although the key table was full";
    this.#remember(key, draw, result);
    if (document !== "") {
      this.#documents.set(document, {
        asked: askedForDocument(draw),
        draw,
        drawn: result,
        expiresAt: Number.POSITIVE_INFINITY,
      });
    }
    return undefined;
  }

  #isForgotten({ drawn }: Memo): boolean {
    return drawn.epoch < (this.#epochs.get(`${drawn.prefix} ${drawn.period}`) ?? 0);
  }

  #remember(key: string, draw: Draw, drawn: Drawn): void {
    if (key === "" || this.#liveCount >= this.#settings.idempotencyKeysMax) return;
    const expiresAt = this.#time + this.#settings.idempotencyRetentionMs;
    this.#keys.set(key, { asked: askedUnderKey(draw), draw, drawn, expiresAt });
    this.#expiries.push(expiresAt);
  }

  /** How many keys count towards the limit. A key counts until the end of the hour in which it expires. */
  get #liveCount(): number {
    const hour = Math.floor(this.#time / HOUR_MS);
    this.#expiries = this.#expiries.filter((expiresAt) => Math.floor(expiresAt / HOUR_MS) >= hour);
    return this.#expiries.length;
  }

  /** Final check, with all nodes at the same index: each must store every unexpired key, and no unknown one. */
  compareRows(nodes: readonly { readonly id: number; readonly rows: readonly DiskRow[] }[]): void {
    for (const { id, rows } of nodes) {
      // Other callers' keys come from the commands of life.ts, which this model doesn't track.
      const found = new Map(rows.filter(([key]) => key.startsWith(KEY_ROWS) && key.includes("/anonymous/")));
      for (const [key, { drawn, expiresAt }] of this.#keys) {
        const row = found.get(key);
        found.delete(key);
        if (row === undefined) {
          if (expiresAt > this.#time) this.#report("same state everywhere", `n${id} has lost the key ${key}`);
          continue;
        }
        const memo = decodeIdempotencyRecord(rowValue(row));
        if (memo.expiresAt === expiresAt && `${memo.place.index}-${memo.place.ordinal}` === drawn.messageId) continue;
        this.#report("same state everywhere", `n${id} has a different draw stored under the key ${key}`);
      }
      const [unknown] = found.keys();
      if (unknown !== undefined)
        this.#report("same state everywhere", `n${id} has the key ${unknown}, which no draw used`);
    }
  }
}

/** The row that holds the draw's key; "" if it has none. */
function rowOfKey({ idempotencyKey: key, prefix, provenance: { principal } }: Draw): string {
  return key === "" ? "" : keyedDrawKey({ principal, key, prefix, operation: "call" });
}

function faultOfRepeat({ asked, drawn }: Memo, askedNow: string, result: CommandResult): string | undefined {
  if (asked !== askedNow) {
    const isRefused = result.kind === "refused" && result.code === "IDEMPOTENCY_MISMATCH";
    return isRefused ? undefined : `asked for ${askedNow} with a key that was used for ${asked}, and was not rejected`;
  }
  if (result.kind !== "drawn") return "was rejected although it is a retry";
  if (!result.replayed) return "drew again";
  if (textOf(result) === textOf(drawn)) return undefined;
  return `was replayed as ${textOf(result)}, but originally drew ${textOf(drawn)}`;
}

function askedUnderKey({ prefix, count, batch, contiguous, documentDate, documentRef }: Draw): string {
  return JSON.stringify([prefix, count, batch, batch && contiguous, documentDate, documentRef]);
}

function askedForDocument({ count, documentDate }: Draw): string {
  return JSON.stringify([count, documentDate]);
}

function textOf({ epoch, ranges, time, messageId, period, date }: Drawn): string {
  return JSON.stringify([period, epoch, ranges, time, messageId, date]);
}
