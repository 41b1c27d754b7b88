import { stat, statfs } from "node:fs/promises";
import { ARCHIVE } from "../../../lib/advice.js";
import { ChoiceNeeded } from "../../../lib/recovery-errors.js";
import { errorText } from "../../../lib/thrown.js";
import { findStartupError } from "../../../raft/data-dir/local-folders.js";
import { tenantFindings, typoRemedy } from "../../../sequence/public/advice.js";
import { ANY } from "../../../sequence/public/names.js";
import { type AuditChoice, compareMessageIds } from "../../../sequence/public/reports.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure, errorCode, FORBIDDEN, unless } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { collect, first, items, pages } from "../../api-calls/pages.js";
import type { AuditEntry } from "../../api-calls/responses.js";
import { accessNotes } from "../../doctor/access.js";
import { callerNotes } from "../../doctor/callers.js";
import { archiveNotes, diagnose, type Finding, formatFinding, slowdowns } from "../../doctor/diagnose.js";
import { formatStorageReport, storageNotes, storageReport } from "../../doctor/disk-room.js";
import { unchecked } from "../../doctor/finding.js";
import type { NodeReport } from "../../doctor/node-report.js";
import { outageVerdict, readyAddresses } from "../../doctor/outage.js";
import { THIS_MACHINE } from "../../doctor/own-clock.js";
import { portalNotes } from "../../doctor/portals.js";
import { runtimeNotes } from "../../doctor/runtime.js";
import { recheckOutage } from "../../doctor/second-look.js";
import { formatSecurityReport, securityReport } from "../../doctor/security-report.js";
import { settingNotes } from "../../doctor/settings.js";
import { signingKeyNotes } from "../../doctor/signing-keys.js";
import { readStops } from "../../doctor/stops.js";
import { readOverlaps, readTypos } from "../../doctor/typos.js";
import { nameNotes } from "../../doctor/unclear-names.js";
import { readOpenEnds } from "../../doctor/unfinished-imports.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { CHECK } from "../effects.js";
import { LOCAL_CODES } from "../exit-codes.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { addMonitoringKeyOption, onlyAt, probeAgain, probeNodes } from "./probe-nodes.js";

/** Leaves 2 s for starting the process, so that `folio doctor` ends within 15 s. */
const DEADLINE_MS = 13_000;

const HIDDEN_ARCHIVE = `${ARCHIVE} stands for the nodes' BACKUP_TO, which they only tell administrators`;
const RESUMED =
  "draws paused for a moment during this check, and have resumed. If that happens often, check the nodes' CPUs, disks and links";

const FINDINGS: Listing = {
  list: "findings",
  columns: [
    ["ABOUT", "about"],
    ["PROBLEM", "problem"],
    ["REMEDY", "remedy"],
  ],
};

export function doctorCommand() {
  const command = defineCommand("doctor", {
    effect: CHECK,
    exitCodes: {
      ...LOCAL_CODES,
      0: "everything is fine",
      1: "the cluster has problems or is not safe, --data-dir has problems, or the check itself failed",
      6: "no node responded, or none accepted the API key",
    },
  })
    .description("check a cluster's health and security, and optionally a node's data folder (read-only)")
    .option("--data-dir <folder>", "also check a node's data");
  return addServerOptions(addMonitoringKeyOption(command), [
    "folio doctor",
    "FOLIO_API_KEY=KEY folio doctor --server https://10.0.0.1:8080,https://10.0.0.2:8080 --ca ca.crt",
    "folio doctor --data-dir /var/lib/folio",
  ]).action(async ({ dataDir, ...given }) => {
    const startedAt = performance.now();
    const { reports, hasResumed } = await recheckOutage(await probeNodes(given), (one) => probeAgain(given, one));
    // Only query the ready nodes. A call to any other would be retried until the deadline.
    const ready = readyAddresses(reports);
    const endsAt = given.deadline === undefined ? startedAt + DEADLINE_MS : performance.now() + given.deadline;
    const numbers =
      ready.length > 0
        ? await checkNumbers(connectUntil({ ...given, ...onlyAt(given, ready) }, endsAt), reports)
        : { findings: [], notes: [] };
    const folderFindings = dataDir === undefined ? [] : await diagnoseFolder(dataDir);
    // A headline that says why the cluster can't issue numbers; undefined if there is no outage.
    const verdict = outageVerdict(reports);
    const notes = [
      ...(hasResumed ? [RESUMED] : []),
      ...archiveNotes(reports),
      ...settingNotes(reports),
      ...signingKeyNotes(reports),
      ...accessNotes(reports).map(formatFinding),
      ...callerNotes(reports),
      ...slowdowns(reports).map(formatFinding),
      ...storageNotes(reports),
      ...numbers.notes,
    ];
    const runtime = runtimeNotes(reports);
    const findings = [...diagnose(reports, Date.now()), ...numbers.findings, ...folderFindings];
    if (findings.some((finding) => formatFinding(finding).includes(ARCHIVE))) notes.push(HIDDEN_ARCHIVE);
    const answered = reports.filter(({ cluster }) => cluster !== undefined).map(({ address }) => address);
    const safety = securityReport(reports);
    const storage = storageReport(reports);
    const isExposed = safety?.some((line) => line.is_exposed) === true;
    writeListing(given.output, { verdict, answered, findings, safety, notes, runtime, storage }, FINDINGS, () => {
      // A wrong clock on this machine puts everything else in doubt, even the headline.
      const ownClock = findings.find(({ about }) => about === THIS_MACHINE);
      if (ownClock !== undefined) writeLine(formatFinding(ownClock));
      if (verdict !== undefined) writeLine(verdict);
      writeFindings(
        answered,
        findings.filter((finding) => finding !== ownClock),
        isExposed,
      );
      for (const note of [...notes, ...runtime]) writeLine(`Note: ${note}`);
      if (storage.length > 0 && verdict === undefined) writeLine(formatStorageReport(storage));
      // During an outage, "safe? Yes" would read as an all-clear.
      if (safety !== undefined && (verdict === undefined || isExposed)) writeLine(formatSecurityReport(safety));
    });
    const isWrong = findings.length > 0 || isExposed;
    if (isWrong) process.exitCode = answered.length === 0 ? exitCode.notExecuted : exitCode.unexpected;
  });
}

/** A client whose calls share one deadline. @param endsAt in monotonic ms */
function connectUntil(options: ConnectionOptions, endsAt: number): Api {
  return {
    call: async (name, request) => {
      const deadline = Math.max(1, Math.round(endsAt - performance.now()));
      try {
        return await connect({ ...options, deadline }).call(name, request);
      } catch (error) {
        if (!["NOT_EXECUTED", "OUTCOME_UNKNOWN"].includes(errorCode(error))) throw error;
        throw new Error(`${errorText(error)} (--deadline allows more time)`, { cause: error });
      }
    },
  };
}

/** Runs the checks at once, so that a slow one doesn't use up the others' time. */
async function checkNumbers(client: Api, _reports: readonly NodeReport[]) {
  const notes: Record<"repeats" | "stops" | "typos", string[]> = { repeats: [], stops: [], typos: [] };
  const [ofTenants, ofNames, ofPortals, ...findings] = await Promise.all([
    tenantNotes(client),
    nameNotes(client),
    portalNotes(client),
    numbersIssuedTwice(client, notes.repeats),
    // Sequences that will soon reject draws, because their numbers run out or their validity ends.
    readStops(client, notes.stops),
    // Sequences that can issue the same number. This check and those below ignore a key that can't read all sequences,
    // because the check for numbers issued twice already reports it.
    readOverlaps(client, FORBIDDEN),
    mistypedPrefixes(client, notes.typos),
    // Imports that were begun and never finished.
    readOpenEnds(client, FORBIDDEN),
  ]);
  return { findings: findings.flat(), notes: [...ofTenants, ...ofNames, ...ofPortals, ...Object.values(notes).flat()] };
}

/**
 * Finds sequences that a draw created, and whose prefix resembles another's.
 * @param notes gets a line if the check fails
 */
async function mistypedPrefixes(client: Api, notes: string[]): Promise<readonly Finding[]> {
  const typos = await unless(FORBIDDEN, readTypos(client)).catch((error: unknown) => {
    notes.push(unchecked("for mistyped prefixes", error).problem);
    return [];
  });
  return (typos ?? []).map((typo) => ({
    about: `sequence ${typo.prefix}`,
    problem: `was created by a draw and looks like a typo for ${typo.meant}`,
    remedy: typoRemedy(typo),
  }));
}

const NOTES_MAX = 100;

/** Notes about tenant ids that look like mistakes, such as two that differ only in letter case. */
async function tenantNotes(client: Api): Promise<string[]> {
  try {
    const ids = (await collect(items(client, "listTenants", {}))).entries.map(({ tenant }) => tenant);
    if (tenantFindings(ids).length === 0) return [];
    const shared = items(client, "listSequences", { prefix: ANY });
    // A shared sequence that doesn't require tenants to be added first lets any mistyped id create a new tenant.
    const open = await unless(
      FORBIDDEN,
      first(shared, (one) => one.per_tenant && !one.tenant_required),
    );
    const findings = tenantFindings(ids, ids, open !== undefined);
    return findings.slice(0, NOTES_MAX).map(({ message }) => message);
  } catch (error) {
    return [`couldn't check the tenants' ids: ${errorText(error)}`];
  }
}

function writeFindings(answered: readonly string[], findings: readonly Finding[], isExposed: boolean): void {
  for (const finding of findings) writeLine(formatFinding(finding));
  const verdict = isExposed ? "the cluster is running but is not safe" : "everything is fine";
  if (findings.length === 0) writeLine(`${verdict}, according to ${answered.join(", ")}`);
}

/**
 * Finds an operator's explanation for numbers that were issued twice: an audit record about the whole sequence, written
 * after its last forced reset or deletion.
 */
async function findExplanation(client: Api, prefix: string): Promise<string | undefined> {
  const latest = (kind: AuditChoice, isWanted: (record: AuditEntry) => unknown) =>
    first(items(client, "listRecords", { prefix, kind, order: "desc", limit: 100 }), isWanted);
  const explanation = await latest(
    "explained",
    (record) => !record.document_ref && !record.first_full_number && !record.gap,
  );
  if (explanation === undefined) return undefined;
  const causes = [await latest("reset", ({ force }) => force), await latest("deleted", ({ force }) => force)];
  const ids = causes.flatMap((cause) => cause?.message_id ?? []);
  const isAfter = ids.length > 0 && ids.every((id) => compareMessageIds(explanation.message_id, id) > 0);
  return isAfter ? explanation.reason : undefined;
}

/** Reports the sequences in which two documents have the same number. @param notes gets those with an explanation */
async function numbersIssuedTwice(client: Api, notes: string[]): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  try {
    // Read on past the first page. Duplicates stay in this list even after they were explained, and could fill it.
    for await (const page of pages(client, "validateNumbers", {
      issued_twice: true,
      short_pages: true,
      limit: NOTES_MAX,
    })) {
      for (const { prefix, problems } of page.series) {
        const [about, problem] = [`sequence ${prefix}`, problems.join("; ")];
        const explanation = await findExplanation(client, prefix);
        const remedy = `run folio find NUMBER to see both documents, then renumber one of them and inform its recipient. If they were trial data, record that with POST /audit/${prefix}`;
        if (explanation === undefined) findings.push({ about, problem, remedy });
        else notes.push(`${about}: ${problem}. Explained as: ${explanation}`);
      }
      if (findings.length >= NOTES_MAX) break;
    }
    return findings;
  } catch (error) {
    const problem = `couldn't check for numbers issued twice: ${errorText(error)}`;
    return [
      ...findings,
      {
        about: "the cluster",
        problem,
        remedy: "run folio validate --issued-twice with a key that can read all sequences",
      },
    ];
  }
}

const FREE_BYTES_MIN = 1024 ** 3;
const FREE_SHARE_MIN = 0.1;

/**
 * Finds the problems of a node's data folder. If no node runs on it, the files are checked as at startup, without being
 * changed.
 *
 * @throws CommandFailure if there is no such folder
 */
async function diagnoseFolder(dataDir: string): Promise<readonly Finding[]> {
  const found = await stat(dataDir).catch((error: NodeJS.ErrnoException) => error);
  if (found instanceof Error) {
    const why = found.code === "ENOENT" ? "folder does not exist" : found.message;
    throw new CommandFailure(exitCode.usage, `--data-dir ${dataDir}: ${why}`);
  }
  return [...(await checkSpace(dataDir)), ...(await checkFiles(dataDir))];
}

async function checkSpace(about: string): Promise<readonly Finding[]> {
  const { bavail, blocks, bsize } = await statfs(about);
  const free = bavail * bsize;
  if (free >= FREE_BYTES_MIN && bavail / blocks >= FREE_SHARE_MIN) return [];
  const problem = `its disk has only ${Math.floor(free / 1024 ** 2)} MiB free`;
  return [{ about, problem, remedy: "free up disk space, because the node stops if it cannot write" }];
}

async function checkFiles(about: string): Promise<readonly Finding[]> {
  try {
    const problem = await findStartupError(about);
    if (problem === undefined) return [];
    return [{ about, problem, remedy: 'see "A node does not start" in docs/troubleshooting.md' }];
  } catch (error) {
    if (!(error instanceof ChoiceNeeded)) throw error;
    return [
      { about, problem: error.message, remedy: "check --data-dir, or replace the node's data: folio repair --rejoin" },
    ];
  }
}
