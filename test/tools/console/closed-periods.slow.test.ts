import t from "tap";
import { closePeriod, confirm, draw } from "../../sequence/world.js";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { noBrowser, openBrowser } from "./browser.js";

t.test("the console only offers the changes that a closed period allows", { skip: noBrowser }, async (t) => {
  const { app, world, callRest } = await startServerWithKeys(t);
  const home = `${await app.listen({ host: "127.0.0.1", port: 0 })}/console/`;
  const page = await (await openBrowser(t)).newPage({ timezoneId: "UTC" });
  page.on("pageerror", (error) => t.fail(error.message));

  await callRest("POST", "/sequences/INV", { format_template: "I-{SEQ}", time_zone: "Pacific/Auckland" });
  // It is already 1 December in Auckland.
  world.time = Date.UTC(2026, 10, 30, 18);
  // Draws I-1 to I-5. I-4 has no document date, so it belongs to December.
  for (const documentDate of ["2026-09-15", "2026-10-15", "2026-11-15", "", "2026-11-16"]) {
    world.drawn(draw("INV", { documentDate }));
  }
  world.apply(confirm({ prefix: "INV", counter: 5, date: "2026-11-16" }));
  world.time = Date.UTC(2027, 0, 5);
  for (const [month, mode] of Object.entries({ "2026-09": "hard", "2026-10": "soft", "2026-12": "hard" })) {
    t.match(world.apply(closePeriod("INV", month, mode)), { kind: /^(?!refused)/ });
  }

  await page.goto(`${home}#/sequences/INV/2026?key=admin-key`);
  const table = page.getByRole("table", { name: "Unconfirmed numbers" });
  await table.waitFor();
  const inRow = (number: string) => table.getByRole("row", { name: number }).getByRole("button").allTextContents();
  t.same(await inRow("I-1"), ["Confirm"]);
  t.same(await inRow("I-2"), ["Confirm", "Void"]);

  // Each row is a number and the buttons that its search result should offer, besides "Explain". Only
  // November has a confirmation.
  for (const [number, ...expected] of [
    ["I-1"],
    ["I-2", "Release", "Void"],
    ["I-3", "Correct the date", "Confirm", "Release", "Void"],
    ["I-4"],
  ] as const) {
    await page.goto(`${home}#/numbers?q=${number}`);
    const card = page.locator("li.card", { has: page.getByRole("heading", { name: number }) });
    await card.getByRole("button", { name: number === "I-3" ? "Confirm" : "Explain" }).waitFor();
    const offered = await card.locator(".actions").getByRole("button").allTextContents();
    t.same(offered, ["Explain", ...expected], number);

    const request = { full_number: number, reason: "a mistake" };
    const corrected = await callRest("POST", "/dates/INV", { ...request, document_date: "2026-11-20", dry_run: true });
    t.equal(corrected.status === 200, offered.includes("Correct the date"), "the node agrees about the date");
    const voided = await callRest("POST", "/void", { prefix: "INV", ...request });
    t.equal(voided.status === 200, offered.includes("Void"), "the node agrees about voiding");
  }

  await page.goto(`${home}#/sequences/INV`);
  await page.getByRole("button", { name: "Draw from INV" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Document date").fill("2026-10-20");
  await dialog.getByRole("button", { name: "Draw a number" }).click();
  await dialog.getByText("2026-10-20 is in a closed period").waitFor();
  t.has((await callRest("GET", "/status/INV")).body, { total_generated: 5 }, "an administrator is asked first");
  await dialog.getByRole("button", { name: "Draw it anyway" }).click();
  await dialog.getByRole("link", { name: "I-6" }).waitFor();
  await dialog.getByRole("button", { name: "Close" }).click();

  await t.test("Reserve warns on a soft-closed day, and warns again after Cancel", async (t) => {
    world.apply(closePeriod("INV", "2027-01", "soft"));
    const press = (name: string) => dialog.getByRole("button", { name, exact: true }).click();
    for (const answer of ["Cancel", "Reserve anyway"]) {
      await page.getByRole("button", { name: "Reserve" }).click();
      await press("Reserve");
      await dialog.getByText("2027-01-05 is in a closed period").waitFor();
      t.has((await callRest("GET", "/status/INV")).body, { current_counter: 6 }, "nothing is reserved yet");
      await press(answer);
      await dialog.waitFor({ state: "detached" });
    }
    await page.getByRole("table", { name: "Gaps" }).getByRole("row", { name: "I-7 Reserved" }).waitFor();
  });
});
