import { Client, credentials, type Metadata, type ServiceError } from "@grpc/grpc-js";
import { pino } from "pino";
import type { Test } from "tap";
import { readStatusDetails, type StatusDetails } from "../../../../src/client/grpc/errors.js";
import { SequentialIDServiceClient } from "../../../../src/generated/sequentialid/sequential_id.js";
import type { InvariantViolation } from "../../../../src/lib/assert.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import type { GrpcServer } from "../../../../src/server/api/grpc/server.js";
import { buildGrpcServer, type GrpcServerOptions } from "../../../../src/server/node/grpc-server.js";
import { stockService } from "../../../../src/shop/api/grpc/stock-rpcs.js";
import { within } from "../../../cluster/harness/wait.js";
import { LoneReplica, stockOf } from "../../../shop/api/inventory/stock-edge.js";
import { ScriptedBackend } from "./scripted-backend.js";
import { ownSigner } from "./signer.js";

export interface TestServer {
  readonly backend: ScriptedBackend;
  readonly server: GrpcServer;
  readonly port: number;
  readonly address: string;
  readonly client: SequentialIDServiceClient;
  /** An untyped client, for sending arbitrary bytes. */
  readonly raw: Client;
  /** Parsed lines of the server's log. */
  readonly log: Readonly<Record<string, unknown>>[];
  /** What the server has passed to its `crash` callback, which would end the process in a real node. */
  readonly violations: InvariantViolation[];
}

/**
 * Starts the real gRPC server with a scripted backend on a free port, and connects clients. All stop when the test
 * ends.
 */
export async function startTestServer(t: Test, options: Partial<GrpcServerOptions> = {}): Promise<TestServer> {
  const backend = new ScriptedBackend();
  const log: Record<string, unknown>[] = [];
  const violations: InvariantViolation[] = [];
  const sink = { write: (line: string) => log.push(JSON.parse(line)) };
  const server = buildGrpcServer({
    backend,
    plugins: [stockService(stockOf(new LoneReplica(NEWEST_LEVEL)))],
    signer: ownSigner(),
    access: new ApiKeys({ clients: [], admins: ["admin-key"] }),
    limiter: undefined,
    logger: pino({ level: "info" }, sink),
    version: "1.2.3",
    crash: (violation) => violations.push(violation),
    ...options,
  });
  const port = await server.listen("127.0.0.1", 0);
  const address = `127.0.0.1:${port}`;
  const client = new SequentialIDServiceClient(address, credentials.createInsecure());
  const raw = new Client(address, credentials.createInsecure());
  t.teardown(() => {
    client.close();
    raw.close();
    server.close();
  });
  return { backend, server, port, address, client, raw, log, violations };
}

export type Callback<Response> = (error: ServiceError | null, response?: Response) => void;

/** Makes a call, and resolves with its response. */
export function responseOf<Response>(start: (callback: Callback<Response>) => unknown): Promise<Response> {
  return within(
    "the response to a gRPC call",
    new Promise((resolve, reject) => {
      start((error, response) => {
        if (error !== null) reject(error);
        else if (response === undefined) reject(new Error("neither an error nor a response"));
        else resolve(response);
      });
    }),
  );
}

/** Makes a call that must fail, and resolves with its error. */
export function errorOf(start: (callback: Callback<unknown>) => unknown): Promise<ServiceError> {
  return within(
    "the error of a gRPC call",
    new Promise((resolve, reject) => {
      start((error, response) => {
        if (error === null) reject(new Error(`no error but ${String(response)}`));
        else resolve(error);
      });
    }),
  );
}

export function detailsOf(error: { readonly metadata: Metadata }): StatusDetails {
  const trailer = error.metadata.get("grpc-status-details-bin")[0];
  const details = Buffer.isBuffer(trailer) ? readStatusDetails(trailer) : undefined;
  if (details === undefined) throw new Error("the error has no ErrorInfo");
  return details;
}

/** Sends any bytes to any method. */
export function sendBytes(raw: Client, path: string, bytes: Uint8Array): (callback: Callback<Buffer>) => unknown {
  const same = (buffer: Buffer): Buffer => buffer;
  return (callback) => raw.makeUnaryRequest(path, same, same, Buffer.from(bytes), callback);
}
