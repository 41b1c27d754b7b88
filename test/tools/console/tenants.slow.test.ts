import { readFile } from "node:fs/promises";
import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { startNode } from "../../../src/server/node/embedded/start-node.js";
import { fetch, serves, until } from "../../cluster/harness/wait.js";
import { noBrowser, openBrowser } from "./browser.js";
import { pressEnter, requireAccessible } from "./keyboard.js";

const HOST = "127.0.0.1";
const ADMIN_KEY = "a-key-of-administrators";

t.test("tenants and restricted keys in the console", { skip: noBrowser }, async (t) => {
  const { rest, peer } = (await freePorts(1, HOST))(1);
  const pages = { ORDERS_ENABLED: true, DEMO_ENABLED: true, TIME_ZONE: "UTC" };
  const settings = { PORT: rest, PEER_PORT: peer, HOST, ADMIN_API_KEYS: ADMIN_KEY, AUTO_CREATE: true, ...pages };
  const node = await startNode({ dataDir: t.testdir(), settings });
  t.teardown(() => node.close());
  await until(() => serves(`http://${HOST}:${rest}`));
  const call = async (path: string, body?: object) => {
    const headers = { "x-api-key": ADMIN_KEY, "content-type": "application/json" };
    const change = body && { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`http://${HOST}:${rest}/api/v1/${path}`, { headers, ...change });
    if (!response.ok) throw new Error(await response.text());
    return Object(await response.json());
  };
  const makeKey = async (name: string, role: string, limits = {}) =>
    (await call("keys", { name, role, ...limits })).key;
  const stateOf = async (prefix: string, text: string) =>
    (await call(`numbers?prefix=${prefix}&full_number=${text}`)).numbers[0].state;

  const page = await (await openBrowser(t)).newPage({ timezoneId: "UTC" });
  page.on("pageerror", (error) => t.fail(error.message));
  const forbidden: string[] = [];
  page.on("response", (response) => {
    if (response.status() === 403) forbidden.push(response.url());
  });
  const home = `http://${HOST}:${rest}/console/`;
  const go = (route: string) => page.goto(`${home}#/${route}`);
  const signIn = async (key: string) => {
    await page.goto("about:blank");
    await go(`sequences?key=${key}`);
    await page.getByRole("heading", { name: "Sequences" }).waitFor();
  };
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const link = (name: string) => page.getByRole("link", { name, exact: true });
  const fill = (label: string, text: string) => page.getByLabel(label, { exact: true }).fill(text);
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const submit = async (title: string, action: string, reason?: string) => {
    const dialog = page.getByRole("dialog", { name: title, exact: true });
    if (reason !== undefined) await dialog.getByLabel("Reason").fill(reason);
    await dialog.getByRole("button", { name: action, exact: true }).click();
    await dialog.waitFor({ state: "detached" });
  };
  const choose = (text: string) =>
    page
      .getByLabel(/^Drop a list here/)
      .setInputFiles({ name: "old.csv", mimeType: "text/csv", buffer: Buffer.from(text) });
  const navigation = () => page.locator("header nav a").allTextContents();
  const buttons = () => page.locator("main button:not(.sort)").allTextContents();
  const sequencesInActivity = async () => {
    const cells = page.locator('td[data-title="Sequence"]');
    await page.getByRole("table", { name: "Activity, newest first" }).waitFor();
    return [...new Set(await cells.allTextContents())].sort();
  };

  await t.test("a sequence is shared, and the switcher appears with the first tenant", async (t) => {
    for (const prefix of ["INV", "CN"]) {
      await call(`config/${prefix}`, { format_template: "{PREFIX}-{SEQ:4}", reset_rule: "never" });
    }
    await signIn(ADMIN_KEY);
    await link("INV").click();
    await button("Settings").click();
    await page.getByLabel("Each tenant gets its own copy").check();
    t.ok(await page.getByLabel("Only tenants that have been added can draw").isChecked(), "that is the default");
    await submit("Change INV", "Save");
    await see("Only tenants that have been added can draw.");
    t.has(await call("config/INV"), { per_tenant: true, tenant_required: true });
    t.equal(await button("Draw from INV").count(), 0);
    t.equal(await page.locator(".tenant").count(), 0);
    await button("Add a tenant").click();
    await fill("Tenant id", "acme");
    await submit("Add a tenant", "Add tenant");
    await button("acme: switch tenant").waitFor();
    await link("acme:INV").waitFor();
    t.equal(page.url(), `${home}#/sequences?tenant=acme`);
  });

  await t.test("old numbers are imported into a sequence that the tenant has never used", async (t) => {
    await call("config/CN", { per_tenant: true });
    await page.reload();
    await link("acme:CN").click();
    await see("This copy of CN is unused");
    await button("Import a list").click();
    await choose("Number,Company\nCN-0001,acme\nCN-0002,acme\nCN-0003,globex\n");
    await page.getByRole("group", { name: "Which rows belong to acme?" }).waitFor();
    await button("All rows, regardless of Company").click();
    await page
      .getByRole("dialog")
      .getByRole("row", { name: /CN-0001.*CN-0003/ })
      .waitFor();
    await page.getByText("Columns and rows").click();
    await page.getByLabel("No tenant column").uncheck();
    await button("Company is acme").click();
    await page
      .getByRole("dialog")
      .getByRole("row", { name: /CN-0001.*CN-0002/ })
      .waitFor();
    await submit("Import old numbers into acme:CN", "Import", "from the old system");
    await page.getByRole("heading", { name: "Gaps" }).waitFor();
    t.has(await call("next", { prefix: "acme:CN" }), { full_number: "CN-0003" });
  });

  await t.test("an id that differs only in case needs a second confirmation", async (t) => {
    await button("acme: switch tenant").click();
    await button("Add a tenant").click();
    await fill("Tenant id", "ACME");
    await button("Add tenant").click();
    await see("acme already exists");
    await fill("Tenant id", "globex");
    await submit("Add a tenant", "Add tenant");
    await link("globex:INV").waitFor();
    t.match((await call("tenants")).tenants, [{ tenant: "acme" }, { tenant: "globex" }]);
  });

  await t.test(
    "an import, a reset or the settings form stops at a misspelt tenant, and warns of a deleted sequence",
    async (t) => {
      const dialog = page.getByRole("dialog");
      const misspelt = dialog.getByText("ACME differs only in letter case from the existing tenant acme");
      await go("sequences/ACME:INV");
      await button("Import a list").click();
      await choose("Number\nINV-0001\n");
      await misspelt.waitFor();
      await button("Cancel").click();
      await button("Set the next number").click();
      await fill("Next number", "7");
      await fill("Reason", "from the old system");
      await button("Set number").click();
      await misspelt.waitFor();
      await button("Cancel").click();
      await button("Settings").click();
      await button("Save").click();
      await dialog.locator(".failure", { hasText: "ACME differs only in letter case" }).waitFor();
      await button("Cancel").click();
      t.match((await call("tenants")).tenants, [{ tenant: "acme" }, { tenant: "globex" }]);

      await go("sequences/acme.:INV");
      await button("Import a list").click();
      await choose("Number\nINV-0001\n");
      await dialog.getByText("from the existing tenant acme").waitFor();
      await button("Cancel").click();

      await call("tenants/gone", {});
      const deletion = { method: "DELETE", headers: { "x-api-key": ADMIN_KEY } };
      await fetch(`http://${HOST}:${rest}/api/v1/sequences/gone:INV?reason=left`, deletion);
      await go("sequences/gone:INV");
      await see("This copy of INV was deleted");
      await button("Import a list").click();
      await choose("Number\nINV-0001\n");
      await dialog.getByText("gone:INV was deleted").waitFor();
      await button("Cancel").click();
      await button("Set the next number").click();
      await dialog.getByText("gone:INV was deleted").waitFor();
      await button("Cancel").click();
    },
  );

  await t.test("an administrator can void one of two numbers with the same text", async (t) => {
    for (const prefix of ["acme:INV", "globex:INV", "acme:INV", "globex:INV"]) await call("next", { prefix });
    await go("numbers?q=INV-0001");
    await page.getByRole("heading", { name: "INV-0001 of acme:INV" }).waitFor();
    await page.getByRole("heading", { name: "INV-0001 of globex:INV" }).waitFor();
    await go("numbers");
    await page.getByRole("row").filter({ hasText: "globex:INV" }).getByRole("link", { name: "INV-0001" }).click();
    await button("globex: switch tenant").waitFor();
    await button("Void").click();
    await submit("Void INV-0001 of globex:INV", "Void", "a duplicate");
    t.same([await stateOf("acme:INV", "INV-0001"), await stateOf("globex:INV", "INV-0001")], ["issued", "void"]);
  });

  await t.test("an import keeps an export's void numbers, and asks about a second series", async (t) => {
    await call("tenants/initech", {});
    await go("sequences/globex:INV");
    await button("Export").click();
    const [saved] = await Promise.all([page.waitForEvent("download"), submit("Export globex:INV", "Save the file")]);
    await go("sequences/initech:INV");
    await button("Import a list").click();
    await choose(await readFile(await saved.path(), "utf8"));
    await see("to be voided: INV-0001");
    await submit("Import old numbers into initech:INV", "Import", "moved");
    t.same([await stateOf("initech:INV", "INV-0001"), await stateOf("initech:INV", "INV-0002")], ["void", "issued"]);
    await button("Import a list").click();
    await page.getByText("Columns and rows").click();
    await fill("Counter column", "Folio");
    await choose("Tipo;Folio\n33;101\n33;102\n61;900\n");
    await page.getByRole("button", { name: /^Tipo is 33/ }).click();
    await page
      .getByRole("dialog")
      .getByRole("row", { name: /INV-0101.*INV-0102/ })
      .waitFor();
    await button("Cancel").click();
    await go("numbers?tenant=globex");
  });

  await t.test("the tenant switcher can be searched by keyboard, and the pages show the selected tenant", async (t) => {
    await Promise.all(Array.from({ length: 60 }, (_, index) => call(`tenants/a-acme-${index}`, {})));
    await button("globex: switch tenant").press("Enter");
    await see("There are more. Type to find them.");
    await requireAccessible(t, page, "the switcher");
    await page.keyboard.type("ACME-59");
    await link("a-acme-59").waitFor();
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Enter");
    await button("a-acme-59: switch tenant").focus();
    await pressEnter(page);
    // Typing doesn't wait for the field to be visible, and the dialog opens a frame after it is rendered.
    await page.getByLabel("Find a tenant").waitFor();
    await page.getByLabel("Find a tenant").pressSequentially("acme");
    await link("acme").waitFor();
    await page.keyboard.press("Enter");
    await button("acme: switch tenant").waitFor();
    t.equal(page.url(), `${home}#/numbers?tenant=acme`, "the exact match comes first");
    t.same(await sequencesInActivity(), ["acme:CN", "acme:INV"]);
    await fill("Sequence", "CN");
    await button("Show").click();
    await until(async () => String(await sequencesInActivity()) === "acme:CN");
    await link("Dashboard").click();
    const draws = page.locator(".recent-draws tbody tr");
    await draws.first().waitFor();
    for (const prefix of ["globex:INV", "acme:INV"]) await call("next", { prefix });
    await draws.first().getByText("INV-0003").waitFor();
    t.match(await draws.first().textContent(), /INV-0003acme:INV/);
    t.equal(await draws.filter({ hasNotText: "acme:" }).count(), 0);
    await go("numbers?prefix=globex:*");
    await button("globex: switch tenant").waitFor();
    t.same(await sequencesInActivity(), ["globex:CN", "globex:INV"]);
  });

  await t.test("a tenant is suspended and resumed", async (t) => {
    await link("Sequences").click();
    await button("Suspend tenant").click();
    await submit("Suspend globex", "Suspend", "unpaid");
    await see("globex is suspended");
    t.equal(await button("Draw from globex:INV").count(), 0);
    await t.rejects(call("next", { prefix: "globex:INV" }), /suspended/);
    await button("globex: switch tenant").click();
    await fill("Find a tenant", "glob");
    await link("globex suspended").click();
    await button("Resume tenant").click();
    await submit("Resume globex", "Resume", "paid");
    await button("Draw from globex:INV").waitFor();
    await link("Cluster").click();
    await see(/tenant globex suspended by .*: unpaid/);
    await see(/tenant globex resumed by .*: paid/);
  });

  await t.test("a bookkeeper with a tenant's key draws, finds, voids, exports and closes", async (t) => {
    await signIn(await makeKey("maria", "operator", { prefixes: ["acme:*"] }));
    t.same(await navigation(), ["Sequences", "Numbers", "Month-end", "Dashboard"]);
    t.same(await page.locator("header strong.tenant").allTextContents(), ["acme"]);
    await button("Draw from acme:INV").click();
    await fill("Document", "order-7");
    await button("Draw a number").click();
    await link("INV-0004").click();
    await button("Void").click();
    await submit("Void INV-0004 of acme:INV", "Void", "wrong customer");
    t.equal(await stateOf("acme:INV", "INV-0004"), "void");
    // In this order, no expected heading is already among the previous results.
    for (const [typed, found] of [
      ["order-7", "order-7"],
      ["cn-0002", "CN-0002 of acme:CN"],
      ["4", "INV-0004 of acme:INV"],
    ] as const) {
      await fill("A number or a document", typed);
      await button("Find").click();
      await page.getByRole("heading", { name: found }).waitFor();
    }
    await go("numbers?tenant=globex");
    t.same(await sequencesInActivity(), ["acme:CN", "acme:INV"], "the URL can't change the tenant");
    await link("Dashboard").click();
    await page.locator(".recent-draws").getByText("INV-0003").waitFor();
    await go("sequences/acme:INV");
    await button("Export").click();
    const [saved] = await Promise.all([page.waitForEvent("download"), submit("Export acme:INV", "Save the file")]);
    t.equal(saved.suggestedFilename(), "acme@INV.csv");
    await fill("Month or year", "2020");
    await button("Review and close").click();
    await button("Close 2020").click();
    await see("operators can reopen it");
    await submit("Close 2020 of acme:INV", "Close period");
    t.match((await call("periods/acme:INV")).closings, [{ first_day: "2020-01-01", mode: "soft" }]);
    for (const route of ["cluster", "orders"]) {
      await go(route);
      await see("This page isn't available");
    }
  });

  await t.test("a key for several sequences searches all of them", async (t) => {
    await signIn(await makeKey("auditor", "reader", { prefixes: ["acme:CN", "globex:INV"] }));
    await go("numbers?q=INV-0002");
    await page.getByRole("heading", { name: "INV-0002 of globex:INV" }).waitFor();
    t.same(await sequencesInActivity(), ["acme:CN"]);
    await page.getByRole("navigation", { name: "Your key's sequences" }).getByText("globex:INV").click();
    await button("globex: switch tenant").waitFor();
    t.same(await sequencesInActivity(), ["globex:INV"]);
  });

  await t.test("each key sees only the buttons that it can use", async (t) => {
    await call("next", { prefix: "PO", site: "LYON", document_ref: "po-1" });
    await call("products", { product_id: "SKU-1", name: "Lamp", available: 1, price: 1 });
    const routes = [
      ["sequences/PO", "Nothing is closed yet"],
      ["numbers?q=1&prefix=PO", "Drawn on"],
      ["stock", "Lamp"],
      ["users", "There are no customers"],
      ["cluster", "Backups"],
    ] as const;
    // The expected buttons, grouped by the role that they need. A key that is limited to sites sees none of those in
    // `everywhere`. A key that is limited to sequences sees only "Explain" from that group.
    const reading = ["Compare a list", "Export", "Review", "Find", "Show"];
    const drawing = ["Reserve", "Draw", "Copy", "Release", "Void"];
    const everywhere = ["Explain", "Top up", "Count", "New customer"];
    const operating = ["Set the next number", "Import a list", "Settings", "Add a range"];
    const operator = [...reading.with(2, "Review and close"), ...drawing, ...operating, "Correct the date"];
    for (const [name, role, limits, expected] of [
      ["reader", "reader", {}, reading],
      ["drawer", "drawer", {}, [...reading, ...drawing, ...everywhere]],
      ["operator", "operator", {}, [...operator, ...everywhere, "Import a list", "New product", "Change"]],
      ["buyer", "operator", { prefixes: ["PO"] }, [...operator, "Explain"]],
      ["lyon", "operator", { sites: ["LYON"] }, [...reading, ...drawing]],
    ] as const) {
      await signIn(await makeKey(name, role, limits));
      const seen: string[] = [];
      for (const [route, text] of routes) {
        await go(route);
        const isHidden = route === "users" && "prefixes" in limits;
        await see(isHidden ? "This page isn't available for this key or tenant." : text);
        seen.push(...(await buttons()));
      }
      t.same(seen.sort(), [...expected].sort(), name);
    }
    await go("sequences/PO");
    await button("Draw from PO").click();
    await button("Draw a number").click();
    await page.getByRole("dialog").getByRole("link", { name: "PO000002" }).waitFor();
    t.equal(await page.getByRole("dialog").getByRole("button", { name: "Release" }).count(), 1);
  });

  await t.test("each key and filter gets only its own parts of the Dashboard", async (t) => {
    const parts = {
      nodes: page.getByRole("list", { name: "Nodes" }),
      kill: button("Run: Kill the leader"),
      charts: page.getByRole("heading", { name: "Commands per log entry" }),
      demos: button("Run: Load"),
      buttons: button("site-1 / partition-a"),
    };
    let viewers = 0;
    const keyOf = (role: string, limits = {}) => makeKey(`viewer-${++viewers}`, role, limits);
    for (const [who, key, query, expected] of [
      ["an administrator", ADMIN_KEY, "", "nodes kill charts demos buttons"],
      ["one sequence", ADMIN_KEY, "?prefix=PO", "nodes kill demos"],
      ["one tenant", ADMIN_KEY, "?tenant=acme", "nodes"],
      ["a drawer", await keyOf("drawer"), "", "nodes charts demos buttons"],
      ["a reader", await keyOf("reader"), "", "nodes charts"],
      ["a site's key", await keyOf("drawer", { sites: ["LYON"] }), "", "nodes charts"],
      ["a key for the demos' sequence", await keyOf("drawer", { prefixes: ["INVOICE"] }), "", "nodes demos"],
      ["a key for another sequence", await keyOf("drawer", { prefixes: ["PO"] }), "", "nodes"],
      ["a tenant's key", await keyOf("operator", { prefixes: ["acme:*"] }), "", ""],
    ] as const) {
      await signIn(key);
      await go(`dashboard${query}`);
      await page.getByRole("heading", { name: "Recent draws" }).waitFor();
      const shown: string[] = [];
      for (const [name, part] of Object.entries(parts)) if ((await part.count()) > 0) shown.push(name);
      t.equal(shown.join(" "), expected, who);
    }
    await go("demos");
    await see("Demos aren't available for this key or tenant.");
  });

  await t.test("a key for one site only sees buttons on that site's numbers", async (t) => {
    const key = await makeKey("paris", "operator", { sites: ["PARIS"] });
    await call("config/DN", { format_template: "{PREFIX}-{SITE}-{SEQ:4}", scope: "site" });
    for (const site of ["LYON", "PARIS"]) await call("reservations", { prefix: "DN", site, ttl_seconds: 600 });
    for (const site of ["LYON", "PARIS"]) await call("next", { prefix: "DN", site });
    const shared = (await call("next", { prefix: "PO", site: "PARIS" })).full_number;
    await signIn(key);
    await go("sequences/DN");
    await page.getByRole("table", { name: "Gaps" }).getByText("DN-LYON-0001").waitFor();
    await page
      .getByRole("table", { name: "Recent numbers" })
      .getByRole("row", { name: "DN-LYON-0001 Reserved" })
      .waitFor();
    t.match(
      await page
        .getByRole("row")
        .filter({ has: button("Use") })
        .allTextContents(),
      [/DN-PARIS-0001/],
    );
    for (const [prefix, text, isOwn] of [
      ["DN", "DN-LYON-0002", false],
      ["PO", "PO000002", false],
      ["PO", shared, true],
      ["DN", "DN-PARIS-0002", true],
    ] as const) {
      await go(`numbers?q=${text}`);
      await page.getByRole("heading", { name: `${text} of ${prefix}` }).waitFor();
      // The CSS class `lives` marks the search results, which show each number with its history.
      const offered = await page.locator(".lives button").allTextContents();
      const correcting = prefix === "DN" ? ["Correct the date"] : [];
      t.same(offered, isOwn ? [...correcting, "Release", "Void"] : [], text);
      const { status } = await fetch(`http://${HOST}:${rest}/api/v1/void`, {
        method: "POST",
        headers: { "x-api-key": key, "content-type": "application/json" },
        body: JSON.stringify({ prefix, full_number: text, reason: "a duplicate" }),
      });
      t.equal(status, isOwn ? 200 : 403, text);
    }
  });

  t.same(forbidden, [], "no page made a request that its key isn't allowed to make");

  await t.test("a new format for the sample INVOICE stops the reuse of released numbers", async (t) => {
    await call("config/INVOICE", { format_template: "%s%06d", gap_policy: "reuse" });
    await signIn(ADMIN_KEY);
    await go("sequences/INVOICE");
    await button("Settings").click();
    await fill("Format", "IN-{SEQ:4}");
    await submit("Change INVOICE", "Save");
    t.has(await call("config/INVOICE"), { format_template: "IN-{SEQ:4}", gap_policy: "keep" });
  });
});
