import { LoadState } from "../components/feedback.js";
import { loadBundle } from "../load-bundle.js";
import { useLoaded } from "../state.js";

/** Loads the Month-end page's bundle, and then shows the page. */
export function MonthEndOnDemand({ query }: { readonly query: URLSearchParams }) {
  const bundle = useLoaded(() => loadBundle(import("./month-end-page.js")), "month-end");
  return bundle.value === undefined ? <LoadState of={bundle} /> : <bundle.value.MonthEndPage query={query} />;
}
