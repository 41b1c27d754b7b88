import axe, { type Result } from "axe-core";
import type { Locator, Page } from "playwright-core";
import type { Test } from "tap";

const STOPS_MAX = 200;

function isFocused(wanted: Locator): Promise<boolean> {
  return wanted.evaluate((element) => element.matches(":focus"));
}

/** Moves the focus to an element with Tab alone, and fails if it can't be reached. */
export async function reach(page: Page, wanted: Locator): Promise<void> {
  await wanted.first().waitFor();
  for (let stop = 0; stop < STOPS_MAX; stop++) {
    if (await isFocused(wanted.first())) return;
    await page.keyboard.press("Tab");
  }
  throw new Error(`${wanted} cannot be reached by Tab`);
}

/** The open dialog, or the page if there is none. */
async function front(page: Page): Promise<Page | Locator> {
  const dialogs = page.locator("dialog[open]");
  return (await dialogs.count()) === 0 ? page : dialogs.last();
}

/** A test is faster than a person. Without another key in between, the page would take two presses for one gesture. */
export async function pressEnter(page: Page): Promise<void> {
  await page.keyboard.press("Shift");
  await page.keyboard.press("Enter");
}

export async function press(page: Page, name: string): Promise<void> {
  await reach(page, (await front(page)).getByRole("button", { name, exact: true }));
  await pressEnter(page);
}

/** Presses the button with this name, and waits for its dialog to open. */
export async function open(page: Page, name: string): Promise<void> {
  const dialogs = page.locator("dialog[open]");
  const before = await dialogs.count();
  await press(page, name);
  await dialogs.nth(before).waitFor();
}

/** Presses the button with this name in the topmost dialog, and waits for that dialog to close. */
export async function close(page: Page, name: string): Promise<void> {
  const dialogs = page.locator("dialog[open]");
  const before = await dialogs.count();
  await press(page, name);
  await dialogs.nth(before - 1).waitFor({ state: "detached" });
}

export async function write(page: Page, label: string, text: string): Promise<void> {
  await reach(page, (await front(page)).getByLabel(label, { exact: true }));
  await page.keyboard.press("ControlOrMeta+A");
  await page.keyboard.type(text);
}

/** Asserts that axe-core finds no accessibility violations on the page, including low contrast. */
export async function requireAccessible(t: Test, page: Page, what: string): Promise<void> {
  if (await page.evaluate("globalThis.axe === undefined")) await page.evaluate(axe.source);
  const found = await page.evaluate<Result[]>(
    "axe.run({ resultTypes: ['violations'] }).then(({ violations }) => violations)",
  );
  const told = found.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`));
  t.same(told, [], `${what} is accessible`);
}
