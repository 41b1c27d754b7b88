import type { TProperties } from "typebox";
import { rpcFields } from "../../../generated/sequentialid/sequential_id.descriptor.js";
import { SequentialIDServiceService } from "../../../generated/sequentialid/sequential_id.js";
import { callerKey } from "../auth/caller-key.js";
import { type EndpointContext, type EndpointDependencies, runInContext } from "../endpoint/context.js";
import type { Endpoint, Fields } from "../endpoint/endpoint.js";
import { requestReader, toMessage } from "../endpoint/messages.js";
import type { Rpc, RpcName } from "../endpoint/rpc.js";
import { requireSameFields } from "./same-fields.js";

/**
 * Builds the RPC for an endpoint from `defineEndpoint`. If the endpoint also has a REST route, its handler returns
 * JSON, which is converted to the response message. Otherwise the handler returns the message itself.
 */
export function endpointRpc(
  name: RpcName,
  endpoint: Endpoint,
  dependencies: EndpointDependencies,
): Rpc<object, object> {
  const emptyResponse = SequentialIDServiceService[name].responseDeserialize(Buffer.alloc(0));
  requireSameFields(`the request of ${name}`, rpcFields[name].request, endpoint.request);
  if (endpoint.route !== undefined) {
    const { properties } = Object(endpoint.response);
    // A gRPC response may omit the prefix, which the caller sent itself.
    const omitted = "prefix" in properties && !("prefix" in emptyResponse) ? ["prefix"] : [];
    requireSameFields(`the response of ${name}`, [...rpcFields[name].response, ...omitted], properties);
  }
  const handle = messageHandler(dependencies, endpoint.request, endpoint.handler);
  const { access, allowsRestrictedKeys } = endpoint;
  const rules = { access, ...(allowsRestrictedKeys && { allowsRestrictedKeys, allowsTenants: true as const }) };
  if (endpoint.route === undefined) {
    return { ...rules, ...(endpoint.sequencesIn && { sequencesIn: endpoint.sequencesIn }), run: handle };
  }
  const sequencesIn = endpoint.config?.sequencesIn;
  return {
    ...rules,
    ...(sequencesIn && { sequencesIn: (message: object) => sequencesIn({ params: message, body: message }) }),
    run: async (message, call) => ({ ...emptyResponse, ...Object(toMessage(await handle(message, call))) }),
  };
}

/** Builds an RPC's `run`, which validates the message and passes its fields to the handler. */
export function messageHandler<Request extends TProperties, Response>(
  dependencies: EndpointDependencies,
  schema: Request,
  handler: (request: Fields<Request>, context: EndpointContext) => Promise<Response>,
): Rpc<object, Response>["run"] {
  const read = requestReader(schema);
  return async (message, { caller, proposeOptions: writeOptions, isAborted, confirmAccess }) => {
    const request = read(message);
    const readOptions = { isAborted, callerKey: callerKey(caller) };
    const call = { caller, writeOptions, readOptions, confirmAccess };
    return runInContext(dependencies, call, request, (context) => handler(request, context));
  };
}
