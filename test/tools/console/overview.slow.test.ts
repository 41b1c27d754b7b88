import t from "tap";
import { until } from "../../cluster/harness/wait.js";
import { draw } from "../../sequence/world.js";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { camera, noBrowser, openBrowser } from "./browser.js";

const DESK = { width: 1366, height: 768 };
const PHONE = { width: 390, height: 844 };

t.test("the console shows what has been drawn", { skip: noBrowser }, async (t) => {
  const { app, world, callRest, make } = await startServerWithKeys(t, { demo: { kill: () => undefined } });
  const page = await (await openBrowser(t)).newPage({ viewport: DESK, timezoneId: "UTC" });
  page.on("pageerror", (error) => t.fail(error.message));
  const home = `${await app.listen({ host: "127.0.0.1", port: 0 })}/console/`;
  const shoot = camera(page);
  const fitsPhone = async (name: string) => {
    await shoot(name);
    await page.setViewportSize(PHONE);
    await until(() => page.evaluate<boolean>(`document.documentElement.scrollWidth <= ${PHONE.width}`));
    await shoot(`phone-${name}`);
    await page.setViewportSize(DESK);
  };
  const format = "{PREFIX}{YYYY}-{SEQ:4}";
  await callRest("POST", "/config/INV", { format_template: format, reset_rule: "yearly", description: "Invoices" });
  await callRest("POST", "/batch", { prefix: "INV", count: 7 });
  await callRest("POST", "/void", { prefix: "INV", counter: 2, reason: "a test" });
  world.time = Date.UTC(2027, 0, 4, 9, 30);
  world.apply(draw("INV"));
  const draws = page.locator(".recent-draws tbody tr");
  const figure = (text: RegExp) => page.locator(".figures > div", { hasText: text }).waitFor();

  await t.test("in January, a sequence's page counts each year separately", async (t) => {
    await page.goto(`${home}#/sequences/INV?key=${await make("maria", "operator")}`);
    await figure(/^Issued in 2027/);
    t.same((await page.locator(".figures dd").allTextContents()).slice(0, 3), ["INV2027-0002", "1", format]);
    const cells = await page.getByRole("table", { name: "Periods" }).locator("td").allTextContents();
    t.same(cells, ["2027", "1", "0", "2026", "7", "1"]);
    await fitsPhone("sequence");
    await page.locator(".title").getByRole("button", { name: "Draw from INV" }).click();
    await page.getByRole("button", { name: "Draw a number" }).click();
    await page.locator(".figures").getByText("2", { exact: true }).waitFor();
  });

  await t.test("if the periods can't be counted, the total is labelled as such", async (t) => {
    await page.route(/\/validate\?/, (route) => route.fulfill({ status: 500 }));
    await page.reload();
    await page.getByText("periods weren't counted").waitFor();
    t.equal(await page.locator(".figures > div").nth(1).textContent(), "Issued in all periods9");
  });

  await t.test("the Dashboard opens with the latest draws, and lists a draw made meanwhile once", async (t) => {
    await page.route(/\/audit\?/, async (route) => {
      await callRest("POST", "/next", { prefix: "INV", site: "LYON" });
      await route.continue();
    });
    // The axes are painted on a canvas.
    await page.evaluate(`window.painted = [];
      const { fillText } = CanvasRenderingContext2D.prototype;
      CanvasRenderingContext2D.prototype.fillText = function (...args) {
        painted.push(args[0]);
        fillText.apply(this, args);
      }; undefined`);
    await page.clock.setFixedTime(world.time);
    await page.goto(`${home}#/dashboard`);
    await page.locator(".bars").getByText("LYON").waitFor();
    const lines = await draws.allTextContents();
    t.same(await page.locator(".recent-draws th").allTextContents(), ["Time", "Number", "Site", "Caller"]);
    t.match(lines[0], /^09:30:00 UTCINV2027-0003LYON/, "today's draws have no date");
    t.match(lines[3], /^2026-11-20 08:30:00 UTC/);
    t.match(lines, [/INV2027-0003/, /INV2027-0002/, /INV2027-0001/, /INV2026-0001 to INV2026-0007/]);
    await until(() => page.evaluate<boolean>("painted.includes('09:29:30')"));
  });

  await t.test("in demo mode, the Dashboard's buttons draw for a site, a partition and an invoice type", async (t) => {
    const card = await page.locator(".demo-draws").textContent();
    t.match(card, /Each button draws a number.*use up real numbers.*Invoice type/, "the explanation comes first");
    const drawn = page.waitForResponse("**/api/v1/next");
    await page.getByRole("button", { name: "site-2 / partition-b" }).click();
    t.equal((await drawn).status(), 200);
    await page.locator(".bars").getByText("site-2 / partition-b").waitFor();
    const { body } = await callRest("GET", "/audit/INVOICE?order=desc&limit=1");
    t.match(body["records"], [{ kind: "drawn", site: "site-2", partition: "partition-b", document_type: "on-cycle" }]);
    for (const label of ["Off-cycle", "Simulated", "Suppressed"]) {
      const type = label.toLowerCase();
      await page.getByRole("group").getByText(label, { exact: true }).click();
      await page.getByRole("button", { name: "site-1 / partition-a" }).click();
      await page.getByText(`site-1 / partition-a, ${type}`).waitFor();
      const { body: latest } = await callRest("GET", "/audit/INVOICE?order=desc&limit=1");
      t.match(latest["records"], [{ site: "site-1", partition: "partition-a", document_type: type }]);
    }
    t.has((await callRest("GET", "/sequences/INVOICE")).body, { gap_policy: "reuse" });
    await fitsPhone("dashboard");
  });

  await t.test("a client id is shown beside the name of the caller's key", async (t) => {
    await t.resolves(draws.filter({ hasText: "INVOICE000001site-1maria (demo)" }).waitFor());
    await t.resolves(draws.filter({ hasText: /INVOICE000007site-2maria$/ }).waitFor());
  });

  await t.test("Recent draws marks a reused number, and scrolls instead of stretching the page", async (t) => {
    await page.getByRole("button", { name: "Run: An abandoned invoice" }).click();
    await page.getByText("released earlier, now reused").waitFor();
    const lines = await draws.filter({ hasText: "INVOICE000016" }).allTextContents();
    t.match(lines, [/16released earlier, now reused/, /16site-2/]);
    const list = page.locator(".recent-draws");
    const [shown, whole] = await Promise.all([list.boundingBox(), list.locator("table").boundingBox()]);
    t.ok(shown && whole && shown.height < Math.min(whole.height, DESK.height));
    await fitsPhone("reused");
  });

  await t.test("the Dashboard shows the current number and the open gaps of the demos' sequence", async (t) => {
    const shows = (text: string) => page.locator(".demo-draws .figures", { hasText: text }).waitFor();
    await shows("Current number18Next drawINVOICE000019Open gapsnone");
    for (const counter of [3, 5]) await callRest("POST", "/release", { prefix: "INVOICE", counter, reason: "a test" });
    await shows("Current number18Next drawINVOICE000003Open gaps2 released");
    await fitsPhone("gaps");
    await page.getByRole("button", { name: "site-1 / partition-a" }).click();
    await t.resolves(shows("Next drawINVOICE000005Open gaps1 released"));
  });

  await t.test("a large sequence's periods are only counted on request", async (t) => {
    await page.unrouteAll();
    await callRest("POST", "/config/BIG", { format_template: "{PREFIX}{YYYY}-{SEQ:6}", reset_rule: "yearly" });
    t.has(await callRest("POST", "/batch", { prefix: "BIG", count: 100_001, expand: false }), { status: 200 });
    let scans = 0;
    page.on("request", (request) => {
      if (request.url().includes("/validate?")) scans++;
    });
    await page.goto(`${home}#/sequences/BIG`);
    await figure(/^Issued in all periods100,001/);
    await page.waitForResponse(/\/status\/BIG/);
    t.equal(scans, 0);
    await page.getByRole("button", { name: "Count each period" }).click();
    await figure(/^Issued in 2027100,001/);
  });
});
