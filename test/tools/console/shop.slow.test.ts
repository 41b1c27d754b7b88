import { readFile } from "node:fs/promises";
import t, { type Test } from "tap";
import { FolioOrders } from "../../../src/shop/client/folio-orders.js";
import { ADMIN_KEY, DEFAULT_CREATION, defineSequences, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { fetch } from "../../cluster/harness/wait.js";
import { WOOCOMMERCE } from "../../shop/product-exports.js";
import { camera, noBrowser, openBrowser } from "./browser.js";
import { lossyProxyTo } from "./lossy-proxy.js";
import { sellOnPhone } from "./till.js";

t.test("a shopkeeper works in the console", { skip: noBrowser }, async (t) => {
  const cluster = await inProcessCluster(t, {
    env: { ...DEFAULT_CREATION, ORDERS_ENABLED: "true", ORDERS_CURRENCY: "USD", ELECTION_TIMEOUT_MS: "3000" },
  });
  await defineSequences(cluster, "INV");
  const shop = new FolioOrders({ servers: [cluster.rest(1)], apiKey: ADMIN_KEY });
  const proxy = await lossyProxyTo(t, cluster.rest(1));
  const page = await (await openBrowser(t)).newPage();
  page.on("pageerror", (error) => t.fail(error.message));

  const send = async (method: string, path: string, body: object) => {
    const headers = { "x-api-key": ADMIN_KEY, "content-type": "application/json" };
    const response = await fetch(`${cluster.rest(1)}/api/v1/${path}`, { method, headers, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(await response.text());
  };
  const putProducts = (...products: object[]) => send("PUT", "products", { products, update: true });
  const lamp = async () => (await shop.products()).items.find(({ productId }) => productId === "lamp");
  const visit = (path: string) => page.goto(`${proxy.origin}/console/#/${path}`);
  const press = (name: string | RegExp) => page.getByRole("button", { name, exact: true }).click();
  const follow = (name: string) => page.getByRole("link", { name, exact: true }).click();
  const fill = (label: string, text: string) => page.getByLabel(label, { exact: true }).fill(text);
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const closed = () => page.getByRole("dialog").waitFor({ state: "detached" });
  const pressAndLose = async (name: string) => {
    proxy.lose(/^/);
    await press(name);
    await see("This may have gone through.");
  };
  const download = async (name: string | RegExp) => {
    const [saved] = await Promise.all([page.waitForEvent("download"), press(name)]);
    return readFile(await saved.path(), "utf8");
  };
  const photograph = camera(page);
  const tooWide: string[] = [];
  const checkLayout = async (name: string) => {
    for (const width of [390, 1366]) {
      await page.setViewportSize({ width, height: 900 });
      if ((await page.evaluate<number>("document.documentElement.scrollWidth")) > width) tooWide.push(name);
      await photograph(`${name}-${width}`);
    }
  };

  // Each step builds on the previous ones, so after a failure the others would only wait for their timeouts.
  const step = (name: string, run: (t: Test) => Promise<void>) => t.test(name, { skip: !t.passing() }, run);

  await step("a product list is previewed, and imported with a chosen column", async (t) => {
    await visit("stock");
    await press("Import a list");
    await page
      .getByLabel("Drop a list")
      .setInputFiles({ name: "products.csv", mimeType: "text/csv", buffer: Buffer.from(WOOCOMMERCE) });
    await see("3 of 3 products would be created");
    t.match(
      await page.getByRole("dialog").textContent(),
      /1 new product has no quantity.*price from "Regular price".*Ignored columns: ID.*without an id: 1 row/,
    );
    await checkLayout("import");
    await page.getByText("Columns and encoding").click();
    await page.getByLabel("Location column").selectOption("Description");
    await see('location from "Description"');
    await checkLayout("import-columns");
    t.same((await shop.products()).items, []);
    await press("Import");
    await fill("Key", ADMIN_KEY);
    await pressAndLose("Use this key");
    await press("Send again");
    await see("0 of 3 products created, 3 left unchanged");
    await closed();
    t.match(await page.getByRole("row", { name: "Desk lamp" }).textContent(), /12.*59\.50 USD.*Brass/);
    await checkLayout("stock");
  });

  await step("a cart is invoiced once with its taxes, despite a new price and a lost response", async (t) => {
    await visit("orders/new");
    await press("Add Tea book to the cart");
    await press("New product");
    await fill("Product ID", "pen");
    await fill("Name", "Pen");
    await fill("Price", "2");
    await pressAndLose("Add product");
    await press("Show the current state");
    await page.getByRole("heading", { name: "Pen", exact: true }).waitFor();
    await press("New customer");
    await fill("Name", "Ada Lovelace");
    await fill("E-mail", "ada@example.com");
    await fill("Age", "36");
    await pressAndLose("Add the customer");
    await press("Show the current state");
    await closed();
    t.match(await page.getByRole("region", { name: "Cart" }).textContent(), "Tea book", "the cart is kept");
    await fill("Find a product", "DESK");
    await page.getByRole("heading", { name: "Tea book" }).waitFor({ state: "detached" });
    await press("Add Desk lamp to the cart");
    await page.getByRole("radio", { name: "Ada Lovelace" }).check();
    t.equal(await page.locator("[name=tax_rate]:invalid").count(), 1, "the tax rate is required");
    await fill("Tax rate (%)", "19");
    await fill("Tax (%): Tea book", "7");
    await fill("Billing address", "12 Mill Lane\nBoston");
    await page.getByLabel("Prices include tax").uncheck();
    await see("Order for 82.26 USD");
    await page.getByLabel("Prices include tax").check();
    await putProducts({ product_id: "lamp", price: 119 });
    await press("Order for 70.20 USD");
    await see("The price changed from 59.50 USD to 119.00 USD.");
    await see("Nothing was ordered.");
    await checkLayout("cart");
    await pressAndLose("Order for 129.70 USD");
    t.ok(await page.getByLabel("Add Desk lamp").isDisabled());
    await checkLayout("cart-unknown");
    await putProducts({ product_id: "lamp", price: 120 });
    await press("Send again");
    t.match(
      await download("Save the invoice"),
      /12 Mill Lane\nBoston.*129\.70 USD.*Includes 7% tax on 10\.00.*Includes 19% tax on 100\.00/s,
    );
    await see(/names no seller.*ORDERS_SELLER/);
    await see("Desk lamp: 11 left");
    await see(/Tea book: \d+ left/);
    t.match(await lamp(), { available: 11 });
  });

  await step("after a lost response, an order takes one step and gets one credit note", async (t) => {
    await pressAndLose("Mark as paid");
    await press("Show the current state");
    await see("Mark as shipped");
    await press("Issue a credit note");
    await fill("Reason", "it came back");
    await press("Select all");
    await pressAndLose("Refund 129.70 USD");
    await press("Send again");
    await closed();
    await see("129.70 USD refunded");
    t.match(await download(/^Save credit note/), /it came back.*129\.70 USD.*Includes 19% tax on 100\.00/s);
    t.match(await shop.order(1), { status: "confirmed", creditNotes: [{ id: 1 }] });
    t.match(await lamp(), { available: 12 });
    await checkLayout("order");
  });

  await step("an invoice number leads to its order, which shows if the number was voided", async (t) => {
    const { invoiceNumber } = await shop.place({
      userId: 1,
      currency: "USD",
      lines: [{ productId: "book", quantity: 1 }],
    });
    await visit("orders");
    await see("refunded");
    await checkLayout("orders");
    await fill("Invoice or credit note", invoiceNumber);
    await press("Show");
    await page.getByText("refunded").waitFor({ state: "detached" });
    await see("1 × Tea book");
    await send("POST", "void", { prefix: "INV", full_number: invoiceNumber, reason: "a test" });
    await visit(`numbers?q=${invoiceNumber}`);
    await see("The invoice of order 2");
    await checkLayout("number");
    await follow("order 2");
    t.equal(await page.getByRole("definition").first().textContent(), `${invoiceNumber} void`);
    t.same(await page.getByRole("button", { name: /^(Issue|Cancel)/ }).allTextContents(), ["Cancel the order"]);
    await checkLayout("order-void");
  });

  await step("a rejected count can be corrected, and a lost top-up is added once", async (t) => {
    await shop.place({ userId: 1, currency: "USD", lines: [{ productId: "lamp", quantity: 4 }], holdSeconds: 9000 });
    await visit("stock");
    await press("Count Desk lamp");
    await fill("Counted quantity", "1");
    await press("Save");
    await page.getByRole("alert").waitFor();
    await fill("Counted quantity", "10");
    await pressAndLose("Save");
    await press("Send again");
    await closed();
    t.match(await lamp(), { available: 6 });
    await press("Top up Desk lamp");
    await fill("Quantity received", "5");
    await pressAndLose("Save");
    await press("Send again");
    await closed();
    t.match(await lamp(), { available: 11 });
  });

  await step("a product's form shows what changed meanwhile, and then saves without undoing it", async (t) => {
    await press("Change Desk lamp");
    await fill("Name", "Brass lamp");
    await putProducts({ product_id: "lamp", available: 9, price: 99 });
    await press("Save");
    await see(/Pieces from \d+ to 9; Price from 120 to 99/);
    await see("Nothing was saved");
    await checkLayout("product-changed");
    await pressAndLose("Save");
    await see("Name from “Desk lamp” to “Brass lamp”");
    await press("Save");
    await closed();
    t.match(await lamp(), { name: "Brass lamp", available: 9, price: 99 });
  });

  await step("a product on the second page opens, and leads back to that page", async (t) => {
    await putProducts(
      ...Array.from({ length: 21 }, (_, n) => ({ product_id: `mug-${10 + n}`, name: `Mug ${10 + n}` })),
    );
    await fill("Find a product", "mug");
    await see("Mug 29");
    await follow("More products");
    await follow("Mug 30");
    await page.getByRole("heading", { name: "Mug 30" }).waitFor();
    await checkLayout("product");
    await follow("Back to the products");
    await see("First products");
    t.equal(await page.getByRole("table").getByRole("link").textContent(), "Mug 30");
  });

  await step("a refund is chosen by line, shows its amount first, and can be voided", async (t) => {
    const lines = [
      { productId: "lamp", quantity: 3, unitPrice: 1234, discount: 2, taxRate: 19 },
      { productId: "book", quantity: 1, taxRate: 7 },
    ];
    const { id } = await shop.place({ userId: 1, currency: "USD", lines });
    const earlier = await shop.credit(id, { lines: [{ line: 1, quantity: 1 }] });
    await visit(`orders/${id}`);
    await press("Issue a credit note");
    await fill("Reason", "it came back");
    await press("Refund 0.00 USD");
    await see("Enter how many pieces");
    await fill("Brass lamp (up to 2)", "1");
    await checkLayout("refund");
    await press("Refund 1,467.68 USD");
    await closed();
    t.match((await shop.invoice(id)).creditNotes, [{ totalPrice: 1467.66 }, { totalPrice: 1467.68 }]);
    await send("POST", "void", { prefix: "INV", full_number: earlier.number, reason: "a test" });
    await see("1,467.68 USD refunded");
    await see("It covers 1 × Brass lamp (restocked).");
    await checkLayout("void-number");
    for (const button of [/^Finish voiding/, /^Void this note/]) {
      await press(button);
      await fill("Reason", "a mistake");
      t.match(await page.getByRole("dialog").textContent(), /which covers 1 × Brass lamp \((not )?restocked\)/);
      await checkLayout("void-note");
      await pressAndLose("Void the credit note");
      await press("Send again");
      await closed();
    }
    await see("Cancel the order");
    t.equal(await page.getByText(/refunded$/).count(), 0);
    t.match(await lamp(), { available: 6 });
    await page.goto(`${proxy.origin}/api/v1/orders/${id}/invoice`);
    await checkLayout("invoice");
  });

  await step("an import leaves out bad rows on request, and repeating it undoes no sale", async (t) => {
    const list = "sku,name,stock,price\nlamp,Lamp,70.000,9.50\ncheese,Cheese,0.750,12.00\nlamp,Other,1.000,variable\n";
    await visit(`stock?key=${ADMIN_KEY}`);
    await press("Import a list");
    await page
      .getByLabel("Drop a list")
      .setInputFiles({ name: "list.csv", mimeType: "text/csv", buffer: Buffer.from(list) });
    await page.getByText("Invalid quantity (1)").click();
    await checkLayout("bad-rows");
    await press("Import");
    await see("Nothing was imported");
    await page.getByLabel("Also update existing products").check();
    await page.getByLabel("Leave out bad rows").check();
    await see("1 changed, 2 bad rows left out");
    await pressAndLose("Import");
    await shop.place({ userId: 1, currency: "USD", lines: [{ productId: "lamp", quantity: 2 }] });
    await press("Send again");
    await closed();
    t.match(await lamp(), { available: 68 });
  });

  await step("on a phone, the cart stays in view above a long list of products", async (t) => {
    const isInView = async (name: string) => {
      const box = await page.getByText(name, { exact: true }).boundingBox();
      return box !== null && box.y >= 0 && box.y + box.height <= 900;
    };
    await page.setViewportSize({ width: 390, height: 900 });
    await visit("orders/new");
    for (let piece = 0; piece < 3; piece++) await press("Add Tea book to the cart");
    t.same([await isInView("Subtotal 32.10 USD"), await isInView("Cart")], [true, false]);
    await photograph("cart-bar");
    await press("Check out");
    t.ok(await isInView("Cart"));
    await checkLayout("long-cart");
  });

  await step("a request is only offered after a reload if its form was still open, and says what it is", async (t) => {
    const warnings = page.getByRole("alert").filter({ hasText: "before the page was reloaded" });
    const resends = warnings.getByRole("button", { name: "Send again" });
    const reload = async (heading: string | RegExp) => {
      await page.reload();
      await page.getByRole("heading", { name: heading }).first().waitFor();
    };
    const order = async () => {
      // If the address changes back before the console has seen it leave, the previous cart stays.
      await page.getByRole("heading", { name: "New order" }).waitFor({ state: "detached" });
      await visit("orders/new");
      await press("Add Tea book to the cart");
      await page.getByRole("radio", { name: "Ada Lovelace" }).check();
      await fill("Tax rate (%)", "7");
      await press("Order for 10.70 USD");
    };
    const refund = async () => {
      await press("Issue a credit note");
      await fill("Reason", "it came back");
      await press("Select all");
      await press("Refund 10.70 USD");
    };
    const loseRequest = (path: string) => page.route(path, (route) => route.fulfill({ status: 502 }), { times: 1 });
    await putProducts({ product_id: "book", available: 9 });
    await visit("orders");

    await loseRequest("**/api/v1/orders");
    await order();
    await follow("Leave the cart, and check this customer's orders");
    await order();
    await see("Save the invoice");
    await loseRequest("**/credit-notes");
    await refund();
    await see("It is safe to send the same request again");
    await page.getByRole("dialog").getByRole("button", { name: "Close" }).last().click();
    await reload(/^Order \d/);
    t.equal(await resends.count(), 0);

    await loseRequest("**/credit-notes");
    await refund();
    await see("It is safe to send the same request again");
    await reload(/^Order \d/);
    t.match(
      await warnings.filter({ hasText: "Send again" }).textContent(),
      "a credit note for Ada Lovelace (10.70 USD",
    );

    // This request is still under way when the user orders again.
    await page.route("**/api/v1/orders", () => undefined, { times: 1 });
    await order();
    await visit("orders");
    await order();
    await see("Save the invoice");
    await reload(/^Order \d/);
    const left = warnings.filter({ hasText: "an order for Ada Lovelace (10.70 USD)" });
    t.same(await left.getByRole("button").allTextContents(), ["Dismiss"]);
  });

  await step("a clerk sells at a store's till on a phone, online and offline", (t) => sellOnPhone(t, page));

  t.same(tooWide, [], "every page fits the screen");
});
