/** Records the logs of released levels: `node dist/test/released/logs/record.js LEVEL...`. See README.md. */
import { Batch, Group, SessionCommand } from "../../../src/generated/folio/log/v1/log.js";
import { isLiveLevel } from "../../../src/raft/machine.js";
import { SESSION_MACHINE_ID } from "../../../src/raft/state-machine/replicated-state.js";
import type { CommandPart } from "../../../src/raft/state-machine/state-machine.js";
import { RELEASED_LEVELS } from "../../cluster/harness/earlier-version.js";
import { Random } from "../../simulation/engine/random.js";
import { instrument } from "./coverage.js";
import { NumberingCalls } from "./numbering-calls.js";
import { NUMBERING_STORIES, type Proposal, type Story } from "./numbering-stories.js";
import { loadRelease, type Release } from "./release.js";
import {
  findDifference,
  hasRecording,
  Replayer,
  readRecording,
  replay,
  SESSION,
  toText,
  upgradedEarly,
  type Version,
  writeRecording,
} from "./replay.js";
import { SHOP_STORIES, ShopCalls } from "./shop-calls.js";

/** This many logs of a level are always kept. Further ones are only kept if they are stories, or execute a new branch. */
const LOGS_MIN = 16;
const SEEDS_MAX = Number(process.env["FOLIO_SEEDS"] ?? 100);
const ENTRIES_PER_LOG = 150;
const DAY_MS = 86_400_000;
const PAUSES_MS = [1000, 1000, 130_000, DAY_MS / 2, DAY_MS, 30 * DAY_MS];

/** Encodes a command as the release would have, without later fields; undefined if it lacks the command. */
function encodeAs(release: Release, parts: readonly CommandPart[]): CommandPart[] | undefined {
  const known = parts.flatMap(({ machine, payload }) => {
    const codec = release.codecs[machine];
    const message = codec?.decode(payload);
    return codec && message?.body ? [{ machine, payload: codec.encode(message).finish() }] : [];
  });
  return known.length === parts.length ? known : undefined;
}

/** Half of the logs start at the level. The others reach it in one or two upgrades, and so have older rows. */
function chooseLevels(level: number, random: Random): number[] {
  const earlier = Array.from({ length: random.pick([0, 0, 0, 1, 1, 2]) }, () => random.integer(1, level));
  return [...new Set([...earlier, level])].sort((a, b) => a - b);
}

/** Builds a log. This version applies it along the way, so that later commands can refer to earlier results. */
class LogWriter {
  readonly entries: string[] = [];
  readonly levels: number[] = [];
  readonly replayer: Replayer;
  time = Date.UTC(2020, 11, 31, 8);
  #request = 0;

  constructor(version: Version) {
    this.replayer = new Replayer(version);
    this.#appendOwn({ $case: "register", value: { nodeId: 1, storeId: "store", nonce: "nonce" } });
  }

  raise(level: number): void {
    this.levels.push(level);
    if (level > 1) this.#appendOwn({ $case: "raiseLevel", value: { level } });
  }

  /** Appends one entry with those proposals that the author's release can encode. */
  propose(proposals: readonly (Proposal | undefined)[], author: Release | undefined): void {
    const batch = proposals.flatMap((proposal) => {
      const parts = proposal && author && encodeAs(author, proposal.parts);
      return proposal && parts ? [{ request: ++this.#request, parts, proposal }] : [];
    });
    const lowWater = batch[0]?.request;
    if (lowWater === undefined) return;
    const results = this.#append(
      batch.map(({ request, parts }) => {
        const commands = parts.map((part, offset) => ({ request, ...part, ...(offset > 0 && { joined: true }) }));
        return { session: SESSION, lowWater, commands };
      }),
    );
    for (const { request, proposal } of batch) proposal.onResult?.(results.get(request));
  }

  #appendOwn(body: SessionCommand["body"]): void {
    const commands = [{ request: 0, machine: SESSION_MACHINE_ID, payload: SessionCommand.encode({ body }).finish() }];
    this.#append([{ session: 0, lowWater: 0, commands }]);
  }

  #append(groups: readonly Group[]): Map<number, unknown> {
    const batch = { time: this.time, groups: groups.map((group) => Group.encode(group).finish()) };
    const entry = toText(Batch.encode(batch).finish());
    this.entries.push(entry);
    return this.replayer.apply(entry);
  }
}

/** @param releases those up to the level that is being recorded */
function writeRandomLog(log: LogWriter, releases: readonly Release[], seed: number): void {
  const random = new Random(seed, `level ${releases.length}`);
  const levels = chooseLevels(releases.length, random);
  const numbering = new NumberingCalls(random);
  const shop = seed % 4 === 0 ? new ShopCalls(random) : undefined;
  for (const [stage, level] of levels.entries()) {
    log.raise(level);
    const next = () => (shop && level >= 3 && random.chance(0.9) ? shop.next() : numbering.next());
    while (log.entries.length < (ENTRIES_PER_LOG * (stage + 1)) / levels.length) {
      log.time += random.chance(0.04) ? random.pick(PAUSES_MS) : random.chance(0.005) ? -DAY_MS : 1;
      // During a rolling upgrade, some commands come from nodes that already run the new release.
      const author = releases[(random.chance(0.9) ? level : releases.length) - 1];
      log.propose(Array.from({ length: random.chance(0.1) ? 3 : 1 }, next), author);
    }
  }
}

function writeStory(log: LogWriter, release: Release, story: Story): void {
  for (const [level, proposals] of story) {
    log.raise(level);
    for (const proposal of proposals) log.propose([proposal], release);
  }
}

const say = (line: string) => process.stdout.write(`${line}\n`);
const releases = await Promise.all(RELEASED_LEVELS.map(({ commit }) => loadRelease(commit)));
const { version, hits, findMissed } = await instrument();
for (const { level } of RELEASED_LEVELS.filter(({ level }) => hasRecording(level))) {
  for (const { entries } of readRecording(level).logs)
    await replay(version, isLiveLevel(level) ? entries : upgradedEarly(entries));
}
for (const argument of process.argv.slice(2)) {
  const level = Number(argument);
  const release = releases[level - 1];
  if (release === undefined) throw new Error(`level ${argument} has no release: run \`npm run freeze\``);
  const logs = hasRecording(level) ? [...readRecording(level).logs] : [];
  const before = logs.length;
  const stories = [...NUMBERING_STORIES, ...SHOP_STORIES].filter((story) => story.at(-1)?.[0] === level);
  const needsMore = () => logs.length < LOGS_MIN || findMissed().length > 0;
  for (let seed = 1; seed <= stories.length || (seed <= SEEDS_MAX && needsMore()); seed++) {
    const covered = [...hits];
    const log = new LogWriter(version);
    const story = stories[seed - 1];
    if (story === undefined) writeRandomLog(log, releases.slice(0, level), seed);
    else writeStory(log, release, story);
    await log.replayer.finish();
    const { levels, entries } = log;
    const isNewStory = story !== undefined && !logs.some((known) => known.entries.join() === entries.join());
    if (!isNewStory && logs.length >= LOGS_MIN && hits.size === covered.length) continue;
    const name = `log ${logs.length + 1} (level ${levels.join(", then ")})`;
    try {
      logs.push({ name, entries, ...(await replay(release, entries)) });
    } catch (error) {
      // Early releases crashed when apply threw, so no real cluster can have a log that continues past this entry.
      say(`level ${level}: seed ${seed} is left out, because ${release.commit} stops at it: ${error}`);
      for (const branch of hits) if (!covered.includes(branch)) hits.delete(branch);
    }
  }
  for (const later of releases.slice(level)) {
    for (const log of logs.slice(before)) {
      const difference = findDifference(log, await replay(later, log.entries));
      if (difference !== undefined) say(`level ${level}: ${later.commit} disagrees on ${difference}`);
    }
  }
  if (logs.length > before) writeRecording(level, { commit: release.commit, logs });
  say(`level ${level}: ${logs.length - before} new logs, applied by ${release.commit}`);
}
for (const branch of findMissed()) say(`not executed: ${branch}`);
if (findMissed().length > 0) process.exitCode = 1;
