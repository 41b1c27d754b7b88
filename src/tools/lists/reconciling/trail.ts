import type { Api } from "../../api-calls/calls.js";
import { items, PAGE } from "../../api-calls/pages.js";
import type { AuditEntry } from "../../api-calls/responses.js";

const KINDS = ["drawn", "takenOver", "reserved", "confirmed", "dateCorrected"] as const;
/** At about 600 bytes each. */
const KEPT_MAX = 250_000;

export type Trail = Awaited<ReturnType<typeof openTrail>>;

/**
 * Reads a sequence's audit records by kind. A node would scan the whole trail for each kind, so the trail is read once
 * and kept. If that takes too much memory, the most frequent kind is dropped, and requested again when it is needed.
 * @param asOf leaves out the records from this time on
 * @param after leaves out the records up to this message id
 */
export async function openTrail(
  client: Api,
  prefix: string,
  asOf: string | undefined,
  keptMax = KEPT_MAX,
  after?: string,
) {
  const start = await client.call("listRecords", { prefix, limit: PAGE, to: asOf, after });
  async function* all(): AsyncGenerator<AuditEntry> {
    yield* start.records;
    if (start.next !== null) yield* items(client, "listRecords", { prefix, to: asOf, after: start.next });
  }
  const whole = start.next === null && asOf === undefined && after === undefined ? start.records : undefined;
  let kept: ReadonlyMap<string, readonly AuditEntry[]> | undefined;
  return {
    /** Confirmations may be left out unless they settle a reservation. */
    async *records(kind: (typeof KINDS)[number]): AsyncGenerator<AuditEntry> {
      kept ??= await groupByKind(all(), keptMax);
      yield* kept.get(kind) ?? items(client, "listRecords", { prefix, kind, to: asOf, after });
    },
    /** The records of any time. A node finds these kinds without a scan. */
    ever: (kind: "reset" | "deleted") =>
      whole?.filter((record) => record.kind === kind) ?? items(client, "listRecords", { prefix, kind }),
    /**
     * false if the sequence certainly never had a record of these kinds, so that a call about their effects can be
     * saved. That is only known if its whole trail fits into one page.
     */
    mayHave: (...kinds: readonly AuditEntry["kind"][]) => whole?.some(({ kind }) => kinds.includes(kind)) ?? true,
  };
}

async function groupByKind(records: AsyncIterable<AuditEntry>, keptMax: number) {
  const kept = new Map<string, AuditEntry[]>(KINDS.map((kind) => [kind, []]));
  let count = 0;
  for await (const record of records) {
    if (record.kind === "confirmed" && !record.reservation) continue;
    if (kept.get(record.kind)?.push(record) === undefined || ++count <= keptMax) continue;
    const [kind, dropped] = [...kept].reduce((one, other) => (other[1].length > one[1].length ? other : one));
    kept.delete(kind);
    count -= dropped.length;
  }
  return kept;
}
