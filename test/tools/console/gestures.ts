import type { Locator, Page } from "playwright-core";

/** Tells the page that its tab has the focus again. A headless browser's tabs never lose it. */
export async function returnToTab(page: Page): Promise<void> {
  await page.evaluate("dispatchEvent(new Event('focus'))");
}

/** Clicks a button, waits for `meanwhile`, and then completes the double click on whatever is at that place. */
export async function doubleClick(page: Page, button: Locator, meanwhile: () => Promise<unknown>): Promise<void> {
  await button.click();
  await meanwhile();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
}

/**
 * Presses Enter, waits for `meanwhile`, and presses it again. Each press carries its own time, so the page sees them
 * `gapMs` apart however busy the machine is.
 */
export async function enterTwice(page: Page, meanwhile: () => Promise<unknown>, gapMs = 120): Promise<void> {
  const session = await page.context().newCDPSession(page);
  const press = async (atMs: number) => {
    const key = { key: "Enter", windowsVirtualKeyCode: 13, timestamp: atMs / 1000 };
    await session.send("Input.dispatchKeyEvent", { type: "keyDown", text: "\r", ...key });
    await session.send("Input.dispatchKeyEvent", { type: "keyUp", ...key });
  };
  const firstAtMs = Date.now();
  await page.keyboard.press("Shift");
  await press(firstAtMs);
  await meanwhile();
  await press(firstAtMs + gapMs);
  await session.detach();
}

/** Takes the dialog "Set the next number" back over drawn numbers, up to its last click. */
export async function forceReset(dialog: Locator): Promise<void> {
  await dialog.getByLabel("Go back").check();
  await dialog.getByRole("button", { name: "Set number" }).click();
  // The rejection is shown after the form has read the counter again.
  await dialog.getByRole("alert").waitFor();
  await dialog.getByLabel("Force it").check();
}
