import t from "tap";
import { NOWHERE, voided } from "../../sequence/world.js";
import { startServerWithKeys } from "../../server/api/harness/rest-with-keys.js";
import { folio } from "../cli/harness/command-line.js";
import { noBrowser, openBrowser } from "./browser.js";

t.test("the printed report is complete and legible on paper", { skip: noBrowser }, async (t) => {
  const { app, world, make } = await startServerWithKeys(t);
  const server = await app.listen({ host: "127.0.0.1", port: 0 });
  const description = 'Delivery notes "north" \\ </style>';
  world.configured("DN", { template: "{PREFIX}-{SITE}-{YYYY}-{MM}-{DD} {SEQ:8}", scope: "site", description });
  const env = { FOLIO_SERVER: server, FOLIO_API_KEY: "admin-key" };
  const reason = "The customer asked for a new document because the address on DN-HAMBURG-2026-11-20 was wrong. "
    .repeat(2)
    .trim();
  for (const site of ["HAMBURG", "SINGAPORE"]) {
    t.equal((await folio(`reset DN 50 --site ${site} --reason moved`, env)).code, 0);
    const scope = { ...NOWHERE, site };
    for (let counter = 51; counter <= 62; counter++) {
      world.number("DN", { scope, documentDate: `2026-11-${counter - 40}`, documentRef: `order-${site}-${counter}` });
      world.apply(voided("DN", counter, { scopeKey: `site=${site}`, reason }));
    }
  }
  const { stdout } = await folio("report DN 2026-11 -o table", env);
  t.match(
    stdout,
    /1 to 50 \(50\) +site HAMBURG.*1 to 50 \(50\) +site SINGAPORE/s,
    "counters are shown with their site",
  );
  t.match(stdout, /unknown \(unnamed login \w{8}\).*An unnamed login doesn't identify its user/s);

  const page = await (await openBrowser(t)).newPage({ viewport: { width: 672, height: 1000 } });
  await page.goto(`${server}/console/#/sequences/DN?key=${await make("maria", "administrator")}`);
  await page.getByText("no. 1 to 50 of site HAMBURG (50 numbers)").waitFor();
  await page.goto(`${server}/console/#/sequences/DN/2026-11`);
  await page.locator(".report").waitFor();
  await page.getByRole("heading", { name: "Gaps" }).waitFor();
  await page.emulateMedia({ media: "print" });
  const printed = await page.evaluate<{ lines: number[]; overflow: number; footer: string }>(`(() => {
    const lines = [];
    const texts = document.createTreeWalker(document.querySelector(".report"), NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
      for (const { index, 0: number } of texts.currentNode.data.matchAll(/DN-[A-Z]+[-\\d]+( \\d{8})?/g)) {
        const range = document.createRange();
        range.setStart(texts.currentNode, index);
        range.setEnd(texts.currentNode, index + number.length);
        lines.push(range.getClientRects().length);
      }
    }
    const footer = document.querySelector(".report style").sheet.cssRules[0].cssText;
    return { lines, overflow: document.documentElement.scrollWidth - innerWidth, footer };
  })()`);
  t.ok(printed.lines.length > 48);
  t.strictSame([...new Set(printed.lines)], [1], "each number is on one line");
  t.ok(printed.overflow <= 0, "the tables fit an A4 page");
  t.match(printed.footer, /Delivery notes .*<\/style> \(DN\), November 2026.*counter\(page\)/s);
  t.match(await page.locator(".signing").textContent(), /\(DN\), November 2026.*Date, signature/s);
});
