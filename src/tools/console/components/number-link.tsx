import { linkTo } from "../router.js";

/** Links to a number's history. The link includes the sequence, because two tenants can both have an INV2026-0001. */
export function NumberLink({ prefix, text }: { readonly prefix: string; readonly text: string }) {
  return (
    <a class="full-number" href={linkTo(["numbers"], { q: text, prefix })}>
      {text}
    </a>
  );
}
