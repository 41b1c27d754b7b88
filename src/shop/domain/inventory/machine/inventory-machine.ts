import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { Command, type Movement, type Outcome, Result } from "../../../../generated/folio/inventory/v1/inventory.js";
import { invariant } from "../../../../lib/assert.js";
import type { Catalog } from "../../../../lib/messages.js";
import type { SenderCheck } from "../../../../lib/sender.js";
import {
  type Applied,
  type CommandContext,
  type Machine,
  type PrepareResult,
  runToEnd,
  type StateStore,
  type Steps,
} from "../../../../raft/machine.js";
import { rulesAt } from "../../levels.js";
import { abortCommand, applying, prepareCommand, refuseCommand, type StockCommand } from "../command.js";
import { MESSAGES } from "../messages.js";
import { readable } from "../outcome.js";
import type { StockContext } from "../state.js";
import { StockTables } from "./stock-tables.js";

/** Tags stock commands in the log. It must never change. */
export const INVENTORY_MACHINE_ID = 2;

/** The state machine for stock. keys.ts lists its rows. */
export class InventoryMachine implements Machine {
  readonly id = INVENTORY_MACHINE_ID;
  readonly name = "inventory";
  /** The rows that may differ between nodes. This machine has none. */
  readonly localRanges = [];
  /** The newest applied state, for queries. */
  readonly tables: StockTables;
  /** Called after an entry that added events. */
  onEvents: (() => void) | undefined;
  readonly #senderRefusal: SenderCheck;
  readonly #catalog: Catalog;
  readonly #writer = new BinaryWriter();
  readonly #movements = new WeakMap<object, readonly Movement[]>();
  #announcedEvents: number;

  /**
   * @param senderRefusal checks a command's sender; by default everyone is allowed
   * @param otherMessages the wording of other machines' rejections, which this one passes on
   */
  constructor(state: StateStore, senderRefusal: SenderCheck = () => undefined, otherMessages: Catalog = {}) {
    this.#catalog = { ...otherMessages, ...MESSAGES };
    this.#senderRefusal = senderRefusal;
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
    this.tables.movements = [];
    const applied = this.#applied(yield* applying(this.tables, command, withRules(context)));
    this.#movements.set(Object(applied.result), this.tables.movements);
    return applied;
  }

  /** What the command with this result added to the stock's history. */
  movementsOf(result: unknown): readonly Movement[] {
    return this.#movements.get(Object(result)) ?? [];
  }

  /** Says what this part of a transaction would do, without doing it. All parts are prepared before any is applied. */
  prepare(payload: Uint8Array, context: CommandContext): PrepareResult {
    const command = decodeCommand(payload);
    const problem = this.#problemOf(command, context);
    if (problem !== undefined) return { verdict: "refuses", output: problem };
    const { verdict, outcome } = prepareCommand(this.tables, command, withRules(context));
    return { verdict, output: outcome.detail };
  }

  /** Called instead of `apply` if another part of the transaction was rejected for the reason `why`. */
  abort(payload: Uint8Array, context: CommandContext, why: string): Applied {
    const command = decodeCommand(payload);
    const problem = this.#problemOf(command, context);
    // If the sender isn't authenticated, don't store the rejection, so that a valid caller can still use the key.
    if (problem !== undefined) return this.#applied(refuseCommand(command, problem));
    return this.#applied(abortCommand(this.tables, command, why, withRules(context)));
  }

  #problemOf({ author }: StockCommand, { steadyTime }: CommandContext): string | undefined {
    return author && this.#senderRefusal(author, steadyTime);
  }

  /** Returns the outcomes twice: worded for the caller (`result`), and encoded for the journal (`record`). */
  #applied(outcomes: Outcome[]): Applied {
    return { result: this.#readable(outcomes), record: Result.encode({ outcomes }, this.#writer).finish() };
  }

  #readable(outcomes: readonly Outcome[]): Outcome[] {
    return outcomes.map((outcome) => readable(outcome, this.#catalog));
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

  writeBack(): void {
    this.tables.writeBack();
  }

  reload(): void {
    this.tables.reload();
    // Reset the shared writer: a command that threw may have left a partly encoded record in it.
    this.#writer.finish();
    this.endEntry();
  }

  outcomeOf(_payload: Uint8Array, record: Uint8Array): Outcome[] {
    return this.#readable(Result.decode(record).outcomes);
  }
}

function withRules({ level, ...context }: CommandContext): StockContext {
  return { ...context, rules: rulesAt(level) };
}

export function encodeCommand(command: StockCommand): Uint8Array {
  return Command.encode(command).finish();
}

export function decodeCommand(payload: Uint8Array): StockCommand {
  const { body, ...command } = Command.decode(payload);
  invariant(body !== undefined, "unknown command type");
  return { ...command, body };
}
