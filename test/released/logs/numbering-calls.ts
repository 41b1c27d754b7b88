import type { Command, CommandResult, Provenance } from "../../../src/sequence/command.js";
import { formatCivilDate } from "../../../src/sequence/definition/civil-date.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { scopeKeyOf } from "../../../src/sequence/state/series-identity.js";
import * as build from "../../sequence/world.js";
import type { Random } from "../../simulation/engine/random.js";
import {
  addTenant,
  CHECKED_TEMPLATES,
  EXPIRED,
  FIRST,
  giveUp,
  LAST,
  PLAIN,
  type Proposal,
  propose,
  range,
  SHORT,
  suspend,
  UUID,
} from "./numbering-stories.js";

const DAY_MS = 86_400_000;
const DATES = ["2020-12-31", "2021-01-01", "2020-12-31", "2021-01-01", "2020-11-30", "2021-04-06", "2020-01-05"];
const ODD_DATES = ["2021-02-30", "2023-01-01", "0221-01-01"];
const SITES = ["HQ", "HQ", "HQ", "HQ", "B", "HQ ", "K\u00f6ln", "Ko\u0308ln", ""];
const DOCUMENTS = ["", "", "", "", "x", "x", "y", "y", "z", "w", "x ", "\u00e9", "e\u0301", UUID, UUID.toUpperCase()];
const lane = (turn: number, nonce = "nonce-one") => `~client-0123456789.0~${turn}~${nonce}`;
const KEYS = [
  "",
  "",
  "",
  "",
  "",
  "k",
  "k",
  "l",
  "m",
  '"k"',
  '""',
  '"\\"k\\""',
  lane(1),
  lane(2),
  lane(2, "nonce-two"),
  lane(3),
];
const FAR_EAST = { timeZone: "Etc/GMT-14", zoneTransitions: [{ from: 0, offsetSeconds: 14 * 3600 }] };

const FORMATS: readonly DefinitionChange[] = [
  { template: "{PREFIX}-{SEQ}", resetRule: "never", scope: "global" },
  { template: "{PREFIX}-{SEQ}", resetRule: "never", scope: "global" },
  { template: "{PREFIX}-{SEQ}", resetRule: "never", scope: "global" },
  { template: "{PREFIX}{YYYY}-{SEQ:3}", resetRule: "yearly", scope: "global" },
  { template: "{PREFIX}{YYYY}-{SEQ:3}", resetRule: "yearly", scope: "global" },
  { template: "{PREFIX}{YYYY}{MM}/{SEQ:2}", resetRule: "monthly" },
  { template: "{PREFIX}{YYYY}{MM}/{SEQ:2}", resetRule: "yearly" },
  { template: "{PREFIX}{YY}{MM}{DD}.{SEQ}", resetRule: "daily" },
  { template: "{PREFIX}{IYYY}W{WW}-{SEQ}", resetRule: "weekly" },
  { template: "{PREFIX}{YYYY}Q{Q}-{SEQ}", resetRule: "quarterly" },
  { template: "{PREFIX}F{FY}-{SEQ}", resetRule: "yearly", fiscalYearStart: 4 },
  { template: "{PREFIX}F{FY:YY-YY}-{SEQ}", resetRule: "yearly", fiscalYearStart: 4, fiscalYearStartDay: 6 },
  { template: "{PREFIX}_{SITE}_{YYYY}_{SEQ}", resetRule: "yearly", scope: "site" },
  { template: "{PREFIX}_{SITE}_{SEQ}", resetRule: "never", scope: "site" },
  { template: "{PREFIX}:{PARTITION}:{SEQ}", resetRule: "never", scope: "partition" },
  { template: "{PREFIX}~{TYPE}~{SEQ}", resetRule: "never", scope: "document_type" },
  { template: "", separator: "#", resetRule: "never", scope: "global" },
  { ...PLAIN, ranges: [FIRST, EXPIRED, SHORT, LAST] },
  { ...PLAIN, ranges: [range(1, 30, "2020-12-31"), range(41, 900, "", "2021-01-01")] },
];

const each = <Name extends keyof DefinitionChange>(name: Name, ...values: DefinitionChange[Name][]) =>
  values.map((value): DefinitionChange => ({ [name]: value }));

const COUNTING = [
  ...each("gapPolicy", "reuse", "reuse", "reuse", "keep"),
  ...each("step", 1, 2, 10, 10),
  ...each("start", 0, 10, 20),
  { gapPolicy: "reuse", step: 10 },
  { gapPolicy: "reuse", step: 2 },
];
const CHANGES = [
  ...COUNTING,
  ...each("resetRule", "never", "yearly", "monthly", "daily"),
  ...each("scope", "global", "site"),
  ...each("fiscalYearStart", 1, 4),
  ...each("padding", 0, 4),
  ...each("maximum", 60, Number.MAX_SAFE_INTEGER),
  ...each("isActive", true, true, false),
  ...each("chronological", true, false),
  ...each("documentRequired", true, false),
  ...each("anyDate", true, false),
  ...each("daysAhead", 1, 366),
  ...each("daysBack", 20, 3653),
  ...each("validFrom", "", "2020-12-31"),
  ...each("validUntil", "", "2021-01-01"),
  ...each("profile", "", "ordered", "gapless", "india", "portugal", "our own"),
  ...each("template", "{PREFIX}{NOPE}{SEQ}", "{PREFIX}"),
  ...each("perTenant", true, true, false),
  ...each("tenantRequired", true, false),
  ...each("template", ...CHECKED_TEMPLATES),
  ...each("ranges", [], [range(1, 30), LAST], [FIRST, SHORT, range(41, 900)], [LAST, FIRST]),
  { profile: "gapless", chronological: true },
  { description: "Invoices", seriesCode: "CSDF7T5H", suppressedSeconds: 60 },
  { timeZone: "UTC" },
  FAR_EAST,
];

/** A number that an earlier command returned. */
interface Issued {
  readonly command: Command;
  readonly prefix: string;
  readonly period: string;
  readonly scopeKey: string;
  readonly counter: number;
  readonly messageId: string;
  readonly date: string;
}

export class NumberingCalls {
  readonly #random: Random;
  readonly #steps: readonly { readonly weight: number; readonly make: () => Command | undefined }[];
  readonly #sent: Command[] = [];
  readonly #issued: Issued[] = [];
  /** The commands that issued numbers which were then released or voided. */
  readonly #ended: Command[] = [];
  readonly #definitions = new Map<string, { version: number; step: number; start: number; template: string }>();
  readonly #keyIds: string[] = [];

  constructor(random: Random) {
    this.#random = random;
    const steps: [number, () => Command | undefined][] = [
      [24, () => this.#draw()],
      [8, () => this.#recent(this.#sent)],
      [7, () => this.#recent(this.#ended)],
      [12, () => this.#changedRetry()],
      [8, () => this.#reserve()],
      [8, () => this.#settleReservation()],
      [18, () => this.#settleNumber()],
      [14, () => this.#import()],
      [8, () => this.#reset()],
      [7, () => this.#configure(random.pick(random.pick([COUNTING, CHANGES, CHANGES, FORMATS])))],
      [4, () => this.#close()],
      [2, () => ({ kind: "delete", ...this.#about(), force: random.chance(0.7), reason: "a mistake" })],
      [2, () => this.#explain()],
      [2, () => this.#giveUp()],
      [2, () => this.#administer()],
      [1, () => this.#changeKey()],
    ];
    // Each log scales the weights differently, which makes rare combinations likely in some logs.
    this.#steps = steps.map(([weight, make]) => ({ weight: weight * random.pick([0.1, 1, 1, 3]), make }));
  }

  next(): Proposal | undefined {
    const random = this.#random;
    const first = () => Object.assign({}, random.pick(FORMATS), random.pick(COUNTING), random.pick(COUNTING));
    const needsSequence = !this.#definitions.has("A") && random.chance(0.7);
    const command = needsSequence ? build.configure("A", first()) : random.weighted(this.#steps).make();
    if (command === undefined) return undefined;
    return { ...propose(command), onResult: (result) => this.#learn(command, result as CommandResult) };
  }

  #learn(command: Command, result: CommandResult): void {
    if (["draw", "reserve", "confirm", "release", "void", "takeOver"].includes(command.kind)) this.#sent.push(command);
    if (result.kind === "configured") this.#definitions.set(result.definition.prefix, result.definition);
    if (result.kind === "deleted") this.#definitions.delete(result.prefix);
    if (result.kind === "keyChanged" && "digest" in command) this.#keyIds.push(command.digest.slice(0, 16));
    if (result.kind === "voided" || result.kind === "released") {
      const issued = this.#issued.findLast(({ counter }) => counter === result.ranges[0]?.first);
      if (issued !== undefined) this.#ended.push(issued.command);
    }
    if (result.kind !== "drawn" && result.kind !== "reserved" && result.kind !== "takenOver") return;
    const { prefix, period, messageId, definition } = result;
    this.#definitions.set(prefix, definition);
    const scopeKey = scopeKeyOf(definition.scope, result.scope);
    for (const counter of new Set(result.ranges.flatMap(({ first, last }) => [first, last]))) {
      this.#issued.push({ command, prefix, period, scopeKey, counter, messageId, date: formatCivilDate(result.date) });
    }
  }

  #recent<Item>(items: readonly Item[]): Item | undefined {
    return items.at(-1 - (this.#random.pick([0, 0, 0, 1, 1, 2, 3, 4, 6, 9, 14, 25]) % items.length));
  }

  #rarely<Value>(usual: Value, ...others: Value[]): Value {
    return this.#random.chance(0.9) ? usual : this.#random.pick(others);
  }

  #about(): { prefix: string; provenance: Provenance } {
    const keyId = this.#random.chance(0.15) ? this.#recent(this.#keyIds) : undefined;
    const provenance = { ...build.NOBODY, principal: this.#rarely("erp", "shop"), keyId };
    return {
      prefix: this.#rarely("A", "B", "B", "a", "acme:A"),
      provenance: { ...provenance, isAdministrator: this.#random.chance(0.4) || undefined },
    };
  }

  #request() {
    const random = this.#random;
    const about = this.#about();
    const isScoped = /\{(SITE|PARTITION|TYPE)\}/.test(this.#definitions.get(about.prefix)?.template ?? "");
    const site = isScoped ? random.pick(SITES) : "";
    return {
      ...about,
      scope: { site, partition: site, documentType: site },
      count: random.chance(0.02) ? 12 : random.pick([1, 1, 1, 1, 2, 3, 5]),
      documentDate: random.chance(0.25) ? "" : random.pick(random.chance(0.03) ? ODD_DATES : DATES),
      documentRef: random.pick(DOCUMENTS),
      idempotencyKey: random.pick(KEYS),
    };
  }

  #draw(): Command {
    const request = this.#request();
    const earlierPrincipals = this.#random.chance(0.1) ? { earlierPrincipals: ["erp"] } : {};
    const batch = request.count > 1 || this.#random.chance(0.1);
    return build.draw("", { ...request, ...earlierPrincipals, batch, contiguous: this.#random.chance(0.3) });
  }

  #changedRetry(): Command | undefined {
    const earlier = this.#recent(this.#random.chance(0.3) ? this.#ended : this.#sent);
    if (earlier === undefined) return undefined;
    const changes = Object.entries(this.#request()).filter(([name]) => name in earlier && this.#random.chance(0.25));
    return { ...earlier, ...Object.fromEntries(changes) };
  }

  #reserve(): Command {
    const { documentRef: _, documentDate, ...request } = this.#request();
    const late = this.#random.chance(0.3);
    const limitMs = this.#random.pick([1, 1000, DAY_MS, DAY_MS]);
    return build.reserve("", limitMs, { ...request, late, documentDate: late ? "" : documentDate });
  }

  #settleReservation(): Command | undefined {
    const held = this.#recent(this.#issued.filter(({ command }) => command.kind === "reserve"));
    const reservation = held?.messageId ?? this.#recent(this.#issued)?.messageId;
    if (reservation === undefined) return undefined;
    const { provenance, documentRef } = this.#request();
    const counter = this.#random.chance(0.4) ? held?.counter : undefined;
    const named = { provenance, prefix: held?.prefix ?? "A", reservation, counter };
    return this.#random.chance(0.7) ? build.confirm({ ...named, documentRef }) : build.release(named);
  }

  #settleNumber(): Command | undefined {
    const random = this.#random;
    const issued = this.#recent(this.#issued);
    if (issued === undefined) return undefined;
    const { provenance, idempotencyKey, documentDate } = this.#request();
    const { command: _, ...number } = issued;
    const epoch = random.chance(0.5) ? random.pick([0, 1]) : undefined;
    const named = { ...number, provenance, epoch, messageId: random.pick(["", number.messageId]) };
    const counter = Math.max(0, named.counter + this.#rarely(0, 1, -1, 30));
    return random.weighted<{ weight: number; command: Command }>([
      { weight: 9, command: build.release({ ...named, idempotencyKey }) },
      { weight: 7, command: build.voided("", 0, { ...named, counter }) },
      { weight: 2, command: build.confirm(named) },
      { weight: 3, command: { kind: "correctDate", ...named, fullNumber: "", documentDate, reason: "a typo" } },
    ]).command;
  }

  #import(): Command {
    const random = this.#random;
    const { idempotencyKey: _, ...request } = this.#request();
    const { version = 1, step = 1, start = 1 } = this.#definitions.get(request.prefix) ?? {};
    const { counter = start + 3 * step, date = "" } = this.#recent(this.#issued) ?? {};
    const steps = random.pick([-6, -3, -2, -1, -1, -1, 0, 0, 1, 1, 2, 2, 3, 6]);
    const first = Math.max(0, counter + steps * step + (random.chance(0.4) ? Math.floor(step / 2) : 0));
    const end = { counter: first + random.pick([0, 2, 5, 9]) * step, scope: request.scope };
    return build.importing("", first, {
      ...request,
      expectedVersion: version,
      isDateAssumed: request.documentDate === "",
      ...(random.chance(0.6) && { documentDate: date }),
      ...(random.chance(0.15) && { behind: counter }),
      ...(random.chance(0.3) && { ends: [{ ...end, documentDate: random.pick([date, ...DATES]) }] }),
    });
  }

  #giveUp(): Command | undefined {
    const issued = this.#recent(this.#issued.filter(({ command }) => "ends" in command));
    if (issued?.command.kind !== "takeOver") return undefined;
    const { prefix, period, scopeKey, command } = issued;
    return { ...giveUp(command.ends?.[0]?.counter ?? 0), prefix, period, scopeKey };
  }

  #explain(): Command {
    const documentRef = this.#random.pick(DOCUMENTS);
    const command = { kind: "explain", ...this.#about(), documentRef, reason: "printed twice" } as const;
    const issued = this.#random.chance(0.5) ? this.#recent(this.#issued) : undefined;
    if (issued === undefined) return command;
    const { prefix, counter, date, messageId } = issued;
    const [index = 0, ordinal = 0] = messageId.split("-").map(Number);
    return { ...command, prefix, number: { fullNumber: `${prefix}-${counter}`, counter, index, ordinal, date } };
  }

  #reset(): Command {
    const random = this.#random;
    const { prefix, provenance, scope } = this.#request();
    const { step = 1, start = 1 } = this.#definitions.get(prefix) ?? {};
    const { counter = start, period = "" } = this.#recent(this.#issued) ?? {};
    const distance = Math.trunc((random.pick([-12, -8, -4, -1, 0, 3, 5, 6, 9, 12, 20]) * step) / 2);
    const more = { provenance, scope, period: random.pick(["", period]) };
    if (random.chance(0.15)) return build.reset(prefix, counter + Math.abs(distance), { ...more, mayBeIssued: true });
    return build.reset(prefix, Math.max(0, counter + distance), { ...more, force: random.chance(0.3) });
  }

  #configure(change: DefinitionChange): Command {
    const { prefix, provenance } = this.#about();
    const overlap = { allowsOverlap: this.#rarely(undefined, true), formatChanges: this.#rarely(undefined, 0, 1, 3) };
    return build.configure(prefix, change, { provenance, ifAbsent: this.#rarely(false, true), ...overlap });
  }

  #close(): Command {
    const { prefix, provenance } = this.#about();
    const period = this.#random.pick(["2020-12", "2020-11", "2021-01", "2020-12-31", "2020-Q4", "2020"]);
    return build.closePeriod(prefix, period, this.#random.pick(["soft", "soft", "open", "open", "hard"]), {
      provenance,
    });
  }

  #administer(): Command {
    const random = this.#random;
    const { provenance } = this.#about();
    const retentionMs = random.pick([1000, DAY_MS]);
    const settings = build.seed({ autoCreate: random.chance(0.7), retentionMs, keysMax: random.pick([3, 1000]) });
    const skip = { since: 1, distance: 5, lost: [] };
    return random.pick<Command>([
      { ...settings, provenance },
      { ...settings, provenance, ...FAR_EAST },
      { kind: "setClockBack", provenance, reason: "the clocks ran fast" },
      { kind: "changeSettings", provenance, autoCreate: random.chance(0.7), reason: "typos" },
      { kind: "changeSettings", provenance, idempotencyKeysMax: random.pick([1, 5, 1000]), reason: "growth" },
      { kind: "noteBackup", provenance, index: 1, bytes: 1 },
      { kind: "noteMember", provenance, action: "promote", nodeId: 4, address: "" },
      { kind: "noteRestore", provenance, predecessors: ["old"], skip, reason: "a restore" },
      { kind: "endSkipping", provenance, reason: "all sequences are checked" },
      { ...suspend("acme", random.chance(0.5)), provenance },
      { ...addTenant("acme:A"), provenance, keepsDeleted: random.chance(0.5) },
    ]);
  }

  #changeKey(): Command {
    const random = this.#random;
    return {
      kind: "changeKey",
      provenance: this.#about().provenance,
      action: "make",
      name: random.pick(["erp", "till", "office"]),
      role: random.pick(["client", "client", "reader", "administrator"]),
      limits: random.pick([{}, { prefixes: ["A"] }, { sites: ["HQ"] }]),
      digest: random.id().repeat(2),
      overlapMs: 0,
    };
  }
}
