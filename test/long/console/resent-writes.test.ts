import t, { type Test } from "tap";
import { LEADER } from "../../api/harness/scripted-backend.js";
import { restNode } from "../../cli/harness/command-line.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { fetch, within } from "../../cluster/harness/wait.js";
import { noBrowser, openBrowser, STEP_TIMEOUT_MS } from "../../console/browser.js";
import { lossyProxyTo } from "../../console/lossy-proxy.js";
import { yearsAgo } from "../../support/clock.js";

// A proxy closes the connection after each write, and Chromium resends the request without telling the page.

const UNKNOWN = "This may have gone through.";
const WHY = { Reason: "a test" };
const YEAR = yearsAgo(2);
/** Together, these show every effect of a write. */
const STATE = ["audit?limit=1000", "audit?kind=cluster", "orders", "users", "products", "stock/changes"];

/** The page, the button that opens the form ("" if there is none), its fields, and the button that sends it. */
type Click = readonly [
  path: string,
  opener: string | RegExp,
  fields: Readonly<Record<string, string | true>>,
  action: string | RegExp,
];

const CLICKS: readonly Click[] = [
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
  ["config/A", { per_tenant: true }],
  ["batch", { prefix: "A", count: 5 }],
  ["batch", { prefix: "B", count: 4, document_date: `${YEAR}-03-01` }],
  ["confirm", { prefix: "B", full_number: "B000004" }],
  ["reservations", { prefix: "HELD", ttl_seconds: 9000 }],
  ["config/FE", { ranges: [{ start: 101, maximum: 200 }] }],
  ["config/OLD", {}],
  ["import/OLD", { numbers: [{ full_number: "OLD000001" }], last_numbers: ["OLD000500"], reason: "old" }],
  ["users", { name: "Ada", email: "ada@example.com", age: 36 }],
  ["config/RECEIPT", {}],
  ["next", { prefix: "RECIEPT" }],
  ["next", { prefix: "RECEIPTT" }],
];

t.test("one click has one effect, although the browser resends its request", { skip: noBrowser }, async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1, env: { ORDERS_ENABLED: "true", DEMO_ENABLED: "true" } });
  const api = async (path: string, body?: object) => {
    const method = body ? "POST" : "GET";
    const headers = { "x-api-key": ADMIN_KEY, "content-type": "application/json" };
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
  page.setDefaultTimeout(STEP_TIMEOUT_MS);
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
  const clickAndHangUp = async (action: Click[3], meanwhile: () => Promise<unknown>) => {
    const resent = proxy.hangUp(meanwhile);
    await button(action).click();
    await within("the browser resends the request", resent);
    await page.getByText("Working").waitFor({ state: "detached" });
  };
  // Each step builds on the previous ones, so after a failure the others would only wait for their timeouts.
  const step = (name: string, run: (t: Test) => Promise<void>) => t.test(name, { skip: !t.passing() }, run);

  await step("a forced reset doesn't repeat the number that an application draws in between", async (t) => {
    await prepare(["sequences/A", "Set the next number", { "Next number": "1", ...WHY, "Force it": true }, ""]);
    await clickAndHangUp("Set number", () => api("next", { prefix: "A" }));
    await see("The next number of A is");
    t.has(await api("next", { prefix: "A" }), { counter: 2 });
  });

  await step("a new sequence starts at its first number", async (t) => {
    await prepare(["sequences", "New sequence", { Prefix: "N" }, ""]);
    await form.getByText("More settings").click();
    await form.getByLabel("First number", { exact: true }).fill("4711");
    await clickAndHangUp("Create the sequence", async () => undefined);
    await see("N is ready");
    t.has(await api("next", { prefix: "N" }), { counter: 4711 });
  });

  for (const click of CLICKS) {
    const [path, opener, , action] = click;
    await step(`${path}: ${opener || action}`, async (t) => {
      await prepare(click);
      const states = [await state()];
      await clickAndHangUp(action, async () => states.push(await state()));
      t.notSame(states[1], states[0], "the request has an effect");
      t.same(await state(), states[1], "its resend has none");
    });
  }

  await step("an order's warning and key survive a reload, until the user signs out", async (t) => {
    const order = async () => {
      await prepare(["orders/new", "Add Pen to the cart", { Ada: true, "Tax rate (%)": "0" }, ""]);
      await button(/^Order for/).click();
    };
    proxy.lose(/orders$/);
    await order();
    await see(UNKNOWN);
    const ordered = await state();
    await page.reload();
    await see("You sent an order");
    await order();
    await see("Nothing was sent.");
    await button("Send again").click();
    await see("It went through: INV");
    t.same(await state(), ordered);

    proxy.lose(/orders$/);
    await Promise.all([page.waitForResponse((response) => response.status() === 502), order()]);
    await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: "Sign out" }).click()]);
    t.equal(await page.evaluate("sessionStorage.length"), 0);
  });

  await step("a change of the members reaches the cluster once", async (t) => {
    const { url, administration, backend } = await restNode(t);
    const leader = { ...LEADER, restAddress: "" };
    const follower = { ...leader, id: 2, role: "follower" } as const;
    backend.view = { ...backend.view, nodes: [follower, leader, { ...follower, id: 1, kind: "learner" }] };
    const scripted = await lossyProxyTo(t, url);
    await page.goto(`${scripted.origin}/console/#/cluster?key=admin-key`);
    for (const [opener, action] of Object.entries({
      "Make leader": "Hand over",
      Promote: "Make it a voter",
      Remove: "Remove node",
    })) {
      await button(opener).click();
      await Promise.all([scripted.hangUp(async () => undefined), button(action).click()]);
      await button("Show the current state").click();
      t.equal(administration.changes.splice(0).length, 1, opener);
    }
  });
});
