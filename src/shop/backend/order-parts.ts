import { randomUUID } from "node:crypto";
import type { Backend } from "../../api/port.js";
import { provenance } from "../../api/wire/authors.js";
import type { Change } from "../../generated/folio/inventory/v1/inventory.js";
import type { CommandPart } from "../../machine/machine.js";
import type { Replica } from "../../replica/replica.js";
import type { Command, Draw, Void } from "../../sequence/command.js";
import { NOWHERE } from "../../sequence/definition/template.js";
import { encodeCommand as encodeSequenceCommand } from "../../sequence/machine/command-codec.js";
import { SEQUENCE_MACHINE_ID } from "../../sequence/machine/sequence-machine.js";
import type { FoundNumber } from "../../sequence/query.js";
import type { Author } from "../api/orders/port.js";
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

/** Behind an order's reference: the document of a number that it got when it was taken up again, and those of its credit notes. */
const LATER_DOCUMENT = { revision: "revision ", credit: "credit " } as const;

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

  /** @param later the order's number is not its first */
  draw(
    { reference }: Pick<Order, "reference">,
    author: Author,
    later?: { readonly kind: keyof typeof LATER_DOCUMENT; readonly ordinal: number },
  ): CommandPart {
    this.#options.prepareDraws();
    const documentRef = later === undefined ? reference : `${reference} ${LATER_DOCUMENT[later.kind]}${later.ordinal}`;
    const draw: Draw = {
      ...{ kind: "draw", provenance: provenanceOf(author), prefix: this.#options.invoicePrefix, count: 1 },
      ...{ batch: false, contiguous: false, scope: NOWHERE, documentDate: "", documentRef, idempotencyKey: "" },
    };
    return sequencePart(draw);
  }

  /** They leave the stock. */
  taken(pieces: readonly Pieces[], author: Author): CommandPart | undefined {
    return this.#stockPart(
      pieces.map(({ productId, quantity }) => ({ productId, delta: -quantity })),
      author,
    );
  }

  /** They come back, save for those of products that were deleted: nobody counts them. */
  returned(pieces: readonly Pieces[], author: Author): CommandPart | undefined {
    const counted = pieces.filter(({ productId }) => this.#options.products.product(productId) !== undefined);
    return this.#stockPart(
      counted.map(({ productId, quantity }) => ({ productId, delta: quantity })),
      author,
    );
  }

  /** Goes behind the order's part, which tells it whose pieces they are. */
  #stockPart(moves: readonly Pick<Change, "productId" | "delta">[], author: Author): CommandPart | undefined {
    const deltas = new Map<string, number>();
    for (const { productId, delta } of moves) {
      if (delta !== 0) deltas.set(productId, (deltas.get(productId) ?? 0) + delta);
    }
    if (deltas.size === 0) return undefined;
    // The order itself sees to it that nothing happens twice.
    const unseen = { version: 0, anyVersion: true };
    const changes = [...deltas].map(([productId, delta]) => {
      return { productId, delta, ...unseen, idempotencyKey: randomUUID() };
    });
    const update = { changes, keyRetentionMs: STOCK_KEY_RETENTION_MS };
    const isTold = this.#options.replica.level >= ORDER_STOCK_LEVEL;
    const command: StockCommand = {
      author: isTold ? { ...author, storeId: "" } : undefined,
      body: { $case: "update", value: isTold ? { ...update, ofOrder: true } : update },
    };
    return { machine: INVENTORY_MACHINE_ID, payload: encodeStockCommand(command) };
  }

  /** undefined: there is none, or it is void already, or no longer the order's. */
  async voided({ invoiceNumber, reference }: Order, reason: string, author: Author): Promise<CommandPart | undefined> {
    if (invoiceNumber === "") return undefined;
    const document = reference.normalize("NFC").trim();
    const isOwn = ({ draw: { documentRef = "" } }: FoundNumber): boolean =>
      documentRef === document || documentRef.startsWith(`${document} ${LATER_DOCUMENT.revision}`);
    const { invoicePrefix } = this.#options;
    // Most often it is of the sequence that is drawn from now, and all others need not be looked through.
    const near = await this.#livesOf(invoiceNumber, invoicePrefix);
    const lives = near.some(isOwn) ? near : await this.#livesOf(invoiceNumber, undefined);
    const found = lives.findLast(isOwn);
    // Another sequence may write the same text, and a forced reset gives numbers to other documents: theirs stay.
    const isOthers = lives.findLast(({ draw }) => draw.prefix === found?.draw.prefix) !== found;
    if (found === undefined || isOthers || found.state === "void") return undefined;
    const { period, scopeKey, counter, draw } = found;
    const { prefix, messageId } = draw;
    const named = { prefix, period, scopeKey, counter, fullNumber: invoiceNumber, messageId };
    const command: Void = { kind: "void", provenance: provenanceOf(author), ...named, reason };
    return sequencePart(command);
  }

  async #livesOf(fullNumber: string, prefix: string | undefined): Promise<readonly FoundNumber[]> {
    const { answer } = await this.#options.numbers.query({ kind: "number", prefix, fullNumber }, "linearizable");
    return answer.kind === "number" ? answer.numbers : [];
  }
}

export function orderPart(body: OrdersCommand["body"], author: Author): CommandPart {
  return { machine: ORDERS_MACHINE_ID, payload: encodeCommand({ author, body }) };
}

function sequencePart(command: Command): CommandPart {
  return { machine: SEQUENCE_MACHINE_ID, payload: encodeSequenceCommand(command) };
}

function provenanceOf(caller: Author) {
  return provenance({ clientId: "orders" }, caller);
}
