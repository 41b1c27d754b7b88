import { createHash } from "node:crypto";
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

t.test(
  "a file that 0.15.0 accepts keeps its hash and its commands, and only gains warnings and tenant_required",
  async (t) => {
    const { hash, definitions, warnings } = await seed(t, DOUBTFUL);
    // Both values were recorded with 0.15.0, whose nodes may create a cluster together with ours.
    t.equal(hash, "fbdc3eb6ff4b");
    // The first node's command creates CN, and the others then change nothing.
    t.has(definitions[1], { prefix: "CN", ifAbsent: true, change: { tenantRequired: true } });
    const recorded = JSON.stringify(definitions).replace(',"tenantRequired":true', "");
    t.equal(
      createHash("sha256").update(recorded).digest("hex"),
      "c9309fa11b7d08f2b9c0e03472849f6567011cbe4e7e39b1e514ecced2d21652",
    );
    t.match(warnings, [
      /^line 5: H: start 0151 is read as the counter 151 \(H-0097\)/,
      /^line 7: Y: start 260120 is read as the counter 260120 .* 120 \(0120\)/,
      /^line 2: acme:CN doesn't get the settings of CN/,
      /^line 8: .*the first is "T~000001"/,
    ]);
  },
);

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
