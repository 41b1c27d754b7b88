import t from "tap";
import { importFixture, WRITE } from "../harness/import-fixture.js";

const SKIP = "--skip-others";

t.test("a near miss that would be issued again stops an import, and is a difference", async (t) => {
  const { define, file, run, runPlain, imported } = await importFixture(t);
  await define("N", "N-{SEQ:4}");
  const list = file("Number\nN-0001\nCN-0001\nN\u20100002\nN–0003\nn-0004\nN-005\nn 2\n");
  const preview = await runPlain("import", "N", list, SKIP, "-o", "json");
  t.match(preview, { code: 0, stderr: /can't be imported yet/ });
  t.has(JSON.parse(preview.stdout).near_misses, [
    { line: 6, full_number: "N-0004", would_repeat: true },
    { line: 7, full_number: "N-0005", would_repeat: true },
    { line: 8, full_number: "N-0002", would_repeat: false },
  ]);
  t.match(await run("import", "N", list, SKIP, ...WRITE), { code: 2, stderr: /N-0004 \(line 6.*--no-near-miss-check/ });
  t.same(await imported("N"), []);
  t.match(await run("import", "N", list, SKIP, "--no-near-miss-check", ...WRITE), {
    code: 0,
    stdout: /3 numbers were/,
  });
  t.match(await run("reconcile", "N", list, SKIP), { code: 4, stdout: /looks like N-0005.*2 never issued/s });
  t.has(await run("reconcile", "N", list, SKIP, "--no-near-miss-check"), { code: 0 });
  await run("reset", "N", "5", "--reason", "old");
  t.match(await run("import", "N", list, SKIP, ...WRITE), { code: 0, stdout: /3 rows \(near misses/ });
  t.match(await run("reconcile", "N", list, SKIP), { code: 0, stdout: /3 rows \(near misses/ });
});

t.test("each series is judged by its own counter, and other sequences' numbers don't count", async (t) => {
  const { define, file, run } = await importFixture(t);
  const write = (prefix: string, text: string, ...more: string[]) =>
    run("import", prefix, file(text), SKIP, ...WRITE, ...more);
  const stopped = { code: 2, stderr: /would issue numbers again/ };
  await define("Y", "Y-{SITE}-{YYYY}-{SEQ:4}", { reset_rule: "yearly", scope: "site", any_date: true });
  t.has(await write("Y", "Y-A-2020-0009"), { code: 0 });
  t.has(await write("Y", "Y-A-2021-0050\ny-A-2020-9"), { code: 0 });
  for (const miss of ["y-A-2020-10", "Y/B/2021/1"]) t.match(await write("Y", `Y-A-2021-0050\n${miss}`), stopped);

  await define("N", "N-{SEQ:4}", { per_tenant: true, tenant_required: false });
  for (const text of ["n-0009\nN-0001", "From,To\nN-0001,N-0002\nN-0002,n-0009"])
    t.match(await write("N", text), stopped);
  t.match(await write("*:N", "Co,No\nacme,N-0001\nacme,N/0002", "--tenant-column", "Co"), stopped);
  await define("OTHER", "N/{SEQ:4}");
  const other = await write("N", "N-0001\nN/0002");
  t.equal(other.code, 0);
  t.notMatch(other.stdout, /near miss/);
});

t.test("a near miss in another array of a JSON object isn't ignored", async (t) => {
  const { define, file, run } = await importFixture(t);
  await define("N", "N-{SEQ:4}");
  const list = (other: string) => file(JSON.stringify({ open: ["N-0001"], paid: [other] }));
  t.match(await run("import", "N", list("N/0005"), ...WRITE), { code: 2, stderr: /more numbers in paid/ });
  t.has(await run("import", "N", list("N/0005"), "--sheet", "open"), { code: 0 });
  for (const harmless of ["n-1", "CN-0005"]) t.has(await run("import", "N", list(harmless)), { code: 0 }, harmless);
});

t.test("under a format that begins with a site, a near miss needs a known site or the padding", async (t) => {
  const { define, file, run } = await importFixture(t);
  await define("S", "{SITE}-{SEQ:4}", { scope: "site" });
  const remarks = file("Belegfeld 1\nSIN-0001\nPage 1\nTotal: 2\n");
  for (const words of [["import", ...WRITE], ["reconcile"]]) {
    const { code, stdout } = await run(...words, "S", remarks, SKIP);
    t.match({ code, stdout }, { code: 0, stdout: /2 rows \(not numbers of this sequence/ }, words.join(" "));
  }
  t.has(await run("import", "S", file("BER-0001"), ...WRITE), { code: 0 });
  for (const miss of ["MUC 0001", "SIN 2", "sin-2", "BER 2", "ber 2"]) {
    const list = file(`Number\nSIN-0001\n${miss}`);
    t.match(await run("import", "S", list, SKIP, ...WRITE), { code: 2, stderr: /would issue numbers again/ }, miss);
    t.has(await run("reconcile", "S", list, SKIP), { code: 4 }, miss);
  }
  const wrapped = (other: string) => file(JSON.stringify({ data: ["SIN-0001"], links: [other] }));
  t.has(await run("import", "S", wrapped("Page 2")), { code: 0 });
  for (const miss of ["MUC 0001", "sin 2"]) t.match(await run("import", "S", wrapped(miss)), { stderr: /in links/ });
});

t.test("a span of years is neither imported nor a near miss", async (t) => {
  const { define, file, run, imported } = await importFixture(t);
  await define("Y", "{YYYY}-{SEQ:4}", { reset_rule: "yearly" });
  const list = file("Number\n2025-0001\n2025–2026\n2025–26\n2025/2026\n");
  t.match(await run("import", "Y", list, ...WRITE), { code: 2, stderr: /3 numbers don't belong/ });
  t.has(await run("import", "Y", list, SKIP, ...WRITE), { code: 0 });
  t.match(await imported("Y"), [/^2025-0001( |$)/]);
  t.has(await run("reconcile", "Y", list, SKIP), { code: 0 });
  for (const text of ["2025-2025\n2025/2026", "2025–0002\n2025–26"]) {
    t.match(await run("import", "Y", file(`Number\n${text}`), SKIP, ...WRITE), { code: 2, stderr: /numbers again/ });
  }
});

t.test("a number with another format's dash is left to that format", async (t) => {
  const { define, file, run, imported, world } = await importFixture(t);
  await define("N", "N-{SEQ:4}", { per_tenant: true, tenant_required: false });
  await define("TWIN", "N–{SEQ:4}");
  const list = file("Number\nN-0001\nN\u20100002\nN–0007\n");
  t.match(await run("import", "N", list, ...WRITE), { code: 2, stderr: /1 number doesn't belong/ });
  t.has(await run("import", "N", list, SKIP, ...WRITE), { code: 0 });
  t.has(await run("reconcile", "N", list, SKIP), { code: 0 });
  const voided = await run("void", "N", "--file", list, "--reason", "spoilt");
  t.match(voided, { code: 2, stderr: /N–0007: does not match/ });
  t.same(await imported("N"), ["N-0001..N-0002"]);
  t.has(await run("import", "TWIN", file("Number\nN-0001\nN–0007\n"), SKIP, ...WRITE), { code: 0 });
  t.same(await imported("TWIN"), ["N–0007"]);

  await define("acme:OWN", "N—{SEQ:4}");
  const ofTenants = file("Co,No\nacme,N-0001\nacme,N–0007\nacme,N—0008");
  t.has(await run("import", "*:N", ofTenants, "--tenant-column", "Co", SKIP, ...WRITE), { code: 0 });
  t.same(await imported("acme:N"), ["N-0001"]);

  await define("E", "E–{SEQ:4}");
  await run("import", "E", file("E–0001"), ...WRITE);
  world.configured("E", { template: "E-{SEQ:4}" });
  t.has(await run("import", "E", file("Number\nE-0002\nE–0003"), SKIP, ...WRITE), { code: 0 });
  t.same(await imported("E"), ["E–0001", "E-0002"], "an earlier format keeps its numbers too");
});

t.test("a comparison fails if it saw only near misses, and names the cause", async (t) => {
  const { define, file, run, runPlain, world } = await importFixture(t);
  const cause = /nothing was compared, because the list spells its numbers differently/;
  for (const [prefix, template, text] of [
    ["A", "Inv-{SEQ:4}", "INV-0001"],
    ["B", "RE  {SEQ:4}", "RE 0001"],
  ] as const) {
    await define(prefix, template, { per_tenant: true, tenant_required: false });
    world.number(prefix);
    const list = file(`Invoice no.\n${text}\nCN-7\n`);
    const { code, stdout } = await run("reconcile", prefix, list, SKIP);
    t.match({ code, stdout }, { code: 4, stdout: cause });
    t.notMatch(stdout, "no differences");
    t.match(await runPlain("reconcile", prefix, list, SKIP, "-o", "json"), { code: 4, stdout: cause });
    t.match(await runPlain("reconcile", prefix, list, SKIP, "-o", "csv"), { code: 4, stderr: cause });
    t.has(await run("reconcile", prefix, list, SKIP, "--no-near-miss-check"), { code: 0 });
  }
  t.match(await run("reconcile", "A", file("Invoice no.\nINV-0001")), { code: 4, stdout: /never issued/ });
  t.has(await run("reconcile", "A", file("Invoice no.\nCN-7"), SKIP), { code: 0 }, "a month may have no invoice");

  for (const tenant of ["acme", "hooli"]) world.number(`${tenant}:A`);
  const words = ["reconcile", "*:A", file("Co,No\nacme,Inv-0001\nhooli,INV-0001"), "--tenant-column", "Co", SKIP];
  t.match(await run(...words), { code: 4, stdout: /hooli:A: .*nothing was compared.*1 of 2 tenants/s });
  t.match(await runPlain(...words, "-o", "csv"), { code: 4, stderr: /hooli:A: .*nothing was compared/ });
});

t.test("an empty page among several files only gets a note", async (t) => {
  const { define, file, run } = await importFixture(t);
  await define("D", "{SEQ}");
  const page = (data: object[], more = {}) =>
    JSON.stringify({ data, page: 2, years: [2026], links: [{ label: "1" }], ...more });
  const first = file(page([{ invoice_number: "1001" }]), "first");
  for (const empty of [page([]), '{"data":[]}', "[]", "Invoice no.,Date\n"]) {
    const last = file(empty, "last");
    t.match(await run("import", "D", first, last), { code: 0, stdout: /last: its list is empty.*imports 1 numbers/s });
  }
  for (const broken of ["", '{"error":"expired"}', page([], { cancelled: ["1002"] }), page([], { old: ["1500"] })]) {
    t.has(await run("import", "D", first, file(broken, "last")), { code: 2 });
  }
  t.match(await run("import", "D", file("[]"), file("[]")), { code: 2, stderr: /no rows found/ });
});
