import { readFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { camera, noBrowser, openBrowser } from "../tools/console/browser.js";
import { clusterEnvironment, typist } from "./desk.js";
import { root } from "./page.js";
import { followTutorial, TUTORIAL } from "./tutorial.js";

const PHONE = { width: 390, height: 600 };

/** The reader's numbers have the current year. */
const anyYear = (text: string) => text.replace(/\b(INV|DN-)\d{4}-/g, "$1YYYY-");
/** The orders and the document numbers that a text names. */
const numbersIn = (text: string) => [
  ...new Set(
    anyYear(text)
      .toLowerCase()
      .match(/order \d+|(inv|dn-)yyyy-\d+/g),
  ),
];

/** Takes the tutorial's numbered steps on a phone, and compares each one's numbers with the page's. */
async function buyInBrowser(t: Test, shop: string): Promise<void> {
  const steps = readFileSync(join(root, TUTORIAL), "utf8").match(/^\d\. .*/gm) ?? [];
  const page = await (await openBrowser(t)).newPage({ viewport: PHONE, isMobile: true });
  const shoot = camera(page, { isViewport: true });
  const shelf = page.getByRole("heading", { name: "Shop" });
  const press = (name: string) =>
    Promise.all([page.waitForEvent("load"), page.getByRole("button", { name, exact: true }).click()]);
  const order = async (lamps: number, teapots: number) => {
    await page.getByLabel("Lamp").fill(String(lamps));
    await page.getByLabel("Teapot").fill(String(teapots));
    await page.getByPlaceholder("Your name").fill("Grace Hopper");
    await page.getByPlaceholder("Your e-mail").fill("grace@example.com");
    await press("Order");
  };
  const goBackToShop = async () => {
    while ((await shelf.count()) === 0 && page.url() !== "about:blank") await page.goBack();
  };
  const endsStep = async (outcome: RegExp) => {
    const [step = "no step", text] = [steps.shift(), await page.locator("body").innerText()];
    t.match(text, outcome, step);
    t.same(numbersIn(text), numbersIn(step), "the reader gets the step's numbers");
    t.equal(await page.evaluate("document.documentElement.scrollWidth"), PHONE.width, "the page has the phone's width");
    await shoot("tutorial-step");
  };

  await page.goto(shop);
  await shoot("tutorial-shop");
  await order(1, 0);
  await press("pay");
  await endsStep(/39\.90 EUR, confirmed/);
  await page.getByRole("link", { name: "Invoice" }).click();
  await page.getByText("Grace Hopper").waitFor();
  await shoot("tutorial-invoice");

  await goBackToShop();
  t.match(await page.locator("form").innerText(), "Lamp, 39.90 (2 left)", "Back shows the current stock");
  await order(0, 3);
  await endsStep(/2 available, 3 requested/);

  await goBackToShop();
  await order(0, 1);
  await press("pay");
  await press("cancel");
  await endsStep(/24\.50 EUR, cancelled/);

  await page.getByRole("link", { name: "Back to the shop" }).click();
  // This browser keeps no pages in memory. Others announce a restored page with this event.
  const key = () => page.locator("[name=key]").inputValue();
  const usedKey = await key();
  await Promise.all([
    page.waitForEvent("framenavigated"),
    page.evaluate(`void setTimeout(() => dispatchEvent(new PageTransitionEvent("pageshow", { persisted: true })))`),
  ]);
  t.not(await key(), usedKey, "a form that is restored from memory gets a new key");
  await order(0, 1);
  for (const step of ["pay", "deliver", "return"]) await press(step);
  await endsStep(/Refunded with credit note/);
  t.same(steps, [], "every step was taken");
}

t.test("a reader follows the shop's tutorial on a new cluster, in a browser", { skip: noBrowser }, async (t) => {
  const printed = await followTutorial(t, await clusterEnvironment(t, await typist(t)), buyInBrowser);
  for (const { shown, output } of printed) t.same(numbersIn(output), numbersIn(shown), shown, { output });
});
