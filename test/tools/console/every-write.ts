import type { Test } from "tap";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { fetch } from "../../cluster/harness/wait.js";
import { yearsAgo } from "../../support/clock.js";
import { openBrowser } from "./browser.js";
import { lossyProxyTo } from "./lossy-proxy.js";

// Every write that the console offers, in an order in which each builds on the previous ones.

export const WHY = { Reason: "a test" };
const YEAR = yearsAgo(2);
/** Together, these show every effect of a write. */
const STATE = ["audit?limit=1000", "audit?kind=cluster", "orders", "users", "products", "stock/changes"];

/** The page, the button that opens the form ("" if there is none), its fields, and the button that sends it. */
export type Click = readonly [
  path: string,
  opener: string | RegExp,
  fields: Readonly<Record<string, string | true>>,
  action: string | RegExp,
];

export const CLICKS: readonly Click[] = [
  ["sequences/A", "Draw from A", {}, "Draw a number"],
  ["sequences/A", "Reserve", {}, "Reserve"],
  ["sequences/A", "Use", { Document: "d" }, "Use it"],
  ["sequences/HELD", "Release", WHY, "Release"],
  ["sequences/A", "Settings", { Description: "changed" }, "Save"],
  ["numbers?q=B000001", "Explain", WHY, "Save explanation"],
  ["numbers?q=B000001", "Confirm", {}, "Confirm"],
  ["numbers?q=B000002", "Release", WHY, "Release"],
  ["numbers?q=B000003", "Void", WHY, "Void"],
  ["numbers?q=B000001", "Correct the date", { "Correct date": `${YEAR}-03-02`, ...WHY }, "Correct it"],
  [`sequences/B/${YEAR}`, `Close ${YEAR}`, {}, "Close period"],
  [`sequences/B/${YEAR}`, "Reopen", WHY, "Reopen"],
  ["sequences/OLD", "Give up OLD000500", WHY, "Give up"],
  ["sequences/OLD", "Import a list", { file: "Number\nOLD000002\n", ...WHY }, "Import"],
  ["sequences/GAP", "Explain", WHY, "Save explanation"],
  ["sequences/FE", "Add a range", { "First number": "301", "Last number": "400" }, "Add the range"],
  ["sequences/FE", "Remove the range from 301", {}, "Remove the range"],
  ["sequences/A", "Add a tenant", { "Tenant id": "acme" }, "Add tenant"],
  ["sequences?tenant=acme", "Suspend tenant", WHY, "Suspend"],
  ["sequences?tenant=acme", "Resume tenant", WHY, "Resume"],
  ["cluster", "", {}, "Deactivate RECIEPT"],
  ["cluster", "", {}, "Keep RECEIPTT"],
  ["dashboard", "", {}, "Run: Six documents"],
  ["stock", "", {}, "Add samples"],
  ["stock", "New product", { "Product ID": "pen", Name: "Pen", Price: "2" }, "Add product"],
  ["stock", "Change Pen", { Price: "3" }, "Save"],
  ["stock", "Top up Pen", { "Quantity received": "5" }, "Save"],
  ["stock", "Count Pen", { "Counted quantity": "9" }, "Save"],
  ["stock", "Import a list", { file: "SKU,Name,Stock,Price\nmug,Mug,10,9.50\n" }, "Import"],
  ["orders/new", "Add Pen to the cart", { Ada: true, "Tax rate (%)": "0" }, /^Order for/],
  ["orders/new", "Add Mug to the cart", { Ada: true, "Tax rate (%)": "0" }, /^Order for/],
  ["orders/2", "", {}, "Mark as paid"],
  ["orders/2", "Issue a credit note", { ...WHY, "Mug (up to 1)": "1" }, /^Refund/],
  ["orders/2", /^Void /, WHY, "Void the credit note"],
  ["orders/1", "Cancel the order", WHY, "Cancel the order"],
  ["users", "New customer", { Name: "Bob", "E-mail": "bob@example.com", Age: "40" }, "Add the customer"],
  ["users", "Change Bob", { Age: "41" }, "Save"],
  ["users", "Delete Bob", {}, "Delete"],
  ["cluster", "New key", { Name: "erp" }, "Create the key"],
  ["cluster", "Replace", {}, "Create a new key"],
  ["cluster", "Revoke", {}, "Revoke"],
];

const SETUP: readonly (readonly [path: string, body: object])[] = [
  ["config/A", { per_tenant: true, tenant_required: false }],
  ["batch", { prefix: "A", count: 5 }],
  ["batch", { prefix: "B", count: 4, document_date: `${YEAR}-03-01` }],
  ["confirm", { prefix: "B", full_number: "B000004" }],
  ["reservations", { prefix: "HELD", ttl_seconds: 9000 }],
  ["config/FE", { ranges: [{ start: 101, maximum: 200 }] }],
  ["next", { prefix: "GAP" }],
  ["reset", { prefix: "GAP", new_value: 9, reason: "a new pad" }],
  ["config/OLD", {}],
  ["import/OLD", { numbers: [{ full_number: "OLD000001" }], last_numbers: ["OLD000500"], reason: "old" }],
  ["users", { name: "Ada", email: "ada@example.com", age: 36 }],
  ["config/RECEIPT", {}],
  ["next", { prefix: "RECIEPT" }],
  ["next", { prefix: "RECEIPTT" }],
];

/** Starts a node with the data that `CLICKS` need, and signs in to its console. `prepare` fills in a click's form. */
export async function openEveryWrite(t: Test) {
  const cluster = await inProcessCluster(t, { nodes: 1, env: { ORDERS_ENABLED: "true", DEMO_ENABLED: "true" } });
  const api = async (path: string, body?: object, method = body ? "POST" : "GET") => {
    const headers = { "x-api-key": ADMIN_KEY, ...(body && { "content-type": "application/json" }) };
    const response = await fetch(`${cluster.rest(1)}/api/v1/${path}`, {
      method,
      headers,
      ...(body && { body: JSON.stringify(body) }),
    });
    if (!response.ok) throw new Error(await response.text());
    return (await response.json()) as Readonly<Record<string, unknown>>;
  };
  const state = async () =>
    (await Promise.all(STATE.map((path) => api(path)))).map(({ records, data }) => records ?? data);
  for (const request of SETUP) await api(...request);
  const proxy = await lossyProxyTo(t, cluster.rest(1));
  const page = await (await openBrowser(t)).newPage();
  page.on("pageerror", (error) => t.fail(error.message));
  const go = (path: string) => page.goto(`${proxy.origin}/console/#/${path}`);
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const form = page.locator("main, dialog[open]").last();
  const button = (name: string | RegExp) => form.getByRole("button", { name, exact: true }).first();
  await go(`sequences?key=${ADMIN_KEY}`);

  const prepare = async ([path, opener, fields]: Click) => {
    // Leaving the page closes the last form.
    await go("numbers");
    await page.locator("dialog[open]").waitFor({ state: "detached" });
    await go(path);
    if (opener !== "") await button(opener).click();
    // A dialog opens a frame after the click. Until then, "Revoke" would match the page's button, not the dialog's.
    await page.locator("dialog:not([open])").waitFor({ state: "detached" });
    for (const [label, value] of Object.entries(fields)) {
      if (value === true) await form.getByLabel(label).check();
      else if (label === "file") {
        await form
          .locator("[type=file]")
          .setInputFiles({ name: "list.csv", mimeType: "text/csv", buffer: Buffer.from(value) });
        await form.getByRole("table").first().waitFor();
      } else await form.getByLabel(label, { exact: true }).fill(value);
    }
  };
  return { api, state, proxy, page, go, see, form, button, prepare };
}
