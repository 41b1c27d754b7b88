/** Chooses among the releases that have a feature, which are given oldest first. */
export type Choice = <Release>(releases: readonly Release[]) => Release[];

/** The releases that every run of CI tests in full. There are always two, so a new release adds no time. */
export const oldestAndLast: Choice = (releases) => releases.filter((_, at) => at === 0 || at === releases.length - 1);

/** The other releases, which `.ci/run --all` adds. */
export const inBetween: Choice = (releases) => releases.slice(1, -1);
