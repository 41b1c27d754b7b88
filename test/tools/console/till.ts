import type { Locator, Page } from "playwright-core";
import type { Test } from "tap";
import type { StockCommand } from "../../../src/shop/domain/inventory/command.js";
import type { Product } from "../../../src/shop/domain/inventory/state.js";
import { until } from "../../cluster/harness/wait.js";
import { stockOf } from "../../shop/api/inventory/stock-edge.js";
import { centralNodeWith, openStore } from "../../shop/backend/lone-store.js";
import { camera } from "./browser.js";

const PHONE = { width: 390, height: 780 };
const DESKTOP = { width: 1366, height: 780 };
const KETTLE = "Café kettle <b>& filter</b>";

/** Opens the till of a store with two pages of products. Its only share is 3 of the 10 lamps. */
export async function openTill(
  t: Test,
  page: Page,
  more: readonly Pick<Product, "productId" | "name" | "price">[] = [],
) {
  const centre = await centralNodeWith(3);
  const change = (body: StockCommand["body"]) => stockOf(centre).change({ author: undefined, body });
  const products = [
    ...Array.from({ length: 60 }, (_, index) => ({ productId: `M-${10 + index}`, name: `Mug ${10 + index}` })),
    { productId: "Z", name: KETTLE },
    ...more,
  ].map((product) => ({ available: 439, price: 12.5, version: 0, ...product }));
  await change({ $case: "create", value: { products } });
  const store = await openStore(t, centre, t.testdir());
  t.teardown(async () => {
    await page.goto("about:blank");
    await store.stop();
  });
  await page.setViewportSize(PHONE);
  await page.goto(`http://127.0.0.1:${await store.app.listenAt("127.0.0.1", 0)}/`);
  const photograph = camera(page, { isViewport: true });
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const isInView = async (locator: Locator) => {
    const box = await locator.boundingBox();
    return box !== null && box.y >= 0 && box.y + box.height <= PHONE.height;
  };
  return {
    store,
    button,
    change,
    setPrice: (productId: string, price: number) =>
      change({ $case: "set", value: { products: [{ productId, price }] } }),
    stock: (id: string) => centre.inventory.tables.product(id),
    add: (name: string) => button(`Add ${name} to the cart`).click(),
    see: (text: string | RegExp) => page.getByText(text).first().waitFor(),
    sold: page.getByRole("region", { name: "Sold" }),
    /** Searches, and waits until the list has this many products. */
    search: async (text: string, matches: number) => {
      await page.getByRole("searchbox").fill(text);
      const rows = page.getByRole("region", { name: "Products" }).getByRole("listitem");
      await until(async () => (await rows.count()) === matches);
    },
    /** Asserts that the page fits the screen, and that `wanted` can be seen without scrolling. */
    shows: async (name: string, wanted: Locator) => {
      for (const size of [DESKTOP, PHONE]) {
        await page.setViewportSize(size);
        const width = await page.evaluate<number>("document.documentElement.scrollWidth");
        t.same([width <= size.width, await isInView(wanted)], [true, true], `${name}, ${size.width} pixels wide`);
        for (const colorScheme of ["dark", "light"] as const) {
          await page.emulateMedia({ colorScheme });
          await photograph(`till-${name}-${size.width}-${colorScheme}`);
        }
      }
    },
  };
}

type Till = Awaited<ReturnType<typeof openTill>>;

async function sellOnline(t: Test, page: Page, { add, button, search, see, shows, sold, stock }: Till): Promise<void> {
  await see("Connected to central stock.");
  for (const name of ["Lamp", "Mug 10", "Mug 11", "Mug 12", "Mug 13", "Mug 40"]) await add(name);
  await shows("cart", button("Sell for 63.50"));
  await button("Remove Mug 10").click();
  await see("Sell for 51.00");
  await button("Empty the cart").click();

  await add("Lamp");
  await add("Mug 10");
  // The kettle is on the second page.
  await search("KETTLE cafe", 1);
  await add(KETTLE);
  await page.getByLabel(`How many: ${KETTLE}`).fill("2");
  await page.getByLabel("How many: Mug 10").fill("500");
  const warnings = page.getByRole("region", { name: "Cart" }).getByText(/left$/);
  await see("Only 439 left");
  t.equal(await warnings.count(), 1, "only the line that exceeds the stock has a warning");
  await shows("short", warnings);
  await button("Sell for 6,276.00").click();
  await sold.getByText("Total 26.00").waitFor();
  await see("Not sold. Insufficient inventory");
  await shows("rejected", sold);
  await button("Remove Mug 10").click();
  await see("Z · 437 left");
  await shows("sold", sold);
  t.same(await sold.getByRole("listitem").allTextContents(), ["1 × Lamp 1.00", `2 × ${KETTLE} 25.00`]);
  t.match(["A", "Z", "M-10"].map(stock), [{ available: 6 }, { available: 437 }, { available: 439 }]);
  await button("Next customer").click();
}

async function scanAndReprice(t: Test, page: Page, { add, button, search, see, setPrice }: Till): Promise<void> {
  const field = page.getByRole("searchbox");
  const scan = async (text: string) => {
    await field.fill(text);
    await field.press("Enter");
  };
  // M-1 is only the start of several ids.
  const lookedUp = page.waitForResponse("**/api/inventory/M-1");
  await scan("M-1");
  await lookedUp;
  await scan("M-11");
  await see("Sell for 12.50");
  await until(async () => (await field.inputValue()) === "");
  await search("", 50);
  await setPrice("M-11", 10);
  await see("Sell for 10.00");
  await add("Mug 11");
  await t.resolves(see("Sell for 20.00"), "an open line follows the list's price");
  await button("Empty the cart").click();
}

async function sellOffline(t: Test, page: Page, till: Till): Promise<void> {
  const { add, button, search, see, setPrice, shows, sold, stock, store } = till;
  // The connection breaks during a sale, whose outcome the store can't learn until it is back online.
  await search("kettle", 1);
  await add(KETTLE);
  store.line.cutAtNextCall();
  await button("Sell for 12.50").click();
  await see("This may have gone through.");
  t.ok(await button(`Remove ${KETTLE}`).isDisabled(), "a line that may have been sold can't be removed");

  await search("mug 69", 1);
  await see("M-69 · None set aside");
  t.ok(await button("Add Mug 69 to the cart").isDisabled());
  t.match((await store.call("GET", "/v1/store/inventory?search=mug+69")).body, {
    products: [{ available: 439 }],
    pagination: { total_count: 1 },
  });
  await search("", 50);
  await see("A · 3 set aside");
  await add("Lamp");
  await shows("offline", button("Sell for 1.00"));
  await button("Empty the cart").click();
  await add("Lamp");
  await button("Sell for 1.00").click();
  await sold.getByText("Total 1.00").waitFor();
  await see("1 sale is waiting to sync.");
  await see("A · 2 set aside");

  store.line.mend();
  await page.getByText("Connected to central stock.", { exact: true }).waitFor();
  await setPrice("Z", 99);
  await search("filter", 1);
  await see("99.00");
  await button("Send again").click();
  await sold.getByText("(an earlier sale)").waitFor();
  t.match(await sold.textContent(), "(an earlier sale) 12.50", "a line that may have been sold keeps its price");
  t.equal(await sold.getByText("Total 1.00").count(), 1, "the earlier customer's line isn't in this one's total");
  t.match(["A", "Z"].map(stock), [{ available: 6, setAside: 2 }, { available: 436 }]);
}

/** A clerk's work at a store's till, at a phone's width. It takes over the page of another test's browser. */
export async function sellOnPhone(t: Test, page: Page): Promise<void> {
  const till = await openTill(t, page);
  await sellOnline(t, page, till);
  await scanAndReprice(t, page, till);
  await sellOffline(t, page, till);
  await page.route("**/api/sync/status", (route) => route.abort());
  await till.see("stock and prices aren't being updated");
  await till.shows("no-store", page.locator(".products.stale").getByRole("listitem").first());
  await page.unroute("**/api/sync/status");
  await page.getByRole("searchbox").fill("");
  const json = { products: [], pagination: { offset: 0, limit: 50, total_count: 0 } };
  await page.route("**/api/inventory?*", (route) => route.fulfill({ json }));
  await t.resolves(till.see(/no products yet\. Add some on the Stock page/), "an empty till says how to add products");
  await page.unroute("**/api/inventory?*");
}
