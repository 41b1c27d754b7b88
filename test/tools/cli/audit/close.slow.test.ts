import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Zippable, zipSync } from "fflate";
import t from "tap";
import { buildPeriodReport } from "../../../../src/sequence/public/queries.js";
import { batch, confirm, draw, voided } from "../../../sequence/world.js";
import { person } from "../harness/terminal-user.js";

t.test("a bookkeeper can review and close a month, then save a report for verifying exports", async (t) => {
  const { world, atTerminal, script, callRest } = await person(t);
  world.apply(batch("INV", 3));
  world.apply(voided("INV", 2, { period: "2026", reason: "wrong\n\u001b[2Jaddress" }));
  const folder = t.testdir();
  const close = ["close", "INV", "2026-11", "--generated-by", "maria", "--folder", folder];

  t.match(await atTerminal(close, "\n"), {
    code: 2,
    stdout: /INV, November 2026.*3 +2 in use, 1 void.*INV2026-0002 +void .*wrong\?\?\[2Jaddress/s,
    stderr: /Close November 2026 of INV\? \[y\/N\].*nothing was closed/,
  });
  t.match(await atTerminal(close, ""), { code: 2 }, "Ctrl-D declines");
  t.match(await script(close), { code: 2, stderr: /--yes/ });
  t.match(await script([...close, "--yes", "--folder", join("package.json", "below-a-file")]), {
    code: 2,
    stderr: /folder .* can't be created/,
  });
  t.match(await script([...close, "--yes", "--api-key", "wrong"]), { code: 5 });
  t.same([readdirSync(folder), (await callRest("GET", "/periods/INV")).body["closings"]], [[], []]);

  t.match(await atTerminal(close, "y\n"), { code: 0, stderr: /is closed\.\nSaved the report/ });
  t.match(world.refused(draw("INV")), { detail: /is closed/ });
  const saved = (name: string) => readFileSync(join(folder, name), "utf8");
  const first = saved("INV-2026-11.txt");
  t.match(
    first,
    /As of .*by maria \(unnamed login \w{8}\): period-end closing.*since it was closed\n {2}None.*signature/s,
  );

  const withoutKeyAdvice = first.replace(" --key KEY", "").replace(/^.*Get KEY, .*$/m, "");
  t.notMatch(withoutKeyAdvice, /\b(key|record|link|anonymous)/i, "the report avoids other technical terms");

  world.apply(voided("INV", 3, { period: "2026" }));
  const exported = join(folder, "INV.ndjson");
  await script(["export", "INV", exported]);
  const verified = await script(["verify", exported, "--checkpoint", join(folder, "INV-2026-11.json")]);
  t.match(JSON.parse(verified.stdout), { valid: true, proven_to_record: 4, beginning_proven: true });
  t.match((await atTerminal("report INV 11/2026")).stdout, /since it was closed.*INV2026-0003 voided/s);
  t.match((await script("report INV 2026-11 -o csv")).stdout, /INV2026-0003,1,void/);

  world.time = Date.UTC(2026, 11, 2);
  t.match(JSON.parse((await script([...close, "--hard", "--yes"])).stdout), { mode: "hard" });
  t.equal(saved("INV-2026-11.txt"), first, "the first report isn't overwritten");
  t.match(saved("INV-2026-11_2.txt"), /closed permanently.*folio verify INV-2026-11_2.json/s);
});

t.test("close lists the month's unconfirmed numbers before it asks, and still closes", async (t) => {
  const { world, atTerminal, script } = await person(t);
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
    "search for the number itself",
    "look up that document",
    "They need no action, so don't confirm them.",
  ].join(".*\\n.*");
  const followedBy = (next: string) => new RegExp(`${lines}\\n(Reconcile first.*\\n)?.*${next}`);
  const question = followedBy("Close October");
  t.match(await atTerminal(close("a:I"), "n\n"), { code: 2, stderr: question });
  t.match(await atTerminal(close("*:I"), "n\n"), { code: 2, stderr: question });
  t.match(await script([...close("*:I"), "--dry-run"]), { code: 0, stderr: new RegExp(lines) });
  t.match(await script([...close("a:I"), "--yes"]), { code: 0, stderr: followedBy("is closed") });
  t.notMatch(
    (await script([...close("a:I", "2026-09"), "--yes"])).stderr,
    /Unconfirmed:|drawn but/,
    "a month without confirmations",
  );
});

t.test("`gaps` and `unconfirmed` add a sequence column only when given a pattern", async (t) => {
  const { world, atTerminal, script } = await person(t);
  world.configured("I", { template: "I-{SEQ}", perTenant: true });
  world.entry([batch("a:I", 2), voided("a:I", 1)]);
  // The sequence's column keeps its released position, so newer columns come after it.
  for (const [name, filter, newerColumns] of [
    ["gaps", "", 2],
    ["unconfirmed", " --before 2999-01-01T00:00:00Z", 0],
  ] as const) {
    const csv = async (prefix: string) =>
      (await script(`${name} ${prefix}${filter} -o csv`)).stdout.trimEnd().split("\r\n");
    const [header, row] = await csv("a:I");
    t.notMatch(header, /prefix/);
    const insert = (cell: string, line = "") => {
      const cells = line.split(",");
      return cells.toSpliced(cells.length - newerColumns, 0, cell).join();
    };
    t.same(await csv("*:I"), [insert("prefix", header), insert("a:I", row)]);
    t.match((await atTerminal(`${name} *:I${filter}`)).stdout, /SEQUENCE.*a:I/s);
  }
});

t.test("--dry-run previews a single sequence, and changes nothing", async (t) => {
  const { world, script, callRest } = await person(t);
  world.apply(batch("INV", 3));
  const folder = t.testdir({ taken: "" });
  const before = (await callRest("GET", "/audit")).body;
  const dry = (...words: string[]) => script([...words, "--dry-run"]);
  t.match(await dry("close", "INV", "2026", "--yes", "--folder", folder), { code: 0, stdout: /Numbers: 3, gaps: 0/ });
  t.match(await dry("export", "INV", join(folder, "new")), { code: 0, stdout: /"planned"/ });
  t.match(await dry("config", "set", "NEW", "--start", "5"), { code: 0, stdout: /start: 1 -> 5/ });
  for (const words of [
    ["close", "NONE", "2026", "--yes", "--folder", folder],
    ["export", "NONE"],
    ["export", "INV", join(folder, "taken")],
    ["config", "set", "INV", "--maximum", "1"],
    ["config", "set", "INV", "--start", "5", "--if-version", "9"],
  ]) {
    const { code } = await dry(...words);
    t.same([code === 0, code], [false, (await script(words)).code], `${words.join(" ")} fails as it would for real`);
  }
  t.same([readdirSync(folder), (await callRest("GET", "/audit")).body], [["taken"], before]);
});

t.test("verify checks every file in a ZIP file", async (t) => {
  const { world, script } = await person(t);
  world.apply(batch("INV", 3));
  const folder = t.testdir();
  await script(["close", "INV", "2026-11", "--yes", "--folder", folder]);
  const plain = join(folder, "INV-2026-11.json");
  const good = readFileSync(plain);
  const exported = Buffer.from((await script("export INV")).stdout);
  const forged = Buffer.from(good.toString().replace('"total": 3', '"total": 2'));
  const verify = (zip: Uint8Array, ...more: string[]) => {
    writeFileSync(join(folder, "all.zip"), zip);
    return script(["verify", join(folder, "all.zip"), ...more, "-o", "table"]);
  };
  const both = zipSync({ "a.json": good, exports: { "b.ndjson": exported } });
  t.match(await verify(both), { code: 0, stdout: /all.zip\/a.json:.*Fingerprint.*All 2 files are valid/s });
  t.match(await verify(both, plain), { code: 0, stdout: /All 3 files are valid/ });
  const mixed = Buffer.from(zipSync({ "a.json": forged, "b.json": good }));
  t.match(await verify(mixed), { code: 4, stdout: /1 of 2 files failed: .*all.zip\/a.json/ });
  const twins = Buffer.from(mixed.toString("latin1").replaceAll("b.json", "a.json"), "latin1");
  t.match(await verify(twins), { code: 4, stderr: /inconsistent.*duplicate filename/ });
  // Builds a ZIP file, and overwrites 4 bytes at `offset` in the last record that starts with `signature`.
  const patched = (files: Zippable, signature: string, offset: number, value: number) => {
    const zip = Buffer.from(zipSync(files));
    zip.writeUInt32LE(value, zip.lastIndexOf(signature) + offset);
    return zip;
  };
  // A ZIP's end-of-central-directory record has two 16-bit file counts. Set both to 1, to hide the second file.
  const hidden = patched({ "a.json": good, "b.json": forged }, "PK\x05\x06", 8, 0x1_0001);
  t.match(await verify(hidden), { code: 4, stderr: /inconsistent/ }, "a file that the end record doesn't count");
  t.match(await verify(Buffer.concat([mixed, both])), { code: 4, stderr: /inconsistent/ }, "two ZIP files in one");
  // A ZIP stores a file's CRC twice: at offset 14 of its local header, and at 16 in the central directory. Falsify
  // both.
  const withCrc = (zip: Buffer) => zip.fill(1, 14, 18);
  t.match(await verify(withCrc(patched({ "a.json": good }, "PK\x01\x02", 16, 0x0101_0101))), {
    code: 2,
    stderr: /CRC/,
  });
  // Likewise, the uncompressed size is at offset 24 in the central directory, and at 22 in the local header.
  const understated = patched({ "a.json": good }, "PK\x01\x02", 24, 10);
  understated.writeUInt32LE(10, 22);
  t.match(await verify(understated), { code: 2, stderr: /damaged/ }, "a file that is larger than it claims");
  const harmless = { "x\\": new Uint8Array(), "x\\a.json": good, "._b.json": Buffer.from("x"), "./b.json": good };
  t.match(await verify(zipSync(harmless)), { code: 0, stdout: /All 2 files are valid/ });
  t.match(await verify(zipSync({})), { code: 2, stderr: /contains no files/ });
  t.match(await verify(both.subarray(0, 100), plain), { code: 2, stdout: /damaged.*1 of 2 files failed/s });
  t.match(await verify(zipSync({ "[Content_Types].xml": good })), { code: 2, stderr: /not CSV or xlsx/ });
  const large = Buffer.from(zipSync({ "a.json": randomBytes(300_000) }));
  // Overwrite the file's uncompressed size in the central directory.
  large.writeUInt32LE(300_000_000, large.lastIndexOf("PK\x01\x02") + 24);
  t.match(await verify(large), { code: 2, stderr: /too large/ });
});

t.test("verify's JSON output includes the fingerprint, and lists unused checkpoints", async (t) => {
  const { world, script } = await person(t);
  for (const prefix of ["INV", "CN"]) world.apply(batch(prefix, 3));
  const folder = t.testdir();
  await script(["close", "INV", "2026-11", "--yes", "--folder", folder]);
  const [plain, zip, checkpoints] = [join(folder, "INV-2026-11.json"), join(folder, "all.zip"), join(folder, "cp")];
  writeFileSync(zip, zipSync({ "a.json": readFileSync(plain) }));
  writeFileSync(checkpoints, (await script("checkpoints")).stdout);
  const verify = async (...words: string[]) => (await script(["verify", ...words])).stdout;
  const [, printed] = /Fingerprint: (.+)/.exec(await verify(plain, "-o", "table")) ?? [];
  t.has(JSON.parse(await verify(plain)), { fingerprints: [printed], unused_checkpoints: [] });
  for (const file of [plain, zip]) {
    t.has(JSON.parse(await verify(file, "--checkpoint", checkpoints)), { valid: true, unused_checkpoints: ["CN"] });
    t.match(await verify(file, "--checkpoint", checkpoints, "-o", "table"), /Unused checkpoints: .* CN\.\n$/);
  }
});

t.test("verify quotes a prefix read from a file when it suggests a shell command", async (t) => {
  const { script } = await person(t);
  const file = join(t.testdir(), "report.json");
  for (const [prefix, words] of [
    ["INV; touch x #", '"INV; touch x #"'],
    ["INV\u001b[2J", "$'INV\\x1b[2J'"],
    ["--server=elsewhere", "-- --server=elsewhere"],
  ]) {
    writeFileSync(file, JSON.stringify({ period: "2026-11", prefix }));
    t.match(await script(["verify", file]), { code: 2, stderr: `run: folio export ${words} | folio verify` });
  }
});

t.test("a soft close with --yes computes one report, and still warns", async (t) => {
  const { world, backend, script } = await person(t);
  world.entry([draw("INV", { documentDate: "2026-10-30" }), draw("INV")]);
  const queries = t.capture(backend, "query", backend.query);
  t.match(await script(["close", "INV", "2026-11", "--yes", "--folder", t.testdir()]), {
    code: 0,
    stdout: /"mode": ?"soft"/,
    stderr: /October 2026 is still open/,
  });
  t.equal(queries().filter(({ args: [query] }) => Object.is(query, buildPeriodReport)).length, 1);
});

t.test("the preview of a close doesn't give the length of a shortened list as the number of gaps", async (t) => {
  const { world, backend, script } = await person(t);
  world.entry([batch("INV", 2), voided("INV", 2, { period: "2026" })]);
  const query = backend.query.bind(backend);
  // Repeats the one gap, because voiding this many numbers would take seconds.
  backend.query = async (...parameters) => {
    const result = await query(...parameters);
    const { lists } = Object(result.answer);
    if (lists) Object.assign(lists, { gaps: new Array(5000).fill(lists.gaps[0]), omitted: 2 });
    return result;
  };
  t.match((await script("close INV 2026-11 --dry-run")).stdout, "gaps: at least 5000.");
});
