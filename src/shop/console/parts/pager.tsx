import { count } from "../../../console/format.js";
import { linkTo } from "../../../console/router.js";
import type { List } from "../shop.js";

interface PagerProps {
  readonly meta: List<unknown>["meta"];
  /** Where the list stands, and by which filters. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
}

/** From page to page of a list, by links. */
export function Pager({ meta, path, query }: PagerProps) {
  const { page, total_pages: pages, previous_cursor: newer, next_cursor: older } = meta;
  if (newer === undefined && older === undefined) return null;
  // By cursors, as rows that arrive meanwhile move all pages but the first.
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
