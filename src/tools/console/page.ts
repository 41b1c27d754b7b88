import type { ComponentChild } from "preact";
import type { Cluster, FoundNumbers } from "../api-calls/responses.js";
import type { Access } from "./access.js";
import type { Address } from "./router.js";

/** An entry of the navigation: the console's own, or a plugin's. */
export interface Page {
  /** The first segment of the page's route. */
  readonly name: string;
  /** Other first segments that open this page, so that links to them keep working. */
  readonly aliases?: readonly string[];
  readonly title: string;
  /** Whether the cluster serves this page. Defaults to always. */
  readonly isServed?: (cluster: Cluster) => boolean;
  /** Whether to show the page for this API key and tenant. Defaults to always. */
  readonly isOffered?: (access: Access) => boolean;
  readonly view: (address: Address) => ComponentChild;
  /** What the page adds to a number that a search found, such as a link to its document. */
  readonly numberNote?: (found: FoundNumbers["numbers"][number]) => ComponentChild;
}

/** Saves a file by clicking a temporary download link, the only way that all browsers support. */
export function saveAs(file: Blob, name: string): void {
  const url = URL.createObjectURL(file);
  const link = document.createElement("a");
  link.href = url;
  link.download = name;
  link.click();
  URL.revokeObjectURL(url);
}
