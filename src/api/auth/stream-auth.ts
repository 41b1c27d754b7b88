/**
 * A stream may outlive the key or the token that it began with.
 * @param isStillAuthorized whether its caller would still be let in: asked before each page
 * @returns the pages up to then
 */
export async function* whileAdmitted<Page>(
  pages: AsyncIterable<Page>,
  isStillAuthorized: () => Promise<boolean>,
): AsyncGenerator<Page, void, undefined> {
  for await (const page of pages) {
    if (!(await isStillAuthorized())) return;
    yield page;
  }
}
