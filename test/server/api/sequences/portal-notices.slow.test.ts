import { join } from "node:path";
import t, { type Test } from "tap";
import { EMPTY_SCOPE } from "../../../../src/sequence/definition/template/template.js";
import { readInitialSequences } from "../../../../src/server/node/bootstrap/initial-sequences.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { folio } from "../../../tools/cli/harness/command-line.js";
import { soloNode } from "../../../tools/cli/harness/single-node.js";
import { person } from "../../../tools/cli/harness/terminal-user.js";

// A tax portal rejects or merges some numbers that its country's profile allows. Folio only warns about those.

const FRANCE = ["--profile", "france", "--chronological"];
const INDIA = ["--profile", "india"];

async function operator(t: Test) {
  const user = await person(t);
  /** Defines a sequence at a terminal, where a question would go unanswered and fail. @returns the notice */
  const define = async (prefix: string, template: string, ...options: string[]) => {
    const words = ["config", "set", prefix, "--template", template, ...options, "-o", "json"];
    const { code, stdout, stderr } = await user.atTerminal(words);
    t.equal(code, 0, `${prefix} is accepted as ${template}`, { stderr });
    return String(JSON.parse(stdout).notice ?? "");
  };
  const listed = async (key = "admin-key") => {
    const request = { url: "/api/v1/sequences?with_notices=true", headers: { "x-api-key": key } };
    const { sequences } = (await user.app.inject(request)).json<{ sequences: { notice?: string }[] }>();
    return sequences.flatMap(({ notice }) => notice ?? []);
  };
  const drawAt = (prefix: string, site: string) => user.world.number(prefix, { scope: { ...EMPTY_SCOPE, site } });
  return { ...user, define, listed, drawAt };
}

t.test("a format with characters that French or Italian e-invoices reject gets a notice", async (t) => {
  const { define, world, listed } = await operator(t);
  t.match(await define("A", "FA{YY}.{SEQ:4}", ...FRANCE), 'the numbers of A contain ".", but French e-invoices only');
  t.equal(world.number("A"), "FA26.0001", "and still issues numbers");
  t.match(await define("B", "N° #{SEQ:4}", ...FRANCE), 'contain "°" and a space and "#", but');
  t.match(await define("C.1", "{PREFIX}-{SEQ:4}", ...FRANCE), 'contain "."', "also in the prefix");
  t.match(await define("D", "", "--separator", ":", ...FRANCE), 'contain ":"', "and in the separator");
  t.equal(await define("E", "Fa+{YY}_/-{SEQ:4}", ...FRANCE), "");
  t.match(
    await define("F", "F° {SEQ:4}", "--profile", "italy"),
    'contain "°", but Italian e-invoices only allow ASCII',
  );
  t.equal(await define("G", "G. #{SEQ:4}", "--profile", "italy"), "");
  t.equal(await define("H", "H°{SEQ:4}", "--profile", "ordered"), "");
  t.equal((await listed()).length, 5);
  t.equal(await define("A", "FA{YY}-{SEQ:4}"), "", "a corrected format has no notice");
});

t.test("a site that French e-invoices reject gets a notice", async (t) => {
  const { define, drawAt, listed } = await operator(t);
  t.equal(await define("FA", "FA-{SITE}-{SEQ:4}", "--scope", "site", ...FRANCE), "");
  for (const site of ["Lyon", "LYON"]) drawAt("FA", site);
  t.same(await listed(), []);
  drawAt("FA", "Orléans");
  t.match(await listed(), ['the numbers of FA for the site "Orléans" contain "é", but French']);
});

t.test("Indian sites that differ only in letter case get a notice, until a year after their period", async (t) => {
  const { define, drawAt, listed, world } = await operator(t);
  const yearly = ["--scope", "site", "--reset-rule", "yearly", "--fiscal-year-start", "4"];
  t.equal(await define("GST", "{SITE}/{FY}/{SEQ:4}", ...yearly, ...INDIA), "");
  // These fill more than one page of counters.
  for (let site = 0; site < 300; site++) drawAt("GST", `S${site}`);
  drawAt("GST", "MUM");
  t.same(await listed(), []);
  t.equal(drawAt("GST", "Mum"), "Mum/2027/0001");
  const notice = `the sites "MUM" and "Mum" of GST count separately, but India's invoice portal ignores letter case`;
  t.match(await listed(), [notice]);
  t.match(await define("GST", "{SITE}/{FY}/{SEQ:4}"), notice);

  world.time = Date.UTC(2027, 5, 1);
  drawAt("GST", "s1");
  t.match(await listed(), [notice]);
  world.time = Date.UTC(2028, 5, 1);
  t.same(await listed(), [], "s1 and S1 were used in different years");
});

t.test("Indian formats that differ only in letter case get a notice", async (t) => {
  const { define, world, listed, script } = await operator(t);
  t.equal(await define("A", "GST-{SEQ:4}", ...INDIA), "");
  const notice = "B and A could produce numbers that differ only in letter case, such as GST-1111, but India's";
  t.match(await define("B", "Gst-{SEQ:4}", ...INDIA), notice);
  t.match(await listed(), [/^A and B could/, notice]);
  t.equal(await define("acme:B", "Gst-{SEQ:4}", ...INDIA), "", "a tenant is another taxpayer");

  t.equal(await define("B", "Gst/{SEQ:4}"), "", "a format without numbers leaves nothing behind");
  world.number("B");
  t.match(await define("B", "GST/{SEQ:4}"), "B and one of its earlier formats could");
  t.equal(
    await define("C", "GST-{SEQ:4}", "--allow-overlap", "--yes", ...INDIA),
    "",
    "an exact overlap gets no notice",
  );

  await define("B", "Gst-{SEQ:4}");
  const created = await script("keys create reader --role reader --prefixes B --yes -o json");
  t.match(await listed(JSON.parse(created.stdout).key), [/^B and another sequence could/]);
});

const FILE = `sequences:
  A: { format_template: "GST-{SEQ:4}", profile: india }
  B: { format_template: "Gst-{SEQ:4}", profile: india }
  C: { format_template: "FA.{SEQ:4}", profile: france, chronological: true }
`;
const OF_FILE = [/A and B could produce/, /B and A could produce/, /the numbers of C contain "\."/];

t.test("a sequences file gets the warnings, also between its own sequences, and no question", async (t) => {
  const path = join(t.testdir({ "sequences.yaml": FILE }), "sequences.yaml");
  const { warnings } = await readInitialSequences({ sequencesFile: path, timeZone: "UTC" }, Date.UTC(2026, 10, 1));
  t.match(warnings, OF_FILE);
  const { atTerminal, script } = await operator(t);
  const applied = await atTerminal(["apply", path]);
  t.equal(applied.code, 0);
  for (const warning of OF_FILE) t.match(applied.stderr, warning);
  t.match(await script(["apply", path, "--check"]), { code: 0 });
});

t.test("doctor lists the warnings as notes, which change neither its findings nor its exit code", async (t) => {
  const { node, restPort } = await soloNode(temporaryFolder(t), 1, "operators-own");
  t.teardown(() => node.stop(0));
  const env = { FOLIO_SERVER: `http://127.0.0.1:${restPort}`, FOLIO_API_KEY: "operators-own" };
  const path = join(t.testdir({ "sequences.yaml": FILE }), "sequences.yaml");
  const doctor = async () => {
    const { code, stdout } = await folio("doctor -o json", env);
    const { findings, notes } = JSON.parse(stdout) as { findings: { about: string }[]; notes: string[] };
    const ofSequences = findings.filter(({ about }) => about.startsWith("sequence"));
    return { code, ofSequences, notes: notes.filter((note) => /invoice/.test(note)) };
  };
  t.match(await folio("next INV", env), { code: 0 });
  const { code } = await doctor();
  t.match(await folio(["apply", path], env), { code: 0 });
  t.match(await doctor(), { code, ofSequences: [], notes: OF_FILE });
  await folio("config set C --no-active", env);
  t.match((await doctor()).notes, OF_FILE.slice(0, 2), "an inactive sequence has no note");
});
