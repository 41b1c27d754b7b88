export interface Harmless {
  /** Matches the names that the test reports, such as `sequence.Command.provenance.region = "text"`. */
  readonly additions: RegExp;
  /** Why a node of the last release still makes the same decisions and writes the same rows. */
  readonly reason: string;
}

/**
 * The additions that `levelOf` doesn't have to hold back, by the commit of the release that lacks them. Only the last
 * release's count. Replace the older ones when you add the first entry after it.
 */
export const HARMLESS: Readonly<Record<string, readonly Harmless[]>> = {};
