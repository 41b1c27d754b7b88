import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { batch, confirm, draw, voided } from "../../sequence/world.js";
import { person } from "../harness/terminal-user.js";

t.test("a bookkeeper can review and close a month, then save a report for verifying exports", async (t) => {
  const { world, types, script, asked } = await person(t);
  world.apply(batch("INV", 3));
  world.apply(voided("INV", 2, { period: "2026", reason: "wrong\n\u001b[2Jaddress" }));
  const folder = t.testdir();
  const close = ["close", "INV", "2026-11", "--generated-by", "maria", "--folder", folder];

  t.match(await types(close, "\n"), {
    code: 2,
    stdout: /INV, November 2026.*3 +2 in use, 1 void.*INV2026-0002 +void .*wrong\?\?\[2Jaddress/s,
    stderr: /Close November 2026 of INV\? \[y\/N\].*nothing was closed/,
  });
  t.match(await types(close, ""), { code: 2 }, "Ctrl-D declines");
  t.match(await script(close), { code: 2, stderr: /--yes/ });
  t.match(await script([...close, "--yes", "--folder", join("package.json", "below-a-file")]), {
    code: 2,
    stderr: /folder .* can't be created/,
  });
  t.match(await script([...close, "--yes", "--api-key", "wrong"]), { code: 5 });
  t.same([readdirSync(folder), (await asked("GET", "/periods/INV")).body["closings"]], [[], []]);

  t.match(await types(close, "y\n"), { code: 0, stderr: /is closed\.\nSaved the report/ });
  t.match(world.refused(draw("INV")), { detail: /is closed/ });
  const saved = (name: string) => readFileSync(join(folder, name), "utf8");
  const first = saved("INV-2026-11.txt");
  t.match(
    first,
    /As of .*by maria \(unnamed login \w{8}\): period-end closing.*since it was closed\n {2}None.*signature/s,
  );

  t.notMatch(first, /\b(key|record|link|anonymous)/i, "the report avoids technical terms");

  world.apply(voided("INV", 3, { period: "2026" }));
  const exported = join(folder, "INV.ndjson");
  await script(["export", "INV", exported]);
  const verified = await script(["verify", exported, "--checkpoint", join(folder, "INV-2026-11.json")]);
  t.match(JSON.parse(verified.stdout), { valid: true, proven_to_record: 4, beginning_proven: true });
  t.match((await types("report INV 11/2026")).stdout, /since it was closed.*INV2026-0003 voided/s);
  t.match((await script("report INV 2026-11 -o csv")).stdout, /INV2026-0003,1,void/);

  world.time = Date.UTC(2026, 11, 2);
  t.match(JSON.parse((await script([...close, "--hard", "--yes"])).stdout), { mode: "hard" });
  t.equal(saved("INV-2026-11.txt"), first, "the first report isn't overwritten");
  t.match(saved("INV-2026-11_2.txt"), /closed permanently.*folio verify INV-2026-11_2.json/s);
});

t.test("close lists the month's unconfirmed numbers before it asks, and still closes", async (t) => {
  const { world, types, script } = await person(t);
  world.configured("I", { template: "I-{SEQ}", perTenant: true });
  const dates = ["2026-10-30", "2026-10-30", "2026-09-30", "2026-11-02"];
  world.entry(
    dates.map((documentDate, index) => draw("a:I", { documentDate, documentRef: `bill-${index + 1}\u001b` })),
  );
  world.entry([
    batch("a:I", 2, { documentDate: "2026-10-31" }),
    confirm({ prefix: "a:I", counter: 1, date: "2026-10-30" }),
  ]);
  const close = (prefix: string, month = "2026-10") => ["close", prefix, month, "--hard", "--folder", t.testdirName];
  t.testdir();
  const lines = [
    "3 numbers of October 2026 were drawn but never confirmed. A permanent close counts them as in use",
    "Unconfirmed: I-2, dated 2026-10-30, document bill-2\\?",
    "Unconfirmed: I-5 to I-6 \\(2\\), dated 2026-10-31, no document",
  ].join(".*\\n.*");
  const question = new RegExp(`${lines}\\n.*Close October`);
  t.match(await types(close("a:I"), "n\n"), { code: 2, stderr: question });
  t.match(await types(close("*:I"), "n\n"), { code: 2, stderr: question });
  t.match(await script([...close("*:I"), "--dry-run"]), { code: 0, stderr: new RegExp(lines) });
  t.match(await script([...close("a:I"), "--yes"]), { code: 0, stderr: new RegExp(`${lines}\\n.*is closed`) });
  t.notMatch(
    (await script([...close("a:I", "2026-09"), "--yes"])).stderr,
    /Unconfirmed:|drawn but/,
    "a month without confirmations",
  );
});

t.test("gaps and unconfirmed name the sequence only under a pattern", async (t) => {
  const { world, types, script } = await person(t);
  world.configured("I", { template: "I-{SEQ}", perTenant: true });
  world.entry([batch("a:I", 2), voided("a:I", 1)]);
  for (const [name, filter] of [
    ["gaps", ""],
    ["unconfirmed", " --before 2999-01-01T00:00:00Z"],
  ]) {
    const csv = async (prefix: string) =>
      (await script(`${name} ${prefix}${filter} -o csv`)).stdout.trimEnd().split("\r\n");
    const [header, row] = await csv("a:I");
    t.notMatch(header, /prefix/);
    t.same(await csv("*:I"), [`${header},prefix`, `${row},a:I`]);
    t.match((await types(`${name} *:I${filter}`)).stdout, /SEQUENCE.*a:I/s);
  }
});
