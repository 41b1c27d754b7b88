// The entry point for wording the library's causes (README.md). The library knows what went wrong, but not which
// commands and settings its program has, nor how that is deployed. So it names a cause, and the program words it.

/** How the last record of a log was invalid. */
type End = { readonly end: "torn" | "damaged" };
type Node = { readonly nodeId: number };
type NodeAt = Node & { readonly address: string };
type Finding = { readonly finding: string };
type Folder = { readonly dataDir: string };
type Leader = { readonly leader: number };

/** This node's cluster, and the peers that belong to other ones. */
export interface OtherClusters {
  readonly ownId: string;
  readonly others: readonly { readonly address: string; readonly clusterId: string }[];
}

/** Each kind of cause, with its values. */
export interface Causes {
  // The leader
  noLeader: undefined;
  leaderClockSkewed: undefined;
  /** The leader rejects every node's commands, because a witness may have entries that the log lacks. */
  leaderStopped: undefined;
  clockAhead: { readonly span: string };

  // Feature levels
  levelHeld: undefined;
  /** The cluster serves nothing below the `required` level. The `holders` keep the leader from raising it. */
  levelTooLow: { readonly level: number; readonly required: number; readonly holders: readonly number[] };
  /** The node has no leader, and ignores these voters because they lack the `required` level. */
  peersOutdated: { readonly nodeIds: readonly number[]; readonly required: number };

  // A leader found entries in its witness that the cluster lacks (replica/health/rollback-alarm.ts).
  rollbackAlarm: Leader;
  /** This node finds fewer entries than the leader at the same location. */
  rollbackAlarmUnconfirmed: Leader;
  /** This node has no witness. */
  rollbackAlarmUnchecked: Leader;
  witnessOutvoted: undefined;

  // The node removed an invalid last record from its log at startup (replica/health/dropped-end.ts).
  droppedEnd: End;
  droppedEndAlone: End;
  /** The node voted or followed a leader without checking the logs of the `ignored` nodes. */
  droppedEndUnchecked: End & { readonly ignored: readonly number[] };
  droppedEndWaiting: End & {
    /** The nodes that may have entries which this node lost. It doesn't vote until it can rule that out. */
    readonly awaited: readonly number[];
    /** The awaited nodes that aren't reachable. */
    readonly missing: readonly number[];
    /** How long the node waits before it votes without the awaited nodes; may be infinite. */
    readonly limitMs: number;
    /** The reachable node with the newest log. */
    readonly newest: number;
  };

  // Why a snapshot didn't let the node catch up (replica/snapshots/fetcher.ts).
  snapshotNoRoom: undefined;
  /** The leader compacted the entries after the snapshot before the node had them. */
  snapshotOutdated: undefined;

  // States that differ
  stateOutvoted: Finding;
  stateUndecided: Finding;
  trustRejected: Node;
  trustNeedsMajority: Node & { readonly reached: number; readonly voters: number };

  // Other clusters
  otherCluster: OtherClusters;
  /** The node keeps serving, because its own cluster responds. */
  otherClusterNearby: OtherClusters;
  /** `others` is empty in the reason that callers see, and lists the peers for the log. */
  clusterReplaced: OtherClusters & Node;
  checkingPeers: { readonly listenMs: number; readonly addresses: readonly string[] };
  olderCluster: { readonly clusterId: string; readonly address: string };

  // Membership
  waitingToRejoin: undefined;
  removed: NodeAt & { readonly isPermanent: boolean };
  notAdded: NodeAt;
  storeReplaced: Node & { readonly registeredId: string; readonly storeId: string };
  foundersDiffer: Finding;
  idRetired: Node;
  idInUse: NodeAt & { readonly silenceMs: number };
  duplicateProcesses: Node & { readonly where: string };
  duplicateOfMember: Node;
  promotionWaits: Node & { readonly silent: readonly number[] };
  newNodeSilent: Finding;
  newNodeDisplaced: Finding;
  stillJoining: { readonly seconds: number; readonly addresses: readonly string[]; readonly lastNotice: string };
  removalNeedsMajority: Finding;
  /** Something listens at a member's address, but doesn't accept this program's calls. */
  removalNotAdmitted: Finding;
  peerCertificatesUnusable: Finding;
  handshakeFailed: undefined;

  // The node's data
  storeDamaged: Finding & { readonly location: string };
  storeForeign: Finding & { readonly location: string };
  storesMismatched: Finding;
  logContradictsState: Finding;
  acknowledgedEntriesLost: Finding;
  identityDamaged: { readonly found: string };
  folderMissing: Folder;
  folderNotEmpty: Folder;
  folderInUse: Folder;
  folderOfOtherNode: Folder & Node & { readonly owner: number };

  // Unfinished restores and recoveries
  /** The content of the marker file. */
  restoreUnderway: undefined;
  restoreUnfinished: Folder & { readonly marker: string };
  restoreRepeated: Folder;
  replacedDataFound: { readonly folder: string };
  recoveryUnfinished: Folder & { readonly marker: string; readonly safetyDistance: number };
  recoveryMarkerDamaged: { readonly found: string };
}

export type Wording = { readonly [Kind in keyof Causes]: (values: Causes[Kind]) => string };

type Cause<Kind extends keyof Causes> = [kind: Kind, ...(Causes[Kind] extends undefined ? [] : [values: Causes[Kind]])];

let wording: Wording | undefined;

/**
 * Sets the sentences for all replicas and stores in this thread. It isn't an option of each, because any function that
 * decodes a record may have to report damage.
 */
export function setWording(table: Wording): void {
  wording = table;
}

/** The program's sentence for a cause. Without a wording, it is the kind followed by its values as JSON. */
export function explain<Kind extends keyof Causes>(...[kind, values]: Cause<Kind>): string {
  if (wording !== undefined) return wording[kind](values as Causes[Kind]);
  return values === undefined ? kind : `${kind} ${JSON.stringify(values)}`;
}

/** Why a node doesn't serve: sentences for people, and the kinds of their causes for programs. */
export interface Reason {
  readonly text: string;
  /** Other nodes and other versions read these, so never rename one. */
  readonly kinds: readonly string[];
}

export const NO_REASON: Reason = { text: "", kinds: [] };

/** The reason for a cause that the program words. */
export function reasonFor<Kind extends keyof Causes>(...cause: Cause<Kind>): Reason {
  return { text: explain<Kind>(...cause), kinds: [cause[0]] };
}

/** The reason for a cause that already has its sentence; NO_REASON if that is "". */
export function reasonWith(kind: string, text: string): Reason {
  return text === "" ? NO_REASON : { text, kinds: [kind] };
}

export function joinReasons(first: Reason, second: Reason): Reason {
  return { text: `${first.text} ${second.text}`.trim(), kinds: [...first.kinds, ...second.kinds] };
}
