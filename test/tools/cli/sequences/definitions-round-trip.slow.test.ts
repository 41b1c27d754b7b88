import fc from "fast-check";
import t from "tap";
import { withFurtherCases } from "../../../support/further-cases.js";
import { fileKeeper } from "../harness/sequences-file.js";

const sometimes = <Value>(...values: Value[]) =>
  fc.oneof({ weight: 3, arbitrary: fc.constant(undefined) }, { weight: 1, arbitrary: fc.constantFrom(...values) });

/** Few formats and names, so that overlaps, copies and later changes are common. */
const change = fc.record({
  tenant: fc.constantFrom("", "", "acme:", "007:"),
  name: fc.constantFrom("A", "B", "null", "1e3", "007"),
  format: fc.constantFrom<object>(
    {},
    { format_template: "", separator: "~", padding_length: 3 },
    { format_template: "X-{SEQ:4}", allow_overlap: true },
    { format_template: "{SEQ:0000..FFFF}", allow_overlap: true },
    { format_template: "{PREFIX}: #{SEQ:AA001..ZZ999} " },
    { format_template: "%s/%d" },
    { format_template: "{YY}{SEQ:3}", reset_rule: "yearly", allow_overlap: true },
    { format_template: "{PREFIX}.{SITE}.{FY}.{SEQ}", reset_rule: "yearly", scope: "site", fiscal_year_start: 4 },
    {
      ranges: [
        { start: 5, maximum: 9 },
        { start: 20, maximum: 30, valid_from: "2020-01-01" },
      ],
    },
    { profile: "ordered", chronological: true },
  ),
  isShared: fc.boolean(),
  settings: fc.record({
    start: sometimes(0, 151, 4096),
    maximum: sometimes(9999, 26_120),
    step: sometimes(1, 10),
    description: sometimes("", "null", "2026", ' "Zürich" \\ #1:\u00a0🧾 '),
    time_zone: sometimes("UTC", "Asia/Tokyo"),
    gap_policy: sometimes("keep", "reuse"),
    is_active: sometimes(true, false),
    days_back: sometimes(0, 30),
    valid_until: sometimes("", "2090-12-31"),
  }),
});

type Keeper = Awaited<ReturnType<typeof fileKeeper>>;

async function definitions({ run }: Keeper): Promise<readonly Record<string, unknown>[]> {
  return JSON.parse((await run("config list")).stdout).sequences;
}

async function settings(keeper: Keeper) {
  const history = ["version", "explicit", "created_at", "updated_at", "warning"];
  return (await definitions(keeper)).map((one) => Object.entries(one).filter(([name]) => !history.includes(name)));
}

for (const seed of withFurtherCases([1, 2], [3, 4, 5, 6, 7, 8])) {
  t.test(`exported definitions give an empty cluster the same settings, in any order (seed ${seed})`, async (t) => {
    const staging = await fileKeeper(t);
    for (const { tenant, name, format, isShared, settings } of fc.sample(change, { seed, numRuns: 40 })) {
      // The cluster rejects some combinations.
      const entry = { ...settings, ...format, per_tenant: isShared && tenant === "" };
      await staging.apply(JSON.stringify({ sequences: { [tenant + name]: entry } }));
    }
    const expected = await settings(staging);
    t.ok(expected.length >= 5);
    const [, ...entries] = (await staging.run("config export")).stdout.trimEnd().split(/\n {2}(?! )/);
    const orders = fc.sample(fc.shuffledSubarray(entries, { minLength: entries.length }), { seed, numRuns: 2 });
    const parts: string[] = [];
    for (const pattern of ["*", "*:*"]) parts.push((await staging.run(`config export ${pattern} -o json`)).stdout);
    for (const files of [...orders.map((order) => [order]), parts]) {
      const production = await fileKeeper(t);
      for (const file of files) {
        const { code, stderr } = await production.apply(file, "--yes");
        t.equal(code, 0, stderr);
        t.notMatch(stderr, /is read as/);
      }
      t.same(await settings(production), expected);
      const before = await definitions(production);
      for (const file of files) t.has(await production.apply(file), { code: 0 });
      t.same(await definitions(production), before, "a second run changes nothing");
    }
  });
}

t.test("beyond a file's limits, the export fails and offers a pattern", async (t) => {
  const { world, run } = await fileKeeper(t);
  for (let tenant = 0; tenant < 400; tenant++) world.configured(`t${tenant}:A`, { description: "€".repeat(1000) });
  t.match(await run("config export"), { code: 2, stdout: /^$/, stderr: /limit of 1048576 bytes: .*'acme:\*'/ });
  for (let tenant = 400; tenant <= 1000; tenant++) world.configured(`t${tenant}:A`, {});
  t.match(await run("config export"), { code: 2, stdout: /^$/, stderr: /limit of 1000 sequences: .*'acme:\*'/ });
  t.match(await run("config export t7:*"), { code: 0, stdout: /^sequences:\n {2}"t7:A":/ });
});
