import t from "tap";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { noBrowser, openBrowser } from "./browser.js";

t.test("a counter with letters is previewed, widened, found and typed", { skip: noBrowser }, async (t) => {
  const { app, callRest, make } = await startServerWithKeys(t);
  const page = await (await openBrowser(t)).newPage();
  page.on("pageerror", (error) => t.fail(error.message));
  const home = `${await app.listen({ host: "127.0.0.1", port: 0 })}/console/`;
  await page.goto(`${home}#/sequences?key=${await make("maria", "operator")}`);
  const dialog = page.getByRole("dialog");
  const press = (name: string) => page.getByRole("button", { name, exact: true }).last().click();
  const fill = (label: string, text: string) => dialog.getByLabel(label, { exact: true }).fill(text);

  await press("New sequence");
  await fill("Prefix", "D");
  await press("{SEQ:AA001..ZZ999}");
  await press("{MM}");
  await press("{SEQ:6}");
  const format = await dialog.getByLabel("Format", { exact: true }).inputValue();
  t.equal(format, "{PREFIX}{YYYY}-{SEQ:6}{MM}", "a counter's button replaces the counter");
  await fill("Format", "D-{SEQ:A..Z}");
  await dialog.getByRole("combobox", { name: "Restarts" }).selectOption("never");
  await dialog.getByText("D-B", { exact: true }).waitFor();
  await press("Create the sequence");
  await page.getByText("D is ready").waitFor();
  await callRest("POST", "/batch", { prefix: "D", count: 26 });

  await page.goto(`${home}#/sequences/D`);
  await press("Settings");
  await fill("Format", "D-{SEQ:0000..FFFF}");
  await dialog.getByText("D-001B", { exact: true }).waitFor();
  await press("Save");
  await page.getByText("D was changed").waitFor();
  t.equal((await callRest("GET", "/sequences/D")).body["maximum"], 65_535);

  // Counter 10 is D-J, which isn't what these digits mean.
  await page.goto(`${home}#/numbers?q=0010`);
  await page.getByText("No number or document matches 0010").waitFor();
  await page.goto(`${home}#/numbers?q=d-j`);
  await page.getByRole("button", { name: /^Void/ }).waitFor();

  const nextOf = async (prefix: string) => (await callRest("GET", `/status/${prefix}`)).body["next_full_number"];
  const setNext = async (prefix: string, text: string) => {
    await page.goto(`${home}#/sequences/${prefix}`);
    await press("Set the next number");
    await fill("Next number", text);
    await dialog.getByLabel("Reason").fill("from the old system");
    await press("Set number");
  };
  await setNext("D", "0151");
  await dialog.getByText("confirm how it is read").waitFor();
  await dialog.getByText("also the text of the counter 337 (D-0151)").waitFor();
  t.equal(await nextOf("D"), "D-001B");
  await dialog.getByLabel("Continue with the first reading").check();
  await press("Set number");
  await page.getByText("The next number of D is D-0097").waitFor();
  await setNext("D", "1E03");
  await page.getByText("The next number of D is D-1E03").waitFor();
  t.equal(await nextOf("D"), "D-1E03");
  await press("Settings");
  await dialog.getByText("Currently 65535 (FFFF).").waitFor();
  await page.keyboard.press("Escape");
  await page.goto(`${home}#/numbers?kind=reset`);
  await page.getByText("Counter moved from 150 (0096) to 7682 (1E02)").waitFor();

  await page.goto(`${home}#/sequences`);
  await press("New sequence");
  await fill("Prefix", "H");
  await fill("Format", "H{YYYY}-{SEQ:0000..FFFF}");
  await dialog.getByText("More settings").click();
  await fill("First number", "0E12");
  await dialog.getByLabel("This year only").waitFor();
  await fill("Last number", "9000");
  await press("Create the sequence");
  await dialog.getByLabel("Continue with the first reading").check();
  t.equal((await callRest("GET", "/sequences/H")).status, 404);
  await press("Create the sequence");
  await page.getByText("H is ready").waitFor();
  t.match(await nextOf("H"), /-0E12$/);
  t.has((await callRest("GET", "/sequences/H")).body, { start: 1, maximum: 9000 });
  await setNext("H", "H2001-0FFF");
  await dialog.getByText("belongs to the period 2001").waitFor();
});
