import { type OfflineOptions, OfflineReplica, type Stores } from "../../../raft/offline.js";
import { encodeCommand, SEQUENCE_MACHINE_ID, type SequenceMachine } from "../../../sequence/public/host.js";
import type { EncodedCommands } from "../../../sequence/public/offline.js";
import type { Command, CommandResult } from "../../../sequence/public/requests.js";
import { withFrozenRules } from "../frozen-rules.js";
import { mountMachines } from "../state-machines.js";

/** Lets a restore or recovery apply sequence commands directly to a stopped node's data, without a network or peers. */
export class OfflineNode extends OfflineReplica {
  /** The state after the newest entry. It can be read between calls. */
  readonly machine: SequenceMachine;

  constructor(stores: Stores, options: OfflineOptions) {
    const machines = mountMachines(stores.state);
    super(stores, withFrozenRules(stores.state, Object.values(machines)), options);
    this.machine = machines.sequence;
  }

  /**
   * Applies the commands as one entry with this timestamp, and returns their results.
   * @param alongside commands of other machines, for the same entry
   */
  async run(
    commands: readonly Command[],
    time: number,
    alongside: EncodedCommands = [],
  ): Promise<readonly CommandResult[]> {
    const encoded = commands.map((command) => ({ machine: SEQUENCE_MACHINE_ID, payload: encodeCommand(command) }));
    const results = await this.propose([...encoded, ...alongside], time);
    return results.slice(0, commands.length) as readonly CommandResult[];
  }
}
