/** Records the logs of released levels: `node dist/test/released/logs/record.js LEVEL...`. See README.md. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { buildSync } from "esbuild";
import { Batch, Group, SessionCommand } from "../../../src/generated/folio/log/v1/log.js";
import { SESSION_MACHINE_ID } from "../../../src/raft/state-machine/replicated-state.js";
import type { CommandPart } from "../../../src/raft/state-machine/state-machine.js";
import { EARLIER_LEVELS } from "../../cluster/harness/earlier-version.js";
import { Random } from "../../simulation/engine/random.js";
import { NumberingCalls, type Proposal } from "./numbering-calls.js";
import {
  findDifference,
  type RecordedLog,
  Replayer,
  replay,
  SESSION,
  THIS_VERSION,
  toText,
  type Version,
  writeRecording,
} from "./replay.js";
import { ShopCalls } from "./shop-calls.js";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));
const LOGS_PER_LEVEL = 16;
const ENTRIES_PER_LOG = 150;
const DAY_MS = 86_400_000;
const PAUSES_MS = [1000, 1000, 130_000, DAY_MS / 2, DAY_MS, 30 * DAY_MS];

/** The protobuf packages of the machines, in the order of their ids. */
const PACKAGES = ["sequence", "inventory", "orders"];

interface Release extends Version {
  readonly commit: string;
  /** The codec of each machine's commands, by machine id. */
  readonly codecs: readonly ({ decode(bytes: Uint8Array): Message; encode(message: Message): Writer } | undefined)[];
}
type Message = { readonly body: unknown };
type Writer = { finish(): Uint8Array };

/** Bundles the state machines of a commit. Files have moved since, so they are found by what they export. */
async function loadRelease(commit: string): Promise<Release> {
  const folder = join(ROOT, "dist/earlier", `${commit}-machines`);
  const outfile = join(folder, "machines.mjs");
  const git = (...parameters: string[]) => execFileSync("git", parameters, { cwd: ROOT, encoding: "utf8" });
  if (!existsSync(outfile)) {
    mkdirSync(folder, { recursive: true });
    git("archive", "--output", join(folder, "source.tar"), commit, "src");
    execFileSync("tar", ["-xf", "source.tar"], { cwd: folder });
    const names = "MemoryDisk|openMemoryStateStore|ReplicatedState|SequenceMachine|mountMachines";
    const files = git("grep", "-lE", `^export (class|function) (${names})[ (]`, commit, "--", "src").trim().split("\n");
    const lines = files.map((file) => `export * from "./${file.slice(commit.length + 1)}";`);
    for (const name of PACKAGES) {
      const file = `src/generated/folio/${name}/v1/${name}.ts`;
      if (existsSync(join(folder, file))) lines.push(`export { Command as ${name} } from "./${file}";`);
    }
    const stdin = { contents: lines.join("\n"), resolveDir: folder };
    buildSync({ stdin, outfile, bundle: true, packages: "external", platform: "node", format: "esm" });
  }
  const exported = await import(pathToFileURL(outfile).href);
  return {
    // The first release had only one machine.
    mountMachines: (state) => ({ sequence: new exported.SequenceMachine(state) }),
    ...exported,
    commit,
    codecs: [undefined, ...PACKAGES.map((name) => exported[name])],
  };
}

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

/** Generates a log. This version applies it along the way, so that later commands can refer to earlier results. */
async function generateLog(releases: readonly Release[], seed: number) {
  const random = new Random(seed, `level ${releases.length}`);
  const levels = chooseLevels(releases.length, random);
  const replayer = new Replayer(THIS_VERSION);
  const numbering = new NumberingCalls(random);
  const shop = seed % 4 === 0 ? new ShopCalls(random) : undefined;
  const entries: string[] = [];
  let time = Date.UTC(2020, 11, 31, 8);
  let request = 0;
  const append = (groups: Group[]) => {
    entries.push(toText(Batch.encode({ time, groups: groups.map((group) => Group.encode(group).finish()) }).finish()));
    return replayer.apply(entries.at(-1) ?? "");
  };
  const appendOwn = (body: SessionCommand["body"]) => {
    const commands = [{ request: 0, machine: SESSION_MACHINE_ID, payload: SessionCommand.encode({ body }).finish() }];
    append([{ session: 0, lowWater: 0, commands }]);
  };
  const propose = (level: number) => {
    const proposal: Proposal | undefined = shop && level >= 3 && random.chance(0.9) ? shop.next() : numbering.next();
    // During a rolling upgrade, some commands come from nodes that already run the new release.
    const author = releases[(random.chance(0.9) ? level : releases.length) - 1];
    const parts = proposal && author && encodeAs(author, proposal.parts);
    if (proposal === undefined || parts === undefined) return [];
    const id = ++request;
    const commands = parts.map((part, offset) => ({ request: id, ...part, ...(offset > 0 && { joined: true }) }));
    return [{ id, commands, proposal }];
  };
  appendOwn({ $case: "register", value: { nodeId: 1, storeId: "store", nonce: "nonce" } });
  for (const [stage, level] of levels.entries()) {
    if (level > 1) appendOwn({ $case: "raiseLevel", value: { level } });
    while (entries.length < (ENTRIES_PER_LOG * (stage + 1)) / levels.length) {
      time += random.chance(0.04) ? random.pick(PAUSES_MS) : random.chance(0.005) ? -DAY_MS : 1;
      const batch = Array.from({ length: random.chance(0.1) ? 3 : 1 }, () => propose(level)).flat();
      const lowWater = batch[0]?.id;
      if (lowWater === undefined) continue;
      const results = append(batch.map(({ commands }) => ({ session: SESSION, lowWater, commands })));
      for (const { id, proposal } of batch) proposal.onResult(results.get(id));
    }
  }
  await replayer.finish();
  return { name: `log ${seed} (level ${levels.join(", then ")})`, entries };
}

const say = (line: string) => process.stdout.write(`${line}\n`);
const releases = await Promise.all(EARLIER_LEVELS.map(({ commit }) => loadRelease(commit)));
for (const argument of process.argv.slice(2)) {
  const level = Number(argument);
  const release = releases[level - 1];
  if (release === undefined) throw new Error(`level ${argument} has no release: add it to EARLIER_LEVELS`);
  const logs: RecordedLog[] = [];
  for (let seed = 1; seed <= LOGS_PER_LEVEL; seed++) {
    const { name, entries } = await generateLog(releases.slice(0, level), seed);
    try {
      logs.push({ name, entries, ...(await replay(release, entries)) });
    } catch (error) {
      // Early releases ended the node when a rule threw, so no cluster continued such a log.
      say(`level ${level}: ${name} is left out, because ${release.commit} stops at it: ${error}`);
    }
  }
  for (const later of releases.slice(level)) {
    for (const log of logs) {
      const difference = findDifference(log, await replay(later, log.entries));
      if (difference !== undefined) say(`level ${level}: ${later.commit} disagrees on ${difference}`);
    }
  }
  writeRecording(level, { commit: release.commit, logs });
  say(`level ${level}: ${logs.length} logs, applied by ${release.commit}`);
}
