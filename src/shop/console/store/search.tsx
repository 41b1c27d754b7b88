import { type Dispatch, type StateUpdater, useState } from "preact/hooks";
import type { StoreCalls } from "./calls.js";
import type { Till } from "./till.js";

interface SearchProps {
  readonly text: string;
  readonly setText: Dispatch<StateUpdater<string>>;
  readonly calls: StoreCalls;
  readonly till: Till;
}

/** The search field. Enter adds the product with exactly that id, which is what a barcode scanner types. */
export function Search({ text, setText, calls, till }: SearchProps) {
  const [problem, setProblem] = useState<string>();
  const scan = async (field: HTMLInputElement): Promise<void> => {
    const typed = field.value;
    const id = typed.trim();
    if (id === "") return;
    // The next scan may begin before the store responds, and must replace this text.
    field.select();
    setProblem(undefined);
    try {
      const product = await calls.product(id);
      if (product === undefined) return;
      if (till.add(product)) setText((now) => (now === typed ? "" : now));
      else setProblem(`${id} wasn't added, because a sale hasn't been confirmed yet.`);
    } catch {
      setProblem(`${id} wasn't added, because the store didn't return it.`);
    }
  };
  return (
    <div class="search">
      <input
        type="search"
        aria-label="Search products"
        placeholder="Search by name, or scan an ID"
        maxLength={200}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
        onKeyDown={({ key, currentTarget }) => key === "Enter" && void scan(currentTarget)}
      />
      {problem !== undefined && (
        <p class="refused" role="alert">
          {problem}
        </p>
      )}
    </div>
  );
}
