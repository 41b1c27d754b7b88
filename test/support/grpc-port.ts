import { promisify } from "node:util";
import { type Server, ServerCredentials } from "@grpc/grpc-js";

/** @returns the free port that the server now listens on, without TLS */
export function listenOnLoopback(server: Server): Promise<number> {
  return promisify(server.bindAsync).call(server, "127.0.0.1:0", ServerCredentials.createInsecure());
}
