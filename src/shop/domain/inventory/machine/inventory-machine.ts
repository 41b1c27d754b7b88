import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { Command, type Outcome, Result } from "../../../../generated/folio/inventory/v1/inventory.js";
import { invariant } from "../../../../lib/assert.js";
import {
  type Applied,
  type CommandContext,
  type Machine,
  type PrepareResult,
  runToEnd,
  type SenderCheck,
  type Steps,
} from "../../../../raft/state-machine/state-machine.js";
import type { StateStore } from "../../../../raft/storage/state-store.js";
import { abortCommand, applying, prepareCommand, refuseCommand, type StockCommand } from "../command.js";
import { StockTables } from "./stock-tables.js";

/** Tags stock commands in the log. It must never change. */
export const INVENTORY_MACHINE_ID = 2;

/** The state machine for stock. keys.ts lists its rows. */
export class InventoryMachine implements Machine {
  readonly id = INVENTORY_MACHINE_ID;
  readonly name = "inventory";
  readonly localRanges = [];
  /** The newest applied state, for queries. */
  readonly tables: StockTables;
  /** Called after an entry that added events. */
  onEvents: (() => void) | undefined;
  readonly #senderProblem: SenderCheck;
  readonly #writer = new BinaryWriter();
  #announcedEvents: number;

  /** @param senderProblem checks a command's sender; by default everyone is allowed */
  constructor(state: StateStore, senderProblem: SenderCheck = () => undefined) {
    this.#senderProblem = senderProblem;
    this.tables = new StockTables(state);
    this.#announcedEvents = this.tables.eventCount;
  }

  apply(payload: Uint8Array, context: CommandContext): Applied {
    return runToEnd(this.applying(payload, context));
  }

  *applying(payload: Uint8Array, context: CommandContext): Steps<Applied> {
    const command = decodeCommand(payload);
    const problem = this.#problemOf(command, context);
    if (problem !== undefined) return this.#applied(refuseCommand(command, problem));
    return this.#applied(yield* applying(this.tables, command, context));
  }

  prepare(payload: Uint8Array, context: CommandContext): PrepareResult {
    const command = decodeCommand(payload);
    const problem = this.#problemOf(command, context);
    if (problem !== undefined) return { verdict: "refuses", output: problem };
    const { verdict, outcome } = prepareCommand(this.tables, command, context);
    return { verdict, output: outcome.detail };
  }

  abort(payload: Uint8Array, context: CommandContext, why: string): Applied {
    const command = decodeCommand(payload);
    const problem = this.#problemOf(command, context);
    // The other part may have been refused for the same sender, and another caller may still use the key.
    if (problem !== undefined) return this.#applied(refuseCommand(command, problem));
    return this.#applied(abortCommand(this.tables, command, why, context));
  }

  #problemOf({ author }: StockCommand, { steadyTime }: CommandContext): string | undefined {
    return author && this.#senderProblem(author, steadyTime);
  }

  #applied(outcomes: Outcome[]): Applied {
    return { result: outcomes, record: Result.encode({ outcomes }, this.#writer).finish() };
  }

  describe(payload: Uint8Array): string | undefined {
    const { body } = Command.decode(payload);
    return body && `stock ${body.$case}`;
  }

  endEntry(): void {
    if (this.tables.eventCount === this.#announcedEvents) return;
    this.#announcedEvents = this.tables.eventCount;
    this.onEvents?.();
  }

  flush(): void {
    this.tables.flush();
  }

  reload(): void {
    this.tables.reload();
    // A command that threw may have left half a record.
    this.#writer.finish();
    this.endEntry();
  }

  outcomeOf(_payload: Uint8Array, record: Uint8Array): Outcome[] {
    return Result.decode(record).outcomes;
  }
}

export function encodeCommand(command: StockCommand): Uint8Array {
  return Command.encode(command).finish();
}

export function decodeCommand(payload: Uint8Array): StockCommand {
  const { body, ...command } = Command.decode(payload);
  invariant(body !== undefined, "a command has a kind that this node knows");
  return { ...command, body };
}
