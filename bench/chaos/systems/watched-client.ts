// Folio's client picks its nodes itself, and doesn't say which one responded. A violation must name that node, so this
// module notes where each response came from.
import { FolioCalls } from "../../../src/client/folio-calls.js";
import { NodeConnection } from "../../../src/client/grpc/connection.js";
import type { GrpcTransport } from "../../../src/client/grpc/transport.js";
import type { Transport } from "../../../src/client/transport.js";

const senders = new WeakMap<object, string>();

NodeConnection.prototype.attempt = new Proxy(NodeConnection.prototype.attempt, {
  async apply(attempt, node: NodeConnection, given) {
    const response: unknown = await Reflect.apply(attempt, node, given);
    // This runs for every connection in the process, and an attempt can return any value.
    if (typeof response === "object" && response !== null) senders.set(response, node.address);
    return response;
  },
});

/** The calls of FolioClient. @param onResponse gets the address of the node that sent each successful response */
export class WatchedClient extends FolioCalls {
  constructor(transport: GrpcTransport, onResponse: (address: string | undefined) => void) {
    const run: Transport["run"] = async (name, request, call) => {
      const response = await transport.run(name, request, call);
      onResponse(senders.get(response));
      return response;
    };
    super({ run, open: (...given) => transport.open(...given), close: () => transport.close() });
  }
}
