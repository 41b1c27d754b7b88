/**
 * For a slow check that is repeated over several links, transports or kinds of damage. Every run takes the `usual`
 * cases, and FOLIO_TEST_CASES=all, as in `.ci/run --all`, adds the `further` ones.
 */
export function withFurtherCases<Case>(usual: readonly Case[], further: readonly Case[]): readonly Case[] {
  return process.env["FOLIO_TEST_CASES"] === "all" ? [...usual, ...further] : usual;
}
