import { Command, Option } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode, exitCodeHelp } from "../../admin/exit-code.js";
import { CertificateError } from "../../lib/tls/certificates.js";
import { parseAddresses } from "../../node/config/parsers.js";
import { askLeader } from "../../node/join/leader-client.js";
import type { Member } from "../../raft/core/types.js";
import { PeerClient } from "../../raft/transport/grpc/client.js";
import { loadPeerSecurity } from "../../raft/transport/grpc/tls.js";
import type { PeerCalls } from "../../raft/transport/transport.js";
import { requireFolder, requireUnused, setAside } from "../base/data-dir.js";
import { asCommandFailure } from "../base/file-errors.js";
import { milliseconds, nodeId } from "../base/option-values.js";
import { addOutputOption, type OutputFormat, writeJson, writeLine } from "../output/output.js";
import { type FormerMember, type LostMember, requireLost, WITHOUT_MAJORITY } from "./lost-member.js";
import { peerAddress } from "./new-cluster.js";

interface RepairOptions {
  readonly dataDir: string;
  readonly nodeId: number;
  readonly join: readonly string[];
  readonly peerTlsDir?: string;
  readonly deadline: number;
  readonly output: OutputFormat;
}

const DEADLINE_MS = 15_000;

export function repairCommand(): Command {
  const command = new Command("repair")
    .description("replace a node's damaged or lost data")
    .requiredOption(
      "--rejoin",
      "remove the node from the cluster and move its data aside so that it can rejoin (required)",
    )
    .requiredOption("--data-dir <folder>", "the node's data folder; the node must be stopped")
    .requiredOption("--node-id <id>", "the node's id", nodeId)
    .requiredOption(
      "--join <addresses>",
      "the peer addresses of other members, as a comma-separated list of host:port",
      addresses,
    )
    .addOption(
      new Option(
        "--peer-tls-dir <folder>",
        "the folder that contains the node's certificate, if the nodes use TLS",
      ).env("PEER_TLS_DIR"),
    )
    .option("--deadline <ms>", "how long to wait for the cluster to remove the node", milliseconds, DEADLINE_MS);
  return addOutputOption(command)
    .addHelpText("after", HELP)
    .action(async (options: RepairOptions) => {
      const repair = await run(options).catch((error: unknown) => {
        throw asCommandFailure(error);
      });
      if (options.output === "json") writeJson(repair.report);
      else writeReport(repair, options);
    });
}

const HELP = `
To remove the node, the cluster needs a majority of all voters to be up, not counting this one. Nothing is deleted. If the command is
interrupted, run it again. Without a majority, recover from a surviving node (folio recover --new-cluster) or a backup (folio restore).
A single-node cluster can only be restored from a backup.

Example:
  $ folio repair --rejoin --data-dir ./data/node-3 --node-id 3 --join 10.0.0.1:7070,10.0.0.2:7070
${exitCodeHelp}`;

function asUsage(error: unknown): never {
  if (!(error instanceof CertificateError)) throw error;
  throw new CommandFailure(exitCode.usage, `--peer-tls-dir: ${error.message}`);
}

function addresses(text: string): readonly string[] {
  for (const part of text.split(",")) peerAddress(part.trim());
  return parseAddresses("JOIN", text);
}

interface RepairReport {
  readonly node_id: number;
  /** Whether this run removed the node from the cluster. */
  readonly seat: "freed" | "free already";
  /** The node's former role; null if it was already removed. */
  readonly kind: "voter" | "learner" | null;
  /** null: there was nothing to keep. */
  readonly set_aside: string | null;
}

interface Repair {
  readonly former: FormerMember;
  readonly report: RepairReport;
}

async function run({ dataDir, nodeId, join, peerTlsDir, deadline }: RepairOptions): Promise<Repair> {
  // A typo in the path must not look like a lost disk.
  await requireFolder(dataDir);
  await requireUnused(dataDir);
  const calls = new PeerClient(await loadPeerSecurity(peerTlsDir).catch(asUsage));
  const former = await requireLost({ nodeId, dataDir, join }, calls);
  // Remove the member first: until that succeeds, its data may be the best copy left.
  await removeMember(nodeId, { calls, join }, deadline);
  const aside = await setAside(dataDir, new Date());
  const seat = former.member === undefined ? "free already" : "freed";
  return { former, report: { node_id: nodeId, seat, kind: former.member?.kind ?? null, set_aside: aside ?? null } };
}

interface Cluster {
  readonly calls: PeerCalls;
  readonly join: readonly string[];
}

async function removeMember(nodeId: number, { calls, join }: Cluster, deadlineMs: number): Promise<void> {
  const ask: Parameters<typeof askLeader>[1]["ask"] = (address, request, ms) =>
    calls.changeMembers(address, request, ms);
  const answer = await askLeader({ kind: "remove", nodeId }, { ask, addresses: join, deadlineMs });
  switch (answer.kind) {
    case "done":
      return;
    case "refused": {
      const members = answer.reply.configuration?.members;
      if (members?.every(({ id }) => id !== nodeId) === true) return;
      throw new CommandFailure(exitCode.conflict, `the cluster rejected the removal: ${answer.reply.reason}`);
    }
    case "unheard":
      throw new CommandFailure(
        exitCode.notExecuted,
        `nothing was changed: no leader was found (${answer.why}); ${WITHOUT_MAJORITY}`,
      );
    case "unknown":
      throw new CommandFailure(
        exitCode.outcomeUnknown,
        `the node may or may not have been removed; run the command again: ${answer.why}`,
      );
  }
}

function writeReport({ report, former }: Repair, { nodeId, join, dataDir }: RepairOptions): void {
  writeLine(
    `Node ${nodeId} ${report.seat === "freed" ? "was removed from the cluster" : "had already been removed from the cluster"}.`,
  );
  if (report.set_aside === null) writeLine(`There was nothing in ${dataDir} to set aside.`);
  else writeLine(`The data was moved to ${report.set_aside}; delete it when you no longer need it.`);
  writeLine(rejoinSteps({ nodeId, dataDir, join }, former));
}

/** Explains how to start a repaired node so that it gets its former role back. */
export function rejoinSteps({ nodeId, dataDir, join }: LostMember, { member, isAssigned }: FormerMember): string {
  const isLearner = member?.kind === "learner";
  const asBefore = isLearner
    ? "the same HOST, ports, keys and LEAVE as before"
    : "the same HOST, ports and keys as before, but JOIN instead of PEERS";
  const assigned = isAssigned ? ", under an id that the cluster assigns" : "";
  const variables = [
    `NODE_ID=${isAssigned ? "auto" : nodeId}`,
    `JOIN=${join.join(",")}`,
    ...(isLearner ? ["VOTER=false"] : []),
    `DATA_DIR=${dataDir}`,
  ];
  const steps = `
Start the node (with ${asBefore}); ${describeRole(member?.kind)}${assigned}:
  ${variables.join(" ")} folio node`;
  // Only initial members have PEERS, and they are voters with fixed ids.
  return isLearner || isAssigned
    ? steps
    : `${steps}\n${manualRejoinSteps(nodeId, member?.address ?? "HOST:PEER_PORT")}`;
}

function describeRole(kind: Member["kind"] | undefined): string {
  switch (kind) {
    case "voter":
      return "it becomes a voter automatically";
    case "learner":
      return "it stays a learner";
    case undefined:
      return "it becomes a voter automatically (if it was a learner, set VOTER=false)";
  }
}

/** The steps for an initial member, which can't simply add JOIN to its PEERS. */
function manualRejoinSteps(nodeId: number, address: string): string {
  return `
If PEERS has to stay in its environment, as in docker-compose.yml, start it unchanged and add it through any member:
  FOLIO_API_KEY=KEY folio members add ${nodeId} ${address} --voter --server HOST:PORT`;
}
