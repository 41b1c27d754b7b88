export function ProductSearch({ text, onText }: { readonly text: string; readonly onText: (text: string) => void }) {
  return (
    <input
      type="search"
      aria-label="Find a product"
      placeholder="Product name or id"
      maxLength={200}
      value={text}
      onInput={(event) => onText(event.currentTarget.value)}
    />
  );
}
