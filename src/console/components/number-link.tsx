import { linkTo } from "../router.js";

/** Links to a number's history. The link names the sequence, because tenants have equal texts. */
export function NumberLink({ prefix, text }: { readonly prefix: string; readonly text: string }) {
  return (
    <a class="full-number" href={linkTo(["numbers"], { q: text, prefix })}>
      {text}
    </a>
  );
}
