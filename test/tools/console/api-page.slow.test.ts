import t, { type Test } from "tap";
import { fetch } from "../../cluster/harness/wait.js";
import { startTestServer } from "../../server/api/harness/rest.js";
import { nginx, withoutNginx } from "../../support/nginx.js";
import { noBrowser, openBrowser } from "./browser.js";

t.test(
  "the Swagger page has Folio's name, and lists the current API before the legacy calls",
  { skip: noBrowser },
  async (t) => {
    const { app } = await startTestServer(t);
    const server = await app.listen({ host: "127.0.0.1", port: 0 });
    const page = await (await openBrowser(t)).newPage();
    page.on("pageerror", (error) => t.fail(error.message));
    await page.goto(`${server}/swagger/`);
    const groups = page.locator(".opblock-tag-section");
    await groups.last().getByText("New programs should use the calls above").waitFor();
    await groups.last().getByText("Restart the counters by force").waitFor();
    t.equal(await page.title(), "Folio API");
    t.equal(await page.locator("img").count(), 0, "there is no other logo");
    t.notMatch(await groups.first().textContent(), "for a site");
    await page.getByText("Draw the next number", { exact: true }).click();
    t.match(await page.locator('tr[data-code="401"] .example').textContent(), '"status": 401');

    const triesOut = async (t: Test, base: string) => {
      const operation = page.locator(".opblock", { has: page.locator('[data-path="/ready"]') });
      await operation.locator(".opblock-summary-control").click();
      await operation.getByRole("button", { name: "Try it out" }).click();
      const responded = page.waitForResponse(/\/ready$/);
      await operation.getByRole("button", { name: "Execute" }).click();
      const response = await responded;
      t.same([response.url(), response.status()], [`${base}/ready`, 200]);
    };
    await t.test("Swagger's 'Try it out' button calls the node", (t) => triesOut(t, server));
    await t.test(
      "the page keeps a path prefix that the proxy doesn't announce",
      { skip: withoutNginx() },
      async (t) => {
        const { rest } = await nginx(
          t,
          ({ rest }) => `server { listen ${rest}; location /folio/ { proxy_pass ${server}/; } }`,
        );
        const base = `http://${rest}/folio`;
        await page.goto(`${base}/swagger`);
        await triesOut(t, base);
        t.equal((await fetch(`${base}/`)).url, `${base}/console/`, "the root leads to the console, under the prefix");
      },
    );
  },
);
