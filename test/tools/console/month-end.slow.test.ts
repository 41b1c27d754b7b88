import t from "tap";
import { confirm, draw, reset } from "../../sequence/world.js";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { noBrowser, openBrowser } from "./browser.js";
import { requireAccessible } from "./keyboard.js";

// The subtests run in order on one page. `world` applies commands directly to the server's state machine, and `make`
// creates an API key with a name and a role. A drawn number is "unconfirmed" until its caller confirms that it was
// used.

t.test("a bookkeeper settles a month's numbers in the console", { skip: noBrowser }, async (t) => {
  const { app, world, make, callRest } = await startServerWithKeys(t);
  const home = `${await app.listen({ host: "127.0.0.1", port: 0 })}/console/`;
  const page = await (await openBrowser(t)).newPage({ timezoneId: "UTC" });
  page.on("pageerror", (error) => t.fail(error.message));
  const go = (route: string) => page.goto(`${home}#/${route}`);
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const dialog = page.getByRole("dialog");
  const submit = async (action: string, reason?: string) => {
    if (reason !== undefined) await dialog.getByLabel("Reason").fill(reason);
    await dialog.getByRole("button", { name: action, exact: true }).click();
  };
  const table = page.getByRole("table", { name: "Unconfirmed numbers" });
  const listed = () => table.getByRole("link").allTextContents();

  world.configured("INV", { template: "I-{SEQ}", perTenant: true, tenantRequired: true });
  await callRest("POST", "/sequences/INV", { time_zone: "Europe/Berlin" });
  for (const tenant of ["a", "b"]) await callRest("POST", `/tenants/${tenant}`, {});
  const numbers = [{ full_number: "I-1", document_date: "2026-05-04" }];
  await callRest("POST", "/import/a:INV", { numbers, reason: "the old system" });
  const dated = (prefix: string, documentDate: string, count: number) =>
    world.entry(
      Array.from({ length: count }, (_, index) =>
        draw(prefix, { documentDate, documentRef: `${documentDate}-${index}` }),
      ),
    );
  // Tenant a gets I-2 in September, and I-3 to I-5 in October. Only I-3 is confirmed.
  dated("a:INV", "2026-09-15", 1);
  dated("a:INV", "2026-10-15", 3);
  world.apply(confirm({ prefix: "a:INV", counter: 3, date: "2026-10-15" }));
  // Tenant b gets I-1 to I-60 in September, and I-61 and I-62 in October. Only I-61 is confirmed.
  dated("b:INV", "2026-09-15", 60);
  dated("b:INV", "2026-10-15", 2);
  world.apply(confirm({ prefix: "b:INV", counter: 61, date: "2026-10-15" }));
  // Two hours later, tenant a draws I-6, and a reset skips I-7 to I-20.
  world.time += 7_200_000;
  world.entry([draw("a:INV", { documentDate: "2026-10-31" }), reset("a:INV", 20, { reason: "a new pad of forms" })]);
  await page.clock.setFixedTime(world.time);
  await go(`sequences?key=${await make("maria", "operator")}`);

  await t.test("the dialog for closing a month warns of unconfirmed numbers, but allows the close", async (t) => {
    await go("sequences/a:INV/2026-10");
    await press("Close October 2026");
    await dialog.getByText(/3 numbers of October 2026 were drawn but never confirmed. A permanent close/).waitFor();
    t.same(await dialog.getByRole("link").allTextContents(), ["I-4", "I-5", "I-6"]);
    await press("Cancel");
    await go("sequences/b:INV");
    await press("Review and close");
    await press("Close October 2026");
    await dialog.getByRole("link", { name: "I-62" }).waitFor();
    await submit("Close period");
    await see(/^Closed on/);
    await page.getByRole("link", { name: "Back to b:INV" }).click();
    await see("2026-10-01 to 2026-10-31: closed, and can be reopened");
  });

  await t.test(
    "unconfirmed numbers are only listed for months in which the caller confirmed at least one number",
    async (t) => {
      // Confirming is optional. Tenant b confirmed nothing in September, so those 60 numbers don't suggest lost
      // documents. They must not crowd October's I-62 out of the list.
      await table.waitFor();
      t.same(await listed(), ["I-62"]);
    },
  );

  await t.test("a number that was confirmed after the list was loaded isn't voided", async (t) => {
    await press("Void");
    await callRest("POST", "/confirm", { prefix: "b:INV", full_number: "I-62" });
    await submit("Void", "it looks lost");
    await dialog.getByText("I-62 has become confirmed in the meantime").waitFor();
    await press("Cancel");
    t.match((await callRest("GET", "/periods/b:INV/report?period=2026-10")).body, { unconfirmed: 0, void: 0 });
  });

  await t.test("a report that fails doesn't prevent a close", async (t) => {
    await page.route(/\/report\?/, (route) => route.fulfill({ status: 500, json: { error: "no report" } }));
    await go("sequences/b:INV/2026-09");
    await press("Close September 2026");
    await dialog.getByText("couldn't be checked for unconfirmed numbers").waitFor();
    await submit("Close period");
    await see("September 2026 is closed");
    t.match((await callRest("GET", "/periods/b:INV")).body["closings"], [{ first_day: "2026-09-01" }]);
    await page.unrouteAll();
  });

  await t.test("a year that is partly closed is reopened from its report", async (t) => {
    await go("sequences/b:INV/2026");
    await see("Documents dated 2026-01-01");
    await press("Reopen");
    await submit("Reopen", "a late invoice");
    await see("numbers can be drawn for these dates again");
    t.same((await callRest("GET", "/periods/b:INV")).body["closings"], []);
  });

  await t.test("unconfirmed numbers are listed after an hour, and can be confirmed or voided there", async (t) => {
    await go("sequences/a:INV");
    await table.getByText("I-4").waitFor();
    t.same(await listed(), ["I-4", "I-5"]);
    await requireAccessible(t, page, "unconfirmed numbers");
    await table.getByRole("button", { name: "Confirm" }).first().click();
    await submit("Confirm");
    await table.getByRole("link", { name: "I-4" }).waitFor({ state: "detached" });
    await press("Void");
    await submit("Void", "the draft was deleted");
    await table.waitFor({ state: "detached" });
    await page.getByRole("table", { name: "Gaps" }).getByText("the draft was deleted").waitFor();
    t.match((await callRest("GET", "/periods/a:INV/report?period=2026-10")).body, { unconfirmed: 1, void: 1 });
  });

  await t.test("a number's search result shows its date and a saved explanation; times show their zone", async () => {
    await go("numbers?q=I-1&prefix=a:INV");
    await see(/^Dated 2026-05-04. Imported on 2026-11-20 \d\d:\d\d:\d\d UTC/);
    // An explanation is a note for auditors. It must appear in the search result (CSS class `lives`) and in the report.
    await press("Explain");
    await submit("Save explanation", "the copy is in the archive");
    await page
      .locator(".lives")
      .getByText(/explained by maria: the copy is in the archive/)
      .waitFor();
    await go("sequences/a:INV/2026-05");
    await see("explanation of I-1");
    await page.getByRole("columnheader", { name: "When (Europe/Berlin)" }).waitFor();
  });

  await t.test("a search for a skipped number says why it was skipped", async () => {
    for (const text of ["I-12", "13"]) {
      await go(`numbers?q=${text}&prefix=a:INV`);
      await see(`The number ${text} was never drawn from a:INV: it was skipped (a new pad of forms).`);
    }
  });

  await t.test("part of a skipped gap can be explained, and the list of gaps then shows both reasons", async (t) => {
    await go("sequences/a:INV");
    const gaps = page.getByRole("table", { name: "Gaps" });
    await gaps.getByRole("button", { name: "Explain" }).click();
    await dialog.getByLabel("Last number").fill("9");
    await submit("Save explanation", "the forms got wet");
    await gaps.getByText("the forms got wet").waitFor();
    t.match(await gaps.getByRole("row").filter({ hasText: "Skipped" }).allTextContents(), [
      /no\. 7 to 9 .*maria.*the forms got wet/,
      /no\. 10 to 20 .*a new pad of forms/,
    ]);
  });

  await t.test("a sequence that only tenants can draw from has no buttons to draw or close a period", async (t) => {
    // INV only holds the tenants' shared settings. The numbers belong to their copies, a:INV and b:INV.
    await go("sequences/INV");
    await see("Only tenants that have been added can draw");
    t.same(await page.locator("main button").allTextContents(), ["Export", "Settings", "Add a tenant"]);
  });

  await t.test("adding a deleted tenant again needs a second click, after a warning", async (t) => {
    await callRest("DELETE", "/sequences/b:INV?force=true&reason=left");
    await press("Add a tenant");
    await dialog.getByLabel("Tenant id").fill("b");
    await submit("Add tenant");
    await see(/b:INV was deleted.*folio reset b:INV .*choose “Add tenant” again/);
    t.equal((await callRest("GET", "/sequences/b:INV")).status, 404);
    await submit("Add tenant");
    await see("b:INV had been deleted");
  });

  await t.test("a tenant's key shows a Python example, and the cluster's health without node details", async (t) => {
    const key = await make("portal", "drawer", { prefixes: ["a:*"] });
    await page.goto("about:blank");
    await go(`sequences/a:INV?key=${key}`);
    await page.getByText("Draw from your program").click();
    await page.getByRole("radio", { name: "Python" }).dispatchEvent("click");
    await see(/urllib.request.urlopen/);
    t.equal(await page.locator(".health").textContent(), "Available");
  });
});
