import type { Repeatability } from "../client/failover.js";
import { type RestAnswer, withReplayed } from "../client/rest/core.js";
import { toHttp } from "../client/rest/routes.js";
import { propertiesOf } from "../lib/properties.js";
import { errorCause } from "./errors.js";
import type { Body, EndpointName, Exact, Field, FileName, Request, RouteName } from "./responses.js";

export interface CallOptions {
  /** Whether the command line retries after an unknown outcome. Default: "read" for a GET, otherwise "once". */
  readonly repeatability?: Repeatability;
  readonly idempotencyKey?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Calls an endpoint by its name in /openapi.json. Both the command line and the console implement this. */
export interface Api<Options = CallOptions> {
  call<Name extends EndpointName, Given extends Request<Name>>(
    name: Name,
    request: Exact<Name, Given>,
    options?: Options,
  ): Promise<Body<Name>>;
}

type HttpCall = ReturnType<typeof toHttp>;

/**
 * Request fields that older nodes don't know. If a node rejects one, the call is retried without it. Only list a field
 * if omitting it is always safe.
 */
const DISPENSABLE: readonly Field<EndpointName>[] = [
  "or_shared",
  "restart_deleted",
  "last_numbers",
  "with_keyless",
  "with_numbers",
  "with_owned",
  "short_pages",
  // Its callers also filter the list themselves.
  "only_attempts",
];

/** Builds `Api.call`. @param send returns the body of a successful response */
export function callWith<Options>(send: (call: HttpCall, options?: Options) => Promise<unknown>): Api<Options>["call"] {
  return async (name, request, options) => {
    const body = await send(toHttp(name, request), options).catch((error: unknown) => {
      const field = DISPENSABLE.find((one) => isUnsupported(error, one));
      if (field === undefined) throw error;
      return send(toHttp(name, { ...request, [field]: undefined }), options);
    });
    return body as Body<typeof name>;
  };
}

/** A response's body. Before 0.14.0, `getCluster` had no `time`, so the node's Date header stands in for it. */
export function bodyOf({ path }: Pick<HttpCall, "path">, answer: RestAnswer): unknown {
  const body = propertiesOf(answer.body);
  const date = Date.parse(answer.headers.get("date") ?? "");
  if (path !== "/cluster" || "time" in body || Number.isNaN(date)) return withReplayed(answer);
  return { ...body, time: new Date(date).toISOString() };
}

/** Builds a function that downloads a response that isn't JSON. */
export function downloadWith<File>(send: (call: HttpCall) => Promise<File>) {
  return async <Name extends FileName, Given extends Request<Name>>(name: Name, request: Exact<Name, Given>) =>
    send(toHttp(name, request));
}

/**
 * Whether an older node rejected a call because it doesn't know the route, a field, or a value of an enum field.
 * @param field if given, only an error about this field counts
 */
export function isUnsupported(error: unknown, field?: Field<RouteName>): boolean {
  const causes: readonly unknown[] = ["noRoute", "unknownField", "invalidWord"];
  return causes.includes(errorCause(error)) && (!field || field === propertiesOf(error)["field"]);
}
