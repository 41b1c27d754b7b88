import { isDeepStrictEqual } from "node:util";
import type { AccessProblem, ReportProblems } from "../access-problem.js";
import {
  CertificateError,
  type Certificates,
  combine,
  lacksOnlyItsKey,
  type Pair,
  readAuthorities,
  readCertificates,
  readPair,
} from "./certificates.js";
import { callerFault, peerFault } from "./handshake-check.js";
import { belongsToNode, holderOf, JOINER_NAME, nodeName } from "./node-names.js";

/** Replaced certificate files take effect within this time. */
const REREAD_MS = 60_000;
const REMEDY = "correct the files, which the node reads again within a minute (docs/security.md)";

/** Certificates that can be replaced at runtime. */
export interface CertificateSource {
  readonly current: Certificates;
  /** Called after each change. */
  onChange(listener: (certificates: Certificates, before: Certificates) => void): void;
}

/** A node's current certificates. New files replace them without a restart. */
export class CertificateWatcher implements CertificateSource {
  readonly #options: WatchOptions;
  readonly #listeners: ((certificates: Certificates, before: Certificates) => void)[] = [];
  readonly #timer: NodeJS.Timeout;
  #current: Certificates;
  /** The last files that passed the trial handshake, which is too expensive to repeat every minute. */
  #passed: Certificates | undefined;

  private constructor(options: WatchOptions, current: Certificates) {
    this.#options = options;
    this.#current = current;
    this.#timer = setInterval(() => void this.reread(), options.rereadMs ?? REREAD_MS).unref();
  }

  /** A certificate that others would reject is only reported, since the node may still be of use. @throws CertificateError */
  static async open(options: WatchOptions): Promise<CertificateWatcher> {
    const current = requireOwn(await readCertificates(options.folder, options.nodeId !== undefined), options);
    options.report(options.folder, await findProblems(current, options));
    return new CertificateWatcher(options, current);
  }

  get current(): Certificates {
    return this.#current;
  }

  onChange(listener: (certificates: Certificates, before: Certificates) => void): void {
    this.#listeners.push(listener);
  }

  /** Reads the files again. The current pair stays if the new one is half-written, or would break handshakes. */
  async reread(): Promise<void> {
    const options = this.#options;
    const { folder, report } = options;
    let kept = this.#current;
    try {
      const authorities = await readAuthorities(folder, options.nodeId !== undefined);
      // A valid ca.crt takes effect even beside a broken pair, because it is the only way to revoke.
      kept = combine(folder, kept, authorities);
      const pair = await readPair(folder);
      if (await this.#isHalfCopied(pair, authorities)) {
        report(folder, [halfCopied(folder)]);
        return;
      }
      const next = requireOwn(combine(folder, pair, authorities), options);
      const [found] = isDeepStrictEqual(next, this.#passed) ? [] : await findProblems(next, options);
      if (found === undefined) this.#passed = next;
      if (found !== undefined && (await isWorthKeeping(kept, found, options)))
        throw new CertificateError(found.problem);
      this.#use(next);
      report(folder, found === undefined ? [] : [found]);
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      this.#use(kept);
      const problem = `certificate reload failed; keeping the current ones: ${error.message}`;
      report(folder, [
        { cause: "certificate_reload", problem, remedy: REMEDY },
        ...(await findProblems(kept, options)),
      ]);
    }
  }

  /**
   * Whether ca.crt and tls.crt come from a new authority, while tls.key hasn't been copied yet. Only then does ca.crt
   * wait: if every node took it without a pair that it accepts, no two nodes could connect.
   */
  async #isHalfCopied(pair: Pair, authorities: string): Promise<boolean> {
    const { folder, nodeId } = this.#options;
    const current = this.#current;
    if (nodeId === undefined || pair.key !== current.key || pair.cert === current.cert) return false;
    if (!lacksOnlyItsKey(pair, authorities)) return false;
    const isWorking = (await peerFault(current)) === undefined;
    return isWorking && (await peerFault(combine(folder, current, authorities))) !== undefined;
  }

  #use(next: Certificates): void {
    const before = this.#current;
    const isSamePair = next.cert === before.cert && next.key === before.key;
    if (isSamePair && next.ca === before.ca) return;
    this.#current = next;
    for (const listener of this.#listeners) listener(next, before);
    const { folder, notice } = this.#options;
    const until = new Date(next.expiresAt).toISOString();
    notice(
      isSamePair
        ? `loaded a new ca.crt from ${folder}`
        : `loaded new certificates from ${folder}, valid until ${until}`,
    );
  }

  close(): void {
    clearInterval(this.#timer);
  }
}

export interface WatchOptions {
  /** The folder with tls.crt, tls.key and ca.crt. */
  readonly folder: string;
  /** Writes to the log. */
  readonly notice: (message: string) => void;
  readonly report: ReportProblems;
  /** How often the files are read; default one minute. */
  readonly rereadMs?: number;
  /**
   * The node that the certificate must name. "auto": a node with NODE_ID=auto that has no id yet; undefined: the
   * certificate is only for callers.
   */
  readonly nodeId?: number | "auto" | undefined;
}

function halfCopied(folder: string): AccessProblem {
  return {
    cause: "certificate_reload",
    problem: `the old authority is still trusted: ca.crt and tls.crt in ${folder} are new, but tls.key is still the old key`,
    remedy: "copy the new tls.key to every node; until then, a restart fails (docs/security.md#renew-certificates)",
  };
}

async function findProblems(certificates: Certificates, { folder, nodeId }: WatchOptions): Promise<AccessProblem[]> {
  const isForPeers = nodeId !== undefined;
  const fault = isForPeers ? await peerFault(certificates) : callerFault(certificates);
  if (fault === undefined) return [];
  const problem = `${isForPeers ? "peers" : "callers"} would reject the certificate in ${folder}: ${fault}`;
  return [{ cause: isForPeers ? "peer_certificate" : "caller_certificate", problem, remedy: REMEDY }];
}

/**
 * A cluster may run in spite of a fault, for example if each ca.crt lists only the other nodes. It must still be able
 * to renew its certificates, so a fault that the current pair has too doesn't count.
 */
async function isWorthKeeping(current: Certificates, ofNext: AccessProblem, options: WatchOptions): Promise<boolean> {
  const [ofCurrent] = await findProblems(current, options);
  return current.expiresAt > Date.now() && ofCurrent?.problem !== ofNext.problem;
}

/** @throws CertificateError if the certificate is another node's */
function requireOwn(certificates: Certificates, { nodeId }: WatchOptions): Certificates {
  if (nodeId === undefined || belongsToNode(certificates, nodeId)) return certificates;
  const expected =
    nodeId === "auto"
      ? `with NODE_ID=auto it needs the DNS name ${JOINER_NAME}, which \`folio certs --joiners\` adds`
      : `expected node ${nodeId}'s, with the DNS name ${nodeName(nodeId)}`;
  throw new CertificateError(`the certificate is ${holderOf(certificates) ?? "not that of a node"}; ${expected}`);
}
