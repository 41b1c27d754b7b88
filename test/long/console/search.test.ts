import t from "tap";
import { domainBackend } from "../../api/harness/domain-backend.js";
import { startTestServer } from "../../api/harness/rest.js";
import { noBrowser, openBrowser, STEP_TIMEOUT_MS } from "../../console/browser.js";
import { NOWHERE, voided, World } from "../../sequence/world.js";

t.test("the console finds what lies beyond a page", { skip: noBrowser }, async (t) => {
  const world = new World();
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
  page.setDefaultTimeout(STEP_TIMEOUT_MS);
  page.on("pageerror", (error) => t.fail(error.message));
  const home = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}/console/`;
  const go = async (route: string) => {
    await page.goto("about:blank");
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
    const found = page.locator("section.lives");
    await found.or(page.getByText("No number or document matches")).waitFor();
    t.equal(await found.getByRole("listitem").count(), 3);
    await go("numbers?q=E");
    await page.getByText("No number or document matches E.").waitFor();
  });

  await t.test("Activity says that nothing matches only at the end of the trail", async (t) => {
    t.same(await activity("tenant=acme"), ["acme:INV", "acme:DN"]);
    t.same(await activity("document_ref=D"), ["INV", "acme:INV"]);
    t.same(await activity("site=Oslo"), ["acme:DN"]);
    t.same(await activity("site=Rome"), []);
  });

  await t.test("a sequence's page lists the sites of all pages", async (t) => {
    await page.route(/\/validate\?/, (route) =>
      route.continue({ url: route.request().url().replace("limit=1000", "limit=2") }),
    );
    await go("sequences/S");
    const table = page.getByRole("table", { name: "Next number of each site" });
    await table.waitFor();
    t.same(await table.locator('td[data-title="Site"]').allTextContents(), ["s0", "s1", "s2"]);
  });
});
