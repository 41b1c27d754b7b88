import t from "tap";
import { draw, NOWHERE, NumberingWorld, release, voided } from "../../sequence/world.js";
import { domainBackend } from "../../server/api/harness/domain-backend.js";
import { startTestServer } from "../../server/api/harness/rest.js";
import { camera, noBrowser, openBrowser } from "./browser.js";

t.test("the console's searches find results beyond the API's first page", { skip: noBrowser }, async (t) => {
  const world = new NumberingWorld();
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const drawMany = (prefix: string) => Array.from({ length: 1100 }, () => world.number(prefix));
  for (const name of ["DN", "INV"]) world.configured(name, { perTenant: true });
  world.number("acme:DN", { documentRef: "D", scope: { ...NOWHERE, site: "Oslo" } });
  drawMany("globex:INV");
  for (const prefix of ["acme:INV", "INV"]) world.number(prefix, { documentRef: "D" });
  drawMany("INV");
  world.apply(voided("INV", 5));
  world.configured("S", { template: "{SITE}-{SEQ}", scope: "site" });
  for (let site = 0; site < 3; site++) world.number("S", { scope: { ...NOWHERE, site: `s${site}` } });

  const page = await (await openBrowser(t)).newPage();
  page.on("pageerror", (error) => t.fail(error.message));
  const home = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}/console/`;
  const search = page.getByLabel("A number or a document");
  const go = async (route: string) => {
    // Leaving the page discards the last results, and is quicker than loading the console again.
    await page.goto(`${home}#/sequences`);
    await search.waitFor({ state: "detached" });
    await page.goto(`${home}#/${route}`);
  };
  const activity = async (query: string) => {
    await go(`numbers?${query}`);
    const table = page.getByRole("table", { name: "Activity, newest first" });
    await table.or(page.getByText("No records match.")).waitFor();
    return table.locator('td[data-title="Sequence"]').allTextContents();
  };

  await t.test("the search shows a document's number in each sequence", async (t) => {
    await go("numbers?q=D");
    // The CSS class `lives` marks the search results, which show each number with its history.
    const found = page.locator("section.lives");
    await found.or(page.getByText("No number or document matches")).waitFor();
    t.equal(await found.getByRole("listitem").count(), 3);
  });

  await t.test("the Activity table searches the whole audit trail before it reports no matches", async (t) => {
    t.same(await activity("tenant=acme"), ["acme:INV", "acme:DN"]);
    t.same(await activity("document_ref=D"), ["INV", "acme:INV", "acme:DN"]);
    t.same(await activity("site=Oslo"), ["acme:DN"]);
    t.same(await activity("site=Rome"), []);
  });

  await t.test("a sequence's page lists all sites, even if the API returns them in several pages", async (t) => {
    await page.route(/\/validate\?/, (route) =>
      route.continue({ url: route.request().url().replace("limit=1000", "limit=2") }),
    );
    await go("sequences/S");
    const table = page.getByRole("table", { name: "Next number of each site" });
    await table.waitFor();
    t.same(await table.locator('td[data-title="Site"]').allTextContents(), ["s0", "s1", "s2"]);
  });

  const shoot = camera(page);
  const states = async (document: string) => {
    await go(`numbers?q=${document}`);
    await page.locator("section.lives").waitFor();
    return page.locator("ul.lives h2").allTextContents();
  };

  await t.test("a document's search shows the state of each of its numbers", async (t) => {
    world.configured("V", { template: "V{SEQ}", gapPolicy: "reuse" });
    world.number("V", { documentRef: "spoilt" });
    world.apply(draw("V", { documentRef: "three", count: 3, batch: true }));
    world.apply(draw("V", { documentRef: "many", count: 30, batch: true }));
    for (const counter of [1, 3]) world.apply(voided("V", counter));
    world.number("V", { documentRef: "draft" });
    world.apply(release({ prefix: "V", counter: 35 }));
    world.number("V", { documentRef: "heir" });
    t.same(await states("spoilt"), ["V1 of V void"]);
    await shoot("void");
    t.same(await states("three"), ["V2 of V issued", "V3 of V void", "V4 of V issued"]);
    t.equal(await page.getByText("Not all of its numbers").count(), 0);
    t.same(await states("draft"), ["V35 of V earlier draw: released, and drawn again since"]);
    t.same(await states("heir"), ["V35 of V issued"]);
    t.equal((await states("many")).length, 20);
    t.equal(await page.getByText("Not all of its numbers").count(), 1);
  });

  await t.test("a search in one tenant can be widened or moved to another, and keeps its text", async (t) => {
    world.number("globex:INV", { documentRef: "G" });
    await go("numbers?q=1&prefix=acme:INV");
    await search.fill("G");
    await search.press("Enter");
    await page.getByText("No number or document matches G in acme:*.").waitFor();
    await shoot("other-tenant");
    await page.getByRole("link", { name: "Search all tenants" }).click();
    await page.getByRole("heading", { name: "of globex:INV issued" }).waitFor();
    await page.getByRole("button", { name: "switch tenant" }).click();
    await page.getByRole("dialog").getByRole("link", { name: "globex" }).click();
    await page.getByText("Searching only globex.").waitFor();
    t.equal(await search.inputValue(), "G");
  });

  await t.test("the search box follows Back and Forward", async (t) => {
    const boxAbove = async (document: string) => {
      await page.getByRole("heading", { name: document, exact: true }).waitFor();
      return search.inputValue();
    };
    await go("numbers?q=heir");
    await search.fill("three");
    await search.press("Enter");
    await boxAbove("three");
    await page.goBack();
    t.equal(await boxAbove("heir"), "heir");
    await page.goForward();
    t.equal(await boxAbove("three"), "three");
  });

  await t.test("a search for a document id in the wrong letter case says that ids must match exactly", async (t) => {
    await go("numbers?q=HEIR");
    t.match(await page.getByText("No number or document matches HEIR.").textContent(), "must match exactly");
  });

  await t.test("Activity shows a void at once, whether a number or its document was searched for", async (t) => {
    const rows = page.getByRole("table", { name: "Activity, newest first" }).getByRole("row");
    for (const term of ["V4", "heir"]) {
      await go(`numbers?q=${term}&key=admin-key`);
      await rows.first().waitFor();
      await page.getByRole("button", { name: "Void" }).click();
      await page.getByRole("dialog").getByLabel("Reason").fill(`misprinted ${term}`);
      await page.getByRole("dialog").getByRole("button", { name: "Void" }).click();
      await rows.filter({ hasText: `misprinted ${term}` }).waitFor();
      t.match(await rows.nth(1).textContent(), /voided/i, term);
    }
  });

  await t.test("an API key in the URL's query is removed from the address bar, and the route stays", async (t) => {
    await page.goto(`${home}?key=secret&from=mail#/numbers?q=heir`);
    await page.locator("section.lives").waitFor();
    t.equal(await page.evaluate("location.href"), `${home}?from=mail#/numbers?q=heir`);
  });
});
