import { Command } from "commander";
import { get } from "../../admin/audit-reader.js";
import { diagnose, type Finding, formatFinding } from "../../admin/doctor/diagnose.js";
import { safetyLines, safetyText } from "../../admin/doctor/security-report.js";
import { readTypos } from "../../admin/doctor/typos.js";
import { exitCode } from "../../admin/exit-code.js";
import { typoRemedy } from "../../sequence/prefix-typos.js";
import { addServerOptions, type ConnectionOptions, connect, isUnknownCall } from "../base/connection.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { diagnoseFolder } from "./diagnose-data-dir.js";
import { addMonitoringKeyOption, type ProbeOptions, probeNodes } from "./probe-nodes.js";

interface DoctorOptions extends ProbeOptions {
  readonly dataDir?: string;
}

const FINDINGS: Listing = {
  list: "findings",
  columns: [
    ["ABOUT", "about"],
    ["PROBLEM", "problem"],
    ["REMEDY", "remedy"],
  ],
};

export function doctorCommand(): Command {
  const command = new Command("doctor")
    .description("check a cluster or a node's folder, and whether the cluster is secure; changes nothing")
    .option("--data-dir <folder>", "also check a node's data");
  return addServerOptions(addMonitoringKeyOption(command), [
    "folio doctor",
    "FOLIO_API_KEY=KEY folio doctor --server https://10.0.0.1:8080,https://10.0.0.2:8080 --ca ca.crt",
    "folio doctor --data-dir /var/lib/folio",
  ])
    .addHelpText("after", "\nExit codes: 0 everything is fine, 1 there are problems, 6 no node answered.")
    .action(async ({ dataDir, ...options }: DoctorOptions) => {
      const reports = await probeNodes(options);
      const folderFindings = dataDir === undefined ? [] : await diagnoseFolder(dataDir);
      const serves = reports.some(({ cluster }) => cluster?.healthy);
      const numberFindings = serves
        ? [...(await numbersIssuedTwice(options)), ...(await mistypedPrefixes(options))]
        : [];
      const findings = [...diagnose(reports, Date.now()), ...numberFindings, ...folderFindings];
      const answered = reports.filter(({ cluster }) => cluster !== undefined).map(({ address }) => address);
      const safety = safetyLines(reports);
      writeListing(options.output, { answered, findings, safety }, FINDINGS, () => {
        writeFindings(answered, findings);
        if (safety !== undefined) writeLine(safetyText(safety));
      });
      const isWrong = findings.length > 0 || safety?.some((line) => line.is_exposed) === true;
      if (isWrong) process.exitCode = answered.length === 0 ? exitCode.notExecuted : exitCode.unexpected;
    });
}

async function mistypedPrefixes(options: ProbeOptions): Promise<readonly Finding[]> {
  // The check for numbers issued twice already reports sequences that can't be read.
  const typos = await readTypos(connect(options)).catch(() => []);
  return typos.map((typo) => ({
    about: `sequence ${typo.prefix}`,
    problem: `a draw created it, and it reports like a typo for ${typo.meant}`,
    remedy: typoRemedy(typo),
  }));
}

function writeFindings(answered: readonly string[], findings: readonly Finding[]): void {
  for (const finding of findings) writeLine(formatFinding(finding));
  if (findings.length === 0) writeLine(`everything is fine, according to ${answered.join(", ")}`);
}

/** Reports the sequences in which two documents have the same number. */
async function numbersIssuedTwice(options: ConnectionOptions): Promise<readonly Finding[]> {
  const query = { issued_twice: true, limit: 100 };
  try {
    const page = await get<"validateNumbers">(connect(options), "/validate", query);
    return page.series.map((series) => ({
      about: `sequence ${series.prefix}`,
      problem: series.problems.join("; "),
      remedy: "folio find NUMBER names both documents: give one of them another number, and inform its recipient",
    }));
  } catch (error) {
    if (isUnknownCall(error)) return [];
    const problem = `couldn't check for numbers issued twice: ${(error as Error).message}`;
    return [
      {
        about: "the cluster",
        problem,
        remedy: "run folio validate --issued-twice with a key that reads all sequences",
      },
    ];
  }
}
