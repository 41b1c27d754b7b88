import type { Consistency } from "../../../../src/lib/administration.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import type { Command } from "../../../../src/sequence/command.js";
import { type Definition, defaultDefinition } from "../../../../src/sequence/definition/definition.js";
import type { Query } from "../../../../src/sequence/public/queries.js";
import type { CommandResult, Drawn, ResetDone } from "../../../../src/sequence/result.js";
import type {
  Backend,
  ClusterView,
  MemberView,
  ProposeOptions,
  QueryResult,
} from "../../../../src/server/api/backend.js";
import { NumberingWorld } from "../../../sequence/world.js";

export const definition: Definition = {
  ...defaultDefinition("SG", 0),
  template: "%s%06d",
  explicit: true,
  hasChosenZone: true,
};

export const drawn: Drawn = {
  kind: "drawn",
  prefix: "SG",
  definition,
  period: "",
  epoch: 0,
  date: { year: 2026, month: 11, day: 20 },
  scope: { site: "", partition: "", documentType: "" },
  ranges: [{ first: 1, last: 1 }],
  count: 1,
  time: Date.UTC(2026, 10, 20, 8, 30),
  messageId: "17-0",
  replayed: false,
  created: false,
};

export const resetDone: ResetDone = {
  kind: "reset",
  prefix: "SG",
  period: "",
  epoch: 0,
  oldValue: 1,
  newValue: 50,
  skipped: undefined,
};

/** A backend that records its calls, returns the results that the test has scripted, and reads a real state. */
export class ScriptedBackend implements Backend {
  readonly commands: Command[] = [];
  readonly proposeOptions: (ProposeOptions | undefined)[] = [];
  readonly queries: { readonly query: object; readonly fields: unknown; readonly consistency: Consistency }[] = [];
  /** Tests set this to answer commands. */
  result: (command: Command) => Promise<CommandResult> = async () => drawn;
  /** The state that queries read. Scripted commands don't change it, so tests apply theirs directly. */
  world = new NumberingWorld();
  /** Tests set this to delay or fail a query. */
  beforeQuery: (query: object, options?: ProposeOptions) => Promise<void> = async () => {};
  view: ClusterView = {
    clusterId: "cluster-1",
    nodeId: 2,
    leaderId: 3,
    term: 4,
    level: NEWEST_LEVEL,
    commitIndex: 50,
    appliedIndex: 49,
    logEntries: 30,
    logBytes: 3000,
    nodes: [],
    hasQuorum: true,
    healthy: true,
    refusal: "",
    ready: true,
    reason: "",
    timeAheadMs: 0,
    warning: "",
    timeZone: "",
    lastBackup: undefined,
  };

  propose(command: Command, options?: ProposeOptions): Promise<CommandResult> {
    this.commands.push(command);
    this.proposeOptions.push(options);
    return this.result(command);
  }

  async query<Fields, Answer>(
    query: Query<Fields, Answer>,
    fields: NoInfer<Fields>,
    consistency: Consistency,
    options?: ProposeOptions,
  ): Promise<QueryResult<Awaited<Answer>>> {
    this.queries.push({ query, fields, consistency });
    await this.beforeQuery(query, options);
    const answer = await this.world.query(query, fields);
    return { answer, servedBy: 2, leaderId: 3, appliedIndex: 49, lag: 1, clusterHealthy: true };
  }

  cluster(): ClusterView {
    return this.view;
  }
}

export const LEADER: MemberView = {
  id: 3,
  kind: "voter",
  role: "leader",
  address: "127.0.0.1:7072",
  restAddress: "127.0.0.1:8082",
  grpcAddress: "127.0.0.1:9092",
  reachable: true,
  term: 4,
  lastIndex: 51,
  commitIndex: 50,
  appliedIndex: 50,
  matchIndex: 51,
  version: "0.1.0",
  newestLevel: NEWEST_LEVEL,
  lag: 0,
};
