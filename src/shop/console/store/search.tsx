import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { readAgain } from "../../../tools/console/read-again.js";
import { KeyNeeded, type Product, type StoreCalls } from "./calls.js";
import { SkipToSell } from "./cart-panel.js";
import { type Burst, listenForScans } from "./scanner.js";
import type { Till } from "./till.js";

const MISSES_MAX = 5;

interface SearchProps {
  readonly text: string;
  readonly setText: (text: string) => void;
  readonly calls: StoreCalls;
  readonly till: Till;
}

/** An id whose product wasn't added. */
interface Miss {
  readonly id: string;
  readonly message: string;
}

/** Adds products by their ids, and remembers what became of the attempts. */
function useAdding(calls: StoreCalls, till: Till) {
  // A clerk scans without looking, so a message outlasts the following scans, until the cart is sold.
  const [misses, setMisses] = useState<readonly Miss[]>([]);
  const [added, setAdded] = useState<{ readonly name: string; readonly turn: number }>();
  useLayoutEffect(() => void (till.isBusy && setMisses([])), [till.isBusy]);
  const report = (id: string, ...messages: string[]) =>
    setMisses((before) =>
      [...before.filter((miss) => miss.id !== id), ...messages.map((message) => ({ id, message }))].slice(-MISSES_MAX),
    );
  const put = (product: Product): void => {
    const { productId, name } = product;
    const isAdded = till.add(product);
    report(productId, ...(isAdded ? [] : [`${name} wasn't added, because a sale hadn't been confirmed yet.`]));
    if (isAdded) setAdded((before) => ({ name, turn: (before?.turn ?? 0) + 1 }));
  };
  /**
   * Adds the product with this id, or else the one with the id `otherwise`.
   * @param maySearch if the text is no id but matches products, it is a search, and needs no message
   * @returns the id of the product that was found
   */
  const lookUp = async (id: string, { otherwise = id, maySearch = false } = {}): Promise<string | undefined> => {
    const hasOther = otherwise !== id;
    try {
      const product = (await calls.product(id)) ?? (hasOther ? await calls.product(otherwise) : undefined);
      if (product !== undefined) put(product);
      else if (hasOther) report(otherwise, `Nothing was added, because no product has the ID ${id} or ${otherwise}.`);
      else if (!maySearch || (await calls.products(id, 0, 1)).products.length === 0)
        report(id, `${id} wasn't added, because no product has this ID.`);
      return product?.productId;
    } catch (error) {
      const cause = error instanceof KeyNeeded ? "the till needs a valid API key" : "the store didn't return it";
      report(id, `${id} wasn't added, because ${cause}.`);
      return undefined;
    }
  };
  const add: typeof lookUp = (...what) => till.whileAdding(() => lookUp(...what));
  return { add, added, misses, dismiss: () => setMisses([]) };
}

/** The search field, and the scans that failed. A scan, or Enter in the field, adds the product with exactly that id. */
export function Search({ text, setText, calls, till }: SearchProps) {
  const { add, added, misses, dismiss } = useAdding(calls, till);
  /** Enter means the whole text, however it was typed. Only if that is no id, it may be a search followed by a scan. */
  const enter = async (field: HTMLInputElement, scan: Burst | undefined): Promise<void> => {
    const typed = field.value;
    const whole = typed.trim();
    if (whole === "") return;
    // The next id may be typed before the store responds, and must replace this text.
    field.select();
    // A scanner that types with Alt and the keypad presses other keys than the characters that the field gets.
    const scanned = scan !== undefined && typed.includes(scan.text) ? scan.text.trim() : undefined;
    const found = await add(whole, { otherwise: scanned ?? whole, maySearch: scan === undefined });
    if (found === undefined) readAgain();
    const isUntouched = field.value === typed && field.selectionStart === 0;
    if (!isUntouched || (found === undefined && scanned !== whole)) return;
    // The next key may come before the next render.
    field.value = found === whole || scanned === whole ? "" : (scan?.before ?? "");
    setText(field.value);
  };
  const input = useRef<HTMLInputElement>(null);
  const latest = useRef({ add, enter });
  latest.current = { add, enter };
  useLayoutEffect(
    () =>
      listenForScans(input.current as HTMLInputElement, {
        onScan: (id) => void latest.current.add(id),
        onSearch: (field, scan) => void latest.current.enter(field, scan),
      }),
    [],
  );
  return (
    <div class="search">
      <input
        ref={input}
        type="search"
        aria-label="Search products"
        placeholder="Search by name, or scan an ID"
        maxLength={200}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <SkipToSell till={till} />
      <div class="unseen" aria-live="polite">
        {/* A new element is announced even if the same product is scanned again. */}
        {added !== undefined && <p key={added.turn}>{added.name} was added to the cart.</p>}
      </div>
      {misses.length > 0 && (
        <div class="notice misses">
          <div role="alert">
            {misses.map(({ id, message }) => (
              <p key={id}>{message}</p>
            ))}
          </div>
          <button type="button" onClick={dismiss}>
            Dismiss
          </button>
        </div>
      )}
    </div>
  );
}
