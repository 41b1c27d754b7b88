import type { Page, Route } from "playwright-core";
import t, { type Test } from "tap";
import { until } from "../../cluster/harness/wait.js";
import { noBrowser, openBrowser, STEP_TIMEOUT_MS } from "./browser.js";
import { enterTwice, returnToTab } from "./gestures.js";
import { reach, requireAccessible } from "./keyboard.js";
import { openTill } from "./till.js";

const BARCODE = "4006381333931";
const PRODUCTS = [
  { productId: "CAM 1/b", name: "Camera", price: 200 },
  { productId: "B-TV", name: "Television", price: 500 },
  { productId: BARCODE, name: "Pen", price: 2 },
  { productId: "17", name: "Soap", price: 3 },
  { productId: "7", name: "Sponge", price: 4 },
  { productId: "3931", name: "Pencil", price: 1 },
  { productId: "CAFÉ-1", name: "Coffee", price: 6 },
];

/** A key that is pressed `gapMs` after the last one. Without `text`, it types nothing. */
interface Stroke {
  readonly key?: string;
  readonly text?: string;
  readonly gapMs: number;
  readonly modifiers?: number;
  readonly autoRepeat?: boolean;
}

const ALT = 1;

/** The keys of a text, in which "\r" is Enter. */
function strokes(text: string, gapMs: number): Stroke[] {
  return [...text].flatMap((character) =>
    /[A-Z]/.test(character)
      ? [
          { key: "Shift", gapMs },
          { key: character, text: character, gapMs: 0 },
        ]
      : [{ key: character === "\r" ? "Enter" : character, text: character, gapMs }],
  );
}

/** How a scanner in keypad mode types on Windows: Alt and each character's code. The character itself has no key. */
function keypadStrokes(text: string): Stroke[] {
  return [...text].flatMap((character) => [
    { key: "Alt", gapMs: 2, modifiers: ALT },
    ...[...`0${character.charCodeAt(0)}`].map((key) => ({ key, gapMs: 2, modifiers: ALT })),
    { text: character, gapMs: 2 },
  ]);
}

/**
 * Returns a function that presses keys. Each carries its own time, so a busy machine doesn't change the pace that the
 * page sees.
 */
async function typist(page: Page) {
  const session = await page.context().newCDPSession(page);
  let atMs = 0;
  return async (...keys: readonly Stroke[]): Promise<void> => {
    atMs = Math.max(atMs + 1000, Date.now());
    const sent = keys.flatMap(({ gapMs, text, ...stroke }) => {
      atMs += gapMs;
      const key = { ...stroke, timestamp: atMs / 1000, ...(stroke.key === "Enter" && { windowsVirtualKeyCode: 13 }) };
      const down = { ...key, ...(text !== undefined && { text }) };
      const send = (type: "char" | "keyDown" | "keyUp", event: object) =>
        session.send("Input.dispatchKeyEvent", { type, ...event });
      return stroke.key === undefined ? [send("char", down)] : [send("keyDown", down), send("keyUp", key)];
    });
    await Promise.all(sent);
  };
}

/** Holds the request that `act` causes, and returns a function that lets it go on. */
async function holdRequest(page: Page, url: string, act: () => Promise<void>): Promise<() => Promise<void>> {
  const held: Route[] = [];
  // The browser intercepts nothing until this resolves, so an earlier request would pass.
  await page.route(url, (route) => held.push(route), { times: 1 });
  await act();
  await until(() => held.length > 0, { what: `a request to ${url}`, limitMs: STEP_TIMEOUT_MS });
  return async () => await held[0]?.continue();
}

t.test("a store's till, with a scanner", { skip: noBrowser }, async (t) => {
  const page = await (await openBrowser(t)).newPage();
  page.on("pageerror", (error) => t.fail(error.message));
  const { add, button, change, search, see, setPrice, shows, sold, stock, store } = await openTill(t, page, PRODUCTS);
  const hit = await typist(page);
  const type = (text: string, gapMs: number) => hit(...strokes(`${text}\r`, gapMs));
  const scan = (id: string) => type(id, 5);
  const field = page.getByRole("searchbox");
  const quantity = (name: string) => page.getByLabel(`How many: ${name}`);
  const isTyping = () => page.evaluate<boolean>("document.activeElement.matches('input')");
  const sales: string[] = [];
  page.on("request", (request) => request.method() === "POST" && sales.push(request.postDataJSON().productId));
  const cart = () =>
    page.evaluate<string[]>(`[...document.querySelectorAll(".line")].map((line) =>
      line.querySelector("input").value + " " + line.querySelector(".name").textContent)`);
  const cartHas = async (t: Test, ...lines: string[]) => {
    await until(async () => String(await cart()) === String(lines), { limitMs: STEP_TIMEOUT_MS }).catch(
      () => undefined,
    );
    t.same(await cart(), lines);
  };
  /** Keeps the list as it is, as if its next reading were still to come. */
  const freezeList = async (t: Test) => {
    await page.route("**/api/inventory?*", (route) => route.abort());
    t.teardown(() => page.unroute("**/api/inventory?*"));
  };
  /** Each step starts on a new page, with an empty cart. */
  const step = (name: string, run: (t: Test) => Promise<void>) =>
    t.test(name, async (t) => {
      await page.evaluate("sessionStorage.clear()");
      await page.reload();
      await see("Connected to central stock.");
      sales.length = 0;
      await run(t);
    });

  await step("a scan adds its product on a new page, after Add and after a sale", async (t) => {
    await scan(BARCODE);
    await cartHas(t, "1 Pen");
    await add("Television");
    await scan("CAM 1/b");
    await cartHas(t, "1 Pen", "1 Television", "1 Camera");
    await shows("scanned", button("Sell for 702.00"));
    await button("Sell for 702.00").click();
    await button("Next customer").waitFor();
    await scan("A");
    await cartHas(t, "1 Lamp");
    await button("Sell for 1.00").click();
    await button("Next customer").click();
    await Promise.all([scan(BARCODE), scan(BARCODE), scan("A")]);
    await see("Sell for 5.00");
    await add("Television");
    t.equal(await isTyping(), false, "a click leaves the fields alone, so a phone's keyboard stays closed");
  });

  await step("neither a slow scanner nor a second Enter presses the focused button", async (t) => {
    await add("Television");
    await type("CAM 1/b", 200);
    await cartHas(t, "1 Television", "1 Camera");
    await scan(`${BARCODE}\r`);
    await cartHas(t, "1 Television", "1 Camera", "1 Pen");
  });

  await step("a scan leaves a quantity and a search as they were", async (t) => {
    await add("Television");
    await quantity("Television").click();
    await page.keyboard.press("ControlOrMeta+A");
    await type("2", 200);
    await scan(BARCODE);
    await cartHas(t, "2 Television", "1 Pen");
    await quantity("Pen").fill("3");
    await scan(BARCODE);
    await cartHas(t, "2 Television", "4 Pen");
    await quantity("Television").fill("");
    await scan(BARCODE);
    await cartHas(t, " Television", "5 Pen");
    await quantity("Television").fill("2");
    await search("kettle", 1);
    await scan("CAM 1/b");
    await see("Sell for 1,210.00");
    t.equal(await field.inputValue(), "kettle");
  });

  const ENTER = strokes("\r", 5);
  const WHOLE_TEXTS: readonly (readonly [how: string, keys: readonly Stroke[], name: string])[] = [
    ["17, with Enter 40 ms after the 7", [...strokes("17", 150), ...strokes("\r", 40)], "Soap"],
    // The end of this barcode is another product's id.
    ["a scan that pauses once", [...strokes("400638133", 5), ...strokes("3", 60), ...strokes("931\r", 5)], "Pen"],
    ["a scan that pauses before Enter", [...strokes(BARCODE, 5), ...strokes("\r", 60)], "Pen"],
    [
      "a scan with a dead key",
      [...strokes("CAF", 5), { key: "Dead", gapMs: 5 }, { text: "É", gapMs: 5 }, ...strokes("-1\r", 5)],
      "Coffee",
    ],
    ["a scan with Alt and the keypad", [...keypadStrokes("B-TV"), ...ENTER], "Television"],
    ["a short scan with two line breaks", strokes("17\r\r", 5), "Soap"],
  ];
  for (const [how, keys, name] of WHOLE_TEXTS) {
    await step(`Enter in the search field means its whole text: ${how}`, async (t) => {
      await field.click();
      await hit(...keys);
      await cartHas(t, `1 ${name}`);
      await until(async () => (await field.inputValue()) === "", { limitMs: STEP_TIMEOUT_MS });
      await scan("A");
      await cartHas(t, `1 ${name}`, "1 Lamp");
      t.equal(await page.getByRole("alert").count(), 0);
    });
  }

  await step("a quick second Enter counts if text was inserted before it without keys", async (t) => {
    await field.click();
    await hit(...strokes("mug\r", 150), { text: "1", gapMs: 5 }, { text: "7", gapMs: 5 }, ...ENTER);
    await cartHas(t, "1 Soap");
  });

  await step("a dead key doesn't split a scan outside the fields", async (t) => {
    await hit(...strokes("CAF", 5), { key: "Dead", gapMs: 5 }, ...strokes("É-1\r", 5));
    await cartHas(t, "1 Coffee");
  });

  await step("one or two quick characters in a field are no scan", async (t) => {
    await add("Television");
    for (const [text, gapMs] of [
      ["12", 150],
      ["17", 40],
    ] as const) {
      await quantity("Television").click();
      await page.keyboard.press("ControlOrMeta+A");
      await hit(...strokes(text, gapMs), ...strokes("\r", 40));
      await cartHas(t, `${text} Television`);
    }
    await field.click();
    await hit(...strokes("9", 150), ...strokes("1", 150), ...strokes("7\r", 40));
    await see("917 wasn't added, because no product has this ID.");
    await cartHas(t, "17 Television");
  });

  await step("an unknown scan in the search field says so, and a search doesn't", async (t) => {
    await field.click();
    // It matches ten products, like a search.
    await scan("M-1");
    await see("M-1 wasn't added, because no product has this ID.");
    await hit(...keypadStrokes("B-VCR"), ...ENTER);
    await see("B-VCR wasn't added, because no product has this ID.");
    await hit(...strokes("555", 5), ...strokes("6", 60), ...strokes("66\r", 5));
    await see("Nothing was added, because no product has the ID 555666 or 666.");
    await shows("unknown-in-search", page.getByRole("alert"));
    await button("Dismiss").click();
    await field.fill("");
    const searched = page.waitForResponse(/search=mug&offset=0&limit=1$/);
    await type("mug", 150);
    await searched;
    await scan(BARCODE);
    await cartHas(t, "1 Pen");
    t.equal(await page.getByRole("alert").count(), 0);
  });

  await step("a held Enter doesn't accept a new price", async (t) => {
    await search("mug 64", 1);
    await add("Mug 64");
    await freezeList(t);
    await setPrice("M-64", 16);
    await button("Sell for 12.50").focus();
    await hit(...ENTER);
    await page.locator("button.primary:focus", { hasText: "Sell for 16.00" }).waitFor();
    await page.evaluate("globalThis.presses = 0; addEventListener('click', () => presses++)");
    await hit(...ENTER.map((enter) => ({ ...enter, autoRepeat: true })));
    t.equal(await page.evaluate("presses"), 0, "the repeated key doesn't press Sell");
    await hit(...ENTER);
    await sold.getByText("Total 16.00").waitFor();
    t.same(sales, ["M-64"]);
  });

  await step("Sell is a few keys away from the search field", async (t) => {
    await field.click();
    await scan(BARCODE);
    await cartHas(t, "1 Pen");
    await page.keyboard.press("Tab");
    await shows("skip", button("Skip to Sell"));
    await hit(...ENTER);
    t.equal(await page.locator(":focus").textContent(), "Sell for 2.00");
    t.same(sales, []);
  });

  await step("a screen reader hears of each scan", async (t) => {
    const announcement = page.locator("[aria-live=polite]").getByText("Pen was added to the cart.");
    await scan(BARCODE);
    const first = await announcement.elementHandle();
    await scan(BARCODE);
    await cartHas(t, "2 Pen");
    t.same([await first?.evaluate((element) => element.isConnected), await announcement.count()], [false, 1]);
  });

  await step("a scan after a rejected sale doesn't press Sell", async (t) => {
    await add("Lamp");
    await quantity("Lamp").fill("99");
    await button("Sell for 99.00").click();
    await see("Not sold. Insufficient inventory");
    await page.locator("button.primary:focus").waitFor();
    await scan("B-TV");
    await cartHas(t, "99 Lamp", "1 Television");
    t.same(sales, ["A"]);
  });

  await step("the page says why a scan wasn't added, also after the next scan", async (t) => {
    await add("Television");
    await scan("<b>nothing</b>");
    await scan(BARCODE);
    await cartHas(t, "1 Television", "1 Pen");
    const unknown = page.getByText("<b>nothing</b> wasn't added, because no product has this ID.");
    await shows("unknown", unknown);
    await requireAccessible(t, page, "the till");
    await button("Dismiss").click();
    await unknown.waitFor({ state: "detached" });

    const release = await holdRequest(page, "**/inventory/updates", () => button("Sell for 502.00").click());
    await scan("CAM 1/b");
    const busy = page.getByText("Camera wasn't added, because a sale hadn't been confirmed yet.");
    await busy.waitFor();
    await release();
    await sold.getByText("Total 502.00").waitFor();
    await shows("during-sale", busy);
    await scan("CAM 1/b");
    await cartHas(t, "1 Camera");
    t.equal(await busy.count(), 0, "scanning it again removes the message");
  });

  await step("a person can type an id, and use the controls by keyboard", async (t) => {
    await reach(page, field);
    await type("B-TV", 150);
    await cartHas(t, "1 Television");
    await reach(page, button("Add Pen to the cart"));
    await hit(...ENTER);
    await page.keyboard.press("Space");
    await hit(...ENTER);
    await cartHas(t, "1 Television", "3 Pen");
    await reach(page, quantity("Pen"));
    await type("12", 150);
    await reach(page, button("Sell for 524.00"));
    await hit(...ENTER);
    await sold.getByText("12 × Pen").waitFor();
  });

  const paste = async (text: string) => {
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(text)})`);
    await page.keyboard.press("ControlOrMeta+V");
    await hit(...ENTER);
  };
  for (const [how, enter] of [
    ["pasted", paste],
    ["typed slowly", (text: string) => type(text, 900)],
  ] as const) {
    await step(`an id goes to the search field, whichever button has the focus: ${how}`, async (t) => {
      await add("Television");
      const buttons = [/^Add Television/, /^Sell for/, /^Remove Television/, /^Empty the cart/, /^Next$/];
      for (const [place, name] of buttons.entries()) {
        await page.getByRole("button", { name }).focus();
        await enter("17");
        await cartHas(t, "1 Television", `${place + 1} Soap`);
      }
      t.same(sales, []);
    });
  }

  await step("Enter ends a quantity, so the next id isn't appended to it", async (t) => {
    await add("Television");
    await quantity("Television").click();
    await page.keyboard.press("ControlOrMeta+A");
    await type("2", 150);
    await type("17", 150);
    await cartHas(t, "2 Television", "1 Soap");
  });

  await step("an invalid quantity blocks the sale, and says why", async (t) => {
    await add("Television");
    for (const text of ["0", "1.5", "-1", "", "1000000"]) {
      await quantity("Television").fill("2");
      await quantity("Television").fill(text);
      await quantity("Television").blur();
      await see("Enter a whole number from 1");
      t.same([await cart(), await button("Correct the quantity").isDisabled()], [[`${text} Television`], true], text);
    }
    await shows("invalid-quantity", page.getByRole("alert"));
    await quantity("Television").fill("2");
    await button("Sell for 1,000.00").click();
    await sold.getByText("2 × Television").waitFor();
  });

  await step("a cart can't be sold while a scan is being looked up", async (t) => {
    await add("Television");
    const release = await holdRequest(page, "**/inventory/17", () => scan("17"));
    t.ok(await button("Adding …").isDisabled());
    await release();
    await button("Sell for 503.00").click();
    await sold.getByText("Total 503.00").waitFor();
  });

  await step("each click on Add counts, but a repeated Enter on Sell doesn't dismiss the summary", async (t) => {
    await button("Add Television to the cart").dblclick();
    await button("Sell for 1,000.00").focus();
    await enterTwice(page, () => button("Next customer").focus());
    t.equal(await sold.getByText("2 × Television").count(), 1);
  });

  await step("an open search shows another till's sale", async (t) => {
    await search("mug 63", 1);
    await store.call("POST", "/v1/store/inventory/updates", {
      productId: "M-63",
      delta: -9,
      version: 1,
      idempotencyKey: "x",
    });
    await t.resolves(see("M-63 · 430 left"));
  });

  await step("a store that rejects the page's address says why", async (t) => {
    await page.route("**/api/**", async (route) => {
      const headers = { ...route.request().headers(), host: "folio.example" };
      await route.fulfill({ response: await route.fetch({ headers }) });
    });
    t.teardown(() => page.unrouteAll({ behavior: "ignoreErrors" }));
    t.match(await page.locator("header label").textContent(), "because the Host header is not localhost");
  });

  await step("the till says that its key isn't valid, and keeps a valid one after a reload", async (t) => {
    await add("Television");
    await page.route("**/api/**", (route) =>
      route.request().headers()["x-api-key"] === "right"
        ? route.continue({ headers: { ...route.request().headers(), "x-api-key": "demo" } })
        : route.fulfill({ status: 401, json: { code: "unauthorized" } }),
    );
    t.teardown(() => page.unroute("**/api/**"));
    await returnToTab(page);
    await button("Sell for 500.00").click();
    await see("Not sold. The till needs a valid API key.");
    const key = page.locator("[type=password]");
    for (const text of ["wrong", "€"]) {
      await key.fill(text);
      await key.blur();
      await page.reload();
      await see("This key isn't valid.");
    }
    await shows("wrong-key", page.getByText("Not sold."));
    await key.fill("right");
    await key.blur();
    await see("Connected to central stock.");
    await page.reload();
    await t.resolves(see("Connected to central stock."));
  });

  await step("the field for the key gets what is scanned", async (t) => {
    await page.route("**/api/sync/status", (route) => route.fulfill({ status: 401, json: { code: "unauthorized" } }));
    const key = page.getByLabel("This store requires a different API key.");
    await key.click();
    await scan("demo");
    t.same([await key.inputValue(), await page.getByRole("alert").count()], ["demo", 0]);
    await page.unroute("**/api/sync/status");
  });

  /** Sell must show the new price instead of selling, and then sell at that price. */
  const asksAgain = async (t: Test, id: string, before: string, now: string) => {
    const { available = 0 } = stock(id) ?? {};
    await button(`Sell for ${before}`).click();
    const notice = page.getByText(`Not sold. The price changed from ${before} to ${now}.`);
    await notice.or(sold).waitFor();
    // The second half of a double click.
    await button(`Sell for ${now}`).dispatchEvent("click", { detail: 2 });
    await notice.or(sold).waitFor();
    t.equal(stock(id)?.available, available, "nothing is sold at the old price");
    await shows(`price-${id}`, notice);
    await button(`Sell for ${now}`).click();
    await sold.getByText(`Total ${now}`).waitFor();
    t.equal(stock(id)?.available, available - 1);
  };

  await step("a new price is shown first, for a product that isn't in the list", async (t) => {
    await scan("M-69");
    await see("Sell for 12.50");
    await setPrice("M-69", 14);
    await asksAgain(t, "M-69", "12.50", "14.00");
  });

  await step("a new price is shown first, for a product in an open search", async (t) => {
    await search("mug 68", 1);
    await freezeList(t);
    await setPrice("M-68", 11);
    await add("Mug 68");
    await asksAgain(t, "M-68", "12.50", "11.00");
  });

  await step("a new price is shown first, for a product that was created again with the same version", async (t) => {
    await scan("M-67");
    await see("Sell for 12.50");
    await change({ $case: "delete", value: { productIds: ["M-67"] } });
    const products = [{ productId: "M-67", name: "Mug 67", available: 5, price: 13, version: 0 }];
    await change({ $case: "create", value: { products } });
    await asksAgain(t, "M-67", "12.50", "13.00");
  });

  await step("a new price is shown first, even if it is set while the sale is on its way", async (t) => {
    await scan("M-66");
    await page.route("**/inventory/updates", (route) => setPrice("M-66", 15).then(() => route.continue()), {
      times: 1,
    });
    await asksAgain(t, "M-66", "12.50", "15.00");
  });

  await step("another till's sale doesn't hold up this one", async (t) => {
    await scan("M-65");
    await see("Sell for 12.50");
    const other = { productId: "M-65", delta: -1, version: 1, idempotencyKey: "another till" };
    const sellFirst = () => store.call("POST", "/v1/store/inventory/updates", other);
    await page.route("**/inventory/updates", (route) => sellFirst().then(() => route.continue()), { times: 1 });
    await button("Sell for 12.50").click();
    await sold.getByText("Total 12.50").waitFor();
    t.equal(stock("M-65")?.available, 437);
  });
});
