import t, { type Test } from "tap";
import { within } from "../../cluster/harness/wait.js";
import { LEADER } from "../../server/api/harness/scripted-backend.js";
import { restNode } from "../cli/harness/command-line.js";
import { noBrowser } from "./browser.js";
import { CLICKS, type Click, openEveryWrite, WHY } from "./every-write.js";
import { forceReset } from "./gestures.js";
import { lossyProxyTo } from "./lossy-proxy.js";

// A proxy closes the connection after each write, and Chromium resends the request without telling the page.

const UNKNOWN = "This may have gone through.";

t.test("one click has one effect, although the browser resends its request", { skip: noBrowser }, async (t) => {
  const { api, state, proxy, page, see, form, button, prepare } = await openEveryWrite(t);
  const clickAndHangUp = async (action: Click[3], meanwhile: () => Promise<unknown>) => {
    const resent = proxy.hangUp(meanwhile);
    await button(action).click();
    await within("the browser resends the request", resent);
    await page.getByText("Working").waitFor({ state: "detached" });
  };
  // Each step builds on the previous ones, so after a failure the others would only wait for their timeouts.
  const step = (name: string, run: (t: Test) => Promise<void>) => t.test(name, { skip: !t.passing() }, run);

  await step("a forced reset doesn't repeat the number that an application draws in between", async (t) => {
    await prepare(["sequences/A", "Set the next number", { "Next number": "1", ...WHY }, ""]);
    await forceReset(form);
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
