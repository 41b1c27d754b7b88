import { equal } from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { unzipSync } from "fflate";
import t, { type Test } from "tap";
import { confirm, DAY_MS, draw, voided } from "../../sequence/world.js";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { folio } from "../cli/harness/command-line.js";
import { camera, noBrowser, openBrowser } from "./browser.js";
import { requireAccessible } from "./keyboard.js";

const DESK = { width: 1200, height: 760 };
const PHONE = { width: 360, height: 740 };
const OCTOBER = "2026-10-15";

/**
 * Starts a node with the shared sequence INV, and a browser. The browser's clock is a year ahead, to prove that the
 * page picks last month by the node's clock.
 */
async function openConsole(t: Test) {
  const server = await startServerWithKeys(t);
  const { app, world, callRest } = server;
  const home = `${await app.listen({ host: "127.0.0.1", port: 0 })}/console/`;
  const page = await (await openBrowser(t)).newPage({ timezoneId: "UTC", viewport: DESK });
  page.on("pageerror", (error) => t.fail(error.message));
  const shared = { description: "Invoices", per_tenant: true, tenant_required: true };
  await callRest("POST", "/sequences/INV", { format_template: "INV-{SEQ:4}", ...shared });
  const table = page.getByRole("table", { name: "The month of each sequence" });
  return {
    ...server,
    page,
    signIn: async (key: string, route = "sequences") => {
      await page.clock.setFixedTime(world.time + 365 * DAY_MS);
      await page.goto("about:blank");
      await page.goto(`${home}#/${route}${route.includes("?") ? "&" : "?"}key=${key}`);
    },
    see: (text: string | RegExp) => page.getByText(text).first().waitFor(),
    press: (name: string) => page.getByRole("button", { name, exact: true }).last().click(),
    follow: (name: string) => page.getByRole("link", { name, exact: true }).click(),
    /** The table's rows as "sequence | numbers | unconfirmed | gaps | status". */
    rows: async () => {
      const cells = await table.locator("td > div").evaluateAll((all) => all.map((one) => one.firstChild?.textContent));
      return Array.from({ length: cells.length / 6 }, (_, row) => cells.slice(row * 6, row * 6 + 5).join(" | "));
    },
    /** Adds the tenant, draws `count` numbers for documents dated in October, and confirms the first `confirmed`. */
    invoices: async (tenant: string, count: number, confirmed: number) => {
      const prefix = `${tenant}:INV`;
      await callRest("POST", `/tenants/${tenant}`, {});
      for (let counter = 1; counter <= count; counter++) {
        world.apply(draw(prefix, { documentDate: OCTOBER, documentRef: `${tenant}-order-${700 + counter}` }));
        if (counter <= confirmed) world.apply(confirm({ prefix, counter, date: OCTOBER }));
      }
    },
  };
}

t.test("a bookkeeper closes the month of three tenants in the console", { skip: noBrowser }, async (t) => {
  const { world, callRest, make, page, signIn, see, press, follow, rows, invoices } = await openConsole(t);
  const shoot = camera(page);
  const unconfirmed = (within = page.locator("main")) =>
    within.getByRole("table", { name: "Unconfirmed numbers" }).first();
  const settle = async (list: ReturnType<typeof unconfirmed>, number: string, action: "Confirm" | "Void") => {
    const row = list.getByRole("row", { name: number });
    await row.getByRole("button", { name: action }).click();
    const dialog = page.getByRole("dialog", { name: `${action} ${number}` });
    if (action === "Void") await dialog.getByLabel("Reason").fill("the draft was deleted");
    await shoot(`${action.toLowerCase()}-dialog`);
    await dialog.getByRole("button", { name: action }).click();
    await row.waitFor({ state: "detached" });
  };
  const fitsPhone = async (t: Test, name: string) => {
    await page.setViewportSize(PHONE);
    const overflow = `[document.documentElement, ...document.querySelectorAll("dialog")].map((box) => box.scrollWidth - box.clientWidth)`;
    t.equal(Math.max(...(await page.evaluate<number[]>(overflow))), 0, `${name} fits a phone`);
    await shoot(`phone-${name}`);
    await page.setViewportSize(DESK);
  };

  await invoices("acme", 12, 12);
  await invoices("globex", 9, 7);
  await invoices("initech", 5, 4);
  world.apply(voided("acme:INV", 4, { reason: "wrong address" }));
  world.time += 7_200_000;
  world.apply(draw("initech:INV", { documentDate: "2026-10-31", documentRef: "initech-order-706" }));
  await signIn(await make("maria", "operator"));

  await t.test("last month is shown, with the rows that need work first", async (t) => {
    await page.getByRole("link", { name: "initech:INV" }).waitFor();
    await shoot("sequences");
    await follow("Month-end");
    await see("Checked 3 sequences: 2 need work, 1 ready to close.");
    t.same(await rows(), [
      "globex:INV | 9 | 2 | 0 | Needs work",
      "initech:INV | 6 | 2 | 0 | Needs work",
      "acme:INV | 12 | 0 | 1 | Ready to close",
    ]);
    await requireAccessible(t, page, "the month's end");
    await shoot("month-end");
    await fitsPhone(t, "month-end");
  });

  await t.test("a row leads to its unconfirmed numbers, and back to all tenants", async (t) => {
    await follow("Settle globex:INV");
    await see("2 numbers of October 2026 were drawn but never confirmed");
    await requireAccessible(t, page, "a report with unconfirmed numbers");
    await shoot("settle");
    await fitsPhone(t, "settle");
    await settle(unconfirmed(), "INV-0008", "Confirm");
    await settle(unconfirmed(), "INV-0009", "Void");
    await page.getByRole("table", { name: "Gaps" }).getByText("the draft was deleted").waitFor();
    await shoot("settled");
    await follow("Back to Month-end");
    await see("Checked 3 sequences: 1 needs work, 2 ready to close.");
  });

  await t.test("the close dialog settles numbers too, even those of the last hour", async (t) => {
    await follow("Settle initech:INV");
    await press("Close October 2026");
    const list = unconfirmed(page.getByRole("dialog"));
    await list.getByRole("row", { name: /INV-0006.*In the last hour/ }).waitFor();
    await shoot("close-one-dialog");
    await fitsPhone(t, "close-one-dialog");
    await settle(list, "INV-0005", "Void");
    await settle(list, "INV-0006", "Confirm");
    t.same((await callRest("GET", "/periods/initech:INV")).body["closings"], [], "settling closes nothing");
    await press("Cancel");
    await follow("Back to Month-end");
    await see("Checked 3 sequences: 3 ready to close.");
    await shoot("all-ready");
  });

  await t.test("all are closed together, and the auditor verifies their files", async (t) => {
    await press("Close 3 ready sequences");
    await page.getByLabel("Mode").selectOption("Close permanently");
    await page.getByLabel("Your name").fill("Maria Lopez");
    await shoot("close-together-dialog");
    await press("Close permanently");
    await see("Checked 3 sequences: 3 closed.");
    await see("Print and save without leaving this page");
    t.same(await rows(), [
      "acme:INV | 12 | 0 | 1 | Closed permanently",
      "globex:INV | 9 | 0 | 1 | Closed permanently",
      "initech:INV | 6 | 0 | 1 | Closed permanently",
    ]);
    const [saved] = await Promise.all([page.waitForEvent("download"), press("Save 3 files for the auditor")]);
    await shoot("closed-and-saved");
    t.equal(saved.suggestedFilename(), "month-end-2026-10.zip");
    const files = Object.entries(unzipSync(await readFile(await saved.path())));
    t.same(
      files.map(([name]) => name).sort(),
      ["acme", "globex", "initech"].map((id) => `${id}@INV-2026-10.json`),
    );
    await callRest("POST", "/next", { prefix: "acme:INV" });
    await page.evaluate("window.print = () => undefined");
    await press("Print 3 reports");
    await page.locator(".sheets").waitFor({ state: "attached" });
    await page.emulateMedia({ media: "print" });
    const printed = await page.locator("body").innerText();
    await shoot("printed-reports");
    await page.emulateMedia({ media: "screen" });
    t.match(printed, /^Invoices \(acme:INV\).*\(globex:INV\).*\(initech:INV\).*Date, signature$/s);
    const folder = t.testdir();
    for (const [name, content] of files) {
      await writeFile(join(folder, name), content);
      const { stdout } = await folio(["verify", join(folder, name), "-o", "json"]);
      t.has(JSON.parse(stdout), { valid: true, checked_reports: 1 }, name);
      const [, fingerprint] = printed.match(new RegExp(`verify ${name} --key KEY\\s+Fingerprint\\s+(.+)`)) ?? [];
      t.match((await folio(["verify", join(folder, name), "-o", "table"])).stdout, fingerprint ?? "none", "as printed");
      const report = { mode: "hard", unconfirmed: 0, closed: { generated_by: "Maria Lopez" } };
      t.has(JSON.parse(Buffer.from(content).toString()), report, name);
    }
    await follow("Report globex:INV");
    await page.locator("main").getByText("The period is closed permanently").waitFor();
    await shoot("report");
    await follow("Month-end");
    await see("Checked 1 sequence: 1 closed.");
    await follow("Show all tenants");
    await see("Checked 3 sequences: 3 closed.");
  });

  await t.test("a document is found after 2 000 other draws and a void", async (t) => {
    const prefix = "globex:INV";
    for (let one = 0; one < 2000; one++) await callRest("POST", "/next", { prefix, document_ref: `later-${one}` });
    t.equal(
      (await callRest("POST", "/void", { prefix, counter: 2008, reason: "the order was cancelled" })).status,
      200,
    );
    await follow("Numbers");
    await page.getByRole("table", { name: "Activity, newest first" }).waitFor();
    await page.getByLabel("A number or a document").fill("globex-order-703");
    await press("Find");
    // The CSS class `lives` marks the search results, which show each number with its history.
    const found = page.locator(".lives");
    await found.getByText(/INV-0003 drawn by .* for globex-order-703/).waitFor();
    t.equal(await page.getByText("No number or document matches").count(), 0);
    await shoot("search");
    await found.locator("li", { hasText: "INV-0003 drawn" }).getByRole("link", { name: "INV-0003" }).click();
    // The document's results have the same heading, so wait until they are gone.
    await page.locator("section.lives").waitFor({ state: "detached" });
    await page.getByRole("heading", { name: "INV-0003 of globex:INV confirmed" }).waitFor();
    await shoot("number");
  });

  await t.test("a number that was drawn in the last hour can be confirmed on its own page", async (t) => {
    // The page only offers that in a month that has confirmations.
    t.has(await callRest("POST", "/confirm", { prefix: "globex:INV", counter: 2000 }), { status: 200 });
    await page.getByLabel("A number or a document").fill("INV-2009");
    await press("Find");
    await press("Confirm");
    await page.getByRole("dialog").getByRole("button", { name: "Confirm" }).click();
    await page.getByRole("heading", { name: "INV-2009 of globex:INV confirmed" }).waitFor();
    t.same(await page.locator(".lives button").allTextContents(), ["Explain", "Correct the date", "Void"]);
  });

  await t.test("a sequence's page starts with its recent numbers, and has no default button", async (t) => {
    await follow("globex:INV");
    const recent = page.getByRole("table", { name: "Recent numbers" }).getByRole("row");
    await recent.first().waitFor();
    const expected = [/^INV-2009Confirmedlater-1999/, /^INV-2008Void/, /^INV-2007Issued/, /^INV-2006/, /^INV-2005/];
    t.match((await recent.allTextContents()).slice(1), expected);
    t.equal(await page.locator("main h2").first().textContent(), "Recent numbers");
    t.equal(await page.locator("main .primary, main pre:visible").count(), 0);
    await see("2026-10-01 to 2026-10-31: closed permanently");
    await shoot("sequence");
    await fitsPhone(t, "sequence");
    await follow("Sequences");
    await press("New sequence");
    await page.getByLabel("Prefix", { exact: true }).fill("globex:CN");
    await see("CN2026-0002");
    await shoot("new-sequence");
    await fitsPhone(t, "new-sequence");
  });
});

t.test("the month's end with many tenants, and with failures", { skip: noBrowser }, async (t) => {
  const { world, callRest, make, page, signIn, see, press, follow, rows, invoices } = await openConsole(t);
  const closings = async (prefix: string) => (await callRest("GET", `/periods/${prefix}`)).body["closings"];
  for (let id = 100; id < 204; id++) await invoices(`t${id}`, 2, id === 203 ? 1 : 2);
  const operator = await make("maria", "operator");

  await t.test("each page says which sequences it has checked, and a report links back to the same page", async (t) => {
    const reports: string[] = [];
    page.on("request", (request) => request.url().includes("/report?") && reports.push(request.url()));
    await signIn(operator, "month-end");
    await see(/^Checked 99 sequences on this page, from t100:INV to t198:INV: 99 ready.*haven't been checked/);
    t.equal(reports.length, 99, "only this page's reports were loaded");
    await follow("Next page");
    await follow("Settle t203:INV");
    await follow("Back to Month-end");
    await see("from t199:INV to t203:INV: 1 needs work, 4 ready to close.");
  });

  await t.test("a failed close or a new unconfirmed number leaves only that sequence open", async (t) => {
    await callRest("POST", "/next", { prefix: "t199:INV", document_date: OCTOBER });
    const refusal = { status: 409, json: { code: "CONFLICT", detail: "too many closings" } };
    await page.route(/t200.*\/close$/, (route) => route.fulfill(refusal));
    await press("Close 4 ready sequences");
    await press("Close period");
    await see("t199:INV wasn't closed: 1 unconfirmed number");
    await see("t200:INV wasn't closed: too many closings");
    await see("2 need work, 1 ready to close, 2 closed.");
    const closed = [{ mode: "soft" }];
    t.match(await Promise.all([199, 200, 201, 202, 203].map((id) => closings(`t${id}:INV`))), [
      [],
      [],
      closed,
      closed,
      [],
    ]);
    await page.unrouteAll();
  });

  await t.test("a sequence whose report fails isn't called ready", async (t) => {
    const failure = { status: 500, json: { code: "INTERNAL_ERROR", detail: "no report" } };
    await page.route(/t200.*\/report\?/, (route) => route.fulfill(failure));
    await press("Show");
    await see("Couldn't be checked: no report");
    t.equal((await rows())[1], "t200:INV | – | – | – | Needs work");
    await page.unrouteAll();
  });

  await t.test("a reserved number needs work too, and its row leads to where it is released", async (t) => {
    // Reports use the real clock, not the test's. Catch up with it, or the reservation would already look expired.
    world.time = Math.max(world.time, Date.now());
    await callRest("POST", "/reservations", { prefix: "t200:INV", document_date: OCTOBER, ttl_seconds: 604_800 });
    await signIn(operator, "month-end?month=2026-10&tenant=t200");
    await follow("Settle t200:INV");
    await see("Still to settle: 1 reserved number.");
    await follow("t200:INV");
    await press("Release");
    await page.getByLabel("Reason").fill("not needed");
    await press("Release");
    await see("was released");
    await signIn(operator, "month-end?month=2026-10&tenant=t200");
    await see("Checked 1 sequence: 1 ready to close.");
    t.same(await rows(), ["t200:INV | 3 | 0 | 1 | Ready to close"]);
  });

  await t.test("an invalid month shows a single error", async (t) => {
    await page.getByLabel("Month or year").fill("2026-13");
    await press("Show");
    t.match(await page.getByRole("alert").textContent(), /^period must be/);
  });

  await t.test("a key sees its own tenants, and only an operator can close", async (t) => {
    await signIn(await make("auditor", "reader", { prefixes: ["t100:*", "t201:*"] }), "month-end?month=2026-10");
    await see("Checked 2 sequences: 1 ready to close, 1 closed.");
    t.same(await page.locator("main button").allTextContents(), [
      "Show",
      "Print 1 report",
      "Save 1 file for the auditor",
      "Compare a list",
      "Compare a list",
    ]);
    await signIn(await make("tom", "operator", { prefixes: ["t201:*"] }), "month-end?month=2026-10");
    await press("Close 1 sequence permanently");
    await press("Close permanently");
    await page.getByRole("cell", { name: "Closed permanently" }).waitFor();
    t.match(await closings("t201:INV"), [{ mode: "hard" }]);
  });
});

t.test("a list is compared with the page's month, and closing warns of differences", { skip: noBrowser }, async (t) => {
  const { world, callRest, make, page, signIn, see, press, follow, rows, invoices } = await openConsole(t);
  const shoot = camera(page);
  await invoices("acme", 0, 0);
  await invoices("globex", 1, 1);
  const days = ["2026-09-30", "2026-10-01", "2026-10-15", "2026-10-31", "2026-11-01"];
  for (const documentDate of days) world.apply(draw("acme:INV", { documentDate }));
  const row = page.getByRole("row", { name: "acme:INV" });
  const compare = async (...counters: number[]) => {
    await press("Compare a list with acme:INV");
    const buffer = Buffer.from(["number", ...counters.map((counter) => `INV-000${counter}`)].join("\n"));
    await page.getByLabel("Drop a list").setInputFiles({ name: "october.csv", mimeType: "text/csv", buffer });
    const verdict = await page.getByRole("dialog").getByText("in the list,").textContent();
    await shoot("compare-month");
    await press("Close");
    return verdict;
  };
  /** Opens a dialog that closes the month, and returns its text. */
  const closing = async (button: string) => {
    await press(button);
    const text = await page.getByRole("dialog").textContent();
    await shoot("close-after-comparing");
    await press("Cancel");
    return text;
  };
  await signIn(await make("maria", "operator"), "month-end?month=2026-10");

  t.match(await compare(2, 4), "2 numbers in the list, 3 issued: 1 missing");
  t.same(await rows(), ["acme:INV | 3 | – | 0 | Needs work", "globex:INV | 1 | 0 | 0 | Ready to close"]);
  await see("Checked 2 sequences: 1 needs work, 1 ready to close.");
  await requireAccessible(t, page, "a row with differences");
  await shoot("list-differs");
  await page.setViewportSize(PHONE);
  await shoot("phone-list-differs");
  await page.setViewportSize(DESK);
  t.notMatch(await closing("Close 1 ready sequence"), "acme:INV");
  await follow("Review acme:INV");
  t.match(await closing("Close October 2026"), "The last list that you compared didn't agree");
  await follow("Back to Month-end");
  await page.reload();
  t.match(await row.textContent(), /Needs workThe list differs.*1 missing/);

  await page.getByLabel("Month or year").fill("2026-09");
  await press("Show");
  await see("Month-end: September 2026");
  t.notMatch(await row.textContent(), "in the list", "another month has its own result");
  await page.goBack();
  await see("The list differs");

  t.match(await compare(2, 3, 4), "3 numbers in the list, 3 issued: no differences");
  t.match(await row.textContent(), /Ready to close.*no differences/);
  t.notMatch(await closing("Close 2 ready sequences"), "didn't agree");

  const showAgain = async () => {
    await page.reload();
    return row.textContent();
  };
  const change = async (path: string, body: object) =>
    equal((await callRest("POST", path, { prefix: "acme:INV", ...body })).status, 200);
  const drawOn = (date: string) => change("/next", { document_date: date });
  await t.test("a verdict outlasts other months' draws, but not a late invoice", async (t) => {
    await drawOn("2026-11-02");
    t.match(await showAgain(), "no differences");
    await drawOn(OCTOBER);
    t.match(await showAgain(), /4.*Ready to closeChanged since you compared a list/);
    t.notMatch(await row.textContent(), "no differences");
    await shoot("late-invoice");
    t.match(await closing("Close 2 ready sequences"), "acme:INV: The numbers have changed since you compared a list");
  });

  await t.test("a comparison brings its row's figures up to date", async (t) => {
    await drawOn(OCTOBER);
    t.match(await compare(2, 3, 4, 7, 8), "5 issued: no differences");
    t.equal((await rows())[0], "acme:INV | 5 | – | 0 | Ready to close");
    t.match(await showAgain(), "no differences");
  });

  await t.test("a verdict is dropped if corrected dates swap two numbers", async (t) => {
    for (const [counter, document_date] of [
      [1, OCTOBER],
      [2, "2026-09-30"],
    ] as const) {
      const correction = { full_number: `INV-000${counter}`, document_date, reason: "a typo" };
      t.has(await callRest("POST", "/dates/acme:INV", correction), { status: 200 });
    }
    t.match(await showAgain(), /5.*Changed since you compared a list/);
  });

  await t.test("a month that changes after the page was loaded isn't closed on its old verdict", async (t) => {
    t.match(await compare(1, 3, 4, 7, 8), "no differences");
    await change("/void", { counter: 8, reason: "cancelled" });
    await press("Close 2 ready sequences");
    await press("Close period");
    await see("acme:INV wasn't closed: its numbers have changed since you compared a list");
    t.same((await callRest("GET", "/periods/acme:INV")).body["closings"], []);
  });

  await t.test("a close keeps the verdict, and a permanent one warns of a late invoice", async (t) => {
    await compare(1, 3, 4, 7);
    await press("Close 1 ready sequence");
    await press("Close period");
    await see("Checked 2 sequences: 2 closed.");
    t.match(await row.textContent(), /Closed.*no differences/);
    await change("/void", { counter: 7, reason: "cancelled" });
    await showAgain();
    t.match(await closing("Close 2 sequences permanently"), "acme:INV: The numbers have changed since you compared");
    await compare(1, 3);
    t.equal((await rows())[0], "acme:INV | 5 | – | 2 | Closed, but needs work");
  });

  await t.test("a month that is closed permanently needs no work, but still shows the differences", async (t) => {
    const body = { period: "2026-10", mode: "hard", reason: "audited" };
    t.has(await callRest("POST", "/periods/acme:INV/close", body), { status: 200 });
    t.match(await showAgain(), /Closed permanently.*1 missing/);
    t.notMatch(await row.textContent(), /needs work/i);
  });
});

t.test("a verdict is dropped if a reuse and a release leave the totals equal", { skip: noBrowser }, async (t) => {
  const { callRest, make, page, signIn, press, rows, invoices } = await openConsole(t);
  const change = async (path: string, body: object) => equal((await callRest("POST", path, body)).status, 200);
  const release = (counter: number) => change("/release", { prefix: "acme:INV", counter, reason: "a draft" });
  await change("/config/INV", { gap_policy: "reuse" });
  await invoices("acme", 3, 0);
  await release(2);
  await signIn(await make("maria", "operator"), "month-end?month=2026-10");
  await press("Compare a list with acme:INV");
  const buffer = Buffer.from("number\nINV-0001\nINV-0003");
  await page.getByLabel("Drop a list").setInputFiles({ name: "october.csv", mimeType: "text/csv", buffer });
  const row = page.getByRole("row", { name: "acme:INV" });
  await page.getByRole("dialog").getByText("no differences").waitFor();
  await press("Close");
  const before = await rows();

  await change("/next", { prefix: "acme:INV", document_date: OCTOBER });
  await release(3);
  await page.reload();
  t.match(await row.textContent(), "Changed since you compared a list");
  t.same(await rows(), before, "the figures are the same");
});

t.test("an import of one month's list only reads that month", { skip: noBrowser }, async (t) => {
  const { make, page, signIn, see, press, invoices } = await openConsole(t);
  await invoices("acme", 0, 0);
  await signIn(await make("maria", "operator"), "sequences/acme:INV");
  const preview = async (secondDate: string) => {
    await press("Import a list");
    const buffer = Buffer.from(`number,date\nINV-0001,${OCTOBER}\nINV-0002,${secondDate}\n`);
    await page.getByLabel("Drop a list").setInputFiles({ name: "october.csv", mimeType: "text/csv", buffer });
    await page.getByRole("dialog").getByText("INV-0002").first().waitFor();
  };
  await preview(OCTOBER);
  await page.getByRole("dialog").getByLabel("Reason").fill("the old system");
  await page
    .getByRole("dialog")
    .getByRole("button", { name: /^Import/ })
    .click();
  await page.getByRole("dialog").waitFor({ state: "detached" });

  const exported: string[] = [];
  page.on("request", (request) => exported.push(...new URL(request.url()).searchParams.getAll("document_period")));
  await preview("2026-10-16");
  await see("date of INV-0002: 2026-10-15 becomes 2026-10-16");
  t.same(exported, ["2026-10"]);
});

t.test("empty reports can be left out of the month's end", { skip: noBrowser }, async (t) => {
  const { world, callRest, make, page, signIn, press, invoices } = await openConsole(t);
  await callRest("POST", "/sequences/CN", { per_tenant: true, tenant_required: false });
  await invoices("acme", 2, 2);
  await invoices("globex", 1, 0);
  world.apply(voided("globex:INV", 1));
  await signIn(await make("maria", "operator"), "month-end?month=2026-10");
  await press("Close 5 ready sequences");
  await press("Close period");
  await page.getByRole("button", { name: "Print 5 reports" }).waitFor();
  await page.getByLabel("Leave out 3 empty reports").check();
  await camera(page)("empty-reports");
  const [saved] = await Promise.all([page.waitForEvent("download"), press("Save 2 files for the auditor")]);
  t.match(await folio(["verify", await saved.path(), "-o", "table"]), { code: 0, stdout: /All 2 files are valid/ });
  await press("Print 2 reports");
  await page.locator(".sheets").waitFor({ state: "attached" });
  t.match(await page.locator(".sheets > *").allTextContents(), [/acme:INV/, /globex:INV/]);
});
