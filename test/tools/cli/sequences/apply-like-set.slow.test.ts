import t from "tap";
import { fileKeeper } from "../harness/sequences-file.js";

t.test("a file's counters may be texts, in its own format or the cluster's", async (t) => {
  const { apply, next, definition } = await fileKeeper(t);
  const digits = [
    'H: { format_template: "H-{SEQ:0000..FFFF}", start: 0151, per_tenant: true, tenant_required: false }',
  ];
  const stderr = /line 2: H: start 0151 is read as the counter 151 \(H-0097\), .* 337 \(H-0151\)/;
  t.match(await apply(digits, "", "n\n"), { code: 2, stderr });
  t.match(await apply(digits), { code: 2, stderr });
  t.match(await apply(digits, "-o table --yes"), { code: 0, stderr, stdout: /created .* H-0097/ });
  t.has(await apply(["acme:H: { maximum: 0FFF }", "H: { start: H-0151 }"]), {
    code: 0,
    stderr: "Warning: this change moves the next number of H from H-0097 to H-0151\n",
  });
  t.equal(await next("H"), "H-0151");
  t.has(await definition("acme:H"), { start: 337, maximum: 4095 });
  t.match(await apply(["H:", "  start: G-1"]), { code: 2, stderr: /line 3: H: start must be an integer/ });
});

t.test(
  "creating a deleted sequence again asks at a terminal, needs --yes in a script, and warns a dry run",
  async (t) => {
    const { apply, run, next } = await fileKeeper(t);
    const file = ['D: { format_template: "D-{SEQ:4}" }'];
    await apply(file);
    await run("config delete D --reason unused");
    t.has(await apply(file), { code: 0, stderr: "" });
    await next("D");
    await run("config delete D --reason old --force");
    const stderr = /D was deleted, and can repeat its earlier numbers.*folio reset D 1 /;
    t.match(await apply(file, "--dry-run", ""), { code: 0, stderr });
    t.match(await apply(file, "", "n\n"), { code: 2, stderr });
    t.match(await run("config set D --description again", "n\n"), { code: 2, stderr });
    t.match(await apply(file), { code: 2, stderr });
    t.has(await run("config get D"), { code: 3 });
    t.match(await apply(file, "--yes"), { code: 0, stderr });
    t.has(await apply(file), { code: 0, stderr: "" });
    await run("config delete D --reason unused");
    t.match(await run("config set D --description again --yes"), { code: 0, stderr: /D was deleted/ });
  },
);

t.test("apply says when start or null has no effect", async (t) => {
  const { apply, run, next, definition } = await fileKeeper(t);
  await apply(["A: { maximum: 9000 }"]);
  await next("A");
  const hint = /start applies from the next series, and A continues with A000002\. .* folio reset A 4710 /;
  for (const options of ["--dry-run", "", ""])
    t.match(await apply(["A: { start: 4711 }"], options), { code: 0, stderr: hint });
  t.match((await run("config set A --start 4711")).stdout, hint);
  await run("reset A 4800 --reason moved");
  t.has(await apply(["A: { start: 4711, description: null }"]), { code: 0, stderr: "" });
  const { stderr } = await apply(["A: { maximum: null }"]);
  t.match(stderr, /line 2: A: null leaves maximum unchanged/);
  await apply([`A: { ${/write (.*)/.exec(stderr)?.[1]} }`], "--yes");
  t.has(await definition("A"), { maximum: Number.MAX_SAFE_INTEGER });
});

t.test("a range below the counter asks at a terminal", async (t) => {
  const { apply, next } = await fileKeeper(t);
  await apply(["R: { ranges: [{ start: 50, maximum: 60 }] }"]);
  await next("R");
  const lower = ["R: { ranges: [{ start: 1, maximum: 9 }, { start: 50, maximum: 60 }] }"];
  t.match(await apply(lower, "", "n\n"), { code: 2, stderr: /already passed 1 to 9.*Add it anyway/s });
});

t.test("--update-copies passes on only the changed settings, and a copy's own entry wins", async (t) => {
  const { apply, run, next, definition } = await fileKeeper(t);
  const shared = (format: string) =>
    `CN: { per_tenant: true, description: notes, format_template: "${format}{SEQ:4}" }`;
  await apply([
    shared("CN-"),
    "a:CN: { description: mine }",
    'b:CN: { format_template: "B{SEQ:4}" }',
    "c:CN:",
    "d:CN:",
  ]);
  const file = [shared("CN/"), 'c:CN: { format_template: "C{SEQ:4}" }', "d:CN: { start: CN/0050 }"];
  t.match((await apply(file.slice(0, 2), "--dry-run")).stderr, /without --update-copies, .*\(a:CN, d:CN\)/);
  t.match(await apply(file, "--update-copies", "n\n"), { code: 2, stderr: /Change 4 sequences/ });
  t.match(await apply(file, "--update-copies"), { code: 0, stderr: /b:CN is left alone: its format_template/ });
  const numbers = [await next("a:CN"), await next("b:CN"), await next("c:CN"), await next("d:CN")];
  t.same(numbers, ["CN/0001", "B0001", "C0001", "CN/0050"]);
  t.has(await definition("a:CN"), { description: "mine" });
  t.has(await apply(file, "--update-copies --check"), { code: 0, stderr: "" });

  t.match(await apply([shared("CN+")]), { code: 0, stderr: /without --update-copies/ });
  t.equal(await next("a:CN"), "CN/0002");
  t.match(await apply(["CN: { maximum: 1 }"], "--update-copies"), {
    code: 4,
    stderr: /nothing was changed.*line 2: a:CN/,
  });
  t.match((await run("config get b:CN")).stdout, /"version": 1,/);
});

t.test("the order of the file doesn't matter, and the output keeps it", async (t) => {
  const { apply, next } = await fileKeeper(t);
  const entry = (prefix: string, text: string, more = "") =>
    `${prefix}: { format_template: "${text}-{SEQ:4}", ${more} }`;
  const { stdout } = await apply(["acme:CN: { start: 50 }", entry("CN", "CN", "per_tenant: true")]);
  t.match(JSON.parse(stdout).sequences, [{ prefix: "acme:CN" }, { prefix: "CN" }]);
  t.equal(await next("acme:CN"), "CN-0050");
  for (const file of [
    [entry("TWIN", "T", "allow_overlap: true"), entry("T", "T")],
    [entry("acme:OWN", "S", "allow_overlap: true"), entry("S", "S", "per_tenant: true")],
    [entry("U", "U", "per_tenant: true"), entry("acme:V", "U"), entry("acme:U", "W")],
    [entry("A", "A"), entry("B", "B")],
    [entry("C", "B"), entry("B", "A"), entry("A", "Z")],
  ]) {
    t.has(await apply(file), { code: 0, stderr: "" }, file.join());
  }
  const overlap = [entry("X", "X", "per_tenant: true"), entry("acme:Y", "X")];
  for (const file of [overlap, [...overlap].reverse()])
    t.match(await apply(file), { code: 4, stderr: /nothing was changed.*could both produce/ });
});

t.test("--check reports drift in its exit code, and changes nothing", async (t) => {
  const { apply, run, next } = await fileKeeper(t);
  t.match(await apply(["A:"], "--check"), { code: 4, stderr: /the cluster differs from .*: A\n/ });
  t.has(await run("config get A"), { code: 3 });
  await next("A");
  t.has(await apply((await run("config export")).stdout, "--check"), { code: 0, stderr: "" });
  t.has(await apply(["A: { step: 2 }"], "--check"), { code: 4 });
});

t.test("a likely typo in a new format is shown in its first number, and a wrong zone by its line", async (t) => {
  const { apply, run } = await fileKeeper(t);
  for (const [entry, stderr] of [
    ['A: { format_template: "A-{SEQ:4} " }', /a trailing space: the first is "A-0001 "/],
    ["B:\n    format_template: “B-{SEQ:4}”", /quotation marks: the first is "“B-0001”"/],
    ['C: { format_template: "C%Y-{SEQ:4}" }', /the text %Y .*: the first is "C%Y-0001"/],
    ["D: { separator: ~ }", /the separator ~ .*: the first is "D~000001"/],
  ] as const) {
    t.match(await apply([entry]), { code: 0, stderr });
    t.has(await apply([entry]), { code: 0, stderr: "" });
  }
  t.match(JSON.parse((await run("config set E --template 'E{SEQ}'")).stdout).notice, /the first is "'E1'"/);
  t.match(await apply(["A: { time_zone: UTC }", "B:", "  time_zone: Europe/Berln"]), {
    code: 2,
    stderr: /line 4: B: time_zone must be the name of an IANA time zone/,
  });
});

t.test("a notice about a typo or a deleted sequence moves no CSV column", async (t) => {
  const { run, next } = await fileKeeper(t);
  const stdout = /,message,tenant_required,ranges,notice\r?\n/;
  t.match(await run("config set E --template E%Y{SEQ} -o csv"), { stdout, stderr: /the text %Y/ });
  await next("E");
  await run("config delete E --reason old --force");
  t.match(await run("config set E --description again -o csv --yes"), { stdout, stderr: /E was deleted/ });
});

t.test("an entry that contradicts its shared definition only works above it, with its own format", async (t) => {
  const { apply, next } = await fileKeeper(t);
  const shared = 'CN: { per_tenant: true, format_template: "CN{YYYY}-{SEQ:4}", reset_rule: yearly }';
  const own = 'acme:CN: { format_template: "A-{SEQ:4}" }';
  t.match(await apply([shared, own]), { code: 2, stderr: /line 3: acme:CN: .* settings of CN \(line 2\)/ });
  t.has(await apply(["acme:CN: { ranges: [{ start: 1, maximum: 9 }] }", shared]), { code: 2 });
  t.match(await apply([own, shared]), { code: 0, stderr: /acme:CN doesn't get the settings that the file gives CN/ });
  t.has(await apply([own, shared], "--check"), { code: 0, stderr: "" });
  t.equal(await next("acme:CN"), "A-0001");
});

t.test("apply - updates the copies without a question, because a typed file has used up the terminal", async (t) => {
  const { apply, run, definition } = await fileKeeper(t);
  await apply(["CN: { per_tenant: true }", "a:CN:"]);
  const typed = "sequences:\n  CN: { per_tenant: true, description: notes }\n";
  t.has(await run("apply - --update-copies", typed), { code: 0 });
  t.has(await definition("a:CN"), { description: "notes" });
});
