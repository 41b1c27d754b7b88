import t from "tap";
import { FolioClient } from "../../../src/client/folio-client.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { noBrowser, openBrowser } from "./browser.js";

t.test(
  "adding a range in the console keeps a range that was added after the page was loaded",
  { skip: noBrowser },
  async (t) => {
    const cluster = await inProcessCluster(t);
    const page = await (await openBrowser(t)).newPage();
    const folio = new FolioClient({ addresses: [cluster.grpc(1)], apiKey: ADMIN_KEY });
    t.teardown(() => folio.close());
    await folio.updateConfig("FE", { template: "FE{SEQ}", start: 101, maximum: 200 });
    const button = (name: string) => page.getByRole("button", { name, exact: true });
    const rangeCell = (name: string) => page.getByRole("table", { name: "Granted ranges" }).getByRole("cell", { name });
    const starts = async () => (await folio.getConfig("FE"))?.ranges.map(({ start }) => start);

    await page.goto(`${cluster.rest(1)}/console/#/sequences/FE?key=${ADMIN_KEY}`);
    await button("Add a range").click();
    await folio.updateConfig("FE", { ranges: [101, 301].map((start) => ({ start, maximum: start + 99 })) });
    await page.getByLabel("First number").fill("FE501");
    await page.getByLabel("Last number").fill("600");
    await page.getByLabel("Valid until").fill("2099-12-31");
    await button("Add the range").click();
    await rangeCell("2099-12-31").waitFor();
    t.same(await starts(), [101, 301, 501]);

    await button("Remove the range from 301").click();
    await button("Remove the range").click();
    await button("Remove the range from 301").waitFor({ state: "detached" });
    t.same(await starts(), [101, 501]);

    await button("Settings").click();
    await page.getByLabel("Description").fill("Invoices");
    await button("Save").click();
    await page.getByText("FE was changed").waitFor();
    t.same(await starts(), [101, 501], "the settings form keeps the list");

    await button("Add a range").click();
    await page.getByLabel("First number").fill("1");
    await page.getByLabel("Last number").fill("100");
    await page.getByLabel("Valid until").fill("2020-12-31");
    await button("Add the range").click();
    const toast = page.locator(".toast:visible", { hasText: "The range 1 to 100 was added" });
    t.match(await toast.textContent(), /has already expired: its last valid day was 2020-12-31/);
    t.same(await starts(), [1, 101, 501]);

    await folio.updateConfig("CHQ", { template: "CHQ{SEQ}", ranges: [{ start: 5001, maximum: 5050 }] });
    await folio.next("CHQ");
    await page.goto(`${cluster.rest(1)}/console/#/sequences/CHQ`);
    await rangeCell("5001 to 5050").waitFor();
    await button("Add a range").click();
    await page.getByLabel("First number").fill("1001");
    await page.getByLabel("Last number").fill("1050");
    await button("Add the range").click();
    await page.getByRole("dialog").getByText("has already passed 1001 to 1050").waitFor();
    t.equal(
      (await folio.getConfig("CHQ"))?.ranges.length,
      1,
      "a range below the counter is only added after a warning",
    );
    await button("Add it anyway").click();
    await rangeCell("1001 to 1050").waitFor();
  },
);
