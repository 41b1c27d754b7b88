import { explain } from "../../causes.js";
import { voterIds } from "../../core/quorum.js";
import type { LogIndex, NodeId } from "../../core/types.js";
import type { StateStore } from "../../storage/state-store.js";
import type { Confirmation, PeerStatus, StateDigest } from "../../transport/transport.js";
import type { ReplicaContext } from "../lifecycle.js";
import { LIMITS } from "../options.js";
import type { StateDivergence } from "../ports.js";
import type { Closure } from "../requests/gate.js";
import { Comparison, type Difference, type Electorate, type SavedComparison, setBounded } from "./comparison.js";

/** The two digests: a running hash of the applied entries and their results, and an occasional hash of all rows. */
const KINDS = ["entries", "rows"] as const;
type Kind = (typeof KINDS)[number];

interface Digest {
  readonly index: LogIndex;
  /** In hexadecimal. */
  readonly hash: string;
}

/** The results of this node's state checks. It is stored as JSON with every flush, and is in no snapshot. */
interface Note {
  /** The digest at the flush that the note was written with. */
  readonly applied: Digest;
  readonly rowsDigest: Digest | undefined;
  readonly entries: SavedComparison;
  readonly rows: SavedComparison;
  /** The last entry of the snapshot that this state began with, until both digests have confirmed it; otherwise 0. */
  copiedIndex: LogIndex;
  /** The entries with failed commands that no majority has confirmed. */
  failures: { readonly first: LogIndex; readonly last: LogIndex } | undefined;
  /** The newest applied entry when the node stopped serving; undefined while it serves. */
  silentSince: LogIndex | undefined;
  /** Set once a majority contradicts this node. */
  out: (StateDivergence & { readonly reason: string }) | undefined;
}

const UNCONFIRMED: Confirmation = { confirmedIndex: 0, ruling: 0 };
const NOT_COMPARED: SavedComparison = { ...UNCONFIRMED, undecided: [] };

/**
 * Compares this node's digests with its peers', and closes the gate while its state may be wrong. The state is in doubt
 * while a voter's digest differs, or a command has thrown here, and no majority has decided yet. The node is out once a
 * majority has a different state. Installing a snapshot creates a new instance. README.md in this folder has the rules.
 */
export class StateCheck {
  readonly #context: ReplicaContext;
  readonly #changed: () => void;
  readonly #note: Note;
  readonly #comparisons: Readonly<Record<Kind, Comparison>>;
  /** The newest entries' digests, as a ring. Few are ever compared, so they are computed on demand. */
  readonly #recent: { readonly index: LogIndex; readonly compute: () => Uint8Array }[] = [];
  /** The digests of every 64th entry and of the rows, which reach further back. */
  readonly #kept: Readonly<Record<Kind, Map<LogIndex, string>>> = { entries: new Map(), rows: new Map() };
  readonly #newestKept: Partial<Record<Kind, Digest>> = {};
  readonly #undecided: Record<Kind, readonly Difference[]> = { entries: [], rows: [] };
  /** The peers that report that a majority contradicts their state. */
  readonly #outPeers = new Set<NodeId>();
  /**
   * The newest row digest of each peer that is unready and hasn't had that digest confirmed. Two that differ indicate a
   * tie.
   */
  readonly #unconfirmedRows = new Map<NodeId, Digest>();
  /** When the current doubt began, in monotonic ms. */
  #doubtSince: number | undefined;
  /** The reason that the gate was last closed with; "" while it is open. */
  #reason = "";
  #isRejecting = false;

  /** @param changed called when the result changes, so that the peers are told at once and the next flush saves it */
  constructor(context: ReplicaContext, changed: () => void) {
    this.#context = context;
    this.#changed = changed;
    const { observer } = context.ports;
    const note = readNote(context);
    this.#note = note;
    this.#comparisons = { entries: this.#comparison("entries"), rows: this.#comparison("rows") };
    this.#remember(context.replicated.applied.index);
    if (note.rowsDigest !== undefined) this.#keep("rows", note.rowsDigest);
    this.#comparisons.rows.taken(note.rowsDigest?.index ?? 0);
    for (const what of KINDS) for (const found of note[what].undecided) observer.stateDiverged({ ...found, what });
    if (note.out !== undefined) observer.stateDiverged(note.out);
    this.judge();
  }

  #comparison(what: Kind): Comparison {
    const options = {
      isCumulative: what === "entries",
      reportsKept: LIMITS.digestsKept,
      digestAt: (index: LogIndex) => this.#digestAt(what, index),
      found: (difference: Difference) => {
        this.#context.ports.observer.stateDiverged({ ...difference, what });
        this.#changed();
      },
    };
    return new Comparison(options, this.#note[what]);
  }

  #digestAt(what: Kind, index: LogIndex): string | undefined {
    const recent = what === "entries" ? this.#recent[index % LIMITS.recentDigestsKept] : undefined;
    return recent?.index === index ? toHex(recent.compute()) : this.#kept[what].get(index);
  }

  /** A majority contradicts this node. */
  get isOut(): boolean {
    return this.#note.out !== undefined;
  }

  /** The fields of this node's status message. */
  get reported(): Pick<PeerStatus, "stateDigest" | "rowsDigest" | "stateReport"> {
    const { entries, rows } = this.#newestKept;
    const { index } = this.#context.replicated.applied;
    return {
      ...(entries === undefined ? {} : { stateDigest: toWire(entries) }),
      ...(rows === undefined ? {} : { rowsDigest: toWire(rows) }),
      stateReport: {
        applied: toWire({ index, hash: this.#digestAt("entries", index) ?? "" }),
        entries: this.#comparisons.entries.confirmation,
        rows: this.#comparisons.rows.confirmation,
        copiedIndex: this.#note.copiedIndex,
        out: this.isOut,
      },
    };
  }

  /** Called when a machine throws on a command, before any result of that entry is reported. */
  commandFailed(index: LogIndex): void {
    this.#note.failures = { first: this.#note.failures?.first ?? index, last: index };
    this.judge();
  }

  /** Called after each entry. */
  applied(index: LogIndex): void {
    const wasAwaited = this.#remember(index);
    if (index % LIMITS.digestIntervalEntries === 0) {
      this.#keep("entries", { index, hash: toHex(this.#context.replicated.digest.hash) });
    }
    if (index === this.#note.failures?.last && !this.isOut) this.#changed();
    if (wasAwaited || this.#reason !== "") this.judge();
  }

  /** Keeps the digest of the entry that was just applied. Returns whether a peer's report was waiting for it. */
  #remember(index: LogIndex): boolean {
    this.#recent[index % LIMITS.recentDigestsKept] = { index, compute: this.#context.replicated.captureDigest() };
    return this.#comparisons.entries.taken(index);
  }

  rowsHashed({ index, hash }: StateDigest): void {
    this.#keep("rows", { index, hash: toHex(hash) });
    this.#comparisons.rows.taken(index);
    this.judge();
    this.#changed();
  }

  #keep(what: Kind, digest: Digest): void {
    this.#newestKept[what] = digest;
    setBounded(this.#kept[what], digest.index, digest.hash, LIMITS.digestsKept);
  }

  /** Compares a member's digests. */
  heard(peer: NodeId, { stateDigest, rowsDigest, stateReport, ready }: PeerStatus): void {
    if (stateReport.out) this.#outPeers.add(peer);
    else this.#outPeers.delete(peer);
    const compare = (what: Kind, digest: StateDigest | undefined) => {
      if (digest === undefined) return;
      const { index, hash } = digest;
      const confirmation = stateReport[what];
      const copiedIndex = unconfirmedCopy(stateReport.copiedIndex, confirmation);
      this.#comparisons[what].heard(peer, { ...confirmation, index, hash: toHex(hash), copiedIndex });
    };
    compare("entries", stateDigest);
    compare("entries", stateReport.applied);
    compare("rows", rowsDigest);
    if (!ready && rowsDigest && !stateReport.out && stateReport.rows.confirmedIndex < rowsDigest.index) {
      this.#unconfirmedRows.set(peer, { index: rowsDigest.index, hash: toHex(rowsDigest.hash) });
    } else this.#unconfirmedRows.delete(peer);
    this.judge();
  }

  /** Forgets former members. */
  retain(members: readonly NodeId[]): void {
    for (const what of KINDS) this.#comparisons[what].retain(members);
    for (const peer of this.#outPeers) if (!members.includes(peer)) this.#outPeers.delete(peer);
    for (const peer of this.#unconfirmedRows.keys()) if (!members.includes(peer)) this.#unconfirmedRows.delete(peer);
  }

  /** This node's rows differ from another voter's, and no majority has decided. */
  get isTied(): boolean {
    return !this.isOut && this.#undecided.rows.length > 0;
  }

  /**
   * Whether this node could decide between two other voters whose rows differ. It has no digest at their index, for
   * example because it was restarting, but a new digest from it would count.
   */
  get canBreakTie(): boolean {
    if (this.#unconfirmedRows.size < 2 || this.isOut) return false;
    const { self, voters, copiedIndex } = this.#electorate("rows");
    if (!voters.includes(self) || copiedIndex > 0) return false;
    const { confirmedIndex } = this.#comparisons.rows.confirmation;
    const { applied } = this.#context.replicated;
    const open = voters
      .flatMap((voter) => this.#unconfirmedRows.get(voter) ?? [])
      .filter(({ index }) => index > confirmedIndex && index <= applied.index);
    // The two digests needn't be at the same index. One voter may have taken a tie-breaking digest at an entry that the
    // other applied before it knew of the tie.
    return open.some(({ hash }) => hash !== open[0]?.hash) && open.some(({ index }) => !this.#kept.rows.has(index));
  }

  #electorate(what: Kind): Electorate {
    const { options, replicated } = this.#context;
    const voters = replicated.configuration === undefined ? [] : voterIds(replicated.configuration);
    const copiedIndex = unconfirmedCopy(this.#note.copiedIndex, this.#comparisons[what].confirmation);
    return { self: options.nodeId, voters, copiedIndex, out: this.#outPeers };
  }

  /**
   * Re-evaluates all reports received so far. Also called periodically, because callers only wait `doubtPauseMs` before
   * they are rejected.
   */
  judge(): void {
    const note = this.#note;
    for (const what of KINDS) {
      if (this.isOut) break;
      const { lost, undecided } = this.#comparisons[what].judge(this.#electorate(what));
      this.#undecided[what] = undecided;
      if (lost[0] !== undefined) this.#markDivergent({ ...lost[0], what });
    }
    const { entries } = this.#comparisons;
    const { confirmedIndex } = entries.confirmation;
    const electorate = this.#electorate("entries");
    if (note.copiedIndex > 0 && electorate.copiedIndex === 0 && this.#electorate("rows").copiedIndex === 0) {
      note.copiedIndex = 0;
      this.#changed();
    }
    if (note.failures !== undefined && electorate.voters.length > 0) {
      const { first, last } = note.failures;
      if (Math.max(confirmedIndex, entries.agreedByMajority(electorate, first)) >= last) note.failures = undefined;
    }
    this.#setGate();
  }

  #markDivergent(divergence: StateDivergence): void {
    const { what, index, peer } = divergence;
    const first = this.#comparisons[what].confirmation.confirmedIndex + 1;
    const last = this.#note.silentSince ?? this.#context.replicated.applied.index;
    const responses =
      first <= last
        ? `Its responses for entries ${first} to ${last} may have been wrong.`
        : `It sent no responses after entry ${last}.`;
    const finding = `This node's state (${what}) differs from the majority's, including node ${peer}'s, at entry ${index}. ${responses}`;
    this.#note.out = { ...divergence, reason: explain("stateOutvoted", { finding }) };
  }

  #setGate(): void {
    const { gate, replicated } = this.#context;
    const { clock, observer } = this.#context.ports;
    const reason = this.#note.out?.reason ?? this.#doubt();
    const now = clock.monotonic();
    this.#doubtSince = reason === "" ? undefined : (this.#doubtSince ?? now);
    this.#note.silentSince = reason === "" ? undefined : (this.#note.silentSince ?? replicated.applied.index);
    // A majority usually confirms the state within a round trip, so let callers wait briefly before rejecting them.
    const isBrief = now - (this.#doubtSince ?? now) < LIMITS.doubtPauseMs;
    // "pause" makes callers wait, "answers" rejects new calls and withholds results, and "all" also discards those.
    const scope: Closure["scope"] = this.isOut ? "all" : isBrief ? "pause" : "answers";
    gate.set("stateDisputed", reason === "" ? undefined : { scope, reason });
    const isRejecting = scope !== "pause";
    if (isRejecting && (!this.#isRejecting || reason !== this.#reason)) observer.notice("error", reason);
    if (this.#isRejecting && !isRejecting)
      observer.notice("info", "This node's state is confirmed. It is serving requests again.");
    if (reason !== this.#reason) this.#changed();
    this.#isRejecting = isRejecting;
    this.#reason = reason;
  }

  /** Why this node's state may be wrong; "" if nothing suggests that. */
  #doubt(): string {
    for (const what of KINDS) {
      const differences = this.#undecided[what];
      if (differences.length === 0) continue;
      const peers = differences.map(({ peer }) => `node ${peer}`).join(" and ");
      const index = Math.min(...differences.map((difference) => difference.index));
      const finding = `This node's state (${what}) differs from that of ${peers} at entry ${index}, and no majority has decided which is right.`;
      return explain("stateUndecided", { finding });
    }
    const { failures } = this.#note;
    if (failures === undefined) return "";
    const finding = `A command failed on this node at entry ${failures.first}, and no majority has confirmed the failure.`;
    return explain("stateUndecided", { finding });
  }

  /** Marks this node's state as trusted, for an operator. Returns why that was rejected; undefined on success. */
  trust(): string | undefined {
    const { nodeId } = this.#context.options;
    const { observer } = this.#context.ports;
    const { out, failures } = this.#note;
    if (this.#reason === "") return `Node ${nodeId}'s state is not disputed, so there is nothing to resolve.`;
    // A contradicted state can only be trusted on a sole voter: after `folio recover --new-cluster`, it may be the only
    // one left.
    if (out !== undefined && this.#electorate("entries").voters.some((voter) => voter !== nodeId)) {
      return explain("trustRejected", { nodeId });
    }
    for (const what of KINDS) {
      const isOpen = this.#undecided[what].length > 0 || (what === "entries" && failures !== undefined);
      if (isOpen || out?.what === what) this.#comparisons[what].trust();
    }
    this.#note.out = undefined;
    observer.notice(
      "warn",
      "An operator marked this node's state as trusted. Nodes that differ from it will stop serving.",
    );
    this.judge();
    return undefined;
  }

  /** Puts the note into the flush that is about to start. */
  save(): void {
    const { index, hash } = this.#context.replicated.digest;
    const saved = (what: Kind) => ({
      ...this.#comparisons[what].confirmation,
      undecided: this.isOut ? [] : this.#undecided[what],
    });
    const note: Note = {
      ...this.#note,
      applied: { index, hash: toHex(hash) },
      rowsDigest: this.#newestKept.rows,
      entries: saved("entries"),
      rows: saved("rows"),
    };
    this.#context.ports.state.writeNote(Buffer.from(JSON.stringify(note)));
  }
}

/**
 * The last entry of the snapshot that a state came from, or 0 once this kind of digest is confirmed that far. The two
 * kinds are tracked separately, because a matching digest of the entries doesn't rule out damaged rows.
 */
function unconfirmedCopy(copiedIndex: LogIndex, { confirmedIndex }: Confirmation): LogIndex {
  return copiedIndex > confirmedIndex ? copiedIndex : 0;
}

/** Whether a stopped node's state was known to be wrong or was in doubt; undefined if neither. */
export function savedSuspicion(state: Pick<StateStore, "readNote">): "out" | "doubt" | undefined {
  const note = parseNote(state.readNote());
  if (note?.out !== undefined) return "out";
  return note?.silentSince === undefined ? undefined : "doubt";
}

function parseNote(bytes: Uint8Array | undefined): Note | undefined {
  return bytes === undefined || bytes.length === 0 ? undefined : JSON.parse(Buffer.from(bytes).toString());
}

/** A state without a note is new or was written by an older version. One with an empty note came as a snapshot. */
function readNote({ ports, replicated }: ReplicaContext): Note {
  const bytes = ports.state.readNote();
  const { index, hash } = replicated.digest;
  const applied = { index, hash: toHex(hash) };
  const note = parseNote(bytes);
  if (note === undefined) {
    return {
      applied,
      rowsDigest: undefined,
      entries: NOT_COMPARED,
      rows: NOT_COMPARED,
      copiedIndex: bytes === undefined ? 0 : index,
      failures: undefined,
      silentSince: undefined,
      out: undefined,
    };
  }
  // If the digest at the note's index is no longer the saved one, the state has changed on disk, so drop its
  // confirmation. A state beyond that index is fine: an older version may have applied more entries without updating the
  // note.
  const isIntact = note.applied.index < index || note.applied.hash === applied.hash;
  return isIntact ? note : { ...note, entries: { ...note.entries, ...UNCONFIRMED } };
}

function toHex(hash: Uint8Array): string {
  return Buffer.from(hash).toString("hex");
}

function toWire({ index, hash }: Digest): StateDigest {
  return { index, hash: new Uint8Array(Buffer.from(hash, "hex")) };
}
