import t from "tap";
import { FolioClient as FetchClient } from "../../src/client/fetch.js";
import { FolioClient } from "../../src/client/index.js";
import { callWith } from "../../src/tools/api-calls/calls.js";
import { readUnsettled, SHOWN } from "../../src/tools/api-calls/unconfirmed.js";
import { ADMIN_KEY } from "../cluster/harness/real-cluster.js";
import { stopClock } from "../support/clock.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { camera, noBrowser, openBrowser } from "../tools/console/browser.js";
import { CART } from "./api/whole-shop.js";
import { numberStockChange, startShopNode } from "./shop-node.js";

const NOW = Date.UTC(2026, 10, 20, 8);
const LATER = "2999-01-01T00:00:00Z";

t.test("invoices and credit notes are only listed as unconfirmed on request", async (t) => {
  const { cluster, call, place, credit, run } = await startShopNode(t);
  const client = new FolioClient({ addresses: [cluster.grpc(1)] });
  t.teardown(() => client.close());
  await numberStockChange(cluster.grpc(1));
  await place("held", { hold_seconds: 900 });
  // Concurrent calls can share a log entry.
  const [drawn] = await Promise.all([
    call("POST /next", { prefix: "INV", client_id: "orders" }),
    place("sold"),
    call("PUT /orders/1", { status: "confirmed" }),
  ]);
  await credit(2, "return");
  const list = async (withOwned: boolean) => (await client.unconfirmed("*", { drawnBefore: LATER, withOwned })).numbers;
  t.match(await list(false), [{ firstFullNumber: "N-1" }, { firstFullNumber: drawn.full_number }]);
  t.strictSame((await list(true)).map(({ owner }) => owner).sort(), ["", "", "shop", "shop", "shop"]);
  t.notMatch((await run(`unconfirmed INV --before ${LATER} -o csv`)).stdout, /N-5|owner/);
  t.match((await run(`unconfirmed INV --before ${LATER} -o csv --with-owned`)).stdout, /N-5,.*,shop/);

  const overRest = new FetchClient({ addresses: [cluster.rest(1)] });
  for (const withOwned of [false, true]) {
    t.same((await overRest.unconfirmed("*", { drawnBefore: LATER, withOwned })).numbers, await list(withOwned));
  }
});

t.test("a sequence that reuses numbers doesn't release those of valid documents", async (t) => {
  const { cluster, call, place, credit, settle } = await startShopNode(t, { gap_policy: "reuse" });
  await numberStockChange(cluster.grpc(1));
  t.match(await settle("release", "N-1"), { status: 200 }, "a stock change's number is its caller's");
  t.match(await place("a"), { data: { invoice_number: "N-1" } });
  await credit(1, "return");
  for (const counter of [1, 2]) {
    const released = await call("POST /release", { prefix: "INV", counter, reason: "unused" });
    t.match(released, { status: 409, detail: /cancel or credit the order instead, or void the number/ });
  }
  const numbers = [{ prefix: "INV", full_number: "N-1" }];
  const listed = await call("POST /release/batch", { numbers, reason: "unused" });
  t.match(listed, { status: 409, detail: /^released 0 of 1 .*cancel or credit the order instead/ });
  t.match(await place("b"), { data: { invoice_number: "N-3" } });

  await call("POST /sequences/INV", { gap_policy: "keep" });
  t.match(await settle("release", "N-3"), { status: 200, replayed: false });
  t.match(await call("POST /sequences/INV", { gap_policy: "reuse" }), { gap_policy: "reuse" });
  t.match(await settle("release", "N-3"), { status: 200, replayed: true }, "a completed release can be repeated");
  t.match(await call("GET /orders/2/invoice"), { data: { void: true } });
  await settle("void", "N-2");
  t.match(await call("GET /orders/1/invoice"), { data: { void: false, credit_notes: [{ void: true }] } });
});

t.test("an order finds its numbers if its key is padded with spaces", async (t) => {
  const { call, place, credit, settle } = await startShopNode(t);
  await place("  4711");
  await credit(1, "return");
  await settle("void", "N-1");
  await settle("void", "N-2");
  t.match(await call("GET /orders/1/invoice"), { data: { void: true, credit_notes: [{ void: true }] } });

  await place("4712  ");
  await call("PUT /orders/2", { status: "cancelled" });
  t.match(await settle("void", "N-3"), { replayed: true }, "the cancellation voided the number");
});

t.test("in a soft-closed period, the shop draws numbers only for administrators", async (t) => {
  stopClock(t, NOW);
  const { cluster, call, place, credit } = await startShopNode(t);
  await call("POST /periods/INV/close", { period: "2026-11", mode: "soft", reason: "review" });
  await t.rejects(numberStockChange(cluster.grpc(1), ""), /only administrators/);
  t.match(await call("POST /orders", CART, ""), { error: { message: /only administrators/ } });
  await numberStockChange(cluster.grpc(1));
  t.match(await place("a"), { data: { invoice_number: "N-2" } });
  t.match(await credit(1, "return"), { data: { number: "N-3" } });
});

t.test("a close explains the shop's share of the unconfirmed numbers, which is no work", async (t) => {
  stopClock(t, NOW);
  const { cluster, call, place, credit, run } = await startShopNode(t);
  const share = /The report counts 2 invoices or credit notes of the shop/;
  const confirm = (counter: number) => call("POST /confirm", { prefix: "INV", counter });
  const close = async () => (await run("close INV 2026-11 --yes --folder", temporaryFolder(t))).stderr;
  await place("a");
  await credit(1, "return");
  await call("POST /batch", { prefix: "INV", count: 2 });
  await confirm(3);
  t.match(await call("GET /periods/INV/report?period=2026-11"), { unconfirmed: 3 }, "the report keeps its figure");
  const warnings = await close();
  t.match(warnings, share);
  t.match(warnings, /\n1 number of November 2026 was drawn but never confirmed.*\nUnconfirmed: N-4,/);
  await confirm(4);
  const settled = await close();
  t.match(settled, share);
  t.notMatch(settled, /drawn but never confirmed|Unconfirmed:/);

  await t.test("the console says the same", { skip: noBrowser }, async (t) => {
    await call("POST /periods/INV/close", { period: "2026-11", mode: "open", reason: "one more" });
    await call("POST /next", { prefix: "INV" });
    const page = await (await openBrowser(t)).newPage();
    const shoot = camera(page);
    const see = async (text: RegExp, name: string) => {
      await page.getByText(text).first().waitFor();
      for (const width of [390, 1366]) {
        await page.setViewportSize({ width, height: 800 });
        await shoot(`${name}-${width}`);
      }
    };
    await page.goto(`${cluster.rest(1)}/console/#/month-end?month=2026-11&key=${ADMIN_KEY}`);
    await see(/^1 unconfirmed number$/, "month-end");
    await page.getByRole("link", { name: "Settle INV" }).click();
    await see(share, "report");
    const listed = page.getByRole("table", { name: "Unconfirmed numbers" }).first().getByRole("link");
    t.strictSame(await listed.allTextContents(), ["N-5"]);
    await confirm(5);
    await page.goBack();
    await page.getByRole("link", { name: "Review INV" }).waitFor();
    t.match(await page.getByRole("row", { name: /^INV/ }).textContent(), /0\s*plus 2 from the shop.*Ready to close/s);
  });
});

t.test("a sequence's page finds a lost number behind many of the shop's", async (t) => {
  stopClock(t, NOW);
  const { call, place } = await startShopNode(t);
  const lines = [{ product_id: "LAMP", quantity: 1 }];
  await Promise.all(Array.from({ length: SHOWN + 1 }, (_, index) => place(`order ${index}`, { lines })));
  const [confirmed, lost] = (await call("POST /batch", { prefix: "INV", count: 2 })).full_numbers;
  await call("POST /confirm", { prefix: "INV", full_number: confirmed });
  const nextDay = {
    call: callWith(async ({ path, query }) => {
      const body = await call(`GET ${path}?${new URLSearchParams(JSON.parse(JSON.stringify(query)))}`);
      return path === "/cluster" ? { ...body, time: "2026-11-21T08:00:00Z" } : body;
    }),
  };
  const found = await readUnsettled(nextDay, "INV", (period) =>
    nextDay.call("reportPeriod", { prefix: "INV", period }),
  );
  t.match(found, { entries: [{ first_full_number: lost }], isComplete: true });
});
