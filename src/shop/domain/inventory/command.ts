import type { Command, Outcome, ProductChange } from "../../../generated/folio/inventory/v1/inventory.js";
import { invariant } from "../../../lib/assert.js";
import { decodeStored } from "../../../lib/messages.js";
import { levelFor } from "../levels.js";
import { abortChange, applyChange, type ChangeRequest, type Decision, decide } from "./change.js";
import { causeOf } from "./history.js";
import { keyProblemsIn } from "./keyed-request.js";
import { refused, say } from "./outcome.js";
import { PRODUCT_FIELDS } from "./product-fields.js";
import { createProduct, deleteProduct, setProduct } from "./products.js";
import type { StockContext, StockState } from "./state.js";
import { allot, openStore, settle } from "./stores.js";

export type StockCommand = Omit<Command, "body"> & { readonly body: NonNullable<Command["body"]> };

/** The lowest level that supports this command. */
export function levelOf({ body }: StockCommand): number {
  const products: readonly ProductChange[] = "products" in body.value ? body.value.products : [];
  const fields = PRODUCT_FIELDS.filter(({ key }) => products.some((product) => product[key] !== undefined));
  return levelFor(fields.map(({ needs }) => needs));
}

/**
 * Applies a stock command, and returns one outcome per item. It yields between the items of a list, so that a long one
 * doesn't block the node: logs from earlier versions have commands with up to 10 000 items.
 */
export function* applying(
  state: StockState,
  command: StockCommand,
  asked: StockContext,
): Generator<void, Outcome[], void> {
  const { body } = command;
  const context = { ...asked, cause: causeOf(command) };
  switch (body.$case) {
    case "update": {
      if (body.value.ofOrder === true) return applyAtomically(state, command, context);
      const problems = keyProblemsIn(body.value.changes);
      return yield* applyEach(
        changesOf(command),
        (change, index) => problems[index] ?? applyChange(state, change, context),
      );
    }
    case "create":
      return yield* applyEach(body.value.products, (product) => createProduct(state, product, context));
    case "set":
      return yield* applyEach(body.value.products, (product) => setProduct(state, product, context));
    case "delete":
      return yield* applyEach(body.value.productIds, (productId) => deleteProduct(state, productId, context));
    case "allot":
      return yield* applyEach(body.value.allotments, (allotment) => allot(state, allotment, context));
    case "openStore":
      return [openStore(state, body.value)];
    case "settle":
      return settle(state, body.value, context);
  }
}

function* applyEach<Item>(
  items: readonly Item[],
  apply: (item: Item, index: number) => Outcome,
): Generator<void, Outcome[], void> {
  const outcomes: Outcome[] = [];
  for (const [index, item] of items.entries()) {
    if (index > 0) yield;
    outcomes.push(apply(item, index));
  }
  return outcomes;
}

/**
 * Rejects every item because the sender isn't authenticated. Nothing is stored under the idempotency keys, so a valid
 * caller can still use them.
 */
export function refuseCommand({ body }: StockCommand, why: string): Outcome[] {
  return Array.from({ length: itemCountOf(body) }, () => refused("unauthenticated", why));
}

function itemCountOf(body: StockCommand["body"]): number {
  switch (body.$case) {
    case "update":
      return body.value.changes.length;
    case "create":
    case "set":
      return body.value.products.length;
    case "delete":
      return body.value.productIds.length;
    case "allot":
      return body.value.allotments.length;
    case "openStore":
      return 1;
    case "settle":
      return body.value.sales.length;
  }
}

/** Plans a command that is one part of a transaction, without applying it. */
export function prepareCommand(state: StockState, command: StockCommand, context: StockContext): Decision {
  const changes = atomicChanges(command);
  const decisions = changes.map((asked) => {
    const decision = decide(state, asked, contextOf(command, context));
    if (decision.verdict === "acts" || changes.length === 1) return decision;
    // An order may have several products, so the rejection names the one that failed.
    const problem = decodeStored(decision.outcome.detail);
    const detail = say("stockOfProduct", { productId: asked.change.productId, problem });
    return { ...decision, outcome: { ...decision.outcome, detail } };
  });
  const decisive = decisions.find(({ verdict }) => verdict !== "acts") ?? decisions[0];
  invariant(decisive !== undefined, "the inventory part of a transaction must have at least one change");
  return decisive;
}

/** Applies an order's stock changes: all of them, or none if one is rejected. */
function applyAtomically(state: StockState, command: StockCommand, context: StockContext): Outcome[] {
  const changes = atomicChanges(command);
  const { verdict, outcome } = prepareCommand(state, command, context);
  if (verdict !== "acts") return changes.map(() => outcome);
  return changes.map((asked) => applyChange(state, asked, contextOf(command, context)));
}

/**
 * If the command is part of an order's transaction, the preceding part's output is the order's name, such as "order 7".
 * Moves that from `earlierOutputs` to `order`.
 */
function contextOf({ body }: StockCommand, context: StockContext): StockContext {
  if (body.$case !== "update" || body.value.ofOrder !== true) return context;
  const { earlierOutputs = [] } = context;
  return { ...context, earlierOutputs: earlierOutputs.slice(0, -1), order: earlierOutputs.at(-1) };
}

/** Stores another part's rejection under this command's key, which is the key of the whole transaction. */
export function abortCommand(state: StockState, command: StockCommand, why: string, context: StockContext): Outcome[] {
  return atomicChanges(command).map((asked) => abortChange(state, asked, why, context));
}

function changesOf({ author, body }: StockCommand): readonly ChangeRequest[] {
  if (body.$case !== "update") return [];
  const { changes, keyRetentionMs, ofOrder } = body.value;
  return changes.map((change) => ({ change, storeId: author?.storeId ?? "", keyRetentionMs, ofOrder }));
}

/**
 * The changes that this command makes as part of a transaction: exactly one, or all those of an order. Any other list
 * consists of independent changes, so it can't be part of a transaction.
 */
function atomicChanges(command: StockCommand): readonly ChangeRequest[] {
  const changes = changesOf(command);
  const isOrder = command.body.$case === "update" && command.body.value.ofOrder === true;
  const products = new Set(changes.map(({ change }) => change.productId));
  invariant(
    isOrder || changes.length === 1,
    "the inventory part of a transaction must have exactly one change, unless it is for an order",
  );
  invariant(
    products.size === changes.length && changes.length > 0,
    "the inventory part of a transaction must change each product exactly once",
  );
  return changes;
}
