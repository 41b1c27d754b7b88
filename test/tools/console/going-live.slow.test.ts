import t from "tap";
import { FolioClient } from "../../../src/client/folio-client.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { noBrowser, openBrowser } from "./browser.js";

t.test("the console asks before it lowers a start or leaves out a near miss", { skip: noBrowser }, async (t) => {
  const cluster = await inProcessCluster(t);
  const page = await (await openBrowser(t)).newPage();
  const folio = new FolioClient({ addresses: [cluster.grpc(1)], apiKey: ADMIN_KEY });
  t.teardown(() => folio.close());
  await folio.updateConfig("N", { template: "N-{SEQ:4}", start: 4711 });
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();

  await page.goto(`${cluster.rest(1)}/console/#/sequences/N?key=${ADMIN_KEY}`);
  await press("Settings");
  await page.getByLabel("First number").fill("1");
  await press("Save");
  await page.getByLabel("Remove this protection").check();
  t.has(await folio.getConfig("N"), { start: 4711 });
  await press("Save");
  await page.getByText("N was changed").waitFor();
  t.has(await folio.getConfig("N"), { start: 1 });

  await press("Import a list");
  const buffer = Buffer.from("Number\nN-0001\nN–0002\nn-0003\n");
  await page.locator("input[type=file]").setInputFiles({ name: "list.csv", mimeType: "text/csv", buffer });
  await page.getByText("near miss: looks like N-0003").waitFor();
  await page.locator("dialog[open] [name=reason]").fill("old");
  await press("Import");
  await page.getByText("Nothing was imported").waitFor();
  await page.getByText("Columns and rows").click();
  await page.getByLabel("No near miss check").check();
  await page.getByText("n-0003: does not match").waitFor();
  await press("Import");
  await page.getByText("N: 2 numbers imported").waitFor();
});
