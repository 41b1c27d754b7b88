import { randomUUID } from "node:crypto";
import type { Request } from "playwright-core";
import t from "tap";
import { draw, NOBODY, release } from "../../sequence/world.js";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { camera, noBrowser, openBrowser } from "./browser.js";

// An attempt is a draw of `FolioTransactions`, whose id the application doesn't store.

t.test("an accountant can act on attempts and reused numbers", { skip: noBrowser }, async (t) => {
  const { app, world, make } = await startServerWithKeys(t);
  const home = `${await app.listen({ host: "127.0.0.1", port: 0 })}/console/`;
  const page = await (await openBrowser(t)).newPage({ timezoneId: "UTC" });
  page.on("pageerror", (error) => t.fail(error.message));
  const shoot = camera(page);
  const go = (route: string) => page.goto(`${home}#/${route}`);
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const rowOf = (text: string) => page.getByRole("row").filter({ hasText: text }).textContent();
  const table = page.getByRole("table", { name: "Unconfirmed numbers" });
  const confirmButton = page.locator(".lives").getByRole("button", { name: "Confirm" });

  const documentDate = "2026-10-15";
  const provenance = { ...NOBODY, clientId: "billing", correlationId: "order-7" };
  world.configured("CN", { template: "CN-{SEQ}" });
  world.apply(draw("CN", { documentDate, documentRef: `attempt:${randomUUID()}`, provenance }));
  world.apply(draw("CN", { documentDate, documentRef: randomUUID() }));
  world.configured("INV", { template: "I-{SEQ}", gapPolicy: "reuse" });
  world.number("INV", { documentDate, documentRef: "first" });
  world.apply(release({ prefix: "INV", counter: 1 }));
  world.number("INV", { documentDate, documentRef: "second" });
  world.time += 7_200_000;
  await page.clock.setFixedTime(world.time);
  await go(`sequences?key=${await make("maria", "operator")}`);

  await t.test("a count that includes redraws says so", async (t) => {
    await see("counting redraws");
    t.notMatch(await rowOf("CN-3"), "redraws");
    await shoot("sequences");
    await go("sequences/INV");
    await see("Issued, counting redraws");
  });

  await t.test("a month without confirmations needs work only for its attempts", async (t) => {
    await go("month-end?month=2026-10");
    t.match(await rowOf("Settle CN"), /CN210Needs work1 unconfirmed number/);
    t.match(await rowOf("Review INV"), "Ready to close");
    await see(/^Reconcile first.*choose Compare a list in each row/);
    await shoot("month-end");
    await page.getByRole("button", { name: "Compare a list with CN" }).click();
    await page.getByRole("dialog", { name: "Compare a list with CN" }).getByRole("button", { name: "Close" }).click();
  });

  await t.test("in a month without confirmations, only an attempt can be confirmed", async (t) => {
    await go("numbers?q=CN-1");
    await confirmButton.waitFor();
    // Chromium sometimes calls a response aborted that the page has read to its end, and then it never "finishes".
    const isReport = (request: Request) => request.url().endsWith("/CN/report?period=2026-10");
    const report = Promise.race([
      page.waitForEvent("requestfinished", isReport),
      page.waitForEvent("requestfailed", isReport),
    ]);
    await go("numbers?q=CN-2");
    await report;
    await page.getByRole("heading", { name: "CN-2 of CN" }).waitFor();
    t.same(await page.locator(".lives button").allTextContents(), ["Explain", "Correct the date", "Release", "Void"]);
  });

  await t.test("an attempt is shown with its correlation id, and the advice to look up the number", async (t) => {
    for (const [route, heading] of [
      ["sequences/CN", "These were drawn over an hour ago"],
      ["sequences/CN/2026-10", "Unconfirmed numbers of CN"],
    ] as const) {
      await go(route);
      await see(heading);
      t.same(await table.getByRole("link").allTextContents(), ["CN-1"]);
      const text = await page.locator("main").textContent();
      t.match(text, /search for the number itself in every system.*client billing, correlation id order-7/s);
      t.notMatch(text, /attempt:|look up that document/);
      await shoot("unconfirmed");
    }
  });

  await t.test("a month whose attempts can't be listed isn't ready", async (t) => {
    await page.route(/\/unconfirmed\//, (route) => route.fulfill({ status: 500, json: { error: "no list" } }));
    await go("month-end?month=2026-10");
    t.match(await rowOf("Settle CN"), /Needs workA failed check for unconfirmed numbers/);
    await page.unrouteAll();
  });

  await t.test("after the month's first confirmation, stored ids get their own advice", async () => {
    await go("sequences/CN/2026-10");
    await table.getByRole("button", { name: "Confirm" }).click();
    await see("If this is the month's first confirmation");
    await page.getByRole("dialog").getByRole("button", { name: "Confirm" }).click();
    await see("Never void it while the document is a draft or is waiting for its number");
    await shoot("stored-id");
    await go("numbers?q=CN-2");
    await confirmButton.waitFor();
  });

  await t.test("a reused number leads with its current draw, and only that can be voided", async (t) => {
    const cards = page.locator("ul.lives > li");
    const buttons = () => cards.last().getByRole("button").allTextContents();
    await go("numbers?q=I-1");
    await see("earlier draw");
    t.match(await cards.allInnerTexts(), [/issued.*for second.*Void/s, /earlier draw.*for first/s]);
    t.same(await buttons(), ["Explain"]);
    await shoot("reused");
    await go("numbers?q=first");
    await page.getByRole("heading", { name: "first" }).waitFor();
    t.same(await buttons(), ["Explain"], "also in a search for the earlier document");
  });
});
