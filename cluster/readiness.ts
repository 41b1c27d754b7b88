import { setTimeout as pause } from "node:timers/promises";
import { trustedFetch } from "../src/client/rest/fetch.js";
import { LaunchError } from "./launch-error.js";
import { describeExit, type NodeRun } from "./node-process.js";

/** Checks once. @returns undefined if the condition holds, otherwise why not */
export type Question = () => Promise<string | undefined>;

/** Seldom enough to leave the processor to the nodes that are waited for. */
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

/** What a node tells about its cluster. */
export interface KnownCluster {
  readonly ready: boolean;
  /** A leader is known, and a quorum in touch. */
  readonly healthy: boolean;
  readonly nodes: readonly KnownMember[];
}

/** A node's origin, and a key that its client calls are open to; "" where they need none. */
export interface NodeAccess {
  readonly origin: string;
  readonly apiKey: string;
  /** Of its certificate, in PEM; undefined: it speaks without TLS. */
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

/** What the node tells of its cluster, whether it serves or not; undefined if it does not answer. */
export async function clusterReportedBy(asked: NodeAccess): Promise<KnownCluster | undefined> {
  let report: KnownCluster | undefined;
  await getCluster(asked, (cluster) => {
    report = cluster;
    return undefined;
  });
  return report;
}

/** What the node knows of its cluster; undefined as long as it does not serve. */
async function clusterAt(asked: NodeAccess): Promise<KnownCluster | undefined> {
  const report = await clusterReportedBy(asked);
  return report?.ready === true ? report : undefined;
}

/** As one of these nodes knows it that serves, one in touch with a quorum if there is any; undefined if none serves. */
export async function clusterKnownTo(asked: readonly NodeAccess[]): Promise<KnownCluster | undefined> {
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
    // Not listening yet, or too busy: the next poll tells.
    const { message, cause } = error as { readonly message: string; readonly cause?: NodeJS.ErrnoException };
    return cause?.code === "ECONNREFUSED" ? "it is still starting" : (cause?.message ?? message);
  }
}

/**
 * Asks until it is so. A deadline by the clock: a timeout signal that nothing else holds may be collected before it fires.
 * @returns undefined if it is so, else what stood against it last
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

export interface Coming {
  /** What is asked, as a verb. */
  readonly what: string;
  readonly question: Question;
  readonly withinMs: number;
  /** Aborts the wait early. */
  readonly late: AbortSignal | undefined;
}

/** @throws LaunchError if the node ends before, takes too long, or is late */
export async function comesTo(node: NodeRun, { what, question, withinMs, late }: Coming): Promise<void> {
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
