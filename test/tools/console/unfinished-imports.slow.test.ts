import t from "tap";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { fetch } from "../../cluster/harness/wait.js";
import { folio } from "../cli/harness/command-line.js";
import { noBrowser, openBrowser } from "./browser.js";

t.test("doctor and the console show unfinished imports, and how to give them up", { skip: noBrowser }, async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const post = (path: string, body: object) =>
    fetch(`${cluster.rest(1)}/api/v1/${path}`, {
      method: "POST",
      headers: { "x-api-key": ADMIN_KEY, "content-type": "application/json" },
      body: JSON.stringify(body),
    });
  await post("config/OLD", { format_template: "OLD{YYYY}-{SEQ}", reset_rule: "yearly" });
  const list = { numbers: [{ full_number: "OLD2025-1" }], last_numbers: ["OLD2024-70", "OLD2025-500"], reason: "old" };
  t.equal((await post("import/OLD", list)).status, 200);
  const env = { FOLIO_SERVER: cluster.rest(1), FOLIO_API_KEY: ADMIN_KEY };
  const remedies = async () => {
    const { findings } = JSON.parse((await folio("doctor -o json", env)).stdout);
    return (findings as { remedy: string }[]).flatMap(
      ({ remedy }) => /folio (give-up-import .*)/.exec(remedy)?.[1] ?? [],
    );
  };
  const [first = "", ...others] = await remedies();
  t.match(await folio(first, env), { code: 0, stdout: /OLD2024-70/ });
  t.same(await remedies(), others);

  const page = await (await openBrowser(t)).newPage();
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const warning = page.getByText(/import up to OLD2025-500 is unfinished/);
  await page.goto(`${cluster.rest(1)}/console/#/cluster?key=${ADMIN_KEY}`);
  await warning.waitFor();
  await page.goto(`${cluster.rest(1)}/console/#/sequences/OLD/2025`);
  await button("Close 2025").click();
  await page.getByRole("dialog").locator(warning).waitFor();
  await page.keyboard.press("Escape");
  await page.goto(`${cluster.rest(1)}/console/#/sequences/OLD`);
  await button("Give up OLD2025-500").click();
  await page.getByRole("dialog").getByLabel("Reason").fill("a typo");
  await button("Give up").click();
  t.match(
    await page.locator(".toast:visible").textContent(),
    /^OLD no longer skips to OLD2025-500. Warning: the next number is OLD2025-/,
  );
  await warning.waitFor({ state: "detached" });
  t.same(await remedies(), []);
});
