import { DEFAULTS } from "../../../../src/raft/replica/options.js";
import { NEWEST_LEVEL, OLDEST_LIVE_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { ALL_CLOCKS_LEAP } from "../../faults/all-clocks-leap.js";
import { FAULTS } from "../../faults/catalogue.js";
import { END_FAULTS } from "../../faults/dropped-end.js";
import type { FaultContext, FaultKind } from "../../faults/fault-kind.js";
import { MUTE_SUCCESSOR } from "../../faults/mute-successor.js";
import { THIN_LINKS } from "../../faults/thin-links.js";
import { VARYING_DELAY } from "../../faults/varying-delay.js";
import { COMMANDS, READS } from "../../operations/catalogue.js";
import { JOINT } from "../../operations/joint.js";
import { LIFE } from "../../operations/life.js";
import { JUMPING, readablePrefix } from "../../operations/prefixes.js";
import { planArchive } from "../archive.js";
import { Random } from "../random.js";
import { FAST_ELECTION_MS, type FaultStep, type OperationStep, type Plan } from "./plan.js";

/** Bytes per second. Low, so that faults hit the transfer of a small state. */
const SNAPSHOT_RATE_MIN = 80_000;
/** Some runs have a node's default, at which `shortTimeoutMs` differs from the election timeout. */
const DEFAULT_ELECTION = { timeoutMs: 1000, share: 0.1 };
const CLIENTS = 6;
const SIZES = [
  { nodes: 3, weight: 12 },
  { nodes: 5, weight: 4 },
  { nodes: 1, weight: 1 },
  { nodes: 2, weight: 1 },
  { nodes: 4, weight: 1 },
] as const;
const ATTEMPTS_MAX = 6;
const HOUR_MS = 3_600_000;
const RUN_MS_MAX = 60_000;
/** Wall clocks begin on an ordinary day, or shortly before the first day of a month or a year. */
const ORDINARY_MS = Date.UTC(2027, 0, 15, 8);
const BOUNDARIES_MS = [Date.UTC(2027, 0, 15, 9), Date.UTC(2027, 2, 1), Date.UTC(2028, 0, 1)] as const;

export interface PlanOptions {
  readonly seed: number;
  /** Undefined: the seed decides. */
  readonly nodeCount?: number | undefined;
  /** Undefined: the seed decides. Nothing else in the plan depends on it. */
  readonly electionTimeoutMs?: number | undefined;
}

/** Generates a random run. The same seed gives the same plan. */
export function planRun({ seed, nodeCount: wanted, electionTimeoutMs = planElectionTimeout(seed) }: PlanOptions): Plan {
  const random = new Random(seed, "plan");
  const nodeCount = wanted ?? random.weighted(SIZES).nodes;
  const chaosMs = random.between(14_000, 20_000);
  const isDrifting = random.chance(0.5);
  const epochMs = random.chance(0.6) ? ORDINARY_MS : random.pick(BOUNDARIES_MS) - random.integer(0, 14_000);
  const settings = planSettings(random);
  const context = { nodeCount, chaosMs };
  const faults = [
    ...planFaults(random, context),
    ...planEndFaults(new Random(seed, "ends"), context),
    ...planLinkFault(THIN_LINKS, new Random(seed, "thin"), context),
    ...planLinkFault(VARYING_DELAY, new Random(seed, "delay"), context),
  ];
  faults.sort((a, b) => a.atMs - b.atMs);
  const levels = planLevels(seed, nodeCount);
  const keysExpire =
    settings.idempotencyRetentionMs < RUN_MS_MAX || faults.some(({ kind }) => kind === ALL_CLOCKS_LEAP.name);
  return {
    seed,
    nodeCount,
    electionTimeoutMs,
    heartbeatMs: 50,
    chaosMs,
    weather: {
      blocked: false,
      loss: random.chance(0.2) ? 0.02 : 0,
      duplication: random.chance(0.2) ? 0.05 : 0,
      reordering: random.chance(0.2),
      delayMs: random.between(0.05, 1),
      jitterMs: random.chance(0.5) ? random.between(0, 0.5) : random.between(0, 10),
    },
    disk: {
      syncMs: random.between(0.05, 1),
      jitterMs: random.chance(0.5) ? random.between(0, 1) : random.between(0, 15),
    },
    busyChance: random.chance(0.5) ? 0.05 : 0.4,
    epochMs,
    clocks: Array.from({ length: nodeCount }, () => ({
      rate: isDrifting ? random.between(0.97, 1.03) : 1,
      offsetMs: Math.round(random.between(-800, 800)),
    })),
    levels,
    log: planLog(random),
    silence: planSilence(new Random(seed, "silence")),
    applyPauses: new Random(seed, "pauses").chance(0.4),
    sweep: random.chance(0.6) ? { everyMs: random.between(50, 1000), rowsMax: random.integer(1, 40) } : undefined,
    autoCreate: settings.autoCreate,
    keysExpire,
    archive: planArchive(new Random(seed, "archive"), new Random(seed, "unmounts"), chaosMs),
    faults,
    operations: [
      ...planSeeds(random, settings, nodeCount),
      ...planOperations(random, { nodeCount, chaosMs, epochMs }),
      ...planLifeCalls(new Random(seed, "life"), { nodeCount, chaosMs, epochMs }),
      ...planJointCalls(new Random(seed, "joint"), { nodeCount, chaosMs, epochMs }),
    ].map((step, place) => ({ ...step, id: place + 1 })),
  };
}

function planElectionTimeout(seed: number): number {
  return new Random(seed, "timeout").chance(DEFAULT_ELECTION.share) ? DEFAULT_ELECTION.timeoutMs : FAST_ELECTION_MS;
}

const LIFE_CALLS_MAX = 180;

/** Uses its own random stream, so that the rest of the plan doesn't depend on these calls. */
function planLifeCalls(
  random: Random,
  { nodeCount, chaosMs, epochMs }: { readonly nodeCount: number; readonly chaosMs: number; readonly epochMs: number },
): Omit<OperationStep, "id">[] {
  return Array.from({ length: random.integer(60, LIFE_CALLS_MAX) }, () => {
    const prefix = LIFE.prefix(random);
    return {
      atMs: random.between(1000, chaosMs),
      client: random.integer(1, CLIENTS),
      node: random.integer(1, nodeCount),
      attemptsMax: 1,
      deadlineMs: random.between(500, 3000),
      kind: LIFE.name,
      prefix,
      key: "",
      settings: LIFE.plan(random, { prefix, epochMs }),
    };
  });
}

const JOINT_CALLS_MAX = 40;

/** Uses its own random stream. All these calls have keys, so clients retry unanswered ones. */
function planJointCalls(
  random: Random,
  { nodeCount, chaosMs, epochMs }: { readonly nodeCount: number; readonly chaosMs: number; readonly epochMs: number },
): Omit<OperationStep, "id">[] {
  const prefix = JOINT.prefix(random);
  return Array.from({ length: random.integer(10, JOINT_CALLS_MAX) }, (_, place) => ({
    atMs: random.between(1000, chaosMs),
    client: random.integer(1, CLIENTS),
    node: random.integer(1, nodeCount),
    attemptsMax: ATTEMPTS_MAX,
    deadlineMs: random.between(200, 3000),
    kind: JOINT.name,
    prefix,
    key: `joint-${place}`,
    settings: JOINT.plan(random, { prefix, epochMs }),
  }));
}

/** Half of the clusters are in the middle of an upgrade, if there are several live levels. */
function planLevels(seed: number, nodeCount: number): Plan["levels"] {
  const random = new Random(seed, "levels");
  const isMixed = random.chance(0.5);
  return Array.from({ length: nodeCount }, () =>
    isMixed ? random.integer(OLDEST_LIVE_LEVEL, NEWEST_LEVEL) : NEWEST_LEVEL,
  );
}

/** How long a member may be unreachable. Far shorter than in production, so that ordinary faults exceed the limits. */
function planSilence(random: Random): Plan["silence"] {
  return {
    replaceAfterMs: random.between(200, 2500),
    learnerExpiryMs: random.chance(0.5) ? random.between(500, 3000) : undefined,
  };
}

/** Usually keeps the log so short that a node needs a snapshot after even a brief outage. */
function planLog(random: Random): Plan["log"] {
  return {
    logEntriesMax: random.chance(0.75) ? random.integer(8, 90) : DEFAULTS.logEntriesMax,
    logBytesMax: random.chance(0.2) ? random.integer(2000, 50_000) : DEFAULTS.logBytesMax,
    logTailEntries: random.chance(0.3) ? 0 : random.integer(1, 40),
    snapshotBytesPerSecond: random.chance(0.5)
      ? DEFAULTS.snapshotBytesPerSecond
      : random.integer(SNAPSHOT_RATE_MIN, 600_000),
    rowsDigestIntervalEntries: random.chance(0.5) ? random.integer(10, 100) : DEFAULTS.rowsDigestIntervalEntries,
  };
}

type SeedSettings = Readonly<Record<"idempotencyRetentionMs" | "idempotencyKeysMax", number>> & {
  readonly autoCreate: boolean;
};

/** The settings that all nodes share, mostly the defaults. */
function planSettings(random: Random): SeedSettings {
  return {
    autoCreate: random.chance(0.85),
    idempotencyRetentionMs: random.chance(0.75) ? 24 * HOUR_MS : random.integer(100, 6000),
    idempotencyKeysMax: random.chance(0.9) ? 5_000_000 : random.integer(0, 60),
  };
}

/**
 * Each node proposes the cluster's initial settings. Their key limits may differ, to check that only the first counts.
 */
function planSeeds(random: Random, settings: SeedSettings, nodeCount: number): Omit<OperationStep, "id">[] {
  const seeds: Omit<OperationStep, "id">[] = [];
  for (let node = 1; node <= nodeCount; node++) {
    seeds.push({
      atMs: random.between(0, 2000),
      client: random.integer(1, CLIENTS),
      node,
      kind: "seed",
      prefix: "",
      key: "",
      attemptsMax: 5,
      deadlineMs: random.between(500, 3000),
      settings: { ...settings, idempotencyKeysMax: settings.idempotencyKeysMax + random.integer(0, 1) },
    });
  }
  return seeds;
}

/** Only one run in three drops the ends of logs, because a cluster that waits for a voter exercises little else. */
function planEndFaults(random: Random, context: FaultContext): FaultStep[] {
  return Array.from({ length: random.chance(1 / 3) ? random.integer(1, 4) : 0 }, () => {
    const kind = random.weighted(END_FAULTS);
    // Some faults come so late that nodes are still recovering from their dropped end when the liveness phase begins.
    const atMs = random.between(random.chance(0.25) ? context.chaosMs - 1000 : 1000, context.chaosMs - 1);
    return { atMs, kind: kind.name, settings: kind.plan(random, context) ?? {} };
  });
}

/** One run in three has this kind of fault beside its others. */
function planLinkFault(kind: FaultKind, random: Random, context: FaultContext): FaultStep[] {
  return Array.from({ length: random.chance(1 / 3) ? random.integer(1, 3) : 0 }, () => ({
    atMs: random.between(100, context.chaosMs - 1),
    kind: kind.name,
    settings: kind.plan(random, context) ?? {},
  }));
}

function planFaults(random: Random, context: FaultContext): FaultStep[] {
  const count = random.chance(0.05) ? 0 : random.integer(3, 30);
  // Each run has its own mixture, so that some see nothing but a few kinds, over and over.
  const kinds = FAULTS.map((kind) => ({
    kind,
    weight: random.chance(0.35) ? 0 : kind.weight * random.between(0.3, 3),
  }));
  if (kinds.every(({ weight }) => weight === 0)) return [];
  const faults: FaultStep[] = [];
  for (let place = 0; place < count; place++) {
    const { kind } = random.weighted(kinds);
    const settings = kind.plan(random, context);
    // Cluster the faults in time: one that hits during an election finds more bugs than one in a quiet period.
    const previous = faults.at(-1)?.atMs;
    const atMs =
      previous !== undefined && random.chance(0.4)
        ? Math.min(previous + random.between(0, 700), context.chaosMs - 1)
        : random.between(100, context.chaosMs - 1);
    if (settings !== undefined) faults.push({ atMs, kind: kind.name, settings });
  }
  // Often add a fault just before the end, so that recovery starts from it and no later election can mask a bug.
  if (count > 0 && random.chance(0.4)) {
    const kind = random.chance(0.4) ? MUTE_SUCCESSOR : random.weighted(kinds).kind;
    const settings = kind.plan(random, context);
    if (settings !== undefined)
      faults.push({ atMs: context.chaosMs - random.between(1, 900), kind: kind.name, settings });
  }
  return faults;
}

function planOperations(
  random: Random,
  context: { readonly nodeCount: number; readonly chaosMs: number; readonly epochMs: number },
): Omit<OperationStep, "id">[] {
  const { nodeCount, chaosMs, epochMs } = context;
  const operations: Omit<OperationStep, "id">[] = [];
  const kinds = [...COMMANDS, ...READS];
  const pauseMs = random.between(25, 160);
  const call = (atMs: number): Pick<OperationStep, "atMs" | "client" | "node" | "deadlineMs" | "attemptsMax"> => ({
    atMs,
    client: random.integer(1, CLIENTS),
    node: random.integer(1, nodeCount),
    attemptsMax: 1,
    deadlineMs: random.chance(0.3) ? random.between(50, 500) : random.between(500, 3000),
  });
  for (let atMs = random.between(0, 800); atMs < chaosMs; atMs += random.between(0, 2 * pauseMs)) {
    // A burst now and then: many commands of several nodes in one entry.
    const burst = random.chance(0.06) ? random.integer(5, 30) : 1;
    for (let place = 0; place < burst; place++) {
      const kind = random.weighted(kinds);
      if ("linearizable" in kind) {
        operations.push({ ...call(atMs), kind: kind.name, prefix: readablePrefix(random), key: "", settings: {} });
        continue;
      }
      const prefix = kind.prefix(random);
      const settings = kind.plan(random, { prefix, epochMs });
      const key = kind.isKeyed && random.chance(0.5) ? `key-${operations.length + 1}` : "";
      const isRepeatable = key !== "" || (settings["documentRef"] ?? "") !== "";
      const attemptsMax = isRepeatable ? ATTEMPTS_MAX : 1;
      operations.push({ ...call(atMs), attemptsMax, kind: kind.name, prefix, key, settings });
    }
  }
  for (const prefix of JUMPING) {
    const settings = { newValue: random.integer(20_000, 90_000), force: false };
    operations.push({ ...call(random.between(1000, chaosMs)), kind: "reset", prefix, key: "", settings });
  }
  return operations;
}
