import { execFileSync } from "node:child_process";
import t from "tap";
import type { Finding } from "../../../../src/tools/doctor/diagnose.js";
import { ADMIN_KEY, inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { until } from "../../../cluster/harness/wait.js";
import { scrape, warnsOf } from "../../../deploy/monitoring/paging.js";
import { noPrometheus } from "../../../deploy/monitoring/prometheus.js";
import { folio } from "../harness/command-line.js";

const DAY_MS = 86_400_000;
const dayIn = (days: number) => new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 10);

/** Splits a line as a shell does. */
function shellWords(line: string): string[] {
  return execFileSync("sh", ["-c", `printf '%s\\0' ${line}`], { encoding: "utf8" })
    .split("\0")
    .slice(0, -1);
}

/** The commands in a remedy, without `folio`. */
const commandsIn = (remedy: string) =>
  [...remedy.matchAll(/: folio (.+?)(?=\. [A-Z]|$)/g)].map(([, line = ""]) => line);

const SITE = `"O'Hara \\$1"`;
const SETUP = [
  "config set S --template '{SITE}-S{SEQ}' --scope site --maximum 100 --allow-overlap",
  `batch S 100 --site ${SITE}`,
  "next S --site B",
  "config set FT --per-tenant --no-tenant-required --maximum 100 --allow-overlap",
  "batch acme:FT 100",
  "batch globex:FT 99",
  "batch -- -dash:FT 95",
  "config set acme:FT --maximum 10000",
  "next acme:FT",
  `config set SOON --valid-until ${dayIn(2)} --allow-overlap`,
  `config set PAST --valid-until ${dayIn(-2)} --allow-overlap`,
  "config set INV --profile india --template '{PREFIX}/{FY:YY-YY}/{SEQ:4}/A' --fiscal-year-start 4 --allow-overlap",
  "batch INV 9999",
  "config set PE --profile peru --template 'F001-{SEQ}' --start 99999999 --allow-overlap",
  "next PE",
  `config set G --profile granted --start 101 --maximum 200 --valid-until ${dayIn(300)} --allow-overlap`,
  "batch G 92",
  "config set G --start 501 --maximum 600",
  `config set H --profile granted --maximum 10 --valid-until ${dayIn(300)} --allow-overlap`,
  "batch H 10",
];

/**
 * How to fix each of doctor's findings: `run` picks commands from its remedy by index, `values` fills in their
 * placeholders, and `draw` must succeed afterwards.
 */
const REPAIRS: Readonly<Record<string, { run: number[]; values?: Record<string, string>; draw?: string }>> = {
  "sequence S, site O'Hara $1": { run: [0], draw: `next S --site ${SITE}` },
  "sequence globex:FT": { run: [0], draw: "batch globex:FT 2" },
  "sequence -dash:FT": { run: [0], draw: "batch -- -dash:FT 6" },
  "sequence SOON": { run: [1] },
  "sequence PAST": { run: [0], values: { DATE: dayIn(100) }, draw: "next PAST" },
  "sequence INV": { run: [0], values: { FORMAT: "'{PREFIX}/{FY:YY-YY}/{SEQ:6}'" }, draw: "next INV" },
  "sequence PE": { run: [0, 1], values: { FORMAT: "'F002-{SEQ}'" }, draw: "batch PE 2" },
  "sequence G": { run: [0], draw: "next G" },
  "sequence H": { run: [0], values: { FIRST: "101", LAST: "500", DATE: dayIn(400) }, draw: "next H" },
};

t.test(
  "doctor and the alerts name the sequences that run out or expire, and the printed advice fixes them",
  async (t) => {
    const cluster = await inProcessCluster(t);
    const origins = cluster.ids.map((id) => cluster.rest(id));
    const run = (line: string, id = 1) =>
      folio(shellWords(line), { FOLIO_SERVER: cluster.rest(id), FOLIO_API_KEY: ADMIN_KEY });
    const succeeds = async (line: string, id = 1) => {
      const { code, stderr } = await run(line, id);
      t.equal(code, 0, line, { stderr });
    };
    const findings = async (): Promise<Finding[]> =>
      JSON.parse((await run("doctor -o json")).stdout).findings.filter(({ alert = "" }: Finding) =>
        /NumbersRunOut|ValidityEnds/.test(alert),
      );
    /** Waits until exactly `count` samples, over all nodes, have reached an alert's threshold. Returns a scrape. */
    const alarming = async (count: number) => {
      const isAlarming = ([series, value]: [string, number]) =>
        series.startsWith("sequence_range_used") ? value >= 0.9 : series.startsWith("sequence_valid") && value <= 14;
      await until(async () => [...(await scrape(origins))].filter(isAlarming).length === count);
      return scrape(origins);
    };
    for (const line of SETUP) await succeeds(line, 2);

    t.match(await run("preview G"), {
      code: 0,
      stdout: /^(?!.*G0)/s,
      stderr: /^A draw would be refused: 193 is below/,
    });
    t.match(await run("status PAST -o table"), { stdout: /refusal\W+PAST is not valid on/ });
    const found = await findings();
    t.same(found.map(({ about }) => about).sort(), Object.keys(REPAIRS).sort());
    // Each of the three nodes reports eight sequences: the nine findings, with FT's two tenants counted as one.
    const before = await alarming(3 * 8);
    for (const { about, remedy } of found) {
      const { run: chosen = [], values = {}, draw } = REPAIRS[about] ?? {};
      const commands = commandsIn(remedy.replace(/\b[A-Z]{4,}\b/g, (word) => values[word] ?? word));
      for (const index of chosen) await succeeds(commands[index] ?? "");
      if (draw !== undefined) await succeeds(draw);
    }
    t.same(await findings(), []);
    const after = await alarming(0);

    await t.test("the shipped alerts fire before the fixes, and not after them", { skip: noPrometheus }, async (t) => {
      await warnsOf(t, before, "FolioNumbersRunOut", ["FT", "G", "H", "INV", "PE", "S"]);
      await warnsOf(t, before, "FolioValidityEnds", ["PAST", "SOON"]);
      for (const alert of ["FolioNumbersRunOut", "FolioValidityEnds"]) await warnsOf(t, after, alert, []);
    });
  },
);

t.test("the error and doctor name the number whose future date blocks a chronological sequence", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const run = (line: string) => folio(shellWords(line), { FOLIO_SERVER: cluster.rest(1), FOLIO_API_KEY: ADMIN_KEY });
  const typo = dayIn(300);
  for (const [prefix, scope] of [
    ["G", "global"],
    ["S", "site"],
  ]) {
    const [series, number] = [`${prefix} --site HQ`, `${prefix}-HQ-1`];
    const finding = async (): Promise<Finding | undefined> =>
      JSON.parse((await run("doctor")).stdout).findings.find(({ problem }: Finding) => problem.includes(typo));
    await run(`config set ${prefix} --template '${prefix}-{SITE}-{SEQ}' --scope ${scope} --chronological`);
    await run(`batch ${series} 2 --document-date ${typo}`);
    await run(`void ${prefix} ${prefix}-HQ-2 --reason typo`);
    const advice = new RegExp(`${number} is dated ${typo}.* folio correct-date ${prefix} ${number} DATE`);
    for (const command of ["next", "reserve --ttl 60"])
      t.match(await run(`${command} ${series}`), { code: 4, stderr: advice });
    const { problem, remedy = "" } = (await finding()) ?? {};
    t.match(`${problem} ${remedy}`, advice);
    t.match(await run(commandsIn(remedy).join().replace("DATE", "today")), { code: 0 });
    t.match(await run(`next ${series}`), { code: 0 });
    t.equal(await finding(), undefined);
    t.match(await run(`next ${series} --document-date ${dayIn(-2)}`), { code: 4, stderr: /its last number(?!;)/ });
  }
});
