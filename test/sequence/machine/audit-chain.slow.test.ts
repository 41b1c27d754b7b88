import { deepStrictEqual as deepEqual } from "node:assert/strict";
import { createHash } from "node:crypto";
import fc from "fast-check";
import t from "tap";
import { instantText } from "../../../src/lib/time.js";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { readJournal } from "../../../src/raft/state-machine/journal.js";
import { canonicalAuditLine } from "../../../src/sequence/audit-line.js";
import { SETTING_NAMES } from "../../../src/sequence/definition/definition.js";
import { auditEntryOf } from "../../../src/sequence/machine/audit/record.js";
import { decodeCommand } from "../../../src/sequence/machine/codec/commands.js";
import { decodeResult } from "../../../src/sequence/machine/codec/results.js";
import { PUBLIC_NAMES } from "../../../src/server/api/schema/setting-names.js";
import { arbitraryEntry } from "../arbitrary-entries.js";
import { batch, configure, draw, NOBODY, NumberingWorld, reset } from "../world.js";

// Each sequence's audit records form a hash chain, with one link per log entry: the SHA-256 of the previous link and
// the entry's lines. The row m1/a/<prefix>/<entry index> stores that link, and m1/h/<prefix> stores the chain's head.

/** Recomputes the audit lines from the journal: for each log entry, a map from prefix to its lines. */
function auditLinesOf(world: NumberingWorld): Map<string, string[]>[] {
  const counts = new Map<string, number>();
  return Array.from({ length: world.index }, (_, index) => {
    const entry = readJournal(world.state, index + 1);
    const lines = new Map<string, string[]>();
    for (const { ordinal, payload, record } of entry?.commands ?? []) {
      const at = { index: index + 1, ordinal, time: entry?.time ?? 0 };
      const told = auditEntryOf(decodeCommand(payload), decodeResult(record), at, world.machine.history);
      if (told === undefined) continue;
      const { prefix } = told;
      const nth = (counts.get(prefix) ?? 0) + 1;
      counts.set(prefix, nth);
      lines.set(prefix, [
        ...(lines.get(prefix) ?? []),
        canonicalAuditLine(told, { record: nth, instant: instantText(at.time) }),
      ]);
    }
    return lines;
  });
}

t.test("each prefix's hash chain covers exactly the records in its audit trail", async (t) => {
  let long = 0;
  const property = fc.asyncProperty(fc.array(arbitraryEntry, { maxLength: 25, size: "max" }), async (entries) => {
    const world = new NumberingWorld();
    for (const [index, { commands, waitMs }] of entries.entries()) {
      world.time += waitMs;
      world.entry(commands);
      if (index % 7 === 6) await world.restart();
    }
    const links = new Map<string, string>();
    const counts = new Map<string, number>();
    const rows: { key: string; value: string }[] = [];
    for (const [position, told] of auditLinesOf(world).entries()) {
      for (const [prefix, lines] of told) {
        const text = [links.get(prefix) ?? "", ...lines, ""].join("\n");
        const link = createHash("sha256").update(text).digest("hex");
        links.set(prefix, link);
        const records = (counts.get(prefix) ?? 0) + lines.length;
        counts.set(prefix, records);
        const [level, count] = [world.level, records].map((value) => Buffer.from([value]).toString("hex"));
        // The row's protobuf encoding in hex: field 1 is the link, field 2 the level and field 3 the record count.
        const value = `0a20${link}10${level}18${count}`;
        rows.push({ key: `m1/a/${prefix}/${String(position + 1).padStart(16, "0")}`, value });
      }
    }
    const kept = (await world.rows()).filter(({ key }) => key.startsWith("m1/a/"));
    deepEqual(
      // Strip the optional trailing flag (hex 2001) that marks consecutive draws. It isn't part of the hash chain.
      kept.map(({ key, value }) => ({ key, value: value.replace(/^(.{76})2001$/, "$1") })),
      rows.sort((a, b) => (a.key < b.key ? -1 : 1)),
    );
    for (const prefix of ["A", "B", "C"]) {
      const head = world.machine.chain.head(prefix);
      deepEqual(head?.link, links.get(prefix));
    }
    if (rows.length > 10) long++;
  });
  await fc.assert(property, { numRuns: 100 });
  t.ok(long > 30, "enough of the generated chains were longer than ten records");
});

t.test("after an upgrade from level 2, a hash chain starts with the first new entry", async (t) => {
  const world = new NumberingWorld();
  world.level = 2;
  world.entry([draw("SG"), batch("SG", 3), draw("INV")]);
  world.reset("SG", 10);
  const kept = async () => (await world.rows()).filter(({ key }) => /^m1\/[ah]\//.test(key));
  const earlier = ["INV/0000000000000001", "SG/0000000000000001", "SG/0000000000000002"];
  t.same(
    await kept(),
    earlier.map((row) => ({ key: `m1/a/${row}`, value: "" })),
  );
  t.equal(world.machine.chain.head("SG"), undefined);
  world.level = NEWEST_LEVEL;
  world.entry([draw("SG"), reset("SG", 20)]);
  t.match(await kept(), [{}, {}, {}, { key: "m1/a/SG/0000000000000003", value: /^0a20/ }, { key: "m1/h/SG" }]);
});

t.test("the serialized form of audit records is stable, because the hash chains depend on it", (t) => {
  const world = new NumberingWorld();
  const provenance = { ...NOBODY, principal: "key:erp", clientId: 'a "till"' };
  const zone = { timeZone: "Etc/GMT-1", zoneTransitions: [{ from: 0, offsetSeconds: 3600 }] };
  world.entry([
    configure("INV", { step: 2, template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly", ...zone }),
    { ...draw("INV", { documentRef: "Müller 1" }), provenance },
    batch("INV", 3, { idempotencyKey: "k", documentDate: "2026-11-30" }),
    reset("INV", 9, { reason: "a\nbreak" }),
    { kind: "delete", provenance, prefix: "INV", reason: "", force: true },
  ]);
  const begin = (ordinal: number, kind: string, principal = "anonymous") =>
    `{"record":${ordinal + 1},"message_id":"1-${ordinal}","kind":"${kind}","prefix":"INV","time":"2026-11-20T08:00:00.000Z","principal":"${principal}"`;
  const series = '"period":"2026"';
  t.same(auditLinesOf(world)[0]?.get("INV"), [
    `${begin(0, "configured")},"change":{"format_template":"{PREFIX}{YYYY}-{SEQ:4}","reset_rule":"yearly","step":2,"time_zone":"Etc/GMT-1"},"version":1}`,
    `${begin(1, "drawn", "key:erp")},"client_id":"a \\"till\\"","count":1,"document_ref":"Müller 1","epoch":0,"first_full_number":"INV2026-0001","last_full_number":"INV2026-0001",${series},"ranges":[{"first_counter":1,"last_counter":1}],"step":2}`,
    `${begin(2, "drawn")},"count":3,"document_date":"2026-11-30","epoch":0,"first_full_number":"INV2026-0003","idempotency_key":"k","last_full_number":"INV2026-0007",${series},"ranges":[{"first_counter":3,"last_counter":7}],"step":2}`,
    `${begin(3, "reset")},"epoch":0,"force":false,"new_value":9,"old_value":7,${series},"reason":"a\\nbreak","skipped":{"first_counter":9,"last_counter":9}}`,
    `${begin(4, "deleted", "key:erp")},"client_id":"a \\"till\\"","force":true,"issued":4,"version":1}`,
  ]);
  t.end();
});

t.test("audit records use the public names of settings", (t) => {
  const told = { messageId: "1-0", kind: "configured", prefix: "A", provenance: NOBODY } as const;
  for (const name of SETTING_NAMES) {
    const { change } = JSON.parse(
      canonicalAuditLine({ ...told, fields: { change: { [name]: 1 } } }, { record: 1, instant: "" }),
    );
    t.same(change, { [PUBLIC_NAMES[name].rest]: 1 });
  }
  t.end();
});
