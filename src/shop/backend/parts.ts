import { invariant } from "../../lib/assert.js";
import type { CommandPart, Replica } from "../../raft/host.js";
import { encodeCommand as encodeSequenceCommand, SEQUENCE_MACHINE_ID } from "../../sequence/public/host.js";
import { type Command, levelOf as sequenceLevelOf } from "../../sequence/public/requests.js";
import { type AdmitDraw, proposeAtLevel } from "../../server/node/replica-calls.js";
import { type StockCommand, levelOf as stockLevelOf } from "../domain/inventory/command.js";
import {
  encodeCommand as encodeStockCommand,
  INVENTORY_MACHINE_ID,
} from "../domain/inventory/machine/inventory-machine.js";
import { type OrdersCommand, levelOf as orderLevelOf } from "../domain/orders/command.js";
import { encodeCommand as encodeOrderCommand, ORDERS_MACHINE_ID } from "../domain/orders/machine/orders-machine.js";

/** A command can change several state machines atomically. This is its part for one of them. */
export interface Part extends CommandPart {
  /** The lowest level that supports it. */
  readonly level: number;
  /** The payload before it was encoded, if the part is for the sequences. */
  readonly numbering?: Command;
}

/** Called as soon as a command is proposed. */
export type OnProposed = (parts: readonly Part[], result: Promise<unknown>) => void;

interface Log {
  readonly replica: Pick<Replica, "propose" | "level">;
  readonly admitDraw: AdmitDraw;
  readonly onProposed?: OnProposed;
}

export function sequencePart(command: Command): Part {
  return {
    machine: SEQUENCE_MACHINE_ID,
    payload: encodeSequenceCommand(command),
    level: sequenceLevelOf(command),
    numbering: command,
  };
}

export function stockPart(command: StockCommand): Part {
  return { machine: INVENTORY_MACHINE_ID, payload: encodeStockCommand(command), level: stockLevelOf(command) };
}

export function orderPart(body: OrdersCommand["body"], author: OrdersCommand["author"]): Part {
  const command = { author, body };
  return { machine: ORDERS_MACHINE_ID, payload: encodeOrderCommand(command), level: orderLevelOf(command) };
}

/** Proposes the parts as one command, if the cluster's level supports all of them. */
export function proposeParts(
  { replica, admitDraw, onProposed }: Log,
  parts: readonly Part[],
  deadlineMs: number,
): Promise<unknown> {
  const [first, ...joined] = parts.map(({ machine, payload }) => ({ machine, payload }));
  invariant(first !== undefined, "a command has a part");
  const level = Math.max(...parts.map((part) => part.level));
  const command = joined.length === 0 ? first : { ...first, joined };
  const propose = (restMs: number) => proposeAtLevel(replica, command, { level, deadlineMs: restMs });
  const draw = parts.find(({ numbering }) => numbering?.kind === "draw")?.numbering;
  const result = draw === undefined ? propose(deadlineMs) : admitDraw(draw, deadlineMs, propose);
  onProposed?.(parts, result);
  return result;
}
