import { randomUUID } from "node:crypto";
import { LoadBalancer } from "../../../client/balancer.js";
import { FolioError } from "../../../client/error.js";
import { defaultRetryLimits, withFailover } from "../../../client/failover.js";
import { requireUnicode } from "../../../client/fields.js";
import { Lanes } from "../../../client/idempotency-lanes.js";
import type {
  Call,
  CallOptions,
  RequestOf,
  ResponseOf,
  Responses,
  RpcName,
  Transport,
} from "../../../client/transport.js";
import type { Attempt, Failure } from "./in-process-rpcs.js";

/** Don't wait for an unreachable node to return: an embedded node that has stopped never restarts. */
const LIMITS = { ...defaultRetryLimits, waitsForNodes: false };

/** How calls reach the node: in this thread, or in another one. Both throw a Failure, or a FolioError. */
export interface Channel {
  run(rpc: string, request: unknown, attempt: Attempt): Promise<unknown>;
  stream(rpc: string, request: unknown, signal: AbortSignal): AsyncGenerator<unknown, void, undefined>;
  close(): void;
}

/** Carries a program's calls to its embedded node, with the same retries as over gRPC. */
export class InProcessTransport implements Transport {
  readonly #channel: Channel;
  readonly #idempotencyLanes = new Lanes();
  readonly #balancer: LoadBalancer<Channel>;

  constructor(channel: Channel) {
    this.#channel = channel;
    // There is only one node, but the retry loop (`withFailover`) takes its targets from a load balancer.
    this.#balancer = new LoadBalancer([channel]);
  }

  async run<Name extends RpcName>(rpc: Name, request: Partial<RequestOf<Name>>, call: Call): Promise<ResponseOf<Name>> {
    requireUnicode(request);
    const { requestId = randomUUID(), deadlineMs = defaultRetryLimits.deadlineMs } = call.options;
    // Waiting wouldn't end the pause after a restore: usually this very program has to.
    let isPaused = false;
    const rules = { ...call, givesUp: () => isPaused };
    const failed = (error: unknown) => {
      isPaused = (error as Partial<Failure>).isPaused === true;
      return Promise.reject(callerError(error, requestId));
    };
    // `keyed` is the request with a lane's idempotency key if it needs one, so that a retry can't draw twice.
    const answered = this.#idempotencyLanes.run(call.draw, request, deadlineMs, (keyed, leftMs) =>
      withFailover(this.#balancer, { ...LIMITS, deadlineMs: leftMs }, rules, (channel, timeoutMs) =>
        channel.run(rpc, keyed, { requestId, timeoutMs, role: call.role }).catch(failed),
      ),
    );
    return (await answered) as ResponseOf<Name>;
  }

  async open<Name extends RpcName>(
    rpc: Name,
    request: RequestOf<Name>,
    options: CallOptions & { readonly signal?: AbortSignal },
  ): Promise<Responses<ResponseOf<Name>>> {
    requireUnicode(request);
    const { requestId = randomUUID(), deadlineMs = LIMITS.deadlineMs, signal } = options;
    const failed = (error: unknown) => Promise.reject(callerError(error, requestId));
    return withFailover(this.#balancer, { ...LIMITS, deadlineMs }, { repeatability: "read" }, async (channel) => {
      signal?.throwIfAborted();
      const leaving = new AbortController();
      const close = () => {
        signal?.removeEventListener("abort", close);
        leaving.abort();
      };
      signal?.addEventListener("abort", close);
      const responses = channel.stream(rpc, request, leaving.signal);
      // Wait for the first response here, so that a stream that fails to open is retried.
      const first = await responses.next().catch((error: unknown) => {
        close();
        return failed(error);
      });
      return {
        responses: async function* () {
          for (let next = first; next.done !== true; next = await responses.next().catch(failed)) {
            yield next.value as ResponseOf<Name>;
          }
        },
        close,
      };
    });
  }

  close(): void {
    this.#balancer.close();
    this.#channel.close();
  }
}

/** Converts a Failure, which is plain data, to the FolioError that the program sees. */
export function callerError(error: unknown, requestId = ""): unknown {
  if (error instanceof Error) return error;
  const { code, message, field, retryAfterMs } = error as Failure;
  return new FolioError(code, message, { field, requestId, retryAfterMs });
}
