import t from "tap";
import { FolioOrders } from "../../../src/shop/client/folio-orders.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { noBrowser, openBrowser } from "./browser.js";

t.test(
  "an order's page lists its credit notes and only offers a credit for the amount not yet credited",
  { skip: noBrowser },
  async (t) => {
    const cluster = await inProcessCluster(t, { env: { ORDERS_ENABLED: "true" } });
    const page = await (await openBrowser(t)).newPage();
    const shop = new FolioOrders({ servers: [cluster.rest(1)], apiKey: ADMIN_KEY });
    await shop.addProduct({ productId: "LAMP", name: "Lamp", available: 10, price: 1 });
    const { id: userId } = await shop.addUser({ email: "ada@example.com", name: "Ada", age: 36 });
    await shop.place({ userId, currency: "EUR", lines: [{ productId: "LAMP", quantity: 2 }] });
    await shop.credit(1, { lines: [{ line: 1, quantity: 1 }] });
    const button = (name: string | RegExp) => page.getByRole("button", { name });

    await page.goto(`${cluster.rest(1)}/console/#/orders/1`);
    await button("Issue a credit note").waitFor();
    const { number } = await shop.credit(1);
    await page.reload();
    const [saved] = await Promise.all([page.waitForEvent("download"), button(`Save credit note ${number}`).click()]);
    t.equal(saved.suggestedFilename(), `${number}.html`);
    t.equal(await button(/^(Issue|Cancel)/).count(), 0);
  },
);
