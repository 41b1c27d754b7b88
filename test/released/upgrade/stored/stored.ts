import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";

/**
 * A kind of state that a release creates, and that an upgrade must keep.
 * `skipped` is the safety distance if the cluster was restored after `create`, and otherwise 0.
 */
export interface Stored {
  /** The first level that can store this state. */
  readonly level: number;
  /** The first version that can, if earlier ones of that level can't. */
  readonly since?: string;
  create(cluster: LocalCluster): Promise<void>;
  /** Checks that every node still has the state. This runs after each restart, so it must be repeatable. */
  check(t: Test, cluster: LocalCluster, skipped: number): Promise<void>;
  /** Runs once, after the upgrade, to check that commands can build on the state. It may change the state. */
  use(t: Test, cluster: LocalCluster, skipped: number): Promise<void>;
}
