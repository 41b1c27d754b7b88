import { count } from "../../../tools/console/format.js";
import { linkTo } from "../../../tools/console/router.js";
import type { List } from "../shop.js";

interface PagerProps {
  readonly meta: List<unknown>["meta"];
  /** The list's route and filters. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
}

/** Links to a list's previous and next page. */
export function Pager({ meta, path, query }: PagerProps) {
  const { page, total_pages: pages, previous_cursor: newer, next_cursor: older } = meta;
  if (newer === undefined && older === undefined) return null;
  // Links use cursors instead of page numbers, because each new row shifts the contents of the numbered pages. The link
  // to the first page has no cursor, so that it always shows the newest rows.
  const to = (cursor = "") => linkTo([path], { ...query, cursor });
  return (
    <nav class="pager" aria-label="Pages of this list">
      {newer !== undefined && <a href={to(page <= 2 ? "" : newer)}>Newer</a>}
      <span class="aside">
        page {count(page)} of {count(pages)}
      </span>
      {older !== undefined && <a href={to(older)}>Older</a>}
    </nav>
  );
}
