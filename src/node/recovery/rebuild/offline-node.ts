import { Batch, Group, SessionCommand } from "../../../generated/folio/log/v1/log.js";
import { invariant } from "../../../lib/assert.js";
import type { Configuration, Entry, EntryBody, LogCut, Position } from "../../../raft/core/types.js";
import { NEWEST_LEVEL } from "../../../raft/state-machine/feature-levels.js";
import { type OwnOutcomes, ReplicatedState, SESSION_MACHINE_ID } from "../../../raft/state-machine/replicated-state.js";
import type { Command } from "../../../sequence/command.js";
import { encodeCommand } from "../../../sequence/machine/codec/commands.js";
import { SEQUENCE_MACHINE_ID, type SequenceMachine } from "../../../sequence/machine/sequence-machine.js";
import type { CommandResult } from "../../../sequence/result.js";
import { mountMachines } from "../../state-machines.js";
import { checkpoint, type Stores, writeLog } from "./stores.js";

const ENTRIES_PER_READ = 256;
export const CHECKPOINT_BYTES = 8 * 1024 * 1024;

/**
 * Appends entries to a stopped node's log and applies them, as the cluster's only member. It leaves the log, state,
 * journal and sessions as a running leader would.
 */
export class OfflineNode {
  /** The state after the newest entry. It can be read between calls. */
  readonly machine: SequenceMachine;
  readonly #stores: Stores;
  readonly #replicated: ReplicatedState;
  readonly #nodeId: number;
  readonly #nonce: string;
  readonly #results = new Map<number, unknown>();
  #end: Position;
  #session = 0;
  #request = 0;

  /**
   * @param end the log's last entry
   * @param nonce must never be reused
   */
  constructor(stores: Stores, options: { readonly nodeId: number; readonly nonce: string; readonly end: Position }) {
    this.#stores = stores;
    this.#nodeId = options.nodeId;
    this.#nonce = options.nonce;
    this.#end = options.end;
    const machines = mountMachines(stores.state);
    this.machine = machines.sequence;
    this.#replicated = new ReplicatedState(stores.state, Object.values(machines));
  }

  /** The last entry of the log; all of it is applied after `lead`. */
  get end(): Position {
    return this.#end;
  }

  /** The cluster time of the last applied entry, in ms. */
  get time(): number {
    return this.#replicated.time;
  }

  /**
   * Opens a new term as the configuration's only voter. One write makes this final, and the earlier log counts as
   * committed. Then it applies the whole log, which closes the sessions of all other stores.
   * @param term higher than any that this store knows
   * @param base the log's new base; undefined: unchanged
   */
  async lead(configuration: Configuration, term: number, base?: LogCut): Promise<void> {
    const entry: Entry = { index: this.#end.index + 1, term, body: { kind: "configuration", configuration } };
    const hardState = { term, votedFor: this.#nodeId };
    await writeLog(this.#stores.log, { hardState, ...(base === undefined ? {} : { base }), entries: [entry] });
    this.#end = { index: entry.index, term: entry.term };
    await this.applyLog();
  }

  /** Raises the cluster to the newest level, as its only member would at its next start. */
  async raiseLevel(): Promise<void> {
    if (this.#replicated.level >= NEWEST_LEVEL) return;
    await this.#appendOwn({ $case: "raiseLevel", value: { level: NEWEST_LEVEL } }, this.time);
  }

  /** Applies the commands as one entry with this timestamp, and returns their results. */
  async run(commands: readonly Command[], time: number): Promise<readonly CommandResult[]> {
    if (this.#session === 0) await this.#register(time);
    const first = this.#request + 1;
    this.#request += commands.length;
    const tagged = commands.map((command, offset) => ({
      request: first + offset,
      machine: SEQUENCE_MACHINE_ID,
      payload: encodeCommand(command),
    }));
    const group = Group.encode({ session: this.#session, lowWater: first, commands: tagged }).finish();
    await this.#append({ kind: "command", payload: Batch.encode({ time, groups: [group] }).finish() });
    return tagged.map(({ request }) => {
      invariant(this.#results.has(request), "every command submitted in an open session must return a result");
      const result = this.#results.get(request);
      this.#results.delete(request);
      if (result instanceof Error) throw result;
      return result as CommandResult;
    });
  }

  /** Makes everything that was applied durable in the state. */
  async checkpoint(): Promise<void> {
    this.#replicated.flush();
    await checkpoint(this.#stores.state);
  }

  async #register(time: number): Promise<void> {
    const value = { nodeId: this.#nodeId, storeId: this.#stores.log.storeId, nonce: this.#nonce };
    await this.#appendOwn({ $case: "register", value }, time);
    invariant(this.#session !== 0, "the only member of a cluster must be able to open a session");
  }

  async #appendOwn(body: SessionCommand["body"], time: number): Promise<void> {
    const payload = SessionCommand.encode({ body }).finish();
    const commands = [{ request: 0, machine: SESSION_MACHINE_ID, payload }];
    const group = Group.encode({ session: 0, lowWater: 0, commands }).finish();
    await this.#append({ kind: "command", payload: Batch.encode({ time, groups: [group] }).finish() });
  }

  async #append(body: EntryBody): Promise<void> {
    const entry: Entry = { index: this.#end.index + 1, term: this.#end.term, body };
    await writeLog(this.#stores.log, { entries: [entry] });
    this.#end = { index: entry.index, term: entry.term };
    await this.applyLog();
  }

  /** Applies the entries that the state doesn't have yet. */
  async applyLog(): Promise<void> {
    const { log, state } = this.#stores;
    while (this.#replicated.applied.index < this.#end.index) {
      const first = this.#replicated.applied.index + 1;
      const last = Math.min(this.#end.index, first + ENTRIES_PER_READ - 1);
      for (const entry of log.read(first, last)) this.#replicated.apply(entry, this.#own);
      if (state.overlayBytes >= CHECKPOINT_BYTES) await this.checkpoint();
    }
  }

  get #own(): OwnOutcomes {
    return {
      session: this.#session,
      nonce: this.#nonce,
      registered: (session) => {
        this.#session = session;
      },
      settled: (request, result) => this.#results.set(request, result),
    };
  }
}
