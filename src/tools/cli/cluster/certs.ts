import { CertificateError } from "../../../lib/tls/certificates.js";
import { issueCertificates } from "../../../lib/tls/issue-certificates.js";
import { ConfigError, hostOf, parsePeers, plainList } from "../../../server/public/basics.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { asCommandFailure } from "../base/file-errors.js";
import { days } from "../base/option-values.js";
import { LOCAL_WRITE } from "../effects.js";
import { LOCAL_CODES } from "../exit-codes.js";
import { writeLine } from "../output/output.js";
import { type CertsRequest, planCertificates } from "./certs-plan.js";

function declareCerts() {
  return defineCommand("certs", {
    effect: LOCAL_WRITE,
    exitCodes: {
      ...LOCAL_CODES,
      1: "a file could not be read or written",
      2: "invalid command or value, or the folder's CA or certificates can't be used",
    },
  })
    .description("create or renew the certificates of a cluster's nodes")
    .argument("<folder>", "where to write ca.crt, ca.key and a folder for each node")
    .option("--peers <list>", "the nodes, as a comma-separated list of id=host:port (the same format as PEERS)")
    .option("--hosts <list>", "additional host names and addresses that clients connect to, comma-separated")
    .option("--joiners", "also create a shared certificate for nodes with NODE_ID=auto")
    .option("--days <count>", "how long the nodes' certificates are valid", days, 365)
    .addHelpText("after", HELP);
}

type CertsOptions = OptionsOf<typeof declareCerts>;

export function certsCommand() {
  return declareCerts().action(async (folder, options) => {
    const request = requestIn(options);
    try {
      const { nodes, isReadBack, warnings } = planCertificates(folder, request);
      const { isNew, validUntil } = await issueCertificates(folder, { nodes, days: options.days, now: Date.now() });
      const ids = nodes.map(({ id }) => id).filter((id) => id !== "auto");
      writeLine(
        `${isNew ? "A new CA" : "The existing CA"} issued certificates for ${ids.length} nodes, valid until ${day(validUntil)}:`,
      );
      for (const { id } of nodes) {
        const whose = id === "auto" ? "nodes with NODE_ID=auto" : `node ${id}`;
        writeLine(`  ${folder}/node-${id}   for PEER_TLS_DIR and TLS_DIR of ${whose}`);
      }
      if (isReadBack) {
        writeLine(
          `Renewed the nodes that have a certificate in this folder: ${ids.join(", ")}. To add others, list all nodes in --peers.`,
        );
      }
      writeLine(`Give clients ${folder}/ca.crt. Keep ${folder} for renewals, and don't copy its ca.key to the nodes.`);
      for (const warning of warnings) process.stderr.write(`Warning: ${warning}.\n`);
    } catch (error) {
      if (error instanceof CertificateError) throw new CommandFailure(exitCode.usage, error.message);
      throw asCommandFailure(error);
    }
  });
}

const HELP = `
To renew, pass only the folder: the nodes, their names and the joiners' certificate are kept. --peers and --hosts each replace
their own list, and warn of every name that they drop. In a new folder, the default is three nodes on this machine.

Nodes reload changed certificates within a minute. The CA is reused as long as ca.crt and ca.key exist.

Examples:
  $ folio certs ./certs
  $ folio certs ./certs --peers 1=10.0.0.1:7070,2=10.0.0.2:7070,3=10.0.0.3:7070 --hosts folio.example`;

function requestIn({ peers, hosts, joiners }: CertsOptions): CertsRequest {
  return {
    hosts: hosts === undefined ? undefined : hostsIn(hosts),
    peers: peers === undefined ? undefined : peersIn(peers),
    joiners,
  };
}

function hostsIn(hosts: string): CertsRequest["hosts"] {
  return plainList(hosts).map((text) => {
    const host = hostOf(text);
    if (host === undefined) {
      throw new CommandFailure(
        exitCode.usage,
        `--hosts contains ${JSON.stringify(text)}; expected names and addresses without a port`,
      );
    }
    return host;
  });
}

function peersIn(peers: string): CertsRequest["peers"] {
  try {
    const members = parsePeers(peers);
    if (members.length === 0) throw new CommandFailure(exitCode.usage, "--peers is empty");
    return members.map(({ id, address }) => ({ id, host: hostOf(address.slice(0, address.lastIndexOf(":"))) ?? "" }));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new CommandFailure(exitCode.usage, error.message.replace("PEERS", "--peers"));
  }
}

function day(time: number): string {
  return new Date(time).toISOString().slice(0, 10);
}
