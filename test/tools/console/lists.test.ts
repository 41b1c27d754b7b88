import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import t from "tap";
import { ROOT } from "../../runner/files.js";
import { importFixture } from "../cli/harness/import-fixture.js";

type Console = typeof import("../../../src/tools/console/api/connection.js") &
  typeof import("../../../src/tools/console/import/lists.js");

// The build only bundles the console for browsers. These two modules also run without a page.
const outfile = join(ROOT, "dist/console-lists.mjs");
await build({
  stdin: {
    contents: 'export * from "./api/connection.js"; export * from "./import/lists.js";',
    resolveDir: join(ROOT, "src/tools/console"),
  },
  bundle: true,
  packages: "external",
  platform: "node",
  format: "esm",
  outfile,
});
const { Connection, compare, prepareImport }: Console = await import(pathToFileURL(outfile).href);

function request(url: string, prefix: string, list: string) {
  const connection = new Connection(`${url}/`);
  connection.setKey("admin-key");
  return { connection, prefix, files: [new File([list], "list.csv")], options: {} };
}

t.test("the console expects every site in the list of a month", async (t) => {
  const { url, define, post } = await importFixture(t);
  await define("A", "{PREFIX}-{SITE}-{SEQ}", { scope: "site" });
  for (const site of ["BER", "HAM"]) await post("next", { prefix: "A", site, document_date: "2026-11-05" });
  const berlin = request(url, "A", "Number\nA-BER-1");
  t.match(await compare(berlin, "2026-11"), { agrees: false, findings: [{ firstFullNumber: "A-HAM-1" }] });
  t.match(await compare(berlin), { agrees: true }, "without a month, a list may cover one site");
  t.match(await compare(request(url, "A", "Number,Date\n"), "2026-10"), { agrees: true }, "a month without numbers");
});

t.test("the console imports no date that would move in a time zone that wasn't chosen", async (t) => {
  const { url, define, imported } = await importFixture(t);
  await define("S", "{PREFIX}-{SEQ}");
  const { lines, write } = await prepareImport(request(url, "S", "Number,Date\nS-1,2026-01-01 02:30:00 +0500"));
  t.match(lines.join("\n"), "1 date becomes another day in UTC");
  await t.rejects(write({ reason: "old" }), /First choose the time zone/);
  t.same(await imported("S"), []);
});

t.test("the console blocks a wrong check digit, and asks before it takes email addresses as ids", async (t) => {
  const { url, define, imported } = await importFixture(t);
  await define("CK", "CK-{SEQ:4}{CHECK:luhn}");
  const { write } = await prepareImport(request(url, "CK", "Number\nCK-00018\nCK-00026\nCK-00035"));
  await t.rejects(write({ reason: "old" }), /Correct the near misses first/);
  const addresses = prepareImport(request(url, "CK", "Number,Reference\nCK-00018,ann@example.com"));
  t.match(await addresses.catch((error: unknown) => error), { question: { text: /email addresses in Reference/ } });
  t.same(await imported("CK"), []);
});
