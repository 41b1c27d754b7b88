import { distanceEnd, firstSlot, openEnd } from "../../src/sequence/bounds/bounds.js";
import type { Command, CommandResult } from "../../src/sequence/command.js";
import { candidateSeries, definitionsOf, drawPosition } from "../../src/sequence/machine/restore/known-series.js";
import { isRestorable, type PauseOptions, pauseSequences } from "../../src/sequence/machine/restore/pause-sequences.js";
import { listPaused } from "../../src/sequence/public/queries.js";
import { NO_FLOOR } from "../../src/sequence/state/series.js";
import { NOBODY, type NumberingWorld, reset } from "./world.js";

/** The level of 0.24.0, the last version whose restore skipped at once. */
export const LAST_SKIPPING_LEVEL = 17;

export const END_SKIPPING: Command = { kind: "endSkipping", provenance: NOBODY, reason: "all lists are imported" };

export function resume(prefix: string, isComplete = false): Command {
  return { kind: "resumeSequence", provenance: NOBODY, prefix, isComplete, reason: "the lists agree" };
}

/** Does what `folio end-skipping` does. */
export async function endPause(world: NumberingWorld): Promise<void> {
  const page = await world.query(listPaused, { after: "", limit: 1000 });
  world.entry([...(page?.sequences ?? []).map(({ prefix }) => resume(prefix)), END_SKIPPING]);
}

type Run = (commands: readonly Command[]) => readonly CommandResult[];

/**
 * Treats the world's state as a backup, and runs the code of `folio restore`. Below level 18, it imitates 0.24.0.
 * @param run applies one entry
 */
export async function restore(
  world: NumberingWorld,
  given: Pick<PauseOptions, "distance"> & Partial<PauseOptions>,
  run: Run = (commands) => world.entry(commands).results,
): Promise<void> {
  const window = { from: world.time, to: world.time, now: world.time };
  const options = { provenance: { ...NOBODY, principal: "recovery" }, reason: "restored", window, ...given };
  if (!isRestorable(world.level)) return skipAtOnce(world, options, run);
  const { machine, index } = world;
  const node = {
    machine,
    end: { index },
    flush: () => world.flush(),
    run: async (all: readonly Command[]) => run(all),
  };
  await pauseSequences(node, world.state, options);
}

/** Resets every known counter by the distance. Unlike 0.24.0, all begin it after their sequence's highest lost number. */
async function skipAtOnce(world: NumberingWorld, options: PauseOptions, run: Run): Promise<void> {
  const { distance, known = [], window, provenance, reason } = options;
  const { tables } = world.machine;
  const highestOf = (prefix: string) =>
    Math.max(NO_FLOOR, ...known.filter((one) => one.prefix === prefix).map(({ highest }) => highest));
  const prefixes = [...new Set(known.map(({ prefix }) => prefix))];
  const lost = prefixes.map((prefix) => ({ prefix, counter: highestOf(prefix) }));
  const skip = { since: world.index + 1, distance, lost };
  await world.flush();
  for await (const definition of definitionsOf(world.state)) {
    const { prefix, step, maximum } = definition;
    if (distance === 0 && !prefixes.includes(prefix)) continue;
    const candidates = (await candidateSeries(world.state, definition, window)).filter((one) => one.isReachable);
    const resets = candidates.flatMap((candidate) => {
      const { scope, position } = drawPosition(tables, candidate, window.to);
      const first = firstSlot(definition, position);
      const more = { provenance, reason, scope, period: candidate.period, mayBeIssued: true };
      if (first === undefined) {
        return position.found ? reset(prefix, Math.max(position.found.current, position.floor), more) : [];
      }
      const listed = openEnd(tables, prefix, candidate, position.found);
      const highest = Math.max(highestOf(prefix), listed, position.pending?.range?.last ?? NO_FLOOR);
      const slots = highest === NO_FLOOR ? 0 : Math.max(0, Math.ceil((highest - first) / step) + 1);
      const last = distanceEnd(definition, first + (slots - 1) * step, distance, window.to);
      return reset(prefix, Math.max(0, Math.min(last, maximum - ((maximum - first) % step))), more);
    });
    if (resets.length > 0) run(resets);
  }
  run([{ kind: "noteRestore", provenance, predecessors: [], skip, reason }]);
}
