import { createRequire } from "node:module";
import {
  type CommandContext,
  isLiveLevel,
  type Machine,
  type PrepareResult,
  type StateStore,
} from "../../raft/machine.js";
import { StorageFailure } from "../../raft/offline.js";
import { SequenceMachine } from "../../sequence/public/host.js";

// The source only has the rules of the live levels. Commands of older levels are replayed by the state machines of
// release 0.24.0, which scripts/freeze-rules.mjs has built into one file. A new cluster never loads it.

/** All that the frozen machines use of a store. They can't be changed, so neither can the meaning of these members. */
type Rows = Pick<StateStore, "get" | "put" | "delete" | "filterKeys" | "mayHaveWatchedKeys">;

/** The installation is incomplete, while the data may be intact. */
export class FrozenRulesMissing extends StorageFailure {
  constructor(cause: unknown) {
    super("OPEN_FAILED", "the rules for older log entries could not be loaded: reinstall Folio", { cause });
  }
}

/**
 * Lets the frozen machines apply the commands of old levels, on the same rows. Today's machines see their changes once
 * they have written their caches back. A level raise has its own entry, so no entry needs both kinds.
 * @param areRead whether other code reads `machines` between entries. Each old entry is then written back at once,
 * which can make a replay several times slower
 */
export function withFrozenRules(
  state: StateStore,
  machines: readonly Machine[],
  { areRead } = { areRead: true },
): Machine[] {
  /** Set from an old command until the next new one, or a reload. All are mounted, because the shop reads API keys. */
  let frozen: readonly Machine[] | undefined;
  let lastOldIndex = 0;

  function select(index: number, isOld: boolean): void {
    if (isOld) lastOldIndex = Math.max(lastOldIndex, index);
    else if (frozen) for (const today of machines) catchUp(today);
    frozen = isOld ? (frozen ?? mountFrozen(state)) : undefined;
  }

  const activeFor = (today: Machine) => frozen?.find(({ id }) => id === today.id) ?? today;

  function catchUp(today: Machine): void {
    activeFor(today).writeBack();
    today.reload();
  }

  return machines.map((today): Machine => {
    const active = () => activeFor(today);
    const machineFor = ({ index, level }: CommandContext) => {
      select(index, !isLiveLevel(level));
      return active();
    };
    const pausing: Pick<Machine, "applying"> = {
      *applying(payload, context) {
        const machine = machineFor(context);
        return machine.applying ? yield* machine.applying(payload, context) : machine.apply(payload, context);
      },
    };
    // `satisfies` makes the compiler point here when `Machine` gets a new member.
    return {
      id: today.id,
      name: today.name,
      localRanges: today.localRanges,
      apply: (payload, context) => machineFor(context).apply(payload, context),
      // Only a machine that pauses gets this method, so that a draw doesn't pay for a generator.
      ...(today.applying && pausing),
      // If the machine has no `prepare`, `applyTransaction` throws.
      prepare: (payload, context) => machineFor(context).prepare?.(payload, context) as PrepareResult,
      abort: (payload, context, why) => machineFor(context).abort?.(payload, context, why),
      describe: (payload) => active().describe?.(payload),
      commandFailed(failure, error) {
        // The failed command was skipped after the rollback, so it hasn't selected its machines.
        select(failure.index, failure.index <= lastOldIndex);
        active().commandFailed?.(failure, error);
        // The node only listens to today's machine.
        if (frozen && error && today instanceof SequenceMachine) today.onFailure?.(failure, error);
      },
      endEntry() {
        active().endEntry?.();
        if (frozen && areRead) catchUp(today);
      },
      get lastLinks() {
        return active().lastLinks ?? "";
      },
      writeBack: () => (frozen ? catchUp(today) : today.writeBack()),
      reload() {
        frozen = undefined;
        today.reload();
      },
      outcomeOf: (payload, record, place) => today.outcomeOf(payload, record, place),
    } satisfies Required<Omit<Machine, "applying">>;
  });
}

function mountFrozen(state: StateStore): readonly Machine[] {
  try {
    const { mount } = createRequire(import.meta.url)("#frozen-rules") as { mount(rows: Rows): readonly Machine[] };
    return mount({
      get: (key) => state.get(key),
      put: (key, value) => state.put(key, value),
      delete: (key) => state.delete(key),
      // A store has only one key filter, which today's machine has set.
      filterKeys: () => undefined,
      mayHaveWatchedKeys: true,
    });
  } catch (cause) {
    // Any other error would count as a bug in the rules. The command would be skipped, and its numbers issued again.
    throw new FrozenRulesMissing(cause);
  }
}
