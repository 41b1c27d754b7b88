import { isMember } from "./peers.js";
import { isVoter, tally } from "./quorum.js";
import {
  becomeCandidate,
  becomeFollower,
  becomeLeader,
  becomePreCandidate,
  restartElectionTimer,
  setHardState,
} from "./roles.js";
import {
  type Candidate,
  type CoreState,
  drawElectionTimeout,
  isHardStateDurable,
  leaderOf,
  type PreVotes,
  type Role,
  sendWhenDurable,
} from "./state.js";
import type { NodeId, TimeoutNow, VoteReply, VoteRequest } from "./types.js";

/** The longest wait for a vote to reach the disk, in election timeouts. */
const VOTE_WRITE_TIMEOUTS_MAX = 8;

/**
 * Handles an election timeout. If a vote is still being written, the node waits for it: a new term would waste that
 * vote, and on a slow disk every later one too.
 */
export function electionTimedOut(state: CoreState): void {
  if (isHardStateDurable(state)) startPreVote(state);
  else restartElectionTimer(state);
}

/** Asks first whether an election could be won (PreVote, §9.6). */
export function startPreVote(state: CoreState): void {
  const { role } = state;
  if (!mayStand(state)) {
    // Non-voters check again later, because the configuration may change.
    restartElectionTimer(state);
    return;
  }
  if (role.name === "candidate") preVoteAgain(state, role);
  else becomePreCandidate(state);
  if (countPreVotes(state)) return;
  for (const peer of otherVoters(state)) {
    state.effects.send.push(voteRequest(state, { to: peer, preVote: true, leadershipTransfer: false }));
  }
}

/**
 * Voters stand; learners and strangers never do (§4.2.1). A voter whose removal is in its log stands
 * until it knows that the removal has committed, without counting itself: until then it may be the
 * only one that the others can elect (§4.2.2, a removed leader of two).
 */
function mayStand({ log, commitIndex, options, abstains }: CoreState): boolean {
  if (abstains) return false;
  const { configuration, configurationIndex } = log;
  if (isMember(configuration, options.id)) return isVoter(configuration, options.id);
  return configurationIndex > commitIndex && isVoter(log.configurationAt(configurationIndex - 1), options.id);
}

function preVoteAgain(state: CoreState, role: Candidate): void {
  role.preVotes = new Map([[state.options.id, true]]);
  restartElectionTimer(state);
}

/** Undefined unless a PreVote is in progress. */
export function preVotesOf(role: Role): PreVotes | undefined {
  return role.name === "preCandidate" || role.name === "candidate" ? role.preVotes : undefined;
}

function startElection(state: CoreState, options: { leadershipTransfer: boolean }): void {
  becomeCandidate(state, options.leadershipTransfer ? "leadership was handed over" : "the PreVote was won");
  const { leadershipTransfer } = options;
  for (const peer of otherVoters(state)) {
    sendWhenDurable(state, voteRequest(state, { to: peer, preVote: false, leadershipTransfer }));
  }
}

function otherVoters(state: CoreState): NodeId[] {
  return state.log.voters.filter((id) => id !== state.options.id);
}

function voteRequest(
  state: CoreState,
  request: { to: NodeId; preVote: boolean; leadershipTransfer: boolean },
): VoteRequest {
  return {
    type: "voteRequest",
    from: state.options.id,
    ...request,
    // A PreVote asks about the term that the election would have, and changes nothing here.
    term: request.preVote ? state.term + 1 : state.term,
    lastLogIndex: state.log.lastIndex,
    lastLogTerm: state.log.lastTerm,
  };
}

/** Resumes the election once term and vote are durable. */
export function hardStatePersisted(state: CoreState): void {
  if (!isHardStateDurable(state)) return;
  const { role, votedFor, options } = state;
  if (votedFor !== undefined && role.name !== "leader") letVotesArrive(state);
  if (role.name === "candidate") {
    // Its own vote counts once it is on disk, like any other. A voter that is alone would otherwise lead a term that a
    // crash lets it forget, and use for other entries (Log Matching).
    role.votes.set(options.id, true);
    countVotes(state, role);
  }
  // Leave it to the next tick: after a stall, messages from the leader may be waiting to be read.
  if (state.preVotesOnceDurable && role.name === "follower" && votedFor === undefined)
    state.electionDeadline = state.now;
  state.preVotesOnceDurable = false;
}

/**
 * The vote is only sent now. Voters start writing when the request arrives and may take as long as this disk did, so a
 * candidate waits that long before another election. A node that voted for another doesn't extend its wait: the others
 * were asked at the same time, its own slow write may be an exception, and it may be the only node that can still win.
 */
function letVotesArrive(state: CoreState): void {
  const othersWriteMs = state.votedFor === state.options.id ? voteWriteMs(state) : 0;
  const patienceMs = othersWriteMs + drawElectionTimeout(state);
  state.electionDeadline = Math.max(state.electionDeadline, state.now + patienceMs);
}

function countVotes(state: CoreState, { votes }: Candidate): void {
  const result = tally(state.log.voters, votes);
  if (result === "won") becomeLeader(state);
  if (result === "lost") becomeFollower(state, undefined, "a majority refused");
}

/** Returns whether the count was decisive. */
function countPreVotes(state: CoreState): boolean {
  const { role } = state;
  const preVotes = preVotesOf(role);
  const result = preVotes === undefined ? "open" : tally(state.log.voters, preVotes);
  if (result === "open") return false;
  if (result === "won") startElection(state, { leadershipTransfer: false });
  // A refused PreVote for the next term doesn't end the candidacy in this one.
  else if (role.name === "candidate") role.preVotes = undefined;
  else becomeFollower(state, undefined, "a majority refused");
  return true;
}

/**
 * A leader heard within the minimum election timeout counts as alive, so that a server that missed heartbeats, or was
 * removed, can't depose it (§4.2.3).
 */
export function trustsItsLeader(state: CoreState): boolean {
  if (state.role.name === "leader") return true;
  return leaderOf(state) !== undefined && state.now - state.leaderHeardAt < state.options.electionTimeoutMs;
}

/** The leader's connection broke: it is not trusted any more, and a PreVote comes after one or two heartbeats. */
export function suspectLeader(state: CoreState): void {
  const { electionTimeoutMs, heartbeatMs } = state.options;
  const patienceMs = (drawElectionTimeout(state) / electionTimeoutMs) * heartbeatMs;
  state.leaderHeardAt = Number.NEGATIVE_INFINITY;
  state.electionDeadline = Math.min(state.electionDeadline, state.now + patienceMs);
}

/**
 * Restarts the election timer after a local stall. A stall explains the leader's silence, but not a broken connection.
 */
export function excuseSilence(state: CoreState): void {
  if (!suspectsLeader(state)) restartElectionTimer(state);
}

function suspectsLeader(state: CoreState): boolean {
  return (
    state.role.name === "follower" && leaderOf(state) !== undefined && state.leaderHeardAt === Number.NEGATIVE_INFINITY
  );
}

/**
 * Answers a PreVote; term and vote stay as they are. A node stays silent while its vote or a new term is being written:
 * a later term would overtake that write.
 */
export function receivePreVote(state: CoreState, request: VoteRequest): void {
  const { log, term, options } = state;
  if (!isHardStateDurable(state)) return;
  const candidateLast = { index: request.lastLogIndex, term: request.lastLogTerm };
  const granted = request.term > term && log.isUpToDate(candidateLast) && !trustsItsLeader(state);
  if (granted) giveWay(state, request);
  // A spare peer's log is usually behind. It can't win, so this node stands now instead of waiting for its own timer.
  else if (request.term > term && suspectsLeader(state)) state.electionDeadline = state.now;
  state.effects.send.push({
    type: "voteReply",
    from: options.id,
    to: request.from,
    preVote: true,
    granted,
    // A refusal carries our own term, so that a candidate left behind catches up.
    term: granted ? request.term : term,
  });
}

/**
 * A node that was granted a PreVote first writes its own vote, then asks for this node's. Standing meanwhile would split
 * the votes, in every term if a write takes longer than the spread of election timeouts. So this node waits for one write,
 * but only once per term, so that a candidate that can't win doesn't block the election.
 */
function giveWay(state: CoreState, { from, term }: VoteRequest): void {
  if (term <= state.gaveWayInTerm) return;
  state.gaveWayInTerm = term;
  // Two PreVotes that cross would both be won, and the election split: the higher id withdraws.
  if (state.role.name === "preCandidate" && from < state.options.id)
    becomeFollower(state, undefined, "gave way to another");
  const patienceMs = 2 * state.options.heartbeatMs + 1.5 * voteWriteMs(state);
  state.electionDeadline = Math.max(state.electionDeadline, state.now + patienceMs);
}

/** How long to allow for writing a vote. It is capped, because one very slow write says little about the next. */
function voteWriteMs({ options, writeMs }: CoreState): number {
  return Math.min(writeMs, VOTE_WRITE_TIMEOUTS_MAX * options.electionTimeoutMs);
}

/**
 * Answers a candidate of the current term. The candidate need not be in this node's configuration, which may be out of
 * date (§4.1).
 */
export function receiveVoteRequest(state: CoreState, request: VoteRequest): void {
  const { log, options, role } = state;
  const candidateLast = { index: request.lastLogIndex, term: request.lastLogTerm };
  const voteIsFree = state.votedFor === request.from || (state.votedFor === undefined && role.name !== "leader");
  const granted = voteIsFree && leaderOf(state) === undefined && log.isUpToDate(candidateLast);
  if (granted) {
    if (state.votedFor === undefined) setHardState(state, state.term, request.from);
    becomeFollower(state, undefined, "voted for another");
    restartElectionTimer(state);
  }
  sendWhenDurable(state, {
    type: "voteReply",
    from: options.id,
    to: request.from,
    preVote: false,
    granted,
    term: state.term,
  });
}

export function receiveVoteReply(state: CoreState, reply: VoteReply): void {
  if (reply.preVote) {
    receivePreVoteReply(state, reply);
    return;
  }
  const { role } = state;
  if (role.name !== "candidate") return;
  if (!role.votes.has(reply.from)) role.votes.set(reply.from, reply.granted);
  countVotes(state, role);
}

function receivePreVoteReply(state: CoreState, reply: VoteReply): void {
  const preVotes = preVotesOf(state.role);
  if (preVotes === undefined || (reply.granted && reply.term !== state.term + 1)) return;
  if (!preVotes.has(reply.from)) preVotes.set(reply.from, reply.granted);
  countPreVotes(state);
}

/** The leader hands over: stand at once, without a PreVote (§3.10). */
export function receiveTimeoutNow(state: CoreState, message: TimeoutNow): void {
  if (leaderOf(state) !== message.from || !mayStand(state)) return;
  startElection(state, { leadershipTransfer: true });
}
