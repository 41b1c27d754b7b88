import type { Patch } from "../../../simulation/mutants/mutant.js";
import type { Script } from "./run.js";

/** A history that once failed, and that is too rare to search for in a test. */
interface RareHistory {
  readonly title: string;
  readonly script: Script;
  /** Brings the old bug back, which was in the product or in the simulated operator. The history must then fail. */
  readonly patches: readonly Patch[];
}

const REBUILD = "src/server/recovery/rebuild";
const WAYS_OUT = "test/server/recovery/operators/ways-out.js";

const plain = (seed: number): Script => ({ seed, nodes: 1, isPlain: true });

export const RARE_HISTORIES: readonly RareHistory[] = [
  {
    title: "a restore skips what the old nodes drew behind a copy's recorded end",
    script: plain(10118),
    patches: [
      { file: `${REBUILD}/later-history.js`, find: "!isKnownEnd || time > cluster.end.time", replace: "false" },
    ],
  },
  {
    title: "a node that has waited for days serves again after start-afresh --keep",
    script: plain(10715),
    patches: [{ file: WAYS_OUT, find: "ARCHIVE_LIMITS.waitPauseMaxMs + 5000", replace: "5000" }],
  },
  {
    title: "a restored node waits for a history whose objects don't say whom it continues",
    script: plain(30703),
    patches: [{ file: "test/server/recovery/operators/oracle.js", find: " && isNamed(clusterId)", replace: "" }],
  },
  {
    title: "a node whose archive is suddenly empty serves again after the restart that its message offers",
    script: plain(71822),
    patches: [{ file: WAYS_OUT, find: "/on purpose/.test(message)", replace: "false" }],
  },
  {
    title: "a node that has waited for days offers a restart once its archive is empty",
    script: plain(113165),
    patches: [{ file: WAYS_OUT, find: "location.folder.stored.length === 0 ?", replace: "false ?" }],
  },
  {
    title: "a restore skips the numbers of a branch that ended before the last two full backups",
    script: { seed: 70105, nodes: 3 },
    patches: [
      {
        file: `${REBUILD}/later-history.js`,
        find: "const blocks = [...fulls,",
        replace: "fulls = fulls.slice(-2); const blocks = [...fulls,",
      },
    ],
  },
];
