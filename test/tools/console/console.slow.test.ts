import { readFile } from "node:fs/promises";
import type { Page, Request, Response } from "playwright-core";
import t, { type Test } from "tap";
import type { Cluster } from "../../../src/tools/api-calls/responses.js";
import { ADMIN_KEY, agreedLeader, getJson, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { fetch, until } from "../../cluster/harness/wait.js";
import { centralNodeWith, openStore } from "../../shop/backend/lone-store.js";
import { noBrowser, openBrowser } from "./browser.js";

/** The most that the console's first page may download, including the API's responses. */
const BYTES_MAX = 200_000;
/** The browser logs this for every rejected API call, which is expected. Any other logged error fails the test. */
const REFUSED = /Failed to load resource/;

/** Fails at once with the reason. Waiting for the new leader to appear would only time out. */
async function assertTransferred(response: Pick<Response, "ok" | "text">): Promise<void> {
  if (!response.ok()) throw new Error(`the leadership transfer failed: ${await response.text()}`);
}

t.test("the console in a browser", { skip: noBrowser }, async (t) => {
  // The nodes share this thread with Playwright. A pause longer than the election timeout would abort a leadership transfer.
  const env = { DEMO_ENABLED: "true", ORDERS_ENABLED: "true", ELECTION_TIMEOUT_MS: "3000" };
  const cluster = await inProcessCluster(t, { env });
  const browser = await openBrowser(t);
  const complaints: string[] = [];

  // One tab for all tests: each new one starts several browser processes.
  const tab = await browser.newPage();
  tab.on("pageerror", (error) => complaints.push(error.message));
  tab.on("console", (message) => {
    if (message.type() === "error" && !REFUSED.test(message.text())) complaints.push(message.text());
  });

  const open = async (t: Test, path: string, node = 1): Promise<Page> => {
    t.teardown(async () => {
      await tab.evaluate("sessionStorage.clear()");
      await tab.goto("about:blank");
      await tab.unrouteAll();
    });
    await tab.goto(`${cluster.rest(node)}/console/${path}`);
    return tab;
  };
  const signIn = async (page: Page): Promise<void> => {
    await page.getByLabel("Key", { exact: true }).fill(ADMIN_KEY);
    await page.getByRole("button", { name: "Use this key" }).click();
  };

  await t.test("the node's root redirects to the console, and one button draws a number", async (t) => {
    const page = await open(t, "../");
    await page.getByRole("button", { name: "New sequence" }).click();
    await page.getByLabel("Prefix", { exact: true }).pressSequentially("WEB", { delay: 200 });
    await page.getByText("WEB2").first().waitFor();
    t.equal(await page.getByLabel("Key", { exact: true }).count(), 0, "typing doesn't trigger a prompt for a key");
    t.equal(await page.getByLabel("Prefix", { exact: true }).inputValue(), "WEB");
    await page.getByLabel("Format", { exact: true }).fill("{PREFIX}-{SEQ:3}");
    await page.getByRole("combobox", { name: "Restarts" }).selectOption("never");
    await page.getByText("WEB-003").waitFor();
    await page.getByRole("button", { name: "Create the sequence" }).click();
    await page.getByText("admin-demo").waitFor();
    await signIn(page);
    await page.getByRole("button", { name: "Draw from WEB" }).click();
    await page.getByRole("button", { name: "Draw a number" }).click();
    await page.getByRole("link", { name: "WEB-001" }).waitFor();
    await page.getByText("WEB-002").waitFor();
  });

  await t.test("/dashboard opens the Dashboard, and older links keep their targets and queries", async (t) => {
    for (const [link, heading, route, text] of [
      ["../dashboard", "Dashboard", "#/dashboard", "Commands per log entry"],
      ["../dashboard#/numbers?q=WEB-001", "Numbers", "#/numbers?q=WEB-001", "Drawn on"],
      ["#/live?prefix=WEB", "Dashboard", "#/live?prefix=WEB", "WEB-001"],
      [`#/demos?key=${ADMIN_KEY}`, "Dashboard", "#/demos", "Signed in as administrator"],
    ] as const) {
      await t.test(link, async (t) => {
        const page = await open(t, link);
        await page.getByRole("heading", { name: heading, level: 1 }).waitFor();
        await page.getByText(text).waitFor();
        t.equal(await page.locator("header [aria-current]").textContent(), heading);
        t.equal(page.url(), `${cluster.rest(1)}/console/${route}`);
        t.equal(await page.locator(".charts").count(), route.includes("?") ? 0 : 1, "only a filter hides the charts");
      });
    }
  });

  await t.test("sequence search matches the start of the prefix, ignoring case", async (t) => {
    const page = await open(t, "#/sequences");
    const search = page.getByRole("searchbox");
    await search.fill("nothing");
    await page.getByText("No sequences match.").waitFor();
    await search.fill("we");
    await page.getByRole("button", { name: "Draw from WEB" }).waitFor();
  });

  await t.test("the console is small and loads no third-party resources", async (t) => {
    const page = await browser.newPage();
    t.teardown(() => page.close());
    const urls: string[] = [];
    // The page polls, so counting a URL each time would measure how long this machine takes to show it.
    page.on("request", (request) => urls.includes(request.url()) || urls.push(request.url()));
    await page.goto(`${cluster.rest(1)}/console/`);
    await page.getByRole("button", { name: "Draw from WEB" }).waitFor();
    // The other pages' bundles follow later, and don't count towards the first page.
    const later = await page.evaluate<string[]>(
      `[...document.querySelectorAll("[rel=modulepreload]")].map((link) => link.href)`,
    );
    await page.goto("about:blank");
    const thirdParty = urls.filter((url) => new URL(url).origin !== cluster.rest(1));
    if (!t.same(thirdParty, [])) return;
    // The console cancels requests that it no longer needs, and the browser drops their bodies. So download each again.
    const sizes = await Promise.all(
      urls
        .filter((url) => !later.includes(url))
        .map(async (url) => (await (await page.request.get(url, { failOnStatusCode: true })).body()).length),
    );
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    t.ok(bytes < BYTES_MAX, `${bytes} bytes`);
  });

  await t.test("format errors are shown while typing", async (t) => {
    const page = await open(t, "#/sequences/WEB");
    await page.getByRole("button", { name: "Settings" }).click();
    await page.getByLabel("Format", { exact: true }).fill("{PREFIX}-{NONSENSE}");
    await page.locator("output .bad-text").getByText("NONSENSE").waitFor();
  });

  await t.test("a sequence with per-site counters shows each counter and asks for a site", async (t) => {
    const call = (path: string, body: object) =>
      fetch(`${cluster.rest(1)}/api/v1/${path}`, {
        method: "POST",
        headers: { "x-api-key": ADMIN_KEY, "content-type": "application/json" },
        body: JSON.stringify(body),
      });
    t.equal(
      (await call("config/TILL", { scope: "site", format_template: "{PREFIX}-{SITE}-{SEQ:3}", reset_rule: "never" }))
        .status,
      200,
    );
    for (const site of ["LYON", "LYON", "ROME"]) t.equal((await call("next", { prefix: "TILL", site })).status, 200);
    const page = await open(t, "#/sequences");
    await page.getByRole("row").filter({ hasText: "TILL" }).getByText("one for each site").waitFor();
    await page.getByRole("link", { name: "TILL" }).click();
    await page.getByRole("row").filter({ hasText: "LYON" }).getByText("TILL-LYON-003").waitFor();
    await page.getByRole("row").filter({ hasText: "ROME" }).getByText("TILL-ROME-002").waitFor();
    t.equal(await page.getByText("none left").count(), 0);
    await page.getByRole("button", { name: "Draw from TILL" }).click();
    await page.getByRole("button", { name: "Draw a number" }).click();
    await page.locator("input:invalid").fill("ROME");
    await page.getByRole("button", { name: "Draw a number" }).click();
    await page.getByRole("row").filter({ hasText: "ROME" }).getByText("TILL-ROME-003").waitFor();
  });

  await t.test(
    "bidirectional control characters in a document reference can't reverse the surrounding text",
    async (t) => {
      const page = await open(t, "#/sequences/WEB");
      await page.getByRole("button", { name: "Draw from WEB" }).click();
      await page.getByLabel("Document", { exact: true }).fill("A\u202eB");
      await page.getByRole("button", { name: "Draw a number" }).click();
      await page.getByRole("dialog").getByRole("link", { name: "WEB-002" }).click();
      await page.getByRole("paragraph").getByText("for A\\u202eB").waitFor();
    },
  );

  await t.test("user input is rendered as text, never as HTML", async (t) => {
    const text = `<img src=x onerror="document.title='broken'">`;
    const page = await open(t, "#/sequences/WEB");
    await page.getByRole("button", { name: "Draw from WEB" }).click();
    await page.getByLabel("Document", { exact: true }).fill(text);
    await page.getByRole("button", { name: "Draw a number" }).click();
    await page.getByRole("dialog").getByRole("link", { name: "WEB-003" }).click();
    await page.getByRole("paragraph").getByText(`for ${text}`).waitFor();
    await until(async () => (await page.title()) === "Numbers · Folio");
  });

  await t.test("leadership is transferred after a confirmation that explains the effect", async (t) => {
    const page = await open(t, "#/cluster");
    // Leadership can move at any time, so read the chosen successor's id from the dialog.
    await page.getByRole("button", { name: "Make leader" }).first().click();
    const said = await page.getByText(/^Node \d hands over once node \d has caught up/).textContent();
    const heir = Number(/once node (\d)/.exec(said ?? "")?.[1]);
    await page.getByRole("button", { name: "Hand over" }).click();
    const transfer = page.waitForResponse(
      (response) => response.url().endsWith("/leader") && response.status() !== 401,
    );
    await signIn(page);
    await assertTransferred(await transfer);
    await page.getByText(`Node ${heir} became the leader in term`).waitFor();
    t.equal(await agreedLeader(cluster), heir);
  });

  await t.test("numbers appear live as they are drawn", async (t) => {
    const page = await open(t, "#/dashboard");
    await page.getByRole("cell", { name: "WEB-003" }).waitFor();
    await page.getByRole("heading", { name: /Numbers per second: \d/ }).waitFor();
    const headers = { "content-type": "application/json" };
    const body = JSON.stringify({ prefix: "WEB", site: "LYON", document_ref: "order-1", client_id: "demo" });
    await fetch(`${cluster.rest(2)}/api/v1/next`, { method: "POST", headers, body });
    await page.getByRole("row", { name: "WEB-004 LYON an anonymous client (demo)" }).waitFor();
    await page.getByRole("heading", { name: /Commands per log entry: [1-9]/ }).waitFor();
    await page.getByRole("listitem").filter({ hasText: "LYON" }).locator(".number", { hasText: "1" }).waitFor();
  });

  await t.test("a node's card shows its name, if it has one", async (t) => {
    const json = await getJson<Cluster>(`${cluster.rest(1)}/api/v1/cluster`);
    const nodes = json.nodes.map((node) => (node.id === 3 ? { ...node, name: "Store s1" } : node));
    await tab.route("**/api/v1/cluster", (route) => route.fulfill({ json: { ...json, nodes } }));
    await t.resolves((await open(t, "#/dashboard")).getByRole("heading", { name: /^Store s1/ }).waitFor());
  });

  await t.test("the figures are unknown if nodes don't expose their metrics", async (t) => {
    const refusal = { status: 401, headers: { "access-control-allow-origin": "*" }, json: { code: "UNAUTHENTICATED" } };
    await tab.route("**/metrics", (route) => route.fulfill(refusal));
    const page = await open(t, "#/dashboard");
    for (const figure of ["Numbers per second", "Draw latency", "Commands per log entry"]) {
      await t.resolves(page.getByRole("heading", { name: `${figure}: unknown` }).waitFor(), figure);
    }
  });

  await t.test("behind a load balancer, one node's counters aren't compared with another's", async (t) => {
    let requests = 0;
    await tab.route("**/metrics", async (route) => {
      if (!route.request().url().startsWith(cluster.rest(1))) return route.abort();
      const node = (requests++ % 3) + 1;
      await route.fulfill({ body: await (await fetch(`${cluster.rest(node)}/metrics`)).text() });
    });
    const page = await open(t, "#/dashboard");
    await page.getByText("Metrics from 1 of 3 nodes").first().waitFor();
    await until(() => requests > 4);
    const [rate, latency] = await page.locator(".charts .figure").allTextContents();
    t.same({ rate, latency }, { rate: "unknown", latency: "unknown" });
    await tab.unrouteAll({ behavior: "wait" });
  });

  await t.test("an idle Dashboard asks for the status and each node's metrics at most once a second", async (t) => {
    const counts = new Map<string, number>();
    const tally = (request: Request) => {
      const { origin, pathname } = new URL(request.url());
      if (!pathname.startsWith("/console/")) counts.set(origin + pathname, (counts.get(origin + pathname) ?? 0) + 1);
    };
    tab.on("request", tally);
    const startedMs = performance.now();
    await open(t, "#/dashboard");
    await until(() => (counts.get(`${cluster.rest(3)}/metrics`) ?? 0) >= 4);
    tab.off("request", tally);
    // Each poll starts with one request, and the events with a second one for their cursor.
    const allowed = (performance.now() - startedMs) / 1000 + 2;
    const paths = new Set([...counts.keys()].map((url) => new URL(url).pathname.replace("/api/v1", "")));
    t.same([...paths].sort(), ["/audit", "/cluster", "/events", "/metrics", "/status/INVOICE", "/tenants"]);
    t.same(
      [...counts].filter(([, count]) => count > allowed),
      [],
    );
  });

  await t.test("the full audit trail is newest first and keeps its filters in the URL", async (t) => {
    const page = await open(t, "#/numbers?document_ref=order-1");
    await page.getByRole("row").filter({ hasText: "WEB-004" }).getByText("Drawn").waitFor();
    t.equal(await page.locator("tbody tr").count(), 1);
  });

  await t.test("searching for a document finds its numbers", async (t) => {
    const page = await open(t, "#/numbers");
    // The results have the CSS class `lives`, and show each number with its history.
    await page.getByLabel("A number or a document").fill("order-1");
    await page.getByRole("button", { name: "Find" }).click();
    await page
      .locator(".lives")
      .getByText(/WEB-004 drawn by .* for order-1/)
      .waitFor();
  });

  await t.test("a sequence's audit records can be downloaded as a file", async (t) => {
    const page = await open(t, "#/sequences/WEB");
    await page.getByRole("button", { name: "Export" }).click();
    const saved = page.waitForEvent("download");
    await page.getByRole("button", { name: "Save the file" }).click();
    const file = await saved;
    t.equal(file.suggestedFilename(), "WEB.csv");
    t.match(await readFile(await file.path(), "utf8"), /WEB-001[\s\S]*WEB-004[^\0]*\r\n$/);
  });

  await t.test("an export that a gateway ends early is an error", async (t) => {
    const page = await open(t, "#/sequences/WEB");
    await page.route("**/api/v1/export/**", async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, body: (await response.body()).subarray(0, 100) });
    });
    await page.getByRole("button", { name: "Export" }).click();
    await page.getByRole("button", { name: "Save the file" }).click();
    await page.getByText(/the download from .* ended early/i).waitFor();
    t.equal(await page.getByRole("button", { name: "Save the file" }).count(), 1, "the dialog stays open");
  });

  await t.test("a number is released with a reason, and a period is closed", async (t) => {
    const page = await open(t, "#/numbers?q=WEB-004");
    await page.getByRole("button", { name: "Release" }).click();
    await page.getByLabel("Reason").fill("the order was cancelled");
    await page.getByRole("dialog").getByRole("button", { name: "Release" }).click();
    await page.getByText("WEB-004 was released").waitFor();
    await page
      .locator(".lives")
      .getByText(/released by .*: the order was cancelled/)
      .waitFor();
    await page.goto(`${cluster.rest(1)}/console/#/sequences/WEB`);
    const gaps = page.getByRole("table", { name: "Gaps" });
    await gaps.getByRole("row").filter({ hasText: "WEB-004" }).getByText("the order was cancelled").waitFor();
    await page.getByLabel("Month or year").fill("2020");
    await page.getByRole("button", { name: "Review and close" }).click();
    await page.getByRole("button", { name: "Close 2020" }).click();
    await page.getByRole("button", { name: "Close period" }).click();
    await signIn(page);
    await page.getByText(/^Closed on/).waitFor();
  });

  await t.test("the audit trail shows who changed keys", async (t) => {
    const post = (path: string, body: object) =>
      fetch(`${cluster.rest(1)}/api/v1/${path}`, {
        method: "POST",
        headers: { "x-api-key": ADMIN_KEY, "content-type": "application/json" },
        body: JSON.stringify(body),
      });
    // Create an administrator's key, because any other role would make API keys mandatory for the later tests.
    t.equal((await post("keys", { name: "boss", role: "administrator", generated_by: "mia" })).status, 201);
    const page = await open(t, "#/numbers");
    await page.getByRole("combobox", { name: "What" }).selectOption("cluster");
    await page.getByRole("button", { name: "Show" }).click();
    // Only administrators can see these records.
    await page.getByRole("button", { name: "Sign in" }).click();
    await signIn(page);
    await page.getByRole("row").filter({ hasText: "Key of boss created" }).getByText("mia").waitFor();
  });

  await t.test("a demo reports its result", async (t) => {
    const page = await open(t, "#/dashboard");
    await page.getByRole("button", { name: "Run: An abandoned invoice" }).click();
    await page.locator("p.good-text", { hasText: "was released and reused by the next invoice" }).waitFor();
  });

  await t.test("a store's page shows remaining stock, and a purchase succeeds after a concurrent sale", async (t) => {
    const centre = await centralNodeWith(0);
    const store = await openStore(t, centre, t.testdir());
    t.teardown(() => store.stop());
    const page = await open(t, "");
    await page.goto(`http://127.0.0.1:${await store.app.listenAt("127.0.0.1", 0)}/`);
    await page.getByText("Connected to central stock.").waitFor();
    await page.getByRole("button", { name: "Add Lamp to the cart" }).click();
    // Block the page's stock updates, so that it buys with an outdated version after the other customer's purchase.
    await page.route("**/api/inventory?*", (route) => route.abort());
    t.equal((await store.sell(3, 1, "another customer's")).status, 200);
    await page.getByRole("button", { name: "Sell for 1.00" }).click();
    await page.getByRole("region", { name: "Sold" }).getByText("1 × Lamp").waitFor();
    t.match(centre.inventory.tables.product("A"), { available: 6, version: 3 });
  });

  await t.test("an order can be created from a cart, invoiced, and cancelled with a reason", async (t) => {
    const page = await open(t, "#/orders");
    const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
    const fill = (label: string, text: string) => page.getByLabel(label, { exact: true }).fill(text);
    const submit = (name: string) => page.getByRole("dialog").getByRole("button", { name }).click();
    await page.getByText("No orders yet.").waitFor();
    await page.getByRole("link", { name: "New order" }).click();
    await press("New product");
    await fill("Product ID", "SKU-001");
    await fill("Name", "<b>Lamp</b>");
    await fill("Price", "39.90");
    await submit("Add product");
    await signIn(page);
    await press("Add <b>Lamp</b> to the cart");
    await fill("How many: <b>Lamp</b>", "2");
    await press("New customer");
    await fill("Name", "Ada Lovelace");
    await fill("E-mail", "ada@example.com");
    await fill("Age", "36");
    await submit("Add the customer");
    await fill("Tax rate (%)", "0");
    await press("Order for 79.80 EUR");
    await page.getByRole("heading", { name: "Order 1", exact: true }).waitFor();
    await page.getByText("<b>Lamp</b>: 8 left").waitFor();
    const invoice = await page
      .getByRole("heading", { name: /^Invoice / })
      .getByRole("link")
      .textContent();
    await press("Mark as paid");
    await page.getByRole("listitem").getByText("Order 1 is confirmed").waitFor();
    const [saved] = await Promise.all([page.waitForEvent("download"), press("Save the invoice")]);
    t.equal(saved.suggestedFilename(), `${invoice}.html`);
    await press("Cancel the order");
    await fill("Reason", "the customer moved");
    await submit("Cancel the order");
    await page.getByText(`Order 1 is cancelled, and ${invoice} is void`).waitFor();
    await page.getByText("<b>Lamp</b>: 10 left").waitFor();
    await page.getByText(/voided by .*: order 1 was cancelled: the customer moved/).waitFor();
    await page.getByRole("link", { name: "Stock" }).click();
    await press("Top up <b>Lamp</b>");
    await fill("Quantity received", "5");
    await fill("Delivery", "<i>4711</i>");
    await page.keyboard.press("Enter");
    await page.getByText(/SKU-001 \+5 \(15 left\), <i>4711<\/i>, by/).waitFor();
    await press("Count <b>Lamp</b>");
    await fill("Counted quantity", "14");
    await page.keyboard.press("Enter");
    await page.getByText(/SKU-001 −1 \(14 left\)/).waitFor();
    await page.getByText(/SKU-001 −2 \(8 left\), order 1, by/).waitFor();
    await press("Change <b>Lamp</b>");
    await fill("Location", "<i>shelf</i>");
    await fill("Reorder level", "14");
    await page.keyboard.press("Enter");
    await page.getByRole("row").filter({ hasText: "<i>shelf</i>" }).getByText("reorder").waitFor();
    await page.getByRole("link", { name: "Customers" }).click();
    await page.getByRole("searchbox").fill("LOVE");
    await page.getByRole("link", { name: "Ada Lovelace" }).click();
    await page.getByRole("row").filter({ hasText: "Ada Lovelace" }).getByText("cancelled").waitFor();
    await page.getByLabel("Status").selectOption("cancelled");
    await press("Show");
    await page.waitForURL(/status=cancelled/);
    t.equal(await page.getByLabel("Status").inputValue(), "cancelled", "the filter keeps its value");
    await page.getByRole("link", { name: "Customers" }).click();
    for (const answer of ["no", "yes"]) {
      await press("Change Ada Lovelace");
      await page.getByLabel("May order").selectOption(answer);
      await submit("Save");
      await page.getByText("may not order", { exact: true }).waitFor({ state: answer === "no" ? "visible" : "hidden" });
      await press("Change Ada Lovelace");
      const shown = await page.getByLabel("May order").locator("option:checked").textContent();
      t.equal(shown, answer, "the form shows the saved value");
      await submit("Cancel");
    }
    const order = () =>
      fetch(`${cluster.rest(1)}/api/v1/orders`, {
        method: "POST",
        headers: { "x-api-key": ADMIN_KEY, "content-type": "application/json" },
        body: JSON.stringify({ user_id: 1, product_id: "GIFT", quantity: 1, total_price: 1 }),
      });
    for (let count = 0; count < 20; count++) t.equal((await order()).status, 201);
    await page.getByRole("link", { name: "Orders" }).click();
    await page.getByRole("link", { name: "Older" }).click();
    await page.getByRole("link", { name: "1", exact: true }).waitFor();
    await order();
    await page.getByText("page 2 of 2").waitFor();
    await page.getByRole("link", { name: "Newer" }).click();
    await page.getByRole("link", { name: "22", exact: true }).waitFor();
  });

  await t.test("the invoices of orders count toward the rate", async (t) => {
    const page = await open(t, "#/dashboard");
    await page.getByText("0 numbers in this chart", { exact: true }).waitFor();
    await page.getByRole("heading", { name: "Numbers per second: 0" }).waitFor();
    const headers = { "x-api-key": ADMIN_KEY, "content-type": "application/json" };
    const body = JSON.stringify({ user_id: 1, product_id: "GIFT", quantity: 1, total_price: 1 });
    for (const id of cluster.ids) await fetch(`${cluster.rest(id)}/api/v1/orders`, { method: "POST", headers, body });
    await t.resolves(page.getByText("3 numbers in this chart").waitFor());
    await t.resolves(page.getByText("Average of 3 calls").waitFor());
  });

  await t.test("the settings include the country profile, the fiscal year and the draw rules", async (t) => {
    const url = `${cluster.rest(1)}/api/v1/sequences/LONG`;
    const headers = { "content-type": "application/json", "x-api-key": ADMIN_KEY };
    const body = JSON.stringify({ format_template: "A-VERY-LONG-FORMAT-FOR-A-SMALL-SCREEN-{PREFIX}-{SEQ:9}" });
    await fetch(url, { method: "POST", headers, body });
    const page = await open(t, "#/sequences/LONG");
    await page.getByRole("button", { name: "Settings" }).click();
    await page.getByRole("combobox", { name: "Profile" }).selectOption("free");
    await page.getByRole("combobox", { name: "The fiscal year starts in" }).selectOption("April");
    await page.getByRole("combobox", { name: "On day" }).selectOption("6");
    await page.getByLabel("Documents must be numbered in date order").check();
    await page.getByLabel("Every draw must include a document reference").check();
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await signIn(page);
    await page.getByText("LONG was changed").waitFor();
    const fiscalYear = { fiscal_year_start: 4, fiscal_year_start_day: 6 };
    t.has(await (await fetch(url)).json(), {
      profile: "free",
      chronological: true,
      document_required: true,
      ...fiscalYear,
    });
    await page.getByText("Draw from your program").click();
    await page.getByRole("radio", { name: "Python" }).check({ force: true });
    for (const id of cluster.ids) t.match(await page.locator("pre").textContent(), cluster.grpc(id));
    for (const name of ["Java", "C#", "PHP"]) {
      await page.getByRole("radio", { name }).dispatchEvent("click");
      const usage = `Usage: ${name === "C#" ? "dotnet" : name.toLowerCase()} `;
      t.match(await page.locator("pre", { hasText: usage }).textContent(), cluster.rest(1), name);
    }
  });

  await t.test("on a phone, long numbers and the report fit the screen", async (t) => {
    const post = (path: string, fields: object) => {
      const body = JSON.stringify({ prefix: "LONG", ...fields });
      return fetch(`${cluster.rest(1)}/api/v1/${path}`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body,
      });
    };
    for (const id of ["a", "b"]) await post("next", { document_ref: id });
    await post("void", { counter: 1, reason: "the form was spoilt" });
    const size = tab.viewportSize() ?? { width: 1280, height: 720 };
    t.teardown(() => tab.setViewportSize(size));
    await tab.setViewportSize({ width: 360, height: 740 });
    const month = new Date().toISOString().slice(0, 7);
    for (const path of ["sequences", "sequences/LONG", `sequences/LONG/${month}`, "numbers?prefix=LONG"]) {
      await t.test(`#/${path} fits a phone screen`, async (t) => {
        const page = await open(t, `#/${path}`);
        await page
          .getByText(/SMALL-SCREEN-LONG-0/)
          .first()
          .waitFor();
        const overflow = `[document.documentElement, ...document.querySelectorAll(".report")].map((box) => box.scrollWidth - box.clientWidth)`;
        t.equal(Math.max(...(await page.evaluate<number[]>(overflow))), 0, path);
      });
    }
  });

  await t.test("a leader change is listed even if it happened while another page was open", async (t) => {
    const page = await open(t, "#/sequences");
    await page.locator(".health", { hasText: /node/i }).waitFor();
    const id = ((await agreedLeader(cluster)) % 3) + 1;
    const headers = { "content-type": "application/json", "x-api-key": ADMIN_KEY };
    await assertTransferred(
      await page.request.post(`${cluster.rest(1)}/api/v1/cluster/leader`, { headers, data: { id } }),
    );
    await page.waitForResponse(
      async (response) => response.url().endsWith("/cluster") && (await response.json()).leader_id === id,
    );
    await page.getByRole("link", { name: "Cluster", exact: true }).click();
    await page.getByText(`Node ${id} became the leader in term`).waitFor();
    t.pass();
  });

  await t.test("a change without a key is not sent to another node after an unknown outcome", async (t) => {
    const page = await open(t, "#/sequences/WEB");
    let sent = 0;
    await page.route("**/api/v1/reset", (route) => {
      sent += 1;
      return route.fulfill({ status: 503, json: { error: { code: "SERVICE_UNAVAILABLE", message: "it timed out" } } });
    });
    await page.getByRole("button", { name: "Set the next number" }).click();
    await page.getByLabel("Next number", { exact: true }).fill("100");
    await page.getByLabel("Reason").fill("a new book");
    await page.getByRole("button", { name: "Set number" }).click();
    await page.getByText("This may have gone through").waitFor();
    t.equal(sent, 1);
  });

  await t.test("the console keeps working after the node that served it stops", async (t) => {
    const page = await open(t, "#/sequences/WEB", 1);
    await page.getByRole("button", { name: "Draw from WEB" }).click();
    await page.getByRole("button", { name: "Draw a number" }).click();
    await page.getByRole("dialog").getByRole("link", { name: "WEB-005" }).waitFor();
    await cluster.kill(1, "SIGTERM");
    await page.getByRole("button", { name: "Draw a number" }).click();
    await page.getByRole("dialog").getByRole("link", { name: "WEB-006" }).waitFor();
    await page.getByText("2 of 3 nodes").waitFor();
  });

  t.same(complaints, [], "the browser reported no errors");
});
