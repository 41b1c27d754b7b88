import t from "tap";
import { findNumber, readDefinition } from "../../../src/sequence/public/queries.js";
import { draw, voided } from "../../sequence/world.js";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { folio } from "../cli/harness/command-line.js";
import { noBrowser, openBrowser } from "./browser.js";
import { requireAccessible } from "./keyboard.js";

t.test("a bookkeeper's monthly workflow in the console", { skip: noBrowser }, async (t) => {
  const { app, world, make } = await startServerWithKeys(t);
  const home = `${await app.listen({ host: "127.0.0.1", port: 0 })}/console/`;
  const page = await (await openBrowser(t)).newPage({ timezoneId: "UTC" });
  page.on("pageerror", (error) => t.fail(error.message));
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const fill = (label: string, text: string) => page.getByLabel(label, { exact: true }).fill(text);

  await t.test("a sign-in link signs in the current tab, and the API key is removed from the URL", async (t) => {
    await page.goto(`${home}#/sequences?key=${await make("maria", "administrator")}`);
    t.equal(page.url(), `${home}#/sequences`);
    await page.reload();
    await page.getByText("Signed in as maria").waitFor();
    t.same(await page.locator("header nav a").allTextContents(), [
      "Sequences",
      "Numbers",
      "Month-end",
      "Dashboard",
      "Cluster",
    ]);
  });

  await t.test(
    "a starting number applies only to the current year by default, and to every year if the user opts in",
    async (t) => {
      for (const prefix of ["RE", "EVERY"]) {
        await press("New sequence");
        await fill("Prefix", prefix);
        t.same(
          await page
            .locator("dialog :is(input, select):visible")
            .evaluateAll((all) => all.map((one) => one.getAttribute("name"))),
          ["prefix", "profile", "format_template", "reset_rule"],
        );
        await page.getByText("More settings").click();
        await fill("First number", "4712");
        await page.getByLabel(/This year only. Otherwise the next year starts at 4712 too/).setChecked(prefix === "RE");
        await press("Create the sequence");
        await page.getByText(`${prefix} is ready`).waitFor();
      }
      const nextYear = { documentDate: "2027-01-01" };
      const numbers = [world.number("RE"), world.number("RE", nextYear), world.number("EVERY", nextYear)];
      t.same(numbers, ["RE2026-4712", "RE2027-0001", "EVERY2027-4712"]);
    },
  );

  await t.test(
    "a number can be drawn with a document date and then found by searching for it in different formats",
    async (t) => {
      await press("Draw from RE");
      await fill("Document date", "2026-10-30");
      t.same(await page.locator("dialog label").allTextContents(), ["Document", "Document date"]);
      t.equal(await page.evaluate("getComputedStyle(document.querySelector('dialog')).textAlign"), "left");
      await press("Draw a number");
      await page.getByRole("link", { name: "RE2026-4713" }).waitFor();
      await page.getByText("with the document date 2026-10-30").waitFor();
      for (const [typed, found] of [
        ["4713", "RE2026-4713"],
        ["0001", "RE2027-0001"],
        ["re2026-4713", "RE2026-4713"],
      ] as const) {
        await page.goto(`${home}#/numbers?q=${typed}`);
        await page.getByRole("heading", { name: found }).waitFor();
      }
    },
  );

  await t.test("the month is reviewed, closed, printed and saved", async (t) => {
    world.apply(voided("RE", 4713, { period: "2026", reason: "<b>wrong</b> address" }));
    await page.goto(`${home}#/sequences/RE`);
    await fill("Month or year", "2026-10");
    await press("Review and close");
    await press("Close October 2026");
    await press("Close period");
    await page.getByText(/^Closed on .* by .*maria/).waitFor();
    t.match(world.refused(draw("RE", { documentDate: "2026-10-31" })), { code: "CONFLICT" });
    await requireAccessible(t, page, "a report");
    const [saved] = await Promise.all([page.waitForEvent("download"), press("Save for the auditor")]);
    t.match(JSON.parse((await folio(["verify", await saved.path(), "-o", "json"])).stdout), {
      valid: true,
      checked_reports: 1,
      proven_to_record: 7,
    });
    await page.emulateMedia({ media: "print" });
    t.match(await page.locator("body").innerText(), /^RE, October 2026.*<b>wrong<\/b> address.*Date, signature$/s);
    await page.emulateMedia({ media: "screen" });
  });

  await t.test("a document's date is corrected", async () => {
    const number = world.number("EVERY");
    await page.goto(`${home}#/numbers?q=${number}`);
    await press("Correct the date");
    await fill("Correct date", "2026-11-02");
    await page.getByRole("dialog").locator("[name=reason]").fill("dated on paper");
    await press("Correct it");
    await page
      .getByText(/redated from 2026-11-20 to 2026-11-02/)
      .first()
      .waitFor();
  });

  await t.test("a suspicious date correction requires confirmation", async (t) => {
    world.configured("MONTH", { template: "M{YYYY}{MM}-{SEQ:3}" });
    await page.goto(`${home}#/numbers?q=${world.number("MONTH")}`);
    await page.getByText("M202611-001").first().waitFor();
    await press("Correct the date");
    await fill("Correct date", "2026-03-02");
    await page.getByRole("dialog").locator("[name=reason]").fill("dated on paper");
    await press("Correct it");
    await page.getByText(/would be M202603-001/).waitFor();
    t.match(await world.query(findNumber, { prefix: "MONTH", fullNumber: "M202611-001" }), {
      numbers: [{ date: { month: 11 } }],
    });
    await press("Correct it anyway");
    await page
      .getByText(/redated from 2026-11-20 to 2026-03-02/)
      .first()
      .waitFor();
  });

  await t.test("the chart library loads when a page with charts is opened", async (t) => {
    const [library] = await Promise.all([page.waitForResponse("**/plot.js"), page.goto(`${home}#/dashboard`)]);
    t.equal(library.status(), 200);
    await page.locator(".chart canvas").first().waitFor();
  });

  await t.test("without DEMO_ENABLED, the Dashboard has no buttons, and a link to the demos says why", async (t) => {
    t.same(await page.locator("main button").allTextContents(), []);
    t.equal(await page.getByText("DEMO_ENABLED").count(), 0);
    await page.goto(`${home}#/demos`);
    await page.getByText("Demos are turned off on this node (DEMO_ENABLED).").waitFor();
    t.same(await page.locator("main button").allTextContents(), []);
  });

  await t.test(
    "a sequence with a mistyped name can be deactivated, and creating the first API key shows a warning",
    async (t) => {
      world.entry([draw("REE"), draw("EVERX")]);
      await page.goto(`${home}#/cluster`);
      await press("Deactivate REE");
      await press("Keep EVERX");
      await page.getByText("looks like a typo").first().waitFor({ state: "detached" });
      t.match(await world.query(readDefinition, { prefix: "REE" }), { definition: { isActive: false } });
      t.match(await world.query(readDefinition, { prefix: "EVERX" }), { definition: { prefix: "EVERX" } });
      await press("New key");
      await page.getByText(/makes keys mandatory/).waitFor();
      await press("Cancel");
      await press("Sign out");
      await page.getByText("You need a key to see this.").first().waitFor();
      t.equal(await page.evaluate("sessionStorage.length"), 0);
    },
  );
});
