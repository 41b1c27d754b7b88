import t from "tap";
import type { Cluster } from "../../../src/tools/api-calls/responses.js";
import { ADMIN_KEY, agreedLeader, realCluster } from "../../cluster/harness/real-cluster.js";
import { fetch, until } from "../../cluster/harness/wait.js";
import { withFurtherCases } from "../../support/further-cases.js";
import { camera, noBrowser, openBrowser, STEP_TIMEOUT_MS } from "./browser.js";
import { requireAccessible } from "./keyboard.js";

const DESK = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 844 };
const YEAR = new Date().getUTCFullYear();

/** Every page, with a text that it only shows once it has loaded its data. */
const PAGES = [
  ["sequences", "INVOICE000007"],
  ["sequences/INVOICE", "Last drawn"],
  [`sequences/INVOICE/${YEAR}`, "Save for the auditor"],
  ["numbers", "INVOICE000006"],
  ["month-end", /^Checked \d+ sequence/],
  ["orders", "No orders yet."],
  ["stock", /no products/i],
  ["users", /no customers/i],
  ["cluster", "No changes to keys, nodes or the clock yet."],
  ["dashboard", "INVOICE000007"],
] as const;

t.test("every page says what state the cluster is in", { skip: noBrowser }, async (t) => {
  const cluster = await realCluster(t, { env: { DEMO_ENABLED: "true", ORDERS_ENABLED: "true" } });
  await fetch(`${cluster.rest(1)}/api/v1/demo/basic`, { method: "POST" });
  const page = await (await openBrowser(t)).newPage({ viewport: DESK, timezoneId: "UTC" });
  page.on("pageerror", (error) => t.fail(error.message));
  const shoot = camera(page, { isViewport: true, showsHealth: true });
  const [main, notice] = [page.getByRole("main"), page.locator(".outage")];
  const header = (text: RegExp) => page.locator(".health", { hasText: text }).waitFor();
  const roles = (expected: RegExp) =>
    until(async () => expected.test(String(await page.locator(".node .role").allTextContents())));
  /** Changes only the fragment, since no node may be there to serve the page again. */
  const go = async (path: string) => {
    await page.evaluate(`location.hash = "#/${path}"`);
    await page.locator(`header a[aria-current][href="#/${path.split("/")[0]}"]`).waitFor();
  };
  const loadsEveryPage = async () => {
    for (const [path, text] of PAGES) {
      await go(path);
      await main.getByText(text).first().waitFor();
    }
  };
  /** Visits every page during an outage, and ends on the Dashboard. */
  const everyPageSays = async (state: string, text: RegExp) => {
    for (const [path] of PAGES) {
      await go(path);
      await notice.filter({ hasText: text }).waitFor();
      await page.locator("main.stale").waitFor();
      await shoot(`${state}-${path.replaceAll("/", "-")}`);
    }
  };
  await page.goto(`${cluster.rest(1)}/console/#/sequences?key=${ADMIN_KEY}`);
  await loadsEveryPage();

  for (const signal of withFurtherCases<NodeJS.Signals>(["SIGKILL"], ["SIGSTOP"])) {
    const bringBack = (id: number) => (signal === "SIGKILL" ? cluster.restart(id) : cluster.kill(id, "SIGCONT"));
    await t.test(`nodes are stopped by ${signal}, and come back`, async (t) => {
      // A frozen node can't be stopped at the end of a test that has failed.
      const stopped = new Set<number>();
      t.teardown(() => Promise.all([...stopped].map(bringBack)));
      const stop = (id: number) => stopped.add(id) && cluster.kill(id, signal);
      await header(/^Healthy: 3 of 3 nodes, node \d leads$/);
      await shoot(`${signal}-healthy`);

      await stop(3);
      await header(/^1 down: 2 of 3 nodes, node [12] leads$/);
      await roles(/^(leader,follower|follower,leader),unreachable$/);
      await notice.waitFor({ state: "detached" });
      await shoot(`${signal}-one-down`);

      await stop(2);
      await header(/^No majority: 1 of 3 nodes$/);
      await roles(/^(follower|candidate),unreachable,unreachable$/);
      await main.getByText("Waiting for the cluster").first().waitFor();
      t.equal(await page.locator(".node.leads").count(), 0);
      await shoot(`${signal}-no-majority`);
      await requireAccessible(t, page, "the Dashboard without a majority");
      const stoppedText = /^Draws have stopped\. A draw needs 2 of the 3 .* only 1 can be reached\. Nothing is lost/;
      await everyPageSays(`${signal}-no-majority`, stoppedText);

      await stop(1);
      await header(/^No node reachable$/);
      await roles(/^unreachable,unreachable,unreachable$/);
      t.notMatch(await page.getByRole("list", { name: "Nodes" }).textContent(), /Term\d|entries/);
      await main.getByRole("heading", { name: "Numbers per second: unknown" }).waitFor();
      await everyPageSays(`${signal}-no-node`, /^No node responds\..* The last response came at \d\d:\d\d:\d\d UTC/);
      await page.setViewportSize(PHONE);
      await until(() => page.evaluate<boolean>(`document.documentElement.scrollWidth <= ${PHONE.width}`));
      await shoot(`${signal}-no-node-phone`);
      await page.setViewportSize(DESK);
      await go("cluster");
      t.notMatch(await main.textContent(), "No problems found");

      // This page loads only once, so it has to notice by itself that the cluster is back.
      await go("month-end");
      await main.getByText("Waiting for the cluster").waitFor();
      await Promise.all([...stopped].map(bringBack));
      stopped.clear();
      await main.getByText(/^Checked \d+ sequence/).waitFor();
      await header(/^Healthy/);
      await page.locator("main:not(.stale)").waitFor();
      await notice.waitFor({ state: "detached" });
      await loadsEveryPage();
    });
  }

  await t.test("a part that can't be loaded from the page's node says what to do", async (t) => {
    await page.route("**/shop-views.js", (route) => route.abort());
    await page.reload();
    await go("orders");
    await t.resolves(main.getByText("Reload the page when its node is back.").waitFor());
  });

  await t.test("a node that is cut off doesn't make the page say that draws have stopped", async (t) => {
    await agreedLeader(cluster);
    const own = (await (await fetch(`${cluster.rest(1)}/api/v1/cluster`)).json()) as Cluster;
    const nodes = own.nodes.map((node) => ({ ...node, reachable: node.id === 1 }));
    await page.route(`${cluster.rest(1)}/api/v1/cluster`, (route) =>
      route.fulfill({ json: { ...own, nodes, healthy: false, leader_id: null } }),
    );
    await page.reload();
    // The page only learns of the other nodes from its first response.
    await t.resolves(header(/^Healthy/));
    await page.unrouteAll({ behavior: "wait" });
  });

  await t.test("a node counts as down once it is silent, although its connection is still open", async (t) => {
    const own = (await (await fetch(`${cluster.rest(1)}/api/v1/cluster`)).json()) as Cluster;
    const silent = (ids: number[]) =>
      own.nodes.map((node) => ({
        ...node,
        reachable: true,
        links: node.links?.map((link) => ({ ...link, up: !ids.includes(link.id) })),
      }));
    let json = { ...own, healthy: true, nodes: silent([3]) };
    await page.route(`${cluster.rest(1)}/api/v1/cluster`, (route) => route.fulfill({ json }));
    await page.reload();
    await header(/^1 down: 2 of 3 nodes/);

    // The frozen nodes never respond, and the page's timeout for them is turned off.
    await page.evaluate("AbortController.prototype.abort = () => undefined");
    for (const id of [2, 3]) await page.route(`${cluster.rest(id)}/api/v1/cluster`, () => undefined);
    json = { ...own, healthy: false, nodes: silent([2, 3]) };
    await t.resolves(header(/^No majority: 1 of 3 nodes$/), "the page doesn't wait for the frozen nodes");
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  await t.test("the pages open and the demos run after the page's own node has died", async (t) => {
    await go("sequences");
    await page.reload();
    await header(/^Healthy/);
    await until(
      () =>
        page.evaluate<boolean>(`["findings", "dashboard", "month-end-page", "report-text", "samples", "shop-views"].every((name) =>
      performance.getEntriesByName(new URL(name + ".js", location.href).href).length > 0)`),
      { limitMs: STEP_TIMEOUT_MS },
    );
    await cluster.kill(1, "SIGKILL");
    await header(/^1 down: 2 of 3 nodes, node [23] leads$/);
    await go("cluster");
    await main
      .locator(".notes")
      .getByText(/node 1/i)
      .first()
      .waitFor();
    await shoot("own-node-dead");
    await loadsEveryPage();

    const toDeadNode: string[] = [];
    page.on("request", (request) => {
      if (request.url().startsWith(`${cluster.rest(1)}/api/`)) toDeadNode.push(request.url());
    });
    for (let click = 0; click < 3; click++) {
      // However much time passes, the page doesn't go back to that node.
      await page.evaluate("{ const now = performance.now.bind(performance); performance.now = () => now() + 60_000; }");
      const [response] = await Promise.all([
        page.waitForResponse((one) => one.request().method() === "POST" && one.url().includes("/demo/")),
        main.getByRole("button", { name: "Run: All at once" }).click(),
      ]);
      t.equal(response.status(), 200);
    }
    t.same(toDeadNode, []);
  });
});
