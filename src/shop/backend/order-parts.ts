import { randomUUID } from "node:crypto";
import { formatCivilDate } from "../../sequence/definition/civil-date.js";
import { EMPTY_SCOPE } from "../../sequence/public/definitions.js";
import { numberRenderer } from "../../sequence/public/formats.js";
import {
  type DocumentOwner,
  type FoundNumber,
  findDocument,
  findNumber,
  isAbsent,
} from "../../sequence/public/queries.js";
import { type Draw, toNumberRef, type Void } from "../../sequence/public/requests.js";
import type { Backend } from "../../server/api/backend.js";
import { provenance } from "../../server/api/schema/caller.js";
import type { Author, NumberStatus } from "../api/orders/backend.js";
import type { StockCommand } from "../domain/inventory/command.js";
import type { InventoryQueries } from "../domain/inventory/machine/queries.js";
import type { OrderedProduct } from "../domain/orders/cart.js";
import { ORDERS_MACHINE_ID } from "../domain/orders/machine/orders-machine.js";
import { type Outcome, refuses } from "../domain/orders/outcome.js";
import type { CreditNote, Order } from "../domain/orders/state.js";
import { type Part, sequencePart, stockPart } from "./parts.js";

export interface OrderPartsOptions {
  readonly products: Pick<InventoryQueries, "product" | "match">;
  /** If true, unknown products are rejected. If false, they can be ordered, and no stock is tracked for them. */
  readonly sellsStockOnly: boolean;
  readonly numbers: Pick<Backend, "query">;
  /** The prefix that invoices are numbered from. */
  readonly invoicePrefix: string;
}

/**
 * Tells the number service which numbers are the shop's: those drawn in one transaction with an order. The numbers
 * of stock changes aren't, because their callers write the documents.
 */
export const SHOP_DOCUMENTS: DocumentOwner = {
  machine: ORDERS_MACHINE_ID,
  name: "shop",
  document: "a valid invoice or credit note of the shop",
  insteadOfRelease: "cancel or credit the order instead, or void the number",
};

/** The part for an order's number. */
export interface NumberPart extends Part {
  /** Set if it is a draw. */
  readonly documentRef?: string;
  /** It voids a released number. That is a gap already, so the change can go ahead if a closed period rejects this part. */
  readonly isOptional?: boolean;
}

/** Long enough for a caller's retries. */
const STOCK_KEY_RETENTION_MS = 120_000;

/** The pieces of one product in an order or a line. */
interface Pieces {
  readonly productId: string;
  readonly quantity: number;
}

/**
 * An order changes three state machines in one atomic command, which has a part for each. This class builds the parts
 * for invoice numbers and for stock.
 */
export class OrderParts {
  readonly #options: OrderPartsOptions;

  constructor(options: OrderPartsOptions) {
    this.#options = options;
  }

  /** Looks up a product, tolerating differences in case, spaces and hyphens, or returns why it can't be ordered. */
  async findProduct(asked: string): Promise<OrderedProduct | Outcome> {
    const { products, sellsStockOnly } = this.#options;
    const product = products.product(asked);
    if (product !== undefined) return { productId: asked, product };
    const meant = await products.match(asked);
    if (meant.kind === "known") return { productId: meant.productId, product: products.product(meant.productId) };
    if (meant.kind === "deleted") return refuses("conflict", `product ${meant.productId} was deleted`).outcome;
    if (meant.kind === "ambiguous") {
      return refuses(
        "conflict",
        `product ${asked} is ambiguous and may be ${meant.productIds.join(" or ")}: send the exact id`,
      ).outcome;
    }
    return sellsStockOnly
      ? refuses("conflict", `stock has no product ${asked}`).outcome
      : { productId: asked, product: undefined };
  }

  /** Looks up several products in order, or returns the first refusal. */
  async findProducts(asked: readonly Pick<Pieces, "productId">[]): Promise<readonly OrderedProduct[] | Outcome> {
    const products: OrderedProduct[] = [];
    for (const { productId } of asked) {
      const found = await this.findProduct(productId);
      if ("refusal" in found) return found;
      products.push(found);
    }
    return products;
  }

  /** Builds the draw of an invoice number. @param purpose links the number to its order, once that has an id */
  draw(documentRef: string, author: Author, purpose = ""): NumberPart {
    const draw: Draw = {
      kind: "draw",
      provenance: provenanceOf(author, purpose),
      prefix: this.#options.invoicePrefix,
      count: 1,
      batch: false,
      contiguous: false,
      scope: EMPTY_SCOPE,
      documentDate: "",
      documentRef,
      idempotencyKey: "",
    };
    return { ...sequencePart(draw), documentRef };
  }

  /** The first number that a document has in the invoice sequence, as far as this node knows. */
  async numberOf(documentRef: string): Promise<string | undefined> {
    const { numbers, invoicePrefix: prefix } = this.#options;
    const { answer } = await numbers.query(findDocument, { prefix, documentRef }, "local");
    const drawn = isAbsent(answer) ? undefined : answer.drawn;
    const range = drawn?.ranges[0];
    return drawn && range && numberRenderer(drawn.definition, drawn.date, drawn.scope)(range.first);
  }

  /** Builds the part that takes pieces from stock. */
  taken(pieces: readonly Pieces[], author: Author): Part | undefined {
    return this.#stockPart(pieces, -1, author);
  }

  /** Builds the part that returns pieces to stock, except those of deleted products. */
  returned(pieces: readonly Pieces[], author: Author, reason: string): Part | undefined {
    return this.#stockPart(pieces.filter(this.#exists), 1, author, reason);
  }

  /** Builds the part that undoes `returned`. */
  takenBack(pieces: readonly Pieces[], author: Author, reason: string): Part | undefined {
    return this.#stockPart(pieces.filter(this.#exists), -1, author, reason);
  }

  /** The products that `returned` leaves out. A credit note records them. */
  notReturned(pieces: readonly Pieces[]): string[] {
    return pieces.filter((one) => !this.#exists(one)).map(({ productId }) => productId);
  }

  readonly #exists = ({ productId }: Pieces): boolean => this.#options.products.product(productId) !== undefined;

  /**
   * Builds a stock part. It must come after the order's part, because it reads the order's id from that part's output.
   */
  #stockPart(pieces: readonly Pieces[], sign: 1 | -1, author: Author, reason?: string): Part | undefined {
    const deltas = new Map<string, number>();
    for (const { productId, quantity } of pieces) deltas.set(productId, (deltas.get(productId) ?? 0) + sign * quantity);
    if (deltas.size === 0) return undefined;
    // Skip the product's version check: the order's part already keeps the command from being applied twice.
    const unchecked = { version: 0, anyVersion: true };
    const changes = [...deltas].map(([productId, delta]) => {
      return { productId, delta, ...unchecked, idempotencyKey: randomUUID() };
    });
    const command: StockCommand = {
      author: { ...author, storeId: "" },
      reason,
      body: { $case: "update", value: { changes, keyRetentionMs: STOCK_KEY_RETENTION_MS, ofOrder: true } },
    };
    return stockPart(command);
  }

  /**
   * Builds the part that voids the number of an order's invoice, or of one of its credit notes. There is no part if the
   * order has no number, or the number is already void. There is none either if it was reused, or the sequence was
   * reset or deleted (`numberGone`), because the same number may now belong to another document.
   */
  async voided(
    order: Order,
    why: string,
    author: Author,
    note?: CreditNote,
  ): Promise<{ number?: NumberPart; numberGone: boolean }> {
    if (order.invoiceNumber === "") return { numberGone: false };
    const found = await this.#drawOf(order, note);
    if (found?.state === "void") return { numberGone: false };
    if (found?.isCurrent !== true) return { numberGone: true };

    const what =
      note === undefined ? `order ${order.id} was cancelled` : `a credit note of order ${order.id} was voided`;
    const reason = `${what}${why && `: ${why}`}`;
    const command: Void = { kind: "void", provenance: provenanceOf(author), ...toNumberRef(found), reason };
    return { number: { ...sequencePart(command), isOptional: found.state === "released" }, numberGone: false };
  }

  async numberStatus(order: Order, note?: CreditNote): Promise<NumberStatus> {
    const found = await this.#drawOf(order, note);
    const isVoid = note?.voided !== undefined || found?.state === "void" || found?.state === "released";
    return { date: found && formatCivilDate(found.date), isVoid };
  }

  /**
   * Finds the draw that numbered an order's invoice, or one of its credit notes. The text alone is ambiguous: another
   * sequence may produce it too, and a release or a forced reset lets it be issued again, even for the same order. So
   * the draw must be the shop's, and have this document's reference.
   */
  async #drawOf(order: Order, note?: CreditNote): Promise<FoundNumber | undefined> {
    const fullNumber = note?.number ?? order.invoiceNumber;
    const reference = note === undefined ? order.reference : creditReference(order, order.creditNotes.indexOf(note));
    const isSame = (text: string) => text.normalize("NFC").trim() === reference.normalize("NFC").trim();
    // A reopened order draws as "<reference> revision 3".
    const isOfOrder = ({ owner, draw: { documentRef = "" } }: FoundNumber): boolean =>
      owner === SHOP_DOCUMENTS && (isSame(documentRef) || isSame(documentRef.replace(/ revision \d+$/, "")));
    // Trying the current sequence first usually saves searching all others.
    for (const prefix of [this.#options.invoicePrefix, undefined]) {
      // The order was just read or changed here, so this node is up to date.
      const { answer } = await this.#options.numbers.query(findNumber, { prefix, fullNumber }, "local");
      const found = answer.numbers.findLast(isOfOrder);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

/** The `document_ref` of a credit note. @param index its position among the order's notes, from 0 */
export function creditReference({ reference }: Order, index: number): string {
  return `${reference} credit ${index + 1}`;
}

function provenanceOf(caller: Author, correlationId = "") {
  return provenance({ clientId: "orders", correlationId }, caller);
}
