import { inTenant } from "../access.js";
import { linkTo } from "../router.js";
import { useShared } from "../state.js";

/** The sequence or pattern whose records a page shows. */
export function usePattern(query: URLSearchParams): string {
  const shared = useShared();
  return inTenant(shared, query.get("prefix") ?? "") || shared.patterns[0];
}

/** Tabs for an API key with several prefix patterns, because the API lists records for only one pattern at a time. */
export function Patterns({ page, shown }: { readonly page: string; readonly shown: string }) {
  const { patterns } = useShared();
  if (patterns.length === 1) return null;
  return (
    <nav class="tabs" aria-label="Your key's sequences">
      {patterns.map((prefix) => (
        <a key={prefix} href={linkTo([page], { prefix })} aria-current={prefix === shown || undefined}>
          {prefix}
        </a>
      ))}
    </nav>
  );
}
