import { Command, Outcome } from "../../../../generated/folio/orders/v1/orders.js";
import { invariant } from "../../../../lib/assert.js";
import type {
  Applied,
  CommandContext,
  Machine,
  PrepareResult,
  SenderCheck,
} from "../../../../raft/state-machine/state-machine.js";
import type { StateStore } from "../../../../raft/storage/state-store.js";
import { applyCommand, decideCommand, type OrdersCommand } from "../command.js";
import { INVOICES_LEVEL } from "../orders.js";
import { type Decision, refuses } from "../outcome.js";
import { OrdersTables } from "./orders-tables.js";

/** Tags commands for users and orders in the log. It must never change. */
export const ORDERS_MACHINE_ID = 3;

/** The state machine for users and orders. keys.ts lists its rows. */
export class OrdersMachine implements Machine {
  readonly id = ORDERS_MACHINE_ID;
  readonly name = "orders";
  readonly localRanges = [];
  /** The newest applied state, for queries. */
  readonly tables: OrdersTables;

  readonly #senderProblem: SenderCheck;

  /** @param senderProblem checks a command's sender; by default everyone is allowed */
  constructor(state: StateStore, senderProblem: SenderCheck = () => undefined) {
    this.#senderProblem = senderProblem;
    this.tables = new OrdersTables(state);
  }

  apply(payload: Uint8Array, context: CommandContext): Applied {
    const command = decodeCommand(payload);
    const outcome = this.#refusalOf(command, context)?.outcome ?? applyCommand(this.tables, command, context);
    return { result: outcome, record: Outcome.encode(outcome).finish() };
  }

  prepare(payload: Uint8Array, context: CommandContext): PrepareResult {
    const command = decodeCommand(payload);
    const { verdict, outcome } = this.#refusalOf(command, context) ?? decideCommand(this.tables, command, context);
    const { order, detail } = outcome;
    // The stock's history records which order took the pieces.
    const namesOrder = verdict === "acts" && order !== undefined && context.level >= INVOICES_LEVEL;
    return { verdict, output: namesOrder ? `order ${order.id}` : detail };
  }

  #refusalOf({ author }: OrdersCommand, { steadyTime }: CommandContext): Decision | undefined {
    const problem = author && this.#senderProblem(author, steadyTime);
    return problem === undefined ? undefined : refuses("unauthorized", problem);
  }

  describe(payload: Uint8Array): string | undefined {
    const { body } = Command.decode(payload);
    return body && `orders ${body.$case}`;
  }

  flush(): void {
    this.tables.flush();
  }

  reload(): void {
    this.tables.reload();
  }

  outcomeOf(_payload: Uint8Array, record: Uint8Array): Outcome {
    return Outcome.decode(record);
  }
}

export function encodeCommand(command: OrdersCommand): Uint8Array {
  return Command.encode(command).finish();
}

function decodeCommand(payload: Uint8Array): OrdersCommand {
  const { author, body } = Command.decode(payload);
  invariant(body !== undefined, "a command has a kind that this node knows");
  return { author, body };
}
