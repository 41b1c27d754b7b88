import type { NodePorts } from "../../src/tools/cli/launcher/ports.js";

/** The messages to and from a probe: a separate process that runs nodes on folders that may be corrupt. */

export interface ProbeQuestion {
  readonly dataDir: string;
  readonly ports: NodePorts;
  readonly prefixes: readonly string[];
  /** Earlier draws to retry with their idempotency keys. */
  readonly repeats: readonly KeyedDraw[];
}

export interface KeyedDraw {
  readonly prefix: string;
  readonly key: string;
}

/** Everything that a caller can learn from a node about its history. */
export interface Facts {
  /** For each prefix, the responses with its definition, its status and every page of its audit trail. */
  readonly told: readonly string[];
  /** The responses to the retried draws, and whether each was marked as a replay. */
  readonly repeated: readonly string[];
  /** The next numbers, drawn after everything else was asked. */
  readonly next: readonly string[];
}

export type ProbeAnswer =
  | { readonly kind: "served"; readonly facts: Facts }
  /** The node refused the folder with a clear message, either at startup, leaving nothing open, or later. */
  | { readonly kind: "refused"; readonly atStart: boolean; readonly code: string; readonly says: string }
  /** The node failed in any other way. */
  | { readonly kind: "failed"; readonly says: string };
