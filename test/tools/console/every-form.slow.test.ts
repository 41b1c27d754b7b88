import t from "tap";
import { until } from "../../cluster/harness/wait.js";
import { noBrowser, STEP_TIMEOUT_MS } from "./browser.js";
import { CLICKS, openEveryWrite } from "./every-write.js";
import { doubleClick, enterTwice } from "./gestures.js";

/** The API's response after a concurrent change. */
const CONFLICT = { status: 412, json: { code: "PRECONDITION_FAILED", detail: "expected version 3" } };
/** The buttons whose forms issue an invoice or a credit note. */
const ISSUES_DOCUMENT = /Order for|Refund/;

t.test("every form keeps the rules that all pages share", { skip: noBrowser }, async (t) => {
  const { page, state, form, button, prepare } = await openEveryWrite(t);
  // Listeners on the document only hear of the events that the page lets through.
  await page.evaluate(`globalThis.heard = [];
    for (const type of ["click", "submit"]) document.addEventListener(type, () => heard.push(type));
    document.addEventListener("keydown", ({ key }) => heard.push(key));`);
  const heard = () => page.evaluate<string[]>("heard.splice(0)");
  const isIdle = async () => (await page.locator("dialog .working").count()) === 0;

  /** Makes each field invalid in turn. @returns the names of those that didn't block the form, or didn't say why */
  const unblockedFields = async (action: string | RegExp) => {
    const submit = await button(action).elementHandle();
    const unblocked: string[] = [];
    for (const field of await form.locator("form :is(input[required], input[type=number]):visible").all()) {
      const [type, value] = [await field.getAttribute("type"), await field.inputValue()];
      await field.fill(type === "number" ? "-1" : "");
      await field.blur();
      await heard();
      await submit?.evaluate((element) => Object(element).click());
      const saysWhy = await field.evaluate((element) => Object(element).validationMessage !== "");
      if ((await heard()).includes("submit") || !saysWhy) unblocked.push(String(await field.getAttribute("name")));
      await field.fill(value);
    }
    return unblocked;
  };

  for (const [place, click] of CLICKS.entries()) {
    const [path, opener, , action] = click;
    await t.test(`${path}: ${opener || action}`, { skip: !t.passing() }, async (t) => {
      await prepare(click);
      const before = await state();
      if (opener !== "") t.same(await unblockedFields(action), [], "an invalid field blocks the form");

      if (ISSUES_DOCUMENT.test(String(action))) {
        await heard();
        for (const field of await form.locator("form :is(input, select)").all()) {
          await field.press("Shift");
          await field.press("Enter");
        }
        t.notOk((await heard()).includes("submit"), "Enter in a field issues no document");
      }

      if ((await page.locator("dialog[open]").count()) > 0) {
        await page.route("**/api/v1/**", (route) =>
          route.request().method() === "GET" ? route.fallback() : route.fulfill(CONFLICT),
        );
        await button(action).click();
        await form.getByRole("alert").waitFor();
        t.notMatch(await form.getByRole("alert").textContent(), "version", "the error is in the form's words");
        await page.unrouteAll({ behavior: "wait" });
      }
      t.same(await state(), before, "nothing was sent so far");

      const isDone = async () => JSON.stringify(await state()) !== JSON.stringify(before) && (await isIdle());
      const meanwhile = async () => {
        await until(isDone, { limitMs: STEP_TIMEOUT_MS });
        await heard();
      };
      if (place % 2 === 0) await doubleClick(page, button(action), meanwhile);
      else {
        await button(action).focus();
        await enterTwice(page, meanwhile);
      }
      t.same(await heard(), [], "the second half of the gesture reaches no control");
    });
  }
});
