import { LoadState } from "../components/feedback.js";
import { loadBundle } from "../load-bundle.js";
import type { Address } from "../router.js";
import { useLoaded } from "../state.js";

/** Loads the Dashboard's bundle, and then shows the page. */
export function DashboardOnDemand(address: Address) {
  const bundle = useLoaded(() => loadBundle(import("./dashboard.js")), "dashboard");
  return bundle.value === undefined ? <LoadState of={bundle} /> : <bundle.value.Dashboard {...address} />;
}
