import type { ComponentChild } from "preact";
import type { Cluster } from "./api/types.js";
import type { Address } from "./router.js";

/** An entry of the navigation: the console's own, or a plugin's. */
export interface Page {
  /** The first part of its address. */
  readonly name: string;
  readonly title: string;
  /** Absent: every node serves it. */
  readonly isServed?: (cluster: Cluster) => boolean;
  readonly view: (address: Address) => ComponentChild;
}
