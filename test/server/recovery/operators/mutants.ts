import type { Mutant } from "../../../simulation/mutants/mutant.js";

function mutant(bug: string, name: string, file: string, find: string, replace: string): Mutant {
  return { bug, name, patches: [{ file: `src/server/recovery/${file}.js`, find, replace }] };
}

function pauseMutant(bug: string, name: string, file: string, find: string, replace: string): Mutant {
  return { bug, name, patches: [{ file: `src/sequence/${file}.js`, find, replace }] };
}

const PLAN = "machine/restore/pause-sequences";

/** Bugs that the chains of restores (../restore-chain.ts) must catch. */
export const CHAIN_MUTANTS: readonly Mutant[] = [
  pauseMutant(
    "import-no-distance",
    "no distance follows an imported number",
    "bounds/pause",
    "counter, pause.distance, time",
    "counter, 0, time",
  ),
  pauseMutant(
    "restart-forgets",
    "a counter that restarts in a new format drops its skip",
    "commands/reset",
    "isPaused && isNewSeries === true",
    "false",
  ),
  pauseMutant(
    "unused-skip",
    "a second restore adds no distance to a lost sequence's skip",
    PLAN,
    "unbegun.filter(isReachable)",
    "[]",
  ),
  pauseMutant(
    "archived-skip",
    "a restore ignores what the archived cluster had yet to skip",
    PLAN,
    "inherited(options.archivedSkips)",
    "inherited([])",
  ),
  pauseMutant(
    "one-distance",
    "a second restore during the pause forgets the first one's distance",
    PLAN,
    "options.distance + earlier",
    "options.distance",
  ),
];

/** Bugs in the archive and in a restore's pause, most of which Folio once had. The random histories must catch each. */
export const OPERATOR_MUTANTS: readonly Mutant[] = [
  mutant(
    "drill-wins",
    "a drill replaces production although that kept running",
    "archive/histories",
    "seen.some((end) => endsAt(other, end))",
    "true",
  ),
  mutant(
    "wrong-place",
    "a restored node compares times with its archive",
    "archive/witness",
    "!hasRecorded(history, other)",
    "!(restore.predecessors.includes(other.id) && other.end.time <= restore.time)",
  ),
  mutant(
    "drill-prunes",
    "a drill deletes production's backups",
    "archive/upkeep",
    "prune(target, own,",
    "prune(target, this.#gate.seen.catalog.clusters.find(({ id }) => own.predecessors.includes(id)) ?? own,",
  ),
  mutant(
    "hiccup",
    "a starting node serves after the archive's first error",
    "archive/gate",
    "clock.monotonic() >= deadline",
    'clock.monotonic() >= deadline || this.failure !== ""',
  ),
  mutant("hole", "the leader never checks its archive", "archive/writer", "!isRestorable || !mayWrite()", "true"),
  mutant(
    "copy-stops",
    "a restore fails where two copies have mixed their segments",
    "rebuild/archived-log",
    "FORK_ATTEMPTS_MAX = 8",
    "FORK_ATTEMPTS_MAX = 1",
  ),
  mutant(
    "both-given-up",
    "keeping a history doesn't undo its retirement",
    "archive/histories",
    "kept?.isRetired === true ? kept : undefined",
    "undefined",
  ),
  mutant(
    "no-backup-to",
    "the printed start command lacks BACKUP_TO",
    "new-cluster",
    "command(...settings, ...backupTo)",
    "command(...settings)",
  ),
  mutant(
    "until-jump",
    "a restore to an earlier time ends at a jump of the clock",
    "rebuild/cut",
    "if (time >= this.last.time)",
    "if (true)",
  ),
  pauseMutant(
    "complete-skips",
    "a sequence that resumes as complete still skips",
    "bounds/pause",
    "ledger.completeIndex = index",
    "",
  ),
  pauseMutant(
    "always-complete",
    "every sequence resumes as complete",
    "bounds/pause",
    "if (!isComplete)",
    "if (false)",
  ),
  pauseMutant(
    "archive-unread",
    "a restore ignores the archive's later numbers",
    PLAN,
    "known: known.get(prefix) ?? []",
    "known: []",
  ),
  {
    bug: "early-retry",
    name: "one early retry costs every lost document its number",
    patches: [
      {
        file: "src/sequence/draws/import-rules.js",
        find: "Math.min(listedSince, restoredSince(state, { prefix, ...list.place }, found))",
        replace: "listedSince",
      },
    ],
  },
  {
    bug: "lone-stop",
    name: "an overtaken leader only stops itself",
    patches: [
      {
        file: "src/server/recovery/archive/gate.js",
        find: "stopsPeers = this.#isHeld",
        replace: "stopsPeers = false",
      },
      {
        file: "src/server/recovery/archive/gate.js",
        find: 'isOvertaken ? "overtaken"',
        replace: 'false ? "overtaken"',
      },
    ],
  },
];
