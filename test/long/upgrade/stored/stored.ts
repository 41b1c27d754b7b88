import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/cli/launcher/launcher.js";

/**
 * A kind of state that a release creates, and that an upgrade must keep.
 * `skipped` is the safety distance if the cluster was restored after `create`, and otherwise 0.
 */
export interface Stored {
  /** The first level that has it. */
  readonly level: number;
  create(cluster: LocalCluster): Promise<void>;
  /** Asks every node about it. This runs after each restart, so it must leave the state as it is. */
  check(t: Test, cluster: LocalCluster, skipped: number): Promise<void>;
  /** Uses it once, after the upgrade. */
  use(t: Test, cluster: LocalCluster, skipped: number): Promise<void>;
}
