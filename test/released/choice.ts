/** Chooses among the releases that have a feature, which are given oldest first. */
export type Choice = <Release>(releases: readonly Release[]) => Release[];

/** The release that test/released/upgrade tests. */
export const lastRelease: Choice = (releases) => releases.slice(-1);

/** The other releases, which test/released/other-releases tests. */
export const earlierReleases: Choice = (releases) => releases.slice(0, -1);
