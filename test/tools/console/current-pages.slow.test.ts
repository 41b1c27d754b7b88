import { readFile } from "node:fs/promises";
import { unzipSync } from "fflate";
import t from "tap";
import { until } from "../../cluster/harness/wait.js";
import { yearsAgo } from "../../support/clock.js";
import { camera, noBrowser, STEP_TIMEOUT_MS } from "./browser.js";
import { openEveryWrite } from "./every-write.js";
import { doubleClick, enterTwice, returnToTab } from "./gestures.js";

const MONTH = `${yearsAgo(2)}-03`;
/** Each page, and a text that it shows last. The Dashboard is left out, because it reads its data all the time. */
const PAGES = [
  ["sequences", "HELD"],
  ["sequences/B", "None: no number was released"],
  [`sequences/B/${MONTH}`, "Date, signature"],
  ["numbers?q=B000001", "Drawn on"],
  [`month-end?month=${MONTH}`, "Checked"],
  ["sequences?tenant=shown", "Suspend tenant"],
  ["cluster", "No keys yet"],
  ["orders", "Ada"],
  ["orders/1", "was placed"],
  ["orders/new", "ada@example.com"],
  ["stock?search=lamp", "Count"],
  ["users", "ada@example.com"],
] as const;

t.test("a page acts on what it shows, and shows what is true now", { skip: noBrowser }, async (t) => {
  const { api, page, go, see, form, button, prepare } = await openEveryWrite(t);
  const shoot = camera(page);
  const dialog = page.getByRole("dialog");
  const closed = () => dialog.waitFor({ state: "detached" });
  const choose = (text: string) =>
    dialog.locator("[type=file]").setInputFiles({ name: "list.csv", mimeType: "text/csv", buffer: Buffer.from(text) });
  const voidNumber = (prefix: string, counter: number) =>
    api("void", { prefix, counter, reason: `elsewhere ${counter}` });
  const define = async (prefix: string, count: number) => {
    await api(`config/${prefix}`, { format_template: `${prefix}-{SEQ}`, reset_rule: "never" });
    if (count > 0) await api("batch", { prefix, count, document_date: `${MONTH}-01` });
  };
  await prepare(["stock", "", {}, ""]);
  await button("Add samples").click();
  await see("Teapot");
  await api("orders", { user_id: 1, currency: "EUR", lines: [{ product_id: "SKU-001", quantity: 2 }] });
  await api("tenants/shown", {});

  for (const [path, text] of PAGES) {
    await t.test(`${path} reads all its data again when its tab regains the focus`, async (t) => {
      await page.goto("about:blank");
      const requests: string[] = [];
      const note = (request: { url(): string }) => request.url().includes("/api/v1/") && requests.push(request.url());
      page.on("request", note);
      t.teardown(() => void page.off("request", note));
      await go(path);
      await page.getByText(text).first().waitFor({ state: "attached" });
      // A query may have the current time in it.
      const paths = (urls: readonly string[]) => new Set(urls.map((url) => new URL(url).pathname));
      // The header makes two of the requests. A page makes its own just after it is drawn.
      await until(() => paths(requests).size > 2);
      const read = paths(requests.splice(0));
      await returnToTab(page);
      const stale = () => [...read].filter((one) => !paths(requests).has(one));
      await until(async () => stale().length === 0, { limitMs: STEP_TIMEOUT_MS }).catch(() => undefined);
      t.same(stale(), []);
    });
  }

  await define("M", 9);
  const row = page.getByRole("row", { name: /^M / });
  const compare = async (...counters: number[]) => {
    await prepare([`month-end?month=${MONTH}`, "Compare a list with M", {}, ""]);
    await choose(["number", ...counters.map((counter) => `M-${counter}`)].join("\n"));
    await dialog.getByText("in the list,").waitFor();
    await button("Close").click();
  };

  await t.test("a difference stays after a void, and an agreement doesn't", async (t) => {
    await compare(1, 2, 3, 4, 5, 6, 7, 8);
    await voidNumber("M", 1);
    await returnToTab(page);
    await row.getByRole("cell", { name: "1", exact: true }).waitFor();
    t.match(await row.textContent(), "Needs workThe list differs");
    await compare(2, 3, 4, 5, 6, 7, 8, 9);
    await row.getByText("no differences").waitFor();
    await voidNumber("M", 2);
    await returnToTab(page);
    await row.getByText("Changed since you compared a list").waitFor();
    await shoot("month-end-after-void");
  });

  await t.test("a report's page doesn't close a month that has changed", async (t) => {
    await compare(3, 4, 5, 6, 7, 8, 9);
    await go(`sequences/M/${MONTH}`);
    await button(/^Close March/).click();
    await dialog.getByLabel("Mode").selectOption("Close permanently");
    await voidNumber("M", 3);
    await button("Close period").click();
    await see("wasn't closed, because its numbers have changed since you compared a list");
    await dialog.getByText("Compare it again.").waitFor();
    await shoot("close-refused");
    await voidNumber("M", 4);
    await button("Close period").click();
    await see("wasn't closed, because its report has changed");
    t.has(await api("periods/M"), { closings: [] });
    await dialog.getByLabel("Mode").selectOption("Close");
    await button("Close period").click();
    await see(/^Closed on/);
  });

  await t.test("a print and a saved report have the latest void", async (t) => {
    await page.evaluate("void (window.print = () => (globalThis.printed = document.body.textContent))");
    const printed = async (name: string | RegExp) => {
      await page.evaluate("globalThis.printed = undefined");
      await button(name).click();
      await until(() => page.evaluate<boolean>("printed !== undefined"), { limitMs: STEP_TIMEOUT_MS });
      return page.evaluate("printed");
    };
    const saved = async (name: string | RegExp) =>
      readFile(await (await Promise.all([page.waitForEvent("download"), button(name).click()]))[0].path());
    await voidNumber("M", 5);
    t.match(await printed("Print"), "elsewhere 5");
    await see("A report has changed since it was shown.");
    await voidNumber("M", 6);
    t.has(JSON.parse(String(await saved("Save for the auditor"))), { void: 6 });
    await go(`month-end?month=${MONTH}`);
    await row.waitFor();
    await voidNumber("M", 7);
    t.match(await printed(/^Print/), "elsewhere 7");
    await voidNumber("M", 8);
    const [file = []] = Object.values(unzipSync(await saved(/^Save/)));
    t.has(JSON.parse(Buffer.from(file).toString()), { void: 8 });
  });

  await t.test("Find reads again, and a second void says that it changed nothing", async (t) => {
    await define("F", 2);
    await prepare(["numbers?q=F-1", "Void", { Reason: "mine" }, ""]);
    await voidNumber("F", 1);
    await button("Void").click();
    await see("Nothing was changed, because F-1 has become void in the meantime.");
    await button("Cancel").click();
    await page.getByRole("heading", { name: "F-1 of F void" }).waitFor();
    await go("numbers?q=F-2");
    await page.getByRole("heading", { name: "F-2 of F issued" }).waitFor();
    await voidNumber("F", 2);
    await button("Find").click();
    await t.resolves(page.getByRole("heading", { name: "F-2 of F void" }).waitFor());
  });

  await t.test("a slow second Enter in Draw draws no number without a document", async (t) => {
    await prepare(["sequences/F", "Draw from F", { Document: "d-1" }, ""]);
    await page.evaluate("globalThis.submits = 0; addEventListener('submit', () => submits++)");
    await enterTwice(page, () => dialog.getByRole("link", { name: "F-3" }).waitFor(), 2000);
    t.equal(await page.evaluate("submits"), 1);
  });

  await t.test("a new reservation is listed before old gaps, and its dialogs name all its numbers", async (t) => {
    await define("G", 21);
    for (let counter = 1; counter <= 21; counter++) await voidNumber("G", counter);
    await api("reservations", { prefix: "G", count: 3, ttl_seconds: 9000 });
    for (const opener of ["Use", "Release"]) {
      await prepare(["sequences/G", opener, {}, ""]);
      t.match(await dialog.getByRole("heading").textContent(), /G-22(, G-23,| to) G-24 of G$/);
    }
    await shoot("release-reservation");
    await form.getByLabel("Reason").fill("not needed");
    await button("Release").click();
    await see("G: 3 numbers were released");
  });

  await t.test("the next number asks only what applies, in the form's words", async (t) => {
    await define("N", 3);
    const set = async (next: string) => {
      await prepare(["sequences/N", "Set the next number", { "Next number": next, Reason: "a test" }, ""]);
      await see("Now:");
    };
    const refusal = async () => {
      await button("Set number").click();
      return dialog.getByRole("alert").textContent();
    };
    await set("4711");
    await button("Set number").click();
    await closed();
    await set("4000");
    t.match(await refusal(), "confirm that it should go back");
    await dialog.getByLabel("Go back: issue the numbers from N-4000 to N-4710").check();
    t.notMatch(await dialog.textContent(), /force/i);
    await shoot("go-back");
    await button("Set number").click();
    await closed();
    t.has(await api("status/N"), { next_counter: 4000 });
    await set("0");
    t.match(await refusal(), /^“Next number” must be /);
    await set("2");
    await dialog.getByLabel("Go back").check();
    t.match(await refusal(), /^Nothing was changed, because numbers up to N-3 were already issued/);
    await dialog.getByLabel("Force it").waitFor();
    await shoot("force");
  });

  await t.test("a new sequence's errors use the form's words", async (t) => {
    await prepare(["sequences", "New sequence", { Prefix: "N" }, ""]);
    await button("Create the sequence").click();
    await see("N already exists. Choose another prefix");
    await prepare(["sequences", "New sequence", { Prefix: "O", Format: "N-{SEQ}" }, ""]);
    await dialog.locator("[name=reset_rule]").selectOption("never");
    await button("Create the sequence").click();
    t.match(await dialog.getByRole("alert").textContent(), /could both produce .*: choose a distinct format$/);
  });

  await t.test("an import records its author, and survives the choice of the same file", async (t) => {
    await define("I", 0);
    const fields = { file: "Number\nI-1\nI-3\n", Reason: "old", "Your name": "Maria" };
    await prepare(["sequences/I", "Import a list", fields, ""]);
    await dialog.locator("[type=file]").dispatchEvent("cancel", { bubbles: true });
    await dialog.getByRole("table").waitFor();
    await button("Import").click();
    await closed();
    t.has(await api("gaps/I"), { gaps: [{ first_counter: 2, generated_by: "Maria" }] });
  });

  await t.test("an invalid quantity blocks an order, and a double click takes it one step", async (t) => {
    await prepare(["orders/new", "Add Teapot to the cart", { Ada: true, "Tax rate (%)": "0" }, ""]);
    const quantity = page.getByLabel("How many: Teapot");
    for (const text of ["0", "1.5", "-1", ""]) {
      await quantity.fill("2");
      await quantity.fill(text);
      await quantity.blur();
      t.same([await quantity.inputValue(), await button("Correct the quantity").isDisabled()], [text, true]);
    }
    await see("Enter a whole number from 1");
    await shoot("invalid-quantity");
    await go("orders/1");
    await page.evaluate("globalThis.clicks = 0; document.addEventListener('click', () => clicks++)");
    await doubleClick(page, button("Mark as paid"), () => button("Mark as shipped").click({ trial: true }));
    t.equal(await page.evaluate("clicks"), 1);
    t.has(await api("orders/1"), { data: { status: "confirmed" } });
  });

  await t.test("orders name their products and a deleted customer, and are found in lowercase", async (t) => {
    await api("orders", { user_id: 1, product_id: "SKU-002", quantity: 1, total_price: 24.5 });
    await prepare(["users", "Delete Ada", {}, ""]);
    await button("Delete").click();
    await closed();
    await go("orders");
    await page.getByRole("row", { name: /1 × Teapot.*Ada \(deleted\)/ }).waitFor();
    await shoot("orders");
    const number = String(Object((await api("orders/1"))["data"]).invoice_number);
    await page.getByLabel("Invoice or credit note").fill(number.toLowerCase());
    await button("Show").click();
    await page.getByText("Teapot").waitFor({ state: "detached" });
    await page.getByRole("row", { name: "2 × Lamp" }).getByRole("link").click();
    await button("Cancel the order").click();
    t.match(await dialog.textContent(), "Returned to stock: 2 × Lamp");
    await see("Ada (deleted)");
  });

  await t.test(
    "a new key takes no word for a prefix, appears in the changes, and its session ends with it",
    async (t) => {
      await prepare(["cluster", "New key", { Name: "maria", Sequences: "all" }, ""]);
      await button("Create the key").click();
      await see("To allow all sequences, leave “Sequences” empty.");
      await shoot("new-key");
      await form.getByLabel("Sequences", { exact: true }).fill("");
      await button("Create the key").click();
      const key = await page.getByText(/^folio_\S{32}$/).textContent();
      await see("key of maria created");
      await button("Done").click();
      await go(`sequences?key=${key}`);
      await see("Signed in as maria");
      await api("keys/maria", undefined, "DELETE");
      await see("Unknown key");
      t.match(await page.evaluate("Object.keys(sessionStorage).join()"), "comparisons");
      await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: "Sign out" }).click()]);
      t.equal(await page.evaluate("sessionStorage.length"), 0, "signing out forgets the verdicts");
    },
  );
});
