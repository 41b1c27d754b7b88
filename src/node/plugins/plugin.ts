import type { Logger } from "pino";
import type { Registry } from "prom-client";
import type { ApiKeys } from "../../api/auth/api-keys.js";
import type { SafetyNote } from "../../api/backend.js";
import type { GuestProtocol } from "../../api/grpc/service-definitions.js";
import type { GuestService } from "../../api/grpc-server.js";
import type { GuestRoutes, RestApp } from "../../api/rest/types.js";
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
 * Three more parts are needed where no node is loaded, so they are mounted separately: settings (`GuestSettings`, in node/config/config.ts),
 * commands (commander's `Command`, in cli/commands.ts) and pages (`Page`, in console/app.tsx).
 */
export interface Guest {
  /** Its gRPC services, which front processes relay without mounting the guest. */
  readonly protocols: readonly GuestProtocol[];
  /** What its settings leave open, for `folio doctor`. */
  risks(config: Config, exposure: Exposure): readonly Risk[];
  /** Called before the replica exists, which needs all machines to replay the log. */
  mount(state: StateStore, senderProblem: SenderCheck): MountedGuest;
}

export interface MountedGuest {
  readonly machines: readonly Machine[];
  open(host: Host): Promise<OpenGuest>;
}

/** What a node offers its guests. */
export interface Host {
  readonly config: Config;
  readonly logger: Logger;
  readonly stores: Stores;
  readonly replica: Replica;
  readonly numbers: Pick<NodeBackend, "query" | "prepareDraws">;
  readonly access: ApiKeys;
  /** A guest registers its metrics here. */
  readonly metrics: Registry;
  /** @param name of one of the guest's ports, for the log */
  portOptions(name: string): PortOptions;
}

export interface OpenGuest {
  /** At the node's REST port. */
  readonly routes: readonly GuestRoutes[];
  /** At the node's gRPC port. */
  readonly services: readonly GuestService[];
  /** The node binds, drains and closes them. */
  readonly ports: readonly GuestPort[];
  readonly work?: BackgroundWork | undefined;
}

export interface GuestPort {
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

export type Risk = readonly [about: SafetyNote["about"], problem: string, remedy: string];
