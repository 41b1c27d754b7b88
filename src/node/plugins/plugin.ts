import type { Logger } from "pino";
import type { Registry } from "prom-client";
import type { ApiKeys } from "../../api/auth/api-keys.js";
import type { SecurityWarning } from "../../api/backend.js";
import type { PluginProtocol } from "../../api/grpc/service-definitions.js";
import type { PluginService } from "../../api/grpc-server.js";
import type { PluginRoutes, RestApp } from "../../api/rest/types.js";
import type { Replica } from "../../raft/replica/replica.js";
import type { Machine, SenderCheck } from "../../raft/state-machine/state-machine.js";
import type { StateStore } from "../../raft/storage/state-store.js";
import type { NodeBackend } from "../backend.js";
import type { Config } from "../config/config.js";
import type { Stores } from "../data-dir/stores.js";
import type { PortOptions } from "./port-options.js";

/**
 * A second product on a node's log, and what it brings: machines, routes, RPCs, ports and metrics.
 *
 * Three more parts are needed where no node is loaded, so they are mounted separately: settings (`PluginSettings`, in node/config/config.ts),
 * commands (commander's `Command`, in cli/commands.ts) and pages (`Page`, in console/app.tsx).
 */
export interface Plugin {
  /** Its gRPC services, which front processes relay without mounting the plugin. */
  readonly protocols: readonly PluginProtocol[];
  /** What its settings leave open, for `folio doctor`. */
  risks(config: Config, exposure: Exposure): readonly Risk[];
  /** Called before the replica exists, which needs all machines to replay the log. */
  mount(state: StateStore, senderProblem: SenderCheck): MountedPlugin;
}

export interface MountedPlugin {
  readonly machines: readonly Machine[];
  open(host: Host): Promise<OpenPlugin>;
}

/** What a node offers its plugins. */
export interface Host {
  readonly config: Config;
  readonly logger: Logger;
  readonly stores: Stores;
  readonly replica: Replica;
  readonly numbers: Pick<NodeBackend, "query" | "prepareDraws">;
  readonly access: ApiKeys;
  /** A plugin registers its metrics here. */
  readonly metrics: Registry;
  /** @param name of one of the plugin's ports, for the log */
  portOptions(name: string): PortOptions;
}

export interface OpenPlugin {
  /** At the node's REST port. */
  readonly routes: readonly PluginRoutes[];
  /** At the node's gRPC port. */
  readonly services: readonly PluginService[];
  /** The node binds, drains and closes them. */
  readonly ports: readonly PluginPort[];
  readonly work?: BackgroundWork | undefined;
}

export interface PluginPort {
  /** Its field in the log line that says where the node listens. */
  readonly name: string;
  readonly port: number;
  readonly app: RestApp;
}

interface BackgroundWork {
  /** All ports listen. */
  start(): void;
  /** The node is about to leave its cluster, and can still propose. @returns whether its data may be deleted */
  retire(): Promise<boolean>;
  /** All ports are closed. */
  stop(): Promise<void>;
}

export interface Exposure {
  /** Draws need no key. */
  readonly isOpen: boolean;
  /** Who can reach the node, as the subject of a sentence. */
  readonly anyone: string;
}

export type Risk = readonly [about: SecurityWarning["about"], problem: string, remedy: string];
