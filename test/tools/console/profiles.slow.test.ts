import t from "tap";
import { PROFILE_NAMES } from "../../../src/sequence/definition/definition.js";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { camera, noBrowser, openBrowser } from "./browser.js";
import { requireAccessible } from "./keyboard.js";

/** What a user copies from the tax authority's letter, by the input's name. */
const ANSWERS: Readonly<Record<string, string>> = {
  series_code: "CSDF7T5H",
  maximum: "500",
  valid_until: "2099-12-31",
};

t.test("profiles in the form of a sequence", { skip: noBrowser }, async (t) => {
  const { app, callRest, make } = await startServerWithKeys(t);
  const page = await (await openBrowser(t)).newPage({ timezoneId: "UTC", viewport: { width: 1000, height: 950 } });
  page.on("pageerror", (error) => t.fail(error.message));
  const shoot = camera(page);
  const home = `${await app.listen({ host: "127.0.0.1", port: 0 })}/console/`;
  await page.goto(`${home}#/sequences?key=${await make("maria", "operator")}`);
  const dialog = page.getByRole("dialog");
  const press = (name: string) => page.getByRole("button", { name, exact: true }).last().click();
  const choose = (name: string, value: string) => dialog.getByRole("combobox", { name }).selectOption(value);
  const fill = (label: string, text: string) => dialog.getByLabel(label, { exact: true }).fill(text);
  const stored = async (prefix: string) => (await callRest("GET", `/sequences/${prefix}`)).body;
  const begin = async (prefix: string, profile: string) => {
    await press("New sequence");
    await fill("Prefix", prefix);
    await choose("Profile", profile);
  };
  const create = async (prefix: string) => {
    await press("Create the sequence");
    await page.getByText(`${prefix} is ready`).or(dialog.getByRole("alert")).waitFor();
    const [problem] = await dialog.getByRole("alert").allTextContents();
    if (problem !== undefined) throw new Error(problem);
  };

  await t.test("a sequence under every profile is created from the form alone, and issues a number", async (t) => {
    for (const profile of PROFILE_NAMES) {
      const prefix = profile.slice(0, 3).toUpperCase();
      await begin(prefix, profile);
      const missing = dialog.locator("input:invalid:visible").first();
      while (await missing.count()) await missing.fill(ANSWERS[(await missing.getAttribute("name")) ?? ""] ?? "");
      await create(prefix);
      await press(`Draw from ${prefix}`);
      await press("Draw a number");
      t.match(await dialog.locator(".full-number, [role=alert]").textContent(), /^.{0,15}1$/, profile);
      t.has(await stored(prefix), { profile });
      await press("Close");
    }
    await page.goto(`${home}#/sequences/PER`);
    await page.getByText("Profile peru: no gaps, like F001-1").waitFor();
    await page.goto(`${home}#/sequences`);
    t.has(await stored("GRA"), { maximum: 500, valid_until: "2099-12-31" });
    t.has(await stored("POR"), { series_code: "CSDF7T5H" });
  });

  await t.test("another choice undoes what a profile filled in, and keeps a typed format", async (t) => {
    await begin("UNDO", "granted");
    await dialog.getByText("needs a valid entry in “Last number”, and a valid entry in “Valid until”.").waitFor();
    await shoot("granted");
    await requireAccessible(t, page, "the form with a profile's fields");
    await fill("Valid until", "2099-12-31");
    await fill("First number", "7");
    await choose("Profile", "india");
    await fill("Format", "U{YYYY}/{SEQ}");
    for (const profile of ["france", "peru", "free"]) await choose("Profile", profile);
    await dialog.getByText("U2026/7").waitFor();
    await create("UNDO");
    const usual = { reset_rule: "yearly", fiscal_year_start: 1, chronological: false, valid_until: "" };
    t.has(await stored("UNDO"), { ...usual, format_template: "U{YYYY}/{SEQ}" });
  });

  await t.test("errors use the form's labels", async (t) => {
    const rejects = async (text: string) => {
      await dialog.locator("output").getByText(text).waitFor();
      await press("Create the sequence");
      await t.resolves(dialog.getByRole("alert").getByText(text).waitFor(), text);
    };
    await begin("BAD", "portugal");
    await fill("Series code", "A B");
    await choose("Restarts", "yearly");
    await rejects("The profile portugal needs a valid entry in “Series code”, and “Restarts” set to “never”.");
    await shoot("portugal");
    await choose("Profile", "");
    await fill("Format", "{FY:YY-YY}/{SEQ}");
    await rejects("set “The fiscal year starts in”, or use {YYYY}");
    await fill("Prefix", "A B");
    await rejects("“Prefix” must be 1 to 50");
    await press("Cancel");
    await press("Draw from FRE");
    await fill("Document", "x".repeat(201));
    await press("Draw a number");
    t.match(await dialog.getByRole("alert").textContent(), /^“Document” must be at most 200/);
  });
});
