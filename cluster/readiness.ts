import { setTimeout as pause } from "node:timers/promises";
import { trustedFetch } from "../src/client/rest/fetch.js";
import { LaunchError } from "./launch-error.js";
import { describeExit, type NodeRun } from "./node-process.js";

/** Checks once. @returns undefined if the condition holds, otherwise why not */
export type Question = () => Promise<string | undefined>;

/** Long enough to leave the processor to the nodes that are starting. */
const pollMs = 100;
const pollTimeoutMs = 2000;
/** An election may be under way. */
const quorumMs = 5000;

/** Whether the node at this origin serves. */
export function serves(origin: string, ca?: string): Question {
  const judge = (response: Response, text: string) => (response.ok ? undefined : refusal(response, text));
  return () => get(`${origin}/ready`, judge, { ca });
}

/** The node's reason, without the JSON around it. */
function refusal({ status }: Response, text: string): string {
  if (!text.startsWith("{")) return `${status} ${text}`;
  const { reason } = JSON.parse(text) as { readonly reason?: unknown };
  return typeof reason === "string" && reason !== "" ? reason : `${status} ${text}`;
}

/** A member of the cluster, as a node knows it. */
export interface KnownMember {
  readonly id: number;
  readonly kind: "voter" | "learner";
  readonly reachable: boolean;
}

/** A node's view of its cluster. */
export interface KnownCluster {
  readonly ready: boolean;
  /** A leader is known, and is in contact with a quorum. */
  readonly healthy: boolean;
  readonly nodes: readonly KnownMember[];
}

/** A node's origin and an API key; "" if it needs none. */
export interface NodeAccess {
  readonly origin: string;
  readonly apiKey: string;
  /** The authority of its certificate, in PEM; undefined without TLS. */
  readonly ca?: string | undefined;
}

/** Whether the node knows that it is a voter. */
export function isVoter(asked: NodeAccess, id: number): Question {
  return () =>
    getCluster(asked, ({ nodes }) => {
      const kind = nodes.find((node) => node.id === id)?.kind;
      return kind === "voter" ? undefined : `it is ${kind === undefined ? "no member" : `a ${kind}`} yet`;
    });
}

/** A node's view of its cluster, whether it serves or not; undefined if it doesn't respond. */
export async function fetchClusterView(asked: NodeAccess): Promise<KnownCluster | undefined> {
  let report: KnownCluster | undefined;
  await getCluster(asked, (cluster) => {
    report = cluster;
    return undefined;
  });
  return report;
}

/** A node's view of its cluster; undefined while it doesn't serve. */
async function clusterAt(asked: NodeAccess): Promise<KnownCluster | undefined> {
  const report = await fetchClusterView(asked);
  return report?.ready === true ? report : undefined;
}

/** The view of a serving node, preferably one in contact with a quorum; undefined if none serves. */
export async function fetchBestClusterView(asked: readonly NodeAccess[]): Promise<KnownCluster | undefined> {
  const endsAt = performance.now() + quorumMs;
  for (;;) {
    const answers = await Promise.all(asked.map((one) => clusterAt(one)));
    const known = answers.find((answer) => answer?.healthy === true);
    if (known !== undefined) return known;
    if (performance.now() >= endsAt) return answers.find((answer) => answer !== undefined);
    await pause(pollMs);
  }
}

function getCluster({ origin, apiKey, ca }: NodeAccess, judge: (report: KnownCluster) => string | undefined) {
  return get(
    `${origin}/api/v1/cluster`,
    (response, text) => (response.ok ? judge(JSON.parse(text) as KnownCluster) : `${response.status} ${text}`),
    { ca, headers: apiKey === "" ? {} : { "x-api-key": apiKey } },
  );
}

async function get(
  url: string,
  judge: (response: Response, text: string) => string | undefined,
  { ca, headers = {} }: { readonly ca?: string | undefined; readonly headers?: Readonly<Record<string, string>> },
): Promise<string | undefined> {
  try {
    const response = await trustedFetch(ca)(url, { headers, signal: AbortSignal.timeout(pollTimeoutMs) });
    return judge(response, await response.text());
  } catch (error) {
    // The node is not listening yet, or is too busy.
    const { message, cause } = error as { readonly message: string; readonly cause?: NodeJS.ErrnoException };
    return cause?.code === "ECONNREFUSED" ? "it is still starting" : (cause?.message ?? message);
  }
}

/**
 * Polls until the condition holds. The deadline uses the clock, because an unreferenced timeout signal may be collected
 * before it fires.
 * @returns undefined if it holds, otherwise the last reason why not
 */
export async function poll(
  question: Question,
  until: { readonly endsAt: number; readonly gaveUp: AbortSignal },
): Promise<string | undefined> {
  let last: string | undefined = "it did not answer";
  while (!until.gaveUp.aborted && performance.now() < until.endsAt) {
    last = await question();
    if (last === undefined) return undefined;
    await pause(pollMs);
  }
  return last;
}

export interface NodeWait {
  /** The awaited condition, as a verb for the error message. */
  readonly what: string;
  readonly question: Question;
  readonly withinMs: number;
  /** Aborts the wait early. */
  readonly late: AbortSignal | undefined;
}

/** Waits for a condition. @throws LaunchError if the node exits first, takes too long, or is late */
export async function waitForNode(node: NodeRun, { what, question, withinMs, late }: NodeWait): Promise<void> {
  const endsAt = performance.now() + withinMs;
  const settled = new AbortController();
  const gaveUp = late === undefined ? settled.signal : AbortSignal.any([settled.signal, late]);
  const exited = node.exited.then((exit) => {
    throw new LaunchError(describeExit(exit), exit.lastLines);
  });
  try {
    const last = await Promise.race([exited, poll(question, { endsAt, gaveUp })]);
    if (last === undefined) return;
    throw new LaunchError(`node ${node.id} does not ${what}: ${last}; its log is ${node.logPath}`, node.lastLines());
  } finally {
    settled.abort();
  }
}
