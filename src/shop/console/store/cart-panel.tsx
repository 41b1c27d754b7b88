import { useEffect, useRef } from "preact/hooks";
import { count, pluralize, sentence } from "../../../tools/console/format.js";
import { CORRECT_QUANTITY, isInvalid, QUANTITY_RULE, QuantityInput } from "../parts/quantity.js";
import type { Product } from "./calls.js";
import { type Sale, totalOf } from "./sale.js";
import type { Till } from "./till.js";

const SELL_ID = "sell";

interface CartProps {
  readonly till: Till;
  /** How many pieces the store can sell. The figure may be stale, so it never blocks a sale. */
  readonly leftOf: (product: Product) => number;
  readonly onSell: (sales: readonly Sale[]) => void;
}

/** The cart, below the summary of what was sold from it. */
export function CartPanel({ till, leftOf, onSell }: CartProps) {
  const { cart, sold, isBusy } = till;
  const open = cart.filter(({ isInDoubt }) => !isInDoubt);
  const doubted = isBusy ? [] : cart.filter(({ isInDoubt }) => isInDoubt);
  const obstacle = obstacleOf(till);
  const pieces = cart.reduce((sum, { line }) => sum + line.quantity, 0);
  return (
    <aside class="panel">
      <div role="status">{sold.length > 0 && <Summary sold={sold} />}</div>
      {(cart.length > 0 || sold.length === 0) && (
        <section aria-label="Cart" class="cart">
          <div class="heading">
            <h2>Cart</h2>
            <small>{cart.length === 0 ? "The cart is empty." : pluralize(pieces, "item")}</small>
            {open.length > 0 && (
              <button type="button" class="quiet" disabled={isBusy} onClick={() => till.remove(open)}>
                Empty the cart
              </button>
            )}
          </div>
          <ul>
            {cart.map((sale) => (
              <CartLine key={sale.key} sale={sale} left={leftOf(sale.line.product)} till={till} />
            ))}
          </ul>
        </section>
      )}
      {doubted.length > 0 && (
        <div class="notice" role="alert">
          <p>This may have gone through. Sending it again never sells it twice.</p>
          <button type="button" disabled={till.isAdding} onClick={() => onSell(doubted)}>
            Send again
          </button>
        </div>
      )}
      {(isBusy || open.length > 0) && (
        <button
          type="button"
          id={SELL_ID}
          class="primary"
          disabled={obstacle !== undefined}
          onClick={() => onSell(open)}
        >
          {obstacle ?? `Sell for ${totalOf(open)}`}
        </button>
      )}
      {!isBusy && open.length === 0 && sold.length > 0 && (
        <button type="button" onClick={till.nextCustomer}>
          Next customer
        </button>
      )}
    </aside>
  );
}

/** Why the cart can't be sold right now, which the button says in place of the total. */
function obstacleOf({ cart, isBusy, isAdding }: Till): string | undefined {
  if (isBusy) return "Selling …";
  if (isAdding) return "Adding …";
  return cart.some(({ line }) => isInvalid(line)) ? CORRECT_QUANTITY : undefined;
}

/** Takes a keyboard's user past the buttons of a whole page of products. It is only visible while it has the focus. */
export function SkipToSell({ till }: { readonly till: Till }) {
  if (till.cart.every(({ isInDoubt }) => isInDoubt)) return null;
  return (
    <button type="button" class="skip" onClick={() => document.getElementById(SELL_ID)?.focus()}>
      Skip to Sell
    </button>
  );
}

function CartLine({ sale, left, till }: { readonly sale: Sale; readonly left: number; readonly till: Till }) {
  const { line, isInDoubt, refusal } = sale;
  const { name } = line.product;
  const isLocked = till.isBusy || isInDoubt;
  // A line in doubt may have used up the stock itself, and a rejected line already has its reason.
  const isShort = line.quantity > left && !isInDoubt && refusal === undefined;
  // A long cart scrolls, and the clerk has to see the line that has just changed.
  const element = useRef<HTMLLIElement>(null);
  useEffect(() => void element.current?.scrollIntoView({ block: "nearest" }), [line.quantity, isInDoubt, refusal]);
  return (
    <li ref={element} class="line">
      <span class="name">{name}</span>
      <QuantityInput
        line={line}
        name={name}
        isDisabled={isLocked}
        onChange={(typed) => till.setQuantity(sale, typed)}
      />
      <span class="amount">{totalOf([sale])}</span>
      <button
        type="button"
        class="quiet"
        title="Remove"
        aria-label={`Remove ${name}`}
        disabled={isLocked}
        onClick={() => till.remove([sale])}
      >
        ×
      </button>
      {isInvalid(line) && (
        <p class="refused" role="alert">
          {QUANTITY_RULE}
        </p>
      )}
      {isShort && <p class="short">{left === 0 ? "None left" : `Only ${count(left)} left`}</p>}
      {isInDoubt && <p class="waiting">{till.isBusy ? "Waiting for the store …" : "Not confirmed."}</p>}
      {refusal !== undefined && (
        <p class="refused" role="alert">
          Not sold. {sentence(refusal.replace(/\.$/, ""))}
        </p>
      )}
    </li>
  );
}

function Summary({ sold }: { readonly sold: readonly Sale[] }) {
  const current = sold.filter(({ isEarlier }) => !isEarlier);
  return (
    <section aria-label="Sold" class="sold">
      <div class="heading">
        <h2>Sold</h2>
        {current.length > 0 && <strong>Total {totalOf(current)}</strong>}
      </div>
      <ul>
        {sold.map((sale) => (
          <li key={sale.key}>
            <span class="name">
              {sale.line.quantity} × {sale.line.product.name}
              {sale.isEarlier && <small> (an earlier sale)</small>}
            </span>{" "}
            <span class="amount">{totalOf([sale])}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}
