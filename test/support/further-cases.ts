/** Whether to also run the cases that only repeat a check. `.ci/run --all` sets this. */
export const runsFurtherCases = process.env["FOLIO_TEST_CASES"] === "all";

/**
 * For a slow check that is repeated over several links, transports, versions or kinds of damage. Every run takes the
 * `usual` cases, and FOLIO_TEST_CASES=all adds the `further` ones.
 */
export function withFurtherCases<Case>(usual: readonly Case[], further: readonly Case[]): readonly Case[] {
  return runsFurtherCases ? [...usual, ...further] : usual;
}
