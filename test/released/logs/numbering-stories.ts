/** Scripted numbering logs for the recorder, for the branches that random commands don't reach. */
import type { CommandPart } from "../../../src/raft/state-machine/state-machine.js";
import type { Command } from "../../../src/sequence/command.js";
import { EMPTY_SCOPE } from "../../../src/sequence/definition/template/template.js";
import { encodeCommand } from "../../../src/sequence/machine/codec/commands.js";
import { SEQUENCE_MACHINE_ID } from "../../../src/sequence/machine/sequence-machine.js";
import * as build from "../../sequence/world.js";

export interface Proposal {
  readonly parts: readonly CommandPart[];
  onResult?(result: unknown): void;
}

/** A scripted log, for a branch that random commands don't reach: what is proposed at each level. */
export type Story = readonly (readonly [level: number, proposals: readonly Proposal[]])[];

export function propose(command: Command): Proposal {
  return { parts: [{ machine: SEQUENCE_MACHINE_ID, payload: encodeCommand(command) }] };
}

/** Pools 10, 20 and 30 as one range with step 10, then releases 15, which lies inside it but isn't aligned. */
const TEAR_POOL = [
  build.configure("A", { template: "{PREFIX}-{SEQ}", resetRule: "never", gapPolicy: "reuse", step: 10, start: 10 }),
  ...[10, 15, 20, 30].map((first) => build.importing("A", first)),
  ...[10, 20, 30].map((counter) => build.release({ prefix: "A", counter })),
  build.release({ prefix: "A", counter: 15, date: "2020-12-01" }),
].map(propose);
const DRAWS = [build.draw("A"), build.batch("A", 3, { contiguous: false }), build.draw("A")].map(propose);

/** A newer node sends a field that level 3 ignores. */
const ASSUME_DATE = [
  build.configure("A", { chronological: true }),
  build.importing("A", 5, { documentDate: "2020-12-30", isDateAssumed: true }),
  build.draw("A", { documentDate: "2020-12-29" }),
].map(propose);

/** A tenant's first draw, a new series, and a restore that didn't know the second tenant. */
const RESTORE_TENANTS = [
  build.configure("A", { template: "{PREFIX}-{SEQ}", resetRule: "never", perTenant: true }),
  build.draw("acme:A", { documentRef: "x" }),
  build.configure("acme:A", { template: "{PREFIX}/{SEQ}" }),
  build.reset("acme:A", 0),
  build.draw("acme:A", { documentRef: "y" }),
  build.draw("acme:A", { documentRef: "x" }),
  {
    kind: "noteRestore",
    provenance: build.NOBODY,
    predecessors: ["old"],
    skip: { since: 1, distance: 5, lost: [{ prefix: "globex:A", counter: 20 }] },
    reason: "",
  } as const,
  build.draw("globex:A"),
  { kind: "endSkipping", provenance: build.NOBODY, reason: "" } as const,
  build.draw("initech:A"),
].map(propose);

/**
 * Imports that list a batch which its document has already drawn: once after a change of step, once in a new series.
 */
const LIST_BATCH = [
  build.configure("A", { template: "{PREFIX}-{SEQ}", resetRule: "never" }),
  build.batch("A", 3, { documentRef: "x" }),
  build.configure("A", { step: 2 }),
  build.importing("A", 1, { count: 2, documentRef: "x", expectedVersion: 2 }),
  build.configure("A", { template: "{PREFIX}/{SEQ}", step: 1 }),
  build.reset("A", 0),
  build.importing("A", 1, { count: 3, documentRef: "x", expectedVersion: 3 }),
].map(propose);

export const suspend = (tenant: string, suspended: boolean) =>
  ({ kind: "changeTenant", provenance: build.NOBODY, tenant, suspended, reason: "unpaid" }) as const;
export const addTenant = (prefix: string) => build.configure(prefix, {}, { ifAbsent: true, onlyCopy: true });

/** Tenants that are added, imported, mistyped, required and suspended, and a restore that records where it ended. */
const MANAGE_TENANTS = [
  build.configure("A", { template: "{PREFIX}-{SEQ}", resetRule: "never", perTenant: true }),
  build.draw("acme:A"),
  build.draw("acme:a"),
  build.importing("acme:A", 5, { sharedVersion: 7 }),
  build.importing("globex:A", 5, { sharedVersion: 1 }),
  addTenant("acme:B"),
  build.configure("A", { tenantRequired: true }),
  build.draw("initech:A"),
  addTenant("initech:A"),
  suspend("initech", true),
  build.draw("initech:A"),
  suspend("initech", false),
  build.draw("initech:A"),
  {
    kind: "noteRestore",
    provenance: build.NOBODY,
    predecessors: ["old"],
    skip: { since: 1, distance: 5, lost: [] },
    ends: [{ clusterId: "old", index: 9, entryHash: "0123456789abcdef" }],
    reason: "",
  } as const,
].map(propose);

const endAt = (counter: number, documentDate = "") => ({ counter, scope: EMPTY_SCOPE, documentDate });

/** An import that stops halfway, with a listed document that draws before the rest arrives, and a year that it never reached. */
const INTERRUPT_IMPORT = [
  build.configure("A", { template: "{PREFIX}{YYYY}-{SEQ}", resetRule: "yearly" }),
  build.importing("A", 1, { documentRef: "x", ends: [endAt(4), endAt(7, "2019-12-31")] }),
  build.reset("A", 2),
  build.draw("A", { documentRef: "y" }),
  build.importing("A", 2, { documentRef: "y" }),
  build.importing("A", 3, { count: 2 }),
  build.importing("A", 2, { documentRef: "y" }),
  build.reserve("A", 1000, { documentDate: "2019-12-31" }),
].map(propose);

/** A tenant's sequence that is deleted, added again, and reset below its last number. */
const RESTART_TENANT = [
  build.configure("A", { template: "{PREFIX}-{SEQ}", resetRule: "never", perTenant: true }),
  build.batch("acme:A", 3),
  { kind: "delete", provenance: build.NOBODY, prefix: "acme:A", force: true, reason: "left" } as const,
  { ...addTenant("acme:A"), keepsDeleted: true },
  build.reset("acme:A", 1),
  build.reset("acme:A", 3),
  build.draw("acme:A"),
].map(propose);

export const PLAIN = { template: "{PREFIX}-{SEQ}", resetRule: "never", scope: "global" };
export const giveUp = (counter: number) => {
  const series = { prefix: "A", period: "", scopeKey: "" };
  return {
    kind: "giveUpImport",
    provenance: build.NOBODY,
    ...series,
    counter,
    fullNumber: "",
    reason: "a typo",
  } as const;
};
const restore = (since: number) =>
  ({
    kind: "noteRestore",
    provenance: build.NOBODY,
    predecessors: ["old"],
    skip: { since, distance: 5, lost: [] },
    reason: "",
  }) as const;

/** Gives up the mistyped list end 999, so 9 applies. Then tries to give up 9, after a restore and after a draw. */
const GIVE_UP_IMPORT = [
  build.configure("A", PLAIN),
  build.importing("A", 1, { ends: [endAt(999)] }),
  build.importing("A", 2, { ends: [endAt(9)] }),
  giveUp(9),
  giveUp(999),
  restore(7),
  giveUp(9),
  build.draw("A", { documentRef: "x" }),
  giveUp(9),
  build.importing("A", 10, { documentRef: "x" }),
].map(propose);

export const UUID = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";
export const CHECKED_TEMPLATES = [
  "59{SEQ:5}{CHECK:gs1}",
  "0{SEQ:9}{CHECK:qr}",
  "+{SEQ:3}{CHECK:ogm}+",
  "RF{CHECK:rf}{SEQ:8}",
];

/** One document in both letter cases, and formats with each reference check or an unknown one. */
const UUIDS_AND_CHECKS = [
  build.reserve("A", 1000),
  ...[UUID, UUID.toUpperCase()].flatMap((documentRef) => [
    // The log's first two entries register its session and raise its level.
    build.confirm({ prefix: "A", reservation: "3-0", documentRef }),
    build.draw("B", { documentRef, idempotencyKey: "k" }),
    build.draw("B", { documentRef }),
    build.importing("B", 1, { documentRef }),
  ]),
  ...[...CHECKED_TEMPLATES, "{SEQ}{CHECK:nope}"].flatMap((template, at) => [
    build.configure(`C${at}`, { template }),
    build.draw(`C${at}`),
  ]),
].map(propose);

export const range = (start: number, maximum: number, validUntil = "", validFrom = "") => ({
  start,
  maximum,
  validFrom,
  validUntil,
});
export const [FIRST, EXPIRED, SHORT, LAST] = [range(1, 3), range(11, 15, "2020-12-01"), range(21, 23), range(41, 90)];

/** Draws that pass an expired range, a range below the counter, and a restore whose distance crosses ranges. */
const USE_RANGES = [
  build.configure("A", { ...PLAIN, ranges: [FIRST, EXPIRED, SHORT, LAST] }),
  build.batch("A", 4),
  build.batch("A", 3),
  build.draw("A"),
  build.configure("A", { ranges: [FIRST, range(5, 7), EXPIRED, SHORT, LAST] }),
  ...[4, 5, 11].map((first) => build.importing("A", first, { expectedVersion: 2 })),
  build.configure("A", { ranges: [FIRST, LAST] }),
  build.configure("B", { ...PLAIN, start: 11, maximum: 15, validUntil: "2020-12-01" }),
  build.draw("B", { documentDate: "2020-11-30" }),
  restore(13),
  build.draw("A"),
  build.draw("B", { documentDate: "2020-11-30" }),
  build.configure("B", { ranges: [EXPIRED, LAST] }),
  build.draw("B"),
  build.configure("C", { ...PLAIN, ranges: [FIRST, EXPIRED, SHORT, LAST] }),
  build.draw("C"),
  build.configure("C", { ranges: [FIRST, EXPIRED, range(21, 23, "2020-12-01"), LAST] }),
  build.draw("C"),
  build.configure("D", { ...PLAIN, start: 11, maximum: 15, validUntil: "2020-12-01" }),
  build.configure("D", { ranges: [EXPIRED, LAST] }),
  build.draw("D"),
].map(propose);

/** Imports that begin past the maximum, end past it, or follow the last granted range. */
const IMPORT_PAST_MAXIMUM = [
  build.configure("A", { ...PLAIN, maximum: 9 }),
  build.importing("A", 12),
  build.importing("A", 8, { count: 3 }),
  build.configure("B", { ...PLAIN, ranges: [FIRST, SHORT] }),
  build.importing("B", 24),
].map(propose);

/** Ranges that change after a restore, and a list that goes beyond Folio's own draws, until the skipping ends. */
const CHANGE_WHILE_SKIPPING = [
  build.configure("A", { ...PLAIN, ranges: [FIRST, LAST] }),
  build.draw("A"),
  restore(5),
  build.draw("A", { documentRef: "x" }),
  build.configure("A", { ranges: [FIRST, range(41, 45), range(101, 200)] }),
  build.draw("A"),
  build.importing("A", 2, { documentRef: "y", expectedVersion: 2 }),
  build.importing("A", 120, { documentRef: "z", expectedVersion: 2 }),
  { kind: "endSkipping", provenance: build.NOBODY, reason: "" } as const,
  build.configure("A", { ranges: [FIRST, range(41, 45), range(101, 121), range(301, 400)] }),
  build.batch("A", 2),
].map(propose);

/** A reset with a key that is sent again after a draw, and the same key with another value. */
const RESEND_RESET = [
  build.configure("A", PLAIN),
  build.reset("A", 10, { resetKey: "k" }),
  build.draw("A"),
  build.reset("A", 10, { resetKey: "k" }),
  build.reset("A", 20, { resetKey: "k" }),
].map(propose);

/** What the API reads after a reset to 470 in the log's fourth entry. */
const RESET_TO_470 = { version: 1, resetIndex: 4, counters: [{ counter: 470, firstDay: 18_262, lastDay: 18_627 }] };

/** A new reset rule carries a reset over. After a draw, a new format leaves it dormant, and the old one wakes it. */
const CARRY_RESET = [
  build.configure("A", { ...PLAIN, template: "{PREFIX}{YYYY}-{SEQ}" }),
  build.reset("A", 470),
  build.configure("A", { resetRule: "yearly" }, { resetCounters: RESET_TO_470 }),
  build.draw("A"),
  build.configure("A", { template: "{PREFIX}{YYYY}/{SEQ}" }),
  build.reset("A", 0),
  build.draw("A"),
  build.configure("A", { template: "{PREFIX}{YYYY}.{SEQ}" }, { resetCounters: RESET_TO_470 }),
  build.configure("A", { template: "{PREFIX}{YYYY}-{SEQ}" }),
  build.draw("A"),
].map(propose);

/** A reset of a series whose step can't reach the carried counter exactly. */
const RESET_BETWEEN_STEPS = [
  build.configure("A", { ...PLAIN, template: "{PREFIX}{YYYY}-{SEQ}" }),
  build.reset("A", 470),
  build.configure("A", { resetRule: "yearly", step: 10 }, { resetCounters: RESET_TO_470 }),
  build.reset("A", 601),
].map(propose);

/** A backdated draw while a reservation holds the latest date. */
const BACKDATE_PAST_RESERVATION = [
  build.configure("A", { ...PLAIN, chronological: true }),
  build.draw("A", { documentDate: "2020-12-01" }),
  build.reserve("A", 1000, { documentDate: "2020-12-20" }),
  build.draw("A", { documentDate: "2020-12-10" }),
].map(propose);

/** Level 15 mistakes a restore's skip for draws, and leaves the carried reset dormant in the new format. */
const CARRY_AFTER_RESTORE = [
  build.configure("A", { ...PLAIN, template: "{PREFIX}{YYYY}-{SEQ}" }),
  build.reset("A", 470),
  restore(4),
  build.draw("A"),
  build.configure("A", { template: "{PREFIX}{YYYY}/{SEQ}", resetRule: "yearly" }, { resetCounters: RESET_TO_470 }),
].map(propose);

/** A yearly series passes a number that a monthly one drew, which its report lists as a jump. */
const JUMP = ["yearly", "monthly", "yearly"]
  .flatMap((resetRule) => [build.configure("A", { template: "{PREFIX}{YYYY}{MM}-{SEQ}", resetRule }), build.draw("A")])
  .map(propose);

/** A redone return to the old format raises a counter that has skipped. A reset follows before its next draw. */
const RESET_AFTER_REDONE_CHANGE = [
  build.configure("A", { ...PLAIN, template: "A{SEQ}" }),
  build.reset("A", 500),
  build.draw("A"),
  build.configure("A", { template: "B{SEQ}" }),
  build.reset("A", 0),
  build.draw("A"),
  restore(8),
  build.draw("A"),
  build.configure("A", { template: "A{SEQ}" }),
  build.reset("A", 501),
  build.draw("A"),
].map(propose);

const TWELVE_DAYS = Array.from({ length: 12 }, (_, day) => `2020-12-${10 + day}`);

/** A billing run with more than eight dates is released, except for its first number, and starts again. */
const RELEASE_RUN = [
  build.configure("A", { ...PLAIN, chronological: true, gapPolicy: "reuse" }),
  ...TWELVE_DAYS.map((documentDate) => build.draw("A", { documentDate })),
  ...TWELVE_DAYS.map((_, index) => build.release({ prefix: "A", counter: index + 1 })).slice(1),
  build.draw("A", { documentDate: "2020-12-11" }),
].map(propose);

const SITE_KEY = "0123456789abcdef";

/** A key for one site confirms its draw, the log's fourth entry, in a counter that all sites share. */
const SETTLE_AT_SITE = [
  build.configure("A", PLAIN),
  build.draw("A", { scope: { ...EMPTY_SCOPE, site: "HQ" } }),
  {
    kind: "changeKey",
    provenance: build.NOBODY,
    action: "make",
    name: "till",
    role: "client",
    limits: { sites: ["HQ"] },
    digest: SITE_KEY.repeat(4),
    overlapMs: 0,
  } as const,
  build.confirm({
    provenance: { ...build.NOBODY, principal: "till", keyId: SITE_KEY },
    prefix: "A",
    counter: 1,
    messageId: "4-0",
    drawnSite: "HQ",
  }),
].map(propose);

// biome-ignore format: one story a line
export const NUMBERING_STORIES: readonly Story[] = [
  [[3, ASSUME_DATE], [4, DRAWS]],
  [[6, TEAR_POOL], [7, DRAWS]],
  [[6, [...TEAR_POOL, ...DRAWS]], [8, DRAWS]],
  [[9, RESTORE_TENANTS]],
  [[9, LIST_BATCH]],
  [[8, LIST_BATCH], [9, DRAWS]],
  [[10, MANAGE_TENANTS]],
  [[9, MANAGE_TENANTS], [10, MANAGE_TENANTS]],
  [[11, INTERRUPT_IMPORT]],
  [[10, INTERRUPT_IMPORT], [11, DRAWS]],
  [[11, RESTART_TENANT]],
  [[10, RESTART_TENANT], [11, RESTART_TENANT]],
  [[12, GIVE_UP_IMPORT]],
  [[11, GIVE_UP_IMPORT.slice(0, 5)], [12, GIVE_UP_IMPORT.slice(3)]],
  [[12, UUIDS_AND_CHECKS]],
  [[11, UUIDS_AND_CHECKS], [12, UUIDS_AND_CHECKS]],
  [[12, USE_RANGES]],
  [[12, IMPORT_PAST_MAXIMUM], [13, IMPORT_PAST_MAXIMUM]],
  [[13, CHANGE_WHILE_SKIPPING]],
  [[12, CHANGE_WHILE_SKIPPING.slice(0, 4)], [13, CHANGE_WHILE_SKIPPING.slice(4)]],
  [[13, USE_RANGES]],
  [[15, CARRY_RESET]],
  [[15, RESEND_RESET]],
  [[14, RESEND_RESET], [15, DRAWS]],
  [[16, RESET_BETWEEN_STEPS]],
  [[15, RESET_BETWEEN_STEPS], [16, DRAWS]],
  [[15, BACKDATE_PAST_RESERVATION], [16, DRAWS]],
  [[15, CARRY_AFTER_RESTORE], [16, DRAWS]],
  [[16, CARRY_RESET]],
  [[16, JUMP]],
  [[17, RESET_AFTER_REDONE_CHANGE]],
  [[16, RESET_AFTER_REDONE_CHANGE], [17, DRAWS]],
  [[17, RELEASE_RUN]],
  [[17, JUMP]],
  [[17, SETTLE_AT_SITE]],
  [[16, SETTLE_AT_SITE], [17, DRAWS]],
];
