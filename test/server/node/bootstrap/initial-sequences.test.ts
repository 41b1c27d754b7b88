import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { readInitialSequences } from "../../../../src/server/node/bootstrap/initial-sequences.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";

async function seed(t: Test, content: string) {
  const sequencesFile = join(temporaryFolder(t), "sequences.yaml");
  await writeFile(sequencesFile, content);
  return readInitialSequences({ sequencesFile, timeZone: "" }, Date.UTC(2026, 5));
}

const DOUBTFUL = `sequences:
  acme:CN: { start: 50 }
  CN: { format_template: "CN-{SEQ:4}", per_tenant: true, maximum: null }
  late:CN: { start: "0050", maximum: 9007199254740991 }
  H: { format_template: "H-{SEQ:0000..FFFF}", start: 0151, time_zone: UTC }
  TWIN: { format_template: "H-{SEQ:4}", allow_overlap: true, start: -0 }
  Y: { format_template: "{YY}{SEQ:4}", reset_rule: yearly, start: 260120 }
  T: { separator: ~ }
  R: { ranges: [{ valid_until: 2090-01-01, start: 007, maximum: 9 }] }
`;

t.test("SEQUENCES_FILE has the same hash as in earlier versions, and its ambiguous values get warnings", async (t) => {
  const { hash, warnings } = await seed(t, DOUBTFUL);
  // Recorded with 0.15.0. Initial members only create a cluster together if their hashes agree.
  t.equal(hash, "fbdc3eb6ff4b");
  t.match(warnings, [
    /^line 5: H: start 0151 is read as the counter 151 \(H-0097\)/,
    /^line 7: Y: start 260120 is read as the counter 260120 .* 120 \(0120\)/,
    /^line 8: .*the first is "T~000001"/,
  ]);
  t.equal(warnings.length, 3);
});

t.test("the sequences of SEQUENCES_FILE are created in its order, with those of tenants last", async (t) => {
  const { definitions } = await seed(t, DOUBTFUL);
  t.same(
    definitions.map(({ prefix }) => prefix),
    ["CN", "H", "TWIN", "Y", "T", "R", "acme:CN", "late:CN"],
  );
});

t.test("in SEQUENCES_FILE, a tenant's sequence inherits the shared settings, even if it is listed first", async (t) => {
  const shared = '  CN: { format_template: "CN-{SEQ:4}", per_tenant: true }\n';
  const tenant = "  acme:CN: { start: CN-0050 }\n";
  const below = await seed(t, `sequences:\n${shared}${tenant}`);
  t.match(below.definitions, [
    { prefix: "CN", ifAbsent: true, change: { tenantRequired: true } },
    { prefix: "acme:CN", change: { start: 50 } },
  ]);
  t.same(await seed(t, `sequences:\n${tenant}${shared}`), below);
});

t.test("a tenant's sequence that contradicts its shared definition is rejected with its line", async (t) => {
  const file = `sequences:
  acme:CN: { format_template: "A-{SEQ:4}" }
  CN: { format_template: "CN{YYYY}-{SEQ:4}", reset_rule: yearly, per_tenant: true }`;
  await t.rejects(seed(t, file), { message: /line 2: acme:CN: the template would repeat numbers across years/ });
});

t.test("a counter's text seeds like its integer", async (t) => {
  const integers = await seed(t, DOUBTFUL);
  const texts = await seed(
    t,
    DOUBTFUL.replace("0151", "H-0097").replace('"0050"', "CN-0050").replace(" 007,", " R000007,"),
  );
  t.same([texts.hash, texts.definitions], [integers.hash, integers.definitions]);
});

t.test("a number of one period, and an unknown time zone, are rejected with their line", async (t) => {
  const yearly = 'sequences:\n  I:\n    format_template: "I{YYYY}-{SEQ}"\n    reset_rule: yearly\n';
  await t.rejects(seed(t, `${yearly}    start: I2026-5`), { message: /line 5: I: start .* applies to every period/ });
  await t.rejects(seed(t, `${yearly}    time_zone: Europe/Berln`), { message: /line 5: I: time_zone must be/ });
});
