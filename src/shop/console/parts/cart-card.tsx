import { useRef, useState } from "preact/hooks";
import { Field } from "../../../tools/console/components/field.js";
import { count } from "../../../tools/console/format.js";
import { ignoreEnterInFields } from "../../../tools/console/gestures.js";
import { linkTo } from "../../../tools/console/router.js";
import { useShared } from "../../../tools/console/state.js";
import { submitLabel, WriteFailure } from "../../../tools/console/writes/use-write.js";
import type { Write } from "../../../tools/console/writes/write-state.js";
import { cartTotals, type Line, rateOf, type Terms } from "../cart.js";
import { describeTax, type One, type Order, priceText } from "../shop.js";
import { CORRECT_QUANTITY, isInvalid, QUANTITY_RULE, QuantityInput } from "./quantity.js";
import type { Buyer } from "./user-choice.js";

/** Kept until the page is reloaded. There is no default tax rate, because a wrong one would spoil the invoice. */
let lastTerms: Terms = { taxRate: "", taxesIncluded: true, currency: "EUR" };

const RATE_INPUT = { type: "number", min: 0, max: 100, step: 0.001 } as const;

interface CartCardProps {
  readonly lines: readonly Line[];
  readonly user: Buyer | undefined;
  readonly write: Write;
  readonly onLines: (lines: readonly Line[]) => void;
}

/** The form that places an order. */
export function CartCard({ lines, user, write, onLines }: CartCardProps) {
  const { connection, cluster, showToast } = useShared();
  const [typed, setTyped] = useState(lastTerms);
  const [address, setAddress] = useState("");
  const terms = { ...typed, currency: cluster?.orders_currency ?? typed.currency };
  const { total, taxes } = cartTotals(lines, terms);
  const obstacle = obstacleOf(lines, user);
  const sentLines = useRef(lines);
  const order = (event: SubmitEvent): void => {
    event.preventDefault();
    if (user === undefined || obstacle !== undefined) return;
    const body = {
      user_id: user.id,
      currency: terms.currency,
      taxes_included: terms.taxesIncluded,
      billing_address: address.trim(),
      // The node takes the prices from stock, and rejects the order if they no longer add up to the total shown here.
      total_price: total,
      lines: lines.map((line) => ({
        product_id: line.product.product_id,
        quantity: line.quantity,
        tax_rate: rateOf(line, terms),
      })),
    };
    lastTerms = terms;
    sentLines.current = lines;
    const subject = `${user.name ?? `customer ${user.id}`} (${priceText(total, terms.currency)})`;
    void write.run(async ({ key }) => {
      const { data } = await connection.post<One<Order>>("api/v1/orders", { body, key, subject });
      showToast(`Ordered: ${data.invoice_number}`);
      // Otherwise a click before the next page appears would place a second order.
      onLines([]);
      location.hash = linkTo(["orders", String(data.id)]);
    });
  };
  const isRepriced = sentLines.current.some(({ product: sent }) =>
    lines.some(({ product }) => product.product_id === sent.product_id && product.price !== sent.price),
  );
  const isRejected = write.error !== undefined && write.recovery === undefined;
  return (
    <section class="card" aria-label="Cart">
      <h2>Cart</h2>
      {lines.length === 0 ? (
        <p class="aside">The cart is empty.</p>
      ) : (
        <form onKeyDown={ignoreEnterInFields} onSubmit={order}>
          <fieldset class="fields" disabled={write.isLocked || write.isBusy}>
            <ul class="cart">
              {lines.map((line) => (
                <CartLine
                  key={line.product.product_id}
                  line={line}
                  terms={terms}
                  onChange={(changed) => onLines(lines.flatMap((one) => (one === line ? (changed ?? []) : one)))}
                />
              ))}
            </ul>
            <TermsFields terms={terms} needsRate={lines.some(({ taxRate }) => taxRate === "")} onTerms={setTyped} />
            <label>
              Billing address
              <textarea
                rows={3}
                maxLength={500}
                value={address}
                onInput={(event) => setAddress(event.currentTarget.value)}
              />
            </label>
            <ul class="aside">
              {taxes.map((tax) => tax.tax_rate > 0 && <li key={tax.tax_rate}>{describeTax(tax, terms.currency)}</li>)}
            </ul>
          </fieldset>
          {isRejected && isRepriced ? (
            <p class="failure" role="alert">
              Nothing was ordered. Check the new prices, and order again.
            </p>
          ) : (
            <WriteFailure write={write} />
          )}
          <button type="submit" class="primary whole" disabled={write.isBusy || obstacle !== undefined}>
            {obstacle ?? submitLabel(write, `Order for ${priceText(total, terms.currency)}`)}
          </button>
          {write.isLocked && (
            <p>
              <a href={linkTo(["orders"], { user_id: String(user?.id) })}>
                Leave the cart, and check this customer's orders
              </a>
            </p>
          )}
        </form>
      )}
    </section>
  );
}

/** The step that is missing before an order. The button shows it instead of the total. */
function obstacleOf(lines: readonly Line[], user: Buyer | undefined): string | undefined {
  if (lines.some(isInvalid)) return CORRECT_QUANTITY;
  return user === undefined ? "Choose a customer" : undefined;
}

interface TermsProps {
  readonly terms: Terms;
  readonly needsRate: boolean;
  readonly onTerms: (terms: Terms) => void;
}

function TermsFields({ terms, needsRate, onTerms }: TermsProps) {
  const { cluster } = useShared();
  return (
    <>
      <Field
        label="Tax rate (%)"
        name="tax_rate"
        hint="For every line without its own rate. Enter 0 for no tax."
        {...RATE_INPUT}
        required={needsRate}
        value={terms.taxRate}
        onInput={(event) => onTerms({ ...terms, taxRate: event.currentTarget.value })}
      />
      <label class="check">
        <input
          type="checkbox"
          checked={terms.taxesIncluded}
          onChange={(event) => onTerms({ ...terms, taxesIncluded: event.currentTarget.checked })}
        />
        Prices include tax
      </label>
      {cluster?.orders_currency === undefined && (
        <Field
          label="Currency"
          name="currency"
          required
          minLength={3}
          maxLength={3}
          value={terms.currency}
          onInput={(event) => onTerms({ ...terms, currency: event.currentTarget.value.toUpperCase() })}
        />
      )}
    </>
  );
}

interface CartLineProps {
  readonly line: Line;
  readonly terms: Terms;
  /** Called with undefined to remove the line. */
  readonly onChange: (line: Line | undefined) => void;
}

function CartLine({ line, terms: { currency, taxRate }, onChange }: CartLineProps) {
  const { product, quantity, firstPrice } = line;
  return (
    <li>
      <strong>{product.name}</strong>
      {/* biome-ignore lint/a11y/noLabelWithoutControl: QuantityInput is its control */}
      <label>
        How many
        <QuantityInput line={line} name={product.name} onChange={(typed) => onChange({ ...line, ...typed })} />
      </label>
      <label>
        Tax (%)
        <input
          {...RATE_INPUT}
          aria-label={`Tax (%): ${product.name}`}
          placeholder={taxRate}
          value={line.taxRate}
          onInput={({ currentTarget }) => onChange({ ...line, taxRate: currentTarget.value })}
        />
      </label>
      <span class="number">{priceText(product.price * quantity, currency)}</span>
      <button
        type="button"
        class="quiet"
        aria-label={`Remove ${product.name} from the cart`}
        onClick={() => onChange(undefined)}
      >
        ×
      </button>
      {isInvalid(line) && (
        <p class="bad-text" role="alert">
          {QUANTITY_RULE}
        </p>
      )}
      {product.price !== firstPrice && (
        <p class="bad-text">
          The price changed from {priceText(firstPrice, currency)} to {priceText(product.price, currency)}.
        </p>
      )}
      {product.price === 0 && <p class="bad-text">This product has no price, so it is invoiced for 0.</p>}
      {product.available < quantity && <p class="bad-text">Only {count(product.available)} left.</p>}
    </li>
  );
}
