const QUANTITY_MAX = 999_999;

/** A cart line's quantity, as its field shows it. */
export interface Quantity {
  /** 0 while the field's text is invalid. */
  readonly quantity: number;
  /** The field's text, if it is no quantity. A cart with such a line can't be sold or ordered. */
  readonly invalidText?: string | undefined;
}

export function isInvalid({ invalidText }: Quantity): boolean {
  return invalidText !== undefined;
}

export function oneMore({ quantity }: Quantity): Quantity {
  return { quantity: quantity + 1, invalidText: undefined };
}

function readQuantity(text: string): Quantity {
  const quantity = /^\d+$/.test(text) ? Number(text) : 0;
  return quantity >= 1 && quantity <= QUANTITY_MAX
    ? { quantity, invalidText: undefined }
    : { quantity: 0, invalidText: text };
}

interface QuantityProps {
  readonly line: Quantity;
  /** The product's name. */
  readonly name: string;
  readonly isDisabled?: boolean;
  readonly onChange: (quantity: Quantity) => void;
}

export function QuantityInput({ line, name, isDisabled = false, onChange }: QuantityProps) {
  return (
    <input
      type="number"
      inputMode="numeric"
      min={1}
      aria-label={`How many: ${name}`}
      aria-invalid={isInvalid(line)}
      // A number never equals the field's text, so each render would rewrite "1." as "1", and 1.5 would become 15.
      value={line.invalidText ?? String(line.quantity)}
      disabled={isDisabled}
      onInput={({ currentTarget }) => onChange(readQuantity(currentTarget.value))}
    />
  );
}

export const QUANTITY_RULE = "Enter a whole number from 1 to 999,999, or remove the line.";
/** The label of the button that an invalid quantity blocks. */
export const CORRECT_QUANTITY = "Correct the quantity";
