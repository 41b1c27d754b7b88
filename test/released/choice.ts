import { LAST_RELEASE, RELEASES } from "../cluster/harness/earlier-version.js";

/** Chooses among the releases that have a feature, which are given oldest first. */
export type Choice = <Release>(releases: readonly Release[]) => Release[];

/** The release that every run of CI tests in full. */
export const lastRelease: Choice = (releases) => releases.slice(-1);

/** The other releases, which `.ci/run --all` adds. */
export const earlierReleases: Choice = (releases) => releases.slice(0, -1);

/** Tests outside test/released/other-releases start these releases, as well as the last one. */
const USED_BY_NAME = ["65fb1376", "682ae825"];

/** Whether a plain run of CI builds this release. */
function isPlain({ commit }: { readonly commit: string }): boolean {
  return commit === LAST_RELEASE.commit || USED_BY_NAME.includes(commit);
}

export const PLAIN_RELEASES = RELEASES.filter(isPlain);

/** The releases that only `.ci/run --all` builds. */
export const OTHER_RELEASES = RELEASES.filter((release) => !isPlain(release));
