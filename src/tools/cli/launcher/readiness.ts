import { setTimeout as pause } from "node:timers/promises";
import { trustedFetch } from "../../../client/rest/fetch.js";
import { askCluster, majority } from "../../../raft/host.js";
import { LaunchError } from "./errors.js";
import { describeExit, type NodeRun } from "./node-process.js";

/** The time limit for removing a node that never served. It is short, because the user is waiting. */
const withdrawalMs = 5000;

/**
 * Whether to stop a node before or after removing it from the cluster. Stopping first lets it finish its calls, but
 * then the others must commit the removal without its vote. If they are too few for that (with two voters, or another
 * one down), it is removed first, and its calls in progress may fail.
 */
export type RemovalOrder = "stop first" | "remove first";

/** Whether a node's process is known to have exited, which its peers may not have noticed yet. */
export type IsDown = (id: number) => boolean;

/** Why the membership can't be changed now; undefined if it can. */
export function whyNoQuorum(known: KnownCluster | undefined, isDown: IsDown): string | undefined {
  if (known === undefined) return "no node is ready";
  const voters = listVoters(known);
  const isDecided = known.healthy && reachableVoters(voters, isDown).length >= majority(voters.length);
  return isDecided ? undefined : "there is no leader with a quorum";
}

/**
 * Chooses the order. Call this before stopping the node: if it were stopped but couldn't be removed, the cluster might
 * lose its quorum.
 * @throws LaunchError if the remaining voters would have no majority
 */
export function removalOrder(id: number, known: KnownCluster | undefined, isDown: IsDown): RemovalOrder {
  const stays = `node ${id} was not removed`;
  if (known?.healthy !== true) throw new LaunchError(`${stays}: ${whyNoQuorum(known, isDown)}`);
  const voters = listVoters(known);
  if (voters.every((voter) => voter.id !== id)) return "stop first";
  const left = voters.filter((voter) => voter.id !== id);
  if (left.length === 0) throw new LaunchError(`${stays}: it is the last voter`);
  const others = reachableVoters(left, isDown);
  if (others.length >= majority(voters.length)) return "stop first";
  if (others.length >= majority(left.length)) return "remove first";
  const unreachable = left.filter((voter) => !others.includes(voter)).map((voter) => voter.id);
  throw new LaunchError(
    `${stays}: only ${others.length} of the ${left.length} remaining voters ${others.length === 1 ? "is" : "are"} reachable, ` +
      `which is not a majority. First start ${nodes(unreachable)}, or remove any that are permanently lost`,
  );
}

function listVoters({ nodes: members }: KnownCluster): readonly KnownMember[] {
  return members.filter(({ kind }) => kind === "voter");
}

function reachableVoters(voters: readonly KnownMember[], isDown: IsDown): readonly KnownMember[] {
  return voters.filter((voter) => voter.reachable && !isDown(voter.id));
}

function nodes(ids: readonly number[]): string {
  return `node${ids.length === 1 ? "" : "s"} ${ids.join(", ")}`;
}

/** The members to send membership requests to. */
export interface OtherMembers {
  /** Their peer addresses. */
  readonly addresses: readonly string[];
  /** The certificates to present to them; undefined without TLS. */
  readonly tlsDir: string | undefined;
}

/**
 * Has the leader remove a node, unless it is already gone.
 * @returns the remaining members
 * @throws LaunchError with the reason
 */
export async function removeMember(id: number, others: OtherMembers, deadlineMs: number): Promise<readonly number[]> {
  const result = await askCluster({ kind: "remove", nodeId: id }, { ...others, deadlineMs });
  if (result.kind === "done") return result.reply.configuration?.members.map((member) => member.id) ?? [];
  const why = result.kind === "refused" ? result.reply.reason : result.why;
  // The reason becomes part of another sentence.
  throw new LaunchError(why.replace(/\.$/, ""));
}

/** Removes a node that was stopped while joining, if it is a member. @returns the outcome as a sentence */
export async function withdraw(id: number, others: OtherMembers): Promise<string> {
  const stopped = `Node ${id} was stopped and won't be restarted`;
  try {
    await removeMember(id, others, withdrawalMs);
    return `${stopped}; it is not a member.`;
  } catch (error) {
    if (!(error instanceof LaunchError)) throw error;
    return (
      `${stopped}; it may or may not be a member (${error.message}). Once the cluster has a quorum, ` +
      `check with folio members, and remove it with folio members remove ${id}.`
    );
  }
}

/** Checks once. @returns undefined if the condition holds, otherwise why not */
export type Condition = () => Promise<string | undefined>;

/** Long enough that polling doesn't take CPU time from the nodes that are starting. */
const pollMs = 100;
const pollTimeoutMs = 2000;
/** How long to keep asking if no node is in contact with a quorum, since an election may be under way. */
const quorumMs = 5000;

/** Whether the node at this origin serves. */
export function serves(origin: string, ca?: string): Condition {
  const check = (response: Response, text: string) => (response.ok ? undefined : parseReason(response, text));
  return () => get(`${origin}/ready`, check, { ca });
}

/** The node's reason, without the JSON around it. */
function parseReason({ status }: Response, text: string): string {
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
  /** Some node can issue numbers, so a leader is in contact with a quorum. */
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
export function isVoter(access: NodeAccess, id: number): Condition {
  return () =>
    getCluster(access, ({ nodes }) => {
      const kind = nodes.find((node) => node.id === id)?.kind;
      return kind === "voter" ? undefined : `it is ${kind === undefined ? "not a member yet" : `still a ${kind}`}`;
    });
}

/** A node's view of its cluster, whether it serves or not; undefined if it doesn't respond. */
export async function fetchClusterView(access: NodeAccess): Promise<KnownCluster | undefined> {
  let report: KnownCluster | undefined;
  await getCluster(access, (cluster) => {
    report = cluster;
    return undefined;
  });
  return report;
}

/** A node's view of its cluster; undefined while it doesn't serve. */
async function clusterAt(access: NodeAccess): Promise<KnownCluster | undefined> {
  const report = await fetchClusterView(access);
  return report?.ready === true ? report : undefined;
}

/** The view of a serving node, preferably one in contact with a quorum; undefined if none serves. */
export async function fetchBestClusterView(access: readonly NodeAccess[]): Promise<KnownCluster | undefined> {
  const endsAt = performance.now() + quorumMs;
  for (;;) {
    const views = await Promise.all(access.map((one) => clusterAt(one)));
    const known = views.find((result) => result?.healthy === true);
    if (known !== undefined) return known;
    if (performance.now() >= endsAt) return views.find((result) => result !== undefined);
    await pause(pollMs);
  }
}

function getCluster({ origin, apiKey, ca }: NodeAccess, check: (report: KnownCluster) => string | undefined) {
  return get(
    `${origin}/api/v1/cluster`,
    (response, text) => (response.ok ? check(JSON.parse(text) as KnownCluster) : `${response.status} ${text}`),
    { ca, headers: apiKey === "" ? {} : { "x-api-key": apiKey } },
  );
}

async function get(
  url: string,
  check: (response: Response, text: string) => string | undefined,
  { ca, headers = {} }: { readonly ca?: string | undefined; readonly headers?: Readonly<Record<string, string>> },
): Promise<string | undefined> {
  try {
    const response = await trustedFetch(ca)(url, { headers, signal: AbortSignal.timeout(pollTimeoutMs) });
    return check(response, await response.text());
  } catch (error) {
    // The node is not listening yet, or is too busy.
    const { message, cause } = error as { readonly message: string; readonly cause?: NodeJS.ErrnoException };
    return cause?.code === "ECONNREFUSED" ? "it is still starting" : (cause?.message ?? message);
  }
}

/**
 * Polls until the condition holds. The deadline is compared with the clock, because an unreferenced AbortSignal.timeout
 * may be garbage-collected before it fires.
 * @returns undefined if it holds, otherwise the last reason why not
 */
export async function poll(
  condition: Condition,
  until: { readonly endsAt: number; readonly gaveUp: AbortSignal },
): Promise<string | undefined> {
  let last: string | undefined = "no response";
  while (!until.gaveUp.aborted && performance.now() < until.endsAt) {
    last = await condition();
    if (last === undefined) return undefined;
    await pause(pollMs);
  }
  return last;
}

export interface NodeWait {
  /** The awaited condition, as a verb for the error message. */
  readonly what: string;
  readonly condition: Condition;
  readonly withinMs: number;
  /** Aborts the wait early. */
  readonly late: AbortSignal | undefined;
}

/** Waits for a condition. @throws LaunchError if the node exits first, takes too long, or is late */
export async function waitForNode(node: NodeRun, { what, condition, withinMs, late }: NodeWait): Promise<void> {
  const endsAt = performance.now() + withinMs;
  const settled = new AbortController();
  const gaveUp = late === undefined ? settled.signal : AbortSignal.any([settled.signal, late]);
  const exited = node.exited.then((exit) => {
    throw new LaunchError(describeExit(exit), exit.lastLines);
  });
  try {
    const last = await Promise.race([exited, poll(condition, { endsAt, gaveUp })]);
    if (last === undefined) return;
    throw new LaunchError(`node ${node.id} failed to ${what}: ${last}; its log is ${node.logPath}`, node.lastLines());
  } finally {
    settled.abort();
  }
}

/** A member that doesn't serve while the others do. */
export interface Absence {
  readonly id: number;
  /** The reason, including the node's last output. */
  readonly why: string;
}

/** The outcome of waiting for a node. "out": it is no longer a member, and doesn't count. */
export type StartOutcome = "serves" | "out";

export interface Waiting {
  readonly ids: readonly number[];
  /** How many of this many members must serve. */
  readonly needed: (members: number) => number;
  /** Rejects with LaunchError if the node is a member and exits, takes too long, or is late. */
  readonly outcome: (id: number, late: AbortSignal) => Promise<StartOutcome>;
  /** How long the others may take once enough serve. */
  readonly lateMs: number;
}

/**
 * Waits until all nodes serve, or enough do and the others are late.
 * @returns the members that don't serve
 * @throws LaunchError as soon as too few can
 */
export async function waitForEnough({ ids, needed, outcome, lateMs }: Waiting): Promise<readonly Absence[]> {
  const late = new AbortController();
  const absent: Absence[] = [];
  let members = ids.length;
  let serving = 0;
  let timer: NodeJS.Timeout | undefined;
  const settled = async (id: number): Promise<void> => {
    try {
      if ((await outcome(id, late.signal)) === "serves") serving += 1;
      else members -= 1;
    } catch (error) {
      if (!(error instanceof LaunchError)) throw error;
      absent.push({ id, why: error.message });
      if (members - absent.length < needed(members)) throw new LaunchError(absent.map(({ why }) => why).join("\n"));
    }
    if (serving >= needed(members)) timer ??= setTimeout(() => late.abort(), lateMs);
  };
  try {
    await Promise.all(ids.map((id) => settled(id)));
    return absent;
  } finally {
    clearTimeout(timer);
    late.abort();
  }
}

/** Whether a node that isn't serving is still a member, according to the running nodes. */
export type MembershipStatus = "member" | "out" | "not known yet";

/**
 * One other node's view of whether the node ("it") is a member. "may serve without it": the other node isn't serving
 * yet and doesn't list it, so ask again. "nothing": the answer gives no reason to think that it was removed.
 */
type PeerView = "serves with it" | "serves without it" | "may serve without it" | "nothing";

/**
 * Asks the other nodes whether this one is still a member. A serving node's answer is final. If none serves yet, the
 * result is "not known yet", unless all of them list it as a member. With no other node running, it counts as a member.
 */
export async function checkMembership(id: number, others: readonly NodeAccess[]): Promise<MembershipStatus> {
  const views = await Promise.all(others.map((other) => askPeer(other, id)));
  if (views.includes("serves with it")) return "member";
  if (views.includes("serves without it")) return "out";
  return views.includes("may serve without it") ? "not known yet" : "member";
}

/** Asks another node whether it is serving, and whether its member list includes node `id`. */
async function askPeer(other: NodeAccess, id: number): Promise<PeerView> {
  const report = await fetchClusterView(other);
  // If the other node is serving and still doesn't report its members, asking again wouldn't help.
  if (report === undefined)
    return (await serves(other.origin, other.ca)()) === undefined ? "nothing" : "may serve without it";
  const isListed = report.nodes.some((node) => node.id === id);
  if (report.ready) return isListed ? "serves with it" : "serves without it";
  return isListed ? "nothing" : "may serve without it";
}

/**
 * Polls until it is known whether the node was removed.
 * @param others the running nodes, read again for each poll
 * @param isOver checked before each poll; if it returns true, the node counts as a member
 */
export async function isOut(
  id: number,
  { others, isOver }: { readonly others: () => readonly NodeAccess[]; readonly isOver: () => boolean },
): Promise<boolean> {
  for (;;) {
    const status = await checkMembership(id, others());
    if (status !== "not known yet") return status === "out";
    if (isOver()) return false;
    await pause(pollMs);
  }
}
