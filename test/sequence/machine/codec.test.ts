import fc from "fast-check";
import t from "tap";
import { COMMANDS, type Command, type Provenance, type ScopeValues } from "../../../src/sequence/command.js";
import type { Whole } from "../../../src/sequence/command-kind.js";
import { KEY_ACTIONS } from "../../../src/sequence/commands/change-key.js";
import {
  DEFINITION_SETTINGS,
  type DefinitionChange,
  SETTING_NAMES,
} from "../../../src/sequence/definition/definition.js";
import { decodeCommand, encodeCommand, prefixOfCommand } from "../../../src/sequence/machine/codec/commands.js";
import { decodeResult } from "../../../src/sequence/machine/codec/results.js";
import { normalForms } from "../../../src/sequence/state/normalize.js";
import { holds } from "../holds.js";
import { batch, configure, draw, NOBODY, NOWHERE, NumberingWorld, reset, seed } from "../world.js";

const text = fc.string({ unit: "grapheme", maxLength: 12 });
const prefix = fc.stringMatching(/^[A-Za-z0-9_-][A-Za-z0-9._-]{0,49}$/);
const number = fc.maxSafeNat();
const flag = fc.boolean();
const provenance: fc.Arbitrary<Provenance> = fc.record(
  {
    principal: text,
    clientId: text,
    generatedBy: text,
    correlationId: text,
    requestId: text,
    isAdministrator: fc.constant(true),
    keyId: text,
  },
  { requiredKeys: ["principal", "clientId", "generatedBy", "correlationId", "requestId"] },
);
const scope: fc.Arbitrary<ScopeValues> = fc.record({ site: text, partition: text, documentType: text });
const zone = fc.record({
  timeZone: text,
  zoneTransitions: fc.array(
    fc.record({ from: fc.maxSafeInteger(), offsetSeconds: fc.integer({ min: -86_399, max: 86_399 }) }),
  ),
});
const settings: fc.Arbitrary<DefinitionChange> = fc.record(
  Object.fromEntries(
    SETTING_NAMES.filter((name) => name !== "timeZone").map((name) => {
      const rule = DEFINITION_SETTINGS[name];
      if (rule.kind === "integer") return [name, fc.maxSafeNat().map((value) => value % (rule.most + 1))];
      if (rule.kind === "ranges") {
        return [
          name,
          fc.array(fc.record({ start: fc.maxSafeNat(), maximum: fc.maxSafeNat(), validFrom: text, validUntil: text })),
        ];
      }
      return [name, rule.kind === "flag" ? flag : text];
    }),
  ),
  { requiredKeys: [] },
);
const optional = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined });

/** The fields with which a command identifies an existing number. */
const named = {
  prefix,
  period: text,
  scopeKey: text,
  counter: optional(number),
  fullNumber: text,
  messageId: text,
  date: optional(text),
  epoch: fc.option(fc.nat(), { nil: undefined }),
};

const settled = { ...named, drawnSite: optional(text) };

type FieldsOf<One> = One extends unknown ? Omit<Whole<One>, "kind" | "provenance"> : never;

/** A generator for each command's fields, including the optional ones. A new command must be added here. */
const fields: { readonly [Kind in Command["kind"]]: fc.Arbitrary<FieldsOf<Extract<Command, { kind: Kind }>>> } = {
  draw: fc.record(
    {
      prefix,
      count: fc.nat(4_294_967_295),
      batch: flag,
      contiguous: flag,
      scope,
      documentDate: text,
      documentRef: text,
      idempotencyKey: text,
      earlierPrincipals: fc.array(text, { minLength: 1 }),
    },
    {
      requiredKeys: [
        "prefix",
        "count",
        "batch",
        "contiguous",
        "scope",
        "documentDate",
        "documentRef",
        "idempotencyKey",
      ],
    },
  ),
  reset: fc.record({
    prefix,
    newValue: number,
    reason: text,
    force: flag,
    expectedVersion: optional(number),
    scope,
    period: text,
    mayBeIssued: optional(fc.constant(true)),
    resetKey: optional(text),
  }),
  configure: fc.record({
    prefix,
    change: fc.oneof(
      settings,
      fc.tuple(settings, zone).map(([one, other]) => ({ ...one, ...other })),
    ),
    expectedVersion: optional(number),
    ifAbsent: flag,
    allowsOverlap: fc.option(flag, { nil: undefined }),
    formatChanges: fc.option(fc.nat(), { nil: undefined }),
    onlyCopy: optional(flag),
    keepsDeleted: optional(flag),
    resetCounters: optional(
      fc.constant({ version: 2, resetIndex: 9, counters: [{ counter: 4710, firstDay: -5, lastDay: 20_000 }] }),
    ),
  }),
  delete: fc.record({ prefix, reason: text, force: flag, expectedVersion: optional(number) }),
  changeSettings: fc.record({
    autoCreate: optional(flag),
    idempotencyKeysMax: optional(number),
    zone: optional(zone),
    reason: text,
  }),
  setClockBack: fc.record({ reason: text }),
  reserve: fc.record({
    prefix,
    count: fc.nat(4_294_967_295),
    limitMs: number,
    late: flag,
    scope,
    documentDate: text,
    idempotencyKey: optional(text.filter((key) => key !== "")),
  }),
  confirm: fc.record({ ...settled, reservation: text, documentRef: text }),
  release: fc.record({
    ...settled,
    reservation: text,
    reason: text,
    idempotencyKey: optional(text.filter((key) => key !== "")),
  }),
  void: fc.record({ ...settled, reason: text }),
  closePeriod: fc.record({
    prefix,
    period: text,
    mode: text,
    reason: text,
    days: optional(fc.record({ first: fc.integer(), last: fc.integer() })),
  }),
  takeOver: fc.record({
    prefix,
    first: number,
    count: fc.nat(4_294_967_295),
    scope,
    documentDate: text,
    isDateAssumed: fc.boolean(),
    documentRef: text,
    reason: text,
    expectedVersion: number,
    behind: optional(number),
    sharedVersion: optional(number),
    ends: optional(fc.array(fc.record({ counter: number, scope, documentDate: text }), { minLength: 1 })),
  }),
  giveUpImport: fc.record({ prefix, period: text, scopeKey: text, counter: number, fullNumber: text, reason: text }),
  correctDate: fc.record({ ...named, counter: number, documentDate: text, reason: text }),
  explain: fc.record({
    prefix,
    reason: text,
    documentRef: text,
    number: optional(fc.record({ fullNumber: text, counter: number, index: number, ordinal: fc.nat(), date: text })),
    gap: optional(fc.record({ period: text, scopeKey: text, epoch: number, first: number, last: number })),
  }),
  noteRestore: fc.record({
    predecessors: fc.array(text),
    ends: fc.array(fc.record({ clusterId: text, index: number, entryHash: text })),
    skip: fc.record({ since: number, distance: number, lost: fc.array(fc.record({ prefix: text, counter: number })) }),
    pauses: optional(flag),
    reason: text,
  }),
  pauseSequence: fc.record({
    prefix,
    counters: fc.array(fc.record({ period: text, scopeKey: text, last: number, issued: number })),
  }),
  resumeSequence: fc.record({ prefix, isComplete: flag, reason: text }),
  changeTenant: fc.record({ tenant: text, suspended: flag, reason: text }),
  endSkipping: fc.record({ reason: text }),
  noteBackup: fc.record({ index: number, bytes: number }),
  noteMember: fc.record({ action: text, nodeId: number, address: text }),
  changeKey: fc.record({
    action: fc.constantFrom(...KEY_ACTIONS),
    name: text,
    digest: text,
    overlapMs: number,
    newName: optional(text),
    role: optional(text),
    limits: optional(fc.record({ prefixes: fc.array(prefix) })),
  }),
  seedSettings: fc
    .tuple(
      fc.record({ autoCreate: flag, idempotencyRetentionMs: number, idempotencyKeysMax: number }),
      optional(zone.filter(({ timeZone }) => timeZone !== "")),
    )
    .map(([seeds, one]) => ({ ...seeds, timeZone: one?.timeZone, zoneTransitions: one?.zoneTransitions })),
};

const command = fc.oneof(
  ...Object.entries(fields).map(([kind, values]) =>
    fc.tuple(provenance, values).map(([who, one]) => {
      const given = Object.entries(one).filter(([, value]) => value !== undefined);
      return { kind, provenance: who, ...Object.fromEntries(given) } as Command;
    }),
  ),
);

/** The expected result of a round trip: encoding adds the Unicode normal forms of non-ASCII scopes and document ids. */
function withNormalForms(one: Command): Command {
  const { kind } = one;
  if (kind !== "draw" && kind !== "reset" && kind !== "reserve" && kind !== "confirm" && kind !== "takeOver")
    return one;
  const forms = normalForms("scope" in one ? one.scope : NOWHERE, "documentRef" in one ? one.documentRef : "");
  const { composed, decomposed } = forms;
  return composed === undefined || decomposed === undefined ? one : { ...one, composed, decomposed };
}

t.test("every command round-trips through encoding and decoding", (t) => {
  holds(
    t,
    fc.property(command, (item) => {
      t.same(decodeCommand(encodeCommand(item)), withNormalForms(item));
    }),
    { numRuns: 500 },
  );
  t.end();
});

t.test("a command's prefix can be read without decoding the whole command", (t) => {
  holds(
    t,
    fc.property(
      command,
      (item) => prefixOfCommand(encodeCommand(item)) === ("prefix" in item ? item.prefix : undefined),
    ),
  );
  t.end();
});

t.test("every command type has a unique result name", (t) => {
  const results = Object.values(COMMANDS).map(({ result }) => result);
  t.equal(new Set(results).size, results.length);
  t.end();
});

t.test("empty fields add no bytes to an encoded command", (t) => {
  const nobody = { provenance: { ...NOBODY, principal: "" } };
  t.equal(encodeCommand(draw("SG", nobody)).length, 8);
  t.equal(encodeCommand(batch("SG", 1_000_000, { ...nobody, contiguous: false })).length, 12);
  t.end();
});

t.test("encoding a command rejects negative and unsafe integers", (t) => {
  for (const count of [-1, 1.5, Number.NaN, 2 ** 53]) {
    t.throws(() => encodeCommand(batch("SG", count)), /safe integer/);
    t.throws(() => encodeCommand(reset("SG", count)), /safe integer/);
    t.throws(() => encodeCommand(configure("SG", { maximum: count })), /safe integer/);
    t.throws(() => encodeCommand(seed({ keysMax: count })), /safe integer/);
  }
  t.end();
});

t.test("decoding invalid command bytes raises an invariant violation", (t) => {
  t.throws(() => decodeCommand(new Uint8Array(0)), /unknown command type/);
  t.equal(prefixOfCommand(new Uint8Array(0)), undefined);
  t.end();
});

t.test("a command's result record contains the fields that the journal needs, and is never empty", (t) => {
  const world = new NumberingWorld();
  const kept = (one: Command) => decodeResult(world.entry([one]).records[0] ?? new Uint8Array(0));
  t.match(kept(seed()), { $case: "seeded" });
  t.match(kept(draw("SG", { idempotencyKey: "k" })), {
    $case: "drawn",
    value: {
      period: "",
      epoch: 0,
      ranges: [{ first: 1, last: 1 }],
      definitionVersion: 1,
      replayOf: "",
      created: true,
      scopeKey: "",
    },
  });
  t.match(kept(draw("SG", { idempotencyKey: "k" })), { value: { replayOf: "2-0", replayTime: world.time } });
  t.match(kept(reset("SG", 9)), {
    $case: "reset",
    value: { oldValue: 1, newValue: 9, skipped: { first: 2, last: 9 }, version: 1 },
  });
  t.match(kept(configure("SG", { step: 5 })), {
    $case: "configured",
    value: { version: 2, created: false, unchanged: false },
  });
  t.match(kept(configure("SG", {})), { value: { version: 2, unchanged: true } });
  t.match(kept(reset("SG", 0)), { $case: "refused", value: { code: "CONFLICT", field: "newValue" } });
  t.match(kept(configure("T", { step: 10, start: 1 })), { value: { created: true } });
  t.match(
    kept(reset("T", 0)),
    { value: { oldValue: -9, newValue: 0 } },
    "the old value can be negative before the first draw",
  );
  t.match(kept({ ...seed(), provenance: NOBODY }), { $case: "seeded" });
  t.end();
});
