/**
 * Generates "lives": random histories of sequences, as lists of steps (commands, queries, restarts, restores). A step
 * refers to earlier numbers and requests by their distance from the newest (`back`), so shrinking can remove others.
 */
import fc from "fast-check";
import type { Command, Draw, Provenance, ScopeValues } from "../../../src/sequence/command.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import * as build from "../world.js";
import { giveUpImport, importAgain, importAround, importForDrawn } from "./import-steps.js";
import { type Books, type Call, findSeries, NEW_SERIES_LEVEL, type Series } from "./reference/books.js";
import { DAY_MS, periodName } from "./reference/calendar.js";
import { lacksScope, numberFormat, scopeName } from "./reference/formats.js";
import {
  CHANGES,
  CLUSTER_SETTINGS,
  COUNTING,
  FAR_EAST_ZONE,
  FIELDS,
  type Fields,
  FORMATS,
  LIMITS,
  LOST_CHANGES,
  PROFILED,
  pick,
  RIVAL_FORMATS,
  rarely,
  recent,
  SHARING,
} from "./values.js";

/** What a step may look at to build its command. */
export interface Scene {
  readonly books: Books;
  /** The commands so far, oldest first. */
  readonly sent: readonly Command[];
  readonly prefixes: readonly [main: string, ...others: string[]];
  /** The base year of the generated dates, most of which lie near its end. */
  readonly year: number;
  /** Commands go through the REST app, so they name numbers by their text. */
  readonly usesRest?: boolean;
}

interface StepKind<Parameters> {
  readonly weight: number;
  readonly parameters: fc.Arbitrary<Parameters>;
  /** Builds the step's command. Returns undefined if the number or request that it refers to doesn't exist yet. */
  command(parameters: Parameters, fields: Fields, scene: Scene): Command | undefined;
}

function kind<Parameters>(
  weight: number,
  parameters: { readonly [Name in keyof Parameters]: fc.Arbitrary<Parameters[Name]> },
  command: StepKind<Parameters>["command"],
): StepKind<Parameters> {
  return { weight, parameters: fc.record(parameters) as fc.Arbitrary<Parameters>, command };
}

const version = rarely<"any" | "current" | "stale">("any", "current", "stale");

/** The kinds of steps that concern one sequence. Add a new command here, and its check in reference/commands.ts. */
export const SEQUENCE_STEPS = {
  draw: kind(26, { isBatch: rarely(false, true) }, ({ isBatch }, fields, scene) => {
    const { count, contiguous } = fields;
    return build.draw("", { ...requestOf(fields, scene), count, contiguous, batch: isBatch || count !== 1 });
  }),
  retry: kind(8, { back: recent }, ({ back }, _fields, { sent }) => newest(sent.filter(isRepeatable), back)),
  retryOfEnded: kind(7, { ended: pick(0, 0, 1, 2), back: pick(0, 0, 1) }, ({ ended, back }, _fields, { books }) => {
    const end = newest(
      books.calls.filter(({ result }) => result.kind === "voided" || result.kind === "released"),
      ended,
    );
    const isAbout = ({ numbers, result }: Call) =>
      !["voided", "released"].includes(result.kind) &&
      numbers.some(({ counter }) => counter === end?.numbers[0]?.counter);
    return newest(books.calls.filter(isAbout), back)?.command;
  }),
  redate: kind(6, { back: pick(0, 0, 1, 2) }, ({ back }, fields, scene) => {
    const drawn = scene.books.calls.flatMap(({ command, result }) =>
      command.kind === "draw" && result.kind === "drawn" && command.documentRef !== "" ? [command] : [],
    );
    const earlier = newest(drawn, back);
    const idempotencyKey = fields.key && `attempt-${drawn.length}`;
    return earlier && { ...earlier, documentDate: inYear(fields.date, scene), idempotencyKey };
  }),
  changedRetry: kind(
    12,
    {
      back: recent,
      changed: fc.subarray(["documentDate", "idempotencyKey", "documentRef", "scope"] as const as (keyof Draw)[], {
        minLength: 1,
        maxLength: 2,
      }),
    },
    ({ back, changed }, fields, scene) => {
      const earlier = newest(
        scene.sent.filter(({ kind }) => ["draw", "reserve", "takeOver"].includes(kind)),
        back,
      );
      const request = Object.entries(requestOf(fields, scene));
      const changes = request.filter(([name]) => changed.includes(name as keyof Draw) && earlier && name in earlier);
      return earlier && { ...earlier, ...Object.fromEntries(changes) };
    },
  ),
  reserve: kind(
    8,
    { limitMs: pick(1, 1000, DAY_MS, DAY_MS), late: pick(false, false, true) },
    (asked, fields, scene) => {
      const { documentRef: _, documentDate, ...request } = requestOf(fields, scene);
      const more = { ...request, count: fields.count, late: asked.late, documentDate: asked.late ? "" : documentDate };
      return build.reserve("", asked.limitMs, more);
    },
  ),
  settleReservation: kind(
    8,
    { back: recent, isConfirmed: pick(true, true, false), one: pick(undefined, undefined, 0, 1, 2) },
    ({ back, isConfirmed, one }, fields, scene) => {
      const ticket = newest(scene.books.tickets, back);
      if (ticket === undefined) return undefined;
      const { provenance, documentRef } = requestOf(fields, scene);
      const counter = one === undefined ? undefined : (newest(ticket.holdings, one)?.counter ?? 1);
      const named = { provenance, prefix: ticket.request.prefix, reservation: ticket.id, counter };
      return isConfirmed ? build.confirm({ ...named, documentRef }) : build.release(named);
    },
  ),
  release: kind(9, { back: recent, namesDraw: pick(false, true) }, ({ back, namesDraw }, fields, scene) => {
    const number = numberOf(fields, scene, back, namesDraw);
    const { idempotencyKey } = requestOf(fields, scene);
    return number && build.release({ ...number, idempotencyKey });
  }),
  void: kind(7, { back: recent, offset: rarely(0, 1, -1, 30) }, ({ back, offset }, fields, scene) => {
    const named = numberOf(fields, scene, back, false);
    const other = named && offset !== 0 && { counter: Math.max(0, named.counter + offset), fullNumber: "" };
    return named && build.voided("", 0, { ...named, ...other });
  }),
  confirm: kind(2, { back: recent, namesDraw: pick(false, true) }, ({ back, namesDraw }, fields, scene) => {
    const number = numberOf(fields, scene, back, namesDraw);
    return number && build.confirm(number);
  }),
  correctDate: kind(3, { back: recent, namesDraw: pick(false, true) }, ({ back, namesDraw }, fields, scene) => {
    const number = numberOf(fields, scene, back, namesDraw);
    const { documentDate } = requestOf(fields, scene);
    return number && { kind: "correctDate", ...number, documentDate, reason: "a typo" };
  }),
  import: kind(
    13,
    {
      back: recent,
      steps: pick(-6, -3, -2, -1, -1, -1, 0, 0, 0, 1, 1, 2, 2, 3),
      isOffStep: pick(false, true),
      isSameDate: pick(true, true, false),
      isChained: rarely(false, true),
    },
    ({ back, steps, isOffStep, isSameDate, isChained }, fields, scene) => {
      const { idempotencyKey, ...request } = requestOf(fields, scene);
      const { settings, version, holdings } = scene.books.sequenceOrNew(request.prefix);
      const { counter = settings.start + 3 * settings.step, date = "" } = newest(holdings, back) ?? {};
      const first = Math.max(0, counter + steps * settings.step + (isOffStep ? Math.floor(settings.step / 2) : 0));
      // Imports have no idempotency key, so the random key is reused to decide whether this import stays unfinished.
      const isUnfinished = idempotencyKey !== "" && !scene.usesRest && scene.books.level >= 11;
      const ends = [date, request.documentDate].map((documentDate, index) => {
        return { counter: first + (fields.count + 3 - 2 * index) * settings.step, scope: request.scope, documentDate };
      });
      return build.importing("", first, {
        ...request,
        ...(isUnfinished && { ends }),
        count: fields.count,
        expectedVersion: version,
        isDateAssumed: fields.date === "",
        ...(isSameDate && { documentDate: date }),
        ...(isChained && { behind: counter }),
      });
    },
  ),
  importAround: kind(5, { back: recent }, ({ back }, fields, scene) =>
    importAround(scene.books, requestOf(fields, scene), back),
  ),
  reset: kind(
    8,
    {
      halfSteps: pick(-12, -8, -6, -4, -1, 0, 3, 5, 6, 9, 12, 20),
      force: pick(false, false, true),
      isRestore: rarely(false, true),
      version,
    },
    ({ halfSteps, force, isRestore, version }, fields, scene) => {
      const { prefix, provenance, scope, documentDate } = requestOf(fields, scene);
      const sequence = scene.books.sequenceOrNew(prefix);
      const period = fields.date === "" || fields.date === "1-02-30" ? "" : periodName(documentDate, sequence.settings);
      const { settings } = sequence;
      const series = findSeries(
        sequence,
        period || periodName(scene.books.today(sequence), settings),
        scopeName(settings, scope),
      );
      const { current = settings.start } = series ?? {};
      const distance = Math.trunc((halfSteps * settings.step) / 2);
      const more = { provenance, scope, period, ...expectedVersion(version, sequence.version) };
      // Only imitate a restore when not skipping: a real one would also add the distances of earlier restores.
      if (isRestore && scene.books.skips.length === 0) {
        return build.reset(prefix, current + Math.abs(distance), { ...more, mayBeIssued: true });
      }
      return build.reset(prefix, Math.max(0, current + distance), { ...more, force });
    },
  ),
  configure: kind(5, { change: pick(...CHANGES), ifAbsent: rarely(false, true), version }, configureOf),
  reformat: kind(1, { change: pick(...FORMATS), ifAbsent: pick(false), version }, configureOf),
  close: kind(
    3,
    {
      period: pick("0-12", "0-11", "1-01", "0-12-31", "0-Q4", "0"),
      mode: pick("soft", "soft", "open", "open", "hard"),
    },
    ({ period, mode }, fields, scene) => {
      const { prefix, provenance } = requestOf(fields, scene);
      return build.closePeriod(prefix, inYear(period, scene), mode, { provenance });
    },
  ),
  delete: kind(1, { force: pick(false, true) }, ({ force }, fields, scene) => {
    const { prefix, provenance } = requestOf(fields, scene);
    return { kind: "delete", prefix, provenance, force, reason: "a mistake" };
  }),
  explain: kind(2, { back: pick(undefined, 0, 0, 1, 5) }, ({ back }, fields, scene) => {
    const { prefix, provenance, documentRef } = requestOf(fields, scene);
    const command = { kind: "explain", prefix, provenance, documentRef, reason: "printed twice" } as const;
    const holding = back === undefined ? undefined : newest(scene.books.holdings(prefix), back);
    if (holding === undefined || scene.books.level < 11) return command;
    const { text: fullNumber, counter, date, drawId } = holding;
    const [index = 0, ordinal = 0] = drawId.split("-").map(Number);
    return { ...command, documentRef: "", number: { fullNumber, counter, date, index, ordinal } };
  }),
};

/** Steps that the cluster's simulator leaves out: they concern the whole cluster, or other sequences' texts. */
export const CLUSTER_STEPS = {
  rivalFormat: kind(1, { change: pick(...RIVAL_FORMATS), ifAbsent: pick(false), version }, configureOf),
  share: kind(1, { change: pick({ perTenant: true }), ifAbsent: pick(false), version }, configureOf),
  importAgain: kind(1, { back: recent }, ({ back }, fields, scene) =>
    importAgain(scene.books, requestOf(fields, scene), back),
  ),
  startOver: kind(1, { back: recent, force: pick(false, false, true) }, ({ back, force }, fields, scene) => {
    const { prefix, provenance } = requestOf(fields, scene);
    const { series, scope } = newest(scene.books.sequenceOrNew(prefix).holdings, back) ?? {};
    return series && build.reset(prefix, 0, { provenance, force, period: series.period, ...(scope && { scope }) });
  }),
  adoptProfile: kind(1, { change: pick(...PROFILED), ifAbsent: pick(false), version }, configureOf),
  seed: kind(
    1,
    {
      autoCreate: pick(true, false),
      retentionMs: pick(1000, DAY_MS),
      keysMax: pick(3, 1000),
      hasZone: pick(false, true),
    },
    ({ hasZone, ...settings }, fields) => ({
      ...build.seed(settings),
      provenance: provenanceOf(fields),
      ...(hasZone && FAR_EAST_ZONE),
    }),
  ),
  administer: kind(2, { which: fc.nat(4) }, ({ which }, fields) => {
    const provenance = provenanceOf(fields);
    const commands: readonly Command[] = [
      { kind: "setClockBack", provenance, reason: "the clocks ran fast" },
      { kind: "endSkipping", provenance, reason: "the lost numbers are imported" },
      { kind: "noteBackup", provenance, index: 1, bytes: 1 },
      { kind: "noteMember", provenance, action: "promote", nodeId: 4, address: "" },
      {
        kind: "changeKey",
        provenance,
        action: "make",
        name: "till",
        role: "client",
        digest: "a".repeat(64),
        overlapMs: 0,
      },
    ];
    return commands[which];
  }),
};

const STEPS: Readonly<Record<string, StepKind<unknown>>> = { ...SEQUENCE_STEPS, ...CLUSTER_STEPS };

export const TENANT_STEPS = {
  shareWith: kind(6, { change: pick(...SHARING), which: pick(0, 0, 1) }, ({ change, which }, fields, scene) =>
    configureOf({ change, ifAbsent: false, version: "any" }, { ...fields, prefix: which }, scene),
  ),
  addTenant: kind(3, { keepsDeleted: pick(false, true) }, ({ keepsDeleted }, fields, scene) => {
    const { prefix, provenance } = requestOf(fields, scene);
    return build.configure(
      prefix,
      {},
      { provenance, ifAbsent: true, onlyCopy: true, ...(keepsDeleted && { keepsDeleted }) },
    );
  }),
  misspell: kind(1, {}, (_, fields) => build.draw("initech:a", { provenance: provenanceOf(fields) })),
  suspend: kind(
    4,
    { tenant: pick("acme", "acme", "globex"), suspended: pick(true, false, false) },
    (asked, fields) => ({
      kind: "changeTenant",
      provenance: provenanceOf(fields),
      ...asked,
      reason: "unpaid",
    }),
  ),
  // Imports into a tenant's sequence with the shared definition. An `age` of 1 names an outdated version of it.
  importShared: kind(4, { first: pick(1, 5), age: pick(0, 0, 1) }, ({ first, age }, fields, scene) => {
    const { prefix, provenance, scope } = requestOf(fields, scene);
    const shared = scene.books.sharedDefinition(prefix);
    const { version: expectedVersion } = scene.books.sequenceOrNew(prefix);
    const more = { provenance, scope, expectedVersion };
    return shared && build.importing(prefix, first, { ...more, sharedVersion: shared.version - age });
  }),
  closeDeleted: kind(3, {}, (_, fields, scene) => {
    const { prefix } = [...scene.books.sequences.values()].findLast(({ isDeleted }) => isDeleted) ?? {};
    if (prefix === undefined) return undefined;
    return build.closePeriod(prefix, inYear("0-11", scene), "soft", { provenance: provenanceOf(fields) });
  }),
  reset: { ...SEQUENCE_STEPS.reset, weight: 3 },
  close: { ...SEQUENCE_STEPS.close, weight: 2 },
  delete: { ...SEQUENCE_STEPS.delete, weight: 2 },
};

/** Steps that are only used by focused-lives.ts and settings-lives.ts. */
export const FOCUSED_STEPS = {
  limit: kind(1, { change: pick(...LIMITS), ifAbsent: pick(false), version }, configureOf),
  importForDrawn: kind(2, { back: recent }, ({ back }, fields, scene) =>
    importForDrawn(scene.books, requestOf(fields, scene), back),
  ),
  giveUpImport: kind(6, { back: recent, isStale: rarely(false, true) }, ({ back, isStale }, fields, scene) =>
    giveUpImport(scene, requestOf(fields, scene), back, isStale),
  ),
  changeSettings: kind(16, CLUSTER_SETTINGS, (settings) => build.changeSettings(settings)),
};
const ALL_STEPS: typeof STEPS = { ...STEPS, ...TENANT_STEPS, ...FOCUSED_STEPS };

export interface CommandStep {
  readonly does: string;
  readonly parameters: unknown;
  readonly fields: Fields;
  /** The command shares a log entry with the previous one, so it is built without knowing that one's result. */
  readonly isJoined: boolean;
}

export type Step =
  | CommandStep
  | { readonly does: "wait" | "runFast"; readonly ms: number }
  | { readonly does: "read"; readonly which: number }
  /** With an archive, the restore knows the lost numbers and skips `archiveDistance` more. undefined: no archive. */
  | { readonly does: "restore"; readonly archiveDistance: number | undefined }
  | { readonly does: "restart" | "raiseLevel" | "backUp" /** Default: the newest level. */; readonly to?: number };

export interface Life {
  readonly level: number;
  /** Whether commands go through the REST app once the life has reached the newest level. */
  readonly usesRest: boolean;
  /** The main sequence's first definition. */
  readonly definition: DefinitionChange;
  /** Kinds of steps that this life skips. With fewer kinds, rare combinations of the others become likely. */
  readonly skipped: readonly string[];
  readonly steps: readonly Step[];
}

export function commandSteps(kinds: Readonly<Record<string, StepKind<unknown>>>, choices: Partial<typeof FIELDS> = {}) {
  const fields = fc.record({ ...FIELDS, ...choices });
  return Object.entries(kinds).map(([does, { weight, parameters }]) => ({
    weight,
    arbitrary: fc.record({ does: pick(does), parameters, fields, isJoined: rarely(false, true) }),
  }));
}

export const sequenceStep: fc.Arbitrary<CommandStep> = fc.oneof(...commandSteps(SEQUENCE_STEPS));

const firstDefinition: fc.Arbitrary<DefinitionChange> = fc.oneof(
  {
    weight: 7,
    arbitrary: fc
      .tuple(pick(...FORMATS), fc.array(pick(...COUNTING), { maxLength: 3 }))
      .map(([format, changes]) => Object.assign({}, format, ...changes)),
  },
  { weight: 1, arbitrary: pick(...PROFILED.filter(({ validUntil }) => validUntil === undefined)) },
);

export const restore: fc.Arbitrary<Step> = fc.record({
  does: pick("restore" as const),
  archiveDistance: pick(undefined, 0, 2),
});
const backUpOrRestore: fc.Arbitrary<Step> = fc.oneof(fc.record({ does: pick("backUp" as const) }), restore);

export const step: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps(STEPS),
  {
    weight: 5,
    arbitrary: fc.record({ does: pick("wait" as const), ms: pick(1, 1000, 1000, DAY_MS / 2, DAY_MS, 30 * DAY_MS) }),
  },
  { weight: 1, arbitrary: fc.record({ does: pick("runFast" as const), ms: pick(1000, 2 * DAY_MS) }) },
  { weight: 2, arbitrary: fc.record({ does: pick("restart" as const) }) },
  { weight: 2, arbitrary: backUpOrRestore },
  { weight: 4, arbitrary: fc.record({ does: pick("read" as const), which: fc.nat(999) }) },
  { weight: 3, arbitrary: fc.record({ does: pick("raiseLevel" as const) }) },
);

/** Steps that move a counter. Many draws would hide what happens around a series' first number, so there are few. */
const counterStep: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps({
    reset: { ...SEQUENCE_STEPS.reset, weight: 12 },
    import: { ...SEQUENCE_STEPS.import, weight: 8 },
    draw: { ...SEQUENCE_STEPS.draw, weight: 5 },
    release: { ...SEQUENCE_STEPS.release, weight: 3 },
    configure: kind(6, { change: pick(...COUNTING), ifAbsent: pick(false), version }, configureOf),
    close: { ...SEQUENCE_STEPS.close, weight: 1 },
    delete: SEQUENCE_STEPS.delete,
  }),
  { weight: 1, arbitrary: fc.record({ does: pick("raiseLevel" as const) }) },
);

/** Steps for sequences with nearly colliding formats. `prefixes` holds indexes into `Scene.prefixes`. */
const textStep = (prefixes: readonly number[], more: typeof STEPS = {}): fc.Arbitrary<Step> =>
  fc.oneof(
    ...commandSteps(
      {
        draw: { ...SEQUENCE_STEPS.draw, weight: 16 },
        rivalFormat: { ...CLUSTER_STEPS.rivalFormat, weight: 12 },
        startOver: { ...CLUSTER_STEPS.startOver, weight: 7 },
        share: { ...CLUSTER_STEPS.share, weight: 3 },
        importAgain: { ...CLUSTER_STEPS.importAgain, weight: 5 },
        configure: { ...SEQUENCE_STEPS.configure, weight: 2 },
        void: { ...SEQUENCE_STEPS.void, weight: 5 },
        release: { ...SEQUENCE_STEPS.release, weight: 4 },
        confirm: SEQUENCE_STEPS.confirm,
        correctDate: SEQUENCE_STEPS.correctDate,
        import: { ...SEQUENCE_STEPS.import, weight: 6 },
        retry: { ...SEQUENCE_STEPS.retry, weight: 3 },
        reserve: { ...SEQUENCE_STEPS.reserve, weight: 2 },
        settleReservation: { ...SEQUENCE_STEPS.settleReservation, weight: 2 },
        close: { ...SEQUENCE_STEPS.close, weight: 1 },
        delete: SEQUENCE_STEPS.delete,
        ...more,
      },
      { prefix: pick(...prefixes) },
    ),
    { weight: 3, arbitrary: fc.record({ does: pick("raiseLevel" as const) }) },
    { weight: 1, arbitrary: fc.record({ does: pick("restart" as const) }) },
    { weight: 2, arbitrary: backUpOrRestore },
  );

/** Steps of one sequence that decide what a restore must skip. */
const lostStep: fc.Arbitrary<Step> = fc.oneof(
  ...commandSteps(
    {
      draw: { ...SEQUENCE_STEPS.draw, weight: 18 },
      configure: kind(12, { change: pick(...LOST_CHANGES), ifAbsent: pick(false), version }, configureOf),
      release: { ...SEQUENCE_STEPS.release, weight: 6 },
      reserve: { ...SEQUENCE_STEPS.reserve, weight: 2 },
      settleReservation: { ...SEQUENCE_STEPS.settleReservation, weight: 2 },
      import: { ...SEQUENCE_STEPS.import, weight: 2 },
      reset: { ...SEQUENCE_STEPS.reset, weight: 2 },
      startOver: CLUSTER_STEPS.startOver,
      delete: SEQUENCE_STEPS.delete,
    },
    { prefix: pick(0), key: pick(""), document: pick(""), date: pick("", "", "", "1-01-01") },
  ),
  { weight: 1, arbitrary: fc.record({ does: pick("restart" as const) }) },
);

/** Up to three rounds of backup, further steps and restore. After each restore, the lost steps are repeated. */
const disasters: fc.Arbitrary<Step[]> = fc
  .array(fc.tuple(fc.array(lostStep, { maxLength: 10 }), fc.array(lostStep, { minLength: 2, maxLength: 6 }), restore), {
    minLength: 1,
    maxLength: 3,
  })
  .map((all) =>
    all.flatMap(([kept, lost, restore]): Step[] => [
      ...kept,
      { does: "raiseLevel" },
      { does: "backUp" },
      ...lost,
      restore,
      ...lost,
    ]),
  );

/** @param levels the levels that a life may start at */
export function lives(levels: readonly number[]): fc.Arbitrary<Life> {
  const upTo = (maxLength: number, steps: fc.Arbitrary<Step>) => fc.array(steps, { maxLength, size: "max" });
  const life = (steps: fc.Arbitrary<Step[]>, usesRest: readonly boolean[], definition = firstDefinition) =>
    fc.record({
      level: pick(...levels),
      usesRest: pick(...usesRest),
      definition,
      skipped: fc.subarray([...Object.keys(STEPS).filter((name) => name !== "draw"), "wait", "restore"], {
        maxLength: 12,
      }),
      steps,
    });
  const mostly = [false, true, true, true];
  return fc.oneof(
    { weight: 4, arbitrary: life(upTo(160, step), [false, false, false, true]) },
    { weight: 1, arbitrary: life(upTo(30, counterStep), [false, false, false, true]) },
    { weight: 2, arbitrary: life(disasters, [false, false, false, true], pick(...LOST_CHANGES)) },
    { weight: 2, arbitrary: life(upTo(80, textStep([0, 0, 0, 0, 1, 2])), mostly, pick(...RIVAL_FORMATS)) },
    {
      weight: 1,
      arbitrary: life(upTo(80, textStep([0, 0, 1, 3, 3, 4, 5], TENANT_STEPS)), mostly, pick(...RIVAL_FORMATS)),
    },
  );
}

export function toCommand({ does, parameters, fields, isJoined }: CommandStep, scene: Scene): Command | undefined {
  const command = ALL_STEPS[does]?.command(parameters, fields, scene);
  if (command === undefined || !("messageId" in command) || ("reservation" in command && command.reservation !== "")) {
    return command;
  }
  // Like the API, add the number's date, and its draw's id if an earlier command in the entry could redraw it.
  const { prefix, period, scopeKey, counter = -1, epoch, messageId } = command;
  const isNamed = (one: Series) =>
    one.period === period && one.scopeKey === scopeKey && one.epoch === (epoch ?? one.epoch);
  const holding = scene.books.sequence(prefix)?.epochs.findLast(isNamed)?.slots.get(counter);
  if (holding === undefined) return isJoined ? undefined : command;
  return { ...command, date: holding.date, messageId: messageId || (isJoined ? holding.drawId : "") };
}

function newest<Item>(items: readonly Item[], back: number): Item | undefined {
  return items.at(-1 - (back % items.length));
}

function isRepeatable({ kind }: Command): boolean {
  return ["draw", "reserve", "confirm", "release", "void", "takeOver"].includes(kind);
}

function inYear(text: string, { year }: Scene): string {
  return text.replace(/^\d(?!\d)/, (years) => String(year + Number(years)));
}

function provenanceOf({ principal, isAdministrator }: Fields): Provenance {
  return { ...build.NOBODY, principal, ...(isAdministrator && { isAdministrator }) };
}

function requestOf(fields: Fields, scene: Scene) {
  const prefix = scene.prefixes[fields.prefix] ?? scene.prefixes[0];
  // Level 1 doesn't normalize spaces and quotes in sites, document ids and keys, so leave them out there.
  const spelt = (text: string) => (scene.books.level < 2 ? text.replace(/[ "]/g, "") : text);
  const place = /\{(SITE|PARTITION|TYPE)\}/.test(scene.books.sequenceOrNew(prefix).settings.template)
    ? spelt(fields.place)
    : "";
  const scope: ScopeValues = { site: place, partition: place, documentType: place };
  return {
    prefix,
    provenance: provenanceOf(fields),
    scope,
    documentDate: inYear(fields.date, scene),
    documentRef: spelt(fields.document),
    idempotencyKey: spelt(fields.key),
  };
}

/** The fields that identify an earlier number. For REST, the full number may be wrong on purpose (`fields.naming`). */
function numberOf(fields: Fields, scene: Scene, back: number, namesDraw: boolean) {
  const { books, usesRest, prefixes } = scene;
  const { prefix, provenance } = requestOf(fields, scene);
  const holding = newest(books.holdings(prefix), back);
  if (holding === undefined) return undefined;
  const { series, counter, drawId, date, scope } = holding;
  const { period, scopeKey, epoch } = series;
  const { settings } = books.sequenceOrNew(prefix);
  const foreign = prefixes.filter((other) => other !== prefix).flatMap((other) => books.holdings(other));
  const texts = {
    text: holding.text,
    counter: "",
    foreign: newest(foreign, back)?.text ?? holding.text,
    "current format": lacksScope(settings, scope) ? "" : numberFormat(prefix, settings, date, scope)(counter),
    unpadded: holding.bareText,
  };
  const slot = { prefix, period, scopeKey, counter, ...(books.level >= NEW_SERIES_LEVEL && back !== 3 && { epoch }) };
  return { ...slot, provenance, fullNumber: usesRest ? texts[fields.naming] : "", messageId: namesDraw ? drawId : "" };
}

function expectedVersion(which: "any" | "current" | "stale", current: number) {
  return which === "any" ? {} : { expectedVersion: which === "current" ? current : current + 1 };
}

function configureOf(
  asked: {
    readonly change: DefinitionChange;
    readonly ifAbsent: boolean;
    readonly version: "any" | "current" | "stale";
  },
  fields: Fields,
  scene: Scene,
): Command {
  const { prefix, provenance } = requestOf(fields, scene);
  const dated = <Days extends DefinitionChange>(days: Days): Days => ({
    ...days,
    ...(days.validFrom && { validFrom: inYear(days.validFrom, scene) }),
    ...(days.validUntil && { validUntil: inYear(days.validUntil, scene) }),
    ...(days.ranges && { ranges: days.ranges.map(dated) }),
  });
  const version = expectedVersion(asked.version, scene.books.sequence(prefix)?.version ?? 0);
  return build.configure(prefix, dated(asked.change), { provenance, ifAbsent: asked.ifAbsent, ...version });
}
