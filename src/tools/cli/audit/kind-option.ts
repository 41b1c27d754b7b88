import { Option } from "@commander-js/extra-typings";
import { AUDIT_CHOICES } from "../../../sequence/public/reports.js";

/** The filter that `audit` and `events` share. */
export function kindOption() {
  const description = "filter by kind; `cluster` selects changes to API keys, membership and the cluster clock";
  return new Option("--kind <kind>", description).choices(AUDIT_CHOICES);
}
