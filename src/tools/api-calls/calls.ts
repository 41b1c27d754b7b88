import type { Repeatability } from "../../client/failover.js";
import { CLIENT_ROUTES, toHttp } from "../../client/rest/routes.js";
import { DECLARED_LONG_READS, DECLARED_OTHER_ROUTES } from "../../generated/routes.js";
import type { Body, EndpointName, Exact, FileName, Request } from "./responses.js";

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

/** The method and path of every endpoint. If the compiler reports a missing one, run `npm run build`. */
export const ROUTES = {
  ...CLIENT_ROUTES,
  ...DECLARED_OTHER_ROUTES,
  listEvents: "GET /events",
  exportRecords: "GET /export/:prefix",
  downloadBackup: "GET /cluster/backup",
};

/** The endpoints that send heartbeats while they work, and aren't ended by a default deadline. */
const LONG_READS: readonly string[] = [...DECLARED_LONG_READS, "listEvents"];

function httpCall(name: keyof typeof ROUTES, request: object) {
  return { ...toHttp(ROUTES[name], request), ...(LONG_READS.includes(name) && { isLongRead: true }) };
}

type HttpCall = ReturnType<typeof httpCall>;

/** Builds `Api.call`. @param send returns the body of a successful response */
export function callWith<Options>(send: (call: HttpCall, options?: Options) => Promise<unknown>): Api<Options>["call"] {
  return async (name, request, options) => (await send(httpCall(name, request), options)) as Body<typeof name>;
}

/** Builds a function that downloads a response that isn't JSON. */
export function downloadWith<File>(send: (call: HttpCall) => Promise<File>) {
  return async <Name extends FileName, Given extends Request<Name>>(name: Name, request: Exact<Name, Given>) =>
    send(httpCall(name, request));
}
