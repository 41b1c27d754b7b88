import type { Route } from "playwright-core";
import t from "tap";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { centralNodeWith, openStore } from "../../shop/backend/lone-store.js";
import { camera, noBrowser, openBrowser } from "./browser.js";
import { forceReset } from "./gestures.js";
import { lossyProxyTo } from "./lossy-proxy.js";

const UNKNOWN = "This may have gone through.";

/** Rejects a reservation's idempotency key, as a cluster does that remembers too many. */
function withoutRoomForKeys(route: Route): Promise<void> {
  if (route.request().headers()["idempotency-key"] === undefined) return route.continue();
  return route.fulfill({ status: 503, json: { code: "NOT_EXECUTED", errors: [{ field: "idempotency-key" }] } });
}

t.test("a second click after a lost response leaves one effect", { skip: noBrowser }, async (t) => {
  const { app, callRest, make } = await startServerWithKeys(t);
  const proxy = await lossyProxyTo(t, await app.listen({ host: "127.0.0.1", port: 0 }));
  const page = await (await openBrowser(t)).newPage({ viewport: { width: 1366, height: 900 } });
  page.on("pageerror", (error) => t.fail(error.message));
  const shoot = camera(page);
  const go = (path: string) => page.goto(`${proxy.origin}/console/#/${path}`);
  await go(`sequences?key=${await make("maria", "operator")}`);
  const dialog = page.getByRole("dialog");
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const submit = (name: string) => dialog.getByRole("button", { name, exact: true }).click();
  const field = (label: string) => dialog.getByLabel(label, { exact: true });
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const status = async (prefix: string) => (await callRest("GET", `/status/${prefix}`)).body;
  const kinds = async (prefix: string) =>
    ((await callRest("GET", `/audit/${prefix}`)).body["records"] as { kind: string }[]).map(({ kind }) => kind);
  const openSequence = async (prefix: string) => {
    await callRest("POST", `/config/${prefix}`, { format_template: "{PREFIX}-{SEQ:4}", reset_rule: "never" });
    await go(`sequences/${prefix}`);
    await see(`${prefix}-0001`);
  };
  const submitAndLose = async (name: string, path: RegExp) => {
    proxy.lose(path);
    await submit(name);
    await dialog.getByText(UNKNOWN).waitFor();
  };
  const fillNewSequence = async (prefix: string) => {
    await go("sequences");
    await press("New sequence");
    await field("Prefix").fill(prefix);
    await dialog.getByText("More settings").click();
    await field("First number").fill("4711");
  };

  await t.test("a draw keeps its key until it succeeds, even if a retry is rejected", async (t) => {
    await openSequence("D");
    await press("Draw from D");
    await submitAndLose("Draw a number", /next$/);
    t.ok(await field("Document").isDisabled());
    await shoot("draw");
    await page.route("**/next", (route) => route.fulfill({ status: 429 }), { times: 1 });
    await submit("Send again");
    await see("The retry failed");
    await submit("Send again");
    await dialog.getByRole("button", { name: "Release" }).waitFor();
    t.has(await status("D"), { total_generated: 1 });
    await submit("Draw a number");
    await dialog.getByRole("link", { name: "D-0002" }).waitFor();

    await submitAndLose("Draw a number", /next$/);
    await submit("Close");
    await see("Your last change may have gone through");
  });

  await t.test("a reservation is made once, and a retry never drops its key", async (t) => {
    await openSequence("R");
    await press("Reserve");
    await submitAndLose("Reserve", /reservations$/);
    await page.route("**/reservations", withoutRoomForKeys, { times: 1 });
    await submit("Send again");
    await see("The retry failed");
    await submit("Send again");
    await see("R-0001 is reserved until");
    t.has(await status("R"), { reserved: 1 });
  });

  await t.test("after a reservation without a key, the page shows the state instead of a retry", async (t) => {
    await openSequence("O");
    await page.route("**/reservations", withoutRoomForKeys);
    await press("Reserve");
    await submit("Reserve");
    await see("O-0001 is reserved for");
    await press("Reserve");
    await submitAndLose("Reserve", /reservations$/);
    await submit("Show the current state");
    await page.getByRole("row", { name: "O-0002 Reserved" }).first().waitFor();
    t.has(await status("O"), { reserved: 2 });
    await page.unrouteAll();
  });

  await t.test("a failed download isn't taken for a write", async (t) => {
    await page.route("**/export/**", (route) => route.abort(), { times: 1 });
    await press("Export");
    await submit("Save the file");
    t.match(await dialog.getByRole("alert").textContent(), /^No node responded/);
    await submit("Cancel");
  });

  await t.test("a forced reset keeps its key, also after a reload", async (t) => {
    await openSequence("K");
    await callRest("POST", "/batch", { prefix: "K", count: 5 });
    await press("Set the next number");
    await field("Next number").fill("1");
    await field("Reason").fill("test numbers");
    await forceReset(dialog);
    await submitAndLose("Set number", /reset$/);
    await callRest("POST", "/next", { prefix: "K" });
    await Promise.all([page.waitForResponse(/reset$/), submitAndLose("Send again", /reset$/)]);
    await page.reload();
    await see("You sent the next number for K");
    await shoot("reloaded");
    const warning = (text: string) => page.getByRole("alert").filter({ hasText: text });
    await warning("for K").getByRole("button", { name: "Send again" }).click();
    await see("It went through");
    t.same(await kinds("K"), ["configured", "drawn", "reset", "drawn"]);
    t.same(await warning("a reservation").getByRole("button").allTextContents(), ["Dismiss"], "it had no key");
    t.equal(await warning("a draw for D").count(), 0, "its form was closed");
    await warning("a reservation").getByText("Dismiss").click();
    t.equal(await page.getByText(UNKNOWN).count(), 0);
  });

  for (const [prefix, write, path, next] of [
    ["N", "definition", /\/N$/, "0001"],
    ["M", "reset", /reset$/, "4711"],
  ] as const) {
    await t.test(`a new sequence starts at its first number if the response to its ${write} is lost`, async (t) => {
      await fillNewSequence(prefix);
      await submitAndLose("Create the sequence", path);
      await see(new RegExp(`${prefix} exists, and its next number is .*-${next}`));
      await shoot("new-sequence");
      await submit("Save");
      await see(`${prefix} is ready`);
      t.has(await status(prefix), { next_counter: 4711 });
      t.same(await kinds(prefix), ["configured", "reset"]);
    });
  }

  await t.test("a second click doesn't let a new sequence overwrite an existing one", async (t) => {
    await openSequence("OLD");
    await fillNewSequence("OLD");
    for (const _click of [1, 2]) {
      await submit("Create the sequence");
      await dialog.getByText("Working").waitFor({ state: "detached" });
      await dialog.getByText("OLD already exists.").waitFor();
    }
    t.same(await kinds("OLD"), ["configured"]);
    await submit("Cancel");
  });

  await t.test("settings that were changed meanwhile are shown and kept", async (t) => {
    await openSequence("S");
    await press("Settings");
    await field("Description").fill("mine");
    await callRest("POST", "/config/S", { document_required: true });
    await submit("Save");
    await see("“Every draw must include a document reference” turned on");
    await submit("Save");
    await see("S was changed");
    t.has((await callRest("GET", "/sequences/S")).body, { description: "mine", document_required: true });
  });

  await t.test("a store sells once, however many responses are lost", async (t) => {
    const centre = await centralNodeWith(0);
    const store = await openStore(t, centre, t.testdir());
    t.teardown(() => store.stop());
    const storeProxy = await lossyProxyTo(t, `http://127.0.0.1:${await store.app.listenAt("127.0.0.1", 0)}`);
    const sold = () => page.getByRole("region", { name: "Sold" }).getByText("Total 1.00").waitFor();
    await page.goto(storeProxy.origin);
    await press("Add Lamp to the cart");
    storeProxy.lose(/updates$/, Infinity);
    await press("Sell for 1.00");
    await see(UNKNOWN);
    t.ok(await page.getByRole("button", { name: "Add Lamp to the cart" }).isDisabled());
    t.ok(await page.getByRole("button", { name: "Remove Lamp" }).isDisabled(), "the line may have been sold");
    t.equal(await page.getByRole("button", { name: "Empty the cart" }).count(), 0);
    await shoot("store");
    storeProxy.lose(/updates$/, 0);
    await press("Send again");
    await sold();
    t.match(centre.inventory.tables.product("A"), { available: 9 });

    await press("Add Lamp to the cart");
    storeProxy.lose(/updates$/);
    await press("Sell for 1.00");
    await sold();
    t.match(centre.inventory.tables.product("A"), { available: 8 });

    await press("Add Lamp to the cart");
    storeProxy.lose(/updates$/, Infinity);
    await press("Sell for 1.00");
    await see("Waiting for the store");
    await page.reload();
    await see(UNKNOWN);
    storeProxy.lose(/updates$/, 0);
    await press("Send again");
    await sold();
    t.match(centre.inventory.tables.product("A"), { available: 7 });
    await page.reload();
    await press("Next customer");
    await see("The cart is empty.");

    await press("Add Lamp to the cart");
    await Promise.all([storeProxy.hangUp(async () => undefined), press("Sell for 1.00")]);
    await sold();
    t.match(centre.inventory.tables.product("A"), { available: 6 });
  });
});
