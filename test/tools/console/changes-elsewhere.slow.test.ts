import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { yearsAgo } from "../../support/clock.js";
import { noBrowser } from "./browser.js";
import { openEveryWrite, WHY } from "./every-write.js";
import { returnToTab } from "./gestures.js";

const MONTH = `${yearsAgo(2)}-03`;

t.test("reading a page again doesn't change what the user is doing", { skip: noBrowser }, async (t) => {
  const { api, page, go, see, button, prepare } = await openEveryWrite(t);
  const dialog = page.getByRole("dialog");
  const voidNumber = (counter: number) => api("void", { prefix: "M", counter, reason: `elsewhere ${counter}` });
  await api("config/M", { format_template: "M-{SEQ}", reset_rule: "never" });
  await api("batch", { prefix: "M", count: 9, document_date: `${MONTH}-01` });
  const row = page.getByRole("row", { name: /^M / });
  const showsGaps = (gaps: number) => row.getByRole("cell", { name: String(gaps), exact: true }).waitFor();

  await t.test("a quantity that is typed key by key keeps its decimal point", async (t) => {
    await api("products", { products: [{ product_id: "pen", name: "Pen", price: 2, available: 50 }] }, "PUT");
    await prepare(["orders/new", "Add Pen to the cart", { Ada: true }, ""]);
    const quantity = page.getByLabel("How many: Pen");
    await quantity.fill("");
    await quantity.pressSequentially("1.");
    // The page is rendered again whenever a poll returns.
    for (const _ of [1, 2]) await page.waitForResponse("**/api/v1/cluster");
    await page.keyboard.type("5");
    t.equal(await quantity.inputValue(), "1.5");
  });

  await t.test("an open dialog doesn't go on to void a number that was confirmed elsewhere", async (t) => {
    await prepare(["numbers?q=B000001", "Void", WHY, ""]);
    await api("confirm", { prefix: "B", full_number: "B000001" });
    await returnToTab(page);
    await page.locator("h2", { hasText: "B000001 of B confirmed" }).waitFor();
    t.equal(await dialog.count(), 0);
  });

  await t.test("a reservation's dialog doesn't name the numbers of another", async (t) => {
    await api("reservations", { prefix: "HELD", ttl_seconds: 9000 });
    await prepare(["sequences/HELD", "Use", {}, ""]);
    t.equal(await dialog.getByRole("heading").textContent(), "Use HELD000001 of HELD");
  });

  await t.test("a compared file that has changed on disk must be chosen again", async (t) => {
    const folder = await mkdtemp(join(tmpdir(), "folio-list-"));
    t.teardown(() => rm(folder, { recursive: true }));
    const file = join(folder, "books.csv");
    await writeFile(file, "number\nM-1\n");
    await prepare(["sequences/M", "Compare a list", {}, ""]);
    await dialog.locator("[type=file]").setInputFiles(file);
    await see("in the list,");
    await rm(file);
    await returnToTab(page);
    t.match(await dialog.getByRole("alert").textContent(), /^books\.csv can't be read.*Choose it again\.$/);
  });

  await t.test("a stock list's preview is only read again if it has failed", async (t) => {
    await prepare(["stock", "Import a list", {}, ""]);
    const products = "**/api/v1/products**";
    await page.route(products, (route) => route.fulfill({ status: 500, json: {} }));
    const buffer = Buffer.from("SKU,Name,Stock,Price\nmug,Mug,10,9.50\n");
    await dialog.locator("[type=file]").setInputFiles({ name: "list.csv", mimeType: "text/csv", buffer });
    await dialog.getByRole("alert").waitFor();
    await page.unroute(products);
    await returnToTab(page);
    await t.resolves(dialog.getByRole("table").first().waitFor());
  });

  await t.test("a report says that an earlier print is outdated, even if the page is current", async (t) => {
    await api("periods/M/close", { period: MONTH, mode: "soft", reason: "a test" });
    const warning = page.getByText("Replace any copy that you printed or saved before.");
    const save = () => Promise.all([page.waitForEvent("download"), button(/^Save/).click()]);
    const pages = [
      [`sequences/M/${MONTH}`, () => see("elsewhere 1")],
      [`month-end?month=${MONTH}`, () => showsGaps(2)],
    ] as const;
    for (const [place, [path, showsVoid]] of pages.entries()) {
      await go(path);
      await page.reload();
      await save();
      t.equal(await warning.count(), 0, path);
      await voidNumber(place + 1);
      // This is all that a phone's browser does when it shows a tab again.
      await page.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
      await showsVoid();
      await save();
      t.equal(await warning.count(), 1, path);
    }
  });

  await t.test("Month-end closes what its dialog first named, and nothing that has changed", async (t) => {
    await api("periods/M/close", { period: MONTH, mode: "open", reason: "a test" });
    await prepare([`month-end?month=${MONTH}`, /^Close \d+ ready/, {}, ""]);
    const title = await dialog.getByRole("heading").textContent();
    await dialog.getByLabel("Mode").selectOption("Close permanently");
    await api("config/LATE", {});
    await voidNumber(3);
    await returnToTab(page);
    await page.locator("a", { hasText: /^LATE$/ }).waitFor();
    t.equal(await dialog.getByRole("heading").textContent(), title);
    await button("Close permanently").click();
    await t.resolves(see("M wasn't closed: its report has changed"));
  });

  await t.test("a node that rejects the page's address says why", async (t) => {
    await page.route("**/api/v1/**", async (route) => {
      const headers = { ...route.request().headers(), host: "folio.example" };
      await route.fulfill({ response: await route.fetch({ headers }) });
    });
    t.teardown(() => page.unrouteAll({ behavior: "ignoreErrors" }));
    await page.evaluate("sessionStorage.clear()");
    await go("sequences");
    await page.reload();
    const reason = "because the Host header is not localhost or a loopback address";
    t.match(await page.locator(".locked").first().textContent(), reason);
    await button("Sign in").click();
    t.match(await dialog.textContent(), reason);
  });
});
