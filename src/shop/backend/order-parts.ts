import { randomUUID } from "node:crypto";
import type { Backend } from "../../api/backend.js";
import { provenance } from "../../api/schema/caller.js";
import type { Replica } from "../../raft/replica/replica.js";
import type { CommandPart } from "../../raft/state-machine/state-machine.js";
import type { Command, Draw, Void } from "../../sequence/command.js";
import { formatCivilDate } from "../../sequence/definition/civil-date.js";
import { EMPTY_SCOPE } from "../../sequence/definition/template/template.js";
import { encodeCommand as encodeSequenceCommand } from "../../sequence/machine/codec/commands.js";
import { SEQUENCE_MACHINE_ID } from "../../sequence/machine/sequence-machine.js";
import type { FoundNumber } from "../../sequence/query.js";
import type { Author } from "../api/orders/backend.js";
import { ORDER_STOCK_LEVEL, type StockCommand } from "../domain/inventory/command.js";
import {
  encodeCommand as encodeStockCommand,
  INVENTORY_MACHINE_ID,
} from "../domain/inventory/machine/inventory-machine.js";
import type { InventoryQueries } from "../domain/inventory/machine/queries.js";
import type { Ware } from "../domain/orders/cart.js";
import type { OrdersCommand } from "../domain/orders/command.js";
import { encodeCommand, ORDERS_MACHINE_ID } from "../domain/orders/machine/orders-machine.js";
import { type Outcome, refuses } from "../domain/orders/outcome.js";
import type { Order } from "../domain/orders/state.js";

export interface OrderPartsOptions {
  readonly replica: Pick<Replica, "level">;
  readonly products: Pick<InventoryQueries, "product" | "meant">;
  /** Else products that stock does not know are sold without it. */
  readonly sellsStockOnly: boolean;
  readonly numbers: Pick<Backend, "query">;
  /** The prefix that invoices are numbered from. */
  readonly invoicePrefix: string;
  /** Sees to it that sequences can be drawn from. @throws OperatingFailure */
  readonly prepareDraws: () => void;
}

/** As long as a caller repeats itself. */
const STOCK_KEY_RETENTION_MS = 120_000;
/** From this level on orders find their product by other spellings, too. */
const SPELLINGS_LEVEL = 4;

/** Pieces of a product: of an order, or of one of its lines. */
interface Pieces {
  readonly productId: string;
  readonly quantity: number;
}

/** What goes with an order's command in the same entry, for the machines of numbers and stock. */
export class OrderParts {
  readonly #options: OrderPartsOptions;

  constructor(options: OrderPartsOptions) {
    this.#options = options;
  }

  /** What stock has under the name that a caller wrote; an outcome: it cannot be ordered. */
  async wareOf(asked: string): Promise<Ware | Outcome> {
    const { products, replica, sellsStockOnly } = this.#options;
    const product = products.product(asked);
    if (product !== undefined || replica.level < SPELLINGS_LEVEL) return { productId: asked, product };
    const meant = await products.meant(asked);
    if (meant.kind === "known") return { productId: meant.productId, product: products.product(meant.productId) };
    if (meant.kind === "deleted") return refuses("conflict", `product ${meant.productId} was deleted`).outcome;
    if (meant.kind === "ambiguous") {
      return refuses("conflict", `product ${asked} may be ${meant.productIds.join(" or ")}: send the exact id`).outcome;
    }
    return sellsStockOnly
      ? refuses("conflict", `stock has no product ${asked}`).outcome
      : { productId: asked, product: undefined };
  }

  /** All of them, in their order, or why one of them cannot be ordered. */
  async waresOf(asked: readonly Pick<Pieces, "productId">[]): Promise<readonly Ware[] | Outcome> {
    const wares: Ware[] = [];
    for (const { productId } of asked) {
      const ware = await this.wareOf(productId);
      if ("refusal" in ware) return ware;
      wares.push(ware);
    }
    return wares;
  }

  /** @param purpose leads from the number to its order, once that has an id */
  draw(documentRef: string, author: Author, purpose = ""): CommandPart {
    this.#options.prepareDraws();
    const draw: Draw = {
      ...{ kind: "draw", provenance: provenanceOf(author, purpose), prefix: this.#options.invoicePrefix, count: 1 },
      ...{ batch: false, contiguous: false, scope: EMPTY_SCOPE, documentDate: "", documentRef, idempotencyKey: "" },
    };
    return sequencePart(draw);
  }

  /** They leave the stock. */
  taken(pieces: readonly Pieces[], author: Author): CommandPart | undefined {
    return this.#stockPart(pieces, -1, author);
  }

  /** They come back, save for those of products that were deleted: those have no stock. */
  returned(pieces: readonly Pieces[], author: Author, reason: string): CommandPart | undefined {
    const counted = pieces.filter(({ productId }) => this.#options.products.product(productId) !== undefined);
    return this.#stockPart(counted, 1, author, reason);
  }

  /** Goes behind the order's part, which tells it whose pieces they are. */
  #stockPart(pieces: readonly Pieces[], sign: 1 | -1, author: Author, reason?: string): CommandPart | undefined {
    const deltas = new Map<string, number>();
    for (const { productId, quantity } of pieces) deltas.set(productId, (deltas.get(productId) ?? 0) + sign * quantity);
    if (deltas.size === 0) return undefined;
    // The order itself sees to it that nothing happens twice.
    const unseen = { version: 0, anyVersion: true };
    const changes = [...deltas].map(([productId, delta]) => {
      return { productId, delta, ...unseen, idempotencyKey: randomUUID() };
    });
    const update = { changes, keyRetentionMs: STOCK_KEY_RETENTION_MS };
    const namesOrder = this.#options.replica.level >= ORDER_STOCK_LEVEL;
    const command: StockCommand = {
      author: namesOrder ? { ...author, storeId: "" } : undefined,
      reason: namesOrder ? reason : undefined,
      body: { $case: "update", value: namesOrder ? { ...update, ofOrder: true } : update },
    };
    return { machine: INVENTORY_MACHINE_ID, payload: encodeStockCommand(command) };
  }

  /** No command if the order has no number, or it is void already, or gone: another document may have it by now. */
  async voided(order: Order, why: string, author: Author): Promise<{ number?: CommandPart; numberGone: boolean }> {
    if (order.invoiceNumber === "") return { numberGone: false };
    const found = await this.#drawOf(order, order.invoiceNumber);
    if (found?.state === "void") return { numberGone: false };
    if (found?.isCurrent !== true) return { numberGone: true };
    const { period, scopeKey, counter, fullNumber, draw } = found;
    const named = { prefix: draw.prefix, period, scopeKey, counter, fullNumber, messageId: draw.messageId };
    const reason = `order ${order.id} was cancelled${why && `: ${why}`}`;
    const command: Void = {
      kind: "void",
      provenance: provenanceOf(author),
      ...named,
      date: formatCivilDate(found.date),
      reason,
    };
    return { number: sequencePart(command), numberGone: false };
  }

  async dateOf(order: Order, fullNumber: string): Promise<string | undefined> {
    const found = await this.#drawOf(order, fullNumber);
    return found && formatCivilDate(found.date);
  }

  /** Another sequence may write the same text, and a forced reset gives it to other documents. */
  async #drawOf({ reference }: Order, fullNumber: string): Promise<FoundNumber | undefined> {
    const document = reference.normalize("NFC").trim();
    const isOwn = ({ draw: { documentRef = "" } }: FoundNumber): boolean =>
      documentRef === document || documentRef.replace(/ +(revision|credit) \d+$/, "") === document;
    // It is usually from the present sequence, which saves searching all others.
    for (const prefix of [this.#options.invoicePrefix, undefined]) {
      // The order was just read or changed here, so this node is up to date.
      const { answer } = await this.#options.numbers.query({ kind: "number", prefix, fullNumber }, "local");
      const found = answer.kind === "number" ? answer.numbers.findLast(isOwn) : undefined;
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

export function orderPart(body: OrdersCommand["body"], author: Author): CommandPart {
  return { machine: ORDERS_MACHINE_ID, payload: encodeCommand({ author, body }) };
}

function sequencePart(command: Command): CommandPart {
  return { machine: SEQUENCE_MACHINE_ID, payload: encodeSequenceCommand(command) };
}

function provenanceOf(caller: Author, correlationId = "") {
  return provenance({ clientId: "orders", correlationId }, caller);
}
