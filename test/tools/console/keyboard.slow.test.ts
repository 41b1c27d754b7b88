import type { Page } from "playwright-core";
import t, { type Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { startNode } from "../../../src/server/node/embedded/start-node.js";
import { serves, until } from "../../cluster/harness/wait.js";
import { noBrowser, openBrowser } from "./browser.js";
import { close, open, press, pressEnter, reach, requireAccessible, write } from "./keyboard.js";

// `reach` moves the focus to an element with the keyboard, `write` types into a field, and `press` activates a button.
// `open` and `close` press a button that opens or closes a dialog.

const HOST = "127.0.0.1";
const ADMIN_KEY = "a-key-of-administrators";

/** Starts an in-process node, and opens its console in a browser without a mouse. */
async function openConsole(t: Test): Promise<Page> {
  const { rest, peer } = (await freePorts(1, HOST))(1);
  const settings = {
    PORT: rest,
    PEER_PORT: peer,
    HOST,
    ADMIN_API_KEYS: ADMIN_KEY,
    AUTO_CREATE: true,
    TIME_ZONE: "UTC",
    ORDERS_ENABLED: true,
    DEMO_ENABLED: true,
  };
  const node = await startNode({ dataDir: t.testdir(), settings });
  t.teardown(() => node.close());
  await until(() => serves(`http://${HOST}:${rest}`));
  const browser = await openBrowser(t);
  const page = await browser.newPage({ timezoneId: "UTC" });
  page.on("pageerror", (error) => t.fail(error.message));
  await page.goto(`http://${HOST}:${rest}/console/`);
  return page;
}

const year = new Date().getUTCFullYear();

t.test("every console page can be used with the keyboard alone", { skip: noBrowser }, async (t) => {
  const page = await openConsole(t);
  const follow = async (name: string): Promise<void> => {
    await reach(page, page.getByRole("link", { name, exact: true }));
    await pressEnter(page);
  };
  /** Waits until the focus has returned to this button, as it should when a dialog closes. */
  const backAt = (name: string) =>
    page.getByRole("button", { name, exact: true }).and(page.locator(":focus")).waitFor();

  await t.test(
    "a keyboard-only user can set a starting number, draw, reset, reserve and close a year on the Sequences page",
    async (t) => {
      await open(page, "New sequence");
      await write(page, "Prefix", "INV");
      await reach(page, page.getByText("More settings"));
      await pressEnter(page);
      await write(page, "First number", "4711");
      await page.getByText(`INV${year}-4711`).waitFor();
      await requireAccessible(t, page, "the form of a sequence");
      await open(page, "Create the sequence");
      await write(page, "Key", ADMIN_KEY);
      await close(page, "Use this key");
      await page.getByText("INV is ready").waitFor();
      await backAt("New sequence");
      await requireAccessible(t, page, "the list of sequences");

      await open(page, "Draw from INV");
      await write(page, "Document", "invoice-1");
      await press(page, "Draw a number");
      await page.getByRole("link", { name: `INV${year}-4711` }).waitFor();
      await press(page, "Draw a number");
      await page.getByRole("link", { name: `INV${year}-4712` }).waitFor();
      await open(page, "Release");
      await write(page, "Reason", "only a test");
      await close(page, "Release");
      await page.getByText(`INV${year}-4712 was released`).waitFor();
      await close(page, "Close");

      await follow("INV");
      await open(page, "Set the next number");
      await write(page, "Next number", "5000");
      await page.getByText(`287 numbers from INV${year}-4713 to INV${year}-4999 are skipped.`).waitFor();
      await write(page, "Reason", "a new book");
      await close(page, "Set number");
      await page.getByText(`The next number of INV is INV${year}-5000`).waitFor();
      await backAt("Set the next number");

      await open(page, "Reserve");
      await close(page, "Reserve");
      await page.getByText(`INV${year}-5000 is reserved for 15 minutes`).waitFor();
      await open(page, "Use");
      await write(page, "Document", "invoice-2");
      await close(page, "Use it");
      await page.getByText(`INV${year}-5000 is in use`).waitFor();

      await write(page, "Month or year", "2020");
      await press(page, "Review and close");
      await open(page, "Close 2020");
      await write(page, "Reason", "audited");
      await close(page, "Close period");
      await page.getByText(/^Closed on/).waitFor();
      await page.locator("main :focus").waitFor();
      await follow("Back to INV");
      await page.getByText("2020-01-01 to 2020-12-31: closed, and can be reopened").waitFor();
      await requireAccessible(t, page, "a sequence");
    },
  );

  await t.test("a keyboard-only user can import and compare lists on the Sequences page", async (t) => {
    const choose = (text: string) =>
      page.getByLabel(/^Drop a list here/).setInputFiles({
        name: "invoices.csv",
        mimeType: "text/csv",
        buffer: Buffer.from(text),
      });
    await open(page, "Import a list");
    await reach(page, page.getByLabel(/^Drop a list here/));
    const files = [
      "INV2019-0001;Zürich-1;paid\nINV2019-0002;Zürich-2;paid",
      "INV2019-0004;Zürich-4;paid\nINV2017-4713;;void",
    ];
    await page.getByLabel(/^Drop a list here/).setInputFiles(
      files.map((rows, place) => ({
        name: `${place}.csv`,
        mimeType: "text/csv",
        buffer: Buffer.from(`Invoice;Order no.;Status\n${rows}`),
      })),
    );
    for (const line of [
      "documents: column Order no. (Zürich-1",
      "missing: no. 3",
      "to 4712 would be marked as skipped",
      "“Void” Status=void",
      "Left out: the documents of 1 row (none in the list: line 1.csv:3).",
    ]) {
      await page.getByText(line).waitFor();
    }
    await page.getByText("Columns and rows").focus();
    await pressEnter(page);
    await write(page, "Void", "Status=void");
    await page.getByText("to be voided: INV2017-4713").waitFor();
    const series = page.getByRole("table", { name: "Numbers to import" }).getByRole("row", { name: /INV2019/ });
    t.same(await series.getByRole("cell").allTextContents(), ["2019", "INV2019-0001", "INV2019-0004", "3", "1"]);
    await write(page, "Reason", "from the old system");
    await close(page, "Import");
    await page.getByText("4 numbers imported").waitFor();
    await open(page, "Compare a list");
    await choose("Invoice;Paid;Sent\nINV2019-0001;2019-03-04;2019-02-03\n");
    await page.getByRole("group", { name: "Which column contains the dates?" }).waitFor();
    await requireAccessible(t, page, "a question");
    await press(page, "Sent (2019-02-03)");
    await page.getByText("With a different date: 2019-02-03 in the list, 2019-12-31 in Folio").waitFor();
    await close(page, "Close");
    await open(page, "Compare a list");
    await choose('{"has_more":true,"data":[{"number":"INV2019-0001"}],"cancelled":["INV2019-0002"]}');
    await press(page, "All of them");
    await page.getByText("ignored fields: has_more = true").waitFor();
    await page.getByText("2 numbers in the list").waitFor();
    await close(page, "Close");
    await open(page, "Compare a list");
    await choose("Invoice;Date\nINV2019-0001;05/03/2019\n");
    await page.getByText("With a different date: 2019-03-05 in the list, 2019-12-31 in Folio").waitFor();
    await page.getByText('"05/03/2019" is an ambiguous date').waitFor();
    await close(page, "Close");
    await open(page, "Compare a list");
    await choose("Invoice\nINV2019-0001\nINV2019-0002\nINV2019-0003\n");
    const rows = page.getByRole("table", { name: "Differences" }).getByRole("row");
    await rows.filter({ hasText: "INV2019-0003" }).getByText("Never issued").waitFor();
    await rows.filter({ hasText: "INV2019-0004" }).getByText("Zürich-4").waitFor();
    t.equal(await rows.count(), 3);
    await requireAccessible(t, page, "a comparison");
    await choose('{"Invoice":"INV2019-0004","id":"Zürich-4"}\n{"Invoice":"INV2019-0004","id":"Zürich-5"}\n');
    await page.getByText("documents: column id (Zürich-4").waitFor();
    await page.getByText(/1 listed for several documents\. Not compared: .* later \(/).waitFor();
    await choose("Invoice\nINV2017-4713\n");
    await rows.getByText("Released or void in Folio, but present in the list").waitFor();
    const many = Array.from({ length: 3000 }, (_, place) => `INV2018-${String(place + 1).padStart(4, "0")}`);
    await choose(`Invoice\n${many.join("\n")}\n`);
    await page.getByText(/^There are more\. folio reconcile INV FILE lists them all\.$/).waitFor();
    t.equal(await rows.count(), 501, "the table has a header row and 500 findings");
    await close(page, "Close");
  });

  await t.test(
    "a keyboard-only user can look up numbers, their documents and who drew them on the Numbers page",
    async (t) => {
      await follow("Numbers");
      await until(async () => (await page.title()) === "Numbers · Folio");
      await write(page, "A number or a document", `INV${year}-4711`);
      await pressEnter(page);
      await page.getByText(/^Drawn on .* for invoice-1\.$/).waitFor();
      await reach(page, page.getByLabel("From", { exact: true }));
      await page.keyboard.type(`0101${year}`);
      await press(page, "Show");
      const rows = page.getByRole("table", { name: "Activity, newest first" }).getByRole("row");
      await rows.filter({ hasText: "invoice-1" }).filter({ hasText: "Drawn" }).waitFor();
      t.match(page.url(), new RegExp(`from=${year}-01-01`));
      await press(page, "When");
      t.match(await rows.nth(1).textContent(), /Created/, "the oldest record is now first");
      t.notMatch(
        await page.locator("main").textContent(),
        /key:|periodClosed|takenOver/,
        "the page shows no internal codes",
      );
      await requireAccessible(t, page, "the trail");
    },
  );

  await t.test(
    "a keyboard-only user can view findings, open the runbook and create an API key on the Cluster page",
    async (t) => {
      await follow("Cluster");
      await page.getByText(/no backup has been taken/).waitFor();
      await reach(page, page.getByText("Runbook"));
      await pressEnter(page);
      await page.getByText(/no good folio backup for two days/).waitFor();
      await open(page, "New key");
      await write(page, "Name", "erp");
      await press(page, "Create the key");
      await page.getByText(/^folio_\S{32}$/).waitFor();
      await close(page, "Done");
      await backAt("New key");
      await page.getByRole("row").filter({ hasText: "erp" }).getByText("Draw numbers").waitFor();
      await requireAccessible(t, page, "the cluster");
    },
  );

  await t.test("a keyboard-only user can create a product, a customer and an invoice on the shop pages", async (t) => {
    await follow("Stock");
    await open(page, "New product");
    await write(page, "Product ID", "SKU-1");
    await write(page, "Name", "Lamp");
    await write(page, "Price", "39.90");
    await close(page, "Add product");
    await open(page, "Top up Lamp");
    await write(page, "Quantity received", "5");
    await close(page, "Save");
    await page.getByText(/SKU-1 \+5 \(15 left\)/).waitFor();
    await requireAccessible(t, page, "stock");
    await follow("Customers");
    await open(page, "New customer");
    await write(page, "Name", "Ada Lovelace");
    await write(page, "E-mail", "ada@example.com");
    await write(page, "Age", "36");
    await close(page, "Add the customer");
    await page.getByRole("link", { name: "Ada Lovelace" }).waitFor();
    await requireAccessible(t, page, "users");
    await follow("Orders");
    await follow("New order");
    await press(page, "Add Lamp to the cart");
    await reach(page, page.getByRole("radio", { name: /^Ada Lovelace/ }));
    await page.keyboard.press("Space");
    await requireAccessible(t, page, "a cart");
    await write(page, "Tax rate (%)", "19");
    await press(page, "Order for 39.90 EUR");
    await page.getByRole("heading", { name: "Order 1", exact: true }).waitFor();
    await page.getByText(/Order 1 was placed by/).waitFor();
    t.notMatch(await page.locator("main").textContent(), /key:/, "the page shows no internal codes");
    await requireAccessible(t, page, "an order");
  });

  await t.test("the first stop skips the header, and the focus stays near a button that disappears", async (t) => {
    await page.goto(`${page.url().split("#")[0]}#/numbers?q=INV${year}-4711`);
    await page.reload();
    await page.getByRole("button", { name: "Void" }).waitFor();
    await page.keyboard.press("Tab");
    await backAt("Skip to the content");
    await pressEnter(page);
    await page.locator("main:focus").waitFor();
    await open(page, "Void");
    await write(page, "Reason", "only a test");
    await close(page, "Void");
    await page.getByRole("button", { name: "Void" }).waitFor({ state: "detached" });
    await t.resolves(page.locator("main :focus").waitFor());
  });

  await t.test("the Dashboard shows draws and is usable by keyboard", async (t) => {
    await follow("Dashboard");
    await press(page, "Run: An abandoned invoice");
    await page.locator("p.good-text").waitFor();
    await backAt("Run: An abandoned invoice");
    t.notMatch(await page.locator("main").textContent(), /on-cycle/, "the page shows no internal codes");
    await requireAccessible(t, page, "a demonstration");
    await press(page, "site-1 / partition-b");
    await page.getByText("site-1 / partition-b, on-cycle").waitFor();
    await page.getByRole("heading", { name: /Numbers per second: \d/ }).waitFor();
    await page.emulateMedia({ colorScheme: "dark" });
    await requireAccessible(t, page, "what is drawn, in the dark");
  });
});
