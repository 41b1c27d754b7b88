import { SequentialIDServiceService } from "../../generated/sequentialid/sequential_id.js";
import { invariant } from "../../lib/assert.js";
import { createContext, type EndpointDependencies } from "../endpoint/context.js";
import type { Endpoint } from "../endpoint/endpoint.js";
import { requestReader, toMessage } from "../endpoint/messages.js";
import type { Rpc, RpcName } from "../endpoint/rpc.js";
import { snakeCase } from "../schema/problem.js";

/** Builds an endpoint's RPC. */
export function endpointRpc(
  name: RpcName,
  endpoint: Endpoint,
  dependencies: EndpointDependencies,
): Rpc<object, object> {
  const { access, allowsRestrictedKeys } = endpoint;
  const { requestDeserialize, responseDeserialize } = SequentialIDServiceService[name];
  const emptyResponse = responseDeserialize(Buffer.alloc(0));
  requireSameFields(`the request of ${name}`, requestDeserialize(Buffer.alloc(0)), Object.keys(endpoint.request));
  if (endpoint.route !== undefined) {
    const fields = Object.keys(Object(endpoint.response).properties);
    // A gRPC response may omit the prefix, which the caller sent itself.
    const expected = fields.filter((field) => field !== "prefix" || "prefix" in emptyResponse);
    requireSameFields(`the response of ${name}`, emptyResponse, expected);
  }
  const read = requestReader(endpoint.request);
  return {
    access,
    ...(allowsRestrictedKeys && { allowsRestrictedKeys }),
    ...("sequencesIn" in endpoint && { sequencesIn: endpoint.sequencesIn }),
    run: async (message, { caller, proposeOptions: writeOptions, isAborted }) => {
      const request = read(message);
      const context = createContext(dependencies, { caller, writeOptions, readOptions: { isAborted } }, request);
      const response = await endpoint.handler(request, context);
      return endpoint.route === undefined ? response : { ...emptyResponse, ...Object(toMessage(response)) };
    },
  };
}

/** A field that only the message or only the schema has would be dropped silently. */
function requireSameFields(subject: string, message: object, fields: readonly string[]): void {
  const inMessage = Object.keys(message).map(snakeCase).sort().join(", ");
  const inSchema = fields.toSorted().join(", ");
  invariant(inMessage === inSchema, () => `${subject} has the fields ${inMessage}, but its schema has ${inSchema}`);
}
