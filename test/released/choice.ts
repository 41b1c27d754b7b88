/** Chooses among the releases that have a feature, which are given oldest first. */
export type Choice = <Release>(releases: readonly Release[]) => Release[];

/** The release that every run of CI tests in full. */
export const lastRelease: Choice = (releases) => releases.slice(-1);

/** The other releases, which `.ci/run --all` adds. */
export const earlierReleases: Choice = (releases) => releases.slice(0, -1);
