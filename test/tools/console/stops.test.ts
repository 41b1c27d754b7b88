import t from "tap";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { folio } from "../cli/harness/command-line.js";
import { noBrowser, openBrowser } from "./browser.js";

t.test("the console says why draws are refused, and lists what will stop soon", { skip: noBrowser }, async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  for (const line of [
    "config set OLD --valid-until 2020-12-31 --maximum 1234",
    "config set S --template S/{SITE}/{SEQ} --scope site --maximum 2",
    "batch S 2 --site A",
    "next S --site B",
  ]) {
    t.match(await folio(line, { FOLIO_SERVER: cluster.rest(1), FOLIO_API_KEY: ADMIN_KEY }), { code: 0 }, line);
  }
  const page = await (await openBrowser(t)).newPage();
  page.on("pageerror", (error) => t.fail(error.message));
  const shows = (text: string | RegExp) => t.resolves(page.getByText(text).waitFor(), String(text));
  const open = (name: string) => page.getByRole("link", { name, exact: true }).click();

  await page.goto(`${cluster.rest(1)}/console/`);
  await shows(/^none: OLD is not valid on/);
  await open("OLD");
  await shows(/^Draws for today are refused: OLD is not valid on/);
  // OLD's maximum, with the browser's thousands separator.
  await shows(/^1.234$/);
  await open("Sequences");
  await open("S");
  await shows(/^none: S has reached its maximum of 2/);
  t.equal(await page.getByText("Draws for today are refused").count(), 0, "another site can still draw");
  await open("Cluster");
  await shows("Sequence S, site A: all of the numbers up to its maximum are used, so draws fail.");
  await shows("To do: raise the maximum: folio config set S --maximum 99.");
  await shows("Sequence OLD: its last valid day was 2020-12-31, so draws for today fail.");
});
