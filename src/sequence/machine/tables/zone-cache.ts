import { BinaryReader } from "@bufbuild/protobuf/wire";
import type { Definition, ZoneTransition } from "../../definition/definition.js";
import { decodeDefinition } from "../codec/rows.js";

/** A zone's transitions, encoded and decoded. */
interface ZoneTable {
  readonly bytes: Uint8Array;
  readonly transitions: readonly ZoneTransition[];
}

/** Field numbers of a stored definition, whose fields are encoded in that order. */
const ZONE_FIELD = 9;
const TABLE_FIELD = 10;

/**
 * Decodes definitions so that those in one time zone share its transitions. A zone can have hundreds, which make up
 * most of a definition's row.
 */
export class SharedZones {
  /** The most recently read transitions of each zone, by name. */
  readonly #tables = new Map<string, ZoneTable>();

  decode(row: Uint8Array): Definition {
    const reader = new BinaryReader(row);
    let zone = "";
    while (reader.pos < reader.len) {
      const start = reader.pos;
      const [field, wireType] = reader.tag();
      if (field === TABLE_FIELD) return this.#decodeZoned(row, start, zone);
      if (field > TABLE_FIELD) break;
      if (field === ZONE_FIELD) zone = reader.string();
      else reader.skip(wireType, field);
    }
    return decodeDefinition(row);
  }

  /** @param start where the table begins */
  #decodeZoned(row: Uint8Array, start: number, zone: string): Definition {
    const end = endOfTable(row, start);
    const bytes = row.subarray(start, end);
    const known = this.#tables.get(zone);
    if (known !== undefined && Buffer.compare(known.bytes, bytes) === 0) {
      const others = decodeDefinition(Buffer.concat([row.subarray(0, start), row.subarray(end)]));
      return Object.assign(others, { zoneTransitions: known.transitions });
    }
    const definition = decodeDefinition(row);
    this.#tables.set(zone, { bytes: bytes.slice(), transitions: definition.zoneTransitions });
    return definition;
  }
}

function endOfTable(row: Uint8Array, start: number): number {
  const reader = new BinaryReader(row);
  reader.pos = start;
  let end = start;
  while (reader.pos < reader.len) {
    const [field, wireType] = reader.tag();
    if (field !== TABLE_FIELD) break;
    reader.skip(wireType, field);
    end = reader.pos;
  }
  return end;
}
