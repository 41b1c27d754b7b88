// The entry point for running a replica (README.md).

export { majority } from "./core/quorum.js";
export type { Transition } from "./core/types.js";
export { caughtUp, propose } from "./host/calls.js";
export { type ClaimedIdentity, Interrupted } from "./host/join.js";
export { askCluster } from "./host/leader-client.js";
export type { ReplicaEvents } from "./host/logging-observer.js";
export { type FormerMember, type LostMember, removeLostMember } from "./host/lost-member.js";
export type { HostOptions, MemberOptions } from "./host/options.js";
export { ReplicaHost } from "./host/replica-host.js";
export { claimIdentity } from "./host/startup.js";
export type { MemberReport } from "./replica/health/report.js";
export { STOPPING } from "./replica/lifecycle.js";
export type { LostMajority, StartedMemberChange } from "./replica/ports.js";
export type { Replica } from "./replica/replica.js";
export type { Closure } from "./replica/requests/gate.js";
export type { ProposedCommand } from "./replica/requests/proposals.js";
export type { CommandPart } from "./state-machine/state-machine.js";
export type { TransactionResults } from "./state-machine/transaction.js";
export type { DiskOperation } from "./storage/disk.js";
export { LevelDisk } from "./storage/leveldb/disk.js";
export type { TransportStats } from "./transport/transport.js";
