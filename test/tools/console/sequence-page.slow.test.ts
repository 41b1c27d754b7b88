import t from "tap";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { camera, noBrowser, openBrowser } from "./browser.js";

t.test("a sequence's page is clear about its format, its batches and its risks", { skip: noBrowser }, async (t) => {
  const { app, callRest, make } = await startServerWithKeys(t);
  const origin = await app.listen({ host: "127.0.0.1", port: 0 });
  await callRest("POST", "/config/PO", { format_template: "%s%08d" });
  for (const count of [3, 20]) await callRest("POST", "/batch", { prefix: "PO", count });
  await callRest("POST", "/confirm", { prefix: "PO", counter: 1 });
  await callRest("POST", "/release", { prefix: "PO", counter: 2, reason: "not needed" });
  const page = await (await openBrowser(t)).newPage({ viewport: { width: 1366, height: 900 } });
  await page.goto(`${origin}/console/#/sequences/PO?key=${await make("maria", "operator")}`);

  const rows = page.getByRole("table", { name: "Recent numbers" }).getByRole("row");
  await rows.first().waitFor();
  t.match((await rows.allTextContents()).slice(1), [
    /^PO00000023last of 20 numbersLast number: issued/,
    /^PO00000003last of 3 numbers1 confirmed, 1 released, 1 issued/,
  ]);
  t.match(await page.locator(".figures").textContent(), "FormatPO{SEQ:8}");

  const tasks = page.locator(".with-tasks").getByRole("button");
  await tasks.getByText("Set the next number").waitFor();
  t.equal(await tasks.last().textContent(), "Set the next number");
  t.same(await page.locator(".with-tasks .risky").allTextContents(), ["Set the next number"]);
  await camera(page)("sequence-page");
});
