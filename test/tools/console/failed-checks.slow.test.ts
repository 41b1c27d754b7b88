import t from "tap";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { folio } from "../cli/harness/command-line.js";
import { noBrowser, openBrowser } from "./browser.js";

t.test("the Cluster page says what it couldn't check", { skip: noBrowser }, async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const browser = await openBrowser(t);
  const attention = async (key: string, failing = "") => {
    const page = await browser.newPage();
    await page.route(
      ({ pathname }) => pathname === `/api/v1/${failing}`,
      (route) => route.fulfill({ status: 503, json: { code: "NOT_EXECUTED", detail: "timed out" } }),
    );
    await page.goto(`${cluster.rest(1)}/console/#/cluster?key=${key}`);
    return page.locator("section", { hasText: "Needs attention" });
  };

  for (const [path, what] of [
    ["overlaps", "overlaps"],
    ["imports", "unfinished imports"],
    ["sequences", "mistyped prefixes"],
  ] as const) {
    const card = await attention(ADMIN_KEY, path);
    await t.resolves(card.getByText(`couldn't check for ${what}: timed out`).waitFor(), path);
    t.equal(await card.getByText("No problems found").count(), 0);
    await card.page().close();
  }

  const env = { FOLIO_SERVER: cluster.rest(1), FOLIO_API_KEY: ADMIN_KEY };
  const { key } = JSON.parse((await folio("keys create till --role reader --prefixes INV --yes -o json", env)).stdout);
  await t.resolves((await attention(key)).getByText("Overlaps and unfinished imports aren't checked").waitFor());

  await t.test("it only reports an outage that a second look confirms", async (t) => {
    for (const stalledLooks of [1, 2]) {
      const page = await browser.newPage();
      // Each look asks for /health beside the status. The page's other requests for the status don't.
      let looks = 0;
      page.on("request", (request) => {
        if (request.url().endsWith("/health")) looks++;
      });
      await page.route("**/api/v1/cluster", async (route) => {
        const status = await (await route.fetch()).json();
        const stall = { healthy: false, ready: false, refusal: "It has stalled." };
        await route.fulfill({ json: looks <= stalledLooks ? { ...status, ...stall } : status });
      });
      await page.goto(`${cluster.rest(1)}/console/#/cluster?key=${ADMIN_KEY}`);
      const card = page.locator("section", { hasText: "Needs attention" });
      await card.locator("li, .good-text").first().waitFor();
      t.equal((await card.textContent())?.includes("It has stalled"), stalledLooks === 2);
      await page.unrouteAll({ behavior: "ignoreErrors" });
      await page.close();
    }
  });
});
