import type { ComponentChild } from "preact";
import type { Cluster } from "../admin/responses.js";
import type { Address } from "./router.js";

/** An entry of the navigation: the console's own, or a plugin's. */
export interface Page {
  /** The first segment of the page's route. */
  readonly name: string;
  readonly title: string;
  /** Whether the cluster serves this page. Defaults to always. */
  readonly isServed?: (cluster: Cluster) => boolean;
  readonly view: (address: Address) => ComponentChild;
}
