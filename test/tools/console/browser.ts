import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Browser, chromium, type Page } from "playwright-core";
import type { Test } from "tap";

/** The usual paths of Chromium or Chrome on Linux, macOS and Windows. The CHROMIUM variable takes precedence. */
const PLACES = [
  process.env["CHROMIUM"],
  // The same engine without the browser's own interface, which takes more CPU time than our pages do.
  "/usr/bin/chromium-headless-shell",
  "/usr/bin/chromium",
  "/usr/bin/chromium-browser",
  "/usr/bin/google-chrome",
  "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
  "C:\\Program Files\\Google\\Chrome\\Application\\chrome.exe",
];

const executablePath = PLACES.find((path) => path !== undefined && existsSync(path));

/** The reason to skip browser tests; false if a browser is installed or required. */
export const noBrowser: string | false =
  executablePath !== undefined || process.env["FOLIO_TEST_ALL"] === "1"
    ? false
    : "left out: there is no Chromium here; CHROMIUM may name one";

/**
 * The timeout for one browser action. It is only meant to catch hangs: Playwright's default is too short for a busy
 * machine.
 */
export const STEP_TIMEOUT_MS = 90_000;

/** Its pages wait STEP_TIMEOUT_MS for each action. */
export async function openBrowser(t: Test): Promise<Pick<Browser, "newPage">> {
  if (executablePath === undefined) throw new Error("there is no Chromium");
  // Chromium's sandbox doesn't work as root or in most containers. Going without is safe, since we only load Folio.
  const browser = await chromium.launch({ executablePath, args: ["--no-sandbox"] });
  t.teardown(() => browser.close());
  return {
    newPage: async (options) => {
      const page = await browser.newPage(options);
      page.setDefaultTimeout(STEP_TIMEOUT_MS);
      return page;
    },
  };
}

const HEIGHT_MAX = 1600;

/**
 * Returns a function that saves a numbered screenshot in the folder FOLIO_SCREENSHOTS, or does nothing if that variable
 * isn't set. The manual's screenshots are made this way.
 * @param isViewport only show what is on the screen, not the whole page
 * @param showsHealth keep the header's health indicator
 */
export function camera(page: Page, { isViewport = false, showsHealth = false } = {}): (name: string) => Promise<void> {
  const folder = process.env["FOLIO_SCREENSHOTS"];
  let taken = 0;
  return async (name) => {
    if (folder === undefined) return;
    const path = join(folder, `${String(++taken).padStart(2, "0")}-${name}.png`);
    // Hide the health indicator, which is meaningless for a test's node, and toasts, which would cover the page.
    const style = `${showsHealth ? "" : ".health,"} .toast { display: none }`;
    const hasDialog = (await page.getByRole("dialog").count()) > 0;
    const height = Math.min(HEIGHT_MAX, await page.evaluate<number>("document.body.offsetHeight"));
    const whole = { fullPage: true, clip: { x: 0, y: 0, width: page.viewportSize()?.width ?? 0, height } };
    await page.screenshot({ path, style, ...(!hasDialog && !isViewport && whole) });
  };
}
