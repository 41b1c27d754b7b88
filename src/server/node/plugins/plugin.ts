import type { Logger } from "pino";
import type { Registry } from "prom-client";
import type { SenderCheck } from "../../../lib/sender.js";
import type { Replica, ReplicaHost } from "../../../raft/host.js";
import type { Machine, StateStore } from "../../../raft/machine.js";
import type { DocumentOwner } from "../../../sequence/public/queries.js";
import type { ApiKeys } from "../../api/auth/api-keys.js";
import type { SecurityWarning } from "../../api/backend.js";
import type { PluginProtocol, PluginService } from "../../api/grpc/service-definitions.js";
import type { NumberMetrics } from "../../api/observability/number-metrics.js";
import type { PluginRoutes, RestApp } from "../../api/rest/types.js";
import type { Config } from "../../config/config.js";
import type { NodeBackend } from "../backend.js";
import type { ConfiguredKeys } from "../configured-keys.js";
import type { PortOptions } from "./port-options.js";

/**
 * An application that shares a node's Raft log with the numbering, such as the shop. It adds state machines, routes,
 * RPCs, ports and metrics.
 *
 * Three more parts of a plugin are used without a running node, so they are registered separately: its settings
 * (`PluginSettings`, in config/config.ts), its CLI commands (in cli/commands.ts) and its console pages (`Page`, in
 * console/app.tsx).
 */
export interface Plugin {
  /** The plugin's gRPC services, which worker processes relay without mounting the plugin. */
  readonly protocols: readonly PluginProtocol[];
  /** What the console calls a node with these settings; undefined if the plugin gives it no name. */
  nodeName?(config: Config): string | undefined;
  /** The security risks of the plugin's settings, for `folio doctor`. */
  risks(config: Config, exposure: Exposure): readonly Risk[];
  /**
   * Called before the replica exists, which needs all machines to replay the log. `senderRefusal` checks a command's
   * API key during apply, and returns why it is rejected, if it is.
   */
  mount(state: StateStore, senderRefusal: SenderCheck): MountedPlugin;
}

export interface MountedPlugin {
  readonly machines: readonly Machine[];
  /** Set if one of the machines stores the documents that its transactions draw numbers for. */
  readonly documentOwner?: DocumentOwner;
  open(host: PluginHost): Promise<OpenPlugin>;
}

/** The parts of a node that its plugins may use. */
export interface PluginHost {
  readonly config: Config;
  readonly logger: Logger;
  readonly stores: Pick<ReplicaHost, "state" | "directories" | "pauseRead">;
  readonly replica: Replica;
  /** Reads sequences. A transaction that draws a number must be proposed through `admit`. */
  readonly numbers: Pick<NodeBackend, "query" | "admit">;
  readonly access: ApiKeys;
  readonly configuredKeys: Pick<ConfiguredKeys, "current" | "onChange">;
  /** A plugin registers its metrics here. */
  readonly metrics: Registry;
  /** Counts the numbers that one of the plugin's transactions draws or voids. */
  readonly measureNumbers: NumberMetrics["measure"];
  /** The options for one of the plugin's ports. @param name the port's name in the log */
  portOptions(name: string): PortOptions;
}

export interface OpenPlugin {
  /** Routes to add to the node's REST port. */
  readonly routes: readonly PluginRoutes[];
  /** Services to add to the node's gRPC port. */
  readonly services: readonly PluginService[];
  /** The plugin's own ports. The node binds, drains and closes them. */
  readonly ports: readonly PluginPort[];
  readonly work?: BackgroundWork | undefined;
  /** Why an operator must not remove this member yet; undefined if nothing prevents it. @throws OperatingFailure */
  removalRefusal?(nodeId: number, deadlineMs: number | undefined): Promise<string | undefined>;
}

export interface PluginPort {
  /** The port's field in the log line that says where the node listens. */
  readonly name: string;
  readonly port: number;
  readonly app: RestApp;
}

interface BackgroundWork {
  /** Called once all ports listen. */
  start(): void;
  /** Called before the node leaves its cluster, while it can still propose. @returns whether its data may be deleted */
  retire(): Promise<boolean>;
  /** Called once all ports are closed. */
  stop(): Promise<void>;
}

/** How open the node is to strangers, for wording its security warnings. */
export interface Exposure {
  /** Whether draws need no key. */
  readonly isOpen: boolean;
  /** Who can reach the node, as the subject of a sentence. */
  readonly anyone: string;
}

export type Risk = readonly [about: SecurityWarning["about"], problem: string, remedy: string];
