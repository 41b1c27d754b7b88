import type { Entry } from "../core/types.js";
import { type OwnOutcomes, ReplicatedState } from "../state-machine/replicated-state.js";
import type { StateStore } from "../storage/state-store.js";
import { FLUSH_BYTES, flush, type MachineFactory } from "./stores.js";

/** No caller waits for the results of replayed commands. No session has the id -1, so apply reports none. */
const NO_SESSION: OwnOutcomes = { session: -1, nonce: "", registered: () => undefined, completed: () => undefined };

/** Applies committed entries to a state that has no log yet. */
export class Replay {
  readonly #state: StateStore;
  readonly #createMachines: MachineFactory;
  readonly #replicated: ReplicatedState;

  constructor(state: StateStore, createMachines: MachineFactory) {
    this.#state = state;
    this.#createMachines = createMachines;
    this.#replicated = new ReplicatedState(state, createMachines(state));
  }

  /** How far the state has got. */
  get replicated(): Pick<ReplicatedState, "applied" | "time" | "configuration"> {
    return this.#replicated;
  }

  async apply(entries: readonly Entry[]): Promise<void> {
    for (const entry of entries) {
      this.#replicated.apply(entry, NO_SESSION);
      if (this.#state.overlayBytes >= FLUSH_BYTES) await this.flush();
    }
  }

  /** The rows as they would be after these entries. The state itself stays as it is. */
  draft(entries: readonly Entry[]): Pick<StateStore, "get"> {
    this.#replicated.writeBack();
    const draft = draftOf(this.#state);
    const trial = new ReplicatedState(draft, this.#createMachines(draft));
    for (const entry of entries) trial.apply(entry, NO_SESSION);
    return draft;
  }

  /** Makes everything that was applied durable. */
  flush(): Promise<void> {
    this.#replicated.writeBack();
    return flush(this.#state);
  }
}

/** The part of a store that apply uses, with changes that stay in memory. */
function draftOf(state: StateStore): StateStore {
  let changes = new Map<string, Uint8Array | undefined>();
  let saved = new Map(changes);
  const draft: Pick<StateStore, "get" | "put" | "delete" | "savepoint" | "rollBack" | "requireLevels" | "filterKeys"> =
    {
      get: (key) => (changes.has(key) ? changes.get(key) : state.get(key)),
      put: (key, value) => changes.set(key, value),
      delete: (key) => changes.set(key, undefined),
      savepoint: () => {
        saved = new Map(changes);
      },
      rollBack: () => {
        changes = new Map(saved);
      },
      requireLevels: () => undefined,
      filterKeys: () => undefined,
    };
  return draft as StateStore;
}
