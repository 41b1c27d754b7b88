import t from "tap";
import { parseSequences } from "../../../../src/server/node/bootstrap/sequences-file.js";
import { fileKeeper } from "../harness/sequences-file.js";

const RANGES = "ranges: [{ start: 1, maximum: 9 }, { start: 50, maximum: 60 }]";
const X = 'format_template: "X-{SEQ:4}"';
const YEARLY = 'format_template: "{PREFIX}{YYYY}-{SEQ:4}", reset_rule: yearly, time_zone: UTC';

t.test(
  "a removed protection asks a terminal, needs --yes in a script, and stops with --keep-protections",
  async (t) => {
    const { apply, run, definition } = await fileKeeper(t);
    await apply([`OLD: { ${X} }`]);
    for (const [prefix, before, after, flags, kind, stderr] of [
      ["A", "start: 4711", "start: 1", "--start 1", "start", /lowers the start of A from 4711 to 1/],
      ["B", RANGES, "ranges: []", "--ranges []", "ranges", /removes the granted ranges of B/],
      ["C", RANGES, "ranges: [{ start: 1, maximum: 9 }]", '--ranges [{"start":1,"maximum":9}]', "ranges", /50 to 60/],
      ["D", "maximum: 9", `maximum: ${2 ** 53 - 1}`, `--maximum ${2 ** 53 - 1}`, "ranges", /removes the maximum/],
      ["E", "is_active: false", "is_active: true", "--active", "inactive", /makes E active again/],
      ["F", "", `${X}, allow_overlap: true`, "--template X-{SEQ:4} --allow-overlap", "overlap", /F and OLD could/],
    ] as const) {
      await apply([`${prefix}: { ${before} }`]);
      const [file, set] = [["NEW:", `${prefix}: { ${after} }`], `config set ${prefix} ${flags}`];
      for (const [options, code, answer] of [
        ["", 2, "n\n"],
        ["", 2],
        [" --dry-run", 0],
        [" --keep-protections --yes", 4],
        [" --keep-protections --dry-run", 4],
      ] as const) {
        t.match(await apply(file, options, answer), { code, stderr });
        t.match(await run(set + options, answer), { code, stderr });
      }
      t.has(await definition(prefix), { version: 1 });
      const done = await run(`${set} --yes`);
      t.match(done, { code: 0, stderr });
      t.match(JSON.parse(done.stdout), { message: stderr, removed_protections: [{ kind }] });
      t.has(await run(`${set} --keep-protections`), { code: 0, stderr: "" });
    }
    t.has(await run("config get NEW"), { code: 3 });
  },
);

t.test("a lower start only counts if a series hasn't passed the old one", async (t) => {
  const { apply, run } = await fileKeeper(t);
  for (const [prefix, settings, commands, code] of [
    ["A", "", ["next A"], 0],
    ["B", YEARLY, ["reset B 4710 --reason old"], 0],
    ["C", YEARLY, ["next C", "config set C --no-active"], 0],
    ["D", "", ["next D", "config set D --start 9000"], 0],
    ["E", "is_active: false", [], 4],
    ["F", 'format_template: "F-{SITE}-{SEQ}", scope: site', ["next F --site HQ"], 4],
    ["G", "per_tenant: true, tenant_required: false", ["next G"], 4],
  ] as const) {
    await apply([`${prefix}: { start: 4711, ${settings} }`]);
    for (const command of commands) t.has(await run(command), { code: 0 });
    t.has(await run(`config set ${prefix} --start 1 --keep-protections`), { code }, prefix);
  }
});

t.test("one protection stops the change of all sequences", async (t) => {
  const { apply, run, definition } = await fileKeeper(t);
  await apply(["A: { per_tenant: true, is_active: false }", "a:A: { is_active: true }", "b:A:"]);
  for (const target of ["*:A", "A --update-copies"]) {
    t.has(await run(`config set ${target} --active --description new --yes --keep-protections`), { code: 4 });
  }
  t.has(await definition("a:A"), { version: 1 });
});

t.test("an overlap within the file doesn't hide one with another sequence", async (t) => {
  const { apply } = await fileKeeper(t);
  const twins = (...prefixes: string[]) => prefixes.map((prefix) => `${prefix}: { ${X}, allow_overlap: true }`);
  t.has(await apply(twins("A", "OLD"), "--keep-protections"), { code: 0, stderr: "" });
  t.match(await apply(twins("A", "B"), "--keep-protections"), { code: 4, stderr: /B and OLD could/ });
});

t.test("a portable export changes formats, and keeps what belongs to production", async (t) => {
  const [staging, production] = [await fileKeeper(t), await fileKeeper(t)];
  await staging.apply(["INV: { separator: / }", "FE: { start: 900, series_code: TEST }", "OFF:", "test:INV:"]);
  await staging.apply(['H: { format_template: "H{SEQ:AA..ZZ}" }']);
  await staging.next("CN");
  await production.apply(["INV: { start: 4711 }", "OFF: { is_active: false }", "CN: { separator: + }"]);
  const { stdout: file, stderr } = await staging.run("config export --portable");
  t.same(stderr.trimEnd().split("\n"), [
    "Left out: CN, which a draw created",
    "Left out: the tenants' sequences (test:INV)",
    "Left out: FE: start: 900; series_code: TEST",
  ]);
  t.match(await production.apply(file), { code: 4, stderr: /nothing was changed.* FE: .*start: 900/ });
  t.has(await production.definition("INV"), { version: 1 });
  t.throws(() => parseSequences(file), /FE: .*start: 900/);
  await production.apply([`FE: { ${RANGES}, series_code: REAL }`]);
  t.has(await production.apply(file, "--keep-protections"), { code: 0, stderr: "" });
  t.same(await Promise.all(["INV", "CN", "OFF", "H"].map(production.next)), ["INV/004711", "CN+000001", "", "HAA"]);
  t.has(await production.definition("FE"), { maximum: 60, series_code: "REAL" });
  t.has(await production.run("config get test:INV"), { code: 3 });
  t.has(await staging.run("config export test:* --portable"), { code: 2, stdout: "" });

  await staging.apply([`INV: { ${X} }`, `OFF: { ${X}, allow_overlap: true }`]);
  await production.apply([`OTHER: { ${X} }`]);
  const overlapping = await staging.run("config export INV --portable -o json");
  t.match(await production.apply(overlapping.stdout), { code: 4, stderr: /INV and OTHER could both/ });
});

t.test("a cluster's own export changes nothing, also from standard input", async (t) => {
  const { apply, run, next, definition } = await fileKeeper(t);
  await apply(["A: { per_tenant: true }", "a:A:"]);
  await next("DRAWN");
  const { stdout: file } = await run("config export");
  t.match(await run("apply -", file), { code: 0, stdout: /^3 of 3 sequences already match/ });
  t.has(await definition("DRAWN"), { version: 1, explicit: false });
  await apply(["DRAWN:"]);
  t.has(await definition("DRAWN"), { explicit: true });
  t.match(await run("apply -", "nonsense"), { code: 2, stderr: /standard input: expected a sequences/ });
  const edited = file.replace('separator: ""', 'separator: "/"');
  t.match(await apply(edited, "--update-copies"), { code: 0, stderr: /a:A keeps its separator, because its own/ });
});

t.test("applying an export allows an overlap that a draw created, unless it is allowed already", async (t) => {
  const { apply, run, next, definition } = await fileKeeper(t);
  await apply(['OLD: { format_template: "AB{SEQ:6}" }', 'OLDER: { format_template: "CD{SEQ:6}" }']);
  await next("AB");
  await next("CD");
  await run("config set OLDER --allow-overlap");
  t.match((await run("doctor -o table")).stdout, /AB and OLD: both could issue/);
  const { stdout: file } = await run("config export");
  t.has(await apply(file), { code: 0 });
  t.notMatch((await run("doctor -o table")).stdout, /both could issue/);
  t.has(await definition("CD"), { version: 1, explicit: false });
  t.match(await run("apply -", file), { code: 0, stdout: /^4 of 4 sequences already match/ });
});

t.test("a dry run of many entries takes few calls, and still reads their formats", async (t) => {
  const { apply, app, world, make } = await fileKeeper(t);
  world.configured("H", { template: "H-{SEQ:0000..FFFF}", perTenant: true });
  for (let index = 0; index < 1200; index++) world.configured(`t${index}:H`, { template: "T-{SEQ:0000..FFFF}" });
  for (let index = 0; index < 150; index++) world.configured(`S${index}X`, {});
  const limited = `--api-key ${await make("tenants", "operator", { prefixes: ["*:H"] })}`;
  let calls = 0;
  app.server.on("request", () => calls++);
  for (const [entry, options] of [
    [(index: number) => `t${index * 7}:H: { start: T-0500 }`, ""],
    [(index: number) => `new${index}:H: { start: H-0500 }`, limited],
    [(index: number) => `t${index}:INV: { start: 500 }`, ""],
    [(index: number) => `t1:S${index}Y: { start: 500 }`, ""],
    [(index: number) => `S${index}X: { start: 500 }`, ""],
  ] as const) {
    calls = 0;
    const file = Array.from({ length: 150 }, (_, index) => entry(index));
    // A new start moves the next number of the sequences that exist. Nothing else may be reported.
    const stderr = /^(?:Warning: this change moves the next number of \S+ from \S+ to \S+500\n)*$/;
    t.match(await apply(file, `--dry-run ${options}`), { code: 0, stderr });
    t.ok(calls > 0 && calls <= 10, `${entry(0)}: ${calls} calls`);
  }
});
