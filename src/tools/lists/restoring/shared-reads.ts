// With thousands of tenants, a review's time goes to its calls. So what all sequences need is read only once.

import { propertiesOf } from "../../../lib/properties.js";
import type { Api } from "../../api-calls/calls.js";
import type { ListedDefinition } from "./exceptions.js";

/**
 * Returns a client for one round of reviews, which must change nothing. It reads the cluster's status once, and takes
 * the current definitions from `known`.
 */
export async function shareReads(client: Api, known: readonly ListedDefinition[]): Promise<Api> {
  const cluster = await client.call("getCluster", {});
  const definitions = new Map<unknown, ListedDefinition>(known.map((definition) => [definition.prefix, definition]));
  const knownAnswer = (name: string, { prefix, version }: Readonly<Record<string, unknown>>): unknown => {
    if (name === "getCluster") return cluster;
    return name === "getDefinition" && version === undefined ? definitions.get(prefix) : undefined;
  };
  return {
    call: (name, request, options) => {
      const answer = knownAnswer(name, propertiesOf(request));
      return answer === undefined ? client.call(name, request, options) : Promise.resolve(answer as never);
    },
  };
}
